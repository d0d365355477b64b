using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Programs;

/// <summary>
/// One program as a state machine without I/O, clock or threads. It runs scripts, services and prompts, durable or in
/// memory, in assembly or Python. The VM is deterministic, so the program's inputs are all that it journals.
/// </summary>
/// <remarks>
/// <code>
/// Create, or Recover and RunSlice while IsRecovering; then Activate
///
/// Handle, Tick, RunSlice, Complete…  --records-->  TakeCommit  --output gate-->  TryTakeEffect
/// </code>
/// An exception from any method is a failure of the host or of the replay, never the program's result. The runtime must
/// then be discarded.
/// </remarks>
internal sealed class ProgramRuntime
{
    /// <summary>A program that reads the clock in a loop must not run away from a slow store.</summary>
    private const int MaxUntakenRecords = 64;

    /// <summary>The same for a program that prints in a loop, in characters.</summary>
    private const int MaxUntakenOutput = 1 << 20;

    /// <summary>The same for results and arguments; see <see cref="IsFull"/>.</summary>
    private const int MaxUntakenBytes = 1 << 20;

    /// <summary>The tasks and the timers that are listed for people. Each step may describe the tasks again.</summary>
    private const int MaxListed = 100;

    /// <summary>
    /// What applying one record counts against a slice's fuel, so that a long replay yields its thread too.
    /// </summary>
    private const int RecordFuel = 100;

    /// <summary>About what the runtime keeps for an async call or an awaited host call, without its data.</summary>
    private const int TaskBytes = 500;

    private readonly ProgramContext _context;
    private readonly OutputGate _gate;
    private readonly Journal _log;
    private readonly Inbox _inbox;
    private readonly ScriptInput _input;
    private readonly ProgramOutput _output;
    private readonly HostCallBroker _host;
    private readonly RequestHandler _requests;
    private readonly RuntimeExecutor _executor;
    private RuntimeCommit? _inFlight;

    private ProgramRuntime(ProgramContext context, ProgramSnapshot snapshot, long sequenceNr, long storedOutputEnd)
    {
        Template template = context.Template;
        _context = context;
        _gate = new OutputGate(context.IsDurable);
        _log = new Journal(_gate, snapshot, sequenceNr);
        _inbox = new Inbox(_gate, _log, snapshot);
        _input = new ScriptInput(snapshot, template.IsInputClosed || template.ProgramKind == ProgramKind.Service);
        _output = new ProgramOutput(_gate, context.IsDurable, snapshot.OutputEnd, storedOutputEnd);
        _host = new HostCallBroker(context, _log, _gate, _inbox, snapshot);
        _requests = new RequestHandler(context, _inbox, _host.Schedule, _host.Ending, _log.Clock);
        _executor = new RuntimeExecutor(context, _log, _gate, _inbox, _input, _output, _host, snapshot);
        Upgrades = new ProgramUpgrades(context, _log, _gate, _inbox, _input, _host, _executor, snapshot);
        if (snapshot.Loop is not null && _executor.Current?.Machine.Image is { } image)
            _host.Operations.RecordSignatures(image);
    }

    /// <summary>The state of the program's runs, for reading.</summary>
    public IExecutionState Execution => _executor;

    public ProgramUpgrades Upgrades { get; }

    /// <inheritdoc cref="HostCallBroker.Cells"/>
    public CellLog? Cells => _host.Cells;

    /// <summary>Whether <see cref="Activate"/> has been called.</summary>
    public bool IsLive => _log.IsLive;

    public bool IsRecovering => !_log.IsLive && _log.HasMoreToReplay;

    /// <summary>Whether <see cref="RunSlice"/> would make progress.</summary>
    public bool CanRun =>
        _log.IsLive
            ? (_executor.CanRun || Upgrades.IsDue)
                && !Upgrades.IsUntaken
                && _gate.UntakenRecords < MaxUntakenRecords
                && _output.UntakenCharacters < MaxUntakenOutput
            : _log.HasMoreToReplay;

    /// <summary>
    /// Whether so many bytes of effects and results wait to be taken that it should pause. Returning a large value
    /// costs little fuel, so one slice could otherwise emit gigabytes.
    /// </summary>
    public bool IsFull => _log.IsLive && _gate.Bytes + _inbox.UntakenResultBytes >= MaxUntakenBytes;

    /// <summary>Whether <see cref="RunSlice"/> ends early once it <see cref="IsFull"/>. A copy runs on.</summary>
    public bool PausesWhenFull { get; set; }

    /// <summary>Whether effects or results wait for a commit that has not been taken.</summary>
    public bool NeedsCommit => _gate.NeedsCommit || _inbox.HasUntakenResults;

    /// <summary>
    /// The characters of output that have not been taken by a commit. They do not hold back any effect.
    /// </summary>
    public long UnstoredOutput => _output.UntakenCharacters;

    /// <summary>
    /// Whether only a request, a timer or an awaited call to another program can give the program something to do.
    /// </summary>
    public bool IsIdle =>
        !_executor.CanRun
        && !_executor.IsWaitingForCommit
        && (_host.Pending is null || _host.IsSleeping)
        && _host.Schedule.Outgoing.Count == 0
        && !_host.Operations.IsCallingHost
        && !Upgrades.IsDue
        && !Upgrades.HasDeferredRequests;

    /// <summary>
    /// What the program remembers of its callers. Forgetting one is not journaled, and changes no replay.
    /// </summary>
    public DeduplicationTable Callers => _inbox.Deduplication;

    /// <summary>Whether a host function is in flight, which another activation would have to call again.</summary>
    public bool IsCallingHost => _host.IsCallingHost || _host.Operations.IsCallingHost;

    /// <summary>
    /// Whether a <see cref="Palladium.RetryPolicy"/> begins a further attempt by this time. The journal does not record
    /// that.
    /// </summary>
    public bool HasAttemptDueBy(DateTimeOffset time)
    {
        IEnumerable<long> due = _host
            .Operations.InFlight.Where(one => one is { FailedAttempts: > 0, IsDeferred: false })
            .Select(one => one.RetryDue);
        if (_host.Pending is { FailedAttempts: > 0, Deferred: 0 } blocking)
            due = due.Append(blocking.Deadline);
        return due.Any(at => _log.Clock.ToWall(at) <= time);
    }

    /// <summary>
    /// When the latest of the calls to other programs that tasks await was started; null if there is none.
    /// </summary>
    public DateTimeOffset? AwaitsProgramSince =>
        _host.Operations.PythonCalls is { Count: > 0 } calls
            ? _log.Clock.ToWall(calls.Max(call => call.StartedAt))
            : null;

