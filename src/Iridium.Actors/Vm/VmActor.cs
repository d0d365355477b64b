using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Actors;

/// <summary>
/// Runs one program, slice by slice, from its first run to its last. It tells its subscriber what is printed and how
/// it ends, and its node how far it is. A program that crashes is news, not a failure: the
/// machine's faults never leave it as exceptions.
/// </summary>
/// <remarks>
/// <code>
///   run --NextSlice--> run               a message to itself, behind whatever came meanwhile: Kill is heard at once
///   run --printed too much--> throttled --time--> run
///   run --ended--> over, or --RestartLimits--> restarting --time--> run
/// </code>
/// It lives on a dispatcher of its own, so that a hundred endless loops delay one another and nothing else.
/// </remarks>
internal sealed class VmActor : ReceiveActor, IWithTimers
{
    private const string Pause = "pause";

    private readonly VmStart _start;
    private readonly Random _random = new();
    private readonly CancellationTokenSource _stopped = new();
    private ProgramCalls? _calls;
    private OtherPrograms? _others;
    private IActorRef? _subscriber;
    private VmRunner _run;
    private OutputRateLimiter _rateLimiter;
    private ImmutableArray<TimeSpan> _restarts = [];
    private long _instructionsBefore;
    private int _runs = 1;
    private TimeSpan _progressAt;
    private ProgramState _state = ProgramState.Running;
    private bool _isOver;

