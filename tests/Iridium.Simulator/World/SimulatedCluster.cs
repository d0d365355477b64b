using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;
using Iridium.Actors.Cluster;

namespace Iridium.Simulator.World;

/// <summary>
/// Tells each node who the members are, in place of Akka.Cluster. Views are late, and differ between nodes. A member
/// that has been removed learns of that last, and keeps working until then.
/// </summary>
internal sealed class SimulatedCluster(Timeline timeline, Random random, SimulatedNetwork network, RunLog log)
{
    private static readonly TimeSpan GossipInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The silence after which a node takes a member for unreachable.</summary>
    private static readonly TimeSpan AcceptablePause = TimeSpan.FromSeconds(2);

    /// <summary>The nodes that have joined and have not been removed, the oldest first.</summary>
    private readonly List<Member> _members = [];

    private readonly Dictionary<SimulatedNode, Member> _all = [];

    /// <summary>The probability that a node's view stays as it is for up to five seconds.</summary>
    public double StaleViewRate { get; set; }

    /// <summary>The shard of a program that loses all its requests, as a number below 8; null for none.</summary>
    public int? LostShard { get; set; }

    /// <summary>Lets a new process join, once its predecessor at the same address has been removed.</summary>
    public void Add(SimulatedNode node)
    {
        var member = new Member(node) { HealthyAt = timeline.Now, Patience = random.Between(2, 12) };
        _all.Add(node, member);
        node.Process.Post(random.Between(0.01, 1), () =>
        {
            foreach (Member predecessor in _members.FindAll(other => other.Node.Alias == node.Alias))
                Remove(predecessor);
            _members.Add(member);
            Gossip(member);
        });
    }

    /// <summary>Removes a node that has left gracefully.</summary>
    public void Leave(SimulatedNode node) => Remove(_all[node]);

    /// <summary>Returns whether a node has joined, and has not been removed.</summary>
    public bool IsMember(SimulatedNode node) => _members.Contains(_all[node]);

    /// <summary>Returns whether a node is a member that hosts programs, and so will not end by itself.</summary>
    public bool IsSettled(SimulatedNode node) =>
        node.TakesRequests && IsMember(node) && node.Membership.View.Self.Profile.AcceptsNamedPrograms;

    /// <summary>Returns the node on which the shard region of another one puts a program's entity.</summary>
    /// <returns>Null if the request is lost.</returns>
    public SimulatedNode? FindShardHome(SimulatedNode from, ProgramId program)
    {
        uint shard = HashOf(program.Name) % 8;
        return shard == LostShard ? null : _all[from].Known.Keys.MaxBy(node => HashOf($"{shard}/{node.Alias}"));
    }

    private static uint HashOf(string text) => XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(text));

    private void Remove(Member member)
    {
        if (!_members.Remove(member))
            return;
        log.Write("cluster", $"removes {member.Node}");
        member.Node.Process.Post(random.Between(0.1, 10), () => member.Node.Crash("has been removed"));
    }

    private void Gossip(Member self)
    {
        bool isStale = random.Chance(StaleViewRate);
        self.Node.Process.Post(isStale ? random.Between(0.5, 5) : GossipInterval, () => Gossip(self));
        if (!_members.Contains(self))
            return;
        if (!network.Minority.Contains(self.Node))
            DownUnhealthy();
        Learn(self);
        Publish(self);
    }

    /// <summary>Acts as the split-brain resolver does on the side that survives.</summary>
    private void DownUnhealthy()
    {
        foreach (Member member in _members.ToArray())
        {
            if (member.Node.Process.IsRunning && !network.Minority.Contains(member.Node))
                member.HealthyAt = timeline.Now;
            else if (timeline.Now - member.HealthyAt > member.Patience)
                Remove(member);
        }
    }

    private void Learn(Member self)
    {
        foreach (SimulatedNode gone in self.Known.Keys.Where(node => !_members.Contains(_all[node])).ToArray())
        {
            self.Known.Remove(gone);
            self.Node.Membership.Update(view => WithMembers(view, self), [], gone.Id);
            network.NoteRemoved(self.Node, gone);
        }
        foreach (SimulatedNode node in _members.Select(member => member.Node))
        {
            if (node.Process.IsRunning && network.AreConnected(self.Node, node))
                self.Known[node] = (node.Membership.View.Self, timeline.Now);
        }
    }

    private void Publish(Member self)
    {
        ClusterView before = self.Node.Membership.View;
        ClusterView after = WithMembers(before, self);
        bool isSame =
            before.IsUp
            && before.Nodes.SequenceEqual(after.Nodes)
            && before.MemberAddresses.SetEquals(after.MemberAddresses);
        if (!isSame)
            self.Node.Membership.Update(_ => after, [], removedId: null);
    }

    private ClusterView WithMembers(ClusterView view, Member self)
    {
        ImmutableArray<Peer> nodes =
        [
            .. from node in _all.Keys
            where self.Known.ContainsKey(node)
            orderby _members.IndexOf(_all[node])
            let known = self.Known[node]
            select node == self.Node
                ? view.Self
                : known.Peer with
                {
                    IsReachable = timeline.Now - known.HeardAt < AcceptablePause,
                },
        ];
        IEnumerable<SimulatedNode> members = _members.Select(member => member.Node).Union(self.Known.Keys);
        return view with
        {
            IsMember = true,
            IsUp = true,
            Nodes = nodes,
            MemberAddresses = [.. members.Select(node => node.Membership.View.Self.Address.ToString())],
        };
    }

    private sealed class Member(SimulatedNode node)
    {
        public SimulatedNode Node => node;

        /// <summary>The members that have said Hello to it, as it last heard of them.</summary>
        public OrderedDictionary<SimulatedNode, (Peer Peer, TimeSpan HeardAt)> Known { get; } = [];

        public TimeSpan HealthyAt { get; set; }

        /// <summary>How long the others wait for it before they remove it.</summary>
        public TimeSpan Patience { get; init; }
    }
}
