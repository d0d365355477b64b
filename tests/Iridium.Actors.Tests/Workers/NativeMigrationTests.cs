using Akka.Actor;
using Iridium.Actors.Engine.Workers;
using Iridium.Palladium;
using Iridium.Runtime;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Workers;

/// <summary>A replay ends at a count of fuel, so both kinds of worker must charge exactly the same.</summary>
[Trait("Category", "Long")]
public sealed class NativeMigrationTests : IDisposable
{
    private const int MovesPerProgram = 12;

    private readonly WorkerPool _pool = new(new(), new(), 1 << 30, NullLogger.Instance, NodeEnvironment.Default);
    private long _activations;

    private sealed record Outcome(string Output, long Fuel, int ExitCode);

    public void Dispose() => _pool.Dispose();

    [NativeFact]
    public async Task Golden_programs_move_between_native_and_managed_workers_with_equal_results_and_fuel()
    {
        Worker native = Start(isNative: true);
        Worker managed = Start(isNative: false);
        string folder = Path.Combine(AppContext.BaseDirectory, "PythonSuites");
        string[] files = Directory.GetFiles(folder, "*.out", SearchOption.AllDirectories);

        await Assert.AllAsync(files, async file =>
        {
            var main = new PythonModule(await File.ReadAllTextAsync(Path.ChangeExtension(file, ".py")), "script.py");
            var compile = new Compile(new SourceData(main, [], []), HostInterface.Of(null));
            byte[] image = (await AskAsync<Compiled>(managed, compile)).Image!;
            Assert.Equal(image, (await AskAsync<Compiled>(native, compile)).Image);

            Outcome expected = await RunAsync(image, int.MaxValue, [managed]);
            int slice = (int)(expected.Fuel / MovesPerProgram) + 1;

            Assert.Equal(await File.ReadAllTextAsync(file), expected.Output);
            Assert.Equal(expected, await RunAsync(image, int.MaxValue, [native]));
            Assert.Equal(expected, await RunAsync(image, slice, [native, managed]));
            Assert.Equal(expected, await RunAsync(image, slice, [managed, native]));
        });

        Assert.NotEmpty(files);
        Assert.NotNull(_pool.Launcher.NativePath);
    }

    /// <summary>
    /// Each kind of worker has its own hash functions, and its own way to tell the library's strings from copies, which
    /// a program's memory includes.
    /// </summary>
    [NativeFact]
    public async Task Both_kinds_of_worker_derive_the_same_numbers_and_count_and_store_the_same_state()
    {
        const string Source = """
            import hashlib, operator, random, secrets, time
            random.seed("text")
            kept = [KeyError.__name__, str.split.__name__, operator.iadd.__name__, repr(None), "Key" + "Error"[:9]]
            try:
                open("missing")
            except OSError as error:
                kept.append(error.strerror)
            for _ in range(3):
                print(secrets.token_hex(), random.random(), hashlib.sha256(b"x" * 200).hexdigest())
                time.sleep(1)
            """;
        byte[] image = PythonScript.Compile(Source, "script.py").Image!;
        List<string> ofManaged = [];
        List<string> ofNative = [];

        Outcome expected = await RunAsync(image, int.MaxValue, [Start(isNative: false)], ofManaged);
        Outcome actual = await RunAsync(image, int.MaxValue, [Start(isNative: true)], ofNative);

        Assert.Equal(0, expected.ExitCode);
        Assert.Equal(expected, actual);
        Assert.Equal(ofManaged, ofNative);
        Assert.NotNull(_pool.Launcher.NativePath);
    }

    private static async Task<T> AskAsync<T>(Worker worker, WorkerRequest request)
        where T : WorkerResponse
    {
        var answered = new TaskCompletionSource<WorkerResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        worker.Send(ProgramId.DefaultTenant, request, (response, room) =>
        {
            room?.Dispose();
            answered.SetResult(response);
        });
        WorkerResponse answer = await answered.Task.WaitAsync(TestNode.Patience);
        return answer as T ?? throw new InvalidOperationException(answer.ToString());
    }

    private Worker Start(bool isNative)
    {
        var settings = new WorkerSettings(Environment.ProcessId, 1, true, 1 << 30, 1 << 28) { IsNative = isNative };
        var worker = new Worker(settings.MaxFrameBytes);
        _ = WorkerActor.RunAsync(new(worker, settings), _pool, ActorRefs.Nobody);
        return worker;
    }

    /// <summary>Runs a script in virtual time. Each step is in the next worker, from the latest snapshot.</summary>
    /// <param name="states">Receives the memory and the snapshot after each step.</param>
    private async Task<Outcome> RunAsync(byte[] bytes, int sliceFuel, Worker[] workers, List<string>? states = null)
    {
        var image = Blob.Of(bytes);
        var template = Template.For(new ImageCache().Verify(image), image.Hash, "script.py", ProgramKind.OneShot);
        var limits = new RecordedLimits
        {
            HeapBytes = RuntimeOptions.DefaultHeapBytes,
            StackSlots = Vm.Isa.Limits.Default.StackSlots,
            CallFuel = int.MaxValue,
            PayloadBytes = RuntimeOptions.DefaultPayloadBytes,
        };
        var id = new ProgramId(ProgramId.DefaultTenant, "script");
        var options = new RuntimeOptions { SliceFuel = sliceFuel };
        var opening = new Opening(id, new(template, image), options, limits, "node", false, null, new byte[16]);
        var now = new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
        string output = "";
        for (int turn = 0; ; turn++)
        {
            Worker worker = workers[turn % workers.Length];
            var closeInput = new Request(id, new WriteLine(null)) { Sender = 1, Number = 1 };
            var step = new Step(++_activations, now)
            {
                Opening = opening,
                MayGoLive = true,
                FiresTimers = true,
                Requests = turn == 0 ? [new DeliveredRequest(1, closeInput, IsLookedUp: true, Stored: null)] : [],
                Pace = Pace.Running,
                Commit = CommitRule.Shutdown,
            };
            StepResult result = await AskAsync<StepResult>(worker, step);
            worker.Notify(new WorkerNotice.Close(step.Program));
            output += string.Concat(result.Commit!.Output.Where(chunk => !chunk.IsError).Select(chunk => chunk.Text));
            states?.Add($"{result.State.LiveBytes} {Convert.ToHexString(result.Commit.Snapshot ?? [])}");
            if (result.State.End is { } end)
                return new Outcome(output, result.State.Fuel, end.Code);
            var snapshot = new StoredEntry(result.Commit.SequenceNr, now, result.Commit.Snapshot);
            opening = opening with { Stored = new StoredProgram(snapshot, [], result.State.OutputEnd) };
            if (!result.State.CanRun)
                now = result.State.NextWakeUp!.Value;
        }
    }
}
