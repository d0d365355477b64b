using System.Diagnostics;
using Iridium.Actors;

namespace Iridium.Benchmarks.Durable;

/// <summary>Finding and erasing a subject in a large log, and delivering from it.</summary>
internal sealed class EventLogBenchmark : IBenchmark
{
    private const string Source = """
        import host
        from iridium import on

        @on("paid")
        def thank(event): host.handled()
        """;

    private const int EventsOfSubject = 10;

    private TaskCompletionSource _handled = new();
    private int _left;

    public string Verb => "event-log";

    public string Summary => "redelivery beside new events; a subject's runs and erasure among 1,000,000 events";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium => iridium.Store.Location = store.Location,
            host: host => host.Add("handled", NoteHandled)
        );
        int count = options.Scaled(2000);
        IEnumerable<Figure> redelivery = Duel.Run(
            $"redelivery on {BenchmarkStore.Kind}",
            "/s",
            options.Rounds,
            () => Redeliver(NewTenant(), count),
            "0.5 x",
            ("new events", () => Deliver(NewTenant(), count))
        );
        foreach (Figure figure in options.Wants("redelivery") ? redelivery : [])
            yield return figure;
        if (!options.Wants("subject"))
            yield break;

        const int Subjects = 11;
        IIridiumAdmin client = node.Client;
        Deliver(client, Subjects * EventsOfSubject);
        int others = options.Scaled(1_000_000);
        CopyHandledEvent(store, others);
        yield return Duel.Once($"a subject's events and runs among {others:N0}", "ms", () => Time(List), "50");
        yield return Duel.Once(
            "erasing them",
            "ms",
            () => Time(subject => client.EraseSubjectAsync(subject).Result),
            "1000"
        );

        IIridiumAdmin NewTenant() => node.Client.ForTenant($"t{Guid.NewGuid():N}");

        long List(string subject) =>
            Math.Min(
                client.ListEventsAsync(new() { Subject = subject }).ToBlockingEnumerable().Count(),
                client.ListRunsAsync(new() { Subject = subject }).ToBlockingEnumerable().Count()
            );

        static double Time(Func<string, long> find)
        {
            List<double> times = [];
            for (int subject = 0; subject < Subjects; subject++)
            {
                long began = Stopwatch.GetTimestamp();
                if (find($"invoice-{subject}") != EventsOfSubject)
                    throw new InvalidOperationException("Some of a subject's events were not found.");
                times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
            return Duel.Median(times);
        }
    }

    /// <summary>Adds events with their runs, but without instances, which is much faster than handling them.</summary>
    public static void CopyHandledEvent(BenchmarkStore store, int count)
    {
        const string OfEvent = "tenant, content_hash, published_at, expires_at, type, source, happened_at, data";
        const string OfRun = "tenant, deployment, handler, started_at, cause";
        int last = 10_000_000 + count;
        string numbers = $"""
            WITH RECURSIVE numbers(n) AS (SELECT 10000001 UNION ALL SELECT n + 1 FROM numbers WHERE n < {last})
            """;
        store.Execute(
            $"""
            {numbers} INSERT INTO iridium_event (number, id_hash, source_hash, id, subject, {OfEvent})
            SELECT n, n, n, 'copy-' || n, 'order-' || (n / {EventsOfSubject}), {OfEvent}
            FROM numbers, (SELECT * FROM iridium_event ORDER BY number DESC LIMIT 1) e;
            {numbers} INSERT INTO iridium_run (event, key, program, status, ended_at, {OfRun})
            SELECT n, n, 'thanks/' || n, 'succeeded', started_at, {OfRun}
            FROM numbers, (SELECT * FROM iridium_run ORDER BY number DESC LIMIT 1) r
            """
        );
    }

    private static void Deploy(IIridiumAdmin client) =>
        client.DeployAsync("thanks", new(Source, "thanks.py"), new DeployOptions { SkipPlan = true }).Wait();

    private static Task PublishAsync(IIridiumAdmin client, int count) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (number, token) =>
            await client.PublishAsync(
                new("paid", new { number }) { Subject = $"invoice-{number / EventsOfSubject}" },
                token
            )
        );

    private double Deliver(IIridiumAdmin client, int count)
    {
        Deploy(client);
        return Rate(count, () => PublishAsync(client, count));
    }

    private double Redeliver(IIridiumAdmin client, int count)
    {
        PublishAsync(client, count).Wait();
        Deploy(client);
        var all = new RedeliveryOptions { Since = DateTimeOffset.UnixEpoch };
        return Rate(count, () => client.GetDeploymentHandle("thanks").StartRedeliveryAsync(all));
    }

    private double Rate(int count, Func<Task> start)
    {
        _handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _left = count;
        long began = Stopwatch.GetTimestamp();
        start().Wait();
        _handled.Task.WaitAsync(TimeSpan.FromMinutes(5)).Wait();
        return count / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private void NoteHandled()
    {
        if (Interlocked.Decrement(ref _left) == 0)
            _handled.SetResult();
    }
}
