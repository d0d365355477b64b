using Akka.Actor;
using Iridium.Actors.Records;

namespace Iridium.Actors;

/// <remarks>Calls of a started program's functions, and the calls that it makes itself.</remarks>
internal sealed partial class LifeActor
{
    /// <summary>A program that has something to do soon stays where it is; for later ones the store wakes it.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(1);

    /// <summary>Where the answers of a sender go.</summary>
    private readonly Dictionary<string, IActorRef> _callers = [];

    private readonly HashSet<string> _watched = [];
    private readonly CancellationTokenSource _stopped = new();
    private CancellationTokenSource? _hostCall;
    private bool _isDelivering;
    private DateTimeOffset? _ringsAt;

    /// <summary>Calls up to this number came to a former life.</summary>
    private long _inherited;

    /// <summary>The call under way, and when its time is over. It begins anew with each life: that a node was away is
    /// no reason to cut a call off.</summary>
    private (long Call, DateTimeOffset At, bool IsCutOff) _deadline;

    private DateTimeOffset? Deadline => Run.Calls?.Current is null ? null : _deadline.At;

    /// <summary>When it has to do something by itself, if nothing else happens.</summary>
    private DateTimeOffset? Due => Earlier(Run.Calls?.Agenda.Due, Run.Calls?.SleepsUntil);

    /// <summary>Whether it must be at some node.</summary>
    private bool IsBusy =>
        !(Run.IsWaiting || (IsSleeping && Deadline is null)) || (Run.IsOver && !IsOverForGood) || Due - Time < Soon
        || Run.Calls?.Agenda is { Watched.Count: > 0 } or { Outgoing.Count: > 0 };

    private bool IsSleeping => Run.WantsHost && Run.Calls!.SleepsUntil is not null;

    private static DateTimeOffset? Earlier(DateTimeOffset? one, DateTimeOffset? other) =>
        other < one ? other : one ?? other;

    private void OnCalls(DurableMessages.Calls calls)
    {
        if (!_program.Definition.Serves)
        {
            var failed = new CallMessages.Failed(
                0, CallFailure.NoSuchFunction,
                $"{_program.Name} was spawned, not started: its functions cannot be called");
            for (long number = calls.Number - calls.Items.Length + 1; number <= calls.Number; number++)
                Tell(Sender, new DurableMessages.Answer(_program.Name, calls.From, number, null, failed));
            return;
        }
        _callers[calls.From] = Sender;
        var input = new Input { Sender = calls.From, Number = calls.Number, Heard = calls.Heard };
        foreach (DurableMessages.FunctionCall call in calls.Items)
        {
            input.Calls.Add(new Call
            {
                Function = call.Function, Arguments = Google.Protobuf.ByteString.CopyFrom(call.Arguments),
                Chain = { call.Chain }, Timeout = (long)call.Timeout.TotalMilliseconds, IsOneWay = call.IsOneWay,
            });
        }
        if (Run.Senders.Knows(input) || IsFull)
            foreach (CallAnswer answer in Run.Senders.AnswersFor(calls.From, calls.Heard)) TellWhenStored(answer);
        if (!calls.Items.IsEmpty) Take(input);
    }

    private void OnGetFunctions(DurableMessages.GetFunctions get) =>
        Sender.Tell(
            new CallMessages.Functions(get.Program, _program.Definition.Serves, [.. Run.Calls?.Functions ?? []]));

    private void OnHostAnswered(Task<object?> answer)
    {
        _hostCall!.Dispose();
        _hostCall = null;
        if (_isEnding) return;
        Store(Run.Answer(Run.Calls!.AnswerOf(answer)));
        Go();
    }

    private void OnWatchedEnded(string program)
    {
        if (_isEnding) return;
        _watched.Remove(program);
        Ring(Run.Calls!.Agenda.DueAfter(program));
        Go();
    }

    private void OnDelivered()
    {
        if (_isEnding) return;
        _isDelivering = false;
        Store(Run.Learn(new Record { Delivered = Run.Calls!.Delivered + 1 }));
        Go();
    }

    private void OnRings()
    {
        _ringsAt = null;
        Go();
    }

    /// <summary>Tells what the last slices brought, does what is due, and sees that it is looked at again in
    /// time.</summary>
    private void Serve(DurableCalls calls)
    {
        foreach (CallAnswer answer in calls.News) TellWhenStored(answer);
        calls.News.Clear();
        if (calls.IsIdle) _callers.Clear();
        DateTimeOffset now = Time;
        if (calls.Current is { } current) KeepTime(calls, current, now);
        if (calls.Agenda.Due <= now) Ring(calls.Agenda.DueAt(now));
        if (Run.WantsHost && _hostCall is null) CallHost(calls, now);
        if (_watched.Count != calls.Agenda.Watched.Count)
            foreach (string program in calls.Agenda.Watched.Where(_watched.Add))
                _host.NodeActor.Tell(new CallMessages.Watch(program));
        if (!_isDelivering && calls.Agenda.Outgoing.Count > 0)
        {
            _isDelivering = true;
            WhenStored(() => Run.Calls!.Deliver(_stopped.Token).PipeTo(Self, success: () => new Delivered()));
        }
        if (Earlier(Due, IsSleeping ? Deadline : null) is not { } next || next <= now || next >= _ringsAt) return;
        _ringsAt = Earlier(next, now + Soon);
        Timers.StartSingleTimer(nameof(Rings), Rings.Instance, _ringsAt!.Value - now);
    }

    private void TellWhenStored(CallAnswer answer)
    {
        if (!_callers.TryGetValue(answer.Sender, out IActorRef? caller)) return;
        CallMessages.Failed? failed = DurableCalls.FailureOf(answer);
        CallMessages.Returned? returned = failed is null
            ? new CallMessages.Returned(0, answer.Value.ToByteArray()) : null;
        WhenStored(() =>
            Tell(caller, new DurableMessages.Answer(_program.Name, answer.Sender, answer.Number, returned, failed)));
    }

    private void KeepTime(DurableCalls calls, Call current, DateTimeOffset now)
    {
        if (_deadline.Call != calls.Begun)
            _deadline = (calls.Begun,
                now + (current.IsOneWay ? CallTimeout.OneWay : TimeSpan.FromMilliseconds(current.Timeout)), false);
        // A former life may have come further with a call, and its answer may have been seen: only fuel ends that one.
        if (now < _deadline.At || _deadline.IsCutOff || calls.Begun <= _inherited || Run.WantsHost) return;
        _deadline.IsCutOff = true;
        Store(Run.CutOff());
    }

    private void Ring(long[] timers) => Store(Run.Learn(new Record { Rang = new Rang { Numbers = { timers } } }));

    private void CallHost(DurableCalls calls, DateTimeOffset now)
    {
        if (now >= Deadline)
            Store(Run.Answer(calls.AnswerOf(Task.FromCanceled<object?>(new CancellationToken(canceled: true)))));
        else if (now >= calls.SleepsUntil) Store(Run.Answer(calls.AnswerOf(Task.FromResult<object?>(null))));
        else if (calls.Sleep is not { } time)
        {
            CancellationTokenSource call = _hostCall = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token);
            if (Deadline - now is { } left) call.CancelAfter(left);
            WhenStored(() => HostAnswered.Await(calls.CallHost(call.Token), Self));
        }
        else if (calls.SleepsUntil is null)
            Store(Run.Learn(new Record { SleepsUntil = (now + time).ToUnixTimeMilliseconds() + 1 }));
    }
}
