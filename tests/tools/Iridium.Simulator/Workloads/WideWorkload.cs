using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Clients publish events whose runs take several transactions, and events with one handler. Some give up after one
/// attempt. Meanwhile an operator deploys, redelivers and erases. The deployments are paused, so runs stay queued.
/// </summary>
internal sealed class WideWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "wide";

    /// <summary>The handlers of each deployment. Two deployments do not fit into one transaction.</summary>
    private const int Width = 33;

    private const string IsOwn = $"tenant = (SELECT id FROM iridium_tenant WHERE name = '{Tenant}')";

    private const string Runs = "(SELECT COUNT(*) FROM iridium_run r WHERE r.tenant = e.tenant AND r.event = e.number)";

    private const string Overtaken = $"""
        SELECT COUNT(*) FROM (
            SELECT event, LAG(event) OVER (PARTITION BY target ORDER BY position) AS earlier
            FROM iridium_inbox WHERE {IsOwn} AND kind = 'event') WHERE earlier > event
        """;

    private static readonly string[] Deployments = ["first", "second"];

    private static readonly ProgramId Last = ProgramId.Create(Tenant, Deployments[^1]);

    private readonly List<string> _acknowledged = [];

    protected override double Share => 0.15;

    public override async Task SetUpAsync()
    {
        foreach (string name in Deployments)
        {
            await DeployAsync(name);
            await RepeatAsync("the pause", client =>
                client.GetDeploymentHandle(name).SetStateAsync(DeploymentState.Paused)
            );
        }
    }

    public override Task RunAsync() =>
        Task.WhenAll(
            WhileBusyAsync(2, () => PublishAsync(Random.Pick("wide", "wide", "narrow"))),
            WhileBusyAsync(10, () => DeployAsync(Random.Pick(Deployments))),
            WhileBusyAsync(10, RedeliverAsync),
            WhileBusyAsync(10, () => RepeatAsync("the erasure", client => client.EraseSubjectAsync("erased")))
        );

    public override async Task CheckAsync()
    {
        await World.UntilAsync("each wide event is routed", () =>
            World.Store.Read($"SELECT COUNT(*) FROM iridium_fanout WHERE {IsOwn}") == 0
        );
        long incomplete = World.Store.Read(
            $"SELECT COUNT(*) FROM iridium_event e WHERE {IsOwn} AND NOT ({HasItsRuns})"
        );
        Check(incomplete == 0, Last, $"An event has one run for each handler, but {incomplete} have more or fewer.");
        Check(
            World.Store.Read(Overtaken) == 0,
            Last,
            "An instance gets events in the order of the log, but one does not."
        );
        foreach (string item in _acknowledged.Where(World.Items.IsSafe))
            Check(CountComplete(item) == 1, Last, $"An acknowledged event is stored, but {item} is not.");
    }

    /// <summary>A condition on an event <c>e</c>. One that has been erased has no type.</summary>
    private static string HasItsRuns =>
        $"{Runs} = CASE e.type WHEN 'wide' THEN {Deployments.Length * Width} WHEN 'narrow' THEN 1 ELSE 0 END";

    private long CountComplete(string item) =>
        World.Store.Read($"SELECT COUNT(*) FROM iridium_event e WHERE {IsOwn} AND id = $1 AND {HasItsRuns}", item);

    private Task RepeatAsync(string what, Func<Iridium.Actors.Client.IridiumClient, Task> operation) =>
        Clients.RepeatAsync(null, what, node => operation(node.Client.ForTenant(Tenant)));

    private async Task DeployAsync(string name)
    {
        IEnumerable<string> types = Enumerable.Repeat("wide", Width).Concat(name == Last.Name ? ["narrow"] : []);
        IEnumerable<string> handlers = types.Select(
            (type, number) => $"@on('{type}', per='subject', serial=True)\ndef on{number}(event): pass\n"
        );
        string source = $"from iridium import on\nVERSION = '{World.Items.Next()}'\n{string.Concat(handlers)}";
        try
        {
            await Clients.DeployAsync(Tenant, name, source, new DeployOptions { SkipPlan = true });
        }
        catch (DeploymentRejectedException overtaken) when (overtaken.Message.Contains("Another deploy"))
        {
            // All versions have the same handlers.
        }
    }

    /// <summary>No event has been missed, so this must deliver none.</summary>
    private Task RedeliverAsync() =>
        RepeatAsync("the redelivery", client =>
            client.GetDeploymentHandle(Last.Name).StartRedeliveryAsync(new() { Subject = "kept" })
        );

    private async Task PublishAsync(string type)
    {
        string item = World.Items.Next();
        var published = new IridiumEvent(type, null) { Id = item, Subject = Random.Pick("kept", "kept", "erased") };
        int attemptsLeft = Random.Pick(1, int.MaxValue);
        await RepeatAsync($"the publication of {item}", async client =>
        {
            if (attemptsLeft-- == 0)
                return;
            await client.PublishAsync(published);
            if (published.Subject == "erased")
                return;
            _acknowledged.Add(item);
            bool isComplete = CountComplete(item) == 1 || World.Store.MayHaveLost(TimeSpan.Zero);
            Check(isComplete, Last, $"An event has all its runs when it is acknowledged, but {item} has not.");
        });
    }
}