    /// <summary>Whether a task awaits a call to another program whose end would not wake this one.</summary>
    public bool AwaitsUnwatchedCall => _host.Operations.PythonCalls.Any(call => !call.WakesCaller);

    /// <summary>
    /// The calls and lines that are accepted and not completed, and the sends that are not delivered.
    /// </summary>
    public int Pending => _inbox.Count + _inbox.TaskCount + _input.Count + _host.Schedule.Outgoing.Count;

    /// <summary>Whether the program continues only when a commit has been confirmed.</summary>
    public bool IsWaitingForCommit => _executor.IsWaitingForCommit;

    /// <summary>Whether the program is blocked on another program.</summary>
    public bool IsWaitingForProgram => _host.Pending is { Message: > 0 };

    /// <summary>Whether the program has done all that it can without a new record.</summary>
    public bool IsBlocked => !_executor.CanRun && !Upgrades.IsDue && !_executor.IsWaitingForCommit;

    /// <summary>
    /// Whether the state is one that a query may see although the program could continue. A script has no calls to wait
    /// for.
    /// </summary>
    public bool IsBetweenSteps =>
        !Upgrades.IsDue && (_context.Template.ProgramKind != ProgramKind.Service || !_executor.Current!.IsRunning);

    /// <summary>Whether a plain call or a step of the event loop has begun, and has not ended.</summary>
    public bool IsInCall => _executor.Current is { IsRunning: true, Function: not null };

    /// <summary>The results that the commit in flight stores. <see cref="Committed"/> drops them from memory.</summary>
    public IReadOnlyList<(CallKey Key, CallResult Result)> ResultsInFlight => _inFlight?.Results ?? [];

    public RecordedLimits Limits => _executor.Limits;

    public long OutputEnd => _output.End;

    /// <inheritdoc cref="ProgramOutput.PrintedEnd"/>
    public long PrintedEnd => _output.PrintedEnd;

    /// <inheritdoc cref="Journal.IsAtEnd"/>
    public bool IsAtJournalEnd => _log.IsAtEnd;

    /// <summary>The program's time. In a replay, it is the latest that the journal has recorded.</summary>
    public DateTimeOffset Now => _log.Clock.Now;

    /// <inheritdoc cref="ProgramClock.Monotonic"/>
    public long Monotonic => _log.Clock.Monotonic;

    /// <inheritdoc cref="Progress.Steps"/>
    public long Steps => _log.Progress.Steps;

    /// <summary>The deployment's version that the program runs.</summary>
    public int Version => _context.Template.Version;

    public IRuntimeObserver? Observer
    {
        set => _log.Observer = value;
    }

    /// <inheritdoc cref="Journal.LatestDeletion"/>
    public long? LatestDeletion
    {
        set => _log.LatestDeletion = value;
    }

    /// <summary>When <see cref="Tick"/> next has something to do.</summary>
    public DateTimeOffset? NextWakeUp =>
        NextDeadline is var next and < long.MaxValue ? _log.Clock.ToWall(next) : Expiry;

    /// <summary>When an instance ends, if it stays without a call, a timer, a task and an open failure.</summary>
    private DateTimeOffset? Expiry =>
        _host.Events.FindExpiry(_executor.Failures.Count) is { } expiry
        && _executor.MayComplete
        && IsIdle
        && _host.Schedule.TimerCount + _host.Operations.Count + _executor.Current!.Calls!.Loop.TaskCount == 0
        && NextDeadline == long.MaxValue
            ? expiry
            : null;

    /// <summary>The oldest tasks of a service that wait for something.</summary>
    public ImmutableArray<ProgramTask> Tasks =>
        _executor is { RunExit: null, Current: { Calls.Loop: { TaskCount: > 0 } loop } current }
            ?
            [
                .. new WaitingTasks(current.Python, loop)
                    .Read(MaxListed)
                    .Select(task => new ProgramTask
                    {
                        Name = task.Name,
                        Call = _inbox.FindTask(task.Call) is { Sender: not 0 } call
                            ? new CallId(_context.Id.Name, call.Key.ToString()).ToString()
                            : null,
                        Function = task.Function,
                        File = Excerpt.Of(task.File),
                        Line = task.Line,
                        Source = task.Source,
                        WaitsFor = task.WaitsFor,
                        Until = task.Deadline is { } due ? _log.Clock.ToWall(due) : null,
                        Id = task.Id,
                    }),
            ]
            : [];

    /// <summary>The call that the running code belongs to; null for top-level code and background tasks.</summary>
    public Call? RunningCall => _executor.Current is { Calls: not null } current ? _inbox.RunningCall(current) : null;

    /// <summary>The calls that have started and have no result, the oldest first.</summary>
    public IEnumerable<Call> StartedCalls =>
        _inbox.Tasks.Concat(_inbox.Queued.Take(_executor.Current is { IsInPlainCall: true } ? 1 : 0));

    /// <summary>A time before the start of each of the <see cref="StartedCalls"/>; null if there are none.</summary>
    public DateTimeOffset? WaitingSince => StartedCalls.Min(_executor.Service.ArrivalOf);

    /// <inheritdoc cref="RuntimeCallRunner.FailedSince"/>
    public DateTimeOffset? FailedSince => _executor.Service.FailedSince;

    /// <summary>The calls that the latest call or step has scheduled, and that have not started.</summary>
    public IEnumerable<Call> ScheduledInTurn =>
        _host
            .Schedule.Timers.Where(timer => timer.SetBy > _executor.Current!.HostCallsBefore)
            .Select(timer => timer.Call)
            .Concat(_inbox.Queued.Where(call => call.Timer > _executor.Current!.HostCallsBefore));

    /// <inheritdoc cref="HostCallBroker.Request"/>
    public HostCallRequest? BlockingRequest => _host.Request;

    /// <summary>The waits of the oldest tasks, each with the call that it belongs to.</summary>
    public IEnumerable<(TaskWait Wait, Call? Call)> Waits =>
        _executor.Current is { Calls.Loop: { TaskCount: > 0 } loop } current
            ? new WaitingTasks(current.Python, loop)
                .ReadWaits(MaxListed)
                .Select(wait => (wait, _inbox.FindTask(wait.Call)))
            : [];

    /// <summary>The earliest timers.</summary>
    public IEnumerable<ProgramTimer> Timers =>
        _host
            .Schedule.Timers.Take(MaxListed)
            .Select(timer => new ProgramTimer(
                _log.Clock.ToWall(timer.Due),
                timer.Program.Length > 0 ? timer.Program : _context.Id.Name,
                timer.Call.Function
            ));

    /// <summary>
    /// Whether the progress is committed before each call starts, so that a call that crashes the node can be
    /// identified.
    /// </summary>
    public bool IsCautious
    {
        set => _executor.Service.IsCautious = value && _context.IsDurable;
    }

