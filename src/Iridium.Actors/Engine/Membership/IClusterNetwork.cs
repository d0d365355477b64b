using Akka.Actor;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// How a node reaches the others: through Akka.Remote and Akka.Cluster, or through the simulator's network. It is
/// thread-safe.
/// </summary>
internal interface IClusterNetwork
{
    /// <summary>Returns the NodeActor of another member.</summary>
    ICanTell NodeOf(Peer peer);

    /// <summary>Asks a node's host whether the node's process exists.</summary>
    Task<PortStatus> ProbeAsync(Address node);

    /// <summary>Returns whether a node replies to a message, which needs the link in both directions.</summary>
    Task<bool> PingAsync(Address node, TimeSpan timeout);

    /// <summary>Joins a node's cluster, or forms one if the address is this node's own.</summary>
    /// <exception cref="JoinFailedException">The node did not join.</exception>
    Task JoinAsync(Address node, TimeSpan timeout);

    /// <summary>Has a member downed, which can be this node. Nothing happens if it is no longer a member.</summary>
    void Down(MemberId member);
}
