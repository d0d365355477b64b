using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Durable;

/// <summary>How long a cancellation takes to reach many child workflows.</summary>
internal sealed class CancellationBenchmark : IBenchmark
{
    private const string Source = """
        import asyncio
        from iridium import call, info, instance, send, until

        started = 0

        def note_start():
            global started
            started += 1

        async def wait_for(count): await until(lambda: started == count)

        async def child(parent):
            send(instance("family", parent).note_start)
            try:
                await asyncio.Event().wait()
            finally:
                print("finally")

        async def parent(count):
            key = info().key
            async with asyncio.TaskGroup() as group:
                for number in range(count):
                    group.create_task(call(instance("family", f"{key}-{number}").child, key))
        """;

    private static readonly CallOptions Patient = new() { Timeout = TimeSpan.FromMinutes(2) };

    public string Verb => "cancellation";

    public string Summary => "cancelling a parent that awaits 1,000 children, active or passivated";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = options.Scaled(1000);
        foreach (bool isPassivated in (bool[])[false, true])
        {
            double seconds = MeasureAsync(count, isPassivated).GetAwaiter().GetResult();
            string state = isPassivated ? "passivated" : "active";
            yield return Duel.Once(
                $"until {count:N0} {state} children have run their finally",
                "s",
                () => seconds,
                "5"
            );
        }
    }

    /// <remarks>The parent's task group waits for its children, so its result comes after the last of them.</remarks>
    private static async Task<double> MeasureAsync(int count, bool isPassivated)
    {
        var cleanups = new Cleanups();
        using var active = new ActivePrograms();
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium =>
            {
                iridium.Store.Location = store.Location;
                iridium.Node.PassivateAfter = TimeSpan.FromSeconds(isPassivated ? 1 : 600);
            },
            output: cleanups
        );
        await node.Client.DeployAsync("family", new ProgramSource(Source, "family.py"));
        ProgramHandle parent = node.Client.GetProgram("family", "parent");
        CallId call = await parent.SendAsync("parent", [count]);
        await parent.CallAsync<object?>("wait_for", [count], Patient);
        if (isPassivated)
            await active.WhenNone().WaitAsync(TimeSpan.FromMinutes(1));

        long began = Stopwatch.GetTimestamp();
        await node.Client.CancelAsync(call);
        try
        {
            await node.Client.GetResultAsync<object?>(call);
        }
        catch (UncaughtException raised) when (raised.Type == "CancelledError" && cleanups.Count == count)
        {
            return Stopwatch.GetElapsedTime(began).TotalSeconds;
        }
        throw new InvalidOperationException("The parent has returned instead of being cancelled.");
    }

    private sealed class Cleanups : IProgramOutputSink
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public void Write(ProgramId program, OutputChunk chunk) => Interlocked.Increment(ref _count);
    }
}
