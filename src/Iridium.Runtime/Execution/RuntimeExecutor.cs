using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Failures;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Drives a program's machine: it runs it, replies to its requests, and ends and restarts runs. A service's calls are
/// left to <see cref="RuntimeCallRunner"/>.
/// </summary>
internal sealed class RuntimeExecutor
{
    /// <summary>What starting or finishing a call counts against a slice's fuel.</summary>
    private const int StepFuel = 200;

    private readonly ProgramContext _context;
    private readonly Journal _log;
    private readonly OutputGate _gate;
    private readonly Inbox _inbox;
    private readonly InputLines _input;
    private readonly ProgramOutput _output;
    private readonly HostCallBroker _host;
    private readonly RandomSequence _random;
    private readonly Guid _id;
    private Identity _identity;
    private IReadOnlyList<string> _arguments;
    private IReadOnlyList<long> _recentRestarts;
    private RecordedLimits? _newLimits;
    private DateTimeOffset? _runStarted;
    private long _finalFuel;
    private bool _isClosed;

    public RuntimeExecutor(
        ProgramContext context,
        Journal log,
        OutputGate gate,
        Inbox inbox,
        InputLines input,
        ProgramOutput output,
        HostCallBroker host,
        ProgramSnapshot snapshot
    )
    {
        _context = context;
        _log = log;
        _gate = gate;
        _inbox = inbox;
        _input = input;
        _output = output;
        _host = host;
        _identity = snapshot.Identity;
        _random = new RandomSequence(_identity.Secret.Memory, snapshot.RandomNumbers);
        _id = _random.ProgramId;
        Failures = new FailureLog(log, output, snapshot.Failures);
        Service = new RuntimeCallRunner(context, log, gate, inbox, output, host, Failures, () => Current!, snapshot);
        RunExit = snapshot.Exit;
        _recentRestarts = snapshot.RecentRestarts;
        Run = Kind == ProgramKind.Interactive ? 0 : Math.Max(1, snapshot.Run);
        if (context.Image is not null)
            Current = Load(snapshot.Machine ?? new MachineState());
        _finalFuel = Current?.Fuel ?? 0;
        _arguments = Current?.Calls is null ? context.Template.Arguments : context.Template.Argv;
    }

    public RuntimeCallRunner Service { get; }

    public FailureLog Failures { get; }

    /// <summary>
    /// Whether the program has grown while its tenant stores far too much. Its code then fails at its next request.
    /// </summary>
    public bool IsOvergrown { get; set; }

    /// <summary>The machine of the current run; null for an interactive session before its first evaluation.</summary>
    public RuntimeMachine? Current { get; private set; }

    /// <summary>The exit of the current run, if it has ended.</summary>
    public RunExit? RunExit { get; private set; }

    /// <summary>The number of the current run, from 1.</summary>
    public int Run { get; private set; }

    /// <summary>The calls that have completed.</summary>
    public long Calls => Service.Calls;

    public RecordedLimits Limits => _identity.Limits;

    /// <inheritdoc cref="Causation.Input"/>
    public Guid LatestInput => _host.Causation.Input;

    /// <summary>The fuel used by all runs.</summary>
    /// <remarks>After an evaluation, a prompt may reset its machine.</remarks>
    public long Fuel => IsInRun ? Current!.Fuel : _finalFuel;

    public long? RestartDue => RunExit is { RestartDue: > 0 } ? RunExit.RestartDue : null;

    public bool HasEnded => Kind == ProgramKind.Interactive ? _isClosed : RunExit is { RestartDue: 0 };

    /// <summary>Whether the program is a service whose top-level code failed.</summary>
    public bool HasFailedToInitialize => Service.InitializationFailure is not null;

    /// <summary>
    /// Whether it is an instance that has ended with <c>delete=True</c>, which a new call starts again.
    /// </summary>
    public bool IsNameFree => MayStartAgain && _host.Ending.FreesName;

    /// <summary>Whether it has ended, and is no child program, which only <c>start()</c> starts again.</summary>
    public bool MayStartAgain => HasEnded && _context.Id.Name.Split('/')[0] == _context.Template.Deployment;

    /// <summary>
    /// Whether the program has been started again, and has not run since. It has no state that an upgrade must keep.
    /// </summary>
    public bool IsUnstarted { get; private set; }

    /// <summary>When a graceful end is cut short, on the monotonic clock.</summary>
    public long? EndingDeadline => IsInRun ? _host.Ending.Deadline : null;

