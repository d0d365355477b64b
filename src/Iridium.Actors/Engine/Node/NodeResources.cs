using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Hooks;

namespace Iridium.Actors.Engine.Node;

/// <summary>Looks after what tenants use on a node, and reports it: memory, workers and CPU time.</summary>
internal sealed class NodeResources(
    ClusterMembership membership,
    TenantRegistry tenants,
    MemoryBudget memory,
    WorkerPool workers,
    ClusterClock clock,
    HookCatalog hooks,
    AskLog asks
)
{
    public WorkerPool Workers => workers;

    /// <summary>Call this regularly.</summary>
    public void Maintain()
    {
        memory.Rebalance();
        workers.Maintain();
        foreach ((Worker worker, string name, TimeSpan used) in workers.TakeCpuTime())
        {
            Tenant tenant = tenants[name];
            tenant.CpuRate?.Spend(used.TotalSeconds);
            if (tenant.IsFarOverCpuShare && worker.Key is { Kind: IsolationKind.Dedicated, Role: WorkerRole.Programs })
                workers.Fail(worker, "it used far more CPU time than its tenant's fuel per second allows");
        }
        tenants.RefreshChanged();
        hooks.RefreshChanged();
        asks.FlushIfDue();
    }

    public void OnTenantChanged(Tenant tenant)
    {
        if (!tenant.IsStored)
            workers.RetireAll(tenant.Name);
    }

    public Usage UsageOf(string tenant) =>
        new(tenants[tenant].ListUnrecorded()) { Requests = tenants[tenant].Requests.Usage };

    public RecentActivity ActivityOf(string tenant) =>
        new(tenants[tenant].Activity.Read(membership.Alias, memory, clock.Now));

    public void ForgetActivity(string tenant) => tenants[tenant].Activity.Clear();
}
