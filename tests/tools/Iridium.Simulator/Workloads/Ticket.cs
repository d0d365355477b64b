using Iridium.Simulator.Model;

namespace Iridium.Simulator.Workloads;

/// <summary>One subject of a <see cref="Customer"/>. It compares what has happened to it with the model.</summary>
internal sealed class Ticket(Simulation world, ProgramId instance, string name, Subject initial)
{
    public sealed record StoredRun(
        long Number,
        string Event,
        string? Handler,
        string Program,
        RunStatus Status,
        bool HasReason
    );

    public string Name => name;

    public ProgramId Instance => instance;

    public Expectation Model { get; } = new(initial);

    /// <summary>One of the states that it can be in.</summary>
    public Subject State => Model.States[0];

    /// <summary>The events that were erased.</summary>
    public List<Event> Erased { get; } = [];

    /// <summary>Reminders whose timers were not due when they were erased.</summary>
    public List<string> Forbidden { get; } = [];

    /// <summary>The journal entry of <see cref="Subject.Saved"/>.</summary>
    public long SavedEntry { get; set; }

    private TimeSpan Now => world.Timeline.Now;

    /// <summary>
    /// Whether the runs in the store can be trusted. A deploy does not wait for the first commit of a handler that has
    /// started, so that handler looks queued for as long as its write, its node or its worker hangs.
    /// </summary>
    private bool IsCurrent =>
        !world.Store.HasHangingWrite && !world.Nodes.Exists(node => node.WasPausedSince(Now - TimeSpan.FromSeconds(1)));

    private string[] Effects =>
        [
            .. from effect in world.Runs.Effects
            where State.Log.Any(one => one.Id == effect.Item) || Forbidden.Contains($"{effect}")
            select $"{effect}",
        ];

    public bool IsSurely(Predicate<Subject> condition) => Model.States.TrueForAll(condition);

    public List<StoredRun> ReadRuns() =>
        world.Store.List(
            $"""
            SELECT r.*, e.id FROM iridium_event e JOIN iridium_run r ON r.tenant = e.tenant AND r.event = e.number
            WHERE e.tenant = (SELECT id FROM iridium_tenant WHERE name = {instance.Tenant}) AND e.subject = {name}
            """,
            row => new StoredRun(
                row.Long("number"),
                row.Text("id"),
                row.TextOrNull("handler"),
                row.Text("program"),
                row.Named<RunStatus>("status"),
                row.DecodedOrNull("outcome") is [_, ..]
            )
        );

    /// <summary>No effect may ever be one too many, even while the runs are still changing.</summary>
    /// <exception cref="OperationCanceledException">The store has gone back in time.</exception>
    public void CheckEffects()
    {
        if (world.Store.MayHaveLost(TimeSpan.Zero))
            throw new OperationCanceledException("the store has lost commits");
        if (!Model.TryAllow(Effects, Now))
            Fail("an effect that the model does not allow");
    }

    /// <summary>Waits until exactly what must happen has happened.</summary>
    /// <param name="awaitsTimers">Whether to wait for all timers that can fire too.</param>
    public async Task SettleAsync(bool awaitsTimers)
    {
        for (TimeSpan calmSince = Now; ; await world.Timeline.DelayAsync(TimeSpan.FromMilliseconds(400)))
        {
            CheckEffects();
            if (IsCurrent && Model.TrySettle(ReadFacts(), Now) && !(awaitsTimers && Model.AwaitsTimer(Now)))
                return;
            if (!world.FaultsOver.IsCompleted)
                calmSince = Now;
            if (Now - calmSince > world.Patience)
                Fail("other runs or effects than the model");
        }
    }

    private string[] ReadFacts()
    {
        List<StoredRun> runs = ReadRuns().FindAll(run => run.Status != RunStatus.Retried);
        List<string> log = world.Store.List(
            $"""
            SELECT id FROM iridium_event
            WHERE tenant = (SELECT id FROM iridium_tenant WHERE name = {instance.Tenant}) AND subject = {name}
            """,
            row => row.Text("id")
        );
        return
        [
            .. from run in runs
            where
                run
                    is not (
                        { Status: RunStatus.Queued }
                        or { Status: RunStatus.Skipped or RunStatus.Cancelled, HasReason: true }
                        or { Status: RunStatus.Succeeded, Handler: null }
                    )
            select $"{run.Event} {run.Handler ?? "has a timer that"} is {run.Status}",
            .. runs.Where(run => run.Status == RunStatus.Queued).Select(run => $"{run.Event} is queued").Distinct(),
            .. log.Select(id => $"{id} has {(runs.Exists(run => run.Event == id) ? "a" : "no")} run"),
            .. Effects,
        ];
    }

    private void Fail(string what)
    {
        List<string> runs = world.Store.List(
            $"""
            SELECT e.id, r.handler, r.status, r.outcome, n.reason
            FROM iridium_event e JOIN iridium_run r ON r.tenant = e.tenant AND r.event = e.number
            LEFT JOIN iridium_inbox n ON n.tenant = r.tenant AND n.run = r.number
            WHERE e.tenant = (SELECT id FROM iridium_tenant WHERE name = {instance.Tenant}) AND e.subject = {name}
                AND r.status <> 'succeeded'
            """,
            row =>
                $"{row.Text("id")} {row.TextOrNull("handler")} {row.Text("status")}: "
                + (row.TextOrNull("reason") ?? row.DecodedOrNull("outcome"))
        );
        foreach (string run in runs)
            world.Log.Write("run", run, instance.Deployment);
        world.Log.Fail(instance.Deployment, $"The subject {name} has {what}. {Model.Explain(ReadFacts(), Now)}");
    }
}
