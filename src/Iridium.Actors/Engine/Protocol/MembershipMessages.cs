namespace Iridium.Actors.Engine.Protocol;

/// <summary>Marks the messages that the guardian forwards to the membership actor.</summary>
internal interface IMembershipMessage : IIridiumMessage;

/// <summary>
/// Introduces a node. It is repeated until it is acknowledged, and sent again whenever the profile changes.
/// </summary>
/// <param name="Uid">
/// The incarnation of the sender's actor system, which tells a restarted node from its predecessor.
/// </param>
/// <param name="IsJoining">Whether the sender asks for permission to join. Otherwise it is a member.</param>
internal sealed record Hello(NodeProfile Profile, long Uid, bool IsJoining) : IMembershipMessage;

/// <summary>Acknowledges a <see cref="Hello"/>, and introduces the node that received it.</summary>
/// <param name="AcknowledgedId">The id in the Hello's profile.</param>
/// <param name="AcknowledgedRevision">The revision of the Hello's profile.</param>
internal sealed record HelloAck(NodeProfile Profile, long Uid, long AcknowledgedId, int AcknowledgedRevision)
    : IMembershipMessage;

/// <summary>Rejects a request to join.</summary>
/// <param name="Detail">What the reason refers to, such as the address of the member that has the alias.</param>
internal sealed record HelloRejected(JoinFailure Reason, string Detail) : IIridiumMessage;
