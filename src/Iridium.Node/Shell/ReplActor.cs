using Akka.Actor;
using Akka.Event;
using Iridium.Actors;
using Iridium.Node.Programs;

namespace Iridium.Node.Shell;

/// <summary>
/// One session: it hears what is typed and what the node, its machine and the programs it spawned have to say, lets
/// the <see cref="Session"/> decide, and carries out what that wants. It never waits and never runs a program.
/// </summary>
public sealed class ReplActor : ReceiveActor, IWithTimers
{
    private readonly ShellOptions _settings;
    private readonly IActorRef _node;
    private readonly IScreen _screen;
    private readonly ISourceFiles _files;
    private readonly Session _session;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<string, IActorRef> _followers = [];
    private readonly IActorRef _outbox;
    private IActorRef _history = ActorRefs.Nobody;
    private IActorRef _machine = ActorRefs.Nobody;

    /// <summary>For <see cref="Props"/>: Akka.NET makes actors by public constructors only.</summary>
    public ReplActor(ShellOptions settings, IActorRef node, IScreen screen, ISourceFiles files)
    {
        _settings = settings;
        _node = node;
        _screen = screen;
        _files = files;
        _outbox = Context.ActorOf(OutboxActor.Props(node), "outbox");
        _session = new Session(settings, screen.IsInteractive);
        On<ReplMessages.LineTyped>((line, now) => _session.OnLine(line.Text, now));
        On<ReplMessages.Interrupted>((_, now) => _session.OnInterrupt(now));
        On<ReplMessages.InputEnded>((_, now) => _session.OnInputEnded(now));
        Receive<ReplMessages.Complete>(complete => _machine.Forward(complete));
        Receive<ReplVmActor.Resume>(resume => Sender.Tell(resume));
        On<SessionMailbox.Dropped>((dropped, now) => _session.OnProgram(dropped, now));
        On<FileRead>((read, now) => _session.OnFile(read.Request, read.File, now));
        On<TimerFired>((fired, now) => _session.OnTimer(fired.Timer, now));
        On<MachineLost>((lost, now) => _session.OnMachineLost(lost.Reason, now));
        On<ClusterMessages.NodeEvent>((happened, now) => _session.OnNodeEvent(happened, now));
        On<ClusterMessages.AliasTaken>((taken, now) => _session.OnAliasTaken(taken, now));
        On<DurableMessages.NoStore>((none, now) => _session.OnNoStore(none, now));
        On<VmMessages.Printed>((printed, now) => _session.OnProgram(printed, now));
        On<VmMessages.Started>((started, now) => _session.OnProgram(started, now));
        On<VmMessages.Ended>((ended, now) => _session.OnProgram(ended, now));
        On<Followed>((followed, now) =>
        {
            // What a stopped follower had sent would be shown twice.
            if (_followers.ContainsValue(Sender)) _session.OnFollowed(followed.Message, now);
        });
        On<object>((message, now) =>
        {
            if (Sender.Equals(_machine)) _session.OnMachine(message, now);
            else _session.OnAnswer(message, now);
        });
    }

    private sealed record FileRead(int Request, SourceFile File);

    private sealed record TimerFired(SessionTimer Timer);

    private sealed record MachineLost(string Reason);

    private sealed record Followed(object Message);

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A session on this screen. It shows the banner and prompts as soon as it starts, and stops when it is
    /// over.</summary>
    /// <param name="settings">How it behaves.</param>
    /// <param name="node">The actor of its node.</param>
    /// <param name="screen">Where it is seen.</param>
    /// <param name="files">Where it loads programs from.</param>
    public static Props Props(ShellOptions settings, IActorRef node, IScreen screen, ISourceFiles files) =>
        Akka.Actor.Props.Create(() => new ReplActor(settings, node, screen, files));

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        _log.Error(failure, "A session's machine failed; it is started anew, empty.");
        Self.Tell(new MachineLost(failure.Message));
        return Directive.Restart;
    });

    protected override void PreStart()
    {
        _machine = Context.ActorOf(ReplVmActor.Props(_settings.Machine, _node), "machine");
        Context.System.EventStream.Subscribe(Self, typeof(ClusterMessages.NodeEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ClusterMessages.AliasTaken));
        Context.System.EventStream.Subscribe(Self, typeof(DurableMessages.NoStore));
        _node.Tell(new ClusterMessages.GetAliasConflict());
        _session.Start();
        Perform();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void On<T>(Action<T, TimeSpan> decide) => Receive<T>(message =>
    {
        decide(message, Context.System.Scheduler.MonotonicClock);
        Perform();
    });

    private void Perform()
    {
        foreach (SessionEffect effect in _session.Effects) Perform(effect);
        _session.Effects.Clear();
    }

    private void Perform(SessionEffect effect)
    {
        switch (effect)
        {
            case SessionEffect.Write write:
                _screen.Write(write.Lines);
                break;
            case SessionEffect.Prompt prompt:
                _screen.Prompt(prompt.Text);
                break;
            case SessionEffect.Close close:
                _screen.Close(close.ExitCode);
                Context.Stop(Self);
                break;
            case SessionEffect.ReadFile read:
                Read(read);
                break;
            case SessionEffect.ToNode { Message: NodeMessages.Spawn spawn }:
                _node.Tell(spawn with { Subscriber = Self }, Self);
                break;
            case SessionEffect.ToNode { Message: CallMessages.Start start }:
                _node.Tell(start with { Subscriber = Self }, Self);
                break;
            case SessionEffect.ToNode toNode:
                _node.Tell(toNode.Message, Self);
                break;
            case SessionEffect.ToMachine toMachine:
                _machine.Tell(toMachine.Message, Self);
                break;
            case SessionEffect.ToHistory toHistory:
                if (_history.IsNobody()) _history = Context.ActorOf(HistoryActor.Props(_node), "history");
                _history.Tell(toHistory.Message);
                break;
            case SessionEffect.SendLine send:
                _outbox.Tell(send.Line);
                break;
            case SessionEffect.Follow follow:
                Follow(follow);
                break;
            case SessionEffect.Unfollow unfollow:
                Unfollow(unfollow.Program);
                break;
            case SessionEffect.Confirm confirm:
                _followers[confirm.Program].Tell(new DurableMessages.Seen(confirm.Program, confirm.Position));
                break;
            case SessionEffect.StartTimer start:
                Timers.StartSingleTimer(start.Timer, new TimerFired(start.Timer), start.After);
                break;
            case SessionEffect.StopTimer stop:
                Timers.Cancel(stop.Timer);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(effect), effect, null);
        }
    }

    private void Follow(SessionEffect.Follow follow)
    {
        IActorRef self = Self;
        Unfollow(follow.Program);
        _followers[follow.Program] = Context.ActorOf(FollowerActor.Props(
            _node, follow.Program, follow.Position, message => self.Tell(new Followed(message))));
    }

    private void Unfollow(string program)
    {
        if (_followers.Remove(program, out IActorRef? follower)) Context.Stop(follower);
    }

    private void Read(SessionEffect.ReadFile read) => _files.Read(read.Path, _settings.MaxFileBytes).PipeTo(
        Self,
        success: file => new FileRead(read.Request, file),
        failure: failure => new FileRead(
            read.Request, new SourceFile.Unreadable(Texts.Unreadable(read.Path, failure.Message))));
}
