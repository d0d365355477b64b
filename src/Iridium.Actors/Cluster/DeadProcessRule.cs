namespace Iridium.Actors.Cluster;

/// <summary>Decides when a member can be downed without waiting for the split-brain resolver.</summary>
internal static class DeadProcessRule
{
    /// <summary>
    /// Only a majority decides, so that two sides of a partition never down each other. Exactly half is enough on the
    /// loopback address, which cannot be partitioned.
    /// </summary>
    /// <param name="status">The status of the member's port.</param>
    /// <param name="members">The number of members that are Up or Leaving.</param>
    /// <param name="alive">How many of them, including this node, are reachable and accept connections.</param>
    public static bool CanDown(PortStatus status, int members, int alive) =>
        status switch
        {
            PortStatus.Refused => alive * 2 > members,
            PortStatus.RefusedLocally => alive * 2 >= members,
            _ => false,
        };
}
