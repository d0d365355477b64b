using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// A tenant's limit of stored bytes is lowered while its runs are under way. Their timers, calls and sends must arrive
/// without an operator, and the calls that it has rejected must succeed once it is raised.
/// </summary>
internal sealed class QuotaWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "post";

    private const int Limit = 1;

    private const int Boxes = 5;

    private const string Office = """
        import asyncio
        from iridium import call, instance, send
        def post(key, item, seconds): send(sort, key, item, seconds, after=seconds)
        async def sort(key, item, seconds):
            await call(instance("box", key).open)
            await asyncio.sleep(seconds)
            send(instance("box", key).put, item)
        """;

    private const string Box = """
        import host
        def open(): pass
        def put(item): host.report("put", item)
        """;

    private static readonly ProgramId OfficeId = ProgramId.Create(Tenant, "office");

    private readonly List<string> _posted = [];

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "office", Office);
        await Clients.DeployAsync(Tenant, "box", Box);
        await Clients.RepeatAsync(OfficeId.Name, "the start", node => Clients.HandleOf(node, OfficeId).StartAsync());
    }

    public override async Task RunAsync()
    {
        Task posting = WhileBusyAsync(2, PostAsync);
        await SometimeAsync();
        await Clients.RepeatAsync(null, "the limit of stored bytes", node => SetLimitAsync(node, Limit));
        await World.FaultsOver;
        await AwaitArrivalsAsync();
        await RaiseLimitAsync();
        await posting;
        await AwaitArrivalsAsync();
    }

    /// <remarks>The host notices a send that arrives twice, because its host call then has two keys.</remarks>
    public override Task CheckAsync() => Task.CompletedTask;

    private static Task SetLimitAsync(SimulatedNode node, long? bytes) =>
        node.Tenants.SetLimitsAsync(Tenant, new TenantLimits { MaxStoredBytes = bytes, MaxHistoryBytes = 1L << 30 });

    private async Task PostAsync()
    {
        string item = World.Items.Next();
        await Clients.CallOnceAsync<object?>(OfficeId, "post", $"{Random.Next(Boxes)}", item, Random.Next(1, 5));
        _posted.Add(item);
    }

    private async Task AwaitArrivalsAsync()
    {
        foreach (string item in _posted.Where(World.Items.IsSafe).ToArray())
            await World.UntilAsync($"the send {item} of '{OfficeId.Name}' arrives", () => World.Host.Has("put", item));
    }

    /// <summary>It waits only for the store. A node that misses the announcement must catch up by itself.</summary>
    private async Task RaiseLimitAsync()
    {
        while (
            World.Store.Read("SELECT COALESCE(MAX(max_stored_bytes), 0) FROM iridium_tenant WHERE name = $1", Tenant)
            == Limit
        )
        {
            SimulatedNode node = await Clients.PickNodeAsync();
            World.Log.Write($"{node}", "raises the limit of stored bytes", OfficeId.Name);
            _ = SetLimitAsync(node, bytes: null);
            await World.DelayAsync(1, 3);
        }
    }
}
