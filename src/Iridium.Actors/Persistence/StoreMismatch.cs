using Iridium.Actors.Cluster;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>Follows the <see cref="StoreElection"/>, and knows whether this node's store has lost it.</summary>
/// <remarks>
/// A store that lost to one with deployments does not win merely because the other's nodes are gone: this node would
/// then report the cluster's programs as missing. It needs a node that never saw the other store, or a better claim
/// when those nodes return.
/// </remarks>
/// <param name="store">The description of this node's store.</param>
internal sealed class StoreMismatch(string store, ILogger logger)
{
    private readonly HashSet<long> _reportedNodes = [];
    private string? _lostTo;

    /// <summary>Why the node must not use its store; null if it is the cluster's.</summary>
    public string? Problem { get; private set; }

    public void Update(ClusterView view)
    {
        string? own = view.Self.Profile.StoreId;
        NodeProfile[] nodes = [.. view.Nodes.Select(node => node.Profile)];
        foreach (NodeProfile other in nodes.Where(node => node.StoreId is not null && node.StoreId != own))
        {
            bool isNew = _reportedNodes.Add(other.Id);
            if (isNew)
                logger.StoreMismatch(other.Alias);
        }
        NodeProfile[] winners = StoreElection.Elect(nodes);
        if (winners is [var winner, ..] && winner.StoreId != own)
        {
            if (StoreElection.HasDeployments(winners))
                _lostTo = winner.StoreId;
            Problem =
                $"This node's store ({store}) is not the store of node {winner.Alias}, so its programs are "
                + "unavailable. Calls are forwarded to the other nodes. "
                + "Set the same iridium.store.location on all nodes, and restart those that had another.";
            return;
        }
        bool hasWonOnMerit = nodes.Any(node => node.StoreId == _lostTo) || winners.Any(node => !node.IsStoreRejected);
        if (_lostTo is null || hasWonOnMerit)
        {
            Problem = null;
            _lostTo = null;
        }
    }
}
