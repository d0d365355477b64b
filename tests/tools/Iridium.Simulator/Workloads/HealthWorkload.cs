using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Programs fail in one group, and an operator dismisses their failures. The log must alternate between failing and
/// recovered, and end with the truth. The application's handler, which can throw, must get all of it in order.
/// </summary>
internal sealed class HealthWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "clinic";

    private const string Source = """
        from iridium import send
        pending = 0
        def arm():
            global pending
            pending += 1
            send(_fail)
        def _fail():
            global pending
            pending -= 1
            raise ValueError()
        def is_done(): return pending == 0
        """;

    private const string Balance = $"""
        SELECT COALESCE(SUM(CASE WHEN type = '{HealthEvent.Failing}' THEN 1 ELSE -1 END), 0)
        FROM iridium_event WHERE subject = 'patient'
        """;

    private static readonly ProgramId[] Patients =
    [
        ProgramId.Parse(Tenant, "patient/a"),
        ProgramId.Parse(Tenant, "patient/b"),
    ];

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "patient", Source);
        await World.UntilAsync("the handler is known", () =>
            World.Store.Read("SELECT has_health_handler FROM iridium_store") == 1
        );
    }

    public override Task RunAsync() => WhileBusyAsync(4, async () =>
        {
            ProgramId patient = Random.Pick(Patients);
            await Clients.CallOnceAsync<object?>(patient, "arm");
            await World.DelayAsync(0.1, 4);
            await DismissAsync(patient);
        });

    public override async Task CheckAsync()
    {
        await Clients.CallOnceAsync<object?>(Patients[0], "arm");
        await World.UntilAsync("'patient' is reported as failing", () => World.Store.Read(Balance) == 1);
        foreach (ProgramId patient in Patients)
        {
            while (!await Clients.CallOnceAsync<bool>(patient, "is_done"))
                await World.DelayAsync(0.1, 1);
            await DismissAsync(patient);
        }
        await World.UntilAsync("'patient' is reported as recovered", () => World.Store.Read(Balance) == 0);
        List<LoggedEvent> log = await Clients.RetryAsync(null, "the log", node =>
            node.Client.ForTenant(Tenant).ListEventsAsync().OrderBy(one => one.Number).ToListAsync().AsTask()
        );
        bool alternates = log.Index()
            .All(one => one.Item.Type == (one.Index % 2 == 0 ? HealthEvent.Failing : HealthEvent.Recovered));
        Check(alternates, Patients[0], "Each change of health is published once, but the log does not alternate.");
        string[] ids = [.. log.Select(one => one.Id)];
        List<string> handled = World.Host.HealthEvents;
        await World.UntilAsync("the handler has got each health event", () => ids.All(handled.Contains));
        Check(handled.Intersect(ids).SequenceEqual(ids), Patients[0], "A health event has overtaken an earlier one.");
    }

    private async Task DismissAsync(ProgramId patient)
    {
        try
        {
            await Clients.RepeatAsync(patient.Name, "a dismissal", node =>
                Clients.HandleOf(node, patient).DismissFailuresAsync()
            );
        }
        catch (ProgramNotFoundException) when (World.Store.MayHaveLost(TimeSpan.Zero))
        {
            // A rewind has taken the program back.
        }
    }

    /// <summary>It takes time, so that its node can crash in it.</summary>
    public sealed class Handler(Simulation world, SimulatedNode node)
    {
        public async Task HandleAsync(HealthEvent health, CancellationToken cancellationToken)
        {
            await Task.Delay(world.Random.Between(0.01, 1), node.Process, cancellationToken);
            if (world.IsBusy && world.Random.Chance(0.3))
                throw new InvalidOperationException(SimulatedNode.InjectedBug);
            world.Host.HealthEvents.Add(health.Id);
        }
    }
}