    /// <summary>Running, Waiting, Restarting, or how the program ended.</summary>
    public ProgramStatus Status =>
        HasEnded ? (ProgramStatus)RunExit!.Status
        : RestartDue is not null ? ProgramStatus.Restarting
        : IsBusy ? ProgramStatus.Running
        : ProgramStatus.Waiting;

    /// <summary>Whether the program can run, or waits for a commit or a host call other than a sleep.</summary>
    private bool IsBusy =>
        WillRun || (_host.Pending is not null && !_host.IsSleeping) || _host.Operations.IsCallingHost;

    /// <summary>Not 0 while a one-shot program waits for a line; different for each wait.</summary>
    public long InputRequest => IsInRun && IsWaitingForLine ? _log.Progress.Steps + 1 : 0;

    /// <summary>The call that is running and how many are queued; null if none is.</summary>
    public string? Detail
    {
        get
        {
            if (Kind != ProgramKind.Service || !IsInRun || !Current!.IsRunning)
                return null;
            string place = Current.Function switch
            {
                null => "in its top-level code",
                "" => "in its event loop",
                var function => $"in {function}()",
            };
            int queued = _inbox.Count - (Current.IsInPlainCall ? 1 : 0);
            return queued == 0 ? place : $"{place}, {queued:N0} {(queued == 1 ? "call" : "calls")} queued";
        }
    }

    /// <summary>Whether the program continues only when a commit has been confirmed.</summary>
    public bool IsWaitingForCommit => Service.IsWaitingForCommit;

    public bool CanRun => IsInRun && !IsBlocked && HasWork;

    /// <summary>Whether it goes on without new input. After a crash, a call starts only after a commit.</summary>
    public bool WillRun => CanRun || IsWaitingForCommit;

    /// <summary>Whether a service's top-level code has yet to succeed.</summary>
    public bool IsStarting => IsInRun && (Current is { IsRunning: true, Function: null } || HasFailedToInitialize);

    /// <summary>Whether a live service is between calls, and no end has begun.</summary>
    public bool MayComplete => _log.IsLive && Kind == ProgramKind.Service && IsBetweenCalls && !Service.IsEnding;

    private bool IsBetweenCalls => IsInRun && !Current!.IsRunning;

    private bool IsBlocked => _host.Pending is not null || IsWaitingForLine || IsWaitingForCommit;

    private bool HasWork =>
        Current!.IsRunning || _inbox.Count > 0 || HasFailedToInitialize || _newLimits is not null || LoopHasWork;

    private bool LoopHasWork =>
        Loop is { } loop && (Service.CanStep(loop) || Service.HasFinishedPhase(loop) || UndecidedAtEnd is not null);

    private Operation? UndecidedAtEnd =>
        _host.Ending.Phase == EndingPhase.CleaningUp ? _host.Operations.NextUndecided : null;

    /// <summary>
    /// When the event loop's next timer lets the program run, on the monotonic clock; null if it can run already, or is
    /// busy.
    /// </summary>
    public long? LoopDeadline =>
        IsBetweenCalls && Loop?.NextTimer is { } due && due > _log.Clock.TimerTime ? due : null;

    /// <summary>
    /// Whether a service is between calls and steps, or a one-shot program waits for a line or sleeps.
    /// </summary>
    public bool CanUpgrade =>
        IsInRun
        && !Service.IsEnding
        && Current!.Calls is not null
        && (
            Kind == ProgramKind.Service
                ? !Current.IsRunning
                : _host.IsSleeping || Current.Machine.PendingRequest is { Kind: HostRequestKind.Line }
        );

    /// <summary>The response to a new call or line if the program has ended, or is ending; otherwise null.</summary>
    public IResponse? EndedResponse =>
        HasEnded ? EndedResult().ToResponse()
        : _host.Ending.HasBegun && !_host.Ending.IsUndoable
            ? Failed.Ended(_context.Id, _host.Ending.Status, _host.Ending.FreesName)
        : null;

    private ProgramKind Kind => _context.Template.ProgramKind;

    /// <summary>A one-shot program runs its loop itself.</summary>
    private ProgramLoop? Loop => Kind == ProgramKind.Service ? Current!.Loop : null;

    private bool IsInRun => Current is not null && RunExit is null;

    private bool IsWaitingForLine =>
        Current!.Machine.PendingRequest is { Kind: HostRequestKind.Line } && !_input.CanRead;

    /// <summary>Emits what a new activation must repeat.</summary>
    public void Resume()
    {
        if (Run > 0)
            StartedRun();
        if (RunExit is not null)
            EmitExit();
        _host.Resume(Current);
        Service.Resume();
    }

