using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>Finds the nodes that exchange their messages through the store. It has no I/O, clock or state.</summary>
internal static class StandbyPolicy
{
    /// <summary>
    /// Returns the <see cref="ClusterView.Relayed"/> nodes. Both ends decide from the same two rows, so each looks for
    /// the messages of the other. Two members never use the store, even if their link is broken.
    /// </summary>
    /// <param name="isCurrent">Whether the table has been read lately, and no attempt has failed since.</param>
    public static ImmutableArray<Peer> FindRelayed(
        IReadOnlyList<NodeRecord> table,
        bool isCurrent,
        ClusterView view,
        MembershipOptions options
    )
    {
        NodeRecord? self = table.FirstOrDefault(row => row.Id == view.Self.Profile.Id);
        bool isOutside = self is { HasLease: false, IsStopping: false } && !view.IsMember;
        return
        [
            .. from row in table
            where (isOutside || row.IsOutside) && view.Find(row.Id) is null
            where row.HasLease || (row is { IsStopping: false, IsRemoved: false } && row.Age <= options.LeaseDuration)
            select ToPeer(row, isReachable: isCurrent && row.Age <= options.MaxRenewalDelay),
        ];
    }

    private static Peer ToPeer(NodeRecord row, bool isReachable)
    {
        var profile = new NodeProfile(row.Id, row.Alias, []) { Level = row.Level, AcceptsNamedPrograms = row.HasLease };
        return new Peer(profile, Address.AllSystems, isReachable, row.IsStopping) { IsRelayed = true };
    }
}
