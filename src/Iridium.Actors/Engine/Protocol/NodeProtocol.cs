using System.Collections.Immutable;
using Akka.Event;

namespace Iridium.Actors.Engine.Protocol;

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

/// <summary>Stops the activations of those of the tenant's programs that the store shows to be deleted.</summary>
internal sealed record EvictDeleted : INodeRequest;

/// <summary>Terminates the tenant's unnamed scripts, and forgets its recent activity.</summary>
internal sealed record EvictScripts : INodeRequest;

/// <summary>Reloads the tenant's limits and suspension, and drops its cached deployments.</summary>
internal sealed record RefreshTenant : INodeRequest;

/// <summary>Has a node apply the store's latest revision, and confirm that, before its next renewals would.</summary>
internal sealed record ConfirmRevision : INodeRequest;

/// <summary>
/// Offers the active programs of a deployment its stored versions. After <see cref="Done"/>, the node starts no call on
/// an older one.
/// </summary>
internal sealed record RefreshDeployment(string Name) : INodeRequest;

/// <summary>Passivates a program if it is active on the node, because its catalog row was taken from it.</summary>
internal sealed record Release(string Name) : INodeRequest;

/// <summary>The reply is the <see cref="Usage"/> that the node has not yet written to the store.</summary>
internal sealed record GetUsage : INodeRequest;

internal sealed record Usage(DeploymentUsage[] Deployments) : IResponse
{
    public long Calls => Deployments.Sum(one => one.Calls);

    public long Fuel => Deployments.Sum(one => one.Fuel);

    /// <summary>What the node has spent on requests since it started. It never writes that to the store.</summary>
    public RequestUsage? Requests { get; init; }
}

/// <summary>The reply is the tenant's <see cref="RecentActivity"/>.</summary>
internal sealed record GetActivity : INodeRequest;

internal sealed record RecentActivity(NodeActivity Activity) : IResponse;

/// <summary>Passivates the node's durable programs and stops it from activating named programs.</summary>
internal sealed record Drain : INodeRequest;

/// <summary>A VmActor tells those who address it directly that it no longer runs the program.</summary>
/// <remarks>Their node may have left, and then nobody needs to know.</remarks>
internal sealed record Deactivated(ProgramId Program) : IIridiumMessage, IDeadLetterSuppression;
