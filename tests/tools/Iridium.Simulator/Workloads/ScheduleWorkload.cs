using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// A deployment has a schedule, while it is renamed, rolled back, paused and disabled. Each occurrence must run once,
/// and no effect may start after a request to stop has returned.
/// </summary>
internal sealed class ScheduleWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "scheduling";
    private const string OfTenant = "tenant = (SELECT id FROM iridium_tenant WHERE name = $1)";
    private const string Runs = $"SELECT COUNT(*) FROM iridium_run WHERE {OfTenant} AND event IS NOT NULL";
    private const string Events = $"FROM iridium_event e WHERE {OfTenant} AND type = 'iridium.schedule'";

    /// <summary>
    /// An occurrence may be skipped only behind more than 100 unfinished ones. A run that has just ended counts too,
    /// because it has the time of its end before that is committed.
    /// </summary>
    private static readonly string Unaccounted = $"""
        SELECT COUNT(*) {Events} AND 1 <> (
            SELECT COUNT(*) FROM iridium_run r WHERE r.tenant = e.tenant AND r.event = e.number AND status <> 'skipped')
        AND NOT (
            'skipped' IS (
                SELECT group_concat(status) FROM iridium_run r WHERE r.tenant = e.tenant AND r.event = e.number)
            AND 100 < (
                SELECT COUNT(*) FROM iridium_run r
                WHERE r.tenant = e.tenant AND r.event < e.number AND status <> 'skipped'
                    AND (ended_at IS NULL OR ended_at > e.published_at - {10 * TimeSpan.TicksPerSecond})))
        """;

    private static readonly ProgramId Digest = ProgramId.Create(Tenant, "digest");

    private readonly Dictionary<string, IdempotencyKey> _keys = [];
    private readonly HashSet<string> _ended = [];

    /// <summary>When the request began that has stopped the deployment; null while it may run.</summary>
    private TimeSpan? _stoppedAt;

    /// <summary>Whether an activation has failed, which can still take effect at any later time.</summary>
    private bool _isInDoubt;

    protected override double Share => 0.2;

    private bool HasRewound => World.Store.MayHaveLost(TimeSpan.Zero);

    public override Task SetUpAsync()
    {
        World.Host.Reported += OnReport;
        return DeployAsync();
    }

    public override Task RunAsync() => Task.WhenAll(RedeployAsync(), SwitchAsync());

    public override async Task CheckAsync()
    {
        // A request to stop that has timed out can take effect late too.
        for (int before = _ended.Count, rounds = 0; _ended.Count == before; rounds++)
        {
            Check(rounds < 100, Digest, "An active schedule continues, but this one has stopped.");
            await SetAsync(DeploymentState.Active);
            await World.DelayAsync(5, 10);
        }
        await SetAsync(DeploymentState.Disabled);
        Check(Read(Unaccounted) == 0, Digest, "Each occurrence starts one run, but one has not.");
        Check(
            Read($"SELECT COUNT(*) - COUNT(DISTINCT happened_at) {Events}") == 0,
            Digest,
            "Each occurrence is one event, but one is two."
        );
        Check(
            Read($"{Runs} AND status = 'succeeded'") <= _ended.Count,
            Digest,
            "A run that succeeds has had its effects, but one has not."
        );
    }

    private long Read(string query) => World.Store.Read(query, Tenant);

    private void OnReport(string? program, string what, string item, IdempotencyKey key)
    {
        if (key.Tenant != Tenant)
            return;
        if (what == "digested")
            _ended.Add(item);
        _keys.TryAdd(what + item, key);
        World.Log.Check(HasRewound || _keys[what + item] == key, program, $"The occurrence {item} has run twice.");
        bool isStopped = _stoppedAt is { } since && !_isInDoubt && !World.Store.MayHaveLost(since);
        World.Log.Check(!isStopped, program, $"No effect starts in a stopped deployment, but '{what} {item}' has.");
    }

    private Task DeployAsync()
    {
        string source = $"""
            import host
            from iridium import on
            @on(every=4, overlap="allow")
            def digest_{Random.Next(2)}(event):
                for what in "collecting", "digesting", "digested":
                    host.report(what, event.time.isoformat())
            # {World.Items.Next()}
            """;
        return Clients.DeployAsync(Tenant, Digest.Name, source, new DeployOptions { SkipPlan = true });
    }

    private async Task RedeployAsync()
    {
        for (int left = 2; left > 0 && World.IsBusy; left--)
        {
            try
            {
                await World.DelayAsync(1, 15);
                await DeployAsync();
                await World.DelayAsync(1, 15);
                await Clients.RepeatAsync(null, "the rollback of digest", node =>
                    HandleOf(node).RollbackAsync(new DeployOptions { SkipPlan = true })
                );
            }
            catch (DeploymentRejectedException)
            {
                // An earlier attempt has overtaken this one, or a rewind has taken the previous version.
            }
        }
    }

    private async Task SwitchAsync()
    {
        while (World.IsBusy)
        {
            await World.DelayAsync(4, 15);
            await SetAsync(Random.Chance(0.7) ? DeploymentState.Paused : DeploymentState.Disabled);
            await World.DelayAsync(0.1, 10);
            await SetAsync(DeploymentState.Active);
        }
        // A rewind can bring a pause back, with rows that name owners.
        await World.FaultsOver;
        await SetAsync(DeploymentState.Active);
    }

    private async Task SetAsync(DeploymentState state)
    {
        (TimeSpan began, int attempts) = (Now, 0);
        _stoppedAt = null;
        await Clients.RepeatAsync(null, $"the switch to {state}", node =>
        {
            attempts++;
            return HandleOf(node).SetStateAsync(state);
        });
        if (state == DeploymentState.Active)
            _isInDoubt |= attempts > 1;
        else
            _stoppedAt = began;
        if (state == DeploymentState.Disabled && !_isInDoubt && !World.Store.MayHaveLost(began))
            Check(Read($"{Runs} AND ended_at IS NULL") == 0, Digest, "Disabling cancels all runs, but one is left.");
    }

    private static IDeploymentHandle HandleOf(SimulatedNode node) =>
        node.Client.ForTenant(Tenant).GetDeploymentHandle(Digest.Name);
}