    public VmActor(VmStart start)
    {
        _start = start;
        _subscriber = start.Subscriber;
        OutputOptions output = start.Options.Vm.Output;
        _rateLimiter = new OutputRateLimiter(output.Rate, output.Burst, Now.Monotonic);
        _run = NewRun();
        Receive<NextSlice>(_ => OnNextSlice());
        Receive<HostAnswered>(answered => OnHostAnswered(answered.Answer));
        Receive<NodeMessages.Kill>(_ => OnKill());
        Receive<NodeMessages.Inspect>(inspect => OnInspect(inspect.Steps));
        Receive<Terminated>(_ => _subscriber = null);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static ClockReading Now => new(Context.System.Scheduler.MonotonicClock, Context.System.Scheduler.Now);

    private long Instructions => _instructionsBefore + _run.Instructions;

    public static Props Props(VmStart start) =>
        Akka.Actor.Props.Create(() => new VmActor(start)).WithDispatcher(JitCompilation.Dispatcher);

    protected override void PreStart()
    {
        if (_subscriber is not null) Context.Watch(_subscriber);
        _start.Asker.Tell(new NodeMessages.Spawned(_start.Pid, _start.Program.Name));
        StartRun();
    }

    protected override void PostStop() => _stopped.Cancel();

    private void StartRun()
    {
        Publish(new VmMessages.Started(_start.Pid, _start.Program.Name, _runs));
        _run.Start(Now);
        Self.Tell(NextSlice.Instance);
    }

    private void OnNextSlice()
    {
        if (_isOver) return;
        if (_state == ProgramState.Restarting)
        {
            _instructionsBefore += _run.Instructions;
            _runs++;
            _run = NewRun();
            Report(ProgramState.Running);
            StartRun();
            return;
        }
        ClockReading now = Now;
        SliceOutcome outcome = _run.Slice(now);
        foreach (string chunk in OutputChunks.Of(outcome.Output, _start.Options.Vm.Output.Chunk))
        {
            Publish(new VmMessages.Printed(_start.Pid, chunk));
        }
        if (_run.State.Ended)
        {
            OnEnded(now);
            return;
        }
        // A program in the background has no input.
        if (_run.WantsLine) _run.Input(null);
        if (_run.WantsHost && outcome.Wait <= TimeSpan.Zero) HostAnswered.Await(_calls!.CallHost(_stopped.Token), Self);
        else Continue(outcome.Wait, now);
    }

    private void OnHostAnswered(Task<object?> answer)
    {
        if (_isOver) return;
        _calls!.CompleteHostCall(answer);
        Self.Tell(NextSlice.Instance);
    }

    private void Continue(TimeSpan wait, ClockReading now)
    {
        if (wait > TimeSpan.Zero)
        {
            if (_state != ProgramState.Throttled) Report(ProgramState.Throttled);
            Timers.StartSingleTimer(Pause, NextSlice.Instance, wait);
            return;
        }
        if (_state != ProgramState.Running || now.Monotonic - _progressAt >= _start.Options.ProgressInterval)
        {
            _progressAt = now.Monotonic;
            Report(ProgramState.Running);
        }
        Self.Tell(NextSlice.Instance);
    }

    private void OnEnded(ClockReading now)
    {
        RunResult result = _run.State;
        bool crashed = result.Stop is Stop.Crashed or Stop.Illegal or Stop.Raised;
        RestartDecision decision =
            _start.Options.Vm.Restart.Decide(_start.Program.Restart, crashed, _restarts, now.Monotonic);
        _restarts = decision.Restarts;
        _rateLimiter = _run.RateLimiter;
        ProgramState end = crashed ? ProgramState.Crashed : ProgramState.Finished;
        if (crashed || decision.Backoff is not null) _others?.DropTimers();
        if (decision.Backoff is { } pause)
        {
            Report(ProgramState.Restarting);
            Timers.StartSingleTimer(Pause, NextSlice.Instance, pause);
        }
        else
        {
            Leave(end, result.Code);
        }
        Publish(new VmMessages.Ended(
            _start.Pid, _start.Program.Name, end, result.Code, Instructions,
            crashed ? _run.Report() : null, decision.Backoff));
    }

    private void OnKill()
    {
        if (_isOver)
        {
            Sender.Tell(new NodeMessages.RequestFailed(_start.Pid, RequestFailure.AlreadyEnded));
            return;
        }
        _others?.DropTimers();
        Leave(ProgramState.Killed, 0);
        Sender.Tell(new NodeMessages.Killed(_start.Pid));
        Publish(new VmMessages.Ended(
            _start.Pid, _start.Program.Name, ProgramState.Killed, 0, Instructions, null, RestartsIn: null));
    }

    private void OnInspect(int steps)
    {
        if (_isOver)
        {
            Sender.Tell(new NodeMessages.RequestFailed(_start.Pid, RequestFailure.AlreadyEnded));
            return;
        }
        ImmutableArray<string> trace = _run.Trace(Math.Clamp(steps, 0, MessageLimits.Steps), Now);
        Sender.Tell(new NodeMessages.Inspected(_start.Pid, _start.Program.Name, _state, trace, _run.Report()));
    }

    // The node hears of an end before anyone else: whoever heard of it and then asks the node finds it there. The node
    // then stops this actor by a message, behind those that were on their way: a late Kill is answered, not lost.
    private void Leave(ProgramState end, int code)
    {
        _isOver = true;
        Context.Parent.Tell(new VmEnded(_start.Pid.Number, end, code, Instructions));
    }

    private void Report(ProgramState state)
    {
        _state = state;
        Context.Parent.Tell(new VmProgress(_start.Pid.Number, state, Instructions, _runs - 1));
    }

    private void Publish(object news) => _subscriber?.Tell(news);

    private VmRunner NewRun()
    {
        var machine = new Machine(_start.Image, _start.Options.Vm.Limits) { Id = Guid.NewGuid() };
        _calls = machine.Values is null ? null : new ProgramCalls(
            machine, Palladium.Limits.Default, Naming.Default, _start.Options.Host,
            _others = new OtherPrograms(Context.System, Context.Parent, _start.Program, _start.Subscriber, name: null)
            {
                Prefix = $"{_start.Pid.Node}-{_start.Pid.Number}{(_runs > 1 ? $".{_runs}" : "")}", Owner = Self,
            });
        // As everywhere with Python: the first argument is the program's own name.
        ImmutableArray<string> arguments = machine.Values is null
            ? _start.Program.Arguments
            : [_start.Program.Name, .. _start.Program.Arguments];
        return new VmRunner(machine, _start.Engine, _start.Options.Vm.SliceFuel, arguments, _random, _rateLimiter);
    }
}

/// <summary>Everything a program needs to be run.</summary>
/// <param name="Asker">Who is told that it was spawned.</param>
/// <param name="Subscriber">Who hears of it, if anyone.</param>
internal sealed record VmStart(
    Pid Pid, ProgramFile Program, VerifiedImage Image, IActorRef Asker, IActorRef? Subscriber, IridiumOptions Options,
    IEngine Engine);

/// <summary>A message of a running actor to itself: go on.</summary>
internal sealed class NextSlice : INotInfluenceReceiveTimeout
{
    private NextSlice() { }

    public static NextSlice Instance { get; } = new();
}

/// <summary>A message of a running actor to itself: the function of the host that its program called is over.</summary>
internal sealed record HostAnswered(Task<object?> Answer)
{
    public static void Await(Task<object?> call, IActorRef self) => call.ContinueWith(
        answer => self.Tell(new HostAnswered(answer)), CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}

/// <summary>How far a program is.</summary>
internal sealed record VmProgress(long Number, ProgramState State, long Instructions, int Restarts)
{
    /// <inheritdoc cref="ProgramRow.Detail"/>
    public string? Detail { get; init; }
}

/// <summary>A program has ended for good.</summary>
internal sealed record VmEnded(long Number, ProgramState State, int Code, long Instructions);
