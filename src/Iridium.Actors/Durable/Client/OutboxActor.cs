using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors;

/// <summary>Sends lines to durable programs, each once and in order, whatever dies meanwhile. Who sends a line hears
/// when it is stored.</summary>
internal sealed class OutboxActor : ReceiveActor, IWithTimers
{
    private const int LinesAtOnce = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly IActorRef _node;
    private readonly string _name = $"{Guid.NewGuid():N}";
    private readonly Dictionary<string, Outbox> _outboxes = [];
    private long _number;

    public OutboxActor(IActorRef node)
    {
        _node = node;
        Receive<Line>(OnLine);
        Receive<DurableMessages.InputStored>(OnStored);
        Receive<DurableMessages.NoSuchProgram>(OnNoSuchProgram);
        Receive<SendAgain>(_ => OnSendAgain());
    }

    /// <summary>Answered with <see cref="DurableMessages.InputStored"/> or
    /// <see cref="DurableMessages.NoSuchProgram"/>.</summary>
    public sealed record Line(string Program, string Text);

    private sealed record SendAgain;

    private sealed class Outbox
    {
        public Queue<(string Text, IActorRef Sender)> Lines { get; } = [];

        /// <summary>What is on the way: the first of the lines.</summary>
        public DurableMessages.Input? Input { get; set; }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef node) => Akka.Actor.Props.Create(() => new OutboxActor(node));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(SendAgain), new SendAgain(), Interval);

    private void OnLine(Line line)
    {
        if (!_outboxes.TryGetValue(line.Program, out Outbox? outbox))
            _outboxes.Add(line.Program, outbox = new Outbox());
        outbox.Lines.Enqueue((line.Text, Sender));
        if (outbox.Input is null) SendNext(line.Program, outbox);
    }

    private void SendNext(string program, Outbox outbox)
    {
        int characters = 0;
        ImmutableArray<string> lines =
        [
            .. outbox.Lines.Take(LinesAtOnce).Select(line => line.Text)
                .TakeWhile((line, index) => (characters += line.Length) <= MessageLimits.Text || index == 0),
        ];
        outbox.Input = new DurableMessages.Input(program, _name, ++_number, lines);
        _node.Tell(outbox.Input);
    }

    private void OnStored(DurableMessages.InputStored stored)
    {
        if (!_outboxes.TryGetValue(stored.Program, out Outbox? outbox) || outbox.Input!.Number != stored.Number) return;
        Answer(outbox, outbox.Input.Lines.Length, stored);
        if (outbox.Lines.Count > 0) SendNext(stored.Program, outbox);
        else _outboxes.Remove(stored.Program);
    }

    private void OnNoSuchProgram(DurableMessages.NoSuchProgram none)
    {
        if (_outboxes.Remove(none.Program, out Outbox? outbox)) Answer(outbox, outbox.Lines.Count, none);
    }

    private static void Answer(Outbox outbox, int lines, object answer)
    {
        for (; lines > 0; lines--) outbox.Lines.Dequeue().Sender.Tell(answer);
    }

    private void OnSendAgain()
    {
        foreach (Outbox outbox in _outboxes.Values) _node.Tell(outbox.Input);
    }
}
