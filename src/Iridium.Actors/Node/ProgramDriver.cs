using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;
using Iridium.Palladium;

namespace Iridium.Actors.Node;

/// <summary>
/// Gives one <see cref="ProgramRuntime"/> its share of the node, in CPU, memory, fuel and output, and performs the
/// effects that it releases. It is used only by its <see cref="VmActor"/>.
/// </summary>
internal sealed class ProgramDriver : IRuntimeObserver, IDisposable
{
    /// <summary>The longest delay of one timer. The system's timers take 49 days at most.</summary>
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromDays(1);

    private static readonly TimeSpan SubscriberCheck = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan StorageCheck = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The characters that may wait behind the output gate, where neither the rate limit nor a subscriber can slow the
    /// program.
    /// </summary>
    private const int MaxHeldOutput = 64 << 10;

    private readonly Activation _activation;
    private readonly NodeServices _node;
    private readonly ProgramJournal _journal;
    private readonly IActorRef _actor;
    private readonly MemoryBudget.Reservation _memory;
    private readonly TurnScheduler.Ticket _ticket;
    private readonly UpgradeDriver _upgrades;
    private TokenBucket? _outputRate;
    private ThreadBackstop? _backstop;
    private HostCallRunner? _hostCalls;
    private QueryRunner? _queries;
    private CallSpans? _spans;
    private RecordedLimits? _limits;
    private ITimer? _alarm;
    private DateTimeOffset? _alarmTime;
    private Pause? _pause;
    private bool _awaitsTurn;

    /// <summary>
    /// The fuel at which this activation last described the tasks. The catalog's fuel is no substitute: after a crash
    /// it comes without tasks.
    /// </summary>
    private long? _tasksDescribedAt;

    public ProgramDriver(
        ProgramRuntime runtime,
        long outputStart,
        Activation activation,
        NodeServices node,
        ProgramJournal journal,
        MemoryBudget.Reservation memory,
        TurnScheduler.Ticket ticket,
        IActorRef actor
    )
    {
        (Runtime, _activation, _node, _journal, _memory, _actor) = (runtime, activation, node, journal, memory, actor);
        _upgrades = new UpgradeDriver(runtime, activation, node, journal);
        runtime.Observer = this;
        _ticket = ticket;
        Subscriptions = new Subscriptions(
            outputStart,
            new Updates(0, [], null, 0, 0, node.Id, new ProgramAttached(node.Alias, Environment.ProcessId))
            {
                StoredAs = activation.Template.IsDurable ? activation.Record.Instance : 0,
                Restarts = activation.Template.ProgramKind == ProgramKind.Script,
            }
        );
    }

    /// <summary>The program may run one slice.</summary>
    public sealed class Turn
    {
        public static Turn Instance { get; } = new();
    }

    /// <summary>A timer of the program may be due.</summary>
    public sealed record Alarm;

    /// <summary>The activation has been offered another version.</summary>
    public sealed record UpgradeOffered;

    /// <summary>Why a program that could run does not.</summary>
    /// <param name="Retry">When to look again; null if a message will say so.</param>
    public sealed record Pause(ProgramStatus Status, string? Detail, TimeSpan? Retry);

    public ProgramRuntime Runtime { get; }

    public Subscriptions Subscriptions { get; }

    /// <summary>The memory that the program holds, as of its latest <see cref="Run"/>.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>When to try again to run a paused program; otherwise null.</summary>
    public TimeSpan? RetryAfter => _pause?.Retry;

    /// <summary>The memory that the program's <see cref="StoredKeys"/> hold.</summary>
    public long KeyBytes { get; set; }

    public bool IsPaused => _pause is not null;

    /// <summary>Whether a final exit has been released.</summary>
    public bool HasExited { get; private set; }

    public bool HasQueries => _queries is { IsEmpty: false };

    private bool CanRun => Runtime.CanRun || _queries is { CanRun: true };

    /// <summary>Passes on a change of the tenant's limits or of the deployment's version.</summary>
    public void UpdateLimits()
    {
        _upgrades.Update();
        if (_limits != (object)_activation.Tenant.ProgramLimits)
            Runtime.SetLimits(_limits = _activation.Tenant.ProgramLimits);
    }

