using Akka.Actor;
using Akka.Remote;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Simulator.World;

/// <summary>
/// One process's Akka.Cluster: gossip, heartbeats and Hello over the simulated links. It decides nothing. A member is
/// downed only when its node's real policy asks for that, or when a new process joins at its address.
/// </summary>
internal sealed class SimulatedCluster(Simulation world, SimulatedNode self) : IClusterNetwork
{
    private static readonly TimeSpan GossipInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The silence after which the failure detector takes a member for unreachable.</summary>
    private static readonly TimeSpan AcceptablePause = TimeSpan.FromSeconds(1.5);

    /// <summary>The members that this node knows, itself included.</summary>
    private readonly OrderedDictionary<SimulatedNode, Contact> _members = [];

    /// <summary>Everyone whom this node knows to have been downed, or to have left.</summary>
    private readonly HashSet<SimulatedNode> _downed = [];

    private TimeSpan _joinedAt;
    private TimeSpan _ranAt;
    private bool _hasLeft;

    /// <summary>Whether it has joined, and does not know that it has been downed.</summary>
    public bool IsMember => _members.ContainsKey(self) && !_downed.Contains(self);

    /// <summary>Whether a process that still runs, among the members that it knows, has learned of its join.</summary>
    public bool IsKnownToOthers => Witnesses.Any();

    /// <summary>Whether such a process has a lease.</summary>
    public bool IsKnownToHolders => Witnesses.Any(other => other.Membership.View.Self.Profile.AcceptsNamedPrograms);

    private IEnumerable<SimulatedNode> Witnesses =>
        _members.Keys.Where(other => other != self && !other.Process.HasEnded && other.Gossip.HasHeardOf(self));

    private TimeSpan Now => world.Timeline.Now;

    /// <summary>
    /// Joins any running member, as seed nodes have a process do, or founds the cluster if there is none.
    /// </summary>
    public void JoinSeedNodes() => self.Process.Post(world.Random.Between(0.01, 1), () =>
        {
            SimulatedNode[] members = [.. world.Nodes.Where(node => !node.Process.HasEnded && node.Gossip.IsMember)];
            if (!TryJoin(members.Length == 0 ? self : world.Random.Pick(members)))
                JoinSeedNodes();
        });

    /// <summary>Tells the members that it reaches of a graceful exit. The others learn of it by gossip.</summary>
    public void Leave()
    {
        _hasLeft = true;
        foreach (SimulatedNode other in _members.Keys.Where(node => world.Network.AreConnected(self, node)))
            other.Gossip._downed.Add(self);
    }

    /// <summary>Ends its connections, as the operating system does for a process that has ended.</summary>
    public void Disconnect()
    {
        var ended = new DisassociatedEvent(self.Address, self.Address, inbound: true);
        foreach (SimulatedNode other in _members.Keys.Where(node => world.Network.AreConnected(self, node)))
            other.Process.Post(world.Random.Between(0.001, 0.05), () => other.Publish(ended));
    }

    public ICanTell NodeOf(Peer peer)
    {
        SimulatedNode node = world.AllNodes.First(one => one.Id == peer.Profile.Id);
        return world.Network.Address(self, node, node.NodeActor);
    }

    public Task<PortStatus> ProbeAsync(Address address)
    {
        SimulatedNode node = NodeAt(address);
        PortStatus status =
            world.Network.IsRefusing(self, node) ? PortStatus.Refused
            : !world.Network.AreConnected(self, node) ? PortStatus.Unknown
            : node.Process.HasEnded ? PortStatus.Refused
            : PortStatus.Open;
        return AfterAsync(status == PortStatus.Unknown ? PortProbe.Timeout : world.Random.Between(0.001, 0.01), status);
    }

    public Task<bool> PingAsync(Address address, TimeSpan timeout) =>
        Replies(NodeAt(address)) ? AfterAsync(world.Random.Between(0.001, 0.1), true) : AfterAsync(timeout, false);

    public async Task JoinAsync(Address address, TimeSpan timeout)
    {
        await AfterAsync(world.Random.Between(0.01, 0.5), true);
        if (!TryJoin(NodeAt(address)))
            throw new JoinFailedException(JoinFailure.TimedOut, $"{address}");
    }

    public void Down(MemberId member)
    {
        if (_members.Keys.FirstOrDefault(node => node.Member == member) is { } node && _downed.Add(node))
            world.Log.Write($"{self}", $"downs {node}");
    }

    private SimulatedNode NodeAt(Address address) => world.Nodes.First(node => node.Alias == address.Host);

    private bool HasHeardOf(SimulatedNode node) => _members.ContainsKey(node) || _downed.Contains(node);

    private bool Replies(SimulatedNode node) => node.Process.IsRunning && world.Network.AreConnected(self, node);

    private bool IsReachable(SimulatedNode node) => node == self || Now - _members[node].HeardAt < AcceptablePause;

