using System.Diagnostics;
using Iridium.Actors;

namespace Iridium.Benchmarks.Durable;

/// <summary>The rate and the latency of events, and what events cost that are held.</summary>
internal sealed class EventsBenchmark : IBenchmark
{
    private const string Source = """
        import host
        from iridium import on

        @on("counted", per="subject")
        def count(event): print()

        @on("timed", per="subject")
        def timed(event): host.started()

        @on("held", per="subject", serial=True)
        def held(event): raise ValueError("the later events wait")
        """;

    private const int Subjects = 1000;
    private const int Publishers = 256;
    private const int Samples = 200;

    private readonly Lines _lines = new();
    private TaskCompletionSource<long> _started = new();

    public string Verb => "events";

    public string Summary => "handled events a second, the time to a handler's start, and 100,000 held events";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium => iridium.Store.Location = store.Location,
            output: _lines,
            host: host => host.Add("started", () => _started.SetResult(Stopwatch.GetTimestamp()))
        );
        node.Client.DeployAsync("desk", new ProgramSource(Source, "desk.py")).Wait();
        Task Publish(string type, int number) =>
            node.Client.PublishAsync(
                new IridiumEvent(type, new { number }) { Subject = $"{type}-{number % Subjects}" }
            );
        Task Send(int number) =>
            node
                .Client.GetProgram("desk", $"counted-{number % Subjects}")
                .SendAsync("count", [new { number }], new CallOptions { IdempotencyKey = $"{Guid.NewGuid():N}" });

        int count = options.Scaled(20_000);
        List<(double Events, double Sends)> rounds = [];
        // The first round creates the instances, and warms up both paths.
        for (int round = 0; round <= options.Rounds; round++)
            rounds.Add((Rate(count, number => Publish("counted", number)), Rate(count, Send)));
        rounds.RemoveAt(0);
        yield return Duel.Once($"handled events on {BenchmarkStore.Kind}", "/s", () =>
            Duel.Median(rounds.Select(one => one.Events))
        );
        yield return Duel.Once("handled sends with keys", "/s", () => Duel.Median(rounds.Select(one => one.Sends)));
        yield return Duel.Once(
            "events as a share of sends",
            "x",
            () => Duel.Median(rounds.Select(one => one.Events / one.Sends)),
            "0.6"
        );

        double alone = Latency(() => Publish("timed", 0));
        yield return Duel.Once("from PublishAsync to the handler's start, median", "ms", () => alone, "50");

        // The instances exist before the memory is measured.
        int held = options.Scaled(100_000);
        RunAll(Subjects, number => Publish("held", number));
        WaitUntilNoneIsDue(store);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        RunAll(held, number => Publish("held", number));
        WaitUntilNoneIsDue(store);
        if (Convert.ToInt64(store.Execute("SELECT COUNT(*) FROM iridium_delivery")) != held)
            throw new InvalidOperationException("Not all events are held.");
        double megabytes = (GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6;
        yield return Duel.Once($"the node's heap for {held:N0} held events", "MB", () => megabytes, "30");
        yield return Duel.Once(
            "another subject's latency beside them",
            "x",
            () => Latency(() => Publish("timed", 0)) / alone,
            "1.5"
        );
    }

    private static void RunAll(int count, Func<int, Task> start) =>
        Parallel
            .ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Publishers }, async (number, _) =>
                await start(number)
            )
            .Wait();

    private static void WaitUntilNoneIsDue(BenchmarkStore store)
    {
        while (
            store.Execute("SELECT 1 FROM iridium_delivery WHERE due_at IS NOT NULL AND refusals = 0 LIMIT 1")
                is not null
        )
            Thread.Sleep(200);
    }

    /// <summary>Counts from the first request until the last handler has printed.</summary>
    private double Rate(int count, Func<int, Task> start)
    {
        long began = Stopwatch.GetTimestamp();
        Task printed = _lines.Expect(count);
        RunAll(count, start);
        printed.WaitAsync(TimeSpan.FromMinutes(5)).Wait();
        return count / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    /// <remarks>It includes the commit that stores the event.</remarks>
    private double Latency(Func<Task> publish) =>
        Duel.Median(
            Enumerable
                .Range(0, Samples)
                .Select(_ =>
                {
                    Thread.Sleep(5);
                    _started = new TaskCompletionSource<long>();
                    long began = Stopwatch.GetTimestamp();
                    publish().Wait();
                    return Stopwatch.GetElapsedTime(began, _started.Task.Result).TotalMilliseconds;
                })
                .ToArray()
        );

    private sealed class Lines : IProgramOutputSink
    {
        private TaskCompletionSource _printed = new();
        private int _left;

        public Task Expect(int count)
        {
            (_printed, _left) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), count);
            return _printed.Task;
        }

        public void Write(ProgramId program, OutputChunk chunk)
        {
            if (!chunk.IsError && Interlocked.Add(ref _left, -chunk.Text.Count('\n')) == 0)
                _printed.SetResult();
        }
    }
}
