using System.Text;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Protocol;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Runtime;

/// <summary>Drives a program's machine: it starts calls, answers the machine's requests, and ends and restarts runs.</summary>
internal sealed class Executor : IExecutionState
{
    /// <summary>What starting or finishing a call counts against a slice's fuel.</summary>
    private const int StepFuel = 200;

    /// <summary>A caller that was passivated sooner than this asks again by itself at once.</summary>
    private const int WakeAfterMilliseconds = 1000;

    private readonly ProgramContext _context;
    private readonly EventLog _log;
    private readonly OutputGate _gate;
    private readonly Inbox _inbox;
    private readonly ScriptInput _input;
    private readonly ProgramOutput _output;
    private readonly HostCallBroker _host;
    private readonly StepChooser _chooser;
    private readonly RandomSequence _random;
    private readonly Guid _id;
    private Identity _identity;
    private IReadOnlyList<string> _arguments;
    private IReadOnlyList<long> _recentRestarts;
    private CallResult? _initializationFailure;
    private RecordedLimits? _newLimits;
    private List<(long, ProgramFailure)>? _untakenFailures;
    private HashSet<string>? _callersToWake;
    private Call? _inheritedFirst;
    private DateTimeOffset? _runStarted;
    private long? _cautionBarrier;
    private long _failures;
    private long _inheritedCalls;
    private long _finalFuel;
    private bool _needsSnapshot;
    private bool _isClosed;

    public Executor(
        ProgramContext context, EventLog log, OutputGate gate, Inbox inbox, ScriptInput input, ProgramOutput output, HostCallBroker host, ProgramSnapshot snapshot)
    {
        (_context, _log, _gate, _inbox, _input, _output, _host, _identity) = (context, log, gate, inbox, input, output, host, snapshot.Identity);
        _random = new RandomSequence(_identity.Secret.Memory, snapshot.RandomNumbers);
        _id = _random.ProgramId;
        _chooser = new StepChooser(inbox, host.Operations, log.Clock, snapshot.Loop);
        (RunExit, _recentRestarts, _initializationFailure) = (snapshot.Exit, snapshot.RecentRestarts, snapshot.InitializationFailure);
        (Calls, _failures, Run) = (snapshot.Calls, snapshot.Failures, Kind == ProgramKind.Interactive ? 0 : Math.Max(1, snapshot.Run));
        if (context.Image is not null) Current = Load(snapshot.Machine ?? new MachineState());
        _finalFuel = Current?.Fuel ?? 0;
        // Python's first argument is the program's own name.
        _arguments = Current?.Calls is null ? context.Template.Arguments : [context.Template.File, .. context.Template.Arguments];
    }

    public ProgramMachine? Current { get; private set; }

    public RunExit? RunExit { get; private set; }

    public int Run { get; private set; }

    public long Calls { get; private set; }

    public bool IsCautious { get; set; }

    public RecordedLimits Limits => _identity.Limits;

    /// <remarks>After an evaluation, a prompt may reset its machine.</remarks>
    public long Fuel => IsInRun ? Current!.Fuel : _finalFuel;

    public long? RestartDue => RunExit is { RestartDue: > 0 } ? RunExit.RestartDue : null;

    public bool HasEnded => Kind == ProgramKind.Interactive ? _isClosed : RunExit is { RestartDue: 0 };

    public bool HasFailedToInitialize => _initializationFailure is not null;

    public ProgramStatus Status =>
        HasEnded ? (ProgramStatus)RunExit!.Status
        : RestartDue is not null ? ProgramStatus.Restarting
        : CanRun || IsWaitingForCommit || (_host.Pending is not null && !_host.IsSleeping) || _host.Operations.IsCallingHost ? ProgramStatus.Running
        : ProgramStatus.Waiting;

    public long InputRequest => IsInRun && IsWaitingForLine ? _log.Progress.Steps + 1 : 0;

