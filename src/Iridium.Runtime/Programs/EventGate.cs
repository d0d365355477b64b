using System.Text.Json;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Programs;

/// <summary>Decides when an instance takes its next event, and when it has nothing left to do and ends.</summary>
/// <remarks>
/// An event that is turned away stays in the store, so a held instance has no queue that a retry would have to replay.
/// The numbers here only rise. It therefore does not matter that a replay accepts a call earlier than the program did.
/// </remarks>
internal sealed class EventGate(
    ProgramContext context,
    ProgramClock clock,
    OutputGate gate,
    Inbox inbox,
    EventState? restored
)
{
    private readonly bool _isOwn = EventNames.IsOwnName(context.Id.Name);
    private readonly EventState _state = restored ?? new EventState();

    /// <summary>Whether a node says which failures are closed. A copy of the program never ends by itself.</summary>
    private bool _isInformed;

    /// <summary>Whether an event has been turned away until the running code has ended its turn.</summary>
    private bool _isTurnAwaited;

    /// <summary>Whether it has kept the depth of a call from its journal.</summary>
    private bool _hasHiddenDepths;

    /// <summary>Whether the instance exists for one event, and that is done with.</summary>
    public bool IsFinished => _isInformed && _isOwn && _state.HasStarted && !IsHeld && !inbox.SerialCalls.Any();

    /// <summary>
    /// Whether the journal may have the fields of events. The previous release would not continue such a program.
    /// </summary>
    private bool UsesEvents => context.Template.OldestLevel >= Compatibility.Events;

    private bool IsHeld => _state.Failure > _state.ClosedFailures;

    /// <summary>Notes that the failures up to a number have been dismissed or retried.</summary>
    public void CloseFailures(long number)
    {
        _isInformed = true;
        Close(number);
        // The version that has brought the expiry has also begun to note the time.
        if (_state.ActiveAt == 0)
            _state.ActiveAt = clock.Now.ToUnixTimeMilliseconds();
    }

    /// <summary>Returns when an instance that stays idle expires; null if it does not.</summary>
    /// <param name="failures">How many it has had.</param>
    public DateTimeOffset? FindExpiry(long failures) =>
        _isInformed && context.Template is { ExpireAfter: > 0, Module: "" } && failures <= _state.ClosedFailures
            ? DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(_state.ActiveAt + context.Template.ExpireAfter, 0, StoredEvent.MaxTime / 1000)
            )
            : null;

    /// <summary>Returns why a new event must wait; null if it may be accepted.</summary>
    /// <param name="current">The call whose code is running, or is blocked.</param>
    public Busy? FindObstacle(Invoke call, Call? current)
    {
        if (IsHeld)
            return new Busy($"{_state.Handler}() has failed; retry or dismiss that failure") { WakesEvents = true };
        if (inbox.SerialCalls.FirstOrDefault(running => running.Function == call.Function) is { } previous)
        {
            inbox.WakeEventsAfter(previous);
            return new Busy($"{call.Function}() is still handling the previous event") { WakesEvents = true };
        }
        // If that call failed, a call that is queued behind it would run, and would prevent the retry.
        return inbox.SerialCalls.FirstOrDefault(one => !inbox.IsTask(one) || one.Key == current?.Key) is { } earlier
            ? AwaitTurn($"{earlier.Function}() is still handling an earlier event")
            : null;
    }

    /// <summary>Turns an event away until <see cref="EndTurn"/>. A crash leaves it to its next attempt.</summary>
    public Busy AwaitTurn(string reason)
    {
        _isTurnAwaited = true;
        return new Busy(reason);
    }

    /// <summary>Notes that the top-level code, a plain call or a step of the event loop has ended.</summary>
    public void EndTurn()
    {
        if (_isTurnAwaited)
            gate.WakeEvents();
        _isTurnAwaited = false;
    }

    /// <summary>Gives the top-level code the depth of the event for which it runs.</summary>
    public void StartFor(Invoke call) => _state.Depth = call.Depth;

    /// <summary>Replaces the <see cref="StoredEvent"/> in a call by the handler's argument.</summary>
    public static Invoke Bind(Invoke call)
    {
        // The conversion can change between releases, so a constant stands for the JSON by which copies are compared.
        call = call with { JsonHash = 1 };
        try
        {
            return call with { Arguments = ArgumentsOf(StoredEvent.Parser.ParseFrom(call.Arguments)) };
        }
        // Turning the event away would hold up its subject for good.
        catch (Exception unreadable)
        {
            string reason = unreadable is ProgramError error ? DataWriter.ReasonOf(error) : unreadable.Message;
            return call with { Event = call.Event! with { Refusal = $"The event cannot be read: {reason}" } };
        }
    }

    /// <summary>Adds what concerns events to a call that is about to be recorded.</summary>
    /// <param name="failures">How many the program has had.</param>
    public void Mark(Call call, Invoke invoke, long failures)
    {
        call.Depth = invoke.Depth;
        if (invoke.Event is not { } mark)
            return;
        call.Event = new EventCall
        {
            IsSerial = mark.IsSerial,
            Refusal = mark.Refusal?.AsStored() ?? "",
            // A call that is sent again takes the place of the one that has failed.
            ClosedFailures = mark.Delivery == 0 ? failures : _state.ClosedFailures,
        };
    }

    /// <summary>Returns what the journal gets for a record.</summary>
    /// <remarks>A loop can lead through a version that uses no events, so that has its depths only in memory.</remarks>
    public JournalRecord ToStored(JournalRecord record)
    {
        if (UsesEvents || record.CallAccepted is not { Depth: not 0 } call)
            return record;
        _hasHiddenDepths = true;
        return new JournalRecord { CallAccepted = new Call(call) { Depth = 0 } };
    }

    /// <summary>The same for a snapshot, which shares its calls with the running program.</summary>
    public ProgramSnapshot ToStored(ProgramSnapshot snapshot)
    {
        if (UsesEvents || !_hasHiddenDepths)
            return snapshot;
        ProgramSnapshot copy = snapshot.Clone();
        IEnumerable<Call> scheduled = copy
            .Timers.Concat(copy.Outgoing)
            .Concat(copy.CancelledTimers)
            .Select(one => one.Call);
        foreach (Call call in copy.Queue.Concat(copy.Parked).Concat(scheduled).Concat(copy.Loop?.Tasks.Values ?? []))
            call.Depth = 0;
        foreach (Operation operation in copy.Loop?.Operations ?? [])
            operation.Depth = 0;
        return copy;
    }

    public void Accept(Call call) => Close(call.Event?.ClosedFailures ?? 0);

    public void Begin(Call call)
    {
        if (call.Event is not null)
            (_state.HasStarted, _state.Depth) = (true, call.Depth);
    }

    /// <summary>Notes that a serial handler has caused the program's failure of this number.</summary>
    public void Fail(Call call, long number) => (_state.Handler, _state.Failure) = (call.Function, number);

    /// <summary>Notes that the program has run.</summary>
    /// <param name="at">Unix milliseconds. A replay knows the time of a call, even if that has read no clock.</param>
    public void NoteActivity(long at = 0) =>
        _state.ActiveAt = Math.Max(_state.ActiveAt, Math.Max(at, clock.Now.ToUnixTimeMilliseconds()));

    /// <summary>Returns the depth of an event that the running code publishes.</summary>
    /// <remarks>A task can outlive the handler that has created it.</remarks>
    public int DepthOf(RuntimeMachine machine) =>
        inbox.RunningCall(machine)?.Depth ?? (_isOwn || machine.Loop.CurrentCall != 0 ? _state.Depth : 0);

    /// <summary>The instance starts again, and its predecessor's failure holds nothing.</summary>
    public void Restart() => (_state.Failure, _state.HasStarted) = (0, false);

    public void Save(ProgramSnapshot snapshot) => snapshot.Events = UsesEvents || _state.HasStarted ? _state : null;

    private void Close(long failures) => _state.ClosedFailures = Math.Max(_state.ClosedFailures, failures);

    private static byte[] ArgumentsOf(StoredEvent stored)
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
        record.Set(
            heap,
            "data",
            stored.Value.IsEmpty ? reader.Read(heap, json) : DataReader.ToRecords(heap, stored.Value.Memory)
        );
        return DataWriter.ToBytes(new TupleObject(new TupleObject((Value)record), new DictObject(heap)));
    }
}

/// <summary>An event whose row the commit that has accepted it deletes.</summary>
/// <param name="Key">
/// The idempotency key of its call. After the store has gone back in time, another row can have the number.
/// </param>
internal sealed record AcceptedEvent(long Delivery, string Key);
