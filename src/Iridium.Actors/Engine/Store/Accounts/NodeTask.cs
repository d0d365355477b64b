namespace Iridium.Actors.Engine.Store;

/// <summary>
/// The work for which a node uses the store on no tenant's account. Each task has its own turns, so that neither a
/// tenant nor another task can hold it up.
/// </summary>
internal enum NodeTask
{
    /// <summary>Keeps the node's lease. It waits for no turn, and gets a connection before all others.</summary>
    Lease,

    /// <summary>Reads and changes settings. A tenant must not be able to delay its own suspension.</summary>
    Settings,

    /// <summary>Finds out whose token or webhook a request has, and revokes tokens.</summary>
    Authentication,

    /// <summary>Finds the due work of all tenants, and the programs of nodes that have failed.</summary>
    Polling,

    /// <summary>Sweeps and counts, a page at a time.</summary>
    Housekeeping,

    /// <summary>Reads the messages that other nodes have left for this one.</summary>
    Relay,

    /// <summary>Serves an operator, who must be able to inspect a tenant whose own turns are taken.</summary>
    Administration,
}