    public string? Detail => Kind != ProgramKind.Service || !IsInRun || !Current!.IsRunning ? null
        : (Current.Function is null ? ("in its top-level code", _inbox.Count) : (Current.Function.Length == 0 ? "in its event loop" : $"in {Current.Function}()", _inbox.Count - (Current.IsInPlainCall ? 1 : 0))) switch
        {
            (var place, 0) => place,
            (var place, 1) => $"{place}, 1 call queued",
            var (place, queued) => $"{place}, {queued:N0} calls queued",
        };

    public bool IsWaitingForCommit => _cautionBarrier is { } barrier && !_gate.HasCommitted(barrier);

    public bool CanRun => IsInRun && _host.Pending is null && !IsWaitingForLine && !IsWaitingForCommit
        && (Current!.IsRunning || _inbox.Count > 0 || IsServiceEnding || _newLimits is not null || (Loop is { } loop && _chooser.CanStep(loop)));

    /// <summary>When the event loop's next timer lets the program run, on the monotonic clock; null if it can run already, or is busy.</summary>
    public long? LoopDeadline => IsInRun && !Current!.IsRunning && Loop?.NextTimer is { } due && due > _log.Clock.Monotonic ? due : null;

    /// <summary>Whether a service is between calls and steps, or a script waits for a line or sleeps.</summary>
    public bool CanUpgrade => IsInRun && !IsServiceEnding && Current!.Calls is not null
        && (Kind == ProgramKind.Service ? !Current.IsRunning : _host.IsSleeping || Current.Machine.PendingRequest is { Kind: HostRequestKind.Line });

    /// <summary>The response to a new call or line if the program has ended; otherwise null.</summary>
    public IResponse? EndedResponse => HasEnded ? EndedResult().ToResponse() : null;

    private ProgramKind Kind => _context.Template.ProgramKind;

    /// <summary>A script runs its loop itself.</summary>
    private ProgramLoop? Loop => Kind == ProgramKind.Service ? Current!.Calls!.Loop : null;

    private bool IsInRun => Current is not null && RunExit is null;

    private bool IsWaitingForLine => Current!.Machine.PendingRequest is { Kind: HostRequestKind.Line } && !_input.CanRead;

    private bool IsServiceEnding => _initializationFailure is not null || _host.EndsAfterCall;

    /// <summary>Emits what a new activation must repeat.</summary>
    public void Resume()
    {
        if (Run > 0) StartedRun();
        if (RunExit is not null) EmitExit();
        _host.Resume(Current, Limits);
        (_inheritedCalls, _inheritedFirst) = (Calls + _inbox.TaskCount + _inbox.Count, _inbox.First);
        foreach (string caller in _callersToWake ?? []) _gate.Emit(new ProgramEffect.WakeCaller(caller));
        _callersToWake = null;
    }

    /// <summary>Does the next thing that the program can do.</summary>
    /// <returns>False if it is blocked.</returns>
    public bool TryStep(IEngine engine, ref long fuel)
    {
        if (!CanRun) return false;
        ProgramMachine current = Current!;
        if (!current.IsRunning)
        {
            fuel -= StepFuel;
            return TryContinueService(current);
        }
        if (current.HasReturnedCoroutine) current.Begin(LoopStep.Adopt, _inbox.StartTask());
        if (Kind == ProgramKind.Service && current.TryFinish() is { } result)
        {
            if (result.FailureKind == FailureKind.Limit && current.Calls!.WasUndone) _host.Undo(current);
            _host.Operations.Confirm();
            if (current.Step == LoopStep.None) Finish(current.Function is null ? null : _inbox.Dequeue(), result);
            else if (result.Failure != 0) FailStep(current, result);
            // Undoing a call takes time but no fuel, so the turn ends.
            if (result.FailureKind == FailureKind.Limit) fuel = 0;
            return true;
        }
        RunResult state = current.Machine.State;
        if (state.Ended) return TryExit(state.Stop is Stop.Halted or Stop.RanOff ? ProgramStatus.Completed : ProgramStatus.Failed, state.Code);
        if (current.Machine.PendingRequest is { } request)
        {
            fuel -= request.Kind == HostRequestKind.Function ? StepFuel : 1;
            return TryAnswer(current, request);
        }
        long slice = Kind == ProgramKind.Service ? Math.Clamp(current.CallFuelLeft, 1, fuel) : fuel;
        fuel -= Math.Max(1, engine.Run(current.Machine, slice, _output.Printed).FuelUsed);
        if (_output.Printed.Count > 0) _output.LiveTraceParent = !_log.IsLive ? null : current.Calls is null ? "" : _host.TraceParentOf(current) ?? "";
        // A slice that ends early for its output also ends the turn, so that the output can be delivered and its rate limited.
        if (_output.Printed.Count > 0 && current.Machine.State.Stop == Stop.OutOfFuel) fuel = 0;
        return true;
    }

