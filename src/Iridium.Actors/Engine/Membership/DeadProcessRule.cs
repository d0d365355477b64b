namespace Iridium.Actors.Engine.Membership;

/// <summary>Decides when a refused connection alone shows that a member's process has ended.</summary>
internal static class DeadProcessRule
{
    /// <summary>
    /// Only a majority decides, so that two sides of a partition never accuse each other. Exactly half is enough on the
    /// loopback address, which cannot be partitioned.
    /// </summary>
    /// <param name="status">The status of the member's port.</param>
    /// <param name="alive">How many of them, including this node, are reachable and accept connections.</param>
    public static bool IsDead(PortStatus status, int members, int alive) =>
        status switch
        {
            PortStatus.Refused => alive * 2 > members,
            PortStatus.RefusedLocally => alive * 2 >= members,
            _ => false,
        };
}
