using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Runtime;

namespace Iridium.Actors.Engine.Workers;

/// <summary>
/// Owns the process of one worker: it starts it, measures it, and kills it when the worker has ended for any reason.
/// Requests and answers do not pass through this actor.
/// </summary>
internal sealed class WorkerActor : ReceiveActor
{
    /// <summary>A worker without requests is measured at every this many inspections.</summary>
    private const int IdleInspections = 8;

    /// <summary>
    /// A worker that has had neither requests nor CPU time is inspected this many times less often. A node can have
    /// hundreds of those.
    /// </summary>
    private const int RestFactor = 4;

    /// <summary>An untrusted worker can write to standard error without end, so only the start is kept.</summary>
    private const int MaxErrorCharacters = 500;

    /// <summary>The exit code of a process that a signal has ended is this number plus the signal's.</summary>
    private const int FirstSignalCode = 128;

    /// <summary>How long a process that has closed its output may take to exit.</summary>
    private static readonly TimeSpan ExitDelay = TimeSpan.FromSeconds(2);

    private readonly Start _start;
    private readonly WorkerPool _pool;
    private readonly WorkerWatch _watch;
    private Process? _process;
    private TimeSpan? _cpuWhenReady;
    private long _inspections;
    private long _requests;
    private bool _isResting;
    private bool _isCounted;

    public WorkerActor(Start start, WorkerPool pool)
    {
        _start = start;
        _pool = pool;
        _watch = new WorkerWatch(pool.Options.Deadline);
        Receive<Process>(OnStarted);
        Receive<WorkerReady>(_ => Count(1));
        Receive<Inspect>(_ => OnInspect());
        Receive<WorkerLost>(_ => Context.Stop(Self));
    }

    /// <summary>Asks the NodeActor for a child that owns a new worker.</summary>
    public sealed record Start(Worker Worker, WorkerSettings Settings);

    private sealed record Inspect : IDeadLetterSuppression;

    private Worker Worker => _start.Worker;

    protected override void PreStart()
    {
        Worker.Ready.PipeTo(Self);
        Worker.Lost.PipeTo(Self);
        _ = RunAsync(_start, _pool, Self);
    }

    protected override void PostStop()
    {
        Worker.End("its node has stopped");
        Telemetry.WorkerMemory.Add(-Worker.PrivateBytes);
        if (_isCounted)
            Count(-1);
    }

    /// <summary>
    /// Reads all that the process writes to its standard error, so that it never blocks, and keeps the start.
    /// </summary>
    private static async Task<string> ReadErrorsAsync(StreamReader errors)
    {
        var buffer = new char[MaxErrorCharacters];
        int length = await errors.ReadBlockAsync(buffer).ConfigureAwait(false);
        string text = new(buffer, 0, length);
        while (await errors.ReadAsync(buffer).ConfigureAwait(false) > 0)
            await Task.Delay(WorkerWatch.Interval / 10).ConfigureAwait(false);
        return text.Trim();
    }