    public void SetLimits(RecordedLimits limits)
    {
        _newLimits = Kind == ProgramKind.Service && !limits.Equals(Limits) ? limits : null;
        if (_newLimits is not null && IsInRun && !Current!.IsRunning && _inbox.Count == 0 && !IsServiceEnding) ApplyNewLimits(Current);
    }

    /// <summary>Continues on the machine that an upgrade has made, with the template that the context now has.</summary>
    public void Replace(Machine machine, long hostCalls, long randomNumbers)
    {
        ProgramMachine old = Current!;
        // A history's positions are amounts of fuel, and the states before and after the upgrade need different ones.
        var state = new MachineState { IsRunning = old.IsRunning, Fuel = old.Fuel + 1, HostCalls = hostCalls };
        Current = new ProgramMachine(machine, _id, Limits, _context.Host, old.Module, state);
        (_identity, _random.Position) = (new Identity(_identity) { Template = _context.Template.Hash }, randomNumbers);
        _arguments = [_context.Template.File, .. _context.Template.Arguments];
        RequireSnapshot();
    }

    /// <param name="at">Unix milliseconds.</param>
    public void FailPendingCalls(CallResult failure, long at)
    {
        foreach (ScheduledCall timer in _host.Schedule.Timers) _inbox.Complete(timer.Call, failure.Clone(), at);
        foreach (Call task in _inbox.RemoveTasks()) _inbox.Complete(task, failure.Clone(), at);
        while (_inbox.Count > 0) _inbox.Complete(_inbox.Dequeue(), failure.Clone(), at);
    }

    public void SetRandomPosition(long position) => _random.Position = position;

    public RandomSequence CopyRandomSequence() => new(_identity.Secret.Memory, _random.Position);

    /// <returns>False if the program had already ended.</returns>
    public bool Terminate()
    {
        if (HasEnded) return false;
        (_isClosed, _needsSnapshot) = (true, true);
        _output.SkipStored();
        return TryExit(ProgramStatus.Terminated, 0);
    }

    /// <summary>Fails the call that is running or next, or the next host function of top-level code. It must precede <see cref="Resume"/>.</summary>
    public void SkipCall()
    {
        if (!IsInRun) return;
        ProgramMachine current = Current!;
        _host.SkipsHostCall = current is { IsRunning: true, Function: null };
        if (TrySkipOperations() || _host.SkipsHostCall || (IsServiceEnding && !current.IsRunning) || TrySkipStep(current)) return;
        while (_inbox.First is { Function: "" } waiting) _inbox.Complete(_inbox.Dequeue(), new CallResult(), waiting.At);
        if (_inbox.First is not { } call) return;
        _host.Cancel();
        current.Skip();
        _output.SkipStored();
        RequireSnapshot();
        Finish(_inbox.Dequeue(), Skipped(call.Function));
    }

    /// <remarks>The previous activation may have got further into the first call than the journal shows, so that one counts as started.</remarks>
    public bool HasStarted(Call call) =>
        _inbox.IsTask(call) || (ReferenceEquals(_inbox.First, call) && (Current!.IsInPlainCall || ReferenceEquals(_inheritedFirst, call)));

    /// <summary>Raises <c>CancelledError</c> in a task at its next step, and in a plain call when it is blocked.</summary>
    /// <returns>The response to the request.</returns>
    public IResponse RequestCancel(Call call)
    {
        _log.Record(new ProgramEvent { CancellationRequested = call.Key.ToString() });
        _inbox.RequestCancellation(call.Key);
        return new Accepted();
    }

