using Akka.Actor;

namespace Iridium.Actors;

/// <summary>
/// Follows the output of a durable program, wherever it goes. Whoever asked for it gets each character once and in
/// order, and answers with <see cref="DurableMessages.Seen"/>: the program waits for who is slow.
/// </summary>
internal sealed class FollowerActor : ReceiveActor, IWithTimers
{
    /// <summary>While the program is being looked for.</summary>
    private static readonly TimeSpan Search = TimeSpan.FromMilliseconds(500);

    /// <summary>Silence is no news, unless a message was lost.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);

    private readonly IActorRef _node;
    private readonly string _program;
    private readonly Action<object> _tell;
    private IActorRef _home = ActorRefs.Nobody;
    private string? _place;
    private long _received;
    private long _seen;

    /// <param name="node">The node actor here.</param>
    /// <param name="position">Where to begin; 0 for the oldest output that is kept.</param>
    /// <param name="tell">Takes <see cref="DurableMessages.Follows"/> each time the program begins at another node,
    /// <see cref="DurableMessages.Output"/>, and last <see cref="DurableMessages.Ended"/> or
    /// <see cref="DurableMessages.NoSuchProgram"/>.</param>
    public FollowerActor(IActorRef node, string program, long position, Action<object> tell)
    {
        _node = node;
        _program = program;
        _tell = tell;
        _received = _seen = position;
        Receive<FindAgain>(_ => Find());
        Receive<DurableMessages.Follows>(OnFollows);
        Receive<DurableMessages.Output>(OnOutput);
        Receive<DurableMessages.Seen>(OnSeen);
        Receive<DurableMessages.Ended>(OnEnded);
        Receive<DurableMessages.NoSuchProgram>(End);
        Receive<Terminated>(_ => Find());
    }

    private sealed record FindAgain;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef node, string program, long position, Action<object> tell) =>
        Akka.Actor.Props.Create(() => new FollowerActor(node, program, position, tell));

    protected override void PreStart() => Find();

    private void Find()
    {
        _node.Tell(new DurableMessages.Follow(_program, _seen));
        Timers.StartSingleTimer(nameof(Find), new FindAgain(), Search);
    }

    private void OnFollows(DurableMessages.Follows follows)
    {
        Hear();
        if (follows.Start > _received) _received = _seen = follows.Start;
        if (follows.Node == _place && Sender.Equals(_home)) return;
        Context.Unwatch(_home);
        _home = Context.Watch(Sender);
        _place = follows.Node;
        _tell(follows);
    }

    private void OnOutput(DurableMessages.Output output)
    {
        long known = _received - output.Position;
        if (known >= 0) Hear();
        // What lies before it was lost on the way: it comes when the program is asked again.
        if (known < 0 || known >= output.Text.Length) return;
        _tell(output with { Position = _received, Text = output.Text[(int)known..] });
        _received = output.Position + output.Text.Length;
    }

    private void OnSeen(DurableMessages.Seen seen)
    {
        _seen = seen.Position;
        _home.Tell(seen);
    }

    private void OnEnded(DurableMessages.Ended ended)
    {
        if (ended.RestartsIn is null && ended.Position > _received) Find();
        else if (ended.RestartsIn is null) End(ended);
        else _tell(ended);
    }

    private void End(object last)
    {
        _tell(last);
        Context.Stop(Self);
    }

    private void Hear() => Timers.StartSingleTimer(nameof(Find), new FindAgain(), Silence);
}
