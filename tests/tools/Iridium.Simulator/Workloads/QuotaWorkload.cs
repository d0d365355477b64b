using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// A program sends to more instances than its tenant may have, until an operator raises the limit. The limit must hold
/// exactly, and the sends that it has held back must then arrive.
/// </summary>
internal sealed class QuotaWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "post";

    private const int Limit = 3;

    private const int Boxes = 5;

    private const string OfTenant = "(SELECT id FROM iridium_tenant WHERE name = $1)";

    private const string Office = """
        from iridium import instance, send
        def post(key, item): send(instance("box", key).put, item)
        """;

    private const string Box = """
        import host
        def put(item): host.report("put", item)
        """;

    private static readonly ProgramId OfficeId = ProgramId.Create(Tenant, "office");

    private readonly List<string> _posted = [];

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "office", Office);
        await Clients.DeployAsync(Tenant, "box", Box);
        await Clients.RepeatAsync(null, "the limit of programs", node => SetLimitAsync(node, Limit));
        await Clients.RepeatAsync(OfficeId.Name, "the start", node => Clients.HandleOf(node, OfficeId).StartAsync());
    }

    public override async Task RunAsync()
    {
        Task posting = WhileBusyAsync(2, PostAsync);
        await SometimeAsync();
        long programs = World.Store.Read($"SELECT COUNT(*) FROM iridium_program WHERE tenant = {OfTenant}", Tenant);
        Check(programs <= Limit, OfficeId, $"A tenant can have {Limit} programs, but it has {programs}.");
        await RaiseLimitAsync();
        await World.FaultsOver;
        // A rewind may have lowered it again.
        await RaiseLimitAsync();
        await posting;
        foreach (string item in _posted.Where(World.Items.IsSafe))
            await World.UntilAsync($"the send {item} of '{OfficeId.Name}' arrives", () => World.Host.Has("put", item));
    }

    /// <remarks>The host notices a send that arrives twice, because its host call then has two keys.</remarks>
    public override Task CheckAsync() => Task.CompletedTask;

    private static Task SetLimitAsync(SimulatedNode node, int programs) =>
        node.Tenants.SetLimitsAsync(Tenant, new TenantLimits { MaxPrograms = programs });

    private async Task PostAsync()
    {
        string item = World.Items.Next();
        await Clients.CallOnceAsync<object?>(OfficeId, "post", $"{Random.Next(Boxes)}", item);
        _posted.Add(item);
    }

    /// <summary>It waits only for the store. A node that misses the announcement must catch up by itself.</summary>
    private async Task RaiseLimitAsync()
    {
        while (World.Store.Read("SELECT max_programs FROM iridium_tenant WHERE name = $1", Tenant) == Limit)
        {
            SimulatedNode node = await Clients.PickNodeAsync();
            World.Log.Write($"{node}", "raises the limit of programs", OfficeId.Name);
            _ = SetLimitAsync(node, Boxes + 1);
            await World.DelayAsync(1, 3);
        }
    }
}
