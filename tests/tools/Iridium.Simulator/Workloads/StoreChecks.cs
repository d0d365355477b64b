using Iridium.Actors.Engine.Store;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>What must hold for the store at the end of every run, whatever its workloads were.</summary>
internal sealed class StoreChecks(Simulation world, Clients clients)
{
    public const string RunningJobs = "SELECT COUNT(*) FROM iridium_job WHERE ended_at IS NULL";

    /// <summary>An ended instance whose activation the disabling has interrupted stays due while that lasts.</summary>
    private const string Overdue = """
        SELECT COUNT(*) FROM iridium_program p WHERE status = 'stalled' OR (wake_at < {now} - 50000000
            AND NOT (ended_at IS NOT NULL AND EXISTS (
                SELECT 1 FROM iridium_origin o JOIN iridium_pause z USING (tenant, deployment)
                WHERE o.id = p.origin AND z.reason = 'disabled')))
        """;

    private const string DueWatches = "SELECT COUNT(*) FROM iridium_inbox WHERE kind <> 'event' AND due_at IS NOT NULL";

    private const string Tombstones = "SELECT COUNT(*) FROM iridium_tombstone";

    private const string Leftovers = """
        SELECT (SELECT COUNT(*) FROM iridium_run r JOIN iridium_program p ON p.tenant = r.tenant AND p.name = r.program
                WHERE r.packed_instance IS NOT NULL OR r.short_owner IS NOT NULL)
            + (SELECT COUNT(*) FROM iridium_run WHERE short_owner IS NOT NULL AND status <> 'running')
            + (SELECT COUNT(*) FROM (
                SELECT instance FROM iridium_journal UNION SELECT instance FROM iridium_snapshot
                UNION SELECT instance FROM iridium_output UNION SELECT instance FROM iridium_call
                UNION SELECT instance FROM iridium_pending
                EXCEPT SELECT instance FROM iridium_program EXCEPT SELECT instance FROM iridium_tombstone))
        """;
    private const string Nodes = "SELECT COUNT(*) FROM iridium_node WHERE is_removed = FALSE";

    public async Task RunAsync()
    {
        SimulatedStore store = world.Store;
        await world.UntilAsync("all jobs have ended", () => store.Read(RunningJobs) == 0);
        await world.UntilAsync("no program is overdue", () => store.Read(Overdue) == 0);
        await world.UntilAsync("all watches are delivered", () => store.Read(DueWatches) == 0);
        await world.UntilAsync("the data of deleted programs is gone", () => store.Read(Tombstones) == 0);
        await world.UntilAsync("the rows of ended nodes are gone", () => store.Read(Nodes) == world.Nodes.Count);
        await new RunChecks(world, clients).RunAsync();
        world.Log.Check(store.Read(Leftovers) == 0, null, "A packed instance has no other rows, but one has.");
        StoreVerification verified = await clients.RetryAsync(null, "store verify", node =>
            node.Cluster.VerifyStoreAsync()
        );
        foreach (StoreFinding finding in verified.Findings)
            world.Log.Fail(finding.Subject, $"Faults never damage the store, but: {finding.Problem}");
    }
}