    /// <summary>
    /// Whether schedules wait, because a limit keeps the program from running. They would write records all the while.
    /// </summary>
    public bool HoldsSchedules { get; set; }

    /// <summary>Whether snapshots lack the heap, for a present that a retry replaces (benchmark <c>move</c>).</summary>
    public bool OmitsHeap { get; set; }

    private ScheduledCall? DueTimer =>
        _host.NextTimer is { } timer && timer.Due <= _log.Clock.Monotonic && !IsHeld(timer) ? timer : null;

    private bool IsHeld(ScheduledCall timer) => HoldsSchedules && timer.Recurrence is not null;

    private long NextDeadline =>
        Math.Min(
            Math.Min(_host.NextTimer?.Due ?? long.MaxValue, _host.Chains.NextProbe ?? long.MaxValue),
            NextDeadlineWithoutTimers
        );

    private long NextDeadlineWithoutTimers =>
        Math.Min(
            Math.Min(
                Math.Min(
                    _host.Operations.NextOverdue?.OverdueAt ?? long.MaxValue,
                    _executor.EndingDeadline ?? long.MaxValue
                ),
                Math.Min(_host.Deadline ?? long.MaxValue, _executor.RestartDue ?? long.MaxValue)
            ),
            Math.Min(_host.Operations.NextRetry ?? long.MaxValue, _executor.LoopDeadline ?? long.MaxValue)
        );

    /// <summary>Starts a new program.</summary>
    /// <param name="secret">At least 16 bytes from a cryptographic generator.</param>
    public static ProgramRuntime Create(ProgramContext context, byte[] secret, RecordedLimits limits)
    {
        var identity = new Identity
        {
            Secret = secret.ToByteString(),
            Limits = limits,
            Engine = Engine.Current,
            Template = context.Template.Hash,
            Node = Journal.HashOf(context.Node),
            Tenant = Identity.TenantOf(context.Id.Tenant),
        };
        var runtime = new ProgramRuntime(context.For(identity), new ProgramSnapshot { Identity = identity }, 0, 0);
        runtime._log.Record(new JournalRecord { Created = identity });
        return runtime;
    }

    /// <summary>Restores a program, which then replays its entries in <see cref="RunSlice"/>.</summary>
    /// <param name="snapshot">Null to start from the first entry.</param>
    /// <param name="sequenceNr">The snapshot's; 0 without one.</param>
    /// <param name="storedOutputEnd">Output before this offset is not emitted again.</param>
    /// <exception cref="InvalidDataException">
    /// The data is corrupt, or this engine cannot restore the snapshot.
    /// </exception>
    /// <exception cref="ReplayDivergenceException">A newer release has written what this one cannot read.</exception>
    public static ProgramRuntime Recover(
        ProgramContext context,
        ReadOnlyMemory<byte>? snapshot,
        long sequenceNr,
        IEnumerable<ReadOnlyMemory<byte>> entries,
        long storedOutputEnd
    )
    {
        int level = 0;
        try
        {
            JournalEntry[] parsed = [.. entries.Select(entry => JournalEntry.Parser.ParseFrom(entry.Span))];
            ProgramSnapshot state = snapshot is { } bytes
                ? ProgramSnapshot.Parser.ParseFrom(bytes.Span)
                : new ProgramSnapshot { Identity = parsed.FirstOrDefault()?.Records.FirstOrDefault()?.Created };
            if (state.Identity is not { Limits: not null, Engine: not null })
                throw new InvalidDataException("The journal does not start with the program's creation.");
            level = parsed.SelectMany(entry => entry.Records).Max(recorded => recorded.EngineChanged?.Level) ?? 0;
            level = Math.Max(level, state.Identity.Engine.Level);
            // Protobuf skips what it does not know, and the program would continue without that record or that state.
            if (level > Compatibility.Level && parsed.Append<IMessage>(state).Any(HasUnknownFields))
                throw new InvalidDataException("It has data that this release does not know.");
            var runtime = new ProgramRuntime(context.For(state.Identity), state, sequenceNr, storedOutputEnd);
            foreach (JournalEntry entry in parsed)
                runtime._log.Load(entry);
            return runtime;
        }
        catch (InvalidProtocolBufferException corrupt)
        {
            throw new InvalidDataException($"The journal or snapshot is corrupt: {corrupt.Message}", corrupt);
        }
        catch (InvalidDataException unreadable) when (level > Compatibility.Level)
        {
            string message = $"The program needs {Compatibility.Describe(level)}. {unreadable.Message}";
            throw new ReplayDivergenceException(message, level);
        }

        static bool HasUnknownFields(IMessage message) =>
            !message.Equals(message.Descriptor.Parser.WithDiscardUnknownFields(true).ParseFrom(message.ToByteArray()));
    }

    /// <summary>
    /// Ends recovery. Nothing leaves the program until the first commit, which claims it for this activation.
    /// </summary>
    /// <param name="skipsCall">
    /// Whether to fail the call that is running or next, or a host call of top-level code, without running it.
    /// </param>
    public void Activate(DateTimeOffset now, bool skipsCall = false)
    {
        Invariant.Require(!IsRecovering, "A program takes new inputs only after all recorded ones.");
        _gate.RequireCommit();
        _log.GoLive();
        if (_context.Node.Length > 0)
            _log.NoteOwner(_context.Node, _context.IsFailover, _executor.Fuel);
        if (_context.Node.Length > 0 && _log.Tenant != _context.Id.Tenant)
        {
            // No replay should have to cross the point at which the name changes.
            _log.Tenant = _context.Id.Tenant;
            _executor.Service.RequireSnapshot();
        }
        _log.Advance(now);
        _inbox.DropResultsBefore((now - _context.Options.ResultRetention).ToUnixTimeMilliseconds());
        if (_context.IsFailover)
            _host.Ending.Extend(Limits.CallTimeout);
        if (skipsCall)
            _executor.SkipCall();
        _executor.Resume();
        Upgrades.Resume();
        AnnounceLateWaits();
    }

    /// <summary>Changes a service's limits as soon as it is between calls.</summary>
    public void SetLimits(RecordedLimits limits) => _executor.SetLimits(limits);

    /// <inheritdoc cref="RequestHandler.KeyToLookUp"/>
    public CallKey? KeyToLookUp(Request request) => _requests.KeyToLookUp(request);

    /// <inheritdoc cref="RequestHandler.WouldTakeEffect"/>
    public bool WouldTakeEffect(Request request, CallResult? stored) => _requests.WouldTakeEffect(request, stored);

