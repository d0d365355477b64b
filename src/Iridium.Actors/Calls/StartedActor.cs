using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>
/// Runs one started program: its statements once, then calls of its functions, one at a time and in order, until it is
/// ended. What nobody has answered yet waits; what is too much is refused.
/// </summary>
/// <remarks>
/// <code>
///   statements --ended--> idle --Call--> calling --ended, cut off--> idle, or the next that waits
///                                          | ^
///                                 host function, HostAnswered
/// </code>
/// </remarks>
internal sealed class StartedActor : ReceiveActor, IWithTimers
{
    private const string Pause = "pause";

    private readonly VmStart _start;
    private readonly string _name;
    private readonly VmRunner _run;
    private readonly ProgramCalls _calls;
    private readonly CallRunner _runner;
    private readonly OtherPrograms _others;
    private readonly Queue<Waiting> _waiting = [];
    private IActorRef? _subscriber;
    private Waiting? _current;
    private TimeSpan _deadline = TimeSpan.MaxValue;
    private bool _isStarted;
    private CancellationTokenSource? _hostCall;
    private bool _isReportDue;
    private bool _isOver;
    private bool _isScheduled = true;
    private long _waitingBytes;

    /// <summary>A program that has printed too fast does not run before.</summary>
    private TimeSpan _notBefore;

    /// <param name="name">Under which others find it.</param>
    public StartedActor(VmStart start, string name)
    {
        (_start, _name, _subscriber) = (start, name, start.Subscriber);
        var machine = new Machine(start.Image, start.Options.Vm.Limits) { Id = Guid.NewGuid() };
        OutputOptions output = start.Options.Vm.Output;
        _run = new VmRunner(
            machine, start.Engine, start.Options.Vm.SliceFuel, [start.Program.Name, .. start.Program.Arguments],
            new Random(),
            new OutputRateLimiter(output.Rate, output.Burst, Now.Monotonic));
        _others = new OtherPrograms(Context.System, Context.Parent, start.Program, start.Subscriber, name)
        {
            Prefix = $"{start.Pid.Node}-{start.Pid.Number}", Owner = Self,
            Activity = start.Options.Activity,
        };
        _calls = new ProgramCalls(machine, Limits.Default, Naming.Default, start.Options.Host, _others);
        _calls.StartAt(start.Program.Module, Path.GetFileNameWithoutExtension(start.Program.Name));
        _runner = new CallRunner(machine, _calls, start.Options.Vm.MaxCallFuel);
        Receive<CallMessages.Call>(OnCall);
        Receive<NextSlice>(_ => OnNextSlice());
        Receive<HostAnswered>(answered => OnHostAnswered(answered.Answer));
        Receive<CallMessages.GetFunctions>(
            _ => Sender.Tell(new CallMessages.Functions(_name, IsThere: true, [.. _calls.Functions])));
        Receive<CallMessages.End>(_ => OnEnd());
        Receive<NodeMessages.Kill>(_ => OnKill());
        Receive<NodeMessages.Inspect>(OnInspect);
        Receive<Rings>(_ => OnReportDue());
        Receive<Terminated>(_ => _subscriber = null);
    }

    private sealed record Waiting(CallMessages.Call Call, IActorRef Caller, TimeSpan Deadline);

    public ITimerScheduler Timers { get; set; } = null!;

    private static ClockReading Now => new(Context.System.Scheduler.MonotonicClock, Context.System.Scheduler.Now);

    private static TimeSpan Clock => Context.System.Scheduler.MonotonicClock;

    public static Props Props(VmStart start, string name) =>
        Akka.Actor.Props.Create(() => new StartedActor(start, name)).WithDispatcher(JitCompilation.Dispatcher);

    protected override void PreStart()
    {
        if (_subscriber is not null) Context.Watch(_subscriber);
        Publish(new VmMessages.Started(_start.Pid, _start.Program.Name, Run: 1));
        _run.Start(Now);
        Self.Tell(NextSlice.Instance);
    }

    protected override void PostStop()
    {
        _hostCall?.Cancel();
        Withdraw();
    }

