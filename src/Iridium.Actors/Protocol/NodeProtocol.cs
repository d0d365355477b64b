using System.Collections.Immutable;

namespace Iridium.Actors.Protocol;

/// <summary>A request to the NodeActor of <see cref="ProgramId.Node"/>.</summary>
internal interface INodeRequest : IRequest;

/// <summary>Starts an unnamed script. The reply is <see cref="Spawned"/>.</summary>
/// <param name="Template">A serialized template.</param>
/// <param name="Image">Empty for an interactive session.</param>
internal sealed record Spawn(byte[] Template, byte[] Image) : INodeRequest;

internal sealed record Spawned(ProgramId Program) : IResponse;

/// <summary>The reply is <see cref="Descriptions"/> of the tenant's unnamed scripts.</summary>
internal sealed record ListScripts : INodeRequest;

/// <summary>The reply is <see cref="Descriptions"/> of those of the programs that are active on the node.</summary>
internal sealed record Describe(ImmutableArray<ProgramId> Programs) : INodeRequest;

internal sealed record Descriptions(ImmutableArray<ProgramDescription> Programs) : IResponse;

/// <summary>Stops the activation of an instance whose catalog row was deleted.</summary>
internal sealed record Evict(string Name, long Instance) : INodeRequest;

/// <summary>Stops the activations of all deployments and tenants that the store shows to be deleted.</summary>
internal sealed record EvictDeleted : INodeRequest;

/// <summary>Terminates the tenant's unnamed scripts, and forgets its recent activity.</summary>
internal sealed record EvictScripts : INodeRequest;

/// <summary>Reloads the tenant's limits and suspension, and drops its cached deployments.</summary>
internal sealed record RefreshTenant : INodeRequest;

/// <summary>
/// Offers the active programs of a deployment its stored versions. After <see cref="Done"/>, the node starts no call on
/// an older one.
/// </summary>
internal sealed record RefreshDeployment(string Name) : INodeRequest;

/// <summary>Passivates a program if it is active on the node, because its catalog row was taken from it.</summary>
internal sealed record Release(string Name) : INodeRequest;

/// <summary>The reply is the <see cref="Usage"/> that the node has not yet written to the store.</summary>
internal sealed record GetUsage : INodeRequest;

internal sealed record Usage(long Calls, long Fuel) : IResponse;

/// <summary>The reply is the tenant's <see cref="RecentActivity"/>.</summary>
internal sealed record GetActivity : INodeRequest;

internal sealed record RecentActivity(NodeActivity Activity) : IResponse;

/// <summary>Passivates the node's durable programs and stops it from activating named programs.</summary>
internal sealed record Drain : INodeRequest;

/// <summary>
/// Asks a NodeActor for a program's VmActor. The reply, possibly from another node, is <see cref="Activated"/> or
/// <see cref="NotActivated"/>.
/// </summary>
/// <param name="Creation">Null if the program must not be created.</param>
/// <param name="Hops">How often the request was redirected.</param>
/// <param name="ReleasedBy">
/// The id of a node that has confirmed that it does not run the program, although the catalog may name it.
/// </param>
internal sealed record Activate(ProgramId Program, Creation? Creation, int Hops = 0, long ReleasedBy = 0)
    : IIridiumMessage
{
    /// <summary>The <see cref="Request.LatestDeletion"/> of the request that may create the program.</summary>
    public long LatestDeletion { get; init; }
}

/// <summary>The sender is the program's VmActor.</summary>
internal sealed record Activated : IIridiumMessage;

/// <param name="Response">
/// A <see cref="Failed"/>, <see cref="Busy"/> or <see cref="Outdated"/>, for the requests that wait.
/// </param>
/// <param name="Creation">
/// That of the request which has failed. It can be an earlier one than the request that the entity waits for.
/// </param>
internal sealed record NotActivated(IResponse Response, Creation? Creation = null) : IIridiumMessage;

/// <summary>A VmActor tells those who address it directly that it no longer runs the program.</summary>
internal sealed record Deactivated(ProgramId Program) : IIridiumMessage;
