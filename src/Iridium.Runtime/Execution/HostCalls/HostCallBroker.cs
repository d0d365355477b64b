using Google.Protobuf;
using Google.Protobuf.Collections;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Restores;
using Iridium.Runtime.Runs;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Serves the host call that a Python program is blocked on. Requests that concern only the program itself complete
/// here; the others become effects, and their results journal records.
/// </summary>
internal sealed class HostCallBroker(
    ProgramContext context,
    Journal log,
    OutputGate gate,
    Inbox inbox,
    ProgramSnapshot snapshot
)
{
    /// <summary>
    /// How long <c>send()</c> waits for the recipient to accept the call before it continues and leaves delivery to the
    /// runtime.
    /// </summary>
    private static readonly TimeSpan DeliveryWait = TimeSpan.FromSeconds(1);

    /// <summary>The message of a cancellation that came before the host call left the program.</summary>
    public const string Unsent = "unsent";

    private readonly ProgramId _id = context.Id;
    private readonly List<ScheduledCall> _cancelledTimers = [.. snapshot.CancelledTimers];

    /// <summary>The host calls whose attempt in flight may have missed their decision.</summary>
    private HashSet<long>? _decidedInFlight;

    /// <summary>
    /// Whether the blocking call's latest attempt has found no decision. It is not stored, because the decision can
    /// come while the program is paused, and each activation looks for it again.
    /// </summary>
    private bool _isUndecided;

    public static HostResultData Skipped { get; } =
        HostResultData.Error("HostError", "the call was skipped by an operator");

    public Schedule Schedule { get; } = new(snapshot, log.Clock);

    public Causation Causation { get; } = new(context.Id.Name, snapshot.Identity.Secret.Memory, snapshot.Causation);

    public ProgramTimers Timers => field ??= new(_id, log.Clock, Schedule, inbox, log, Events);

    public CallChains Chains { get; } = new(context, log, inbox, snapshot);

    /// <summary>The host calls that tasks await.</summary>
    public Operations Operations => field ??= new Operations(context, log, gate, Schedule, Causation);

    /// <summary>The host call that has started and not completed.</summary>
    public PendingHostCall? Pending { get; private set; } = snapshot.Pending;

    /// <summary>The request of the latest host call that has blocked the program.</summary>
    public HostCallRequest? Request { get; private set; }

    public EventGate Events { get; } = new(context, log.Clock, gate, inbox, snapshot.Events);

    public Ending Ending { get; } = new(log.Clock, snapshot);

    /// <summary>The timer that fires next, unless the program is ending.</summary>
    public ScheduledCall? NextTimer => Schedule.NextTimer is { } timer && Ending.Allows(timer) ? timer : null;

    /// <summary>The host calls that <see cref="Resume"/> does not repeat, because their outcomes will arrive.</summary>
    public HashSet<long> Running => field ??= [];

    /// <summary>Whether the next host function raises an exception instead of being called.</summary>
    public bool SkipsHostCall { get; set; }

    /// <summary>Whether the blocked code waits only for time or for <see cref="Operations"/>.</summary>
    public bool IsSleeping => Pending is { Deadline: > 0, Message: 0 } or { AwaitsOperation: true };

    /// <summary>Whether the blocked code sleeps, waits in the event loop, or waits for a decision.</summary>
    /// <remarks>Any other call only takes time, as computing does, also between attempts or at a rate limit.</remarks>
    public bool IsWaiting => Request is HostCallRequest.Sleep or LoopRequest.Wait || IsUndecided;

    /// <summary>Whether a host call has no result, and needs no decision to get one. An ending waits for it.</summary>
    public bool AwaitsHost => IsCallingHost || Operations.IsCallingHost || IsDelayed;

    private bool IsUndecided => _isUndecided && Pending is { Deferred: > 0, Deadline: > 0 };

    /// <summary>Whether a host function waits for a rate limit, or for its next attempt.</summary>
    private bool IsDelayed =>
        Operations.IsDelayed
        || (Pending is { Deadline: > 0 } and ({ Deferred: > 0 } or { FailedAttempts: > 0 }) && !IsUndecided);

    /// <summary>Whether a host function, or an operation on another program, is in flight.</summary>
    public bool IsCallingHost => Pending is { Deadline: 0, Message: 0, AwaitsOperation: false };

    /// <summary>The lowest number whose result the program may still need.</summary>
    private long Acknowledged => Request is HostCallRequest.Call ? Pending!.Message : Schedule.Messages + 1;

    public long? Deadline => Pending is { Deadline: > 0 } && !IsWaitingForRoom ? Pending.Deadline : null;

    private bool IsFull => Schedule.Bytes + inbox.OwnBytes >= Schedule.MaxBytes;

    private bool IsWaitingForRoom =>
        Request is HostCallRequest.Send && IsFull && Schedule.IsUndelivered(Pending!.Message);

    /// <summary>Starts the machine's request.</summary>
    /// <returns>False if a replay must first apply more records.</returns>
    public bool TryStart(RuntimeMachine machine, HostCallRequest request)
    {
        if (context.IsAsk && EventGate.RefuseInHook(request, hasOperations: Operations.Count > 0) is { } refusal)
        {
            machine.Calls!.CompleteHostCall(refusal);
            return true;
        }
        bool seesRecords =
            request
            is HostCallRequest.Sleep
                or HostCallRequest.Send
                or HostCallRequest.CancelTimer
                or HostCallRequest.ListTimers
                or HostCallRequest.End
                or HostCallRequest.Call
                or (LoopRequest and not (LoopRequest.ReadLimit or LoopRequest.Checkpoint));
        TimeSpan? use = Events.FindUse(request);
        if ((seesRecords || use is not null) && !log.TrySynchronize())
            return false;
        if (use is { } duration)
            Events.Keep(duration);
        if (request is HostCallRequest.Sleep { Duration: var length })
            Events.NoteSleep(machine, length);
        HostResultData? result = request switch
        {
            not LoopRequest.Abandon when machine.Step == LoopStep.Drop => HostResultData.Cancelled,
            HostCallRequest.Invalid invalid => invalid.Error,
            HostCallRequest.Me or HostCallRequest.Info or HostCallRequest.ListTimers => ResultWithoutEffect(request),
            HostCallRequest.Sleep sleep => Block(machine, sleep, new() { Deadline = log.Clock.After(sleep.Duration) }),
            HostCallRequest.Send send => Send(machine, send),
            HostCallRequest.CancelTimer cancel => Timers.Cancel(
                cancel,
                inbox.RunningCall(machine) is { } by ? $"{by.Function}()" : "Its instance",
                machine.IsInPlainCall ? inbox.First : null,
                context.IsService && cancel.Number <= machine.HostCallsBefore ? _cancelledTimers : null
            ),
            HostCallRequest.Call call => Call(machine, call),
            LoopRequest ofLoop => Serve(machine, ofLoop),
            HostCallRequest.Watch { Program: null } when !context.IsService => NotCallable("watch"),
            HostCallRequest.Link { Program: null } when !context.IsService => NotCallable("link"),
            HostCallRequest.End end when context.IsService && end.Program == _id.Name => EndSelf(machine, end),
            _ => Block(machine, request, new PendingHostCall()),
        };
        if (IsCallingHost || request is LoopRequest.StartFunction)
            Ending.NoteRequest();
        if (result is not null)
            machine.Calls!.CompleteHostCall(result);
        return true;
    }

    /// <summary>Returns the result of a request that only describes the program; null for any other.</summary>
    public HostResultData? ResultWithoutEffect(HostCallRequest request) =>
        request switch
        {
            HostCallRequest.Me => _id.Node is null ? HostResultData.OfProgram(_id.Name) : NotCallable("me"),
            HostCallRequest.ListTimers => ProgramTimers.List(Schedule.Timers, _id, log.Clock),
            HostCallRequest.Info => HostResults.OfInfo(
                log.Tenant,
                context.Template.Deployment,
                _id.Key,
                context.Template.Version
            ),
            _ => null,
        };

    /// <summary>Tells the tracker about the requests that are in flight.</summary>
    /// <param name="includesMessages">Whether the undelivered messages are among them.</param>
    public void TrackInFlight(RuntimeMachine machine, bool includesMessages)
    {
        foreach (Operation operation in Operations.InFlight)
            log.Tracker!.Requested(OutsideRequest.Of(operation));
        TrackPending(machine);
        foreach (ScheduledCall message in Schedule.Outgoing.Where(one => includesMessages && one.Call.Cancels == 0))
            log.Tracker!.Requested(OutsideRequest.Of(message));
    }

    /// <summary>Emits the effects that were in flight when the previous activation ended.</summary>
    public void Resume(RuntimeMachine? machine)
    {
        if (Pending is not null)
            Request = machine!.Calls!.ReadHostCall(machine.Limits.PayloadBytes);
        // A pending call may have been decided, or may have lost its row in an import or a restore.
        bool isRunning = Pending is not null && Running.Contains(machine!.HostCalls + 1);
        if (Pending is { Deferred: > 0 } || isRunning)
            Pending!.Deadline = 0;
        // The worker that the program has left may have been told of a decision.
        _decidedInFlight = Running.Count > 0 ? [.. Running] : null;
        // Messages must leave in the order of their numbers.
        List<(long Number, Action Emit)> effects = [];
        foreach (ScheduledCall message in Schedule.Outgoing)
            effects.Add((message.Number, () => Transmit(message, isRepeated: true)));
        foreach (Operation call in Operations.PythonCalls)
            effects.Add((call.Message, () => Operations.Emit(call, Acknowledged, isRepeated: true)));
        long blocking = Request is HostCallRequest.Call ? Pending!.Message : long.MaxValue;
        if (Pending is not null && !isRunning)
            effects.Add((blocking, () => EmitPending(machine!, isRepeated: true)));
        foreach ((_, Action emit) in effects.OrderBy(effect => effect.Number))
            emit();
        Operations.ResumeFunctions(Running);
    }

    /// <summary>
    /// Returns the result of the pending call if time, a delivery, a result or a cancellation has decided it, and
    /// starts the retries that are due.
    /// </summary>
    public HostResultData? Poll(RuntimeMachine? machine)
    {
        if (machine is null)
            return null;
        Operations.RetryDue();
        if (Pending is null)
            return null;
        if (!Pending.IsCancelling && IsCancelled(machine, AwaitsHost))
        {
            if (IsUndecided && Request is HostCallRequest.HostFunction undecided)
                inbox.RunningCall(machine)!.Undecided = undecided.Name;
            if (Request is not HostCallRequest.Call)
                return HostResultData.Cancelled;
            log.RecordTime();
            log.Record(new JournalRecord { BlockingCallCancelled = true });
            CancelBlockingCall(machine);
        }
        if (Pending.AwaitsOperation && Operations.NextResult is { } result)
            return HostResultData.OfNumber(result.Number);
        if (Request is HostCallRequest.Send && !Schedule.IsUndelivered(Pending!.Message))
            return HostResultData.None;
        if (!(Deadline <= log.Clock.Monotonic))
            return null;
        if (Pending.FailedAttempts > 0 || Pending.Deferred > 0)
        {
            Pending.Deadline = 0;
            EmitPending(machine);
            return null;
        }
        if (Pending.IsCancelling)
            return HostResultData.Cancelled;
        return Request is HostCallRequest.Call call
            ? HostResultData.Error(
                "TimeoutError",
                $"{call.Program} did not return from {call.Function}() within {machine.CallTimeout / 1000.0} s; "
                    + $"the call continues"
            )
            : HostResultData.None;
    }

    /// <summary>Returns whether an attempt of this host function is in flight.</summary>
    private bool IsAttempting(RuntimeMachine? machine, long number) =>
        (IsCallingHost && number == machine!.HostCalls + 1) || Operations.Find(number) is { Message: 0, RetryDue: 0 };

    /// <summary>Has the node look for the decision of a pending call. Any other number is ignored.</summary>
    public void Check(RuntimeMachine? machine, long number)
    {
        if (IsAttempting(machine, number))
        {
            (_decidedInFlight ??= []).Add(number);
        }
        else if (Pending is { Deferred: > 0 } && Pending.Deferred == number)
        {
            Pending.Deadline = 0;
            EmitPending(machine!);
        }
        else
        {
            Operations.Check(number);
        }
    }

    /// <summary>Follows up on the outcome of an attempt, after it has been applied or ignored.</summary>
    /// <param name="isApplied">Whether the program still waited for it.</param>
    public void EndAttempt(RuntimeMachine? machine, long number, HostResultData result, bool isApplied)
    {
        bool continues =
            (Pending is not null && number == machine!.HostCalls + 1) || Operations.Find(number) is not null;
        if (isApplied && Pending?.Deferred == number)
            _isUndecided = result.IsUndecided;
        if (isApplied && result.IsUndecided)
            Operations.NoteUndecided(number);
        if (result.HasRows && !continues)
            gate.Settle(number, isAnswered: isApplied);
        if (_decidedInFlight?.Remove(number) == true)
            Check(machine, number);
    }

    /// <summary>
    /// Keeps an ending from cutting a host call short. While it drains, only a delay stops its time, or a task that
    /// makes one request after another would never be cancelled.
    /// </summary>
    public void HoldEnding() => Ending.Hold(Ending.IsCancelling || Ending.IsDeadlineInDoubt ? AwaitsHost : IsDelayed);

    /// <summary>Cancels an approval or a callback that a cancelled task of an ending program waits for.</summary>
    public void CancelUndecided(Operation undecided)
    {
        inbox.FindTask(undecided.Owner)?.Undecided = undecided.Function;
        HostResult cancelled = Operations.ToRecord(undecided, HostResultData.Cancelled);
        log.Record(new JournalRecord { OperationCompleted = cancelled });
        Operations.Complete(cancelled);
    }

    /// <summary>
    /// Passes a cancellation on to the call that the program is blocked on, and keeps waiting for it.
    /// </summary>
    public void CancelBlockingCall(RuntimeMachine? machine)
    {
        if (Pending is null || RequestOf(machine!) is not HostCallRequest.Call call)
            throw log.Diverged("it does not make a call that it had cancelled");
        Pending.IsCancelling = true;
        Emit(Schedule.PostCancellation(call.Program, call.Function, Pending.Message));
    }

    /// <summary>Tells a callee which programs are now blocked on its call, or sends it a probe.</summary>
    public void AnnounceWait(RuntimeMachine? machine, LateWait wait)
    {
        if (Operations.FindByMessage(wait.Message) is { } awaited)
            Announce(awaited.Program, awaited.Function, awaited.Chain);
        else if (Pending?.Message == wait.Message && RequestOf(machine!) is HostCallRequest.Call blocking)
            Announce(blocking.Program, blocking.Function, Pending.Chain);
        else
            throw log.Diverged("it does not make a call that another program had waited for");

        void Announce(string program, string function, RepeatedField<string> known)
        {
            if (wait.Probe == 0)
                RestoreMerge.Replace(known, wait.Chain);
            var notice = new Call
            {
                Function = function,
                Mode = (int)CallMode.OneWay,
                Cancels = wait.Message,
                Chain = { wait.Chain },
                Probe = wait.Probe,
            };
            Transmit(Schedule.Post(program, notice));
        }
    }

    /// <inheritdoc cref="Operations.Inquire"/>
    public void Inquire(long number) => Emit(Operations.Inquire(number));

    public void NoteDelivered(RuntimeMachine machine, long message)
    {
        if (Schedule.FindUndelivered(message)?.Call is { Cancels: not 0, Chain.Count: 0 } cancellation)
            Operations.BeginGracePeriod(cancellation.Cancels, TimeSpan.FromMilliseconds(machine.CallTimeout));
        Schedule.Delivered(message);
    }

    /// <summary>The program that the blocked code has called.</summary>
    public string Callee => ((HostCallRequest.Call)Request!).Program;

    public bool IsWaitingForReply(long message) => Request is HostCallRequest.Call && Pending!.Message == message;

    /// <summary>Returns whether the program waits for the result of a call, and does not know this about it.</summary>
    public bool IsNews(Acceptance accepted) =>
        IsWaitingForReply(accepted.Message)
            ? Pending!.Callee == 0
            : Operations.FindByMessage(accepted.Message) is { } awaited
                && (awaited.Callee == 0 || (accepted.WakesCaller && !awaited.WakesCaller));

    public void NoteCallee(Acceptance accepted)
    {
        if (Operations.FindByMessage(accepted.Message) is { } awaited)
            (awaited.Callee, awaited.WakesCaller) = (accepted.Callee, accepted.WakesCaller);
        else if (Pending?.Message == accepted.Message)
            Pending.Callee = accepted.Callee;
    }

    public void NoteAddressed(long latestDeletion)
    {
        if (Pending is null)
            throw log.Diverged("it does not start or end a program where it had");
        Pending.LatestDeletion = latestDeletion;
    }

    public HostResult ToRecord(RuntimeMachine machine, HostResultData result) =>
        HostResult.Of(machine.HostCalls + 1, machine.Calls!.HashHostCall(), result, Pending!.FailedAttempts, log.Clock);

    public void Complete(RuntimeMachine? machine, HostResult result)
    {
        if (Pending is null || result.Number != machine!.HostCalls + 1)
            throw log.Diverged("it does not make a host call that it had made");
        if (result.Request != machine.Calls!.HashHostCall())
            throw log.Diverged(
                $"it calls {machine.Python.PendingCall![0].String}() where it had called "
                    + $"another function or passed other arguments"
            );
        if (result.RetryDue > 0)
        {
            // A restore gives the call a new number, under which it has now asked again.
            if (Pending.Deferred > 0 && Pending.Deferred != result.Number && log.IsLive)
                gate.Settle(Pending.Deferred);
            Pending = new PendingHostCall
            {
                Deadline = result.RetryDue,
                FailedAttempts = Pending.FailedAttempts + (result.IsDeferred ? 0 : 1),
                Deferred = result.IsDeferred ? result.Number : 0,
                NumbersUsed = Pending.NumbersUsed,
                Cause = Pending.Cause,
                Kept = Pending.Kept,
                MayHaveStarted = Pending.MayHaveStarted,
            };
            return;
        }
        bool isCancelled = result.IsCancelled;
        // If the callee had already finished, the cancellation stays pending for the next request that blocks.
        bool isOwnCancellation = Pending.Message == 0 || Pending.IsCancelling || result.Message == Unsent;
        bool hasDeliveredCancellation = isCancelled || result.HasAbsorbedCancellation;
        if (hasDeliveredCancellation && isOwnCancellation && inbox.RunningCall(machine) is { } cancelled)
        {
            inbox.ClearCancellation(cancelled);
            cancelled.Interruption = Ending.IsCancelling ? Interruption.ByEnding : Interruption.ByCaller;
        }
        if (isCancelled && log.IsLive && Request is HostCallRequest.HostFunction)
            gate.Emit(new ProgramEffect.CancelHostCall(result.Number));
        bool hasTimedOut = result is { Type: "TimeoutError", Value.IsEmpty: true };
        if (hasTimedOut)
            log.Tracker?.GaveUp(result.Number);
        bool mayBeUndelivered = hasTimedOut && Pending is { Message: not 0, IsCancelling: false };
        if (mayBeUndelivered && RequestOf(machine) is HostCallRequest.Call)
            Schedule.Keep(OutsideRequestOf(machine)!, Pending.LatestDeletion);
        Guid failedStep = result.Type.Length > 0 ? CauseOfPending(machine) : Guid.Empty;
        long numbersUsed = Pending.NumbersUsed;
        Cancel();
        log.Observer?.HostCallCompleted(result);
        log.Step([], machine.Fuel);
        machine.EndWait(context.Template.ProgramKind);
        machine.Calls.CompleteHostCall(result.ToData(failedStep));
        machine.Calls.Host.Count += numbersUsed;
    }

    /// <summary>The highest number that a host call, a timer or a deferred request has had.</summary>
    public long LatestNumber(RuntimeMachine machine) =>
        machine.HostCalls + (Pending is null ? 0 : 1 + Pending.NumbersUsed);

    /// <summary>
    /// Notes the numbers that an upgrade has used. The call that a one-shot program is blocked on keeps its own,
    /// because its idempotency key and its approval depend on that.
    /// </summary>
    /// <returns>The machine's new count of host calls.</returns>
    public long UseNumbersUpTo(long latest, RuntimeMachine machine)
    {
        if (Pending is null)
            return latest;
        Pending.NumbersUsed = latest - (machine.HostCalls + 1);
        return machine.HostCalls;
    }

    /// <summary>Clears the pending call, because it has completed or the code that made it was dropped.</summary>
    public void Cancel()
    {
        if (log.IsLive && Request is HostCallRequest.Call)
            gate.Emit(new ProgramEffect.Abandon(Pending!.Message, IsWithdrawn: Pending.IsCancelling));
        if (Pending is { Deferred: > 0 } && log.IsLive)
            gate.Settle(Pending.Deferred);
        Pending = null;
        Request = null;
    }

    /// <summary>Removes a timer that is due, and sets a schedule's timer again.</summary>
    private ScheduledCall TakeDue(long number)
    {
        ScheduledCall timer = Schedule.RemoveTimer(number)
            ?? throw log.Diverged("it does not set a timer that had fired");
        Timers.Repeat(timer);
        if (log.IsLive)
            log.Observer?.TimerFired(TimeSpan.FromMicroseconds(log.Clock.Monotonic - timer.Due));
        return timer;
    }

    public void Skip(long number)
    {
        ScheduledCall timer = TakeDue(number);
        Timers.Skip(timer, isVoid: Ending.Precedes(timer.Call, timer.Number, timer.Due));
    }

    public void Fire(long number, RuntimeMachine? machine)
    {
        ScheduledCall timer = TakeDue(number);
        if (timer.Call.Sender == 0)
            timer.Call.Cause = Causation.ToBytes(Causation.OfTimer(timer));
        // The event loop's timers and these take turns in the order of their times.
        if (timer.Call.Sender == 0 && timer.Program.Length == 0)
            timer.Call.Due = timer.Due;
        if (timer.Program.Length == 0)
        {
            inbox.Enqueue(timer.Call);
            return;
        }
        if (machine is { IsRunning: true } && timer.SetBy > machine.HostCallsBefore)
            machine.Calls!.Effects.Add(timer.Call.Function, timer.Program);
        Emit(Schedule.Post(timer.Program, timer.Call));
    }

    /// <summary>
    /// Takes back the timers and operations of a call or step that was undone. What has left the program cannot be
    /// taken back.
    /// </summary>
    public void Undo(RuntimeMachine machine)
    {
        Operations.Undo(machine.HostCallsBefore);
        Timers.Undo(machine.HostCallsBefore, _cancelledTimers);
        Ending.Undo();
        Confirm();
    }

    /// <summary>The running call or step can no longer be undone.</summary>
    public void Confirm()
    {
        Operations.Confirm();
        _cancelledTimers.Clear();
        Ending.Confirm();
    }

    public void Save(ProgramSnapshot snapshot)
    {
        Schedule.Save(snapshot);
        Operations.Save(snapshot);
        Causation.Save(snapshot);
        Chains.Save(snapshot);
        Ending.Save(snapshot);
        Events.Save(snapshot);
        snapshot.Pending = Pending;
        snapshot.CancelledTimers.AddRange(_cancelledTimers);
    }

    public string? TraceParentOf(RuntimeMachine machine) =>
        inbox.RunningCall(machine) is { } call ? log.Observer?.TraceParentOf(call) : null;

    /// <summary>
    /// Whether the blocked code is that of a cancelled call. A task that the call has created is not interrupted in its
    /// place.
    /// </summary>
    /// <param name="awaitsHost">Whether it may be waiting for a host call that an ending must not cut short.</param>
    private bool IsCancelled(RuntimeMachine machine, bool awaitsHost)
    {
        bool isInterruptible =
            Request
            is HostCallRequest.HostFunction
                or HostCallRequest.Call
                or HostCallRequest.Sleep
                or LoopRequest.Wait;
        if (!isInterruptible || inbox.RunningCall(machine) is not { } call)
            return false;
        bool isRequested = inbox.IsCancellationRequested(call) || (!awaitsHost && IsCancelledByEnding(machine, call));
        return isRequested && (machine.Loop.CurrentCall == 0 || machine.Loop.IsInTaskOfCall);
    }

    /// <summary>Each call is cancelled once, so that its <c>finally</c> blocks can make requests.</summary>
    private bool IsCancelledByEnding(RuntimeMachine machine, Call call) =>
        call.Interruption != Interruption.ByEnding
        && (machine.IsInPlainCall ? Ending.IsCancelling : Ending.Phase == EndingPhase.Cancelling);

    /// <remarks>A replay has not read the request of a machine that was restored while it was blocked.</remarks>
    private HostCallRequest RequestOf(RuntimeMachine machine) => Request ?? machine.Calls!.ReadHostCall(int.MaxValue);

    private HostResultData? Serve(RuntimeMachine machine, LoopRequest request)
    {
        switch (request)
        {
            case LoopRequest.StartCall call:
                (long Call, bool IsMain) waiter = machine.Loop.FindWaiter();
                return Validate(call.Program, call.Function)
                    ?? (waiter.IsMain ? FindSelfCall(call.Program) : null)
                    ?? Start(Chains.OfAwaitedCall(machine, waiter));
            case LoopRequest.StartFunction:
                return Start(chain: []);
            case LoopRequest.Cancel cancel:
                if (Operations.Cancel(cancel.Number) is { } cancellation)
                    Emit(cancellation);
                break;
            case LoopRequest.WasAbsorbed asked:
                return HostResultData.OfObject(Operations.WasAbsorbed(asked.Number));
            case LoopRequest.Wait when Operations.NextResult is { } result:
                return HostResultData.OfNumber(result.Number);
            case LoopRequest.Wait { Timeout: null } when Operations.Count == 0:
                return HostResultData.Error(
                    "RuntimeError",
                    "deadlock: every task is waiting, and nothing can wake one"
                );
            case LoopRequest.Wait wait when wait.Timeout != TimeSpan.Zero:
                long deadline = wait.Timeout is { } timeout ? log.Clock.After(timeout) : 0;
                return Block(machine, wait, new PendingHostCall { AwaitsOperation = true, Deadline = deadline });
            case LoopRequest.Take take:
                HostResultData taken = Operations.Take(take.Number, machine);
                log.Step(BitConverter.GetBytes(take.Number), machine.Fuel);
                machine.EndWait(context.Template.ProgramKind);
                return taken;
            case LoopRequest.ReadLimit read:
                return HostResultData.OfNumber(read.IsOfTasks ? machine.Limits.MaxTasks : machine.Limits.MaxTimers);
            case LoopRequest.Abandon abandon:
                Operations.Abandon(abandon.Number, machine.HostCallsBefore);
                break;
            case LoopRequest.Checkpoint:
                machine.Checkpoint();
                Confirm();
                break;
        }
        return HostResultData.None;

        HostResultData Start(string[] chain)
        {
            var operation = new Operation
            {
                TraceParent = TraceParentOf(machine) ?? "",
                Depth = Events.DepthOf(machine),
                Owner = machine.Loop.CurrentCall,
            };
            operation.Chain.AddRange(chain);
            return Operations.Start(machine, request, operation, inbox.RunningCall(machine), Acknowledged);
        }
    }

    private static HostResultData NotCallable(string function) =>
        HostResultData.Error(
            "HostError",
            $"{function}() needs a service: the functions of a one-shot program cannot be called"
        );

    private HostResultData? Validate(string? program, string function)
    {
        try
        {
            if (program is not null)
                ProgramId.Parse(_id.Tenant, program);
            Names.ValidateNonEmpty(function, null!, "function's name");
            return null;
        }
        catch (ArgumentException invalid)
        {
            return HostResultData.Error("ValueError", invalid.Message);
        }
    }

    private HostResultData EndSelf(RuntimeMachine machine, HostCallRequest.End end)
    {
        Call? running = inbox.RunningCall(machine);
        string by = (running?.Function ?? machine.Function) is [_, ..] function
            ? $"{function}()"
            : "its top-level code";
        Ending.Begin(machine, end.FreesName, running?.Event?.PublishedAt ?? Events.UnsettledAt, by);
        return HostResultData.None;
    }

    private HostResultData? Send(RuntimeMachine machine, HostCallRequest.Send send)
    {
        if (Validate(send.Program, send.Function) is { } invalid)
            return invalid;
        bool isOwn = send.Program is null || (send.Program == _id.Name && _id.Node is null);
        if (isOwn && !context.IsService)
            return NotCallable(send.Schedule is null ? "send" : "schedule");
        var call = new Call
        {
            Function = send.Function,
            Arguments = send.Arguments.ToByteString(),
            Mode = (int)CallMode.OneWay,
            TraceParent = TraceParentOf(machine) ?? "",
            Depth = Events.DepthOf(machine, send),
            HandlerRun = inbox.RunningCall(machine) is { Event: not null } handler ? ProgramRun.KeyOf(handler) : 0,
        };
        // A timer gets another cause when it fires.
        if (!isOwn)
            call.Cause = Causation.ToBytes(Causation.OfNextHostCall(machine));
        if (isOwn || send.ReturnsTimer)
        {
            if (IsFull)
                return HostResultData.LimitExceeded(
                    $"the program's timers and undelivered calls exceed {Schedule.MaxBytes:N0} bytes"
                );
            if (!isOwn && send is { Delay.Ticks: 0, At: null, Schedule: null })
            {
                // As a timer, it could be overtaken by the program's next call to the same recipient.
                machine.Calls!.Effects.Add(send.Function, send.Program!);
                Emit(Schedule.Post(send.Program!, call));
                return HostResultData.OfTimer(_id.ToString(), machine.HostCalls + 1);
            }
            ScheduledCall timer = ProgramTimers.Create(machine.HostCalls + 1, isOwn ? "" : send.Program!, call, send);
            return SetTimer(machine, timer, send);
        }
        machine.Calls!.Effects.Add(send.Function, send.Program!);
        // Waiting for the recipient keeps causal order and slows a fast sender. Behind a recipient that is already
        // late, it would only stall.
        bool waits = Schedule.Outgoing.Count == 0 || IsFull;
        ScheduledCall message = Schedule.Post(send.Program!, call);
        Emit(message);
        if (!waits)
            return HostResultData.None;
        return Block(machine, send, new() { Deadline = log.Clock.After(DeliveryWait), Message = message.Number });
    }

    private HostResultData SetTimer(RuntimeMachine machine, ScheduledCall timer, HostCallRequest.Send send)
    {
        ScheduledCall? replaced = Schedule.FindSchedule(timer.Recurrence);
        if (replaced is null && Schedule.TimerCount >= machine.Limits.MaxTimers)
            return HostResultData.LimitExceeded(
                $"the program has {machine.Limits.MaxTimers:N0} timers, which is its limit (iridium.limits.max-timers)"
            );
        timer.Recurrence?.IsTopLevel = context.IsService && machine.Function is null;
        HostResultData result = Timers.Set(timer, send);
        bool isFirstChange = replaced?.SetBy <= machine.HostCallsBefore && result.Value is not null;
        if (context.IsService && isFirstChange)
            _cancelledTimers.Add(replaced!);
        return result;
    }

    private HostResultData? Call(RuntimeMachine machine, HostCallRequest.Call call)
    {
        if ((Validate(call.Program, call.Function) ?? FindSelfCall(call.Program)) is { } invalid)
            return invalid;
        var pending = new PendingHostCall
        {
            Deadline = log.Clock.After(TimeSpan.FromMilliseconds(machine.CallTimeout)),
            Message = Schedule.NextMessageNumber(),
            LatestDeletion = log.Clock.LatestDeletion,
        };
        return Block(machine, call, pending);
    }

    /// <summary>The one deadlock that a program which is about to block can tell without asking another.</summary>
    private HostResultData? FindSelfCall(string callee) =>
        context.IsService && callee == _id.Name
            ? HostResultData.Error("RuntimeError", CallChains.Describe([callee]))
            : null;

    private HostResultData? Block(RuntimeMachine machine, HostCallRequest request, PendingHostCall pending)
    {
        Invariant.Require(Pending is null, "A program is blocked on at most one request.");
        Pending = pending;
        Request = request;
        if (Causation.HasKept && inbox.RunningCall(machine) is { } running)
            pending.Kept = Causation.TakeKept(running, OutsideRequestOf(machine));
        TrackPending(machine);
        log.Observer?.HostCallStarted(machine.HostCalls + 1);
        if (EffectOf(request) is var (function, program))
            machine.Calls!.Effects.Add(function, program);
        if (log.IsLive && IsCancelled(machine, request is LoopRequest.Wait && AwaitsHost))
            CompleteNow(machine, HostResultData.Cancelled with { Message = Unsent });
        else
            EmitPending(machine);
        return null;
    }

    private Guid CauseOfPending(RuntimeMachine machine) =>
        Pending!.Cause.IsEmpty ? Causation.OfNextHostCall(machine) : Causation.FromBytes(Pending.Cause);

    private void TrackPending(RuntimeMachine machine)
    {
        if (log.Tracker is { } tracker && Pending is not null && OutsideRequestOf(machine) is { } made)
            tracker.Requested(made);
    }

    private OutsideRequest? OutsideRequestOf(RuntimeMachine machine) =>
        OutsideRequest.Of(RequestOf(machine), Pending!, machine.HostCalls + 1, CauseOfPending(machine));

    /// <summary>Returns how a request is listed among the effects of a call; null if it has none.</summary>
    private static (string Function, string Program)? EffectOf(HostCallRequest request) =>
        request switch
        {
            HostCallRequest.HostFunction function => (function.Name, ""),
            HostCallRequest.Call call => (call.Function, call.Program),
            HostCallRequest.Start start => ("start", start.Name.Length > 0 ? start.Name : start.Module),
            HostCallRequest.Watch watch => ("watch", watch.Watched),
            HostCallRequest.Publish => ("publish", ""),
            HostCallRequest.End end => ("end", end.Program),
            _ => null,
        };

    /// <summary>
    /// Dates a <c>start()</c> or an <c>end()</c>. They read no clock, so they need a record of their own. Without it,
    /// the next activation would take the request for a new one, and start a deleted program again.
    /// </summary>
    private Addressee? AddressPending(bool isRepeated)
    {
        if (Request is not (HostCallRequest.Start or HostCallRequest.End))
            return null;
        if (Pending!.HasLatestDeletion)
            return new Addressee(Pending.LatestDeletion, isRepeated);
        Pending.LatestDeletion = log.LatestDeletion ?? log.Clock.LatestDeletion;
        log.Record(new JournalRecord { ProgramAddressed = Pending.LatestDeletion });
        return new Addressee(Pending.LatestDeletion, IsRepeated: false);
    }

    private void EmitPending(RuntimeMachine machine, bool isRepeated = false)
    {
        if (!log.IsLive)
            return;
        if (Request is HostCallRequest.Call call)
        {
            var invoke = new Invoke(call.Function, call.Arguments, CallMode.Call)
            {
                Cause = Causation.ForCallee(CauseOfPending(machine), Pending!.Kept),
                KeptKeys = Pending.Kept?.ToByteArray(),
                Chain = Chains.OfBlockingCall(machine),
                TraceParent = TraceParentOf(machine),
                Depth = Events.DepthOf(machine),
            };
            var to = new Addressee(Pending.LatestDeletion, isRepeated, Pending.Callee);
            gate.Emit(new ProgramEffect.Send(Pending.Message, call.Program, invoke, AcknowledgedBy(call.Program), to));
        }
        else if (SkipsHostCall && Request is HostCallRequest.HostFunction)
        {
            SkipsHostCall = false;
            CompleteNow(machine, Skipped);
        }
        else if (IsCallingHost)
            EmitHostCall(machine, Request!, isRepeated);
    }

    private void EmitHostCall(RuntimeMachine machine, HostCallRequest request, bool isRepeated)
    {
        Call? call = inbox.RunningCall(machine);
        // A program that waits for the running call cannot end before it, so end() does not wait for that program.
        if (request is HostCallRequest.End end && call?.Chain.Append(call.Caller).Contains(end.Program) == true)
            request = end with { Waits = false };
        Guid key = Causation.KeyOf(CauseOfPending(machine), machine.Calls!.HashHostCall(), Pending!.Kept);
        var effect = new ProgramEffect.CallHost(machine.HostCalls + 1, request, key, TraceParentOf(machine) ?? "")
        {
            IsDeferred = Pending.Deferred > 0,
            MayHaveStarted = Pending.MayHaveStarted,
            Addressee = AddressPending(isRepeated),
            CallKey = call is { Sender: not 0 } ? call.Key.ToString() : "",
            Depth = Events.DepthOf(machine),
        };
        gate.Emit(effect.WithCode(machine.Machine.Image, context.Template.ProgramKind));
    }

    private void CompleteNow(RuntimeMachine machine, HostResultData result)
    {
        HostResult completed = ToRecord(machine, result);
        log.Record(new JournalRecord { HostCallCompleted = completed });
        Complete(machine, completed);
    }

    private long AcknowledgedBy(string program) => Math.Min(Acknowledged, Operations.OldestMessageTo(program));

    private void Emit(ScheduledCall message)
    {
        log.Tracker?.Requested(OutsideRequest.Of(message));
        log.Observer?.MessagePosted(message);
        Transmit(message);
    }

    private void Transmit(ScheduledCall message, bool isRepeated = false)
    {
        if (!log.IsLive)
            return;
        long acknowledged = Math.Min(AcknowledgedBy(message.Program), message.Number);
        var to = new Addressee(message.LatestDeletion, isRepeated);
        gate.Emit(new ProgramEffect.Send(message.Number, message.Program, message.Call.ToSend(), acknowledged, to));
    }
}
