using Iridium.Actors;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// While events flow, deploys rename their handler and change its form, as canaries too, and the tenant is paused. An
/// event must still start once, in its subject's order, and a payment that came in time must prevent its reminder.
/// </summary>
internal sealed class RoutingWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "invoicing";
    private const string OfTenant = "tenant = (SELECT id FROM iridium_tenant WHERE name = $1)";
    private const string Unfinished = $"SELECT COUNT(*) FROM iridium_run WHERE {OfTenant} AND ended_at IS NULL";
    private const string Unaccounted = $"""
        SELECT COUNT(*) FROM iridium_event e WHERE {OfTenant} AND data IS NOT NULL AND 1 <> (
            SELECT COUNT(*) FROM iridium_run r WHERE r.tenant = e.tenant AND r.event = e.number AND status <> 'skipped')
        """;

    private const string Tally = """
        import host
        notes = []
        def note(what, item):
            notes.append(f"{what} {item}")
            if notes.count(f"{what} {item}") == 1:
                host.report(what, item)
        def state():
            return notes
        """;

    private const string Chase = """
        import asyncio
        from iridium import instance, on, send, until
        paid = False
        @on("issued", per="subject")
        async def chase(event):
            try:
                async with asyncio.timeout(8):
                    await until(lambda: paid)
            except TimeoutError:
                send(instance("books").note, "reminded", event.data)
            send(instance("books").note, "closed", event.data)
        @on("paid", per="subject")
        def pay(event):
            global paid
            paid = True
        """;

    /// <summary>The script's timeout, less what the clocks of two nodes can differ by.</summary>
    private static readonly TimeSpan InTime = TimeSpan.FromSeconds(5);

    private static readonly string[] Forms = [", per='subject'", ", per='subject', serial=True", ""];
    private static readonly ProgramId Books = ProgramId.Create(Tenant, "books");

    private readonly List<(string Type, string Item)> _changes = [];
    private readonly List<string> _paidInTime = [];

    protected override double Share => 0.2;

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "books", Tally);
        await Clients.DeployAsync(Tenant, "chase", Chase);
        await DeployAsync("ordered", forms: 2, canary: null);
        await DeployAsync("mixed", forms: 3, canary: null);
    }

    public override Task RunAsync() =>
        Task.WhenAll(
            ChangeAsync("ordered"),
            ChangeAsync("mixed"),
            RedeployAsync("ordered", forms: 2),
            RedeployAsync("mixed", forms: 3),
            WhileBusyAsync(3, InvoiceAsync),
            PauseAsync()
        );

    public override async Task CheckAsync()
    {
        await Clients.RepeatAsync(null, "the resumption", node => node.Tenants.UnsuspendAsync(Tenant));
        await World.UntilAsync("all runs of 'chase' and the others have ended", () =>
            World.Store.Read(Unfinished, Tenant) == 0
        );
        Check(World.Store.Read(Unaccounted, Tenant) == 0, Books, "Each event starts one run, but one has not.");
        _changes.RemoveAll(one => !World.Items.IsSafe(one.Item));
        _paidInTime.RemoveAll(item => !World.Items.IsSafe(item));
        await World.UntilAsync("'books' has all notes", () =>
            _changes.All(one => World.Host.Has(one.Type, one.Item))
            && _paidInTime.All(item => World.Host.Has("closed", item))
        );

        string[] notes = await Clients.CallOnceAsync<string[]>(Books, "state");
        foreach ((string type, string item) in _changes)
            Check(
                notes.Count(note => note == $"{type} {item}") == 1,
                Books,
                $"No deploy repeats an event, but one has repeated {item}."
            );
        int[] places =
        [
            .. from one in _changes where one.Type == "ordered" select Array.IndexOf(notes, $"ordered {one.Item}"),
        ];
        Check(places.SequenceEqual(places.Order()), Books, "No deploy reorders a subject's events, but one has.");
        if (World.Settings.Faults.Any(fault => fault is Fault.ClockJump or Fault.StoreClockJump))
            return;
        foreach (string item in _paidInTime)
            Check(
                !notes.Contains($"reminded {item}"),
                ProgramId.Create(Tenant, "chase", item[1..^1]),
                $"No timer overtakes an event, but {item} was paid in time and has got a reminder."
            );
    }

    private Task DeployAsync(string type, int forms, int? canary)
    {
        string source = $"""
            from iridium import instance, on, send
            @on("{type}"{Forms[Random.Next(forms)]})
            def handle_{Random.Next(3)}(event):
                send(instance("books").note, event.type, event.data)
            # {World.Items.Next()}
            """;
        return Clients.DeployAsync(Tenant, type, source, new DeployOptions { SkipPlan = true, CanaryPercent = canary });
    }

    private async Task RedeployAsync(string type, int forms)
    {
        for (int left = 4; left > 0 && World.IsBusy; left--)
        {
            await World.DelayAsync(1, 15);
            try
            {
                await DeployAsync(type, forms, canary: Random.Chance(0.3) ? 50 : null);
            }
            catch (TenantSuspendedException)
            {
                // A paused tenant cannot deploy.
            }
        }
    }

    private async Task ChangeAsync(string type)
    {
        for (int left = 20; left > 0 && World.IsBusy; left--)
        {
            string item = World.Items.Next();
            _changes.Add((type, item));
            await PublishAsync(type, "a", item);
            await World.DelayAsync(0.05, 8);
        }
    }

    private async Task InvoiceAsync()
    {
        (string item, TimeSpan began) = (World.Items.Next(), Now);
        await PublishAsync("issued", item[1..^1], item);
        await World.DelayAsync(2, 5);
        await PublishAsync("paid", item[1..^1], item);
        if (Now - began < InTime)
            _paidInTime.Add(item);
    }

    private async Task PauseAsync()
    {
        await SometimeAsync();
        await Clients.RepeatAsync(null, "the pause", node => node.Tenants.SuspendAsync(Tenant));
        await World.DelayAsync(6, 15);
        await Clients.RepeatAsync(null, "the resumption", node => node.Tenants.UnsuspendAsync(Tenant));
        // A rewind can bring the pause back, with rows that name owners. Those run them only after a resumption.
        await World.FaultsOver;
        if (World.Store.Read($"SELECT COUNT(*) FROM iridium_pause WHERE {OfTenant}", Tenant) > 0)
            await Clients.RepeatAsync(null, "the resumption", node => node.Tenants.UnsuspendAsync(Tenant));
    }

    private Task PublishAsync(string type, string subject, string item)
    {
        var published = new IridiumEvent(type, item) { Id = $"{type} {item}", Subject = subject };
        return Clients.RepeatAsync(null, $"the publication of {published.Id}", node =>
            node.Client.ForTenant(Tenant).PublishAsync(published)
        );
    }
}