    private void OnCall(CallMessages.Call call)
    {
        if (_isOver) Fail(call, Sender, CallFailure.Ended, $"the program {_name} has ended");
        else if (call.IsOneWay
            ? _waitingBytes >= Agenda.MostBytes : _waiting.Count >= _start.Options.Vm.MaxWaitingCalls)
            Fail(call, Sender, CallFailure.Busy, $"{_waiting.Count} calls wait for {_name}: try again later");
        else
        {
            _others.Activity?.Set(Self, _name, isBusy: true);
            if (call.IsOneWay) Sender.Tell(new CallMessages.Returned(call.Id, []));
            _waiting.Enqueue(call.IsOneWay
                ? new Waiting(call, ActorRefs.Nobody, TimeSpan.MaxValue)
                : new Waiting(call, Sender, Clock + call.Timeout));
            _waitingBytes += Agenda.SizeOf(call.Function, call.Arguments.Length);
            if (!_isScheduled) Go();
        }
    }

    private void OnNextSlice()
    {
        _isScheduled = false;
        Go();
    }

    /// <summary>One slice for each message, so that other programs have their turn. Most calls are over after
    /// it.</summary>
    private void Go()
    {
        if (_isOver || _hostCall is not null) return;
        TimeSpan now = Clock;
        if (now >= _notBefore && (_runner.IsRunning || BeginNext(now))) RunSlice();
        if (_isOver) return;
        bool isBusy = _runner.IsRunning || _waiting.Count > 0;
        _others.Activity?.Set(Self, _name, isBusy);
        Report();
        if (!isBusy || _hostCall is not null) return;
        _isScheduled = true;
        if (_notBefore > now) Timers.StartSingleTimer(Pause, NextSlice.Instance, _notBefore - now);
        else Self.Tell(NextSlice.Instance);
    }

    private bool BeginNext(TimeSpan now)
    {
        if (!_waiting.TryDequeue(out _current)) return false;
        CallMessages.Call call = _current.Call;
        _waitingBytes -= Agenda.SizeOf(call.Function, call.Arguments.Length);
        _deadline = call.IsOneWay ? now + CallTimeout.OneWay : _current.Deadline;
        if (_deadline <= now)
            Answer(new CallMessages.Failed(
                0, CallFailure.Timeout, $"{call.Function}() had no turn in time: {_name} is busy"));
        else if (_runner.Begin(call.Function, call.Arguments) is { } refusal) Answer(refusal);
        return _runner.IsRunning;
    }

    private void RunSlice()
    {
        ClockReading now = Now;
        long before = _run.Instructions;
        SliceOutcome outcome = _run.Slice(now);
        _others.Activity?.Spend(_run.Instructions - before);
        foreach (string chunk in outcome.Output.Length == 0
            ? [] : OutputChunks.Of(outcome.Output, _start.Options.Vm.Output.Chunk))
            Publish(new VmMessages.Printed(_start.Pid, chunk));
        if (_runner.Answer() is { } answer) Answer(answer);
        else if (now.Monotonic >= _deadline) Answer(_runner.CutOff());
        else if (_run.WantsHost) CallHost(now);
        // A program in the background has no input.
        else if (_run.WantsLine) _run.Input(null);
        if (outcome.Wait > TimeSpan.Zero) _notBefore = now.Monotonic + outcome.Wait;
    }

    private void CallHost(ClockReading now)
    {
        _others.Chain = [.. _current?.Call.Chain ?? [], _name];
        _hostCall = new CancellationTokenSource();
        if (_deadline < TimeSpan.MaxValue) _hostCall.CancelAfter(_deadline - now.Monotonic);
        HostAnswered.Await(_calls.CallHost(_hostCall.Token), Self);
    }

    private void OnHostAnswered(Task<object?> answer)
    {
        _hostCall!.Dispose();
        _hostCall = null;
        if (_isOver) return;
        if (answer.IsCanceled) Answer(_runner.CutOff());
        else _calls.CompleteHostCall(answer);
        Go();
    }

    private void Answer(CallMessages.IAnswer answer)
    {
        if (_current is null) OnStatementsEnded(answer as CallMessages.Failed);
        else if (!_current.Call.IsOneWay) _current.Caller.Tell(answer.For(_current.Call.Id));
        // Nobody else hears of what went wrong with a call that was only sent.
        else if (answer is CallMessages.Failed failed) Publish(new VmMessages.Printed(_start.Pid, failed.ToText()));
        _current = null;
    }