    /// <summary>Does the next thing that the program can do.</summary>
    /// <returns>False if it is blocked.</returns>
    public bool TryStep(IEngine engine, ref long fuel)
    {
        if (!CanRun)
            return false;
        IsUnstarted = false;
        RuntimeMachine current = Current!;
        if (!current.IsRunning)
        {
            fuel -= StepFuel;
            return TryContinueService(current);
        }
        if (Kind == ProgramKind.Service && Service.TryFinish(current) is { } result)
        {
            Finish(current, result, ref fuel);
            return true;
        }
        RunResult state = current.Machine.State;
        if (state.Ended)
            return TryExit(
                state.Stop is Stop.Halted or Stop.RanOff ? ProgramStatus.Completed : ProgramStatus.Failed,
                state.Code
            );
        if (current.Machine.PendingRequest is { } request)
        {
            fuel -= request.Kind == HostRequestKind.Function ? StepFuel : 1;
            return TryReply(current, request, ref fuel);
        }
        bool isBoundedOneShot = Kind == ProgramKind.OneShot && Limits.BoundsOneShots;
        if (isBoundedOneShot && current.CallFuelLeft <= 0)
        {
            current.Machine.EndAtFuelLimit();
            return true;
        }
        long slice = Kind == ProgramKind.Service || isBoundedOneShot ? Math.Clamp(current.CallFuelLeft, 1, fuel) : fuel;
        fuel -= Math.Max(1, engine.Run(current.Machine, slice, _output.Printed).FuelUsed);
        if (_output.Printed.Count > 0)
            _output.LiveTraceParent =
                !_log.IsLive ? null
                : current.Calls is null ? ""
                : _host.TraceParentOf(current) ?? "";
        // A slice that ends early for its output also ends the turn, so that the output can be delivered and its rate
        // limited.
        if (_output.Printed.Count > 0 && current.Machine.State.Stop == Stop.OutOfFuel)
            fuel = 0;
        return true;
    }

    /// <summary>Changes a service's limits as soon as it is between calls.</summary>
    public void SetLimits(RecordedLimits limits)
    {
        _newLimits = Kind == ProgramKind.Service && !limits.Equals(Limits) ? limits : null;
        if (_newLimits is null || !IsBetweenCalls)
            return;
        if (_inbox.Count == 0 && !Service.IsEnding)
            ApplyNewLimits(Current!);
    }

    /// <summary>
    /// Continues on the machine that an upgrade has made, with the template that the context now has.
    /// </summary>
    public void Replace(Machine machine, long hostCalls, long randomNumbers)
    {
        Invariant.Require(CanUpgrade, "A machine is replaced only between calls, or while it waits.");
        RuntimeMachine old = Current!;
        // A history's positions are amounts of fuel, and the states before and after the upgrade need different ones.
        var state = new MachineState
        {
            IsRunning = old.IsRunning,
            Fuel = old.Fuel + 1,
            CallBegan = machine.FuelUsed,
            HostCalls = hostCalls,
        };
        Current = new RuntimeMachine(machine, Limits, _context.Id.Tenant, old.Module, state);
        Current.Loop.NoteChange();
        _identity = new Identity(_identity) { Template = _context.Template.Hash };
        _random.Position = randomNumbers;
        _arguments = _context.Template.Argv;
        Service.RequireSnapshot();
    }

    /// <summary>
    /// Makes a program that <see cref="IsUnstarted"/> start on the template that the context now has.
    /// </summary>
    public void Reload()
    {
        Current = Load(new MachineState { Fuel = Fuel + 1, HostCalls = Current!.HostCalls });
        _identity = new Identity(_identity) { Template = _context.Template.Hash };
        _arguments = _context.Template.Argv;
        Service.RequireSnapshot();
    }

    /// <summary>Lets a copy draw the same random numbers as another one.</summary>
    public void SetRandomPosition(long position) => _random.Position = position;

    public RandomSequence CopyRandomSequence() => new(_identity.Secret.Memory, _random.Position);

    /// <returns>False if the program had already ended.</returns>
    public bool Terminate(string by)
    {
        if (HasEnded)
            return false;
        _isClosed = true;
        Service.RequireSnapshot();
        _output.SkipStored();
        return TryExit(ProgramStatus.Terminated, 0, by: by);
    }