    /// <summary>
    /// Fires what is due, runs a slice if the program may, and queues for a turn if it has more to do.
    /// </summary>
    /// <param name="hasTurn">Whether this handles a <see cref="Turn"/>.</param>
    public void Run(bool hasTurn, bool mayRun = true)
    {
        DateTimeOffset now = _node.Clock.Now;
        Tenant tenant = _activation.Tenant;
        if (Runtime.IsLive && !tenant.IsSuspended && Runtime.NextWakeUp <= now)
            Runtime.Tick(now);
        _awaitsTurn &= !hasTurn;
        _pause = CanRun ? FindPause() : null;
        bool isReady = mayRun && CanRun && _pause is null && !_awaitsTurn;
        if (isReady && (hasTurn || _node.Turns.MayRunNow(_ticket)))
            RunSlice(now);
        else if (hasTurn)
            _node.Turns.Complete(_ticket, TimeSpan.Zero);
        foreach ((long count, ProgramFailure failure) in Runtime.TakeFailures())
            _journal.Report(count, failure);
        LiveBytes = Runtime.EstimateBytes();
    }

    /// <summary>Updates the description and the reservation, and arranges for the program to continue.</summary>
    public void Publish(bool mayRun = true)
    {
        IExecutionState execution = Runtime.Execution;
        MemoryBudget.Activity activity =
            !_activation.Template.IsDurable || !_journal.IsClaimed || !Runtime.IsLive || Runtime.IsCallingHost
                ? MemoryBudget.Activity.Pinned
            : Runtime.IsIdle && !HasQueries ? MemoryBudget.Activity.Idle
            : MemoryBudget.Activity.Busy;
        // The second copy is for a snapshot, or for the one by which a call is undone.
        _node.Memory.Update(
            _memory,
            MemoryBudget.BaseBytes + 2 * LiveBytes + Subscriptions.Bytes + KeyBytes,
            activity,
            isBlocked: !CanRun
        );
        _journal.Meter(execution);
        DateTimeOffset? wakeUp = Runtime.IsLive ? Runtime.NextWakeUp : null;
        Describe(execution, wakeUp);
        if (!_activation.Tenant.IsSuspended)
            SetAlarm(wakeUp);
        if (!mayRun || _awaitsTurn || _pause is not null || !CanRun)
            return;
        _awaitsTurn = true;
        _node.Turns.Request(_ticket);
    }

    public void OnAlarm() => _alarmTime = null;

    void IRuntimeObserver.CallStarted(Call call) => SpanOf(call);

    // A replay rebuilds timers, and the spans that set them are gone. The cause of such a span is the nearest that is
    // known.
    string? IRuntimeObserver.TraceParentOf(Call call) =>
        SpanOf(call)?.Id
        ?? (
            call.TraceParent.Length > 0 && (call.CallMode == CallMode.Call || !Runtime.IsLive) ? call.TraceParent : null
        );

    void IRuntimeObserver.CallFinished(Call? call, CallResult result)
    {
        if (call is not null)
            _spans?.End(call, result);
        // The runtime reports all other failures itself.
        if (call is { CallMode: CallMode.Call } && result.FailureKind == FailureKind.Raised)
            _journal.NoteFailure(
                new ProgramFailure(Runtime.Now, call.Function, result.Type, result.Message, result.Traceback),
                Runtime.IsLive
            );
    }

