using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Client;

/// <summary>
/// Starts a cluster, unless the node's store belongs to one already. Only one cluster can use a store, so a second one
/// could run no named program, and the node joins the first instead.
/// </summary>
internal sealed class ClusterStarter(NodeServices node, TimeSpan joinTimeout)
{
    /// <inheritdoc cref="IridiumCluster.StartClusterAsync"/>
    public async Task<JoinResult> StartAsync(CancellationToken cancellationToken)
    {
        long began = node.Environment.Time.GetTimestamp();
        while (await FindLiveHolderAsync(cancellationToken).ConfigureAwait(false) is { } holder)
        {
            if (holder.Member.Endpoint is not { Host: { } host, Port: { } port })
                break;
            try
            {
                JoinResult joined = await node
                    .Membership.JoinAsync(host.Trim('[', ']'), port, cancellationToken)
                    .ConfigureAwait(false);
                return joined with { HasJoinedInstead = true };
            }
            catch (JoinFailedException failed) when (failed.Reason == JoinFailure.NoCluster)
            {
                // The holder runs on its own, and can join the new cluster.
                break;
            }
            catch (JoinFailedException failed) when (failed.Reason != JoinFailure.Busy)
            {
                // The holder may be leaving, or may not have removed this node's previous incarnation yet.
                if (node.Environment.Time.GetElapsedTime(began) < joinTimeout)
                    continue;
                if (failed.Reason == JoinFailure.AliasTaken)
                    throw;
                string detail = $"{holder.Alias} at {host}:{port} ({failed.Reason})";
                throw new JoinFailedException(JoinFailure.StoreInUse, detail);
            }
        }
        return await node.Membership.StartClusterAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns another node that holds the store. The lease of a killed node outlives it by a few seconds, so this
    /// waits until a lease has been renewed or all have been revoked.
    /// </summary>
    /// <returns>Null if there is none, or the store cannot be read.</returns>
    private async Task<NodeRecord?> FindLiveHolderAsync(CancellationToken cancellationToken)
    {
        StoreSession session = node.Session;
        if (!session.IsConfigured || !node.Membership.HasClustering || node.Membership.View.IsMember)
            return null;
        if (session.Store is null)
            await session.RefreshAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        Dictionary<long, DateTimeOffset> firstSeen = [];
        while (session.Store is not null)
        {
            bool wasRead = await session.PeekAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            NodeRecord[] holders = wasRead ? [.. session.Status.Nodes.Where(IsRival)] : [];
            if (holders.Length == 0)
                break;
            foreach (NodeRecord holder in holders)
            {
                firstSeen.TryAdd(holder.Id, holder.RenewedAt);
                if (firstSeen[holder.Id] != holder.RenewedAt)
                    return holder;
            }
            await session.PauseAsync(cancellationToken).ConfigureAwait(false);
        }
        return null;
    }

    private bool IsRival(NodeRecord other) => other.HasLease && other.Id != node.Id;
}
