using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Chooses the programs that this node hands to a node that has joined. They are only passivated: the next request or
/// timer activates each on its new home. A program that is never idle would otherwise stay here for ever.
/// </summary>
internal sealed class Rebalancer
{
    /// <summary>A node that has just started is slow, and one that fails at once should not get any programs.</summary>
    private const long SettleMilliseconds = 10_000;

    /// <summary>Each move pauses a program's calls, and costs a snapshot and a load, so few overlap.</summary>
    private const int MovesPerTick = 4;

    private readonly Queue<ActiveProgram> _leaving = [];

    /// <summary>
    /// For each lease holder: when it gets its programs; null if it has, or was here before this node.
    /// </summary>
    private Dictionary<long, long?> _hosts = [];

    /// <summary>Returns the programs to passivate now. Call it regularly.</summary>
    public List<ActiveProgram> TakeDue(ClusterView view, ActivationTable programs, long now)
    {
        bool wasHost = _hosts.ContainsKey(view.Self.Profile.Id);
        if (!view.Leases.SetEquals(_hosts.Keys))
        {
            long? dueAt = wasHost ? now + SettleMilliseconds : null;
            _hosts = view.Leases.ToDictionary(id => id, id => _hosts.GetValueOrDefault(id, dueAt));
        }
        // After an outage, the others can renew their leases first. They would then seem to be every program's home.
        if (!view.IsHost(view.Self))
            return [];
        foreach (Peer host in view.Hosts.Where(host => _hosts[host.Profile.Id] <= now))
        {
            _hosts[host.Profile.Id] = null;
            foreach (ActiveProgram program in programs.Named.Where(one => PlacementPolicy.BelongsOn(host, one, view)))
                _leaving.Enqueue(program);
        }
        List<ActiveProgram> due = [];
        while (due.Count < MovesPerTick && _leaving.TryDequeue(out ActiveProgram? program))
        {
            if (programs.IsActive(program))
                due.Add(program);
        }
        return due;
    }
}
