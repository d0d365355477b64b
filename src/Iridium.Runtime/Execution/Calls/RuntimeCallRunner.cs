using System.Text;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Failures;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Begins a service's calls one at a time, hosts the driver of its event loop, and turns the outcomes into results.
/// </summary>
internal sealed class RuntimeCallRunner(
    ProgramContext context,
    Journal log,
    OutputGate gate,
    Inbox inbox,
    ProgramOutput output,
    HostCallBroker host,
    FailureLog failures,
    Func<RuntimeMachine> machine,
    ProgramSnapshot snapshot
) : ILoopHost<CallResult>
{
    private readonly int _restoredStreak = snapshot.Loop?.Streak ?? 0;

    private Call? _inheritedFirst;
    private long? _cautionBarrier;
    private long _inheritedCalls;
    private bool _needsSnapshot;

    /// <summary>The function of the call that has begun last. Only a message depends on it.</summary>
    private string? _latestFunction;

    /// <summary>The calls that have completed.</summary>
    public long Calls { get; private set; } = snapshot.Calls;

    public CallResult? InitializationFailure { get; private set; } = snapshot.InitializationFailure;

    /// <summary>A time before the start of each call that has failed or been cancelled since the snapshot.</summary>
    public DateTimeOffset? FailedSince { get; private set; }

    /// <summary>
    /// Whether the progress is committed before each call starts, so that a call that crashes the node can be
    /// identified.
    /// </summary>
    public bool IsCautious { get; set; }

    public bool IsWaitingForCommit => _cautionBarrier is { } barrier && !gate.HasCommitted(barrier);

    /// <summary>Whether the service's top-level code has failed, or its graceful end has begun.</summary>
    public bool IsEnding => InitializationFailure is not null || host.Ending.HasBegun;

    /// <summary>Whether calls that were queued at activation have yet to start.</summary>
    public bool HasInheritedCalls => inbox.Count > 0 && Calls + inbox.TaskCount < _inheritedCalls;

    private LoopDriver<CallResult> Driver => field ??= new(this) { Streak = _restoredStreak };

    /// <summary>The calls that were accepted before the end start first, so that they are cancelled too.</summary>
    private bool MustCancelTasks => host.Ending.Phase == EndingPhase.Cancelling && inbox.Count == 0;

    /// <summary>Up to when the loop's timers fire. A handler can still sleep after its <c>end(me())</c>.</summary>
    private long LoopTime =>
        host.Ending is { Phase: not EndingPhase.CleaningUp, EventAt: { } at }
        && inbox.FindTask(host.Ending.Caller) is null
            ? Math.Min(at, log.Clock.TimerTime)
            : log.Clock.TimerTime;

    /// <summary>Whether there is something to begin apart from a queued call.</summary>
    public bool CanStep(ProgramLoop loop) => inbox.Occurrences.CanRelease || (loop.Exists && HasStep(loop));

    private bool HasStep(ProgramLoop loop) =>
        loop.IsBusy
        || inbox.Dropped.Count > 0
        || host.Operations.NextResult is not null
        || inbox.NextCancelledTask != 0
        || loop.NextTimer <= LoopTime
        || (MustCancelTasks && loop.TaskCount > 0);

    /// <summary>Whether the current phase of a graceful end has nothing left to wait for.</summary>
    public bool HasFinishedPhase(ProgramLoop loop)
    {
        if (!log.IsLive || host.Ending.Phase is not { } phase || inbox.Count > 0)
            return false;
        if (loop.IsBusy || inbox.Occurrences.CanRelease || host.NextTimer is not null)
            return false;
        if (phase != EndingPhase.Draining)
            return loop.TaskCount == 0;
        bool isInFlight = host.AwaitsHost || host.Operations is { PythonCalls.Count: > 0 } or { NextResult: not null };
        return !isInFlight && inbox.FindTask(host.Ending.Caller) is null;
    }

    /// <summary>Prepares for top-level code that runs again.</summary>
    public void Reset() => InitializationFailure = null;

    /// <summary>Notes the work that a new activation inherits.</summary>
    public void Resume()
    {
        _inheritedCalls = Calls + inbox.TaskCount + inbox.Count;
        _inheritedFirst = inbox.First;
    }

    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Calls = Calls;
        snapshot.InitializationFailure = InitializationFailure;
        if (Driver.Streak > 0)
            (snapshot.Loop ??= new LoopState()).Streak = Driver.Streak;
    }

    /// <param name="at">Unix milliseconds.</param>
    /// <param name="kept">The keys of the runs whose tasks continue.</param>
    public void FailPendingCalls(CallResult failure, long at, HashSet<long> kept)
    {
        foreach (ScheduledCall timer in host.Schedule.Timers)
            inbox.Complete(timer.Call, failure.Clone(), at);
        foreach (Call task in inbox.RemoveTasks(call => kept.Contains(ProgramRun.KeyOf(call))))
            inbox.Complete(task, failure.Clone(), at);
        while (inbox.Count > 0)
            inbox.Complete(inbox.Dequeue(), failure.Clone(), at);
    }

    /// <summary>
    /// Fails the call that is running or next, or the next host function of top-level code. It must precede
    /// <see cref="Resume"/>.
    /// </summary>
    public void SkipCall(RuntimeMachine current)
    {
        host.SkipsHostCall = current is { IsRunning: true, Function: null };
        if (TrySkipOperations())
            return;
        if (host.SkipsHostCall || InitializationFailure is not null)
            return;
        if (TrySkipStep(current))
            return;
        while (inbox.First is { Function: "" } waiting)
            inbox.Complete(inbox.Dequeue(), new CallResult(), waiting.At);
        if (inbox.First is not { } call)
            return;
        host.Cancel();
        current.Skip();
        host.Confirm();
        output.SkipStored();
        RequireSnapshot();
        Finish(current, inbox.Dequeue(), Skipped(call.Function));
    }

    /// <remarks>
    /// The previous activation may have got further into the first call than the journal shows, so that one counts as
    /// started.
    /// </remarks>
    public bool HasStarted(Call call, RuntimeMachine current) =>
        inbox.IsTask(call)
        || (ReferenceEquals(inbox.First, call) && (current.IsInPlainCall || ReferenceEquals(_inheritedFirst, call)));

    /// <summary>
    /// Raises <c>CancelledError</c> in a task at its next step, and in a plain call when it is blocked.
    /// </summary>
    /// <returns>The response to the request.</returns>
    public IResponse RequestCancel(Call call, string by)
    {
        log.Record(new JournalRecord { CancellationRequested = call.Key.ToString(), By = by });
        inbox.RequestCancellation(call.Key, by);
        return new Accepted();
    }

    /// <summary>Returns a time before the start of a call; null if it has none.</summary>
    public DateTimeOffset? ArrivalOf(Call call) =>
        call.Due > 0 ? log.Clock.ToWall(call.Due)
        : call.At > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(call.At)
        : null;

    public DateTimeOffset? TakeFailedSince()
    {
        DateTimeOffset? since = FailedSince;
        FailedSince = null;
        return since;
    }

    public bool TakeSnapshotRequest()
    {
        bool needed = _needsSnapshot;
        _needsSnapshot = false;
        return needed;
    }

    public void RequireSnapshot()
    {
        if (!log.IsLive || !context.IsDurable)
            return;
        _needsSnapshot = true;
        gate.RequireCommit();
    }

    /// <summary>Handles the event loop's report that a task has returned or failed.</summary>
    public void EndTask(RuntimeMachine current, HostCallRequest ended)
    {
        switch (ended)
        {
            case LoopRequest.Returned returned when inbox.RemoveTask(returned.CallNumber) is { } call:
                Finish(current, call, current.ResultOf(call.Function, returned), returned.HasAbsorbed);
                break;
            case LoopRequest.Failed { Failure: var failure } failed:
                var result = CallResult.Raised(failure);
                if (failed.CallNumber == 0)
                    FailTask(failed.Function, result);
                if (inbox.RemoveTask(failed.CallNumber) is not { } task)
                    return;
                // The event loop names the task that has cancelled this one, but cannot name a plain call.
                string by = failed.Function is "<call>" ? _latestFunction ?? "" : failed.Function;
                if (failed.Function.Length > 0 && task.StoppedBy is "")
                    task.StoppedBy = by is "" ? "another call" : $"{Excerpt.Of(by)}()";
                Finish(current, task, result, failed.HasAbsorbed);
                break;
            default:
                return;
        }
        if (current.Step != LoopStep.None)
            current.NoteTaskEnded();
    }

    /// <summary>Returns whether an event would begin next, if it passed the calls that came after it.</summary>
    /// <param name="since">When it came, in Unix milliseconds.</param>
    public bool WouldBeginEvent(DateTimeOffset publishedAt, long since)
    {
        bool mayPass =
            inbox.First is not { } first
            || (first is { Sender: not 0, Event: null } && first.At >= since && !HasStarted(first, machine()));
        if (!mayPass || inbox.Occurrences.CanRelease)
            return false;
        long at = log.Clock.EndOfMillisecond(publishedAt.ToUnixTimeMilliseconds());
        return !HasChoice(machine().Loop)
            || !Driver.WouldStep(((ILoopHost<CallResult>)this).ReadInputs() with { CallAt = at });
    }

    /// <summary>Begins the next call, or the next step of the event loop.</summary>
    /// <returns>False if a replay lacks the time by which to choose.</returns>
    public bool TryBeginNext(RuntimeMachine current)
    {
        if (IsCautious && log.IsLive && _cautionBarrier is null)
        {
            log.RecordProgress();
            _cautionBarrier = gate.Barrier;
            return true;
        }
        _cautionBarrier = null;
        ProgramLoop loop = current.Loop;
        inbox.ReleaseParked();
        if (HasChoice(loop))
        {
            if (!log.TrySynchronize())
                return false;
            bool hasBegunStep = Driver.TryBeginStep();
            if (hasBegunStep)
                return true;
        }
        if (inbox.TryParkFirst())
            return true;
        Call call = inbox.First!;
        _inheritedFirst = null;
        if (log.IsLive && call is { At: > 0, Due: 0 })
            log.Observer?.CallDequeued(
                TimeSpan.FromMilliseconds(Math.Max(0, log.Clock.Now.ToUnixTimeMilliseconds() - call.At))
            );
        if (call.Function.Length == 0 || host.Ending.Precedes(call, call.Timer, call.Due))
            inbox.Complete(inbox.Dequeue(), new CallResult(), call.At);
        else
        {
            _latestFunction = call.Function;
            log.Observer?.CallStarted(call);
            host.Causation.BeginCall(current, call);
            host.Events.Begin(call);
            current.Calls!.ClaimNewTasks(call: 0);
            CallResult? rejected = host.Events.Refuse(call) ?? current.Begin(call, context);
            if (rejected is not null)
                Finish(current, inbox.Dequeue(), rejected);
        }
        return true;
    }

    /// <summary>Checks the running top-level code, call or step after a slice or a reply.</summary>
    /// <returns>Its result; null if it is still running.</returns>
    public CallResult? TryFinish(RuntimeMachine current)
    {
        switch (Driver.Continue(current.CallFuelLeft, current.Function is null, out PythonException? failure))
        {
            case TurnState.ReturnedCoroutine:
                current.Begin(LoopStep.Adopt, inbox.StartTask());
                return TryFinish(current);
            case TurnState.Completed:
                return current.Complete();
            case TurnState.Failed:
                return current.Failed(failure!);
            default:
                return null;
        }
    }

    /// <inheritdoc cref="PythonCalls.AbortIfOutOfMemory"/>
    public CallResult? AbortIfOutOfMemory(RuntimeMachine current, HostCallRequest request) =>
        Driver.AbortIfOutOfMemory(request) is { } exceeded ? current.Failed(exceeded) : null;

    /// <summary>Aborts the running code as if it had used up its fuel, and names the limit of stored bytes.</summary>
    public CallResult AbortOvergrown(RuntimeMachine current)
    {
        Driver.Continue(fuelLeft: 0, current.Function is null, out PythonException? failure);
        return current.Failed(
            new LimitException(LimitFailure.StoredBytes, "") { Location = ((LimitException)failure!).Location }
        );
    }

    /// <summary>Handles the end of the top-level code, a plain call or a step.</summary>
    public void Finish(RuntimeMachine current, CallResult result)
    {
        // A restore tells by this which tasks have outlived their runs.
        if (current is { Step: LoopStep.None, Function: not null })
            current.Calls!.ClaimNewTasks(ProgramLoop.EndedCall);
        if (current.Step == LoopStep.None)
            Finish(current, current.Function is null ? null : inbox.Dequeue(), result);
        else if (result.Failure != 0)
            FailStep(result);
        if (InitializationFailure is null)
            host.Events.EndTurn();
        log.Observer?.TurnEnded();
    }

    /// <summary>
    /// Whether anything but the next call could be chosen. Unlike <see cref="CanStep"/>, it does not depend on records
    /// or time.
    /// </summary>
    public bool HasChoice(ProgramLoop loop) =>
        loop.Exists
        && (
            inbox.TaskCount + inbox.Dropped.Count > 0
            || loop.TaskCount > 0
            || host.Operations.Count > 0
            || loop.IsBusy
            || loop.NextTimer is not null
        );

    /// <summary>
    /// Records change the inputs, so this may run only at a <see cref="Journal.TrySynchronize">synchronization
    /// point</see>.
    /// </summary>
    LoopInputs ILoopHost<CallResult>.ReadInputs() =>
        new(LoopTime)
        {
            CancelledCall = inbox.NextCancelledTask,
            DroppedCall = inbox.Dropped.FirstOrDefault(),
            CancelsAll = MustCancelTasks,
            Result = host.Operations.NextResult is { } result ? (result.Number, result.At) : null,
            CallAt =
                inbox.First is not { } first ? null
                : first.Due > 0 ? first.Due
                : log.Clock.EndOfMillisecond(first.Event is { PublishedAt: > 0 and var at } ? at : first.At),
        };

    PythonCalls ILoopHost<CallResult>.Program => machine().Calls!;

    void ILoopHost<CallResult>.BeginStep(LoopStep step, long argument)
    {
        RuntimeMachine current = machine();
        log.Tracker?.LoopStepStarted(step);
        switch (step)
        {
            case LoopStep.Cancel:
                inbox.ClearCancellation(inbox.FindTask(argument)!);
                break;
            case LoopStep.CancelAll:
                host.Ending.NoteTasksCancelled();
                inbox.DropParked(_ => true);
                break;
            case LoopStep.Drop:
                inbox.Dropped.Dequeue();
                break;
            case LoopStep.Fire:
                host.Causation.BeginLoopTimer(current, current.Loop.NextTimer!.Value);
                break;
        }
        // A task that never waits has used up its streak, and must not hold the timers for ever.
        bool isInput = step is LoopStep.Fire or LoopStep.Deliver or LoopStep.Cancel or LoopStep.CancelAll;
        if (isInput || (step == LoopStep.Run && Driver.Streak == 0))
            host.Events.Settle();
        // The end of a step is not in the journal, so each activation would take it for new activity.
        host.Events.BeginTurn();
        current.Begin(step, argument);
    }

    void ILoopHost<CallResult>.UndoRequests() => host.Undo(machine());

    bool ILoopHost<CallResult>.TryFailCall(long call, CallResult failure)
    {
        if (inbox.RemoveTask(call) is not { } owner)
            return false;
        Finish(machine(), owner, failure);
        return true;
    }

    void ILoopHost<CallResult>.FailAllCalls(CallResult failure)
    {
        host.Operations.Undo(0);
        foreach (Call call in inbox.RemoveTasks())
            Finish(machine(), call, failure.Clone());
    }

    void ILoopHost<CallResult>.Report(CallResult failure, bool isOfLoop) =>
        FailTask(isOfLoop ? "asyncio" : machine().Function!, failure);

    private void FailTask(string function, CallResult result)
    {
        log.Tracker?.TaskFailed(function, result);
        failures.ReportUnobserved(function, result, failures.NextTaskRun, host.Events.LatestDepth);
        // A replay cannot tell whether the store has this failure. If it has not, the next commit adds it.
        if (log.IsLive)
            host.Events.Fail(holder: null);
    }

    /// <summary>Says who has caused a call's <c>CancelledError</c>. If nobody has, the call has failed.</summary>
    private CallResult Attribute(Call call, CallResult cancelled)
    {
        if (call.Interruption == Interruption.ByEnding || host.Ending.Phase == EndingPhase.CleaningUp)
            return CallResult.Failed(
                FailureKind.Ended,
                $"{call.Function}() had started, and was cancelled (CancelledError) when "
                    + (host.Ending.By is "" ? "its program ended. " : $"{host.Ending.By} ended its program. ")
                    + (call.Undecided is null ? "" : $"The approval or callback of {call.Undecided}() was cancelled. ")
                    + Failed.Ended(context.Id, host.Ending.Status, host.Ending.FreesName).Message,
                CallResult.Cancelled,
                cancelled.Traceback
            );
        if (call.StoppedBy is "")
            cancelled.Type = CallResult.StrayCancellation;
        cancelled.Message += call.StoppedBy is ""
            ? $": {call.Function}() has awaited something that was cancelled. Catch the exception if you expect that."
            : $": {call.Function}() was cancelled by {call.StoppedBy}.";
        return cancelled;
    }

    private static CallResult Skipped(string function) =>
        CallResult.Failed(
            FailureKind.Faulted,
            $"{function}() was skipped by an operator, because it crashed its node.",
            "Skipped"
        );

    /// <summary>
    /// Fails the host functions that tasks await. If any is in flight, it is the likeliest cause of a crash.
    /// </summary>
    private bool TrySkipOperations()
    {
        Operation[] functions = host.Operations.Functions;
        foreach (Operation function in functions)
        {
            HostResult skipped = host.Operations.ToRecord(function, HostCallBroker.Skipped);
            log.Record(new JournalRecord { OperationCompleted = skipped });
            host.Operations.Complete(skipped);
        }
        host.SkipsHostCall &= functions.Length == 0;
        return functions.Length > 0;
    }

    /// <summary>Treats the step of the event loop that is running or next as if it had exceeded a limit.</summary>
    private bool TrySkipStep(RuntimeMachine current)
    {
        if (!context.IsService || current.Loop is not { } loop)
            return false;
        bool hasStep = current.IsRunning ? current.Step != LoopStep.None : loop.HasReady;
        if (!hasStep)
            return false;
        if (!current.IsRunning)
            current.Begin(LoopStep.Run, 0);
        host.Cancel();
        current.Skip();
        Driver.Undo();
        output.SkipStored();
        FailStep(Skipped(current.Function!));
        return true;
    }

    /// <summary>
    /// Handles a step that has exceeded a limit and was undone, or that the event loop itself could not complete.
    /// </summary>
    private void FailStep(CallResult result)
    {
        bool isUndone = result.FailureKind != FailureKind.Raised;
        if (isUndone)
            RequireSnapshot();
        Driver.FailStep(result, isUndone);
    }

    /// <param name="call">Null for the top-level code.</param>
    /// <param name="hasAbsorbed">Whether the call's task was cancelled in time.</param>
    private void Finish(RuntimeMachine current, Call? call, CallResult result, bool hasAbsorbed = false)
    {
        if (call is not null && result.Type == CallResult.Cancelled)
            result = Attribute(call, result);
        result.HasAbsorbedCancellation = hasAbsorbed || call is { Interruption: Interruption.ByCaller };
        // A failure that the journal proves is in the store, and may have been repaired. The step below consumes that
        // proof, after which the journal's last failure would look new in every replay.
        bool isNew = log.IsAtEnd;
        log.Observer?.CallFinished(call, result);
        log.Step(result.Failure == 0 ? result.Value.Span : Encoding.UTF8.GetBytes(result.Type), current.Fuel);
        // A result leaves only once the journal proves its call, so that nothing after a crash can overtake it: a
        // query, a skip or an upgrade.
        if (log.IsLive && context.IsDurable)
            log.RecordProgress();
        // No replay should have to reproduce the exact instruction at which a limit was reached.
        if (result.FailureKind == FailureKind.Limit)
            RequireSnapshot();
        // The caller that cancelled a call expects it to end that way.
        bool isUnexpected = result.Failure != 0 && result.Type != CallResult.Cancelled;
        long? open = isUnexpected && call is { IsUnobserved: true } ? ProgramRun.KeyOf(call) : null;
        if (open is not null && call!.CallMode != CallMode.Call)
            failures.ReportUnobserved(call.Function, result, open.Value, call.Depth);
        else if (
            (result.Failure != 0 && call is null) || result.FailureKind is FailureKind.Limit or FailureKind.Faulted
        )
            failures.Report(call?.Function ?? "", result.Type, result.Message, result.Traceback, open);
        // Its caller has stopped waiting. A replay may apply that record earlier, so the failure is not counted.
        else if (open is not null && log.IsLive)
            failures.ReportUncounted(call!.Function, result, open.Value, call.Depth);
        if (open is not null && isNew)
            host.Events.Fail(call!.Event is { IsSerial: true } ? call.Function : null);
        host.Events.NoteActivity(call?.At ?? 0);
        output.Flush(log.Clock.Now);
        if (call is null)
        {
            InitializationFailure = result.Failure != 0 ? result : null;
            host.SkipsHostCall = false;
            return;
        }
        if (result.Failure != 0 && ArrivalOf(call) is { } arrival && !(FailedSince < arrival))
            FailedSince = arrival;
        Calls++;
        host.Causation.EndCall(call);
        inbox.Complete(call, result, log.Clock.Now.ToUnixTimeMilliseconds());
    }
}