    /// <summary>Performs the effects that the output gate has released.</summary>
    /// <param name="isPassivating">Whether new host calls and sends are left to the next activation.</param>
    public void PerformEffects(bool isPassivating = false)
    {
        while (Runtime.TryTakeEffect(out ProgramEffect? effect))
        {
            switch (effect)
            {
                case ProgramEffect.Respond respond:
                    Respond(respond.To, respond.Response);
                    break;
                case ProgramEffect.Print print:
                    Print(print.Chunk);
                    break;
                case ProgramEffect.Log log:
                    _activation.Tenant.Log.Write(_node.ProgramLogger, _activation.Id, log);
                    break;
                case ProgramEffect.CallHost call when !isPassivating:
                    HostCalls.Start(call);
                    break;
                case ProgramEffect.Send send when !isPassivating:
                    HostCalls.Send(send);
                    break;
                case ProgramEffect.Abandon abandon:
                    HostCalls.Abandon(abandon.Number);
                    break;
                case ProgramEffect.CancelHostCall cancel:
                    HostCalls.Cancel(cancel.Number);
                    break;
                case ProgramEffect.WakeCaller wake:
                    _ = _node.Outbox.SendAsync(
                        new PendingRequest(new ProgramId(_activation.Id.Tenant, wake.Program), new Wake()),
                        _node.Options.Limits.CallTimeout,
                        CancellationToken.None
                    );
                    break;
                case ProgramEffect.Started started:
                    Subscriptions.Started(started.Run);
                    break;
                case ProgramEffect.Exited exited:
                    Subscriptions.Add(exited);
                    HasExited |= exited.IsFinal;
                    if (exited.IsFinal && _activation.Id.Node is null)
                        _node.Watches.Nudge(_activation.Id.Tenant);
                    break;
            }
        }
        Subscriptions.Update(Runtime.IsSettled ? Runtime.Execution.InputRequest : 0, Runtime.Execution.Fuel);
        foreach ((Requester to, Updates updates) in Subscriptions.TakeResponses())
            Respond(to, updates);
    }

    /// <param name="stored">The stored result that the request needed looked up.</param>
    /// <returns>False if only another activation can handle the request, which its sender then repeats.</returns>
    public bool TryHandle(Requester requester, CallResult? stored)
    {
        DateTimeOffset now = _node.Clock.Now;
        switch (requester.Request.Body)
        {
            case MoveTo move when move.Node != _node.Alias && _activation.Template.IsDurable:
            // start() replaces a service that has ended, which is done when it is activated.
            case Invoke
                when requester.Request.Creation is { Template: not null }
                    && Runtime.Execution.HasEnded
                    && _activation.Template.ProgramKind == ProgramKind.Service:
                return false;
            case Query:
                (_queries ??= new QueryRunner(Runtime, _activation.Id, _node)).Add(requester);
                break;
            case Invoke or WriteLine or GetResult or CancelCall or Terminate:
                Runtime.Handle(requester, now, stored);
                break;
            case ReadUpdates cursor:
                Respond(requester, Subscriptions.Poll(requester, cursor));
                break;
            case Unsubscribe unsubscribe:
                Subscriptions.Remove(unsubscribe.Subscriber);
                Respond(requester, new Done());
                break;
            case Inspect inspect when Runtime.Execution.Current is not null:
                Publish(mayRun: false);
                Runtime.Respond(
                    requester,
                    new Inspected(
                        ProgramInspector.Inspect(Runtime, _activation.Description, inspect.TraceInstructions, now)
                    )
                );
                break;
            case Upgrade:
                Runtime.Respond(
                    requester,
                    (IResponse?)_upgrades.Retry() ?? new Descriptions([_activation.Description])
                );
                break;
            case CopyState:
                Runtime.Respond(requester, new StateCopied(Runtime.Fork().Snapshot));
                break;
            case ReadVariables read when Runtime.Execution.Current is { } current:
                Runtime.Respond(requester, new Variables(VariableReader.Read(current.Machine, 0, read.Query)));
                break;
            case MoveTo or Wake:
                Runtime.Respond(requester, new Done());
                break;
            default:
                Runtime.Respond(
                    requester,
                    new Failed(
                        FailureKind.Rejected,
                        $"'{_activation.Id}' cannot handle the request {requester.Request.Body.GetType().Name}."
                    )
                );
                break;
        }
        return true;
    }

