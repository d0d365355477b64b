using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Programs fail in one group, and an operator dismisses their failures. A schedule is blocked by its own runs. For
/// each deployment, the log must alternate between the trouble and the recovery, and end with the truth. The
/// application's handler, which can throw, must get all of it in order.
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

    private const string Rounds = """
        import asyncio
        from iridium import on
        @on(every=2)
        async def visit(event): await asyncio.sleep(15)
        """;

    private static readonly ProgramId[] Patients =
    [
        ProgramId.Parse(Tenant, "patient/a"),
        ProgramId.Parse(Tenant, "patient/b"),
    ];

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "patient", Source);
        await Clients.DeployAsync(Tenant, "rounds", Rounds);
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
        await World.UntilAsync("'patient' is reported as failing", () => Balance("patient") == 1);
        foreach (ProgramId patient in Patients)
        {
            while (!await Clients.CallOnceAsync<bool>(patient, "is_done"))
                await World.DelayAsync(0.1, 1);
            await DismissAsync(patient);
        }
        await World.UntilAsync("'patient' is reported as recovered", () => Balance("patient") == 0);
        await CheckLogAsync("patient", HealthEvent.Failing);

        await World.UntilAsync("'rounds' is reported as stalled", () => Balance("rounds") == 1);
        await Clients.DeployAsync(Tenant, "rounds", "def visit(): pass");
        await World.UntilAsync("'rounds' is reported as recovered", () => Balance("rounds") == 0);
        await CheckLogAsync("rounds", HealthEvent.Stalled);
    }

    private long Balance(string deployment) =>
        World.Store.Read(
            $"""
            SELECT COALESCE(SUM(CASE WHEN type = '{HealthEvent.Recovered}' THEN -1 ELSE 1 END), 0)
            FROM iridium_event WHERE subject = '{deployment}' AND type <> '{HealthEvent.Enabled}'
            """
        );

    private async Task CheckLogAsync(string deployment, string trouble)
    {
        List<LoggedEvent> log = await Clients.RetryAsync(null, "the log", node =>
            node.Client.ForTenant(Tenant)
                .ListEventsAsync(new() { Subject = deployment })
                .Where(one => one.Type != HealthEvent.Enabled)
                .OrderBy(one => one.Number)
                .ToListAsync()
                .AsTask()
        );
        bool alternates = log.Index()
            .All(one => one.Item.Type == (one.Index % 2 == 0 ? trouble : HealthEvent.Recovered));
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
