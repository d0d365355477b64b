using System.Text.Json;
using Iridium.Palladium.Code;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Events;

/// <summary>Decides when an instance takes its next event, and when it has nothing left to do and ends.</summary>
/// <remarks>
/// An event that is turned away stays in the store, so a held instance has no queue that a retry would have to replay.
/// Which failures are open is no part of the state: the store's runs say that, and a replay does not depend on it.
/// </remarks>
internal sealed class EventGate(
    ProgramContext context,
    ProgramClock clock,
    OutputGate gate,
    Inbox inbox,
    EventState? restored
)
{
    /// <summary>The type of the failure of an event that does not fit its handler's version.</summary>
    public const string Mismatch = "EventMismatch";

    /// <summary>After this many, an event is <see cref="Starved"/>. A stream of calls would keep it out.</summary>
    private const int MaxMissedTurns = 8;

    /// <summary>How long an instance waits for its one event, which a deploy may have routed elsewhere.</summary>
    private const long MaxUnusedMilliseconds = 60_000;

    /// <summary>A longer wait resets the depth, so that a monthly renewal is no loop. See <c>_loop.py</c>.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(3599);

    private readonly bool _isOwn = EventNames.IsOwnName(context.Id.Name);
    private readonly EventState _state = restored ?? new EventState();

    /// <summary>Whether a node says which failures are open. A copy of the program never ends by itself.</summary>
    private bool _isInformed;

    /// <summary>The open failures in the store, in the commit in flight, and since that commit.</summary>
    private FailureState _stored = FailureState.None,
        _unconfirmed = FailureState.None,
        _uncommitted = FailureState.None;

    /// <summary>Whether an event has been turned away until the running code has ended its turn.</summary>
    private bool _isTurnAwaited;

    /// <summary>Whether an event has been turned away until a read of the inbox frees an earlier timer.</summary>
    private bool _isReadAwaited;

    /// <summary>How many turns have ended since the next event was first turned away.</summary>
    private int _missedTurns;

    /// <summary>Null if the timers wait for no event, as in most copies of the program.</summary>
    private NextEvent? _next;

    /// <summary>The program is not upgraded to this version, because it has rejected it or was restored.</summary>
    public int HeldVersion { get; set; }

    /// <summary>Whether the latest version that the program has been offered has handlers for subjects.</summary>
    public bool IsOfferedEvents { get; set; }

    /// <summary>
    /// An event that the program takes by itself, ahead of the calls that it has accepted since a Unix millisecond. It
    /// stays in the store until then, because any call before it can end the instance.
    /// </summary>
    public (DeliveredRequest Delivery, long Since)? Starved { get; set; }

    /// <summary>Whether all timers wait until the failure of a serial handler is closed.</summary>
    public bool HoldsTimers => _isInformed && !_isOwn && IsHeld;

    /// <summary>The time beyond which timers wait, because an earlier event may; null if they do not.</summary>
    /// <remarks>
    /// A serial handler that sleeps must wake up, although its next event is older than its timer. An event that has
    /// yet to get this version's handlers is no such case, because the first of those may be free to start.
    /// </remarks>
    public DateTimeOffset? TimerLimit =>
        HoldsTimers ? DateTimeOffset.UnixEpoch
        : _next is not { } next || !TakesSubjectEvents ? null
        : IsBehindSerial(next) && !HasOtherHandlers(next.Mark) ? null
        : next.PublishedAt;

    /// <summary>Whether each of its timers is a run from the commit that sets it.</summary>
    /// <remarks>It must not depend on the node's offers, because a replay gives the timers their keys.</remarks>
    public bool ListsTimers => _state.HasStarted || (!_isOwn && context.Template.HasSubjectHandlers);

    /// <summary>The subject of the instance's events; empty if they have none, or if it gets none.</summary>
    public string Subject => !_isOwn && ListsTimers ? context.Id.Key : _state.Subject;

    /// <summary>Whether the instance exists for one event, and that is done with.</summary>
    private bool IsFinished => _isInformed && _isOwn && _state.HasStarted && !IsHeld && !inbox.SerialCalls.Any();

    /// <remarks>
    /// Events are routed by the deployment's version. So an instance that is behind gets its subject's events even if
    /// its own handlers are plain, or if it has none.
    /// </remarks>
    private bool TakesSubjectEvents => !_isOwn && (UsesEvents || IsOfferedEvents || _state.HasStarted);

    private bool UsesEvents => context.Template.StoredHandlers is not null;

    private long ExpireAfter =>
        !_isOwn ? context.Template.ExpireAfter
        : _state.HasStarted ? 0
        : MaxUnusedMilliseconds;

    private string? Holder => _stored.Holder ?? _unconfirmed.Holder ?? _uncommitted.Holder;

    private bool IsHeld => Holder is not null;

    private bool HasOpenFailure => _stored.HasOpen || _unconfirmed.HasOpen || _uncommitted.HasOpen;

    /// <summary>Notes what the runs in the store say, as of the latest commit that it has confirmed.</summary>
    public void NoteFailures(FailureState stored)
    {
        if (_stored.Holder is not null && stored.Holder is null)
        {
            gate.WakeEvents();
            // The failed event may be back in the inbox, so the timers must wait until that has been read again.
            _next = _next is null ? null : new NextEvent(DateTimeOffset.UnixEpoch);
        }
        (_isInformed, _stored) = (true, stored);
        // The version that has brought the expiry has also begun to note the time.
        if (_state.ActiveAt == 0)
            _state.ActiveAt = clock.Now.ToUnixTimeMilliseconds();
    }

    /// <summary>Notes a failure that no caller has seen.</summary>
    /// <param name="holder">The serial handler that has failed; otherwise null.</param>
    public void Fail(string? holder) => _uncommitted = new FailureState(HasOpen: true, holder ?? _uncommitted.Holder);

    public void NoteCommitTaken() => (_unconfirmed, _uncommitted) = (_uncommitted, FailureState.None);

    public void NoteCommitConfirmed() => _unconfirmed = FailureState.None;

    /// <summary>Dismisses the failures of a program that has no store.</summary>
    public void CloseFailures()
    {
        _uncommitted = FailureState.None;
        NoteFailures(FailureState.None);
    }

    /// <summary>Returns when an instance that stays idle expires; null if it does not.</summary>
    public DateTimeOffset? FindExpiry() =>
        _isInformed && ExpireAfter > 0 && context.Template.Module is "" && !HasOpenFailure
            ? DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(_state.ActiveAt + ExpireAfter, 0, StoredEvent.MaxTime / 1000)
            )
            : null;

    /// <summary>Returns for how long at least a request keeps an event's own instance; null if it does not.</summary>
    public TimeSpan? FindUse(HostCallRequest request) =>
        request switch
        {
            _ when !_isOwn => null,
            HostCallRequest.Send { Schedule: null, ReturnsTimer: true } => TimeSpan.Zero,
            HostCallRequest.Link { Lifetime: var lifetime } link
                when (link.Program ?? context.Id.Name) == context.Id.Name && !(lifetime > LinkContent.MaxLifetime) =>
                lifetime ?? LinkContent.DefaultLifetime,
            _ => null,
        };

    public void Keep(TimeSpan duration) =>
        _state.KeptUntil = Math.Max(
            _state.KeptUntil,
            clock.Now.ToUnixTimeMilliseconds() + (long)duration.TotalMilliseconds
        );

    /// <summary>Returns when an event's own instance ends, once it has no timer; null while it has work.</summary>
    public DateTimeOffset? FindEnd()
    {
        bool hasCalls = inbox.Count + inbox.TaskCount > 0 || HasOpenFailure;
        return !IsFinished || (_state.KeptUntil > 0 && hasCalls)
            ? null
            : DateTimeOffset.FromUnixTimeMilliseconds(_state.KeptUntil);
    }

    /// <summary>Returns whether a serial handler has yet to return or to reach its next wait.</summary>
    /// <remarks>
    /// A timer's call that joined the queue meanwhile would pass the backlog, and would run even if the handler failed.
    /// An <c>await</c> that ready tasks complete is no such wait, because those run before any queued call.
    /// </remarks>
    /// <param name="isWaiting">Whether the running code sleeps, or awaits an approval or a callback.</param>
    public bool IsInSerialTurn(RuntimeMachine machine, bool isWaiting)
    {
        if (_isOwn || !inbox.SerialCalls.Any())
            return false;
        if (machine.IsRunning && !isWaiting && inbox.RunningCall(machine) is { Event.IsSerial: true })
            return true;
        bool isWorking = UnsettledAt > 0 && (machine.IsRunning || machine.Loop.IsBusy);
        if (isWorking && inbox.SerialCalls.Any(call => call.Event.PublishedAt == UnsettledAt))
            return true;
        Call? adopted = machine is { IsRunning: true, Step: LoopStep.Adopt }
            ? inbox.FindTask(machine.Calls!.StepArgument)
            : null;
        return adopted is { Event.IsSerial: true } || !inbox.SerialCalls.All(inbox.IsTask);
    }

    /// <summary>Notes which event is first in the inbox.</summary>
    /// <remarks>
    /// An event gets its time before its commit, so that can be earlier than a check that has found nothing. Its
    /// handler must count all the same, or a serial handler that sleeps would wait for its own next event.
    /// </remarks>
    public void Expect(NextEvent? next) =>
        _next = next?.PublishedAt < _next?.PublishedAt ? next with { PublishedAt = _next.PublishedAt } : next;

    /// <summary>Like <see cref="Expect"/>, for an event that no node may be delivering.</summary>
    public void ExpectStored(NextEvent next)
    {
        if (_isReadAwaited && next.PublishedAt > _next?.PublishedAt)
        {
            gate.WakeEvents();
            _isReadAwaited = false;
        }
        Expect(next);
        // Only a delivery routes it again. If it stayed blocked, it and the handler's timer would wait for each other.
        if (IsBehindSerial(next) && HasOtherHandlers(next.Mark))
            gate.WakeEvents();
    }

    /// <summary>Returns why a new event must wait; null if its handler can start now.</summary>
    /// <param name="current">The call whose code is running, or is blocked.</param>
    /// <param name="isBusy">Whether other code would run first, which could end the instance.</param>
    public IResponse? FindObstacle(Invoke call, Call? current, bool isBusy)
    {
        if (Holder is { } failed)
            return new Busy($"{failed}() has failed; retry or dismiss that failure") { WakesEvents = true };
        EventMark mark = call.Event!;
        if (mark.Version > Math.Max(context.Template.Version, HeldVersion))
            return AwaitTurn($"it has yet to be upgraded to version {mark.Version}");
        Call? earlier = inbox.SerialCalls.FirstOrDefault(one => !inbox.IsTask(one) || one.Key == current?.Key);
        // This answer can have the event skipped, so a serial handler that may be about to fail comes first.
        if (earlier is null && (HasOtherHandlers(mark) || call.Function is ""))
            return new OnOtherVersion(context.Template.Version);
        if (inbox.SerialCalls.FirstOrDefault(running => Precedes(running, call.Function)) is { } previous)
        {
            inbox.WakeEventsAfter(previous);
            return new Busy($"{previous.Function}() is still handling the previous event") { WakesEvents = true };
        }
        // If that call failed, a call that is queued behind it would run, and would prevent the retry.
        if (earlier is not null)
            return AwaitTurn($"{earlier.Function}() is still handling an earlier event");
        if (isBusy)
            return AwaitTurn(current is null ? "its code is running" : $"{current.Function}() is running");
        _missedTurns = 0;
        return null;
    }

    /// <summary>Notes that an event has been turned away.</summary>
    public void NoteRefusal(DeliveredRequest delivery, long? starvedSince)
    {
        if (_missedTurns >= MaxMissedTurns)
            Starved = (delivery, starvedSince ?? clock.Now.ToUnixTimeMilliseconds());
    }

    /// <summary>Turns an event away until <see cref="EndTurn"/>. A crash leaves it to its next attempt.</summary>
    public Busy AwaitTurn(string reason)
    {
        _isTurnAwaited = true;
        return new Busy(reason);
    }

    /// <summary>Turns an event away until <see cref="ExpectStored"/> frees the timers before it.</summary>
    public Busy AwaitRead()
    {
        _isReadAwaited = true;
        return new Busy("an earlier timer is about to fire");
    }

    /// <summary>Notes that the top-level code, a plain call or a step of the event loop has ended.</summary>
    public void EndTurn()
    {
        if (!_isTurnAwaited)
            return;
        gate.WakeEvents();
        _missedTurns++;
        _isTurnAwaited = false;
    }

    /// <summary>Gives the top-level code the depth of the event for which it runs.</summary>
    public void StartFor(Invoke call) => _state.Depth = call.Depth;

    /// <summary>Replaces the <see cref="StoredEvent"/> in a call by the handler's argument.</summary>
    public static Invoke Bind(Invoke call, VerifiedImage? image)
    {
        // The conversion can change between releases, so a constant stands for the JSON by which copies are compared.
        call = call with { JsonHash = 1 };
        try
        {
            StoredEvent stored = StoredEvent.Parser.ParseFrom(call.Arguments);
            return call with
            {
                Arguments = ArgumentsOf(stored, image),
                Event = call.Event! with { Signature = stored.Signature },
            };
        }
        // Turning the event away would hold up its subject for good.
        catch (Exception unreadable)
        {
            string reason = unreadable is ProgramError error ? DataWriter.ReasonOf(error) : unreadable.Message;
            return call with { Event = call.Event! with { Refusal = $"The event cannot be read: {reason}" } };
        }
    }

    /// <summary>Returns a handler's arguments as a version knows them, or else how they differ from that.</summary>
    /// <remarks>The call keeps the original event, because a retry can begin it on another version.</remarks>
    public static (ReadOnlyMemory<byte> Arguments, string? Mismatch) Fit(
        VerifiedImage image,
        ReadOnlyMemory<byte> arguments,
        string signature
    )
    {
        Heap heap = HostHeap.Create();
        Value all = DataReader.ToValue(heap, arguments);
        if (
            all.Ref is not TupleObject { Items: [{ Ref: TupleObject { Items: [{ Ref: DictObject record }] } }, _] }
            || record.Get("type").String is not { } type
        )
            return (arguments, null);
        if (EventFit.ContractOf(image.Values!, type) is { } expected)
        {
            var fit = new EventFit(image.Values!, expected, FunctionContract.Parse(signature), heap);
            record.Set(heap, "data", fit.Apply(record.Get("data")));
            if (fit.Mismatch is { } mismatch)
                return (arguments, Describe(type, mismatch));
        }
        else if (!EventNames.IsAsk(type))
            return (arguments, null);
        // A hook gets the request alone.
        if (EventNames.IsAsk(type))
            all = new TupleObject(new TupleObject(record.Get("data")), new DictObject(heap));
        return (DataWriter.ToBytes(all), null);

        static string Describe(string type, Mismatch mismatch) =>
            EventNames.IsAsk(type)
                ? "The request differs from the one that this version was written for, so the hook did not start: "
                    + $"{mismatch.Describe("request")}. Correct the request, or deploy a version that fits it."
                : $"'{type}' differs from the event that this version was written for, so its handler did not start: "
                    + $"{mismatch.Describe("event.data")}. Retry the run on a version that fits the event, or "
                    + "dismiss it.";
    }

    /// <summary>Returns the error for a request that a hook cannot make; otherwise null.</summary>
    /// <remarks>Only the node knows which host functions are read-only, and it refuses the others.</remarks>
    /// <param name="hasOperations">Whether tasks await host functions.</param>
    public static HostResultData? RefuseInHook(HostCallRequest request, bool hasOperations) =>
        request switch
        {
            HostCallRequest.Sleep => Forbid("wait"),
            LoopRequest.Wait { Timeout.Ticks: > 0 } when !hasOperations => Forbid("wait"),
            HostCallRequest.HostFunction { Name: HttpLibrary.SendFunction }
            or LoopRequest.StartFunction { Name: HttpLibrary.SendFunction } => Forbid("make an HTTP request"),
            HostCallRequest.Publish => Forbid("publish an event"),
            HostCallRequest.Send => Forbid("send a call"),
            HostCallRequest.Link => Forbid("create a link"),
            HostCallRequest.Invalid or HostCallRequest.Me or HostCallRequest.Info or HostCallRequest.ListTimers => null,
            HostCallRequest.HostFunction or (LoopRequest and not LoopRequest.StartCall) => null,
            _ => Forbid("use other programs"),
        };

    /// <summary>Returns the error that a hook gets for an action, such as "wait".</summary>
    public static HostResultData Forbid(string action) =>
        HostResultData.Error("RuntimeError", $"this code answers a hook, so it cannot {action}; {HookCheck.Advice}");

    /// <summary>Adds what concerns events to a call that is about to be recorded.</summary>
    public static void Mark(Call call, Invoke invoke)
    {
        call.Depth = invoke.Depth;
        if (invoke.Event is not { } mark)
            return;
        call.Event = new EventCall
        {
            IsSerial = mark.IsSerial,
            Refusal = mark.Refusal?.AsStored() ?? "",
            Signature = mark.Signature ?? "",
            PublishedAt = mark.PublishedAt.ToUnixTimeMilliseconds(),
        };
    }

    /// <summary>The depth of the handler that has started last.</summary>
    public int LatestDepth => _state.Depth;

    /// <summary>
    /// When the event was published, in Unix milliseconds, whose handler or a task that it has woken has had the latest
    /// turn; 0 if another input has caused that turn.
    /// </summary>
    public long UnsettledAt => _state.UnsettledAt;

    /// <summary>When the latest plain call or step of the event loop began, in Unix milliseconds.</summary>
    public long TurnBeganAt => _state.TurnBeganAt;

    /// <summary>Notes that a plain call or a step of the event loop begins.</summary>
    /// <inheritdoc cref="NoteActivity" path="/param"/>
    public void BeginTurn(long at = 0)
    {
        NoteActivity(at);
        _state.TurnBeganAt = _state.ActiveAt;
    }

    /// <summary>Notes that the following turns are no longer caused by the latest event.</summary>
    public void Settle() => _state.UnsettledAt = 0;

    public void Begin(Call call)
    {
        BeginTurn(call.At);
        _state.UnsettledAt = Math.Max(0, call.Event?.PublishedAt ?? 0);
        if (call.Event is not null)
            (_state.HasStarted, _state.Depth) = (true, call.Depth);
        if (call.Event is not null && _isOwn)
            _state.Subject = CallPreview.FieldOf(RunLog.EventOf(call), "subject").String ?? "";
    }

    /// <summary>Returns the result of a call that must not start; otherwise null.</summary>
    /// <remarks>A caller could otherwise forge any event, such as the verified delivery of a webhook.</remarks>
    public CallResult? Refuse(Call call)
    {
        if (call.Event is { } mark)
            return mark.Refusal.Length > 0 ? CallResult.Raised("RuntimeError", mark.Refusal) : null;
        // An upgrade can make a handler of a function whose call has been accepted.
        return !call.IsInternal && RefuseCall(call.Function) is { } refusal
            ? CallResult.Failed(refusal.Kind, refusal.Message, call.Function)
            : null;
    }

    /// <summary>Returns the response to a call from outside if its function is a handler; otherwise null.</summary>
    public Failed? RefuseCall(string function)
    {
        if (!UsesEvents || !IsHandler(function))
            return null;
        string message = context.Template.ParsedHandlers.Any(one => one.Function == function && one.IsHook)
            ? $"{function}() answers a hook, so it cannot be called. Ask that hook instead."
            : $"{function}() is a handler, which only an event can start. Publish that event instead.";
        return new Failed(FailureKind.MissingFunction, message, function);
    }

    /// <summary>Notes that the program has run.</summary>
    /// <param name="at">Unix milliseconds. A replay knows the time of a call, even if that has read no clock.</param>
    public void NoteActivity(long at = 0) =>
        _state.ActiveAt = Math.Max(_state.ActiveAt, Math.Max(at, clock.Now.ToUnixTimeMilliseconds()));

    /// <summary>Returns the depth of an event that the running code publishes.</summary>
    /// <remarks>A task can outlive the handler that has created it.</remarks>
    public int DepthOf(RuntimeMachine machine)
    {
        if (machine.Loop.HasSlept || (_state.HasSleptAfter && _state.SleptAfter == machine.HostCallsBefore))
            return 0;
        return inbox.RunningCall(machine)?.Depth ?? (_isOwn || machine.Loop.CurrentCall != 0 ? _state.Depth : 0);
    }

    /// <summary>Returns the depth of a call that the running code sends.</summary>
    /// <remarks>A schedule goes on by itself, whatever has set it.</remarks>
    public int DepthOf(RuntimeMachine machine, HostCallRequest.Send send)
    {
        double delay = send.At is { } at ? (double)at - clock.Reading.Wall : send.Delay.TotalMicroseconds;
        return send.Schedule is null && delay <= LongWait.TotalMicroseconds ? DepthOf(machine) : 0;
    }

    /// <summary>Resets the depth of the running code if it is about to block for long.</summary>
    public void NoteSleep(RuntimeMachine machine, TimeSpan duration)
    {
        if (duration > LongWait && DepthOf(machine) > 0 && !machine.Loop.TryNoteSleep())
            _state.SleptAfter = machine.HostCallsBefore;
    }

    /// <summary>Notes that the instance starts again.</summary>
    public void Restart()
    {
        _state.HasStarted = false;
        _state.ClearSleptAfter();
        Settle();
    }

    public void Save(ProgramSnapshot snapshot) =>
        snapshot.Events = UsesEvents || _state.HasStarted || _state.HasSleptAfter ? _state : null;

    /// <summary>Returns whether a running serial handler keeps a handler from starting.</summary>
    /// <remarks>One that the version no longer has may have been renamed to any of its serial handlers.</remarks>
    private bool Precedes(Call running, string handler)
    {
        Handler[] handlers = context.Template.ParsedHandlers;
        bool isGone = !handlers.Any(one => one.Function == running.Function);
        return running.Function == handler
            || (isGone && handlers.Any(one => one.Function == handler && one.Kind == HandlerKind.Serial));
    }

    private bool IsBehindSerial(NextEvent next) =>
        inbox.SerialCalls.Any(call => Precedes(call, next.Handler) && call.IdempotencyKey != next.Key);

    private bool HasOtherHandlers(EventMark? mark) =>
        mark is not null && mark.Version != context.Template.Version && mark.Handlers != context.Template.HandlersHash;

    private bool IsHandler(string function) => context.Template.ParsedHandlers.Any(one => one.Function == function);

    private static byte[] ArgumentsOf(StoredEvent stored, VerifiedImage? image)
    {
        Heap heap = HostHeap.Create();
        var reader = ValueReader.For(Naming.Default);
        using JsonDocument? json = stored.Json.IsEmpty ? null : JsonDocument.Parse(stored.Json.Memory);
        var record = new DictObject(heap, Classes.Record);
        record.Set(heap, "type", stored.Type);
        record.Set(heap, "id", stored.Id);
        record.Set(heap, "source", stored.Source);
        record.Set(heap, "subject", stored.Subject.Length > 0 ? stored.Subject : Value.None);
        record.Set(heap, "time", reader.Read(heap, stored.At.UtcDateTime));
        record.Set(heap, "data", stored.Value.IsEmpty ? ReadJson() : DataReader.ToRecords(heap, stored.Value.Memory));
        return DataWriter.ToBytes(new TupleObject(new TupleObject((Value)record), new DictObject(heap)));

        // The event can have been logged before its type was declared.
        Value ReadJson() =>
            json is not null
            && image?.Values is { } program
            && EventFit.ContractOf(program, stored.Type) is { } declared
                ? new EventJson(declared, heap).Read(json.RootElement, declared.Result)
                : reader.Read(heap, json);
    }
}

/// <summary>An event that leaves the inbox with the commit that accepts it.</summary>
/// <param name="Key">The idempotency key of its call, which is also the key of its row.</param>
/// <param name="IsNew">False if the program has accepted it before. Otherwise the commit fails without the row.</param>
internal sealed record AcceptedEvent(string Key, bool IsNew);

/// <summary>What an instance must know of its failed runs.</summary>
/// <param name="HasOpen">Whether it has any. It then does not end by itself, which would prevent a retry.</param>
/// <param name="Holder">A serial handler whose failure holds its events and timers; otherwise null.</param>
internal sealed record FailureState(bool HasOpen, string? Holder)
{
    public static FailureState None { get; } = new(HasOpen: false, Holder: null);
}

/// <summary>The first event that waits for an instance. No event that was published earlier does.</summary>
/// <param name="Handler">Empty if none was waiting at that time.</param>
/// <param name="Mark">Says from which version that handler was chosen; null if it is the instance's.</param>
internal sealed record NextEvent(
    DateTimeOffset PublishedAt,
    string Handler = "",
    string Key = "",
    EventMark? Mark = null
);
