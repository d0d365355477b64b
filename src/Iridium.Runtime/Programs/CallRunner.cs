using System.Text;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Begins a service's calls and the steps of its event loop, one at a time, and turns their outcomes into results.
/// </summary>
internal sealed class CallRunner
{
    /// <summary>A caller that was passivated sooner than this asks again by itself at once.</summary>
    private const int WakeAfterMilliseconds = 1000;

    private readonly ProgramContext _context;
    private readonly EventLog _log;
    private readonly OutputGate _gate;
    private readonly Inbox _inbox;
    private readonly ProgramOutput _output;
    private readonly HostCallBroker _host;
    private readonly FailureLog _failures;
    private readonly StepChooser _chooser;
    private HashSet<string>? _callersToWake;
    private Call? _inheritedFirst;
    private long? _cautionBarrier;
    private long _inheritedCalls;
    private bool _needsSnapshot;

    public CallRunner(
        ProgramContext context,
        EventLog log,
        OutputGate gate,
        Inbox inbox,
        ProgramOutput output,
        HostCallBroker host,
        FailureLog failures,
        ProgramSnapshot snapshot
    )
    {
        (_context, _log, _gate, _inbox, _output, _host, _failures) = (
            context,
            log,
            gate,
            inbox,
            output,
            host,
            failures
        );
        _chooser = new StepChooser(inbox, host.Operations, log.Clock, snapshot.Loop);
        (Calls, InitializationFailure) = (snapshot.Calls, snapshot.InitializationFailure);
    }

    /// <summary>The calls that have completed.</summary>
    public long Calls { get; private set; }

    public CallResult? InitializationFailure { get; private set; }

    /// <inheritdoc cref="ProgramRuntime.IsCautious"/>
    public bool IsCautious { get; set; }

    public bool IsWaitingForCommit => _cautionBarrier is { } barrier && !_gate.HasCommitted(barrier);

    /// <summary>Whether the service ends in place of beginning another call.</summary>
    public bool IsEnding => InitializationFailure is not null || _host.EndsAfterCall;

    /// <summary>Whether calls that were queued at activation have yet to start.</summary>
    public bool HasInheritedCalls => _inbox.Count > 0 && Calls + _inbox.TaskCount < _inheritedCalls;

    public bool CanStep(ProgramLoop loop) => _chooser.CanStep(loop);

    /// <summary>
    /// Notes the work that a new activation inherits, and wakes the callers that the previous one may not have woken.
    /// </summary>
    public void Resume()
    {
        (_inheritedCalls, _inheritedFirst) = (Calls + _inbox.TaskCount + _inbox.Count, _inbox.First);
        foreach (string caller in _callersToWake ?? [])
            _gate.Emit(new ProgramEffect.WakeCaller(caller));
        _callersToWake = null;
    }

    public void Save(ProgramSnapshot snapshot)
    {
        (snapshot.Calls, snapshot.InitializationFailure) = (Calls, InitializationFailure);
        _chooser.Save(snapshot);
    }

    /// <param name="at">Unix milliseconds.</param>
    public void FailPendingCalls(CallResult failure, long at)
    {
        foreach (ScheduledCall timer in _host.Schedule.Timers)
            _inbox.Complete(timer.Call, failure.Clone(), at);
        foreach (Call task in _inbox.RemoveTasks())
            _inbox.Complete(task, failure.Clone(), at);
        while (_inbox.Count > 0)
            _inbox.Complete(_inbox.Dequeue(), failure.Clone(), at);
    }

    /// <summary>
    /// Fails the call that is running or next, or the next host function of top-level code. It must precede
    /// <see cref="Resume"/>.
    /// </summary>
    public void SkipCall(ProgramMachine current)
    {
        _host.SkipsHostCall = current is { IsRunning: true, Function: null };
        if (TrySkipOperations() || _host.SkipsHostCall || (IsEnding && !current.IsRunning) || TrySkipStep(current))
            return;
        while (_inbox.First is { Function: "" } waiting)
            _inbox.Complete(_inbox.Dequeue(), new CallResult(), waiting.At);
        if (_inbox.First is not { } call)
            return;
        _host.Cancel();
        current.Skip();
        _host.Confirm();
        _output.SkipStored();
        RequireSnapshot();
        Finish(current, _inbox.Dequeue(), Skipped(call.Function));
    }

