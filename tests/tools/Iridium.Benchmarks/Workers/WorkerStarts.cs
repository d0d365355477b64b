using Iridium.Benchmarks.Automations;
using Iridium.Benchmarks.Operations;

namespace Iridium.Benchmarks.Workers;

/// <summary>What a tenant's new worker costs for its first events, on one build's node.</summary>
internal sealed class WorkerStarts(Receiver receiver, params (string Name, string Value)[] variables) : IDisposable
{
    private const int Events = 10;

    private readonly TenantNode _node = new("iridium.isolation.keeps-spare = off", variables);
    private int _tenants;

    /// <summary>The private memory of each worker after its last event.</summary>
    private List<double> Megabytes { get; } = [];

    public static IEnumerable<Figure> Measure(BenchmarkOptions options)
    {
        using var receiver = new Receiver();
        using var ours = new WorkerStarts(receiver);
        using WorkerStarts? other = options.Baseline is { } tool
            ? new WorkerStarts(receiver, (ToolService.BinaryVariable, tool))
            : null;
        (string Name, string Import)[] clients =
        [
            ("iridium.http", "from iridium import http"),
            ("requests", "import requests as http"),
        ];
        foreach ((string name, string import) in clients)
        {
            (string, Func<double>)[] baselines = other is null ? [] : [("baseline", () => other.Start(import))];
            string title = $"{name}: CPU time to the first event";
            yield return Duel.Run(title, "ms", options.Rounds, () => ours.Start(import), null, baselines).Single();
            yield return new Figure(
                $"{name}: private memory after {Events}",
                Duel.Median(ours.Megabytes.TakeLast(options.Rounds)),
                "MB",
                other is null ? null : "baseline",
                other is null ? null : Duel.Median(other.Megabytes.TakeLast(options.Rounds)),
                Spread: 0
            );
        }
    }

    public void Dispose() => _node.Dispose();

    /// <returns>The CPU time of a new tenant's worker when it has handled one event.</returns>
    private double Start(string import)
    {
        string tenant = $"tenant{_tenants++}";
        string source = $$"""
            from iridium import on
            {{import}}

            @on("placed")
            def handle(event):
                http.post(f"{{receiver.Url}}/{event.data.number}", json={"shop": "{{tenant}}"})
            """;
        var grants = new { privateHosts = (string[])["127.0.0.1"] };
        _node.SendAsync(HttpMethod.Put, tenant, $"tenants/{tenant}/grants", grants).Wait();
        _node.AddTenantAsync(tenant, isDedicated: true, source).Wait();
        Handle(tenant);
        double time = ProcessTree.ExactCpuMilliseconds(WaitUntilIdle(tenant));
        for (int handled = 1; handled < Events; handled++)
            Handle(tenant);
        Megabytes.Add(ProcessTree.Megabytes(WaitUntilIdle(tenant), "Private_Dirty"));
        return time;
    }

    private void Handle(string tenant)
    {
        (int number, Task<long> arrival) = receiver.Expect();
        var placed = new
        {
            type = "placed",
            id = $"{number}",
            data = new { number },
        };
        _node.SendAsync(HttpMethod.Post, tenant, "events", placed).Wait();
        arrival.WaitAsync(TimeSpan.FromMinutes(2)).Wait();
    }

    /// <summary>A plain handler's program is closed when its run has ended.</summary>
    /// <returns>The id of the tenant's worker.</returns>
    private int WaitUntilIdle(string tenant)
    {
        ToolService.PollAsync(() => Task.FromResult(_node.WorkerOf(tenant).Programs == 0)).Wait();
        return _node.WorkerOf(tenant).ProcessId;
    }
}
