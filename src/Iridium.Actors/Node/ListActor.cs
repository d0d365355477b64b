using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors;

/// <summary>Gathers the programs of all nodes into one answer, and says who did not answer in time.</summary>
internal sealed class ListActor : ReceiveActor, IWithTimers
{
    private readonly ImmutableArray<OtherNode> _nodes;
    private readonly IActorRef _asker;
    private readonly TimeSpan _timeout;
    private readonly SortedDictionary<string, NodePrograms> _answers = new(StringComparer.Ordinal);

    public ListActor(ImmutableArray<OtherNode> nodes, IActorRef asker, TimeSpan timeout)
    {
        _nodes = nodes;
        _asker = asker;
        _timeout = timeout;
        Receive<NodePrograms>(OnPrograms);
        Receive<Overdue>(_ => End());
    }

    private sealed record Overdue;

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<string> Silent => _nodes.Select(node => node.Alias).Distinct().Except(_answers.Keys);

    protected override void PreStart()
    {
        foreach (OtherNode node in _nodes.Where(node => node.IsReachable)) node.Node.Tell(new ListHere());
        Timers.StartSingleTimer("overdue", new Overdue(), _timeout);
    }

    private void OnPrograms(NodePrograms programs)
    {
        _answers[programs.Node] = programs;
        if (_nodes.Where(node => node.IsReachable).All(node => _answers.ContainsKey(node.Alias))) End();
    }

    private void End()
    {
        // A node that is taking a program up knows better than the store how it stands.
        if (_answers.Remove(NodePrograms.NoNode, out NodePrograms? stored))
        {
            HashSet<string?> awake = [.. _answers.Values.SelectMany(node => node.Rows).Select(row => row.Name)];
            _answers[stored.Node] = stored with { Rows = stored.Rows.RemoveAll(row => awake.Contains(row.Name)) };
        }
        _asker.Tell(new NodeMessages.Programs([.. _answers.Values], [.. Silent.Order(StringComparer.Ordinal)]));
        Context.Stop(Self);
    }
}

/// <summary>List the programs of the node that receives this. Answered with <see cref="NodePrograms"/>.</summary>
internal sealed record ListHere : IIridiumMessage;