    /// <remarks>
    /// The previous activation may have got further into the first call than the journal shows, so that one counts as
    /// started.
    /// </remarks>
    public bool HasStarted(Call call, ProgramMachine current) =>
        _inbox.IsTask(call)
        || (ReferenceEquals(_inbox.First, call) && (current.IsInPlainCall || ReferenceEquals(_inheritedFirst, call)));

    /// <summary>
    /// Raises <c>CancelledError</c> in a task at its next step, and in a plain call when it is blocked.
    /// </summary>
    /// <returns>The response to the request.</returns>
    public IResponse RequestCancel(Call call)
    {
        _log.Record(new ProgramEvent { CancellationRequested = call.Key.ToString() });
        _inbox.RequestCancellation(call.Key);
        return new Accepted();
    }

    public bool TakeSnapshotRequest()
    {
        (bool needed, _needsSnapshot) = (_needsSnapshot, false);
        return needed;
    }

    public void RequireSnapshot()
    {
        if (!_log.IsLive || !_context.Template.IsDurable)
            return;
        _needsSnapshot = true;
        _gate.RequireCommit();
    }

    /// <summary>Handles the event loop's report that a task has returned or failed.</summary>
    public void EndTask(ProgramMachine current, HostCallRequest ended)
    {
        switch (ended)
        {
            case LoopRequest.Returned returned when _inbox.RemoveTask(returned.CallNumber) is { } call:
                Finish(current, call, current.ResultOf(call.Function, returned));
                break;
            case LoopRequest.Failed { Failure: var failure } failed:
                var result = CallResult.Failed(FailureKind.Raised, failure.Message, failure.Type, failure.Traceback);
                if (failed.CallNumber == 0)
                    _failures.ReportUnobserved(failed.Function, result);
                if (_inbox.RemoveTask(failed.CallNumber) is not { } task)
                    return;
                Finish(current, task, result);
                break;
            default:
                return;
        }
        if (current.Step != LoopStep.None)
            current.RenewFuel();
    }

    /// <param name="at">Unix milliseconds.</param>
    public void Complete(Call call, CallResult result, long at)
    {
        _inbox.Complete(call, result, at);
        if (call.Caller.Length == 0)
            return;
        // The activation that completed the call first may have failed before it woke the caller.
        if (!_log.IsLive)
            (_callersToWake ??= []).Add(call.Caller);
        else if (at - call.At > WakeAfterMilliseconds)
            _gate.Emit(new ProgramEffect.WakeCaller(call.Caller));
    }

    /// <summary>Begins the next call, or the next step of the event loop.</summary>
    /// <returns>False if a replay lacks the time by which to choose.</returns>
    public bool TryBeginNext(ProgramMachine current)
    {
        if (IsCautious && _log.IsLive && _cautionBarrier is null)
        {
            _log.RecordProgress();
            _cautionBarrier = _gate.Barrier;
            return true;
        }
        _cautionBarrier = null;
        ProgramLoop loop = current.Calls!.Loop;
        if (_chooser.HasChoice(loop))
        {
            if (!_log.TrySynchronize())
                return false;
            if (_chooser.Choose(loop) is (not LoopStep.None and var step, var argument))
            {
                if (step == LoopStep.Fire)
                    _host.Causes.BeginLoopTimer(current, loop.NextTimer!.Value);
                current.Begin(step, argument);
                return true;
            }
        }
        (Call call, _inheritedFirst) = (_inbox.First!, null);
        if (_log.IsLive && call is { At: > 0, Due: 0 })
            _log.Observer?.CallDequeued(
                TimeSpan.FromMilliseconds(Math.Max(0, _log.Clock.Now.ToUnixTimeMilliseconds() - call.At))
            );
        if (call.Function.Length == 0)
            _inbox.Complete(_inbox.Dequeue(), new CallResult(), call.At);
        else
        {
            _log.Observer?.CallStarted(call);
            _host.Causes.BeginCall(current, call);
            if (current.Begin(call) is { } rejected)
                Finish(current, _inbox.Dequeue(), rejected);
        }
        return true;
    }

