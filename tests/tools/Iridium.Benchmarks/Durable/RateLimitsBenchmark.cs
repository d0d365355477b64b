using System.Collections.Concurrent;
using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Durable;

/// <summary>How closely a cluster follows a rate limit, and what waiting calls cost the others.</summary>
internal sealed class RateLimitsBenchmark : IBenchmark
{
    private const string Source = """
        import asyncio, host
        from iridium import call
        async def sync(count): await asyncio.gather(*[call(host.crm) for _ in range(count)])
        def unrelated(): host.other()
        """;

    private const int CallsOfProgram = 500;

    /// <summary>It includes one of the issuer's counts of the waiting calls.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private static readonly RateLimit Closed = new() { PerSecond = 0.00001 };

    private static readonly RateLimit Fifty = new() { PerSecond = 50 };

    private readonly ConcurrentQueue<long> _starts = [];

    public string Verb => "rate-limits";

    public string Summary => "a limit of 50 a second on three nodes with 100 tenants, and 100,000 calls that wait";

    public IEnumerable<Figure> Run(BenchmarkOptions options) =>
        [.. options.Wants("rate") ? MeasureRate(options) : [], .. options.Wants("waiting") ? MeasureWait(options) : []];

    /// <remarks>The tenants share a worker on each node, because starting hundreds of them takes minutes.</remarks>
    private IEnumerable<Figure> MeasureRate(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        Action<IridiumOptions> share = iridium => iridium.Isolation.Default = "shared:tenants";
        using BenchmarkNode first = Start(store, "node1", seed: null, share);
        using BenchmarkNode second = Start(store, "node2", first, share);
        using BenchmarkNode third = Start(store, "node3", first, share);
        int tenants = options.Scaled(100);
        int callsOfTenant = 800 / tenants + 1;
        first.Client.RateLimits.SetAsync("crm", tenant: null, Closed).Wait();
        for (int tenant = 0; tenant < tenants; tenant++)
        {
            var client = first.Client.ForTenant($"t{tenant}");
            client.DeployAsync("contacts", new ProgramSource(Source, "contacts.py")).Wait();
            client.GetProgram("contacts").SendAsync("sync", [callsOfTenant]).Wait();
        }
        Until(() => Waiting(first) + _starts.Count >= tenants * callsOfTenant);

        int before = _starts.Count;
        first.Client.RateLimits.SetAsync("crm", tenant: null, Fifty).Wait();
        Until(() => _starts.Count >= tenants * callsOfTenant);
        long[] starts = [.. _starts.Skip(before).Order()];
        double seconds = Stopwatch.GetElapsedTime(starts[0], starts[^1]).TotalSeconds;
        yield return Duel.Once(
            $"rate with {tenants} tenants in shared workers on {BenchmarkStore.Kind}",
            "/s",
            () => (starts.Length - 1) / seconds,
            "at least 47"
        );
        yield return Duel.Once(
            "rate: the most in any second",
            "calls",
            () => starts.Max(from => starts.Count(at => at >= from && at < from + Stopwatch.Frequency)),
            "at most 55"
        );
    }

    /// <remarks>
    /// The unrelated call is the same tenant's. Meanwhile the limit passes 50 calls a second, and activates their
    /// programs. The others have been passivated, like any that waits for long. Their snapshots are a cost of beginning
    /// to wait, and would otherwise fall into the measurement on one machine and not on another.
    /// </remarks>
    private IEnumerable<Figure> MeasureWait(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using BenchmarkNode node = Start(store, "node1", seed: null, iridium =>
            iridium.Node.PassivateAfter = TimeSpan.FromSeconds(2)
        );
        node.Client.DeployAsync("contacts", new ProgramSource(Source, "contacts.py")).Wait();
        double alone = Latency();

        ProgramHandle[] programs =
        [
            .. Enumerable
                .Range(0, options.Scaled(100_000 / CallsOfProgram))
                .Select(key => node.Client.GetProgram("contacts", $"{key}")),
        ];
        int calls = programs.Length * CallsOfProgram;
        node.Client.RateLimits.SetAsync("crm", tenant: null, Closed).Wait();
        long began = Stopwatch.GetTimestamp();
        foreach (ProgramHandle program in programs)
            program.SendAsync("sync", [CallsOfProgram]).Wait();
        // The limit has one call to spare.
        Until(() => Waiting(node) >= calls - 1);
        foreach (ProgramHandle program in programs)
            Until(() => program.DescribeAsync().Result.Node is null);
        double queued = calls / Stopwatch.GetElapsedTime(began).TotalSeconds;
        node.Client.RateLimits.SetAsync("crm", tenant: null, Fifty).Wait();

        int served = _starts.Count;
        began = Stopwatch.GetTimestamp();
        double beside = Latency();
        double passed = (_starts.Count - served) / Stopwatch.GetElapsedTime(began).TotalSeconds;
        yield return new Figure(
            $"a host call beside {Waiting(node):N0} waiting",
            beside,
            "ms",
            "alone",
            alone,
            0,
            "1.5"
        );
        yield return Duel.Once("waiting calls that start meanwhile", "/s", () => passed);
        yield return Duel.Once("calls that begin waiting, until passivated", "/s", () => queued);

        // The first period lets .NET finish compiling the code that has just become hot.
        double Latency()
        {
            TimeCalls(node);
            return Duel.Median(TimeCalls(node));
        }
    }

    /// <summary>Returns the milliseconds of each unrelated call in one period.</summary>
    private static List<double> TimeCalls(BenchmarkNode node)
    {
        List<double> times = [];
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < Period; )
        {
            long sent = Stopwatch.GetTimestamp();
            node.Client.GetProgram("contacts").CallAsync<object?>("unrelated", []).Wait();
            times.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
        }
        return times;
    }

    private static long Waiting(BenchmarkNode node) => node.Client.RateLimits.ListAsync().Result.Single().Waiting;

    private static void Until(Func<bool> condition)
    {
        while (!condition())
            Thread.Sleep(200);
    }

    private BenchmarkNode Start(
        BenchmarkStore store,
        string alias,
        BenchmarkNode? seed,
        Action<IridiumOptions> configure
    ) =>
        new(
            configure + (iridium => (iridium.Store.Location, iridium.Node.Alias) = (store.Location, alias)),
            seed,
            host: host =>
                host.Add("other", () => { })
                    .Add(
                        "crm",
                        () => _starts.Enqueue(Stopwatch.GetTimestamp()),
                        new HostFunctionOptions { RateLimit = "crm" }
                    )
        );
}