    /// <summary>Without its statements a program is none.</summary>
    private void OnStatementsEnded(CallMessages.Failed? failed)
    {
        if (failed is null)
        {
            _isStarted = true;
            StartedHere.Of(Context.System).Add(_name, Self);
            OnReportDue();
            _others.Activity?.Set(Self, _name, isBusy: true);
            _start.Asker.Tell(new CallMessages.Started(_name, _start.Pid, IsNew: true));
            return;
        }
        Leave(ProgramState.Crashed, new VmMessages.Ended(
            _start.Pid, _start.Program.Name, ProgramState.Crashed, 1, _run.Instructions, _run.Report(),
            RestartsIn: null));
        // The name is free by now.
        _start.Asker.Tell(
            new CallMessages.StartFailed(_name, StartFailure.StatementsFailed, failed.ToText().TrimEnd()));
    }

    private static void Fail(CallMessages.Call call, IActorRef caller, CallFailure reason, string message) =>
        caller.Tell(new CallMessages.Failed(call.Id, reason, message));

    private void OnEnd()
    {
        if (!_isOver) EndNow();
        Sender.Tell(new CallMessages.Ended(_name));
    }

    private void OnKill()
    {
        if (_isOver)
        {
            Sender.Tell(new NodeMessages.RequestFailed(_start.Pid, RequestFailure.AlreadyEnded));
            return;
        }
        EndNow();
        Sender.Tell(new NodeMessages.Killed(_start.Pid));
    }

    private void EndNow() => Leave(ProgramState.Killed, new VmMessages.Ended(
        _start.Pid, _start.Program.Name, ProgramState.Killed, 0, _run.Instructions, null, RestartsIn: null));

    // As with programs that are spawned: the node hears of an end first, and stops this actor behind all that was on
    // its way.
    private void Leave(ProgramState state, VmMessages.Ended ended)
    {
        _isOver = true;
        Withdraw();
        Context.Parent.Tell(new VmEnded(_start.Pid.Number, state, ended.Code, _run.Instructions));
        if (!_isStarted && state == ProgramState.Killed)
            _start.Asker.Tell(new CallMessages.StartFailed(
                _name, StartFailure.StatementsFailed, "it was ended before its statements were over"));
        IEnumerable<Waiting> left = _current is null ? _waiting : _waiting.Prepend(_current);
        foreach (Waiting call in left)
            Fail(call.Call, call.Caller, CallFailure.Ended, $"the program {_name} has ended");
        Publish(ended);
    }

    private void Withdraw()
    {
        StartedHere.Of(Context.System).Remove(_name, Self);
        _others.Activity?.Remove(Self);
    }

    private void OnInspect(NodeMessages.Inspect inspect)
    {
        if (_isOver)
        {
            Sender.Tell(new NodeMessages.RequestFailed(_start.Pid, RequestFailure.AlreadyEnded));
            return;
        }
        ImmutableArray<string> trace = _runner.IsRunning
            ? _run.Trace(Math.Clamp(inspect.Steps, 0, MessageLimits.Steps), Now) : [];
        Sender.Tell(new NodeMessages.Inspected(
            _start.Pid, _start.Program.Name, _runner.IsRunning
                ? ProgramState.Running : ProgramState.Waiting, trace, _run.Report()));
    }

    /// <summary>Calls are too quick for the list of programs to follow each.</summary>
    private void Report()
    {
        if (_isReportDue) return;
        _isReportDue = true;
        Timers.StartSingleTimer(nameof(Report), Rings.Instance, _start.Options.ProgressInterval);
    }

    private void OnReportDue()
    {
        _isReportDue = false;
        if (_isOver) return;
        ProgramState state = _runner.IsRunning ? ProgramState.Running : ProgramState.Waiting;
        Context.Parent.Tell(new VmProgress(_start.Pid.Number, state, _run.Instructions, 0)
        {
            Detail = _runner.IsRunning ? CallRunner.Describe(_runner.Function, _waiting.Count) : null,
        });
        if (_runner.IsRunning) Report();
    }

    private void Publish(object news) => _subscriber?.Tell(news);
}
