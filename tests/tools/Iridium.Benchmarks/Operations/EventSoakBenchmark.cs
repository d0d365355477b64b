using System.Net.Http.Json;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// Two events a second, each for a plain handler and for one per subject. All age limits have their defaults, so only
/// the budget for history and the limit of ids keep the store from growing. The ids reach their limit in the first
/// half of the run. <c>--minutes</c> is the duration, and <c>--scale</c> multiplies the rate.
/// </summary>
internal sealed class EventSoakBenchmark : IBenchmark
{
    private const int EventsOfSubject = 4;
    private const int MaxHistoryBytes = 1 << 20;
    private const int MinutesPerReport = 5;

    private const string Source = """
        from iridium import end, me, on
        seen = 0

        @on("order.changed")
        def log(event):
            print("changed", event.subject)

        @on("order.changed", per="subject")
        def follow(event):
            global seen
            seen += 1
            if event.data.last:
                print("closed after", seen)
                end(me())
        """;

    private int _published;
    private int _failures;

    public string Verb => "event-soak";

    public string Summary => "the store's size under steady events at a small budget, for --minutes N (120)";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        TimeSpan interval = TimeSpan.FromSeconds(0.5) / options.Scale;
        int ids = Math.Max(10, (int)(TimeSpan.FromMinutes(options.SoakMinutes) / 6 / interval));
        using var store = new BenchmarkStore();
        File.WriteAllText(ToolService.SettingsIn(store.Folder), $"iridium.store.max-event-ids = {ids}");
        using var iridium = new ToolService(store.Location, store.Folder, "node1");
        iridium.WaitUntilReady();
        Put("/api/tenants/default/limits", new { maxHistoryBytes = MaxHistoryBytes });
        Put("/api/deployments/orders", new { source = Source });
        Console.Error.WriteLine($"{MaxHistoryBytes:N0} bytes of history and {ids:N0} ids in {store.Location}");

        using var ticks = new PeriodicTimer(interval);
        Task load = PublishAsync(iridium.Client, ticks);
        List<double> sizes = SampleAsync(store, options.SoakMinutes).GetAwaiter().GetResult();
        ticks.Dispose();
        load.Wait();

        int quarter = Math.Max(1, sizes.Count / 4);
        double last = Duel.Median(sizes.TakeLast(quarter));
        double before = Duel.Median(sizes.TakeLast(2 * quarter).Take(quarter));
        yield return new Figure("the store in the last quarter", last, "MB", "third quarter", before, 0, "1");
        yield return Duel.Once("failed requests", "requests", () => _failures, "0");

        void Put(string path, object body) =>
            iridium.Client.PutAsJsonAsync(path, body).Result.EnsureSuccessStatusCode().Dispose();
    }

    /// <summary>Describes the largest tables. Only PostgreSQL tells their sizes.</summary>
    private static IEnumerable<string> DescribeTables(BenchmarkStore store)
    {
        const string Largest = """
            SELECT ARRAY(SELECT CAST(relname AS TEXT) FROM pg_class
                WHERE relkind = 'r' AND relnamespace = to_regnamespace(current_schema())
                ORDER BY pg_total_relation_size(oid) DESC LIMIT 12)
            """;
        foreach (string table in BenchmarkStore.IsPostgreSql ? (string[])store.Execute(Largest)! : [])
        {
            string size = $"COUNT(*) || ' rows, ' || pg_total_relation_size('{table}') || ' bytes'";
            yield return $"    {table}: {store.Execute($"SELECT {size} FROM {table}")}";
        }
    }

    /// <returns>The store's megabytes at the end of each minute.</returns>
    private async Task<List<double>> SampleAsync(BenchmarkStore store, int minutes)
    {
        List<double> sizes = [];
        using var minute = new PeriodicTimer(TimeSpan.FromMinutes(1));
        while (sizes.Count < minutes && await minute.WaitForNextTickAsync())
        {
            sizes.Add(store.Bytes() / 1e6);
            Console.Error.WriteLine(
                $"minute {sizes.Count, 3}: store {sizes[^1]:0.00} MB, {_published} events, "
                    + $"{Count("iridium_event WHERE data IS NULL")} ids without data, "
                    + $"{Count("iridium_run WHERE status <> 'succeeded'")} runs that have not succeeded, "
                    + $"{_failures} failed requests"
            );
            foreach (string line in sizes.Count % MinutesPerReport == 0 ? DescribeTables(store) : [])
                Console.Error.WriteLine(line);
        }
        return sizes;

        object? Count(string rows) => store.Execute($"SELECT COUNT(*) FROM {rows}");
    }

    /// <summary>Repeats an event until it is acknowledged, because a subject's last one ends its instance.</summary>
    private async Task PublishAsync(HttpClient client, PeriodicTimer ticks)
    {
        while (await ticks.WaitForNextTickAsync())
        {
            var next = new
            {
                type = "order.changed",
                id = $"change-{_published}",
                subject = $"order-{_published / EventsOfSubject}",
                data = new { last = (_published + 1) % EventsOfSubject == 0, note = Guid.NewGuid() },
            };
            try
            {
                using HttpResponseMessage response = await client.PostAsJsonAsync("/api/events", next);
                response.EnsureSuccessStatusCode();
                _published++;
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                _failures++;
                Console.Error.WriteLine($"failed: {failure.Message}");
            }
        }
    }
}