    /// <summary>Handles another program's <c>end()</c> of a service.</summary>
    public IResponse End(GracefulEnd request, string by)
    {
        if (!_host.Ending.WasRequestedBy(request.Cause))
        {
            if (HasEnded && !request.FreesName)
                return EndedResponse!;
            BeginCancelling(
                new EndRequest
                {
                    FreesName = request.FreesName,
                    Cause = Causation.ToBytes(request.Cause),
                    By = by,
                }
            );
            if (IsInRun && Current is { IsRunning: true, Function: null })
                Terminate(by);
            else if (IsInRun && !Current!.IsRunning && Service.HasFinishedPhase(Loop!))
                TryExit(_host.Ending.Status, 0);
        }
        return request.Waits && IsInRun && _host.Ending.HasBegun ? new Busy("it is ending") : new Done();
    }

    /// <summary>Ends a service that has nothing left to do. Tasks that still wait are cancelled first.</summary>
    public void Complete(bool freesName)
    {
        BeginCancelling(new EndRequest { FreesName = freesName, IsCompletion = true });
        if (Service.HasFinishedPhase(Loop!))
            TryExit(ProgramStatus.Completed, 0);
    }

    /// <summary>Cuts the current phase of a graceful end short, if its time is up.</summary>
    public void EnforceEndingDeadline()
    {
        _host.HoldEnding();
        if (!(EndingDeadline <= _log.Clock.Monotonic))
            return;
        if (!_host.Ending.IsCancelling)
        {
            BeginCancelling();
            return;
        }
        Service.RequireSnapshot();
        _output.SkipStored();
        TryExit(_host.Ending.Status, 0, isForced: true);
    }

    /// <inheritdoc cref="RuntimeCallRunner.SkipCall"/>
    public void SkipCall()
    {
        if (IsInRun)
            Service.SkipCall(Current!);
    }

    /// <summary>Starts the next run of an interactive session on a machine that its prompt has prepared.</summary>
    /// <returns>The number of the run.</returns>
    public int Evaluate(Machine machine, IReadOnlyList<string> arguments)
    {
        var state = new MachineState
        {
            IsRunning = true,
            Fuel = Fuel,
            HostCalls = Current?.HostCalls ?? 0,
        };
        Current = new RuntimeMachine(machine, Limits, _context.Id.Tenant, "", state);
        RunExit = null;
        _arguments = arguments;
        _input.Reset();
        Run++;
        StartedRun();
        return Run;
    }

    /// <summary>Ends the current run of an interactive session.</summary>
    public void Interrupt()
    {
        if (IsInRun)
            TryExit(ProgramStatus.Terminated, 0);
    }

    /// <summary>Applies the end of a run.</summary>
    public void Exit(RunExit exit)
    {
        _output.Flush(_log.Clock.Now);
        bool canEnd =
            IsInRun
            && (Kind == ProgramKind.Service ? Service.IsEnding && !Current!.IsRunning : Current!.Machine.State.Ended);
        bool isAbrupt = exit.IsForced || exit.Status == (int)ProgramStatus.Terminated;
        if (!canEnd && !isAbrupt)
            throw _log.Diverged("it waits where it had ended");
        _log.Observer?.RunEnded(exit);
        _finalFuel = Fuel;
        RunExit = exit;
        if (exit.RecentRestarts.Count > 0)
            _recentRestarts = exit.RecentRestarts;
        _host.Cancel();
        _host.Operations.Undo(0);
        if (!isAbrupt)
            _log.Step(BitConverter.GetBytes(Current!.Machine.State.Code), Fuel);
        if (exit.Status == (int)ProgramStatus.Failed && Kind == ProgramKind.OneShot)
            Failures.ReportCrash(Current!.Machine, new LimitFailure(Limits, _context.Id.Tenant));
        // The timers of a one-shot program that completes still fire, and so do a prompt's.
        bool keepsTimers =
            Kind == ProgramKind.Interactive
                ? !_isClosed
                : Kind == ProgramKind.OneShot && exit is { Status: (int)ProgramStatus.Completed, RestartDue: 0 };
        while (!keepsTimers && _host.Schedule.NextTimer is { } timer)
            _inbox.Complete(_host.Schedule.RemoveTimer(timer.Number)!.Call, EndedResult(), exit.At);
        _inbox.DropParked(_ => true);
        foreach (Call task in _inbox.RemoveTasks())
            _inbox.Complete(task, EndedResult(started: task), exit.At);
        if (Current is { IsInPlainCall: true } && _inbox.First is { } running)
            _inbox.Complete(_inbox.Dequeue(), EndedResult(started: running), exit.At);
        while (_inbox.Count > 0)
            _inbox.Complete(_inbox.Dequeue(), EndedResult(), exit.At);
        if (_log.IsLive)
            EmitExit();
    }

