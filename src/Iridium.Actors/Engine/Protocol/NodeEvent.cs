namespace Iridium.Actors.Engine.Protocol;

/// <summary>Something that happened to this node or its cluster.</summary>
internal abstract record NodeEvent;

/// <summary>A member's state changed.</summary>
/// <param name="Alias">The member's alias, or its host and port if that is not known.</param>
/// <param name="Address">The member's Akka.NET address.</param>
/// <param name="Status">The member's Akka.Cluster status, such as <c>Up</c>.</param>
internal sealed record MemberChanged(MemberChange Change, string Alias, string Address, string Status) : NodeEvent;

/// <summary>
/// An older member has this node's alias. The node accepts no programs; the application decides whether it leaves.
/// </summary>
/// <param name="Holder">The address of the member that keeps it.</param>
internal sealed record AliasTaken(string Alias, string Holder) : NodeEvent;

/// <summary>This node cannot use its store, and hosts no named programs until it can.</summary>
/// <param name="Reason">What is wrong, and what to do.</param>
internal sealed record StoreUnavailable(string Reason) : NodeEvent;

/// <summary>What happened to a member.</summary>
internal enum MemberChange
{
    /// <summary>The member said Hello, and can run programs.</summary>
    Hello = 1,

    /// <summary>The member is joining.</summary>
    Joining = 2,

    /// <summary>The member is up.</summary>
    Joined = 3,

    /// <summary>The member has been unreachable for a few seconds.</summary>
    Unreachable = 4,

    /// <summary>The member is reachable again.</summary>
    Reachable = 5,

    /// <summary>The member is leaving gracefully.</summary>
    Leaving = 6,

    /// <summary>The member has left gracefully.</summary>
    Left = 7,

    /// <summary>The member was removed after it was downed.</summary>
    Removed = 8,

    /// <summary>The member was marked as down.</summary>
    Downed = 9,
}

/// <summary>Why a node did not form or join a cluster.</summary>
internal enum JoinFailure
{
    /// <summary>A live member has this node's alias.</summary>
    AliasTaken = 1,

    /// <summary>The other node is not in a cluster.</summary>
    NoCluster = 2,

    /// <summary>The alias is invalid.</summary>
    InvalidAlias = 3,

    /// <summary>The other node did not reply in time.</summary>
    TimedOut = 4,

    /// <summary>The connection was refused, or the host is unknown.</summary>
    CannotConnect = 5,

    /// <summary>This node already is a member.</summary>
    AlreadyMember = 6,

    /// <summary>The host or port is invalid, or is this node's own.</summary>
    InvalidEndpoint = 7,

    /// <summary>This actor system was started without clustering.</summary>
    NoEndpoint = 8,

    /// <summary>One of the two nodes is leaving its cluster.</summary>
    Leaving = 9,

    /// <summary>Another join is in progress.</summary>
    Busy = 10,

    /// <summary>The store belongs to a running cluster, which this node could not join.</summary>
    StoreInUse = 11,
}
