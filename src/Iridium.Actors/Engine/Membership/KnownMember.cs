using Akka.Actor;
using Akka.Cluster;

namespace Iridium.Actors.Engine.Membership;

/// <summary>A member of the cluster, as the rules for aliases see it.</summary>
/// <param name="Alias">The alias from its Hello; null before that, or if it is not an Iridium node.</param>
/// <param name="Age">0 for the oldest member. All nodes agree on the order of the members that are Up.</param>
internal sealed record KnownMember(
    string? Alias,
    Address Address,
    MemberStatus Status,
    bool IsReachable,
    bool IsSelf,
    int Age
)
{
    public bool IsUp => Status == MemberStatus.Up;

    /// <summary>Whether it is reachable and not leaving.</summary>
    public bool IsAvailable => IsReachable && !IsLeaving(Status);

    public static bool IsLeaving(MemberStatus status) =>
        status is not (MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up);
}