    /// <summary>Starts the next run of a one-shot program, or an instance whose name is free.</summary>
    /// <remarks>
    /// The instance keeps what it knows about its callers. So a request that its predecessor has accepted is recognized
    /// when it is repeated, gets its original result, and does not run again.
    /// </remarks>
    public void Restart()
    {
        _host.Ending.Clear();
        _host.Events.Restart();
        _host.Confirm();
        Service.Reset();
        _isClosed = false;
        IsUnstarted = Kind == ProgramKind.Service && _log.IsLive;
        // Host calls keep counting, because the next run must not repeat the idempotency keys of the last.
        Current = Load(new MachineState { Fuel = Fuel, HostCalls = Current!.HostCalls + 1 });
        RunExit = null;
        Run++;
        if (_log.IsLive)
            StartedRun();
    }

    /// <summary>Describes the current machine.</summary>
    public CrashReport Report()
    {
        Machine machine = Current!.Machine;
        List<VmEvent> events = _runStarted is { } started ? [VmEvent.Started(machine, started)] : [];
        if (RunExit is not null && machine.State.Ended)
            events.Add(VmEvent.Ended(machine, machine.State, DateTimeOffset.FromUnixTimeMilliseconds(RunExit.At)));
        return CrashReport.Of(machine, events) with { Traceback = PythonTraceback.StateOf(machine) };
    }

    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Identity = new Identity(_identity)
        {
            Engine = _log.Engine,
            Node = _log.Node,
            Tenant = Identity.TenantOf(_log.Tenant),
        };
        snapshot.RandomNumbers = _random.Position;
        snapshot.Exit = RunExit;
        snapshot.Failures = Failures.Count;
        snapshot.Run = Run;
        snapshot.RecentRestarts.AddRange(_recentRestarts);
        Service.Save(snapshot);
    }

    private RuntimeMachine Load(MachineState state, RecordedLimits? limits = null) =>
        RuntimeMachine.Load(_context, _id, limits ?? Limits, state);

    private void Finish(RuntimeMachine current, CallResult result, ref long fuel)
    {
        _host.Confirm();
        Service.Finish(current, result);
        // Undoing a call takes time but no fuel, so the turn ends.
        if (result.FailureKind == FailureKind.Limit)
            fuel = 0;
    }

    private bool TryContinueService(RuntimeMachine current)
    {
        if (HasFailedToInitialize)
            return TryExit(ProgramStatus.Failed, 1);
        if (UndecidedAtEnd is { } undecided)
        {
            _host.CancelUndecided(undecided);
            return true;
        }
        if (Service.HasFinishedPhase(current.Loop))
        {
            if (_host.Ending.IsCancelling)
                return TryExit(_host.Ending.Status, 0);
            BeginCancelling();
            return true;
        }
        if (_newLimits is not null && !Service.HasInheritedCalls)
        {
            ApplyNewLimits(current);
            return true;
        }
        return Service.TryBeginNext(current);
    }

    /// <param name="request">Null if the program's own ending has got that far.</param>
    private void BeginCancelling(EndRequest? request = null)
    {
        request ??= new EndRequest();
        request.Deadline = _log.Clock.After(Ending.CleanupTime(Limits.CallTimeout));
        _log.Record(new JournalRecord { EndRequested = request });
        _host.Ending.Apply(request);
        _host.HoldEnding();
    }

    /// <remarks>
    /// This waits for the calls that were queued at activation, because they may already have completed once, under the
    /// old limits.
    /// </remarks>
    private void ApplyNewLimits(RuntimeMachine current)
    {
        Invariant.Require(!current.IsRunning, "A call ends under the limits with which it began.");
        RecordedLimits limits = _newLimits!;
        _newLimits = null;
        MachineState state = current.Save();
        try
        {
            Current = Load(state, limits);
        }
        catch (InvalidDataException)
        {
            // The heap is already larger than the new limit, so it keeps the old one.
            limits = new RecordedLimits(limits) { HeapBytes = Limits.HeapBytes, HeapSource = Limits.HeapSource };
            Current = Load(state, limits);
        }
        _identity = new Identity(_identity) { Limits = limits };
        Service.RequireSnapshot();
    }

    private bool TryReply(RuntimeMachine current, HostRequest request, ref long fuel)
    {
        // Code that sleeps or draws random numbers may make no other request.
        if (request.Kind is HostRequestKind.Clock or HostRequestKind.Random && TryAbortService(current, ref fuel))
            return true;
        switch (request.Kind)
        {
            case HostRequestKind.Function:
                _output.Flush(_log.Clock.Now);
                HostCallRequest call = current.Calls!.ReadHostCall(Limits.PayloadBytes);
                if (call is not (LoopRequest.Returned or LoopRequest.Failed))
                    return TryAbortService(current, ref fuel)
                        || TryRefuse(current, call)
                        || _host.TryStart(current, call);
                if (Service.AbortIfOutOfMemory(current, call) is { } aborted)
                {
                    Finish(current, aborted, ref fuel);
                    return true;
                }
                Service.EndTask(current, call);
                current.Calls.CompleteHostCall(HostResultData.None);
                return true;
            case HostRequestKind.Clock:
                if (!_log.TrySynchronize())
                    return false;
                current.Machine.Reply(_log.Clock.ReplyTo(request));
                return true;
            case HostRequestKind.Random:
                current.Machine.Reply(new HostReply.Number(_random.Next(LatestInput)));
                return true;
            case HostRequestKind.Line:
                (string Text, long Id)? line = _input.Read();
                if (line is { Id: var id })
                {
                    _host.Causation.BeginLine(current, id);
                    current.EndWait(Kind);
                }
                _log.Observer?.LineRead(line?.Text);
                _log.Step([], Fuel);
                current.Machine.Reply(line is { Text: var text } ? new HostReply.Text(text) : new HostReply.End());
                return true;
            default:
                current.Machine.Reply(_context.Template.ReplyTo(request, _arguments));
                return true;
        }
    }

    private bool TryAbortService(RuntimeMachine current, ref long fuel)
    {
        if (Kind != ProgramKind.Service || !_log.Aborts(Fuel, IsOvergrown && current.IsInOwnCode))
            return false;
        Finish(current, Service.AbortOvergrown(current), ref fuel);
        return true;
    }

    /// <summary>A one-shot program has no call that could be aborted, so its request raises an exception.</summary>
    private bool TryRefuse(RuntimeMachine current, HostCallRequest call)
    {
        if (Kind != ProgramKind.OneShot || !_log.Aborts(Fuel, IsOvergrown && call is not LoopRequest))
            return false;
        current.Calls!.CompleteHostCall(HostResultData.LimitExceeded(LimitFailure.FarOverStoredBytes));
        return true;
    }

    private bool TryExit(ProgramStatus status, int code, bool isForced = false, string? by = null)
    {
        if (!_log.IsLive)
            return false;
        var exit = new RunExit
        {
            At = _log.Clock.Now.ToUnixTimeMilliseconds(),
            Status = (int)status,
            Code = code,
            IsForced = isForced,
            By = by ?? _host.Ending.By,
        };
        var policy = (RestartPolicy)_context.Template.Restart;
        if (status != ProgramStatus.Terminated)
            _context.Options.Restarts.Decide(exit, policy, _recentRestarts, _log.Clock.Monotonic);
        if (exit.RestartDue > 0)
            _log.RecordTime();
        _log.Record(new JournalRecord { Exited = exit });
        // An unnamed script commits too, so that its usage is recorded before its end is reported.
        _gate.RequireCommit();
        Exit(exit);
        return true;
    }

    /// <param name="started">The call that gets the result, if it had started.</param>
    private CallResult EndedResult(Call? started = null) =>
        Service.InitializationFailure?.Clone()
        ?? CallResult.Failed(
            FailureKind.Ended,
            (started is null ? "" : $"{started.Function}() had started, and was dropped when its program ended. ")
                + Failed.Ended(_context.Id, (ProgramStatus)RunExit!.Status, _host.Ending.FreesName).Message
        );

    private void StartedRun()
    {
        _runStarted = Run > 1 || Fuel == Current?.BaseFuel ? _log.Clock.Now : null;
        _gate.Emit(new ProgramEffect.Started(Run));
    }

    private void EmitExit()
    {
        var status = (ProgramStatus)RunExit!.Status;
        var exit = new ProgramExit(status, RunExit.Code, Fuel, Math.Max(1, Run))
        {
            Result = Current?.Machine.State,
            Crash = status == ProgramStatus.Failed ? Report() : null,
            RestartsIn = RunExit.RestartDue > 0 ? TimeSpan.FromMilliseconds(RunExit.Backoff) : null,
        };
        _gate.Emit(new ProgramEffect.Exited(exit, HasEnded));
    }
}
