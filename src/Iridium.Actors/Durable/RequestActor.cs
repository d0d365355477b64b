using Akka.Actor;

namespace Iridium.Actors;

/// <summary>Asks a durable program one question until it is answered: what is on its way to a node that dies is
/// lost.</summary>
internal sealed class RequestActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly DurableMessages.IRequest _question;
    private readonly IActorRef _asker;
    private readonly ProgramStore _store;

    public RequestActor(DurableMessages.IRequest question, IActorRef asker, ProgramStore store)
    {
        (_question, _asker, _store) = (question, asker, store);
        Receive<StoredProgram>(OnFound);
        Receive<DurableMessages.Request>(request => Context.Parent.Tell(request));
        Receive<Overdue>(_ => Context.Stop(Self));
        // It was there when the question came: an earlier copy has done it, and the answer was lost.
        Receive<DurableMessages.NoSuchProgram>(
            _ => question is DurableMessages.Remove && Timers.IsTimerActive(nameof(Interval)),
            _ => Answer(new DurableMessages.Removed(question.Program)));
        ReceiveAny(Answer);
    }

    private sealed record Overdue;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DurableMessages.IRequest question, IActorRef asker, ProgramStore store) =>
        Akka.Actor.Props.Create(() => new RequestActor(question, asker, store));

    protected override void PreStart()
    {
        string name = _question.Program;
        Timers.StartSingleTimer(nameof(Overdue), new Overdue(), CallTimeout.Default);
        Find().PipeTo(Self, failure: why => new DurableMessages.Refused(name, why.GetBaseException().Message));

        async Task<object> Find()
        {
            if (_question is DurableMessages.Move move) await _store.Place(name, move.Node);
            return await _store.Find(name) ?? (object)new DurableMessages.NoSuchProgram(name);
        }
    }

    private void OnFound(StoredProgram program)
    {
        var request = new DurableMessages.Request(program.Name, program.Identity, _question);
        Context.Parent.Tell(request);
        Timers.StartPeriodicTimer(nameof(Interval), request, Interval);
    }

    private void Answer(object answer)
    {
        _asker.Tell(answer);
        Context.Stop(Self);
    }
}
