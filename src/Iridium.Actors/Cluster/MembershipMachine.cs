using Iridium.Actors.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Cluster;

/// <summary>The world of a <see cref="MembershipMachine"/>. No method blocks or calls the machine back.</summary>
internal interface IMembershipHost
{
    /// <summary>A monotonic clock.</summary>
    TimeSpan Now { get; }

    ClusterView View { get; }

    /// <summary>
    /// Connects to the nodes' ports after a delay, and calls <see cref="MembershipMachine.OnProbed"/>.
    /// </summary>
    void Probe(NodeRecord[] nodes, TimeSpan delay);

    /// <summary>
    /// Has the policy decide again inside a transaction, and writes its verdicts. It then calls
    /// <see cref="MembershipMachine.OnApplied"/>, even if that has failed, and has the table read again.
    /// </summary>
    void Apply(MembershipPolicy policy);

    /// <inheritdoc cref="IClusterNetwork.Down"/>
    void Down(MemberId member);
}

/// <summary>
/// Watches the other nodes, has the <see cref="MembershipPolicy"/> applied to them, and downs the members that the
/// table has removed. It has no I/O, clock or threads: its methods are its inputs, and its host performs its effects.
/// </summary>
/// <param name="isDowningProvider">Whether the store decides removals for this cluster.</param>
internal sealed class MembershipMachine(
    MembershipOptions options,
    bool isDowningProvider,
    IMembershipHost host,
    ILogger logger
)
{
    /// <summary>How often <see cref="OnTick"/> must be called.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// A dying process can close its connections before its listening socket, so one probe is not enough.
    /// </summary>
    private const int ProbesAfterDisconnect = 4;

    private static readonly TimeSpan DisconnectProbeInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The probes that are left for each address whose connection has ended.</summary>
    private readonly Dictionary<string, int> _disconnected = [];

    private IReadOnlyList<NodeRecord> _table = [];
    private Observations _seen = new();
    private TimeSpan _tickedAt = host.Now;
    private TimeSpan _isolatedFor;
    private bool _isProbing;
    private bool _isApplying;
    private bool _isStopping;

    private bool MayRemove => isDowningProvider && host.View.IsMember;

    private MembershipPolicy Policy => new(host.View, _seen, options, MayRemove);

    private IReadOnlyList<NodeRecord> Nodes => MembershipPolicy.WithAllMembers(_table, host.View);

    /// <param name="elapsed">The time since the previous reading; zero if the store was out meanwhile.</param>
    public void OnTableRead(IReadOnlyList<NodeRecord> table, TimeSpan elapsed)
    {
        _table = table;
        _seen = _seen.After(Nodes, host.View, elapsed, options);
        _isolatedFor = TimeSpan.Zero;
        if (MayRemove && MembershipPolicy.IsRemoved(table, host.View))
            Stop("the other nodes have removed it");
        foreach (NodeRecord node in table.Where(node => MayRemove && node.IsRemoved))
        {
            if (host.View.Find(node.Member) is not null)
                host.Down(node.Member);
        }
        Decide();
        StartProbes(TimeSpan.Zero);
    }

    public void OnTick()
    {
        // The time in which this node was paused or starved says nothing about the network.
        TimeSpan elapsed = TimeSpan.FromTicks(Math.Min((host.Now - _tickedAt).Ticks, 2 * TickInterval.Ticks));
        _tickedAt = host.Now;
        ClusterView view = host.View;
        bool reachesHalf = 2 * view.Members.Count(member => member.IsReachable) >= view.Members.Length;
        _isolatedFor = reachesHalf ? TimeSpan.Zero : _isolatedFor + elapsed;
        if (MayRemove && _isolatedFor >= options.IsolationTimeout)
        {
            Coverage.Reach(RareBranch.NodeIsolated);
            Stop(
                "it has reached neither the store nor half of the members for "
                    + $"{options.IsolationTimeout.TotalSeconds} s"
            );
        }
        StartProbes(TimeSpan.Zero);
    }

    /// <summary>A connection to another node has ended or failed.</summary>
    public void OnDisconnected(string address)
    {
        if (!host.View.Members.Any(member => member.Id.Address == address))
            return;
        _disconnected[address] = ProbesAfterDisconnect;
        StartProbes(TimeSpan.Zero);
    }

    /// <summary>
    /// Another node refuses all messages from this one, as Akka.Remote does after a removal. This is how a node learns
    /// of its removal if it cannot read the table. A lease holder ignores it, because the table decides for both.
    /// </summary>
    public void OnQuarantined()
    {
        if (MayRemove && !_table.Any(node => node.Id == host.View.Self.Profile.Id && node.HasLease))
            Stop("another node has quarantined it");
    }

    public void OnProbed(IReadOnlyDictionary<long, PortStatus> ports)
    {
        _isProbing = false;
        bool isNewRefusal = ports.Any(port =>
            port.Value.IsRefusal() && !_seen.Ports.GetValueOrDefault(port.Key).IsRefusal()
        );
        _seen = _seen with { Ports = ports };
        Decide();
        DownWithoutStore();
        if (isNewRefusal || _disconnected.Count > 0)
            StartProbes(isNewRefusal ? TimeSpan.Zero : DisconnectProbeInterval);
    }

    /// <param name="verdicts">Those that are known to have been written.</param>
    public void OnApplied(IReadOnlyList<Verdict> verdicts)
    {
        _isApplying = false;
        foreach (Verdict verdict in verdicts)
        {
            if (verdict is Verdict.Revoke)
            {
                Coverage.Reach(RareBranch.LeaseRevoked);
                logger.LeaseRevoked(verdict.Node.Name);
            }
            else if (verdict is Verdict.Remove removal)
            {
                Coverage.Reach(removal.Node.HasLease ? RareBranch.BrokenLinkResolved : RareBranch.NodeRemoved);
                logger.NodeRemoved(removal.Node.Name, removal.Reason);
            }
        }
    }

    private void Decide()
    {
        MembershipPolicy policy = Policy;
        if (_isApplying || _isStopping || policy.Decide(_table).Count == 0)
            return;
        _isApplying = true;
        host.Apply(policy);
    }

    /// <summary>
    /// Members that do not have the cluster's store have no table to consult. While no member that has it is left, they
    /// down those whose processes have ended.
    /// </summary>
    private void DownWithoutStore()
    {
        ClusterView view = host.View;
        IReadOnlyList<NodeRecord> nodes = Nodes;
        MemberId[] dead = [.. nodes.Where(node => Policy.IsDead(node, nodes)).Select(node => node.Member)];
        if (!MayRemove || view.Nodes.Any(peer => peer.Profile.HasClusterStore && !dead.Contains(peer.Member)))
            return;
        // A leaving member closes its port as part of a graceful exit, which gossip is about to report.
        foreach (
            MemberId member in dead.Where(member => view.Find(member) is not { IsLeaving: true, IsReachable: true })
        )
            host.Down(member);
    }

    /// <summary>
    /// Probes the suspects and, once one refuses, all members. The failure detector is too slow to tell whether this
    /// node still has a majority: in a partition that resets connections, a lone node would accuse the others in turn.
    /// </summary>
    private void StartProbes(TimeSpan delay)
    {
        if (_isProbing)
            return;
        ClusterView view = host.View;
        MembershipPolicy policy = Policy;
        NodeRecord[] others =
        [
            .. Nodes.Where(node =>
                node.Id != view.Self.Profile.Id
                && (node.HasLease || (MayRemove && !node.IsRemoved && view.Find(node.Member) is not null))
                && node.Member.Address != view.SelfMember.Address
                && node.Member.HasEndpoint
            ),
        ];
        bool hasRefusal = others.Any(node => _seen.Ports.GetValueOrDefault(node.Id).IsRefusal());
        NodeRecord[] probed = hasRefusal ? others : [.. others.Where(IsSuspect)];
        foreach (string address in _disconnected.Keys.ToArray())
        {
            _disconnected[address]--;
            if (_disconnected[address] == 0)
                _disconnected.Remove(address);
        }
        _isProbing = probed.Length > 0;
        if (_isProbing)
            host.Probe(probed, delay);
        else if (_seen.Ports.Count > 0)
            _seen = _seen with { Ports = new Dictionary<long, PortStatus>() };

        bool IsSuspect(NodeRecord node) =>
            _disconnected.ContainsKey(node.Member.Address)
            || view.Find(node.Member) is { IsReachable: false }
            || (node.HasLease && policy.IsSilent(node));
    }

    private void Stop(string reason)
    {
        if (!_isStopping && !host.View.Self.IsLeaving)
            logger.Removed(reason);
        _isStopping = true;
        host.Down(host.View.SelfMember);
    }
}
