using Akka.Actor;

namespace Iridium.Actors;

/// <summary>Starts one durable program: it is stored, and when its statements have run, whoever wanted it is told.
/// What a program has started is then heard by the subscriber of that program.</summary>
internal sealed class DurableStartActor : ReceiveActor, IWithTimers
{
    private const int MostDenials = 5;

    private static readonly TimeSpan ConfirmInterval = TimeSpan.FromMilliseconds(500);

    private readonly CallMessages.Start _start;
    private readonly IActorRef _asker;
    private readonly IActorRef _node;
    private readonly IActorRef _outbox;
    private bool _isNew;
    private int _denials;
    private DurableMessages.Seen? _seen;

    /// <param name="outbox">Brings calls to durable programs.</param>
    public DurableStartActor(CallMessages.Start start, IActorRef asker, IActorRef node, IActorRef outbox)
    {
        (_start, _asker, _node, _outbox) = (start, asker, node, outbox);
        Receive<DurableMessages.Spawned>(OnSpawned);
        Receive<DurableMessages.Refused>(refused => Fail(
            refused.Reason == DurableMessages.NameTaken ? StartFailure.NameTaken
            : refused.IsStoreAway ? StartFailure.NoStore : StartFailure.Refused, refused.Reason));
        Receive<CallMessages.Returned>(_ => OnStarted());
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
        SetReceiveTimeout(CallTimeout.OneWay);
        Receive<CallMessages.Failed>(failed => failed.Reason is CallFailure.Raised or CallFailure.Limit, OnFailed);
        // That there is no such program may be late news of the last one of this name.
        Receive<CallMessages.Failed>(_ => ++_denials < MostDenials, _ => AwaitStatements());
        Receive<CallMessages.Failed>(
            _ => Fail(StartFailure.StatementsFailed, "it was ended before its statements were over"));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() =>
        _node.Tell(new DurableMessages.Spawn(_start.Name, _start.Program with { Serves = true }, _start.On));

    private void OnSpawned(DurableMessages.Spawned spawned)
    {
        _isNew = spawned.IsNew;
        AwaitStatements();
    }

    private void AwaitStatements()
    {
        // A call of nothing is answered when the statements are over.
        _outbox.Tell(new CallMessages.Call(_start.Name, 0, "", [], CallTimeout.OneWay, []));
    }

    private void OnStarted()
    {
        var pid = new Pid(_start.Name, 0);
        _asker.Tell(new CallMessages.Started(_start.Name, pid, _isNew) { IsDurable = true });
        // Who has asked follows it, if it wants to.
        if (_isNew && _start.Subscriber is { } subscriber && !subscriber.Equals(_asker))
            Relay(pid, Context.Watch(subscriber));
        else Context.Stop(Self);
    }

    private void Relay(Pid pid, IActorRef subscriber)
    {
        IActorRef self = Self;
        SetReceiveTimeout(null);
        subscriber.Tell(new VmMessages.Started(pid, _start.Program.Name, Run: 1));
        IActorRef follower = Context.Watch(
            Context.ActorOf(FollowerActor.Props(_node, _start.Name, 0, news => self.Tell(news))));
        Become(() =>
        {
            Receive<DurableMessages.Output>(output =>
            {
                subscriber.Tell(new VmMessages.Printed(pid, output.Text));
                // A subscriber confirms nothing, so the program is held to the rate of those that are not durable.
                _seen = new DurableMessages.Seen(output.Program, output.Position + output.Text.Length);
                if (!Timers.IsTimerActive(nameof(Rings)))
                    Timers.StartSingleTimer(nameof(Rings), Rings.Instance, ConfirmInterval);
            });
            Receive<Rings>(_ => follower.Tell(_seen));
            Receive<DurableMessages.Ended>(ended => subscriber.Tell(new VmMessages.Ended(
                pid, _start.Program.Name, ended.State, ended.Code, ended.Instructions, null, ended.RestartsIn)));
            Receive<Terminated>(_ => Context.Stop(Self));
            ReceiveAny(_ => { });
        });
    }

    private void OnFailed(CallMessages.Failed failed)
    {
        string why = failed.Traceback.Length > 0 ? failed.Traceback : failed.Message;
        // Without its statements it is none, and its name is free.
        Become(() => ReceiveAny(_ => Fail(StartFailure.StatementsFailed, why)));
        _node.Tell(new DurableMessages.Remove(_start.Name));
    }

    private void Fail(StartFailure reason, string detail) =>
        End(new CallMessages.StartFailed(_start.Name, reason, detail));

    private void End(object answer)
    {
        _asker.Tell(answer);
        Context.Stop(Self);
    }
}
