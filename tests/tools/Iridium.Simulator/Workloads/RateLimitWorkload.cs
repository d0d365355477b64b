using Iridium.Actors.Features.RateLimits;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Three tenants call the <see cref="Crm"/> faster than its rate limit allows, and give up on some of their calls.
/// Every call must end, and no permit may be left.
/// </summary>
internal sealed class RateLimitWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Source = """
        import asyncio, host
        from iridium import call
        def blocking(item, count):
            for _ in range(count):
                host.crm()
            host.report("synced", item)
        async def awaited(item, count):
            await asyncio.gather(*[call(host.crm) for _ in range(count)])
            await call(host.report, "synced", item)
        async def impatient(item, count):
            try:
                await asyncio.wait_for(asyncio.gather(*[call(host.crm) for _ in range(count)]), 1.5)
            except TimeoutError:
                pass
            await call(host.report, "synced", item)
        """;

    private static readonly string[] Tenants = ["sales", "support", "billing"];

    private readonly List<(ProgramId Program, string Item)> _sent = [];

    public override Task SetUpAsync() =>
        Task.WhenAll(Tenants.Select(tenant => Clients.DeployAsync(tenant, "contacts", Source)));

    public override async Task RunAsync()
    {
        await WhileBusyAsync(2, SyncAsync);
        await World.FaultsOver;
        foreach ((ProgramId program, string item) in _sent.Where(one => World.Items.IsSafe(one.Item)))
            await World.UntilAsync($"'{program.Name}' has made its limited calls for {item}", () =>
                World.Host.Has("synced", item)
            );
    }

    public override async Task CheckAsync()
    {
        World.Host.Crm.CheckPeaks();
        await World.Start("until the rate limit has no permit and no waiting call left", async () =>
        {
            while ((await Clients.RetryAsync(null, "rate-limits", ListAsync)).Any(IsInUse))
                await World.DelayAsync(1, 2);
        });

        static bool IsInUse(RateLimitDescription limit) => limit is { Name: "crm" } and not { Running: 0, Waiting: 0 };

        static Task<RateLimitDescription[]> ListAsync(SimulatedNode node) => node.Client.RateLimits.ListAsync();
    }

    private async Task SyncAsync()
    {
        string item = World.Items.Next();
        string function = Random.Pick("blocking", "awaited", "awaited", "impatient");
        int count = Random.Next(1, function == "blocking" ? 4 : 10);
        var program = ProgramId.Create(Random.Pick(Tenants), "contacts", $"{Random.Next(2)}");
        await Clients.RepeatAsync(program.Name, $"{function}({item}, {count})", node =>
            Clients.HandleOf(node, program).SendAsync(function, [item, count], new() { IdempotencyKey = item })
        );
        _sent.Add((program, item));
    }
}
