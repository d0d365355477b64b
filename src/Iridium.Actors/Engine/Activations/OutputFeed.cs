using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Passes a program's committed output and exits to its <see cref="Subscriptions"/>, and answers them.
/// </summary>
internal sealed class OutputFeed(
    Activation activation,
    StepChannel steps,
    PendingWork work,
    ReplyRouter callers,
    IActivationHost host
)
{
    private Subscriptions? _subscriptions;

    public bool IsOpen => _subscriptions is not null;

    /// <summary>Available once the feed <see cref="IsOpen"/>.</summary>
    public Subscriptions Subscriptions => _subscriptions!;

    /// <summary>Whether the program's final exit has been released.</summary>
    public bool HasExited { get; private set; }

    /// <param name="outputEnd">The offset after the program's stored output.</param>
    public void Open(long outputEnd, ActivationSettings node)
    {
        var owner = new Updates(0, [], null, 0, 0, node.NodeId, new ProgramAttached(node.Alias, node.ProcessId))
        {
            StoredAs = activation.IsNamed ? activation.Record.Instance : 0,
            Restarts = activation.Template.ProgramKind == ProgramKind.OneShot,
        };
        _subscriptions ??= new Subscriptions(outputEnd, owner);
    }

    public void Add(ProgramEffect effect)
    {
        switch (effect)
        {
            case ProgramEffect.Print print:
                Subscriptions.Add(print.Chunk);
                break;
            case ProgramEffect.Started started:
                Subscriptions.Started(started.Run);
                break;
            case ProgramEffect.Exited exited:
                Subscriptions.Add(exited);
                HasExited |= exited.IsFinal;
                break;
        }
    }

    /// <summary>Announces the end of a program that cannot report an exit of its own.</summary>
    public void Abort(ProgramStatus status)
    {
        var exit = new ProgramExit(status, 0, steps.Program?.Fuel ?? 0, (steps.Program?.Restarts ?? 0) + 1);
        _subscriptions?.Add(new ProgramEffect.Exited(exit, IsFinal: true), replaces: false);
        NotifySubscribers();
    }

    /// <summary>Answers the polls that have news.</summary>
    public void NotifySubscribers()
    {
        if (_subscriptions is null)
            return;
        // A request for input must follow all the output before it.
        _subscriptions.Update(work.IsSettled ? steps.Program!.InputRequest : 0, steps.Program?.Fuel ?? 0);
        foreach ((Requester to, Updates updates) in _subscriptions.TakeResponses())
            callers.Respond(to, updates);
    }

    public void Answer(Requester requester)
    {
        switch (requester.Request.Body)
        {
            case ReadUpdates cursor:
                callers.Respond(requester, Subscriptions.Poll(requester, cursor, host.Milliseconds));
                break;
            case Unsubscribe unsubscribe:
                Subscriptions.Remove(unsubscribe.Subscriber);
                callers.Respond(requester, new Done());
                break;
        }
    }

    /// <summary>Returns the response of an unnamed script that has ended, and stays only for its output.</summary>
    public IResponse AnswerRetired(Requester requester) =>
        requester.Request.Body switch
        {
            ReadUpdates cursor => Subscriptions.Poll(requester, cursor with { Subscriber = 0 }, host.Milliseconds),
            Unsubscribe => new Done(),
            Terminate when requester.Request.Attempt > 1 => new Done(),
            _ => Failed.Ended(activation.Id, activation.Description.Status),
        };
}
