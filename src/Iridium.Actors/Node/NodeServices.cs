using Iridium.Actors.Activations;
using Iridium.Actors.Events;
using Iridium.Actors.Membership;
using Iridium.Actors.RateLimits;
using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Iridium.Actors.Workers;
using Iridium.Palladium;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Node;

/// <summary>
/// The parts of one node, for its clients. An actor gets only those that it uses. Each is thread-safe.
/// </summary>
internal sealed class NodeServices
{
    public required IridiumOptions Options { get; init; }

    public required ILogger Logger { get; init; }

    /// <summary>Receives the records of Python's <c>logging</c>.</summary>
    public required ILogger ProgramLogger { get; init; }

    public required ClusterClock Clock { get; init; }

    public required ClusterMembership Membership { get; init; }

    public required StoreSession Session { get; init; }

    public required ProgramCatalog Catalog { get; init; }

    public required TenantRegistry Tenants { get; init; }

    public required MemoryBudget Memory { get; init; }

    public required WorkerPool Workers { get; init; }

    public required HostFunctions Host { get; init; }

    public required TenantHosts Hosts { get; init; }

    public RuntimeOptions RuntimeOptions => field ??= Options.ForRuntime();

    public required IReadOnlyList<IProgramOutputSink> OutputSinks { get; init; }

    public required LedgerServices Ledger { get; init; }

    public required NodePermits Permits { get; init; }

    public required Routes Routes { get; init; }

    public required Transmitter Transmitter { get; init; }

    public required WatchDelivery Watches { get; init; }

    public required EventDelivery Events { get; init; }

    public required EventPublisher Publisher { get; init; }

    public required ChangeNotices Changes { get; init; }

    public required LinkIssuer Links { get; init; }

    public required UpgradeSource Upgrades { get; init; }

    public required CellRequests CellRequests { get; init; }

    public NodeEnvironment Environment => Clock.Environment;

    public bool HasStopped { get; set; }

    /// <inheritdoc cref="NodeStatus.Warning"/>
    public string? Warning { get; set; }

    public long Id => Membership.View.Self.Profile.Id;

    public string Alias => Membership.Alias;

    /// <summary>Returns the workers of a tenant, by its current settings.</summary>
    public async ValueTask<TenantTools> ToolsOfAsync(string tenant) =>
        new(Workers, await Tenants.GetAsync(tenant).ConfigureAwait(false));
}