    /// <summary>Tells everyone who waits for the program that it was deleted or lost.</summary>
    public void Abandon(ProgramStatus status)
    {
        Failed failure =
            status == ProgramStatus.Lost
                ? new(FailureKind.Ended, Executor.EndedMessage(_activation.Id, status))
                : Failed.Deleted(_activation.Id);
        foreach (Requester requester in Runtime.TakeRequesters())
            Respond(requester, failure);
        Subscriptions.Add(
            new ProgramEffect.Exited(
                new ProgramExit(status, 0, Runtime.Execution.Fuel, Math.Max(1, Runtime.Execution.Run)),
                IsFinal: true
            ),
            replaces: false
        );
        foreach ((Requester to, Updates updates) in Subscriptions.TakeResponses())
            Respond(to, updates);
    }

    public void Complete(HostCallRunner.HostCallCompleted completed)
    {
        HostCalls.Complete(completed);
        Runtime.CompleteHostCall(completed.Number, completed.Result, _node.Clock.Now);
    }

    public void Complete(HostCallRunner.MessageCompleted completed)
    {
        if (HostCalls.Complete(completed) is { } undelivered)
            _journal.SetLastFailure(undelivered);
        Runtime.CompleteMessage(completed.Number, completed.Response, _node.Clock.Now);
    }

    public void Respond(Requester to, IResponse response) =>
        ((IActorRef)to.Address!).Tell(to.Request.ReplyWith(response, _activation.Record.Instance), _actor);

    public void Dispose()
    {
        _node.Turns.Cancel(_ticket);
        _alarm?.Dispose();
        _hostCalls?.Dispose();
        _spans?.Dispose();
    }

    private Activity? SpanOf(Call call) =>
        CallSpans.MayTrace(call) && Runtime.IsLive
            ? (_spans ??= new CallSpans(_activation.Id, _node.Alias)).Of(call)
            : null;

    private HostCallRunner HostCalls => _hostCalls ??= new HostCallRunner(_activation, _node, _actor);

    private void Describe(IExecutionState execution, DateTimeOffset? wakeUp)
    {
        ProgramDescription known = _activation.Published;
        ProgramStatus status = _pause?.Status ?? (Runtime.IsLive ? execution.Status : ProgramStatus.Running);
        string? detail = _pause?.Detail ?? (Runtime.IsLive ? execution.Detail : "replaying its journal");
        ImmutableArray<ProgramTask> tasks =
            execution.Fuel == _tasksDescribedAt && !execution.HasEnded ? known.Tasks : Runtime.Tasks;
        int restarts = Math.Max(0, execution.Run - 1);
        bool isCurrent =
            _tasksDescribedAt is not null
            && !execution.HasEnded
            && tasks.IsEmpty
            && known.Tasks.IsEmpty
            && (known.Status, known.Detail, known.NextWakeUp, known.Restarts, known.Failures)
                == (status, detail, wakeUp, restarts, _journal.Failures)
            && ReferenceEquals(known.LastFailure, _journal.LastFailure);
        _tasksDescribedAt = execution.Fuel;
        _activation.Count(execution.Fuel, execution.Calls, Runtime.Pending);
        if (isCurrent)
            return;
        _activation.Description = known with
        {
            Node = _node.Alias,
            Status = status,
            Detail = detail,
            Restarts = restarts,
            NextWakeUp = wakeUp,
            Tasks = tasks,
            ExitCode = execution.HasEnded ? execution.RunExit!.Code : 0,
            EndedAt = execution.HasEnded ? DateTimeOffset.FromUnixTimeMilliseconds(execution.RunExit!.At) : null,
            LastFailure = _journal.LastFailure,
            Failures = _journal.Failures,
        };
    }

