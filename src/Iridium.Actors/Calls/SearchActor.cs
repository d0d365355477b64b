using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors;

/// <summary>Asks all nodes for a started program. Whoever has it ends the search.</summary>
internal sealed class SearchActor : ReceiveActor, IWithTimers
{
    private readonly string _program;
    private readonly ImmutableArray<OtherNode> _nodes;
    private readonly TimeSpan _timeout;
    private readonly Dictionary<IActorRef, DirectoryMessages.Has> _answers = [];
    private IActorRef? _store;
    private bool _isDurable;

    /// <param name="store">The node actor here, if durable programs count as well.</param>
    public SearchActor(string program, ImmutableArray<OtherNode> nodes, IActorRef? store, TimeSpan timeout)
    {
        (_program, _nodes, _store, _timeout) = (program, nodes, store, timeout);
        Receive<DirectoryMessages.Has>(OnHas);
        Receive<Overdue>(_ => End());
        ReceiveAny(OnStoreAnswered);
    }

    private sealed record Overdue;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        foreach (OtherNode node in _nodes.Where(node => node.IsReachable))
            node.Node.Tell(new DirectoryMessages.Find(_program));
        Timers.StartSingleTimer("overdue", new Overdue(), _timeout);
        _store?.Tell(new DurableMessages.GetFunctions(_program));
        if (HaveAllAnswered) End();
    }

    private bool HaveAllAnswered => _store is null && _answers.Count == _nodes.Count(one => one.IsReachable);

    private void OnStoreAnswered(object answer)
    {
        (_store, _isDurable) = (null, answer is CallMessages.Functions);
        if (HaveAllAnswered) End();
    }

    private void OnHas(DirectoryMessages.Has has)
    {
        OtherNode? node = _nodes.FirstOrDefault(node => node.Node.Path.Address.Equals(Sender.Path.Address));
        if (node is null) return;
        _answers[node.Node] = has;
        if (has.Actor is not null || HaveAllAnswered) End();
    }

    private void End()
    {
        Context.Parent.Tell(new DirectoryMessages.Searched(
            _program, [.. _answers.Select(answer => (answer.Key, answer.Value))],
            IsComplete: _store is null && _answers.Count == _nodes.Length, _isDurable));
        Context.Stop(Self);
    }
}
