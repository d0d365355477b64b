using System.Diagnostics;
using System.Diagnostics.Metrics;
using Iridium.Actors;
using Iridium.Actors.Engine.Activations;

namespace Iridium.Benchmarks.Durable;

/// <summary>The rate and the latency of events, and what events cost that are held.</summary>
internal sealed class EventsBenchmark : IBenchmark
{
    private const string Source = """
        import host
        from iridium import on

        @on("counted", per="subject")
        def count(event): print()

        def count_call(data): print()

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
    private long _transactions;

    /// <param name="Transactions">The write transactions for a thousand handled calls.</param>
    private sealed record Round(double Rate, double Transactions);

    public string Verb => "events";

    public string Summary => "handled events a second, the time to a handler's start, and 100,000 held events";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using MeterListener listener = CountTransactions();
        // Instances that were passivated meanwhile would hide the memory that held events take.
        using var node = new BenchmarkNode(
            iridium => (iridium.Store.Location, iridium.Node.PassivateAfter) = (store.Location, TimeSpan.FromHours(1)),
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
                .SendAsync("count_call", [new { number }], new CallOptions { IdempotencyKey = $"{Guid.NewGuid():N}" });

        int count = options.Scaled(20_000);
        List<(Round Events, Round Sends)> rounds = [];
        // The first round creates the instances, and warms up both paths.
        for (int round = 0; round <= options.Rounds; round++)
            rounds.Add((Rate(count, number => Publish("counted", number)), Rate(count, Send)));
        rounds.RemoveAt(0);
        yield return Duel.Once($"handled events on {BenchmarkStore.Kind}", "/s", () =>
            Duel.Median(rounds.Select(one => one.Events.Rate))
        );
        yield return Duel.Once("handled sends with keys", "/s", () =>
            Duel.Median(rounds.Select(one => one.Sends.Rate))
        );
        yield return Duel.Once(
            "events as a share of sends",
            "x",
            () => Duel.Median(rounds.Select(one => one.Events.Rate / one.Sends.Rate)),
            "0.6"
        );

        yield return Duel.Once("write transactions for 1,000 events", "", () =>
            Duel.Median(rounds.Select(one => one.Events.Transactions))
        );
        yield return Duel.Once("write transactions for 1,000 sends", "", () =>
            Duel.Median(rounds.Select(one => one.Sends.Transactions))
        );

        double alone = Latency(() => Publish("timed", 0));
        yield return Duel.Once("from commit to handler's start, commit included", "ms", () => alone, "50");

        // The instances exist before the memory is measured.
        int held = options.Scaled(100_000);
        RunAll(Subjects, number => Publish("held", number));
        WaitUntilNoneIsDue(store);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        RunAll(held, number => Publish("held", number));
        WaitUntilNoneIsDue(store);
        if (Convert.ToInt64(store.Execute("SELECT COUNT(*) FROM iridium_inbox")) != held)
            throw new InvalidOperationException("Not all events are held.");
        double megabytes = (GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6;
        yield return Duel.Once($"the node's memory for {held:N0} held events", "MB", () => megabytes, "30");
        yield return Duel.Once(
            $"another subject's latency while {held:N0} are held",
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
            store.Execute("SELECT 1 FROM iridium_inbox WHERE due_at IS NOT NULL AND attempts = 0 LIMIT 1") is not null
        )
            Thread.Sleep(200);
    }

    /// <summary>Counts from the first request until the last handler has printed.</summary>
    private Round Rate(int count, Func<int, Task> start)
    {
        Interlocked.Exchange(ref _transactions, 0);
        long began = Stopwatch.GetTimestamp();
        Task printed = _lines.Expect(count);
        RunAll(count, start);
        printed.WaitAsync(TimeSpan.FromMinutes(5)).Wait();
        return new Round(count / Stopwatch.GetElapsedTime(began).TotalSeconds, 1000.0 * _transactions / count);
    }

    private MeterListener CountTransactions()
    {
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Meter.Name: "Iridium", Name: "iridium.store.transactions" })
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, count, _, _) => Interlocked.Add(ref _transactions, count));
        listener.Start();
        return listener;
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
