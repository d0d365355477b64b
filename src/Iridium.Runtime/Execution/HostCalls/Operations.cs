using Google.Protobuf;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Execution;

/// <summary>
/// The host calls that a program's tasks await, from their start until the event loop takes their results. An operation
/// has the number of the host call that started it, and its cause, from which its idempotency key comes. Results are
/// taken in the order in which they were recorded.
/// </summary>
/// <remarks>
/// Results arrive while the machine computes, so it must look at this table only at a
/// <see cref="Journal.TrySynchronize">synchronization point</see>.
/// </remarks>
internal sealed class Operations(
    ProgramContext context,
    Journal log,
    OutputGate gate,
    Schedule schedule,
    Causation causes
)
{
    private readonly Dictionary<long, Operation> _inFlight = [];
    private readonly Dictionary<long, Operation> _byMessage = [];
    private readonly Dictionary<string, SortedSet<long>> _messagesTo = [];
    private readonly SortedSet<(long Due, long Number)> _retries = [];
    private readonly SortedSet<(long At, long Number)> _overdue = [];
    private readonly SortedSet<long> _undecided = [];
    private readonly LinkedList<HostResult> _results = [];
    private readonly List<HostResult> _taken = [];
    private long _argumentBytes;
    private long _resultBytes;

    /// <summary>The operations that are in flight or have an unclaimed result. No record changes it.</summary>
    public int Count => _inFlight.Count + _results.Count;

    public long Bytes => _argumentBytes + _resultBytes;

    /// <summary>The oldest unclaimed result.</summary>
    public HostResult? NextResult => _results.First?.Value;

    /// <summary>Whether a host function is running, which another activation would have to call again.</summary>
    public bool IsCallingHost => _inFlight.Count > _byMessage.Count + _retries.Count;

    /// <summary>Whether a host function waits for a rate limit, or for its next attempt.</summary>
    public bool IsDelayed => _retries.Count > _undecided.Count;

    /// <summary>The oldest host function that has found no decision in its latest attempt of this activation.</summary>
    public Operation? NextUndecided => _undecided.Count == 0 ? null : _inFlight[_undecided.Min];

    /// <summary>The calls to other programs, in no order.</summary>
    public IReadOnlyCollection<Operation> PythonCalls => _byMessage.Values;

    /// <summary>When the earliest retry is due, on the monotonic clock.</summary>
    public long? NextRetry => _retries.Count == 0 ? null : _retries.Min.Due;

    /// <summary>The cancelled call to another program that is the first to be overdue.</summary>
    public Operation? NextOverdue => _overdue.Count == 0 ? null : _inFlight[_overdue.Min.Number];

    /// <summary>The operations that have no result yet, in the order of their start.</summary>
    public IEnumerable<Operation> InFlight => _inFlight.Values.OrderBy(operation => operation.Number);

    public Operation? Find(long number) => _inFlight.GetValueOrDefault(number);

    public Operation? FindByMessage(long message) => _byMessage.GetValueOrDefault(message);

    /// <summary>The lowest number of a message to that program whose result is still needed.</summary>
    public long OldestMessageTo(string program) => _messagesTo.GetValueOrDefault(program)?.Min ?? long.MaxValue;

    /// <summary>Starts a host function or a call to another program.</summary>
    /// <param name="acknowledged">The lowest number whose result a blocking call may still need.</param>
    /// <param name="operation">Has its trace, its depth and the programs that are blocked on it.</param>
    /// <returns>The reply to the machine: the operation's number, or an error.</returns>
    public HostResultData Start(
        RuntimeMachine machine,
        LoopRequest request,
        Operation operation,
        Call? running,
        long acknowledged
    )
    {
        RecordedLimits limits = machine.Limits;
        if (Count >= limits.MaxHostCalls)
            return HostResultData.LimitExceeded(
                $"the program has {limits.MaxHostCalls:N0} host calls in flight, which is its limit "
                    + $"(iridium.limits.max-host-calls-in-flight)"
            );
        if (_argumentBytes >= Schedule.MaxBytes)
            return HostResultData.LimitExceeded(
                $"the arguments of the program's host calls in flight exceed {Schedule.MaxBytes:N0} bytes"
            );
        operation.Number = machine.HostCalls + 1;
        operation.StartedAt = log.Clock.Monotonic;
        operation.Cause = Causation.ToBytes(causes.OfNextHostCall(machine));
        if (request is LoopRequest.StartCall call)
        {
            operation.Program = call.Program;
            operation.Function = call.Function;
            operation.Arguments = call.Arguments.ToByteString();
            operation.Message = schedule.NextMessageNumber();
            operation.LatestDeletion = log.Clock.LatestDeletion;
        }
        else if (request is LoopRequest.StartFunction function)
        {
            if (function.TrySerialize(limits.PayloadBytes, out byte[] arguments) is { } unsendable)
                return unsendable;
            operation.Function = function.Name;
            operation.Arguments = arguments.ToByteString();
            operation.CallKey = running is { Sender: not 0 } ? running.Key.ToString() : "";
            if (function.Signature is { } signature)
                operation.Signature = signature;
        }
        if (causes.HasKept)
            operation.Kept = causes.TakeKept(running, OutsideRequest.Of(operation));
        log.Tracker?.Requested(OutsideRequest.Of(operation));
        Add(operation);
        machine.Calls!.Effects.Add(operation.Function, operation.Program);
        log.Observer?.OperationStarted(operation);
        Emit(operation, acknowledged);
        return HostResultData.OfNumber(operation.Number);
    }

    /// <summary>Has the node look for the decision of a host function, if that is pending.</summary>
    public void Check(long number)
    {
        if (Find(number) is { IsDeferred: true, RetryDue: > 0 } operation)
            Repeat(operation);
    }

    public void NoteUndecided(long number)
    {
        if (Find(number) is { RetryDue: > 0 })
            _undecided.Add(number);
    }

    /// <summary>Repeats the host functions that an earlier activation had in flight, or pending.</summary>
    /// <param name="running">Those that are not repeated. The journal does not show that a retry has begun.</param>
    public void ResumeFunctions(IReadOnlySet<long> running)
    {
        foreach (Operation attempted in _inFlight.Values.Where(one => one.IsDeferred || running.Contains(one.Number)))
            SetRetry(attempted, 0);
        foreach (Operation operation in Functions.Where(one => !running.Contains(one.Number)))
            Emit(operation);
    }

    /// <summary>
    /// Repeats the host functions whose delay has elapsed. The journal does not record that, because a new activation
    /// repeats them anyway.
    /// </summary>
    public void RetryDue()
    {
        while (NextRetry <= log.Clock.Monotonic)
            Repeat(_inFlight[_retries.Min.Number]);
    }

    /// <summary>The host functions that are running, in the order of their start.</summary>
    public Operation[] Functions => [.. InFlight.Where(operation => operation is { Message: 0, RetryDue: 0 })];

    public static HostCallRequest.HostFunction RequestOf(Operation function) =>
        new(function.Function, function.Arguments.ToArrayWithoutCopy())
        {
            Signature = function.HasSignature ? function.Signature : null,
        };

    public void Emit(Operation operation, long acknowledged = 0, bool isRepeated = false)
    {
        if (!log.IsLive)
            return;
        if (operation.Message == 0)
        {
            Guid key = Causation.KeyOf(Causation.FromBytes(operation.Cause), operation.Checksum, operation.Kept);
            gate.Emit(
                new ProgramEffect.CallHost(operation.Number, RequestOf(operation), key, operation.TraceParent)
                {
                    IsDeferred = operation.IsDeferred,
                    MayHaveStarted = operation.MayHaveStarted,
                    CallKey = operation.CallKey,
                    Depth = operation.Depth,
                }
            );
            return;
        }
        var invoke = new Invoke(operation.Function, operation.Arguments.ToArrayWithoutCopy(), CallMode.Call)
        {
            TraceParent = operation.TraceParent is "" ? null : operation.TraceParent,
            Cause = Causation.ForCallee(Causation.FromBytes(operation.Cause), operation.Kept),
            Depth = operation.Depth,
            KeptKeys = operation.Kept?.ToByteArray(),
            Chain = operation.Chain.Count > 0 ? [.. operation.Chain] : null,
            Caller = context.IsDurable ? context.Id.Name : null,
        };
        acknowledged = Math.Min(acknowledged, OldestMessageTo(operation.Program));
        var to = new Addressee(operation.LatestDeletion, isRepeated, operation.Callee);
        gate.Emit(new ProgramEffect.Send(operation.Message, operation.Program, invoke, acknowledged, to));
    }

    /// <summary>Returns the record for the outcome of one attempt.</summary>
    public HostResult ToRecord(Operation operation, HostResultData result)
    {
        long maxBytes = context.Options.MaxUnclaimedResultBytes;
        if (_results.Count > 0 && (result.Value ?? result.Exception)?.Length + _resultBytes > maxBytes)
        {
            result = HostResultData.LimitExceeded(
                $"{operation.Function}() returned, but the program's unclaimed results exceed {maxBytes:N0} "
                    + $"bytes (iridium.limits.max-unclaimed-result-bytes)"
            );
        }
        var completed = HostResult.Of(
            operation.Number,
            operation.Checksum,
            result,
            operation.FailedAttempts,
            log.Clock
        );
        completed.At = log.Clock.Monotonic;
        return completed;
    }

    /// <summary>Applies the outcome of one attempt.</summary>
    public void Complete(HostResult result)
    {
        Operation operation = Find(result.Number)
            ?? throw log.Diverged("it does not start a host call that it had started");
        if (operation.Checksum != result.Request)
            throw log.Diverged(
                $"it calls {operation.Function}() where it had called another function or passed other arguments"
            );
        if (result.RetryDue > 0)
        {
            operation.IsDeferred = result.IsDeferred;
            operation.FailedAttempts += result.IsDeferred ? 0 : 1;
            SetRetry(operation, result.RetryDue);
            return;
        }
        Remove(operation);
        // The original is a record, which may not have been serialized yet and does not need the cause.
        AddResult(new HostResult(result) { Cause = operation.Cause });
    }

    /// <summary>Hands a result to the event loop.</summary>
    public HostResultData Take(long number, RuntimeMachine machine)
    {
        if (RemoveResult(number) is not { } result)
            return HostResultData.Cancelled;
        if (number <= machine.HostCallsBefore)
            _taken.Add(result);
        causes.BeginResult(machine, result);
        log.Observer?.HostCallCompleted(result);
        return result.ToData(Causation.FromBytes(result.Cause));
    }

    /// <summary>Whether the callee of an unclaimed result has absorbed its cancellation.</summary>
    public bool WasAbsorbed(long number) =>
        _results.FirstOrDefault(result => result.Number == number) is { HasAbsorbedCancellation: true };

    /// <summary>Cancels a call to another program, whose outcome is still awaited.</summary>
    /// <returns>The message to emit; null if the call has ended, or the previous message is still on its way.</returns>
    public ScheduledCall? Cancel(long number)
    {
        log.Tracker?.GaveUp(number);
        if (Find(number) is not { Message: > 0 } call || schedule.IsUndelivered(call.Cancellation))
            return null;
        ScheduledCall message = schedule.PostCancellation(call.Program, call.Function, call.Message);
        call.Cancellation = message.Number;
        return message;
    }

    /// <summary>Starts the time that a callee has to end, once it has accepted the cancellation of its call.</summary>
    /// <param name="message">The number of the call's message.</param>
    public void BeginGracePeriod(long message, TimeSpan length)
    {
        if (FindByMessage(message) is { OverdueAt: 0 } call)
            SetOverdue(call, log.Clock.After(length));
    }

    /// <summary>
    /// Asks the callee of an overdue call whether that is still running. Time alone must not end the wait: an outage
    /// can delay a result, and a lock that the call has acquired would be lost with it.
    /// </summary>
    /// <returns>The message to emit.</returns>
    public ScheduledCall Inquire(long number)
    {
        Operation call = Find(number) ?? throw log.Diverged("it does not make a call that it had cancelled");
        SetOverdue(call, 0);
        return schedule.PostCancellation(call.Program, call.Function, call.Message, isInquiry: true);
    }

    /// <summary>
    /// Stops waiting. A host function is told to cancel. Another program's call continues, unless it has been
    /// cancelled.
    /// </summary>
    /// <param name="undoneTo">The latest host call that an undo of the running step would keep.</param>
    public void Abandon(long number, long undoneTo)
    {
        log.Tracker?.GaveUp(number);
        HostResult? result = RemoveResult(number);
        log.Observer?.HostCallCompleted(result ?? HostResult.Of(number, 0, HostResultData.Cancelled, 0, log.Clock));
        if (number <= undoneTo)
            _taken.Add(result ?? HostResult.Of(number, 0, HostResultData.Cancelled, 0, log.Clock));
        if (Find(number) is not { } operation)
            return;
        Remove(operation);
        if (operation is { Message: not 0, Cancellation: 0 })
            schedule.Keep(OutsideRequest.Of(operation), operation.LatestDeletion);
        if (log.IsLive)
            gate.Emit(
                operation.Message != 0
                    ? new ProgramEffect.Abandon(operation.Message, IsWithdrawn: operation.Cancellation != 0)
                    : new ProgramEffect.CancelHostCall(number)
            );
    }

    /// <summary>The running step can no longer be undone.</summary>
    public void Confirm() => _taken.Clear();

    /// <summary>Abandons what an undone step has started, and offers the results that it has taken again.</summary>
    /// <param name="undoneTo">The latest host call that is kept; 0 to abandon everything.</param>
    public void Undo(long undoneTo)
    {
        for (int index = _taken.Count - 1; index >= 0; index--)
            AddResult(Causation.OfferAgain(_taken[index]), isFirst: true);
        _taken.Clear();
        long[] numbers = [.. _inFlight.Keys, .. _results.Select(result => result.Number)];
        foreach (long number in numbers.Where(number => number > undoneTo).Order())
            Abandon(number, 0);
    }

    public void Restore(LoopState saved)
    {
        foreach (Operation operation in saved.Operations)
            Add(operation);
        foreach (HostResult result in saved.Results)
            AddResult(result);
        _taken.AddRange(saved.Taken);
    }

    public void Save(ProgramSnapshot snapshot)
    {
        if (Count + _taken.Count == 0)
            return;
        LoopState state = snapshot.Loop ??= new LoopState();
        state.Operations.AddRange(InFlight);
        state.Results.AddRange(_results);
        state.Taken.AddRange(_taken);
    }

    private void Add(Operation operation)
    {
        _inFlight.Add(operation.Number, operation);
        _argumentBytes += operation.Arguments.Length;
        if (operation.RetryDue > 0)
            _retries.Add((operation.RetryDue, operation.Number));
        if (operation.Message == 0)
            return;
        SetOverdue(operation, operation.OverdueAt);
        _byMessage.Add(operation.Message, operation);
        if (!_messagesTo.TryGetValue(operation.Program, out SortedSet<long>? messages))
            _messagesTo.Add(operation.Program, messages = []);
        messages.Add(operation.Message);
    }

    private void Remove(Operation operation)
    {
        _inFlight.Remove(operation.Number);
        if (operation.IsDeferred && log.IsLive)
            gate.Settle(operation.Number);
        _argumentBytes -= operation.Arguments.Length;
        SetRetry(operation, 0);
        if (!_byMessage.Remove(operation.Message))
            return;
        SetOverdue(operation, 0);
        SortedSet<long> messages = _messagesTo[operation.Program];
        bool wasKnown = messages.Remove(operation.Message);
        if (wasKnown && messages.Count == 0)
            _messagesTo.Remove(operation.Program);
    }

    private void Repeat(Operation operation)
    {
        SetRetry(operation, 0);
        Emit(operation);
    }

    private void SetRetry(Operation operation, long due)
    {
        _retries.Remove((operation.RetryDue, operation.Number));
        _undecided.Remove(operation.Number);
        operation.RetryDue = due;
        if (due > 0)
            _retries.Add((due, operation.Number));
    }

    private void SetOverdue(Operation call, long at)
    {
        _overdue.Remove((call.OverdueAt, call.Number));
        call.OverdueAt = at;
        if (at > 0)
            _overdue.Add((at, call.Number));
    }

    private void AddResult(HostResult result, bool isFirst = false)
    {
        if (isFirst)
            _results.AddFirst(result);
        else
            _results.AddLast(result);
        _resultBytes += result.Value.Length;
    }

    /// <remarks>It is nearly always the first.</remarks>
    private HostResult? RemoveResult(long number)
    {
        if (_inFlight.ContainsKey(number))
            return null;
        for (LinkedListNode<HostResult>? node = _results.First; node is not null; node = node.Next)
        {
            if (node.Value.Number != number)
                continue;
            _results.Remove(node);
            _resultBytes -= node.Value.Value.Length;
            return node.Value;
        }
        return null;
    }
}
