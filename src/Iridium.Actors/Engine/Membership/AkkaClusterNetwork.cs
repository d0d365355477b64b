using Akka.Actor;

namespace Iridium.Actors.Engine.Membership;

/// <inheritdoc cref="IClusterNetwork"/>
/// <param name="nodeActorName">The name of each node's NodeActor, below its guardian.</param>
internal sealed class AkkaClusterNetwork(ActorSystem system, ClusterMembership membership, string nodeActorName)
    : IClusterNetwork
{
    public ICanTell NodeOf(Peer peer) =>
        system.ActorSelection(ClusterMembership.GuardianAt(peer.Address) / nodeActorName);

    public Task<PortStatus> ProbeAsync(Address node) => PortProbe.ProbeAsync(node);

    public async Task<bool> PingAsync(Address node, TimeSpan timeout)
    {
        // The probe fails faster, and leaves no connection attempt behind that would delay the next one.
        if (
            !membership.HasClustering
            || await PortProbe.ProbeAsync(node, timeout).ConfigureAwait(false) != PortStatus.Open
        )
            return false;
        try
        {
            await system.ActorSelection(ClusterMembership.GuardianAt(node)).ResolveOne(timeout).ConfigureAwait(false);
            return true;
        }
        catch (ActorNotFoundException)
        {
            return false;
        }
    }

    public Task JoinAsync(Address node, TimeSpan timeout) =>
        node.Equals(membership.View.Self.Address)
            ? membership.StartClusterAsync()
            : membership.JoinAsync(node, timeout);

    public void Down(MemberId member) => system.EventStream.Publish(new StoreDowningProvider.Down(member));
}