    /// <summary>
    /// Handles an <see cref="Invoke"/>, <see cref="WriteLine"/>, <see cref="GetResult"/>, <see cref="CancelCall"/> or
    /// <see cref="Terminate"/>.
    /// </summary>
    public void Handle(DeliveredRequest delivery, DateTimeOffset now)
    {
        Invariant.Require(IsLive, "Only a live program takes requests.");
        _log.Advance(now);
        Request request = delivery.Request;
        if (_executor.IsNameFree && TryStartAgain(request, delivery.Stored) is { } notYet)
        {
            Respond(delivery, notYet);
            return;
        }
        IResponse? ended = _executor.EndedResponse;
        RequestHandler.Decision decision = request.Body switch
        {
            _ when ended is null && _requests.IsOutOfOrder(request) => new(null, new Resend()),
            Invoke { Cancels: not 0 } cancellation => new(null, CancelForCaller(request, cancellation, ended is null)),
            Invoke invoke => _requests.OnInvoke(delivery, invoke, ended),
            WriteLine line => _requests.OnLine(request, line, _input, ended),
            GetResult get => _requests.OnGetResult(delivery, get),
            CancelCall cancel => _requests.OnCancel(CallKey.Parse(cancel.Key), delivery.Stored, _executor),
            Terminate { Graceful: { } end } when _context.Template.ProgramKind == ProgramKind.Service => new(
                null,
                _executor.End(end)
            ),
            Terminate => new(null, _executor.Terminate() || request.Attempt > 1 ? new Done() : ended),
            _ => throw new ArgumentException(
                $"The runtime does not handle {request.Body.GetType().Name}.",
                nameof(delivery)
            ),
        };
        if (decision.Record is { CallAccepted.Due: > 0 })
            _log.RecordTime();
        decision.Record?.CallAccepted?.AwaitsVersion = Upgrades.AwaitedVersion;
        if (decision.Record?.CallAccepted is { } marked)
            _host.Events.Mark(marked, (Invoke)request.Body, _executor.Failures.Count);
        if (decision.Record is { } accepted)
            Record(accepted);
        if (decision.Response is { } response)
            Respond(delivery, response);
        else if (decision.Record?.CallAccepted is { } call)
            _inbox.Await(call.Key, delivery);
        if (_inbox.HasCancellations || _executor.EndingDeadline is not null)
            Tick(now);
        SendProbes();
    }

    /// <summary>Handles an <see cref="Invoke"/> that has an event from the store.</summary>
    /// <param name="runTopLevel">
    /// Lets a new instance start. It accepts nothing before, because it would drop the event if that code failed.
    /// </param>
    public void HandleEvent(DeliveredRequest delivery, DateTimeOffset now, Action runTopLevel)
    {
        _log.Advance(now);
        var call = (Invoke)delivery.Request.Body;
        bool isNew = _requests.IsNew(delivery.Request, call, delivery.Stored);
        if (isNew && FindObstacle() is { } obstacle)
        {
            Respond(delivery, obstacle);
            return;
        }
        // The row of a copy is gone too, unless an import has brought it back.
        if (!isNew)
            _gate.RequireCommit();
        Handle(delivery with { Request = delivery.Request with { Body = EventGate.Bind(call) } }, now);
        if (!isNew || _inbox.Knows(CallKey.Of(0, 0, call.IdempotencyKey)))
            _host.Events.Acknowledge(call);

        IResponse? FindObstacle()
        {
            // A successor in the same row keeps the undelivered messages of its predecessor.
            if (
                _executor is { HasEnded: true, HasFailedToInitialize: false }
                && TryStartAgain(delivery.Request, delivery.Stored) is { } notYet
            )
                return notYet;
            if (_executor.IsStarting)
            {
                _host.Events.StartFor(call);
                runTopLevel();
            }
            return _executor.HasEnded ? _executor.EndedResponse
                : _executor.IsStarting ? _host.Events.AwaitTurn("its top-level code has not succeeded yet")
                : _host.Ending.HasBegun ? new Busy("it is ending")
                : _host.Events.FindObstacle(call, IsInCall ? RunningCall : null);
        }
    }

    /// <inheritdoc cref="EventGate.CloseFailures"/>
    public void CloseFailures(long number) => _host.Events.CloseFailures(number);

    /// <summary>Continues what has waited for a failure to be closed.</summary>
    public void ReleaseEvents()
    {
        _inbox.WakeEvents();
        TryComplete();
    }

    /// <summary>Drops the results that a request without a number acknowledges, in later replays too.</summary>
    public void Acknowledge(Request request, DateTimeOffset now)
    {
        if (_executor.HasEnded || !Callers.KeepsResultBefore(request.Sender, request.Acknowledged))
            return;
        _log.Advance(now);
        Record(_requests.RecordForMessage(request with { Number = 0 }));
    }

    /// <summary>Turns a call away in its turn, because its sender's earlier calls may not have arrived.</summary>
    public void Refuse(DeliveredRequest delivery, Failed failure) =>
        Respond(
            delivery,
            _executor.EndedResponse is null && _requests.IsOutOfOrder(delivery.Request) ? new Resend() : failure
        );

    /// <summary>Performs the action of a batch on a program that has not ended.</summary>
    /// <returns>A <see cref="BatchReceipt"/>, or <see cref="Busy"/> if nothing was done.</returns>
    public IResponse Perform(BatchRequest batch, DateTimeOffset now)
    {
        _log.Advance(now);
        switch (batch.Operation)
        {
            case BatchOperation.Call:
                return AcceptCall(batch);
            case BatchOperation.Cancel:
                return CancelCalls(now);
            default:
                _executor.Terminate();
                return new BatchReceipt(BatchVerdict.Done, "");
        }
    }

    /// <inheritdoc cref="RuntimeCallRunner.ArrivalOf"/>
    public DateTimeOffset? ArrivalOf(Call call) => _executor.Service.ArrivalOf(call);

    /// <summary>Returns a result that the store may not have yet.</summary>
    public CallResult? FindResult(CallKey key) => _inbox.FindResult(key);

    /// <summary>
    /// Stores a result that belongs to no call, and holds back later responses until it is committed.
    /// </summary>
    public void KeepResult(CallKey key, CallResult result)
    {
        _inbox.Store(key, result);
        _gate.RequireCommit();
    }

    /// <summary>Sends a response once everything that has happened so far is committed.</summary>
    public void Respond(DeliveredRequest delivery, IResponse response) => _gate.Emit(delivery.RespondWith(response));

    /// <inheritdoc cref="HostCallBroker.ResultWithoutEffect"/>
    public HostResultData? ResultWithoutEffect(HostCallRequest request) => _host.ResultWithoutEffect(request);

