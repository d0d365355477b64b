using Akka.Actor;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>Decides whether a node may join this node's cluster.</summary>
internal static class JoinPolicy
{
    /// <param name="alias">The joining node's alias.</param>
    /// <param name="from">The joining node's address.</param>
    /// <param name="ownAlias">This node's alias.</param>
    /// <param name="members">The members, including this node; empty if it is not in a cluster.</param>
    /// <param name="isLeaving">Whether this node is leaving.</param>
    /// <returns>The rejection, or null if the node may join.</returns>
    public static HelloRejected? Check(
        string alias,
        Address from,
        string ownAlias,
        IReadOnlyCollection<KnownMember> members,
        bool isLeaving
    )
    {
        if (!NodeAlias.IsValid(alias))
            return new(JoinFailure.InvalidAlias, ownAlias);
        if (isLeaving)
            return new(JoinFailure.Leaving, ownAlias);
        if (members.Count == 0)
            return new(JoinFailure.NoCluster, ownAlias);
        // A node with a member's address is that member after a restart, so the previous incarnation is dead.
        KnownMember? holder = members.FirstOrDefault(member =>
            member.Alias == alias && member.IsAvailable && !member.Address.Equals(from)
        );
        return holder is null ? null : new(JoinFailure.AliasTaken, $"{holder.Address}");
    }
}