    private static async Task<string> ExplainExitAsync(Process process, Task<string> errors)
    {
        Task exited = Task.WhenAll(process.WaitForExitAsync(), errors);
        await exited.WaitAsync(ExitDelay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        string how =
            !process.HasExited ? "it closed its output"
            : process.ExitCode == WorkerProgram.OutOfMemoryCode ? "its heap was full"
            : process.ExitCode > FirstSignalCode && !OperatingSystem.IsWindows()
                ? $"it received signal {process.ExitCode - FirstSignalCode}"
            : $"it exited with code {process.ExitCode}";
        return errors is { IsCompletedSuccessfully: true, Result: { Length: > 0 } text }
            ? $"{how}: {Log.Escape(text)}"
            : how;
    }

    /// <summary>
    /// Runs a process from its start to its end. However that comes, the process is killed and the worker has ended.
    /// </summary>
    public static async Task RunAsync(Start start, WorkerPool pool, IActorRef owner)
    {
        Worker worker = start.Worker;
        Process? process = null;
        int failedStarts = pool.FailedStarts;
        try
        {
            process = await pool.Launcher.StartAsync(start.Settings).ConfigureAwait(false);
            worker.ProcessId = process.Id;
            owner.Tell(process, ActorRefs.NoSender);
            Task<string> errors = ReadErrorsAsync(process.StandardError);
            Stream answers = pool.Intercept?.Invoke(worker, process.StandardOutput.BaseStream)
                ?? process.StandardOutput.BaseStream;
            Task reading = new PipeTransport(worker, process.StandardInput.BaseStream, answers).ReadAsync(ready =>
                pool.FindObjection(ready, failedStarts)
            );
            await await Task.WhenAny(reading, worker.Lost).ConfigureAwait(false);
            if (worker.Lost.IsCompleted)
                return;
            string reason = await ExplainExitAsync(process, errors).ConfigureAwait(false);
            pool.Fail(worker, reason, process.HasExited ? EndOf(process.ExitCode) : WorkerEnd.Fault);
        }
        catch (InvalidDataException violation)
        {
            pool.Fail(worker, $"it broke the protocol. {violation.Message.TrimEnd('.')}");
        }
        catch (Exception failure)
        {
            pool.Fail(worker, process is null ? $"it could not be started: {failure.Message}" : failure.Message);
        }
        finally
        {
            Kill(process);
        }
    }

    private static WorkerEnd EndOf(int exitCode)
    {
        const int SigKill = 9;
        const int SigTerm = 15;
        return exitCode switch
        {
            WorkerProgram.OutOfMemoryCode => WorkerEnd.OverLimit,
            FirstSignalCode + SigKill or FirstSignalCode + SigTerm => WorkerEnd.Killed,
            _ => WorkerEnd.Fault,
        };
    }

    private static void Kill(Process? process)
    {
        if (process is null)
            return;
        try
        {
            process.Kill();
        }
        catch (Exception ended) when (ended is InvalidOperationException or Win32Exception)
        {
            // It is exiting already.
        }
        process.StandardInput.BaseStream.Dispose();
        process.StandardOutput.Dispose();
        process.StandardError.Dispose();
        process.Dispose();
    }

    /// <summary>Returns the resident memory that a process shares with no other.</summary>
    private static long PrivateBytesOf(Process process)
    {
        if (!OperatingSystem.IsLinux())
            return OperatingSystem.IsWindows() ? process.PrivateMemorySize64 : process.WorkingSet64;
        // The second and third numbers are the resident pages, and those of them that belong to files; see
        // proc_pid_statm(5).
        string[] pages = File.ReadAllText($"/proc/{process.Id}/statm").Split(' ');
        long resident = long.Parse(pages[1], CultureInfo.InvariantCulture);
        return (resident - long.Parse(pages[2], CultureInfo.InvariantCulture)) * Environment.SystemPageSize;
    }

    private void Count(int change)
    {
        _isCounted = change > 0;
        Telemetry.ActiveWorkers.Add(
            change,
            KeyValuePair.Create("iridium.worker.confined", (object?)(Worker.Ready.Result.Unconfined is null))
        );
    }

    private void OnStarted(Process process)
    {
        _process = process;
        ScheduleInspection();
    }

    /// <remarks>
    /// The ticks of a periodic timer would pile up while the node is behind, and then count as time in which the worker
    /// did nothing. This delay ends on the thread pool, so inspections stop whenever the worker's pipes are not served.
    /// </remarks>
    private void ScheduleInspection() =>
        Task.Delay(WorkerWatch.Interval * (_isResting ? RestFactor : 1)).PipeTo(Self, success: () => new Inspect());

    private void OnInspect()
    {
        try
        {
            if ((Worker.Ready.IsCompleted ? Measure() : _watch.InspectStart()) is { } reason)
                _pool.Fail(Worker, reason, _watch.IsOverLimit ? WorkerEnd.OverLimit : WorkerEnd.Fault);
        }
        catch (Exception exited) when (exited is InvalidOperationException or IOException or Win32Exception)
        {
            // The process has just ended, and its reader reports that.
        }
        ScheduleInspection();
    }

    private string? Measure()
    {
        Worker.Load load = Worker.ReadLoad();
        bool isDue = load.Oldest != 0 || _inspections % IdleInspections == 0;
        _inspections++;
        bool isUnused = load.Oldest == 0 && load.Requests == _requests;
        _requests = load.Requests;
        _isResting &= isUnused;
        if (!isDue)
            return null;
        _process!.Refresh();
        TimeSpan cpu = _process.TotalProcessorTime;
        _isResting = isUnused && cpu == _cpuWhenReady + Worker.CpuTime;
        _cpuWhenReady ??= cpu;
        long bytes = PrivateBytesOf(_process);
        Telemetry.WorkerCpuTime.Add((cpu - _cpuWhenReady.Value - Worker.CpuTime).TotalSeconds);
        Telemetry.WorkerMemory.Add(bytes - Worker.PrivateBytes);
        Worker.CpuTime = cpu - _cpuWhenReady.Value;
        Worker.PrivateBytes = bytes;
        WorkerRole role = Worker.Key?.Role ?? WorkerRole.Programs;
        string? reason = _watch.Inspect(role, _start.Settings.HeapBytes, load, Worker.CpuTime, Worker.PrivateBytes);
        Worker.Running = _watch.Running;
        return reason;
    }
}