    /// <summary>Returns what a clock of the program would show, in milliseconds, without recording it.</summary>
    public double PeekClock(DateTimeOffset now, bool isMonotonic)
    {
        var clock = new ProgramClock(_log.Clock.Reading);
        clock.Advance(now);
        return isMonotonic ? clock.MonotonicMilliseconds : clock.WallMilliseconds;
    }

    /// <summary>Fires the timers and deadlines that are due.</summary>
    public void Tick(DateTimeOffset now)
    {
        Invariant.Require(IsLive, "In a replay, only the journal fires timers.");
        _log.Advance(now);
        if (DueTimer is not null || NextDeadlineWithoutTimers <= _log.Clock.Monotonic)
            _log.RecordTime();
        while (DueTimer is { } timer)
            Record(_host.Timers.RecordFor(timer));
        while (_host.Operations.NextOverdue is { } call && call.OverdueAt <= _log.Clock.Monotonic)
            Record(new JournalRecord { CancellationOverdue = call.Number });
        _executor.EnforceEndingDeadline();
        TryComplete();
        // A script can be upgraded only while it waits, so its sleep must not end first.
        if (Upgrades.IsDue && _context.Template.ProgramKind == ProgramKind.Script)
            return;
        Poll();
        if (_executor.RestartDue <= _log.Clock.Monotonic)
            Record(new JournalRecord { Restarted = true });
        SendProbes();
    }

    /// <summary>Runs the program, or its replay, for about this much fuel.</summary>
    /// <exception cref="ReplayDivergenceException">The replay differs from the journal.</exception>
    public void RunSlice(IEngine engine, long fuel, DateTimeOffset now, bool pausesBetweenSteps = false)
    {
        _log.Advance(now);
        for (long granted = fuel; fuel > 0 && !Upgrades.IsUntaken && _log.Tracker is not { IsPaused: true }; )
        {
            if (pausesBetweenSteps && fuel < granted && IsBetweenSteps)
                break;
            if (Upgrades.TryUpgrade(engine) || (PausesWhenFull && IsFull))
                break;
            if (!_log.IsLive && _log.TryReplay(isBlocked: false, out JournalRecord? input))
                Apply(input);
            else if (!_log.IsLive && !_log.HasMoreToReplay)
                break;
            else if (TryComplete() || _executor.TryStep(engine, ref fuel))
                continue;
            else if (_log.IsLive)
                break;
            else if (_log.TryReplay(isBlocked: true, out JournalRecord? recorded))
                Apply(recorded);
            else
                throw _log.Diverged("it waits where it had continued");
            fuel -= RecordFuel;
        }
        _output.Flush(_log.IsLive ? now : _log.Clock.Now);
        AnnounceLateWaits();
    }

    /// <summary>
    /// Delivers the result of a <see cref="ProgramEffect.CallHost"/>, unless the program no longer waits for it.
    /// </summary>
    public void CompleteHostCall(long number, HostResultData result, DateTimeOffset now)
    {
        _log.Advance(now);
        // A deadline must not be later than any time that the journal knows by more than its delay.
        if (result.Retry is not null || result.DeferredFor is not null || _context.Template.ExpireAfter > 0)
            _log.RecordTime();
        bool isApplied = true;
        if (number < 0)
            Record(new JournalRecord { DeferredCompleted = number });
        else if (_host.IsCallingHost && number == _executor.Current!.HostCalls + 1)
            CompleteHostCall(result);
        else if (_host.Operations.Find(number) is { Message: 0, RetryDue: 0 } operation)
            CompleteOperation(operation, result);
        else
            isApplied = false;
        _host.EndAttempt(_executor.Current, number, result, isApplied);
    }

    /// <inheritdoc cref="HostCallBroker.Check"/>
    public void CheckHostCall(long number) => _host.Check(_executor.Current, number);

    /// <summary>Returns whether a task awaits the result of a <see cref="ProgramEffect.Send"/>.</summary>
    public bool Awaits(long message) => _host.Operations.FindByMessage(message) is not null;

    /// <summary>Records which instance has accepted a <see cref="ProgramEffect.Send"/> without a result yet.</summary>
    public void NoteCallee(Acceptance accepted)
    {
        if (_host.IsNews(accepted))
            Record(new JournalRecord { CalleeNoted = accepted });
    }

    /// <summary>Delivers the outcome of a <see cref="ProgramEffect.Send"/>.</summary>
    public void CompleteMessage(long number, IResponse response, DateTimeOffset now)
    {
        // A replay would otherwise count the time until the expiry from the start of a call that has blocked for long.
        if (_context.Template.ExpireAfter > 0 && _host.IsWaitingForReply(number))
        {
            _log.Advance(now);
            _log.RecordTime();
        }
        if (_host.IsWaitingForReply(number))
            CompleteHostCall(HostCallBroker.ToResult(response, _host.Callee));
        if (_host.Operations.FindByMessage(number) is { } operation)
        {
            _log.Advance(now);
            CompleteOperation(operation, HostCallBroker.ToResult(response, operation.Program));
        }
        if (_host.Schedule.FindUndelivered(number) is not { } message)
            return;
        if (_host.Operations.FindByMessage(message.Cancels) is { } cancelled)
        {
            // The callee's time to end counts from here.
            _log.Advance(now);
            _log.RecordTime();
            if (message.IsInquiry && response is not Done)
                GiveUp(cancelled);
        }
        Record(new JournalRecord { MessageDelivered = number });
        Tick(now);
    }

    /// <inheritdoc cref="RuntimeExecutor.Evaluate"/>
    public int Evaluate(Machine machine, IReadOnlyList<string> arguments) => _executor.Evaluate(machine, arguments);

    /// <inheritdoc cref="RuntimeExecutor.Interrupt"/>
    public void Interrupt() => _executor.Interrupt();

    /// <summary>Returns a snapshot that is not committed, together with the records that it has yet to apply.</summary>
    public (byte[] Snapshot, byte[] Entry) Fork() => (TakeSnapshot(), _log.Remaining().ToByteArray());

    /// <summary>Returns such a snapshot, for a copy to change.</summary>
    public ProgramSnapshot ForkState() => ProgramSnapshot.Parser.ParseFrom(TakeSnapshot());

    /// <summary>Runs a copy beyond the end of its journal, as far as it gets without new records.</summary>
    /// <returns>False if it is blocked.</returns>
    public bool RunCopy(IEngine engine, long fuel)
    {
        if (_log.HasMoreToReplay)
        {
            RunSlice(engine, fuel, default);
            return true;
        }
        bool progressed = _executor.TryStep(engine, ref fuel);
        _output.Flush(_log.Clock.Now);
        return progressed;
    }