    /// <summary>Handles the end of the top-level code, a plain call or a step.</summary>
    public void Finish(ProgramMachine current, CallResult result)
    {
        if (current.Step == LoopStep.None)
            Finish(current, current.Function is null ? null : _inbox.Dequeue(), result);
        else if (result.Failure != 0)
            FailStep(current, result);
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
        Operation[] functions = _host.Operations.Functions;
        foreach (
            HostResult skipped in functions.Select(function =>
                _host.Operations.ToEvent(function, HostCallBroker.Skipped)
            )
        )
        {
            _log.Record(new ProgramEvent { OperationCompleted = skipped });
            _host.Operations.Complete(skipped);
        }
        _host.SkipsHostCall &= functions.Length == 0;
        return functions.Length > 0;
    }

    /// <summary>Treats the step of the event loop that is running or next as if it had exceeded a limit.</summary>
    private bool TrySkipStep(ProgramMachine current)
    {
        if (
            _context.Template.ProgramKind != ProgramKind.Service
            || current.Calls!.Loop is not { } loop
            || (current.IsRunning ? current.Step == LoopStep.None : !loop.HasReady)
        )
            return false;
        if (!current.IsRunning)
            current.Begin(LoopStep.Run, 0);
        _host.Cancel();
        current.Skip();
        current.Calls!.RollBack();
        _host.Undo(current);
        _output.SkipStored();
        FailStep(current, Skipped(current.Function!));
        return true;
    }

    /// <summary>
    /// Handles a step that has exceeded a limit and was undone, or that the event loop itself could not complete.
    /// </summary>
    private void FailStep(ProgramMachine current, CallResult result)
    {
        bool isUndone = result.FailureKind != FailureKind.Raised;
        if (isUndone)
            RequireSnapshot();
        if (current.Step == LoopStep.Adopt)
        {
            if (_inbox.RemoveTask(current.StepArgument) is { } call)
                Finish(current, call, result);
        }
        else if (current.Step == LoopStep.Run && isUndone)
        {
            if (_inbox.RemoveTask(current.Calls!.Loop.FirstReady.Call) is { } call)
                Finish(current, call, result);
            else
                _failures.ReportUnobserved(current.Function!, result);
            current.Begin(LoopStep.Abort, 0);
        }
        else
        {
            // The memory is full, or the program has corrupted its loop. The same step would fail for ever.
            current.Calls!.DropTasks();
            _host.Operations.Undo(0);
            _failures.ReportUnobserved("asyncio", result);
            foreach (Call call in _inbox.RemoveTasks())
                Finish(current, call, result.Clone());
        }
    }

    /// <param name="call">Null for the top-level code.</param>
    private void Finish(ProgramMachine current, Call? call, CallResult result)
    {
        _log.Observer?.CallFinished(call, result);
        _log.Step(result.Failure == 0 ? result.Value.Span : Encoding.UTF8.GetBytes(result.Type), current.Fuel);
        // A result leaves only once the journal proves its call, so that nothing after a crash can overtake it: a
        // query, a skip or an upgrade.
        if (_log.IsLive && _context.Template.IsDurable)
            _log.RecordProgress();
        // No replay should have to reproduce the exact instruction at which a limit was reached.
        if (result.FailureKind == FailureKind.Limit)
            RequireSnapshot();
        // The caller that cancelled a call expects it to end that way.
        if (result.Failure != 0 && call is { CallMode: not CallMode.Call } && result.Type != CallResult.Cancelled)
            _failures.ReportUnobserved(call.Function, result);
        else if (
            (result.Failure != 0 && call is null) || result.FailureKind is FailureKind.Limit or FailureKind.Faulted
        )
            _failures.Report(call?.Function ?? "", result.Type, result.Message, result.Traceback);
        // Its caller has stopped waiting. A replay may apply that event earlier, so the failure is not counted.
        else if (
            result.Failure != 0
            && _log.IsLive
            && call is { IsRetained: true, IdempotencyKey: "" }
            && result.Type != CallResult.Cancelled
        )
            _failures.ReportUncounted(call.Function, result);
        _output.Flush(_log.Clock.Now);
        if (call is null)
        {
            (InitializationFailure, _host.SkipsHostCall) = (result.Failure != 0 ? result : null, false);
            return;
        }
        Calls++;
        Complete(call, result, _log.Clock.Now.ToUnixTimeMilliseconds());
    }
}
