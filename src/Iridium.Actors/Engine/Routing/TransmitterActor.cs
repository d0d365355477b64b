using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Transmits requests until they have a final response. It passes each message to its <see cref="TransmitterMachine"/>,
/// which makes all decisions, and performs the effects that the machine asks for.
/// </summary>
internal sealed class TransmitterActor : ReceiveActor, IWithTimers, ITransmitterHost
{
    private readonly Parts _parts;
    private readonly TransmitterMachine _machine;
    private RestWatch _rest;
    private long _probedProgress;

    public TransmitterActor(Parts parts)
    {
        _parts = parts;
        _machine = new TransmitterMachine(this, firstCorrelation: parts.Environment.Random.NextInt64(1L << 40));
        Receive<PendingRequest>(_machine.OnSubmit);
        Receive<Reply>(reply => _machine.OnReply(reply, Sender));
        Receive<Deactivated>(deactivated => _machine.OnDeactivated(deactivated.Program));
        Receive<Detach>(detach => _machine.OnDetach(detach.Request));
        Receive<Withdraw>(withdraw => _machine.OnWithdraw(withdraw.Request));
        Receive<AskAgain>(ask => _machine.OnAskAgain(ask.Request));
        Receive<Tick>(_ => _machine.OnTick());
        Receive<ClusterView>(_machine.OnClusterChanged);
        Receive<RestProbe>(OnProbe);
    }

    public sealed record Parts(
        Routes Routes,
        ClusterMembership Membership,
        LatestDeletion Deletion,
        NodeEnvironment Environment
    );

    public sealed record Detach(PendingRequest Request);

    public sealed record Withdraw(PendingRequest Request);

    public sealed record AskAgain(PendingRequest Request);

    private sealed record Tick;

    public ITimerScheduler Timers { get; set; } = null!;

    long ITransmitterHost.Milliseconds => _parts.Environment.Milliseconds;

    ClusterView ITransmitterHost.View => _parts.Membership.View;

    protected override void PreStart() => Context.System.EventStream.Subscribe<ClusterView>(Self);

    protected override void PostStop() => _machine.Stop();

    protected override void PreRestart(Exception reason, object message)
    {
        (message as PendingRequest)?.Lose();
        base.PreRestart(reason, message);
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        bool isHandled = base.AroundReceive(receive, message);
        if (_rest.Probe is null)
            return isHandled;
        if (_probedProgress != _machine.Progress)
            _rest.NoteAction();
        _probedProgress = _machine.Progress;
        _rest.Report(Self, _machine.FindWork());
        return isHandled;
    }

    private void OnProbe(RestProbe probe)
    {
        _rest.Probe = probe;
        _machine.RepeatWaiting();
    }

    void ITransmitterHost.SendToActivation(object activation, Request request) => ((IActorRef)activation).Tell(request);

    void ITransmitterHost.SendToNode(Peer node, Request request) => _parts.Routes.Send(node, request, Self);

    void ITransmitterHost.NoteDeletion(long number) => _parts.Deletion.Raise(number);

    void ITransmitterHost.Answer(Reply reply) => Self.Tell(reply);

    void ITransmitterHost.Fetch(PendingRequest request, Reply reply, LargeBody body, object sender)
    {
        LargeBodies bodies = LargeBodies.Of(Context.System);
        FetchAsync().PipeTo(Self, (IActorRef)sender, fetched => fetched ?? reply with { Body = new Resend() });

        async Task<Reply?> FetchAsync()
        {
            using ByteWindow.Claim? room = request.Window?.Ask(body.Length);
            await Task.WhenAny(room?.Granted ?? Task.CompletedTask, request.Response).ConfigureAwait(false);
            return request.IsCompleted ? null : await bodies.FetchAsync<Reply>(body).ConfigureAwait(false);
        }
    }

    void ITransmitterHost.ScheduleTick(TimeSpan delay) => Timers.StartSingleTimer(nameof(Tick), new Tick(), delay);
}
