using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Tracebacks;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Runs;

/// <summary>Collects the runs of one activation that have started, changed or ended since its latest commit.</summary>
internal sealed class RunLog(ProgramRuntime runtime)
{
    /// <summary>No fuel pays for reading the arguments and the result of a call, so large ones are not shown.</summary>
    private const int MaxPreviewedBytes = 16 << 10;

    /// <summary>Keeps the stored record of a run small, whatever the size of its input or error.</summary>
    private const int MaxMessage = 300;

    /// <summary>Leaves room for several frames, but bounds what is stored for each failed run.</summary>
    private const int MaxTraceback = 2000;

    /// <summary>The calls in progress. One that is missing is older than the snapshot, and may be listed.</summary>
    private readonly Dictionary<long, (long OutputStart, bool IsListed)> _started = [];

    private readonly OrderedDictionary<long, ProgramRun> _changed = [];
    private readonly long _restoredOutputEnd = runtime.Output.End;
    private Call? _running;

    /// <inheritdoc cref="Step.ListsAllRuns"/>
    public bool ListsAll { get; set; }

    public static ProgramRun Describe(ProgramRuntime program, Call call, long outputStart)
    {
        var cause = new RunCause { Function = Excerpt.Of(call.Function), Trigger = "Timer" };
        if (call.Sender != 0)
            (cause.Trigger, cause.Call) = (call.Event is null ? "Call" : "Event", Excerpt.Of($"{call.Key}"));
        // A task has no arguments any more, but the store keeps the cause that it has got first.
        PythonMachine machine = program.Current.Python;
        if (call is { Event: null, Arguments.Length: > 0 and <= MaxPreviewedBytes })
            cause.Input = Excerpt.Of(new CallPreview(machine).Arguments(call.Arguments.Memory), MaxMessage);
        else if (call is { Event: not null, Arguments.IsEmpty: false })
            ReadEvent(machine, call, cause);
        return new ProgramRun(
            ProgramRun.KeyOf(call),
            cause,
            program.Execution.Service.ArrivalOf(call) ?? program.Now,
            outputStart
        );
    }

    public static ProgramRun End(ProgramRuntime program, ProgramRun run, CallResult result) =>
        run with
        {
            Status =
                result.Failure == 0 ? RunStatus.Succeeded
                : result.Type == CallResult.Cancelled ? RunStatus.Cancelled
                : RunStatus.Failed,
            EndedAt = program.Now > run.StartedAt ? program.Now : run.StartedAt,
            OutputEnd = program.Output.PrintedEnd,
            Outcome =
                result.Failure != 0 ? Excerpt.Of(result.Message, MaxMessage)
                : result.Value.Length > MaxPreviewedBytes ? "…"
                : program.Current.Preview.Value(result.Value.Memory),
            Traceback = Excerpt.Of(result.Traceback, MaxTraceback),
        };

    public void Start(Call call)
    {
        _started[ProgramRun.KeyOf(call)] = (
            runtime.Output.PrintedEnd,
            ListsAll || call.Event is not null || !runtime.IsLive
        );
        Report(call, hasFailed: false);
    }

    public void Finish(Call call, CallResult result)
    {
        if (Report(call, hasFailed: result.Failure != 0) is { } run)
            _changed[run.Key] = End(runtime, run, result);
        _started.Remove(ProgramRun.KeyOf(call));
        if (_running is not null && ProgramRun.KeyOf(_running) == ProgramRun.KeyOf(call))
            _running = null;
    }

    /// <summary>Forgets the calls of a program that has ended. The store cancels their runs.</summary>
    public void Clear()
    {
        _started.Clear();
        _running = null;
    }

    /// <summary>Has the next commit write which call runs now, and that the previous one waits.</summary>
    /// <remarks>
    /// A replay must end with this. The store may have its last call as running, and would never learn that it waits.
    /// </remarks>
    public void NoteRunningCall()
    {
        Call? running = runtime.IsIdle || runtime.Execution.HasEnded ? null : runtime.RunningCall;
        if (ReferenceEquals(running, _running))
            return;
        // Only one call runs at a time, so the thousands that may wait cost a commit nothing.
        if (_running is not null && Report(_running, hasFailed: false) is { } previous)
            _changed[previous.Key] = previous with { Status = RunStatus.Waiting };
        if (running is not null && Report(running, hasFailed: false) is { } run)
            _changed[run.Key] = run with { Status = RunStatus.Running };
        _running = running;
    }

    /// <summary>Returns the runs for the next commit, in the order of their starts.</summary>
    public ProgramRun[] Take()
    {
        NoteRunningCall();
        ProgramRun[] taken = _changed.Count == 0 ? [] : [.. _changed.Values];
        _changed.Clear();
        return taken;
    }

    private static void ReadEvent(PythonMachine machine, Call call, RunCause cause)
    {
        Value given = CallPreview.PositionalOf(CallPreview.Read(call.Arguments.Memory).Ref).FirstOrDefault();
        (cause.EventType, cause.Subject, cause.EventId) = (TextOf("type"), TextOf("subject"), TextOf("id"));
        cause.Input = given.IsBound ? ValuePreview.Of(machine.Values, CallPreview.FieldOf(given, "data")) : "";

        string TextOf(string name) => Excerpt.Of(CallPreview.FieldOf(given, name).String ?? "", MaxMessage);
    }

    /// <summary>Has the next commit write a run, unless it is unlisted or an earlier commit has written it.</summary>
    private ProgramRun? Report(Call call, bool hasFailed)
    {
        long key = ProgramRun.KeyOf(call);
        (long outputStart, bool isListed) = _started.GetValueOrDefault(key, (_restoredOutputEnd, true));
        if (!(isListed || hasFailed) || !runtime.Journal.IsAtEnd)
            return null;
        if (!_changed.TryGetValue(key, out ProgramRun? run))
            _changed[key] = run = Describe(runtime, call, outputStart);
        return run;
    }
}
