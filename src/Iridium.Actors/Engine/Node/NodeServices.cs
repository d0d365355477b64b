using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.Links;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Schedules;
using Iridium.Palladium;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// The parts of one node, for its clients. An actor gets only those that it uses. Each is thread-safe.
/// </summary>
internal sealed record NodeServices(
    IridiumOptions Options,
    ILogger Logger,
    ClusterClock Clock,
    ClusterMembership Membership,
    StoreSession Session,
    ProgramCatalog Catalog,
    TenantRegistry Tenants,
    RequestBudget Requests,
    MemoryBudget Memory,
    WorkerPool Workers,
    HostFunctions Host,
    TenantHosts Hosts,
    NodePermits Permits,
    HostFunctionCaller Functions,
    Routes Routes,
    Transmitter Transmitter,
    InboxDelivery Inbox,
    EventPublisher Publisher,
    SchedulePublisher Schedules,
    LinkIssuer Links,
    UpgradeSource Upgrades,
    HookCatalog Hooks,
    AskLog Asks
)
{
    public RuntimeOptions RuntimeOptions => field ??= Options.ForRuntime();

    public NodeEnvironment Environment => Clock.Environment;

    public bool HasStopped { get; set; }

    /// <inheritdoc cref="NodeStatus.Warning"/>
    public string? Warning { get; set; }

    public long Id => Membership.View.Self.Profile.Id;

    public string Alias => Membership.Alias;

    /// <summary>Returns the workers of a tenant, by its current settings.</summary>
    public async ValueTask<TenantTools> ToolsOfAsync(string tenant, string deployment = "") =>
        new(Workers, await Tenants.GetAsync(tenant).ConfigureAwait(false), deployment);
}