    /// <summary>Estimates the memory that the program holds, in bytes.</summary>
    public long EstimateBytes() =>
        (_executor.Current?.EstimateLiveBytes() ?? 0)
        + _inbox.Bytes
        + _inbox.Deduplication.Bytes
        + _input.Bytes
        + _host.Schedule.Bytes
        + _host.Operations.Bytes
        + (_host.Cells?.Bytes ?? 0)
        + (long)TaskBytes * (_inbox.TaskCount + _host.Operations.Count);

    /// <summary>Takes everything that has to be stored. Only one commit may be in flight.</summary>
    /// <param name="withSnapshot">
    /// A snapshot is also taken, regardless of this, when a replay could not reproduce the state.
    /// </param>
    public RuntimeCommit TakeCommit(bool withSnapshot)
    {
        _inbox.ConfirmAccepted();
        Upgrades.CommitTaken();
        withSnapshot = _context.IsDurable && (_executor.Service.TakeSnapshotRequest() || withSnapshot);
        byte[]? snapshot = withSnapshot ? TakeSnapshot() : null;
        if (withSnapshot)
            _log.RequireEntry();
        // A termination must not overtake a call whose result or output this commit stores.
        else if (_context.IsDurable)
            _log.RecordProgress();
        byte[]? entry = _log.TakeEntry();
        if (!_context.IsDurable)
            entry = null;
        return _inFlight = new RuntimeCommit(_log.SequenceNr, entry, snapshot, _inbox.TakeResults(), _output.Take())
        {
            SettledHostCalls = _host.Settlements.Take(),
            AnsweredHostCalls = _host.Settlements.TakeAnswered(),
            CallWatches = _inbox.TakeWatches(),
            AcceptedEvents = _host.Events.TakeAccepted(),
            WakesEvents = _inbox.TakeWakesEvents(),
            WaitingSince = withSnapshot ? WaitingSince : null,
            FailedSince = withSnapshot ? _executor.Service.TakeFailedSince() : null,
        };
    }

    /// <summary>
    /// Ends a recovered program's present: its pending calls fail, and the commit replaces its state. The runtime must
    /// then be discarded.
    /// </summary>
    /// <param name="started">See <see cref="RestoreMerge.Combine"/>.</param>
    public RuntimeCommit RestoreTo(ProgramSnapshot past, long[]? started, VersionChange change, DateTimeOffset now)
    {
        foreach (
            JournalRecord unreached in _log.Remaining()
                .Records.Where(one =>
                    one is { CallAccepted: not null } or { LineAccepted: not null } or { MessageAccepted: not null }
                )
        )
            Apply(unreached);
        _log.GoLive();
        _log.Advance(now);
        change.At = now.ToUnixTimeMilliseconds();
        _executor.Service.FailPendingCalls(
            CallResult.Failed(
                FailureKind.Rejected,
                $"'{_context.Id}' was restored to an earlier point before the call completed."
            ),
            change.At
        );
        _output.SkipStored();
        _log.Record(new JournalRecord { Restored = change });
        RuntimeCommit commit = TakeCommit(withSnapshot: true);
        RestoreMerge.Combine(past, ProgramSnapshot.Parser.ParseFrom(commit.Snapshot), started);
        return commit with { Snapshot = past.ToByteArray() };
    }

    /// <summary>
    /// Ends a recovered program's present, for a retry whose state replaces the commit's snapshot. The runtime must
    /// then be discarded.
    /// </summary>
    public RuntimeCommit EndForRetry(VersionChange change, DateTimeOffset now)
    {
        _log.GoLive();
        _log.Advance(now);
        _inbox.DropResultsBefore((now - _context.Options.ResultRetention).ToUnixTimeMilliseconds());
        change.At = now.ToUnixTimeMilliseconds();
        _log.Record(new JournalRecord { Restored = change });
        return TakeCommit(withSnapshot: true);
    }

    /// <summary>Gives a replay its next entry.</summary>
    public void Load(JournalEntry entry) => _log.Load(entry);

    /// <summary>Has a tracker follow a copy, beginning with the requests that it has in flight.</summary>
    public void Track(IRequestTracker tracker, bool includesMessages)
    {
        _log.Observer = tracker;
        _log.Tracker = tracker;
        _host.TrackInFlight(_executor.Current!, includesMessages);
    }

    /// <summary>Returns whether a call has been accepted, and has no result yet.</summary>
    public bool IsPending(CallKey key) => _inbox.FindPending(key) is not null;

    public bool IsWaitingForDelivery(OutsideRequest message) =>
        message.IsMessage && _host.Pending?.Message == message.Message;

    /// <summary>
    /// Returns the state of a replay whose observer is being told that a call starts, and how often a copy of it would
    /// read the current time.
    /// </summary>
    public (ProgramSnapshot State, int Reads) ForkBeforeCall()
    {
        // The copy chooses the call again, for which it may need the time once more.
        int choice = _executor.Service.HasChoice(_executor.Current!.Calls!.Loop) ? 1 : 0;
        return (ForkState(), _log.ReadsLeft + choice);
    }

    /// <summary>Sets a live copy's clock to a recorded time, and fires what is due then.</summary>
    public void Repeat(ClockReading reading)
    {
        _log.Clock.Replay(reading);
        Tick(Now);
    }

    /// <summary>Gives a live copy a journal record about a call.</summary>
    public void Repeat(JournalRecord input)
    {
        if (input.CallWithdrawn is not { } withdrawn || IsPending(CallKey.Parse(withdrawn.Key)))
            Apply(input);
        if (_inbox.HasCancellations)
            Poll();
    }

    /// <summary>Gives a host call of a live copy a recorded result, unless the copy no longer waits for it.</summary>
    public void Repeat(long number, HostResult recorded)
    {
        if (_host.Operations.Find(number) is { } operation)
        {
            HostResult result = _host.Operations.ToRecord(operation, recorded.ToData());
            // The event loop takes results, timers and calls in the order of their times.
            result.At = Math.Max(recorded.At, operation.StartedAt);
            Record(new JournalRecord { OperationCompleted = result });
            Poll();
        }
        else if (_host.Pending is not null && number == _executor.Current!.HostCalls + 1)
        {
            CompleteHostCall(recorded.ToData());
        }
    }

    /// <summary>Lets a copy draw the same random numbers as another one.</summary>
    public void SetRandomPosition(long position) => _executor.SetRandomPosition(position);

    /// <summary>Lets a copy continue as if everything so far had been committed.</summary>
    public void DiscardCommit()
    {
        _executor.Service.TakeSnapshotRequest();
        TakeCommit(withSnapshot: false);
        Committed();
    }