    private Pause? FindPause()
    {
        Tenant tenant = _activation.Tenant;
        if (tenant.IsSuspended)
            return new Pause(ProgramStatus.Stalled, $"tenant {tenant.Name} is suspended", null);
        if (Runtime.IsLive)
        {
            if (tenant.Limits.MaxStoredBytes is { } maxStored && _activation.Template.IsDurable)
            {
                // Timers and sends need no client, whose calls would keep the tenant's usage current.
                _node.Tenants.Refresh(tenant);
                if (tenant.StoredBytes > maxStored)
                    return new Pause(
                        ProgramStatus.Stalled,
                        "its tenant is over its limit of stored bytes (MaxStoredBytes)",
                        StorageCheck
                    );
            }
            if (tenant.FuelRate?.Delay is { Ticks: > 0 } fuel)
                return new Pause(ProgramStatus.Throttled, "its tenant is at its limit of fuel per second", fuel);
            if (_outputRate?.Delay is { Ticks: > 0 } output)
                return new Pause(ProgramStatus.Throttled, null, output);
            if (Runtime.OutputEnd - Subscriptions.End > MaxHeldOutput)
                return new Pause(ProgramStatus.Running, null, TimeSpan.FromMilliseconds(10));
            // A reader must not be able to hold up a service's calls.
            if (_activation.Template.ProgramKind != ProgramKind.Service && Subscriptions.IsSubscriberBehind)
                return new Pause(ProgramStatus.Throttled, null, SubscriberCheck);
        }
        return _node.Memory.MayRun(_memory) ? null : new Pause(ProgramStatus.Stalled, "waiting for memory", null);
    }

    private void RunSlice(DateTimeOffset now)
    {
        IExecutionState execution = Runtime.Execution;
        (long began, long fuel, bool isLive) = (Stopwatch.GetTimestamp(), execution.Fuel, Runtime.IsLive);
        TimeSpan waitedBefore = VmThreadPool.TimeWaited;
        // The backstop must never stop the replay of what is committed.
        if (execution.Current?.Machine is { Values: not null } machine)
            machine.Backstop = isLive ? _backstop ??= new ThreadBackstop() : null;
        if (Runtime.CanRun)
            _queries?.CountSlice();
        Runtime.RunSlice(
            _node.Engine,
            _node.Options.Vm.SliceFuel,
            now,
            pausesBetweenSteps: _queries is { IsStarved: true }
        );
        _upgrades.Record(began);
        long queryFuel = _queries?.RunSlice(_backstop ??= new ThreadBackstop()) ?? 0;
        _awaitsTurn = CanRun;
        // Measuring the heap can take longer than the slice, and counts against the tenant too.
        LiveBytes = Runtime.EstimateBytes();
        // Waiting for a permit is caused by other work, so it is not charged.
        TimeSpan waited = VmThreadPool.TimeWaited - waitedBefore;
        _node.Turns.Complete(_ticket, Stopwatch.GetElapsedTime(began) - waited, wantsMore: _awaitsTurn);
        if (isLive)
            _activation.Tenant.FuelRate?.Spend(execution.Fuel - fuel + queryFuel);
    }

    private void Print(OutputChunk chunk)
    {
        OutputOptions limits = _node.Options.Vm.Output;
        if (Runtime.IsLive)
            (_outputRate ??= new TokenBucket(limits.Rate, limits.Burst)).Spend(chunk.Text.Length);
        Subscriptions.Add(chunk);
        foreach (IProgramOutputSink sink in _node.OutputSinks)
        {
            try
            {
                sink.Write(_activation.Id, chunk);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                _node.Logger.OperationFailed(failure, $"The output sink {sink.GetType().Name}");
            }
        }
    }

    private void SetAlarm(DateTimeOffset? time)
    {
        // An alarm that is too early only costs a message, so one that is set stays unless it must be sooner.
        if (time is not { } due || due >= _alarmTime)
            return;
        _alarmTime = due;
        TimeSpan delay = due - _node.Clock.Now;
        if (delay > TimeSpan.Zero)
        {
            _alarm ??= _node.Clock.Provider.CreateTimer(
                static actor => ((IActorRef)actor!).Tell(new Alarm(), ActorRefs.NoSender),
                _actor,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
            _alarm.Change(
                delay < MaxTimerDelay
                    ? TimeSpan.FromMilliseconds(Math.Ceiling(delay.TotalMilliseconds))
                    : MaxTimerDelay,
                Timeout.InfiniteTimeSpan
            );
        }
        // A test's clock can jump while the timer is being set.
        if (due <= _node.Clock.Now)
            _actor.Tell(new Alarm(), ActorRefs.NoSender);
    }
}