    private Task<T> AfterAsync<T>(TimeSpan delay, T result)
    {
        var done = new TaskCompletionSource<T>();
        self.Process.Post(delay, () => done.SetResult(result));
        return done.Task;
    }

    private bool TryJoin(SimulatedNode seed)
    {
        SimulatedCluster cluster = seed.Gossip;
        if (seed != self && !(Replies(seed) && cluster.IsMember))
            return false;
        // The first attempt of a restarted node only downs its predecessor.
        if (cluster._members.Keys.FirstOrDefault(node => node.Alias == self.Alias) is { } predecessor)
        {
            cluster.Down(predecessor.Member);
            return false;
        }
        world.Log.Write($"{self}", seed == self ? "founds a cluster" : $"joins {seed}");
        _joinedAt = Now;
        _ranAt = Now;
        cluster._members[self] = new Contact(Now);
        Merge(cluster);
        Gossip();
        return true;
    }

    private void Gossip()
    {
        bool isStale = world.Random.Chance(world.StaleViewRate);
        self.Process.Post(isStale ? world.Random.Between(0.5, 5) : GossipInterval, Gossip);
        // After a pause, the failure detector can be asked before the heartbeats in the sockets have been read.
        bool accusesFirst = world.StaleViewRate == 0 && Now - _ranAt > AcceptablePause && world.Random.Chance(0.5);
        _ranAt = Now;
        foreach (SimulatedNode other in accusesFirst ? [] : _members.Keys.Where(node => node != self).ToArray())
            Hear(other);
        RemoveDowned();
        Publish();
        if (_downed.Contains(self) && !self.IsStopping)
            _ = self.StopAsync();
    }

    private void Hear(SimulatedNode other)
    {
        if (other.Process.HasEnded || !world.Network.AreConnected(self, other))
            return;
        SimulatedCluster cluster = other.Gossip;
        if (cluster._downed.Contains(self) && !cluster._members.ContainsKey(self))
        {
            if (other.Process.IsRunning)
                self.Publish(new ThisActorSystemQuarantinedEvent(self.Address, other.Address));
            return;
        }
        // A process that was paused has answered its heartbeats whenever it ran.
        Contact contact = _members[other];
        TimeSpan heardAt = other.Process.IsRunning ? Now : cluster._ranAt;
        contact.HeardAt = heardAt > contact.HeardAt ? heardAt : contact.HeardAt;
        if (!other.Process.IsRunning)
            return;
        contact.Hello = cluster._members.ContainsKey(self) ? other.Membership.View.Self : contact.Hello;
        Merge(cluster);
    }

    private void Merge(SimulatedCluster other)
    {
        foreach (SimulatedNode node in other._members.Keys.Where(node => !_downed.Contains(node)).ToArray())
            _members.TryAdd(node, new Contact(Now));
        _downed.UnionWith(other._downed);
    }

    /// <summary>
    /// Akka.Cluster removes a downed member only once it is unreachable, and all others are reachable.
    /// </summary>
    private void RemoveDowned()
    {
        if (!_members.Keys.All(node => _downed.Contains(node) || IsReachable(node)))
            return;
        foreach (SimulatedNode node in _members.Keys.Where(_downed.Contains).ToArray())
        {
            if (node == self || (IsReachable(node) && !node.Gossip._hasLeft))
                continue;
            _members.Remove(node);
            world.Network.NoteRemoved(self, node);
        }
    }

    private void Publish()
    {
        ClusterView before = self.Membership.View;
        SimulatedNode[] byAge = [.. _members.Keys.OrderBy(node => (node.Gossip._joinedAt, node.Id))];
        SimulatedNode[] active = [.. byAge.Where(node => !_downed.Contains(node))];
        Peer own = before.Self with { IsLeaving = _downed.Contains(self) };
        ClusterView after = before with
        {
            Self = own,
            IsMember = true,
            // No member becomes Up while another is unreachable.
            IsUp = before.IsUp || active.All(IsReachable),
            IsComplete = active.All(node => node == self || _members[node].Hello is not null),
            Nodes = [.. byAge.Select(ToPeer).OfType<Peer>()],
            Members = [.. active.Select(node => new GossipMember(node.Member, IsReachable(node)))],
        };
        bool isSame =
            (before.IsMember, before.IsUp) == (after.IsMember, after.IsUp)
            && before.Nodes.SequenceEqual(after.Nodes)
            && before.Members.SequenceEqual(after.Members);
        if (!isSame)
            self.Membership.Update(_ => after);

        Peer? ToPeer(SimulatedNode node) =>
            node == self ? own
            : _members[node].Hello is not { } hello ? null
            : hello with
            {
                IsReachable = IsReachable(node) && !_downed.Contains(node),
                IsLeaving = _downed.Contains(node),
            };
    }

    private sealed class Contact(TimeSpan heardAt)
    {
        public TimeSpan HeardAt { get; set; } = heardAt;

        /// <summary>The member as it last described itself; null until it has said Hello.</summary>
        public Peer? Hello { get; set; }
    }
}
