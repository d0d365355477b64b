using Akka.Actor;
using Timer = Iridium.Actors.Records.Timer;

namespace Iridium.Actors;

/// <summary>Keeps the <see cref="Agenda"/> of a program that is not durable. That of a started one ends with it; what a
/// script has sent to others is still delivered after its last statement.</summary>
internal sealed class AgendaActor : ReceiveActor, IWithTimers
{
    /// <summary>The scheduler does not take a time of years.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly OtherPrograms _others;
    private readonly Agenda _agenda = new();
    private readonly CancellationTokenSource _stopped = new();
    private bool _isDelivering;
    private bool _isOrphan;

    public AgendaActor(OtherPrograms others, IActorRef owner)
    {
        _others = others;
        Context.Watch(owner);
        Receive<Timer>(OnTimer);
        Receive<Rings>(_ => Go([]));
        Receive<CallMessages.Ended>(ended => Go(_agenda.DueAfter(ended.Program)));
        Receive<Delivered>(_ => OnDelivered());
        Receive<Terminated>(_ => OnOwnerGone());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        _stopped.Cancel();
        _others.Activity?.Remove(Self);
    }

    /// <summary>Answered with whether there was room for it.</summary>
    private void OnTimer(Timer timer)
    {
        bool fits = _agenda.Bytes < Agenda.MostBytes;
        if (fits && timer.Watched.Length > 0 && !_agenda.Watched.Contains(timer.Watched))
            _others.Node.Tell(new CallMessages.Watch(timer.Watched));
        if (fits) _agenda.Add(timer);
        Go([]);
        Sender.Tell(fits);
    }

    private void OnDelivered()
    {
        _isDelivering = false;
        _agenda.Delivered();
        Go([]);
    }

    private void OnOwnerGone()
    {
        _isOrphan = true;
        if (_others.Name is null) Go([]);
        else Context.Stop(Self);
    }

    private void Go(long[] rung)
    {
        DateTimeOffset now = Context.System.Scheduler.Now;
        foreach (long number in rung.Concat(_agenda.DueAt(now))) _agenda.Post(_agenda.Ring(number));
        if (_agenda.Due - now is { } wait)
            Timers.StartSingleTimer(nameof(Rings), Rings.Instance, wait < LongestWait ? wait : LongestWait);
        _others.Activity?.Set(Self, _agenda);
        if (_isOrphan && _agenda.Bytes == 0) Context.Stop(Self);
        if (_isDelivering || _agenda.Outgoing.FirstOrDefault() is not { } next) return;
        _isDelivering = true;
        _others.Deliver(next, from: "", number: 0, _stopped.Token).PipeTo(Self, success: () => new Delivered());
    }
}

/// <summary>A message of an actor to itself: something may be due.</summary>
internal sealed record Rings : INotInfluenceReceiveTimeout
{
    public static Rings Instance { get; } = new();
}

/// <summary>A message of an actor to itself: the first outgoing call of its agenda has arrived.</summary>
internal sealed record Delivered;
