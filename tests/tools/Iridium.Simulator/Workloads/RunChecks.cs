using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>At rest, each effect belongs to one run, and the status of each run agrees with its effects.</summary>
/// <remarks>
/// These rules need no knowledge of a script, so they hold for every workload. Whether a run has had all of its effects
/// is for its workload to say, and <see cref="SimulatedHost"/> checks that a report is made once.
/// </remarks>
internal sealed class RunChecks(Simulation world, Clients clients)
{
    /// <summary>A host call can still be on its way to its function when the next commit stops its run.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(1);

    /// <summary>The runs that compute, and those that are unfinished although nothing can continue them.</summary>
    private const string Restless = """
        SELECT MIN(r.number) FROM iridium_run r JOIN iridium_tenant t ON t.id = r.tenant
        LEFT JOIN iridium_program p ON p.instance = r.instance
        WHERE t.name IS NOT NULL AND CASE r.status
            WHEN 'running' THEN COALESCE(p.status, '') <> 'faulted'
            WHEN 'waiting' THEN p.instance IS NULL OR p.ended_at IS NOT NULL
                OR (p.status = 'idle' AND p.wake_at IS NULL)
            WHEN 'queued' THEN NOT EXISTS (SELECT 1 FROM iridium_inbox n WHERE n.tenant = r.tenant AND n.run = r.number)
        END
        """;

    /// <summary>A repair replaces a run, so only one run of a handler can stand for an event.</summary>
    private const string Doubled = """
        SELECT MAX(number) FROM iridium_run
        WHERE handler IS NOT NULL AND status NOT IN ('retried', 'skipped', 'cancelled')
        GROUP BY tenant, event, deployment, handler HAVING COUNT(*) > 1 LIMIT 1
        """;

    private const string WithoutSuccessor = """
        SELECT MIN(number) FROM iridium_run r WHERE handler IS NOT NULL AND status = 'retried' AND NOT EXISTS (
            SELECT 1 FROM iridium_run s
            WHERE s.tenant = r.tenant AND s.event = r.event AND s.deployment = r.deployment AND s.status <> 'retried')
        """;

    public async Task RunAsync()
    {
        for (TimeSpan end = world.Timeline.Now + world.Patience; world.Store.Read(Restless) > 0; )
        {
            if (world.Timeline.Now > end)
                Forbid(Restless, "At rest, a run has ended or waits for something");
            await world.DelayAsync(0.2, 1);
        }
        foreach (string tenant in ListTenantsWithQueue())
            await CheckReasonsAsync(tenant);
        Forbid(Doubled, "A failed run has at most one successor");
        Forbid(WithoutSuccessor, "A retried run has a successor");
        if (world.Store.MayHaveLost(TimeSpan.Zero))
            return;
        RunVersion[][] runs = world.Runs.Read();
        Array.ForEach(runs, CheckChanges);
        ILookup<(string, string), RunVersion[]> byProgram = runs.ToLookup(run => (run[0].Tenant, run[0].Program));
        foreach (Effect effect in world.Runs.Effects)
            CheckEffect(effect, byProgram[(effect.Tenant, effect.Program)]);
    }

    public async Task CheckReasonsAsync(string tenant)
    {
        List<RunDescription> queued = await clients.RetryAsync(tenant, "the list of queued runs", node =>
            node.Client.ForTenant(tenant).ListRunsAsync(new() { Status = RunStatus.Queued }).ToListAsync().AsTask()
        );
        foreach (RunDescription run in queued.Where(run => string.IsNullOrEmpty(run.Reason)))
            world.Log.Fail(tenant, $"A queued run has its reason, but that of {run.Event} has none.");
    }

    private static bool IsStopped(RunVersion run) =>
        run.Status is RunStatus.Cancelled or RunStatus.Skipped or RunStatus.Dismissed or RunStatus.Retried;

    private List<string> ListTenantsWithQueue() =>
        world.Store.List(
            $"""
            SELECT name FROM iridium_tenant
            WHERE name IS NOT NULL AND id IN (SELECT tenant FROM iridium_run WHERE status = 'queued')
            """,
            row => row.Text("name")
        );

    /// <param name="query">Selects the number of a run that breaks the rule.</param>
    private void Forbid(string query, string rule)
    {
        if (world.Store.Read(query) is > 0 and var number)
            Fail(Array.Find(world.Runs.Read(), run => run[0].Number == number)![^1], rule);
    }

    private void Fail(RunVersion run, string rule, string more = "") =>
        world.Log.Fail(run.Tenant, $"{rule}, but {run}{more}.");

    /// <summary>Of two repairs that both changed a run, each would have believed that it had won.</summary>
    private void CheckChanges(RunVersion[] run)
    {
        foreach ((RunVersion before, RunVersion after) in run.Zip(run.Skip(1)))
        {
            bool isFinal = before.Status is RunStatus.Succeeded or RunStatus.Retried or RunStatus.Dismissed;
            if (isFinal && after.Status != before.Status)
                Fail(after, "A run ends once", $", and was {before.Status}");
        }
    }

    /// <remarks>A call whose caller has received its result needs no row, so an effect can lack one.</remarks>
    private void CheckEffect(Effect effect, IEnumerable<RunVersion[]> ofProgram)
    {
        RunVersion[][] owners =
        [
            .. ofProgram.Where(run => run.Any(one => one.Input.Contains(effect.Item, StringComparison.Ordinal))),
        ];
        TimeSpan before = effect.RequestedBy - Overlap;
        if (owners is [.., var latest] && owners.All(HadStopped))
            Fail(latest[^1], "A stopped run has no later effect", $", and then '{effect}' has happened");

        bool HadStopped(RunVersion[] run) =>
            Array.FindLastIndex(run, one => one.At < before) is >= 0 and var index && run[index..].All(IsStopped);
    }
}
