using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors;

/// <summary>
/// Brings calls to durable programs, each once and in order, whatever dies meanwhile, and their answers to those who
/// called. What was not answered is asked for again.
/// </summary>
internal sealed class CallOutboxActor : ReceiveActor, IWithTimers
{
    private const int CallsAtOnce = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly IActorRef _node;
    private readonly string _name = $"{Guid.NewGuid():N}";
    private readonly Dictionary<(string Program, string From), Outbox> _outboxes = [];
    private long _number;

    /// <param name="node">The node actor, which finds programs.</param>
    public CallOutboxActor(IActorRef node)
    {
        _node = node;
        Receive<CallMessages.Call>(OnCall);
        Receive<DurableMessages.InputStored>(OnStored);
        Receive<DurableMessages.Answer>(OnAnswer);
        Receive<DurableMessages.NoSuchProgram>(none => OnNoSuchProgram(none.Program));
        Receive<SendAgain>(_ => OnSendAgain());
    }

    private sealed record SendAgain;

    private sealed record Item(CallMessages.Call Call, IActorRef Caller, TimeSpan Deadline)
    {
        /// <summary>Given when it is sent for the first time.</summary>
        public long Number { get; set; }
    }

    private sealed class Outbox
    {
        public Queue<Item> Waiting { get; } = [];

        /// <summary>On the way to be stored.</summary>
        public DurableMessages.Calls? Calls { get; set; }

        /// <summary>Sent, and not answered yet.</summary>
        public List<Item> Sent { get; } = [];

        /// <summary>What was called before has been answered, or given up.</summary>
        public long Heard => Sent[0].Number - 1;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(IActorRef node) => Akka.Actor.Props.Create(() => new CallOutboxActor(node));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(SendAgain), new SendAgain(), Interval);

    private void OnCall(CallMessages.Call call)
    {
        // A durable program has a name and numbers of its own: in its next life it sends the same.
        (string, string) key = (call.Program, call.From.Length > 0 ? call.From : _name);
        if (!_outboxes.TryGetValue(key, out Outbox? outbox)) _outboxes.Add(key, outbox = new Outbox());
        outbox.Waiting.Enqueue(new Item(call, Sender, Now + call.Timeout));
        if (outbox.Calls is null) SendNext(key, outbox);
    }

    private void SendNext((string Program, string From) key, Outbox outbox)
    {
        bool isOwn = key.From == _name;
        var items = ImmutableArray.CreateBuilder<DurableMessages.FunctionCall>();
        long number = _number;
        int bytes = 0;
        while (items.Count < (isOwn ? CallsAtOnce : 1) && outbox.Waiting.TryPeek(out Item? item))
        {
            CallMessages.Call call = item.Call;
            bytes += call.Arguments.Length + 3 * (call.Function.Length + call.Chain.Sum(name => name.Length));
            if (items.Count > 0 && bytes > MessageLimits.CallBytes) break;
            item.Number = number = isOwn ? ++_number : call.Id;
            items.Add(new DurableMessages.FunctionCall(
                call.Function, call.Arguments, call.Chain, call.Timeout, call.IsOneWay));
            outbox.Sent.Add(outbox.Waiting.Dequeue());
        }
        outbox.Calls = items.Count == 0
            ? null : new DurableMessages.Calls(key.Program, key.From, number, items.ToImmutable(), outbox.Heard);
        if (outbox.Calls is not null) _node.Tell(outbox.Calls);
        else if (outbox.Sent.Count == 0) _outboxes.Remove(key);
    }

    private void OnStored(DurableMessages.InputStored stored)
    {
        (string, string) key = (stored.Program, stored.From);
        if (!_outboxes.TryGetValue(key, out Outbox? outbox) || outbox.Calls?.Number != stored.Number) return;
        Answer(outbox, item => item.Call.IsOneWay, new CallMessages.Returned(0, []));
        SendNext(key, outbox);
    }

    private void OnAnswer(DurableMessages.Answer answer)
    {
        (string, string) key = (answer.Program, answer.From);
        if (!_outboxes.TryGetValue(key, out Outbox? outbox)) return;
        Answer(outbox, item => item.Number == answer.Number, answer.Failed ?? (CallMessages.IAnswer)answer.Returned!);
        if (outbox.Sent.Count == 0) SendNext(key, outbox);
    }

    private static void Answer(Outbox outbox, Predicate<Item> isMeant, CallMessages.IAnswer answer)
    {
        foreach (Item item in outbox.Sent)
            if (isMeant(item)) item.Caller.Tell(answer.For(item.Call.Id));
        outbox.Sent.RemoveAll(isMeant);
    }

    private void OnNoSuchProgram(string program)
    {
        Context.Parent.Tell(new DirectoryMessages.NotDurable(program));
        foreach ((string Program, string From) key in _outboxes.Keys.Where(key => key.Program == program).ToArray())
        {
            _outboxes.Remove(key, out Outbox? outbox);
            long stored = outbox!.Calls is { } calls ? calls.Number - calls.Items.Length : long.MaxValue;
            Answer(outbox, item => item.Number <= stored,
                new CallMessages.Failed(0, CallFailure.Ended, $"the program {program} has ended"));
            outbox.Sent.AddRange(outbox.Waiting);
            Answer(outbox, _ =>
                true, new CallMessages.Failed(0, CallFailure.NoSuchProgram, $"there is no program {program}"));
        }
    }

    private void OnSendAgain()
    {
        TimeSpan now = Now;
        foreach (((string program, string from), Outbox outbox) in _outboxes.ToArray())
        {
            // What nobody waits for any more need not be done.
            while (outbox.Waiting.TryPeek(out Item? first) && first.Deadline < now) outbox.Waiting.Dequeue();
            outbox.Sent.RemoveAll(item => item.Deadline < now);
            if (outbox.Sent.Count == 0) SendNext((program, from), outbox);
            else _node.Tell(outbox.Calls ?? new DurableMessages.Calls(program, from, 0, [], outbox.Heard));
        }
    }
}