    /// <summary>Starts the next run of an interactive session on a machine that its prompt has prepared.</summary>
    /// <returns>The number of the run.</returns>
    public int Evaluate(Machine machine, IReadOnlyList<string> arguments)
    {
        var state = new MachineState { IsRunning = true, Fuel = Fuel, HostCalls = Current?.HostCalls ?? 0 };
        (Current, RunExit, _arguments) = (new ProgramMachine(machine, _id, Limits, _context.Host, "", state), null, arguments);
        _input.Reset();
        Run++;
        StartedRun();
        return Run;
    }

    /// <summary>Ends the current run of an interactive session.</summary>
    public void Interrupt()
    {
        if (IsInRun) TryExit(ProgramStatus.Terminated, 0);
    }

    /// <summary>Applies the end of a run.</summary>
    public void Exit(RunExit exit)
    {
        _output.Flush(_log.Clock.Now);
        bool canEnd = IsInRun && (Kind == ProgramKind.Service ? IsServiceEnding && !Current!.IsRunning : Current!.Machine.State.Ended);
        if (!canEnd && exit.Status != (int)ProgramStatus.Terminated) throw _log.Diverged("it waits where it had ended");
        _log.Observer?.RunEnded(exit);
        (_finalFuel, RunExit) = (Fuel, exit);
        if (exit.RecentRestarts.Count > 0) _recentRestarts = exit.RecentRestarts;
        _host.Cancel();
        _host.Operations.Undo(0);
        if (exit.Status != (int)ProgramStatus.Terminated) _log.Step(BitConverter.GetBytes(Current!.Machine.State.Code), Fuel);
        if (exit.Status == (int)ProgramStatus.Failed && Kind == ProgramKind.Script) ReportCrash();
        // The timers of a script that completes still fire, and so do a prompt's.
        bool keepsTimers = Kind == ProgramKind.Interactive ? !_isClosed : Kind == ProgramKind.Script && exit is { Status: (int)ProgramStatus.Completed, RestartDue: 0 };
        while (!keepsTimers && _host.Schedule.NextTimer is { } timer) _inbox.Complete(_host.Schedule.RemoveTimer(timer.Number)!.Call, EndedResult(), exit.At);
        foreach (Call task in _inbox.RemoveTasks()) Complete(task, EndedResult(), exit.At);
        while (_inbox.Count > 0) Complete(_inbox.Dequeue(), EndedResult(), exit.At);
        if (_log.IsLive) EmitExit();
    }

    public void Restart()
    {
        // Host calls keep counting, because the next run must not repeat the idempotency keys of the last.
        (Current, RunExit) = (Load(new MachineState { Fuel = Fuel, HostCalls = Current!.HostCalls + 1 }), null);
        Run++;
        if (_log.IsLive) StartedRun();
    }

    public CrashReport Report()
    {
        Machine machine = Current!.Machine;
        List<VmEvent> events = _runStarted is { } started ? [VmEvent.Started(machine, started)] : [];
        if (RunExit is not null && machine.State.Ended) events.Add(VmEvent.Ended(machine, machine.State, DateTimeOffset.FromUnixTimeMilliseconds(RunExit.At)));
        return CrashReport.Of(machine, events) with { Traceback = PythonTraceback.StateOf(machine) };
    }

    /// <summary>Returns the new failures to log and keep, each with the number of failures so far. A replay repeats them with the same numbers.</summary>
    /// <remarks>The number is 0 for a failure that is not counted, and that no replay repeats.</remarks>
    public IReadOnlyList<(long Count, ProgramFailure Failure)> TakeFailures()
    {
        (IReadOnlyList<(long, ProgramFailure)> failures, _untakenFailures) = (_untakenFailures ?? (IReadOnlyList<(long, ProgramFailure)>)[], null);
        return failures;
    }