    /// <summary>Describes a call that a copy has just made; null for any other effect.</summary>
    public OutgoingCall? Describe(ProgramEffect effect)
    {
        RuntimeMachine current = _executor.Current!;
        var preview = new CallPreview(current.Machine);
        if (effect is ProgramEffect.Send { Invoke: { Cancels: 0 } invoke } send)
        {
            long number = _host.IsWaitingForReply(send.Number)
                ? current.HostCalls + 1
                : _host.Operations.FindByMessage(send.Number)?.Number ?? 0;
            return new(
                $"{send.Program}.{invoke.Function}",
                invoke.Arguments,
                $"({preview.Arguments(invoke.Arguments)})",
                number
            );
        }
        if (effect is not ProgramEffect.CallHost { Number: > 0 } call)
            return null;
        bool isBlocking = _host.IsCallingHost && call.Number == current.HostCalls + 1;
        if (_host.Operations.Find(call.Number) is { Arguments: var given } awaited)
            return new(awaited.Function, given.ToByteArray(), $"({preview.Arguments(given.Memory)})", call.Number);
        (string name, byte[] arguments) =
            isBlocking && current.Python.PendingCall is { } request
                ? (request[0].String!, DataWriter.TryToBytes(request[1]) ?? [])
                : ((call.Request as HostCallRequest.HostFunction)?.Name ?? "", []);
        string tuple = preview.Value(arguments);
        return new(
            name,
            arguments,
            tuple.EndsWith(",)", StringComparison.Ordinal) ? $"{tuple[..^2]})" : tuple,
            call.Number
        );
    }

    /// <summary>Notes that the store has confirmed the commit in flight.</summary>
    public void Committed()
    {
        _gate.Committed();
        _inbox.Stored(_inFlight!.Results);
        _inFlight = null;
    }

    /// <summary>Takes the next effect whose causes are in a commit that has been taken.</summary>
    public bool TryTakeEffect([NotNullWhen(true)] out ProgramEffect? effect)
    {
        _inbox.ConfirmAccepted();
        return _gate.TryRelease(out effect);
    }

    /// <summary>Takes all those effects.</summary>
    public List<ProgramEffect> TakeEffects()
    {
        List<ProgramEffect> effects = [];
        while (TryTakeEffect(out ProgramEffect? effect))
            effects.Add(effect);
        return effects;
    }

    /// <inheritdoc cref="FailureLog.Take"/>
    public IReadOnlyList<ReportedFailure> TakeFailures() => _executor.Failures.Take();

    private byte[] TakeSnapshot()
    {
        var snapshot = new ProgramSnapshot
        {
            Progress = _log.Progress.Current,
            Clock = _log.Clock.Save(),
            OutputEnd = _output.End,
        };
        snapshot.Machine = _executor.Current!.Save(OmitsHeap);
        _executor.Save(snapshot);
        _inbox.Save(snapshot);
        _input.Save(snapshot);
        _host.Save(snapshot);
        Upgrades.Save(snapshot);
        return _host.Events.ToStored(snapshot).ToByteArray();
    }

    /// <summary>Ends an instance whose one event is done with, or that has expired. That frees its name.</summary>
    private bool TryComplete()
    {
        bool isFinished = _host.Events.IsFinished && _executor.MayComplete;
        // A version that is about to arrive may have another expiry.
        if (Upgrades.IsUntaken || !(isFinished || (!Upgrades.IsPending && Expiry <= Now)))
            return false;
        _executor.Complete(freesName: !isFinished);
        return true;
    }

    /// <summary>Starts an instance whose name is free again, if the request is a new call that may create it.</summary>
    /// <returns>The response if the request must be repeated first; otherwise null.</returns>
    private IResponse? TryStartAgain(Request request, CallResult? stored)
    {
        if (
            request is not { Creation: not null, Body: Invoke { Cancels: 0 } invoke }
            || !_requests.IsNew(request, invoke, stored)
        )
            return null;
        if (_requests.IsOutOfOrder(request))
            return new Resend();
        // The store must have seen the end, because that notifies the watchers.
        if (_gate.NeedsCommit)
            return new Busy("it is being deleted");
        Record(new JournalRecord { Restarted = true });
        return null;
    }

    /// <summary>
    /// Handles <see cref="Invoke.Cancels"/>. The outcome is the response to the cancelled call itself.
    /// </summary>
    /// <param name="isInOrder">
    /// False while the program rejects calls. The message's number is then not recorded, because it would make earlier
    /// calls look accepted.
    /// </param>
    private IResponse CancelForCaller(Request request, Invoke cancellation, bool isInOrder)
    {
        var key = CallKey.Of(request.Sender, cancellation.Cancels, null);
        bool isNew = _requests.IsNew(request, cancellation, stored: null);
        if (isNew && cancellation is { Probe: not 0, Chain: [_, ..] path })
        {
            FollowProbe(key, cancellation.Probe, path);
        }
        else if (isNew && cancellation.Chain is { } chain)
        {
            ExtendChain(key, chain);
        }
        else if (isNew && !cancellation.IsInquiry)
        {
            Cancel(key);
        }
        if (isNew && isInOrder)
            Record(_requests.RecordForMessage(request));
        return cancellation.IsInquiry && !OutlastsCancellation(key) ? new Done() : new Accepted();
    }

    private void Cancel(CallKey key)
    {
        if (_requests.OnCancel(key, stored: null, _executor).Record is { } withdrawn)
            Record(withdrawn);
    }

    private void ExtendChain(CallKey key, string[] chain)
    {
        if (!IsPending(key))
            return;
        var extension = new ChainExtension
        {
            Key = key.ToString(),
            Chain = { chain },
            At = Now.ToUnixTimeMilliseconds(),
        };
        Record(new JournalRecord { ChainExtended = extension });
        AnnounceLateWaits();
    }

    /// <summary>Passes a probe on, or fails the queued call by which it has returned.</summary>
    private void FollowProbe(CallKey key, long blocking, string[] path)
    {
        if (_inbox.FindPending(key) is not { } call)
            return;
        RuntimeMachine current = _executor.Current!;
        CallChains chains = _host.Chains;
        if (_executor.Service.HasStarted(call, current))
        {
            long[] waits = chains.FindWaits(current, _host, call, path[0]);
            Announce([.. waits.Select(message => chains.Probe(message, blocking, path))]);
        }
        else if (
            path[0] == _context.Id.Name
            && chains.FindWaits(current, _host, RunningCall, path[0]).Contains(blocking)
        )
        {
            var withdrawal = new Withdrawal
            {
                Key = key.ToString(),
                At = Now.ToUnixTimeMilliseconds(),
                Deadlock = CallChains.Describe(path),
            };
            Record(new JournalRecord { CallWithdrawn = withdrawal });
        }
    }

    private void AnnounceLateWaits()
    {
        if (Announcer is { } current)
            Announce(_host.FindLateWaits(current));
        SendProbes();
    }

