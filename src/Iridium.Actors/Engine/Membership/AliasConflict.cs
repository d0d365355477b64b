namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// Of several members with one alias, the oldest keeps it. Each node judges only itself, and only by what all nodes
/// come to agree on: which members are Up, and since when. So of two nodes that join at the same time, exactly one
/// yields.
/// </summary>
/// <remarks>
/// Two joining members are not compared, because nodes can see them in different orders, and then both would yield. A
/// member that is Up is older than every joining one in every view. Unreachable and leaving members hold no alias, so a
/// node that was killed can rejoin on another port.
/// </remarks>
internal static class AliasConflict
{
    /// <summary>
    /// Returns the member to which this node must yield its alias, or null if it can keep it for now.
    /// </summary>
    /// <param name="alias">This node's alias.</param>
    /// <param name="members">The known members. If this node is not among them yet, it counts as joining.</param>
    public static KnownMember? LosesTo(string alias, IReadOnlyCollection<KnownMember> members)
    {
        int ownAge = members.FirstOrDefault(member => member.IsSelf) is { IsUp: true } self ? self.Age : int.MaxValue;
        return members
            .Where(other =>
                !other.IsSelf && other.Alias == alias && other.IsUp && other.IsReachable && other.Age < ownAge
            )
            .MinBy(other => other.Age);
    }
}
