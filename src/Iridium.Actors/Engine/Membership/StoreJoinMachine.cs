using Iridium.Actors.Engine.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Membership;

/// <summary>The world of a <see cref="StoreJoinMachine"/>. No method blocks or calls the machine back.</summary>
internal interface IStoreJoinHost
{
    /// <summary>A monotonic clock.</summary>
    TimeSpan Now { get; }

    ClusterView View { get; }

    /// <summary>Sends each node a message, and calls <see cref="StoreJoinMachine.OnPinged"/>.</summary>
    void Ping(NodeRecord[] nodes, TimeSpan timeout);

    /// <summary>
    /// Joins a node's cluster, or forms one if that is this node, and calls <see cref="StoreJoinMachine.OnJoinEnded"/>.
    /// </summary>
    void Join(NodeRecord node, TimeSpan timeout);

    /// <summary>Tells operators why the node has not joined, or with null that it has.</summary>
    void Report(string? problem);
}

/// <summary>
/// Finds a node's cluster in the table of nodes. The node joins once every lease holder has replied to it, so one that
/// was removed for a broken link waits outside until the link is repaired. If there is no holder, the node gets a lease
/// without a cluster, and founds it. It has no I/O, clock or threads.
/// </summary>
internal sealed class StoreJoinMachine(IStoreJoinHost host, ILogger logger)
{
    /// <summary>Joining usually fails a few times while the nodes of a cluster start together.</summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(15);

    /// <summary>
    /// While an attempt runs, the node can neither try another member nor found a cluster. So the first is short, and
    /// each further one is longer by this much, for a member that is merely slow.
    /// </summary>
    private static readonly TimeSpan AttemptTime = TimeSpan.FromSeconds(3);

    /// <summary>This bounds how long the node takes to notice that a broken link has been repaired.</summary>
    private const int MaxAttemptTimes = 4;

    private readonly TimeSpan _startedAt = host.Now;
    private int _attempts;
    private bool _isBusy;
    private bool _hasWarned;

    private TimeSpan Timeout => AttemptTime * Math.Min(_attempts, MaxAttemptTimes);

    public void OnTableRead(IReadOnlyList<NodeRecord> table)
    {
        ClusterView view = host.View;
        NodeRecord[] holders = [.. table.Where(node => node.HasLease)];
        if (view.IsMember)
            host.Report(null);
        if (view.IsMember || view.Self.IsLeaving || _isBusy || holders.Length == 0)
            return;
        if (Array.Find(holders, node => node.Id == view.Self.Profile.Id) is { } self)
        {
            logger.FoundedCluster();
            _isBusy = true;
            host.Join(self, AttemptTime);
        }
        else if (holders.Select(node => FindConflict(node, view.SelfMember)).Max() is { } conflict)
        {
            Report(conflict);
        }
        else
        {
            _isBusy = true;
            _attempts++;
            host.Ping(holders, Timeout);
        }
    }

    /// <param name="silent">A holder that has not replied; null if all have.</param>
    public void OnPinged(NodeRecord[] holders, NodeRecord? silent)
    {
        if (silent is null)
        {
            host.Join(holders[_attempts % holders.Length], Timeout);
            return;
        }
        Coverage.Reach(RareBranch.JoinerKeptOut);
        OnJoinEnded(
            $"The member {silent.Alias} at {silent.Member.Address} does not reply, and a node must reach all members. "
                + "Check the firewall in both directions, the public addresses and the certificates."
        );
    }

    /// <param name="problem">Null if the node has joined.</param>
    public void OnJoinEnded(string? problem)
    {
        _isBusy = false;
        Report(problem);
    }

    private static string? FindConflict(NodeRecord holder, MemberId self)
    {
        if (holder.Member.System != self.System)
        {
            return $"The member {holder.Alias} is at {holder.Member.Address}, and this node at {self.Address}. "
                + "All nodes need the same system name, and TLS on all or none.";
        }
        return holder.Member.Address == self.Address
            ? $"The member {holder.Alias} has this node's address, {self.Address}. "
                + "Give each node an address that the others can reach."
            : null;
    }

    private void Report(string? problem)
    {
        host.Report(problem);
        if (problem is null || _hasWarned || host.Now - _startedAt < WarnAfter)
            return;
        _hasWarned = true;
        logger.NotJoined(problem);
    }
}
