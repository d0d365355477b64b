using Iridium.Simulator.World;

namespace Iridium.Simulator;

/// <summary>
/// Holds the membership policy to its promises. Each check applies only to runs whose kinds of faults leave no excuse.
/// </summary>
internal sealed class MembershipChecks(Simulation world)
{
    /// <summary>
    /// These never cost a running node its place, except that a broken link can cost one of its ends.
    /// </summary>
    public static readonly Fault[] SurvivableFaults =
    [
        Fault.BrokenLink,
        Fault.OneWayLink,
        Fault.FlappingLink,
        Fault.MachineLoss,
        Fault.NodeCrash,
        Fault.NodeStutter,
        Fault.NodeStall,
        Fault.Starvation,
        Fault.SlowCommits,
        Fault.StoreStall,
    ];

    /// <summary>Revoking a lease has to wait for these.</summary>
    private static readonly Fault[] Delays = [Fault.NodeStall, Fault.Starvation, Fault.SlowCommits, Fault.StoreStall];

    private static readonly TimeSpan MaxFailover = TimeSpan.FromSeconds(12);

    /// <summary>For each link that has been broken: the process that it has cost, and the one that stayed.</summary>
    private readonly OrderedDictionary<Cut, (SimulatedNode Removed, SimulatedNode Other)?> _links = [];

    private readonly List<(SimulatedNode Node, TimeSpan At)> _revocations = [];

    /// <summary>Each completes one lease after a delay has ended, when no transaction is left from it.</summary>
    private readonly List<Task> _delays = [];

    private bool AreFaultsSurvivable => world.Settings.Faults.All(SurvivableFaults.Contains);

    public void NoteBrokenLink(Cut link) => _links.Add(link, null);

    /// <summary>The others have seen its port open since the last rule, so each of them can accuse it again.</summary>
    public void NoteFirewall(SimulatedNode node) => _revocations.RemoveAll(earlier => earlier.Node == node);

    /// <param name="ended">Completes when the fault ends.</param>
    public void NoteFault(Fault kind, Task ended)
    {
        if (Delays.Contains(kind))
            _delays.Add(OutlastAsync());

        async Task OutlastAsync()
        {
            await ended;
            await world.Timeline.DelayAsync(Settings.Lease);
        }
    }

    /// <summary>Checks a removal that a node has just written.</summary>
    public void CheckRemoval(long uid, bool hadLease)
    {
        SimulatedNode node = world.AllNodes.First(one => one.Member.Uid == uid);
        world.Log.Write("cluster", $"removes {node}");
        // Seed nodes have a removed node rejoin at once. It gets no lease behind its broken link, and is removed again.
        bool isUnwelcome = !hadLease && !world.Settings.JoinsThroughStore && _links.Count > 0;
        // All members that knew of its join were lost before it had a lease. Akka.Cluster ignores the gossip of an
        // unknown member, and lets a process join only once, so it must start again.
        // So must the nodes that have joined through it, although they know each other.
        bool isStranded = !hadLease && !node.Gossip.IsKnownToHolders;
        // A paused process renews nothing. If a firewall also refuses connections to it, nothing tells it from a crash.
        bool looksEnded =
            node.Process.IsPaused && _links.Keys.Any(one => one.IsRefusing && one.Ends.Contains(node.Alias));
        bool isExcused = node.Process.HasEnded || looksEnded || node.IsStopping || isUnwelcome || isStranded;
        if (!AreFaultsSurvivable || isExcused || world.HasNodeCutOff)
            return;
        // When the end that stayed is lost too, both return, and the link can cost another. If it only loses its
        // lease in a delay, the other end can return meanwhile, and they have changed places.
        bool mayHaveLapsed = !hadLease && _delays.Count > 0;
        Cut? link = _links.Keys.FirstOrDefault(one =>
            one.Ends.Contains(node.Alias)
            && (_links[one] is not (_, var stayed) || stayed.Process.HasEnded || (stayed == node && mayHaveLapsed))
        );
        world.Log.Check(
            link is not null,
            null,
            $"A broken link costs at most one node, once, and a slow node or store none, but {node} was removed."
        );
        if (link is not null)
            _links[link] = (node, world.Nodes.First(other => other != node && link.Ends.Contains(other.Alias)));
    }

    /// <summary>
    /// Checks a revocation. A firewall can make each other node accuse a running one, but not again and again.
    /// </summary>
    public void CheckRevocation(long id)
    {
        SimulatedNode node = world.AllNodes.First(one => one.Id == id);
        // Each rewind of the store can bring back the lease of a process that has ended.
        // And a node that gets no reply from a flaky store does not remember its accusation, so it makes another.
        if (node.Process.HasEnded || world.Store.FaultRate > 0)
            return;
        _revocations.RemoveAll(earlier => world.Timeline.Now - earlier.At > Settings.Lease);
        _revocations.Add((node, world.Timeline.Now));
        int count = _revocations.Count(one => one.Node == node);
        world.Log.Check(
            count <= world.Settings.Nodes,
            null,
            $"A node that keeps renewing keeps its lease, but {node} has lost it {count} times within one."
        );
    }

    /// <summary>Checks that the programs of a machine that has just been lost do not wait for its removal.</summary>
    public async Task CheckFailoverAsync(SimulatedNode lost)
    {
        SimulatedNode[] others = [.. world.Nodes.Where(node => node != lost && !node.Process.HasEnded)];
        bool hasSuccessor = others.Any(node => node.Membership.View.Self.Profile.AcceptsNamedPrograms);
        int pastDelays = _delays.Count(delay => delay.IsCompleted);
        await world.Timeline.DelayAsync(MaxFailover);
        bool isExcused =
            !hasSuccessor
            || !AreFaultsSurvivable
            || _delays.Count > pastDelays
            || others.Any(node => node.Process.HasEnded || node.IsStopping);
        long owned = world.Store.CountOwned(lost);
        world.Log.Check(
            isExcused || owned == 0,
            null,
            $"The programs of a lost machine move within {MaxFailover.TotalSeconds} s, but {lost} still owns {owned}."
        );
    }
}
