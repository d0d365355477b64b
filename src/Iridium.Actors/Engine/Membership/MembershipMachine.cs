using Iridium.Actors.Engine.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Membership;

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
    /// A dying process can close its connections before its listening socket, so its port is probed again for this
    /// long.
    /// </summary>
    private static readonly TimeSpan DyingTime = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan DyingProbeInterval = DyingTime / 4;

    /// <summary>When the connection to each address has last ended, if that was within a lease.</summary>
    private readonly Dictionary<string, TimeSpan> _disconnectedAt = [];

    /// <summary>How long each member has been unreachable while this node was running.</summary>
    private Dictionary<MemberId, TimeSpan> _unreachableFor = [];

    private IReadOnlyList<NodeRecord> _table = [];
    private Observations _seen = new();
    private HashSet<long> _suspects = [];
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
        _unreachableFor = view
            .Members.Where(member => !member.IsReachable)
            .ToDictionary(member => member.Id, member => _unreachableFor.GetValueOrDefault(member.Id) + elapsed);
        foreach (string address in _disconnectedAt.Keys.Where(key => Since(key) > options.LeaseDuration).ToArray())
            _disconnectedAt.Remove(address);
        bool reachesHalf = 2 * _unreachableFor.Count <= view.Members.Length;
        _isolatedFor = reachesHalf ? TimeSpan.Zero : _isolatedFor + elapsed;
        if (MayRemove && _isolatedFor >= options.IsolationTimeout)
        {
            Coverage.Reach(RareBranch.NodeIsolated);
            Stop(
                "it has reached neither the store nor half of the members for "
                    + $"{options.IsolationTimeout.TotalSeconds} s"
            );
        }
        DownWithoutStore();
        StartProbes(TimeSpan.Zero);
    }

    /// <summary>A connection to another node has ended or failed.</summary>
    public void OnDisconnected(string address)
    {
        if (!host.View.Members.Any(member => member.Id.Address == address))
            return;
        _disconnectedAt[address] = host.Now;
        StartProbes(TimeSpan.Zero);
    }

    /// <summary>
    /// Another node refuses all messages from this one, as Akka.Remote does after a removal. This is how a node learns
    /// of its removal if it cannot read the table. A lease holder ignores it, because the table decides for both.
    /// </summary>
    public void OnQuarantined()
    {
        if (MayRemove && !host.View.HasLease(host.View.Self))
            Stop("another node has quarantined it");
    }

    public void OnProbed(IReadOnlyDictionary<long, PortStatus> results)
    {
        _isProbing = false;
        // A firewall can refuse new connections to a node whose old ones work. That is no sign of its end.
        Dictionary<long, PortStatus> ports = results
            .Where(port => _suspects.Contains(port.Key) || !port.Value.IsRefusal())
            .ToDictionary();
        bool isNewRefusal = ports.Any(port =>
            port.Value.IsRefusal() && !_seen.Ports.GetValueOrDefault(port.Key).IsRefusal()
        );
        IEnumerable<long> open = ports.Where(port => port.Value == PortStatus.Open).Select(port => port.Key);
        _seen = _seen with { Ports = ports, Revoked = _seen.Revoked.Except(open) };
        Decide();
        DownWithoutStore();
        if (isNewRefusal || _disconnectedAt.Keys.Any(address => Since(address) < DyingTime))
            StartProbes(isNewRefusal ? TimeSpan.Zero : DyingProbeInterval);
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
                _seen = _seen with { Revoked = _seen.Revoked.Add(verdict.Node.Id) };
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
    /// down those whose processes have ended, and those that stay unreachable. A minority has stopped by then.
    /// </summary>
    private void DownWithoutStore()
    {
        ClusterView view = host.View;
        if (!MayRemove || _isStopping || view.Self.Profile.HasClusterStore)
            return;
        IReadOnlyList<NodeRecord> nodes = Nodes;
        // A leaving member closes its port as part of a graceful exit, which gossip is about to report.
        MemberId[] gone =
        [
            .. from node in nodes
            where view.Find(node.Member) is not (null or { IsLeaving: true, IsReachable: true })
            where
                Policy.IsDead(node, nodes)
                || _unreachableFor.GetValueOrDefault(node.Member) >= options.UnreachableTimeout
            select node.Member,
        ];
        IEnumerable<Peer> withStore = view.Nodes.Where(peer => peer.IsAvailable && peer.Profile.HasClusterStore);
        if (withStore.Any(peer => !gone.Contains(peer.Member)))
            return;
        foreach (MemberId member in gone)
            host.Down(member);
    }

    /// <summary>
    /// Probes the suspects and, while one refuses, all members. The failure detector is too slow to tell whether this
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
        NodeRecord[] suspects = [.. others.Where(IsSuspect)];
        _suspects = [.. suspects.Select(node => node.Id)];
        _isProbing = suspects.Length > 0;
        if (_isProbing)
            host.Probe(suspects.Any(IsRefusing) ? others : suspects, delay);
        else if (_seen.Ports.Count > 0)
            _seen = _seen with { Ports = new Dictionary<long, PortStatus>() };

        bool IsRefusing(NodeRecord node) => _seen.Ports.GetValueOrDefault(node.Id).IsRefusal();

        bool IsSuspect(NodeRecord node) =>
            Since(node.Member.Address) < (IsRefusing(node) ? options.LeaseDuration : DyingTime)
            || view.Find(node.Member) is { IsReachable: false }
            || (node.HasLease && policy.IsSilent(node));
    }

    /// <summary>Returns the time since the connection to an address has ended; null if it has not lately.</summary>
    private TimeSpan? Since(string address) =>
        _disconnectedAt.TryGetValue(address, out TimeSpan at) ? host.Now - at : null;

    private void Stop(string reason)
    {
        if (!_isStopping && !host.View.Self.IsLeaving)
            logger.Removed(reason);
        _isStopping = true;
        host.Down(host.View.SelfMember);
    }
}
