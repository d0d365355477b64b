using Iridium.Palladium;

namespace Iridium.Simulator.World;

/// <summary>A service behind a rate limit. It notes each time that it gets more calls than the limit allows.</summary>
/// <remarks>A node's permits end with its lease, so the calls of a node that has lost that do not count.</remarks>
internal sealed class Crm
{
    private const int PerSecond = 3;
    private const int Concurrency = 3;
    private const int TenantPerSecond = 2;
    private const int TenantConcurrency = 2;
    private const int WindowSeconds = 4;

    private readonly Simulation _world;
    private readonly List<Call> _calls = [];
    private readonly List<(TimeSpan At, string Text)> _excesses = [];
    private readonly Dictionary<long, TimeSpan> _leaselessAt = [];

    public Crm(Simulation world)
    {
        _world = world;
        world.Store.Revoked += node => _leaselessAt[node] = Now;
    }

    public static RateLimit Limit { get; } =
        new()
        {
            PerSecond = PerSecond,
            Concurrency = Concurrency,
            PerTenant = new() { PerSecond = TenantPerSecond, Concurrency = TenantConcurrency },
        };

    private TimeSpan Now => _world.Timeline.Now;

    public void AddTo(HostFunctions functions, SimulatedNode node) =>
        functions.Add(
            "crm",
            (HostCallContext context, CancellationToken cancelled) => ServeAsync(node, context, cancelled),
            new HostFunctionOptions { RateLimit = "crm" }
        );

    /// <summary>Call it when the faults are over. A rewind takes back leases without a revocation.</summary>
    public void CheckPeaks()
    {
        foreach ((TimeSpan at, string text) in _excesses)
            _world.Log.Check(_world.Store.MayHaveLost(at - 3 * Settings.Lease), null, text);
    }

    private async Task ServeAsync(SimulatedNode node, HostCallContext context, CancellationToken cancelled)
    {
        cancelled.ThrowIfCancellationRequested();
        var call = new Call(node, context.Tenant, Now);
        _world.Log.Write($"{node}", $"calls the CRM for {context.Tenant}", context.Program);
        _calls.Add(call);
        Call[] counted = [.. _calls.Where(one => !one.HasEnded || IsRecent(one)).Where(HasPermit)];
        Compare(counted, PerSecond, Concurrency, "all tenants");
        Compare([.. counted.Where(one => one.Tenant == call.Tenant)], TenantPerSecond, TenantConcurrency, call.Tenant);
        try
        {
            // Some calls outlast a change of the issuer.
            TimeSpan duration = _world.Random.Chance(0.05)
                ? _world.Random.Between(3, 10)
                : _world.Random.Between(0.001, 1.5);
            await Task.Delay(duration, node.Process, cancelled);
        }
        finally
        {
            call.HasEnded = true;
        }
    }

    private void Compare(Call[] calls, int perSecond, int concurrency, string whose)
    {
        int running = calls.Count(call => !call.HasEnded && !call.Node.Process.HasEnded);
        int started = calls.Count(IsRecent);
        // A call can start long after it has got its permit, but only so many calls can have one.
        if (running > concurrency || started > WindowSeconds * perSecond + 1 + concurrency)
            _excesses.Add(
                (
                    Now,
                    $"A rate limit holds, but at {Now.TotalSeconds:0.000} s {running} calls of {whose} ran, and "
                        + $"{started} had started within {WindowSeconds} s."
                )
            );
    }

    private bool IsRecent(Call call) => call.At > Now - TimeSpan.FromSeconds(WindowSeconds);

    private bool HasPermit(Call call)
    {
        long node = call.Node.Id;
        const string Leases = "SELECT COUNT(*) FROM iridium_node WHERE id = $1 AND is_revoked = FALSE";
        if (_world.Store.Read(Leases, node) == 0)
            _leaselessAt[node] = Now;
        // The issuer can read of a revocation after the node has a new lease.
        return !_leaselessAt.TryGetValue(node, out TimeSpan at) || at < call.At - Settings.Lease;
    }

    private sealed record Call(SimulatedNode Node, string Tenant, TimeSpan At)
    {
        public bool HasEnded { get; set; }
    }
}