    private void SendProbes()
    {
        if (Announcer is { } current)
            Announce(_host.Chains.TakeProbes(current, _host));
    }

    /// <summary>The machine, unless it is a replay or the copy that a retry steers.</summary>
    private RuntimeMachine? Announcer => _log.IsLive && _log.Tracker is null ? _executor.Current : null;

    private void Announce(IReadOnlyList<LateWait> waits)
    {
        // The number of a message depends on the time.
        if (waits.Count > 0)
            _log.RecordTime();
        for (int index = 0; index < waits.Count; index++)
            Record(new JournalRecord { WaitNoticed = waits[index] });
    }

    /// <summary>
    /// Whether a cancelled call is still running. It does not count as such while the program has yet to run up to the
    /// cancellation, as after an outage.
    /// </summary>
    private bool OutlastsCancellation(CallKey key) =>
        _inbox.FindPending(key) is { } call && !(_inbox.IsCancellationRequested(call) && _executor.CanRun);

    private void GiveUp(Operation cancelled)
    {
        CompleteOperation(cancelled, HostResultData.Cancelled);
        _gate.Emit(new ProgramEffect.Abandon(cancelled.Message, IsWithdrawn: true));
    }

    private IResponse AcceptCall(BatchRequest batch)
    {
        var invoke = new Invoke(batch.Function, batch.Arguments, CallMode.Send);
        var request = new Request(_context.Id, invoke) { Sender = batch.Job, Number = BatchRequest.CallNumber };
        RequestHandler.Decision decision = _requests.OnInvoke(new DeliveredRequest(0, request), invoke, ended: null);
        decision.Record?.CallAccepted?.AwaitsVersion = Upgrades.AwaitedVersion;
        if (decision.Record is { } accepted)
            Record(accepted);
        return decision.Response switch
        {
            Busy busy => busy,
            Failed failed => new BatchReceipt(BatchVerdict.Failed, failed.Message),
            _ => new BatchReceipt(BatchVerdict.Done, ""),
        };
    }

    private BatchReceipt CancelCalls(DateTimeOffset now)
    {
        CallKey[] calls = _inbox.CallsInFlight;
        if (calls.Length == 0)
            return new BatchReceipt(BatchVerdict.NothingToDo, "It had no call in flight.");
        foreach (CallKey call in calls)
            Cancel(call);
        Tick(now);
        return new BatchReceipt(BatchVerdict.Done, calls.Length == 1 ? "1 call" : $"{calls.Length} calls");
    }

    private void CompleteHostCall(HostResultData result) =>
        Record(new JournalRecord { HostCallCompleted = _host.ToRecord(_executor.Current!, result) });

    private void CompleteOperation(Operation operation, HostResultData result)
    {
        Record(new JournalRecord { OperationCompleted = _host.Operations.ToRecord(operation, result) });
        Poll();
    }

    private void Poll()
    {
        if (_host.Poll(_executor.Current, _executor.Limits) is { } result)
            CompleteHostCall(result);
    }

    private void Withdraw(Withdrawal withdrawn)
    {
        Call call = _inbox.FindPending(CallKey.Parse(withdrawn.Key))
            ?? throw _log.Diverged("it has run a call that was cancelled before it started");
        if (!_host.Schedule.RemoveDelayed(call))
            _inbox.Remove(call);
        // The result's retention would otherwise count from the time at which the call was due.
        call.Due = 0;
        (string type, string message) =
            withdrawn.Deadlock.Length > 0
                ? ("RuntimeError", withdrawn.Deadlock)
                : (CallResult.Cancelled, $"{call.Function}() was cancelled before it started");
        _inbox.Complete(call, CallResult.Failed(FailureKind.Raised, $"{type}: {message}", type), withdrawn.At);
    }

    private void Record(JournalRecord record)
    {
        _log.Record(_host.Events.ToStored(record));
        Apply(record);
    }

    /// <summary>The one path by which records change the program, live and in a replay.</summary>
    private void Apply(JournalRecord record)
    {
        switch (record)
        {
            case { CallAccepted: { } call }:
                _inbox.Accept(call);
                _host.Events.Accept(call);
                _host.Chains.Examine(call.Chain);
                if (call.Due > 0)
                    _host.Schedule.AddDelayed(call);
                else
                    _inbox.Enqueue(call);
                break;
            case { MessageAccepted: { } message }:
                _inbox.Accept(message);
                break;
            case { BlockingCallCancelled: true }:
                _host.CancelBlockingCall(_executor.Current);
                break;
            case { EndRequested: { } request }:
                _host.Ending.Apply(request);
                break;
            case { LineAccepted: { } line }:
                _inbox.Deduplication.Accept(line.Sender, line.Number, acknowledged: 0, line.At);
                _input.Add(line);
                break;
            case { ResultRetained: { } retained }:
                _inbox.Retain(CallKey.Of(retained.Sender, retained.Number, null));
                break;
            case { CallWithdrawn: { } withdrawn }:
                Withdraw(withdrawn);
                break;
            case { HostCallCompleted: { } result }:
                _host.Events.NoteActivity();
                _host.Complete(_executor.Current, result);
                break;
            case { OperationCompleted: { } result }:
                _host.Operations.Complete(result);
                _host.Cells?.Complete(_executor.Current!, result);
                break;
            case { HasCancellationRequested: true }:
                _inbox.RequestCancellation(CallKey.Parse(record.CancellationRequested));
                break;
            case { CancellationEnforced: { } deadline }:
                _inbox.EnforceCancellation(deadline);
                break;
            case { HasOccurrenceSkipped: true }:
                _host.TakeDue(record.OccurrenceSkipped);
                break;
            case { HasTimerFired: true }:
                _host.Fire(record.TimerFired, _executor.Current);
                break;
            case { HasMessageDelivered: true }:
                _host.NoteDelivered(record.MessageDelivered, Limits);
                break;
            case { CalleeNoted: { } accepted }:
                _host.NoteCallee(accepted);
                break;
            case { HasProgramAddressed: true }:
                _host.NoteAddressed(record.ProgramAddressed);
                break;
            case { HasCancellationOverdue: true }:
                _host.Inquire(record.CancellationOverdue);
                break;
            case { WaitNoticed: { } wait }:
                _host.AnnounceWait(_executor.Current, wait);
                break;
            case { ChainExtended: { } extension }:
                _host.Chains.Extend(extension);
                break;
            case { Exited: { } exit }:
                _executor.Exit(exit);
                break;
            case { HasDeferredCompleted: true }:
                Upgrades.Complete(record.DeferredCompleted);
                break;
            case { ReplacesState: true }:
                throw _log.Diverged("the snapshot of an upgrade or restore is missing");
            case { Restarted: true }:
                _executor.Restart();
                break;
        }
    }
}
