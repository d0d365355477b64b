using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Clients publish events to all three forms of handler, in a tenant that has little room for programs. Instances end
/// themselves, expire and are deleted, and serial handlers fail. A ledger notes what has started, in which order.
/// </summary>
/// <remarks>
/// A host function could not count: an event that ran again in a successor would repeat its host calls with their keys.
/// </remarks>
internal sealed class EventWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "helpdesk";

    private const string Waiting = "SELECT COUNT(*) FROM iridium_inbox WHERE kind = 'event' AND deployment = 'desk'";

    private const string Alive = """
        SELECT COUNT(*) FROM iridium_program
        WHERE tenant = (SELECT id FROM iridium_tenant WHERE name = $1) AND ended_at IS NULL
        """;

    /// <summary>Counts the completed instances of single events that lack exactly one successful run.</summary>
    private const string Unlisted = """
        SELECT (SELECT COUNT(*) FROM iridium_program p WHERE name LIKE 'desk/iridium.event-%' AND ended_at IS NOT NULL
            AND failures = 0 AND calls > 0
            AND (SELECT COUNT(*) FROM iridium_run r WHERE r.tenant = p.tenant AND r.program = p.name
                AND r.status = 'succeeded' AND r.handler IS NOT NULL) <> 1)
            + (SELECT COUNT(*) FROM iridium_run k WHERE packed_instance IS NOT NULL
                AND (SELECT COUNT(*) FROM iridium_run r WHERE r.tenant = k.tenant AND r.program = k.program
                    AND r.status = 'succeeded' AND r.handler IS NOT NULL) <> 1)
        """;

    private const string Tally = """
        import host
        notes = []
        def note(what, item):
            notes.append(f"{what} {item}")
            if notes.count(f"{what} {item}") == 1: host.report(what, item)
        def state(): return notes
        """;

    private const string Desk = """
        import asyncio
        from iridium import end, instance, me, on, publish, send
        busy = False
        def note(what, event): send(instance("tally").note, what, event.data.item)

        @on("ticket.opened")
        async def greet(event):
            note("started", event)
            await asyncio.sleep(event.data.seconds)
            publish("ticket.greeted", {"item": event.data.item})

        @on("ticket.greeted")
        def follow(event): note("followed", event)

        @on("ticket.edited", per="subject")
        def track(event):
            note("started", event)
            if event.data.is_special: end(me())

        @on("ticket.synced", per="subject", serial=True)
        async def sync(event):
            global busy
            note("overlapped" if busy else "started", event)
            busy = True
            await asyncio.sleep(event.data.seconds)
            busy = False
            if event.data.is_special: raise ValueError("the sync has failed")
        """;

    private static readonly ProgramId TallyId = ProgramId.Create(Tenant, "tally");

    private readonly List<Published> _published = [];

    private sealed record Published(string Item, string Type, string? Subject, bool IsSpecial)
    {
        /// <summary>Whether its instance is deleted, which drops it unless it has been accepted.</summary>
        public bool MayBeDropped { get; init; }
    }

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "tally", Tally);
        await Clients.DeployAsync(Tenant, "desk", Desk, new DeployOptions { ExpireAfter = TimeSpan.FromSeconds(4) });
        await Clients.RepeatAsync(TallyId.Name, "the start", node => Clients.HandleOf(node, TallyId).StartAsync());
    }

    public override Task RunAsync() =>
        Task.WhenAll(
            WhileBusyAsync(3, () => PublishAsync(new(World.Items.Next(), "ticket.opened", null, false))),
            WhileBusyAsync(4, PublishAndDeleteAsync),
            PublishInOrderAsync("ticket.edited", "edited", () => Random.Chance(0.2)),
            FailAndDismissAsync("first"),
            FailAndDismissAsync("second")
        );

    public override async Task CheckAsync()
    {
        await World.UntilAsync("no event waits", () => World.Store.Read(Waiting) == 0);
        List<Published> safe = _published.FindAll(one => World.Items.IsSafe(one.Item));
        foreach (Published one in safe.Where(one => !one.MayBeDropped))
        {
            string last = one.Type == "ticket.opened" ? "followed" : "started";
            await World.UntilAsync($"{one.Type} {one.Item} has {last}", () =>
                World.Host.Has(last, one.Item) || World.Host.Has("overlapped", one.Item)
            );
        }
        // Only the ledger never ends. A rewind can bring back a failure that has been dismissed.
        if (safe.Count == _published.Count && !World.Store.MayHaveLost(TimeSpan.Zero))
            await World.UntilAsync("the instances of 'desk' have ended", () => World.Store.Read(Alive, Tenant) == 1);

        Check(World.Store.Read(Unlisted) == 0, IdOf(null), "Each event has one run, but one has none or two.");

        List<string> notes = [.. await Clients.CallOnceAsync<string[]>(TallyId, "state")];
        foreach (Published one in safe)
        {
            bool isRepeated =
                notes.Count(note => note == $"started {one.Item}") > 1
                || notes.Count(note => note == $"followed {one.Item}") > 1;
            Check(
                !isRepeated,
                IdOf(one.Subject),
                $"An event reaches each handler once, but {one.Item} has come twice."
            );
            Check(
                !notes.Contains($"overlapped {one.Item}"),
                IdOf(one.Subject),
                $"A serial handler gets one event at a time, but {one.Item} has overlapped."
            );
        }
        foreach (
            IGrouping<string?, Published> line in safe.Where(one => one is { Subject: not null, MayBeDropped: false })
                .GroupBy(one => one.Subject)
        )
        {
            int[] places = [.. line.Select(one => notes.IndexOf($"started {one.Item}"))];
            Check(
                places.SequenceEqual(places.Order()),
                IdOf(line.Key),
                $"The events of a subject start in order, but those of {line.Key} have not."
            );
        }
    }

    private static ProgramId IdOf(string? subject) => ProgramId.Create(Tenant, "desk", subject ?? "");

    private async Task PublishAsync(Published one)
    {
        _published.Add(one);
        var data = new
        {
            one.Item,
            one.IsSpecial,
            Seconds = Random.Pick(0, 0, 0.2, 2),
        };
        var published = new IridiumEvent(one.Type, data) { Id = one.Item, Subject = one.Subject };
        // The second time stands for a client that has not heard the first reply.
        for (int times = Random.Pick(1, 1, 2); times > 0; times--)
            await Clients.RepeatAsync(IdOf(one.Subject).Name, $"the publication of {one.Item}", node =>
                node.Client.ForTenant(Tenant).PublishAsync(published)
            );
    }

    private async Task PublishInOrderAsync(string type, string subject, Func<bool> isSpecial)
    {
        for (int left = 15; left > 0 && World.IsBusy; left--)
        {
            await PublishAsync(new Published(World.Items.Next(), type, subject, isSpecial()));
            await World.DelayAsync(0.001, 8);
        }
    }

    /// <summary>Deletes an instance while copies of its event may still be on their way.</summary>
    private async Task PublishAndDeleteAsync()
    {
        string item = World.Items.Next();
        var one = new Published(item, "ticket.edited", item[1..^1], IsSpecial: false) { MayBeDropped = true };
        await PublishAsync(one);
        await World.DelayAsync(0.01, 3);
        await Clients.RepeatAsync(IdOf(one.Subject).Name, "the deletion", node =>
            Clients.HandleOf(node, IdOf(one.Subject)).DeleteAsync()
        );
    }

    /// <summary>One event of a subject fails. None of the later ones may start before an operator has come.</summary>
    private async Task FailAndDismissAsync(string subject)
    {
        int untilFailure = Random.Next(4);
        await PublishInOrderAsync("ticket.synced", subject, () => untilFailure-- == 0);
        List<Published> rest = [.. _published.Where(one => one.Subject == subject).SkipWhile(one => !one.IsSpecial)];
        Published[] early = [.. rest.Skip(1).Where(one => World.Host.Has("started", one.Item))];

        ProgramId instance = IdOf(subject);
        await SometimeAsync();
        for (bool isOver = false; !isOver; await World.DelayAsync(0.5, 3))
        {
            bool wereFaultsOver = World.FaultsOver.IsCompleted;
            long waiting = World.Store.Read($"{Waiting} AND target = $1", instance.Name);
            ProgramDescription? found = await Clients.RetryAsync(instance.Name, "the dismissal", async node =>
            {
                try
                {
                    ProgramDescription before = await Clients.HandleOf(node, instance).DescribeAsync();
                    if (!before.HasEnded)
                        await Clients.HandleOf(node, instance).DismissFailuresAsync();
                    return before;
                }
                // It does not exist yet, or has expired meanwhile.
                catch (IridiumException gone) when (gone is ProgramNotFoundException or ProgramRejectedException)
                {
                    return null;
                }
            });
            isOver = wereFaultsOver && waiting == 0 && found is null or { HasEnded: true };
        }
        if (rest is [var failed, ..] && World.Items.IsSafe(failed.Item))
            Check(
                early.Length == 0,
                instance,
                $"A failure holds the later events, but one has followed {failed.Item}."
            );
    }
}
