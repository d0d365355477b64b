using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// One client raises a counter, and others query it through every node. No commit fences a query, so only the lease
/// keeps a node that has been replaced from answering with what it remembers.
/// </summary>
internal sealed class QueryWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "gauges";

    private const string Gauge = """
        level = 0
        def lift(value):
            global level
            level = max(level, value)
        """;

    private static readonly ProgramId GaugeId = ProgramId.Create(Tenant, "gauge");

    private int _acknowledged;
    private string? _staleAnswer;

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "gauge", Gauge);
        await Clients.CallOnceAsync<object?>(GaugeId, "lift", 0);
    }

    public override Task RunAsync() =>
        Task.WhenAll(
            LiftAsync(),
            WhileBusyAsync(0.3, async () => await QueryAsync(await Clients.PickNodeAsync())),
            WhileBusyAsync(0.3, QueryPausedNodeAsync)
        );

    public override Task CheckAsync()
    {
        // A refused port revokes a lease at once, so a node behind a firewall learns of it only at its next renewal.
        if (_staleAnswer is not null && !World.Store.MayHaveLost(TimeSpan.Zero) && !World.Network.HasRefused)
            Check(false, GaugeId, _staleAnswer);
        return Task.CompletedTask;
    }

    private async Task LiftAsync()
    {
        while (World.IsBusy)
        {
            await Clients.CallOnceAsync<object?>(GaugeId, "lift", _acknowledged + 1);
            _acknowledged++;
            await World.DelayAsync(0.2, 2);
        }
    }

    /// <summary>A node that wakes has yet to notice that its lease has ended, and reads this query first.</summary>
    private async Task QueryPausedNodeAsync()
    {
        SimulatedNode node = Random.Pick(World.Nodes);
        if (!node.Process.IsPaused || node.IsStopping || !node.Membership.View.IsMember)
            return;
        var woken = new TaskCompletionSource();
        node.Process.Post(TimeSpan.Zero, woken.SetResult);
        await Task.WhenAny(woken.Task, node.Process.Ended);
        if (node.TakesRequests)
            await QueryAsync(node);
    }

    private async Task QueryAsync(SimulatedNode node)
    {
        (int expected, TimeSpan began) = (_acknowledged, Now);
        try
        {
            int level = await Clients.OnAsync(node, Clients.HandleOf(node, GaugeId).QueryAsync<int>("level"));
            if (level < expected)
                _staleAnswer ??= $"A query sees every acknowledged call, but {node} answered {level} after {expected}.";
        }
        catch (Exception failure) when (Clients.IsTransient(failure, began) || World.Store.MayHaveLost(began))
        {
            // A query that fails has told nobody anything false.
        }
    }
}