    public bool TakeSnapshotRequest()
    {
        (bool needed, _needsSnapshot) = (_needsSnapshot, false);
        return needed;
    }

    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Identity = new Identity(_identity) { Engine = _log.Engine };
        (snapshot.Machine, snapshot.RandomNumbers, snapshot.Exit) = (Current!.Save(), _random.Position, RunExit);
        (snapshot.Calls, snapshot.Failures, snapshot.Run, snapshot.InitializationFailure) = (Calls, _failures, Run, _initializationFailure);
        snapshot.RecentRestarts.AddRange(_recentRestarts);
        _chooser.Save(snapshot);
    }

    private ProgramMachine Load(MachineState state) => Load(state, Limits);

    private ProgramMachine Load(MachineState state, RecordedLimits limits) =>
        ProgramMachine.Load(_context.Template, _context.Image!, _id, limits, _context.Host, state);

    private bool TryContinueService(ProgramMachine current)
    {
        if (IsServiceEnding) return _initializationFailure is null ? TryExit(ProgramStatus.Completed, 0) : TryExit(ProgramStatus.Failed, 1);
        if (_newLimits is not null && (_inbox.Count == 0 || Calls + _inbox.TaskCount >= _inheritedCalls))
        {
            ApplyNewLimits(current);
            return true;
        }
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
            if (!_log.TrySynchronize()) return false;
            if (_chooser.Choose(loop) is (not LoopStep.None and var step, var argument))
            {
                current.Begin(step, argument);
                return true;
            }
        }
        (Call call, _inheritedFirst) = (_inbox.First!, null);
        if (_log.IsLive && call is { At: > 0, Due: 0 }) Telemetry.QueueTime.Record(Math.Max(0, _log.Clock.Now.ToUnixTimeMilliseconds() - call.At) / 1e3);
        if (call.Function.Length == 0) _inbox.Complete(_inbox.Dequeue(), new CallResult(), call.At);
        else
        {
            _log.Observer?.CallStarted(call);
            if (current.Begin(call) is { } rejected) Finish(_inbox.Dequeue(), rejected);
        }
        return true;
    }

    /// <remarks>This waits for the calls that were queued at activation, because they may already have completed once, under the old limits.</remarks>
    private void ApplyNewLimits(ProgramMachine current)
    {
        (RecordedLimits limits, _newLimits) = (_newLimits!, null);
        MachineState state = current.Save();
        try
        {
            Current = Load(state, limits);
        }
        catch (InvalidDataException)
        {
            // The heap is already larger than the new limit, so it keeps the old one.
            Current = Load(state, limits = new RecordedLimits(limits) { HeapBytes = Limits.HeapBytes });
        }
        _identity = new Identity(_identity) { Limits = limits };
        RequireSnapshot();
    }

    private bool TryAnswer(ProgramMachine current, HostRequest request)
    {
        switch (request.Kind)
        {
            case HostRequestKind.Function:
                _output.Flush(_log.Clock.Now);
                HostCallRequest call = current.Calls!.ReadHostCall(_context.Id.Tenant, Limits.PayloadBytes);
                if (call is not (LoopRequest.Returned or LoopRequest.Failed)) return _host.TryStart(current, call, Limits);
                EndTask(current, call);
                current.Calls.CompleteHostCall(HostResultData.None);
                return true;
            case HostRequestKind.Clock:
                if (!_log.TrySynchronize()) return false;
                current.Machine.Reply(new HostReply.Milliseconds(request.Index == 1 ? _log.Clock.MonotonicMilliseconds : _log.Clock.WallMilliseconds));
                return true;
            case HostRequestKind.Random:
                current.Machine.Reply(new HostReply.Number(_random.Next()));
                return true;
            case HostRequestKind.Line:
                string? line = _input.Read();
                _log.Observer?.LineRead(line);
                _log.Step([], Fuel);
                current.Machine.Reply(ReplyOf(line));
                return true;
            default:
                current.Machine.Reply(ReplyOf(request.Index >= 0
                    ? _arguments.ElementAtOrDefault(request.Index) : _context.Template.Environment.ElementAtOrDefault(-1 - request.Index)));
                return true;
        }

        static HostReply ReplyOf(string? text) => text is null ? new HostReply.End() : new HostReply.Text(text);
    }

    private static CallResult Skipped(string function) =>
        CallResult.Failed(FailureKind.Faulted, $"{function}() was skipped by an operator, because it crashed its node.", "Skipped");

    /// <summary>Fails the host functions that tasks await. If any is in flight, it is the likeliest cause of a crash.</summary>
    private bool TrySkipOperations()
    {
        Operation[] functions = _host.Operations.Functions;
        foreach (HostResult skipped in functions.Select(function => _host.Operations.ToEvent(function, HostCallBroker.Skipped)))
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
        if (Loop is not { } loop || (current.IsRunning ? current.Step == LoopStep.None : !loop.HasReady)) return false;
        if (!current.IsRunning) current.Begin(LoopStep.Run, 0);
        _host.Cancel();
        current.Skip();
        current.Calls!.RollBack();
        _host.Undo(current);
        _output.SkipStored();
        FailStep(current, Skipped(current.Function!));
        return true;
    }

    private void EndTask(ProgramMachine current, HostCallRequest ended)
    {
        switch (ended)
        {
            case LoopRequest.Returned returned when _inbox.RemoveTask(returned.CallNumber) is { } call:
                Finish(call, current.ResultOf(call.Function, returned));
                break;
            case LoopRequest.Failed { Failure: var failure } failed:
                var result = CallResult.Failed(FailureKind.Raised, failure.Message, failure.Type, failure.Traceback);
                if (failed.CallNumber == 0) ReportUnobserved(failed.Function, result);
                if (_inbox.RemoveTask(failed.CallNumber) is not { } task) return;
                Finish(task, result);
                break;
            default:
                return;
        }
        if (current.Step != LoopStep.None) current.RenewFuel();
    }

    /// <summary>Handles a step that has exceeded a limit and was undone, or that the event loop itself could not complete.</summary>
    private void FailStep(ProgramMachine current, CallResult result)
    {
        bool isUndone = result.FailureKind != FailureKind.Raised;
        if (isUndone) RequireSnapshot();
        if (current.Step == LoopStep.Adopt)
        {
            if (_inbox.RemoveTask(current.StepArgument) is { } call) Finish(call, result);
        }
        else if (current.Step == LoopStep.Run && isUndone)
        {
            if (_inbox.RemoveTask(current.Calls!.Loop.FirstReady.Call) is { } call) Finish(call, result);
            else ReportUnobserved(current.Function!, result);
            current.Begin(LoopStep.Abort, 0);
        }
        else
        {
            // The memory is full, or the program has damaged its loop. The same step would fail for ever.
            current.Calls!.DropTasks();
            _host.Operations.Undo(0);
            ReportUnobserved("asyncio", result);
            foreach (Call call in _inbox.RemoveTasks()) Finish(call, result.Clone());
        }
    }

    private void ReportUnobserved(string function, CallResult result)
    {
        ReportFailure(function, result.FailureKind == FailureKind.MissingFunction ? "AttributeError" : result.Type, result.Message, result.Traceback);
        _output.Printed.Add(new VmEffect.Print(result.Traceback.Length > 0 ? result.Traceback : $"{result.Message}\n") { IsError = true });
        _output.Flush(_log.Clock.Now);
    }

    /// <param name="at">Unix milliseconds.</param>
    private void Complete(Call call, CallResult result, long at)
    {
        _inbox.Complete(call, result, at);
        if (call.Caller.Length == 0) return;
        // The activation that completed the call first may have failed before it woke the caller.
        if (!_log.IsLive) (_callersToWake ??= []).Add(call.Caller);
        else if (at - call.At > WakeAfterMilliseconds) _gate.Emit(new ProgramEffect.WakeCaller(call.Caller));
    }

    /// <param name="call">Null for the top-level code.</param>
    private void Finish(Call? call, CallResult result)
    {
        _log.Observer?.CallFinished(call, result);
        _log.Step(result.Failure == 0 ? result.Value.Span : Encoding.UTF8.GetBytes(result.Type), Fuel);
        // A result leaves only once the journal proves its call, so that nothing after a crash can overtake it: a query, a skip or an upgrade.
        if (_log.IsLive && _context.Template.IsDurable) _log.RecordProgress();
        // No replay should have to reproduce the exact instruction at which a limit was reached.
        if (result.FailureKind == FailureKind.Limit) RequireSnapshot();
        // Whoever cancelled a call expects it to end that way.
        if (result.Failure != 0 && call is { CallMode: not CallMode.Call } && result.Type != CallResult.Cancelled) ReportUnobserved(call.Function, result);
        else if ((result.Failure != 0 && call is null) || result.FailureKind is FailureKind.Limit or FailureKind.Faulted)
            ReportFailure(call?.Function ?? "", result.Type, result.Message, result.Traceback);
        // Its caller has stopped waiting. A replay may learn that earlier, so the failure is not counted.
        else if (result.Failure != 0 && _log.IsLive && call is { IsRetained: true, IdempotencyKey: "" } && result.Type != CallResult.Cancelled)
            (_untakenFailures ??= []).Add((0, new ProgramFailure(_log.Clock.Now, call.Function, result.Type, result.Message, result.Traceback)));
        _output.Flush(_log.Clock.Now);
        if (call is null)
        {
            (_initializationFailure, _host.SkipsHostCall) = (result.Failure != 0 ? result : null, false);
            return;
        }
        Calls++;
        Complete(call, result, _log.Clock.Now.ToUnixTimeMilliseconds());
    }

    private bool TryExit(ProgramStatus status, int code)
    {
        if (!_log.IsLive) return false;
        var exit = new RunExit { At = _log.Clock.Now.ToUnixTimeMilliseconds(), Status = (int)status, Code = code };
        if (status != ProgramStatus.Terminated)
            RestartLimits.Decide(exit, (RestartPolicy)_context.Template.Restart, _context.Options.Vm.Restart, _recentRestarts, _log.Clock.Monotonic);
        if (exit.RestartDue > 0) _log.RecordTime();
        _log.Record(new ProgramEvent { Exited = exit });
        // The catalog must have an in-memory program's end, too, before anyone learns of it.
        _gate.RequireCommit();
        Exit(exit);
        return true;
    }

    private void RequireSnapshot()
    {
        if (!_log.IsLive || !_context.Template.IsDurable) return;
        _needsSnapshot = true;
        _gate.RequireCommit();
    }

    private CallResult EndedResult() => _initializationFailure?.Clone() ?? CallResult.Failed(FailureKind.Ended, EndedMessage(_context.Id, (ProgramStatus)RunExit!.Status));

    /// <summary>Tells a caller how a program ended.</summary>
    public static string EndedMessage(ProgramId id, ProgramStatus status)
    {
        string how = status switch
        {
            ProgramStatus.Completed => "has completed",
            ProgramStatus.Failed => "has failed",
            ProgramStatus.Lost => "was in memory only, and was lost with its node",
            _ => "was terminated",
        };
        return $"The program '{id}' {how}.{(id.Node is null ? " Delete it to use its name again." : "")}";
    }

    private void ReportCrash()
    {
        Machine machine = Current!.Machine;
        if (machine.State.Stop == Stop.Raised)
        {
            string message = PythonTraceback.MessageOf(machine);
            ReportFailure("", message.Split(':')[0], message, PythonTraceback.Of(machine)!);
        }
        else ReportFailure("", "Crash", $"The program {machine.State.ToText()}.", PythonTraceback.Of(machine) ?? "");
    }

    private void ReportFailure(string function, string type, string message, string traceback)
    {
        CallResult shortened = CallResult.Failed(FailureKind.Raised, message, type, traceback);
        (_untakenFailures ??= []).Add((++_failures, new ProgramFailure(_log.Clock.Now, function, shortened.Type, shortened.Message, shortened.Traceback)));
    }

    private void StartedRun()
    {
        _runStarted = Fuel == 0 || Run > 1 ? _log.Clock.Now : null;
        _gate.Emit(new ProgramEffect.Started(Run));
    }

    private void EmitExit()
    {
        var status = (ProgramStatus)RunExit!.Status;
        _gate.Emit(new ProgramEffect.Exited(new ProgramExit(status, RunExit.Code, Fuel, Math.Max(1, Run))
        {
            Result = Current?.Machine.State,
            Crash = status == ProgramStatus.Failed ? Report() : null,
            RestartsIn = RunExit.RestartDue > 0 ? TimeSpan.FromMilliseconds(RunExit.Backoff) : null,
        }, HasEnded));
    }
}
