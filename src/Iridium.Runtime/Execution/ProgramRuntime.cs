using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Restores;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Execution;

/// <summary>
/// One program as a state machine without I/O, clock or threads. It runs one-shot programs, services and prompts,
/// durable or in memory, in assembly or Python. The VM is deterministic, so the program's inputs are all that it
/// journals.
/// </summary>
/// <remarks>
/// <code>
/// Create, or Recover and RunSlice while IsRecovering; then Activate
///
/// Requests.Handle, Tick, RunSlice, Complete…  --records-->  TakeCommit  --output gate-->  TryTakeEffect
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

    private readonly OutputGate _gate;
    private readonly InputLines _input;

    /// <summary>The entry whose snapshot has <see cref="ProgramSnapshot.IsUntried"/>; otherwise -1.</summary>
    private readonly long _untriedEntry;
    private RuntimeCommit? _inFlight;

    /// <summary>The latest host call that an earlier activation may have made, even if this one is refused.</summary>
    private long _latestInherited;

    /// <summary>Whether the program still runs on the inputs of the previous activation.</summary>
    private bool _isCatchingUp;

    private ProgramRuntime(ProgramContext context, ProgramSnapshot snapshot, long sequenceNr, long storedOutputEnd)
    {
        Template template = context.Template;
        Context = context;
        _untriedEntry = snapshot.IsUntried ? sequenceNr : -1;
        _gate = new OutputGate(context.IsDurable);
        Journal = new Journal(_gate, snapshot, sequenceNr);
        Inbox = new Inbox(_gate, Journal, snapshot);
        _input = new InputLines(snapshot, template.IsInputClosed || template.ProgramKind == ProgramKind.Service);
        Output = new ProgramOutput(_gate, context.IsDurable, snapshot.OutputEnd, storedOutputEnd);
        Host = new HostCallBroker(context, Journal, _gate, Inbox, snapshot);
        Execution = new RuntimeExecutor(context, Journal, _gate, Inbox, _input, Output, Host, snapshot);
        Upgrades = new ProgramUpgrades(context, Journal, _gate, Inbox, _input, Host, Execution, snapshot);
        Requests = new RequestHandler(this, context, _gate, Inbox, _input, Host, Execution);
        Deadlocks = new DeadlockDetector(this, Journal, Inbox, Host);
        if (snapshot.Loop is { } loop)
            Host.Operations.Restore(loop);
    }

    public ProgramContext Context { get; }

    public Journal Journal { get; }

    public Inbox Inbox { get; }

    public ProgramOutput Output { get; }

    public HostCallBroker Host { get; }

    public RequestHandler Requests { get; }

    public RuntimeExecutor Execution { get; }

    public ProgramUpgrades Upgrades { get; }

    public DeadlockDetector Deadlocks { get; }

    /// <summary>The machine of the current run. A prompt has none before its first evaluation.</summary>
    public RuntimeMachine Current => Execution.Current!;

    /// <summary>Whether <see cref="Activate"/> has been called.</summary>
    public bool IsLive => Journal.IsLive;

    public bool IsRecovering => !Journal.IsLive && Journal.HasMoreToReplay;

    /// <summary>Whether <see cref="RunSlice"/> would make progress.</summary>
    public bool CanRun =>
        Journal.IsLive
            ? (Execution.CanRun || Upgrades.IsDue)
                && !Upgrades.IsUntaken
                && _gate.UntakenRecords < MaxUntakenRecords
                && Output.UntakenCharacters < MaxUntakenOutput
            : Journal.HasMoreToReplay;

    /// <summary>
    /// Whether so many bytes of effects and results wait to be taken that it should pause. Returning a large value
    /// costs little fuel, so one slice could otherwise emit gigabytes.
    /// </summary>
    public bool IsFull => Journal.IsLive && _gate.Bytes + Inbox.UntakenResultBytes >= MaxUntakenBytes;

    /// <summary>Whether <see cref="RunSlice"/> ends early once it <see cref="IsFull"/>. A copy runs on.</summary>
    public bool PausesWhenFull { get; set; }

    /// <summary>Whether effects or results wait for a commit that has not been taken.</summary>
    public bool NeedsCommit => _gate.NeedsCommit || Inbox.HasUntakenResults;

    /// <summary>
    /// Whether only a request, a timer or an awaited call to another program can give the program something to do.
    /// </summary>
    public bool IsIdle =>
        !Execution.WillRun
        && (Host.Pending is null || Host.IsSleeping)
        && Host.Schedule.Outgoing.Count == 0
        && !Host.Operations.IsCallingHost
        && !Upgrades.IsDue
        && !Upgrades.HasDeferredRequests;

    /// <summary>Whether a host function is in flight, which another activation would have to call again.</summary>
    public bool IsCallingHost => Host.IsCallingHost || Host.Operations.IsCallingHost;

    /// <summary>
    /// When the latest of the calls to other programs that tasks await was started; null if there is none.
    /// </summary>
    public DateTimeOffset? AwaitsProgramSince =>
        Host.Operations.PythonCalls is { Count: > 0 } calls
            ? Journal.Clock.ToWall(calls.Max(call => call.StartedAt))
            : null;

    /// <summary>
    /// The calls and lines that are accepted and not completed, and the sends that are not delivered.
    /// </summary>
    public int Pending => Inbox.Count + Inbox.TaskCount + _input.Count + Host.Schedule.Outgoing.Count;

    /// <summary>Whether it is alive, and has a call, a task or a timer.</summary>
    public bool HasUnfinishedWork =>
        !Execution.HasEnded && Inbox.Count + Host.Schedule.TimerCount + (Current.Calls?.Loop.TaskCount ?? 0) > 0;

    /// <summary>Whether the program is blocked on another program.</summary>
    public bool IsWaitingForProgram => Host.Pending is { Message: > 0 };

    /// <summary>Whether the program has done all that it can without a new record.</summary>
    public bool IsBlocked => !Execution.WillRun && !Upgrades.IsDue;

    /// <summary>
    /// Whether the state is one that a query may see although the program could continue. A one-shot program has no
    /// calls to wait for.
    /// </summary>
    public bool IsBetweenSteps => !Upgrades.IsDue && (!Context.IsService || !Current.IsRunning);

    /// <summary>Whether a plain call or a step of the event loop has begun, and has not ended.</summary>
    public bool IsInCall => Execution.Current is { IsRunning: true, Function: not null };

    /// <summary>The results that the commit in flight stores. <see cref="Committed"/> drops them from memory.</summary>
    public IReadOnlyList<(CallKey Key, CallResult Result)> ResultsInFlight => _inFlight?.Results ?? [];

    public RecordedLimits Limits => Execution.Limits;

    /// <summary>The program's time. In a replay, it is the latest that the journal has recorded.</summary>
    public DateTimeOffset Now => Journal.Clock.Now;

    /// <inheritdoc cref="ProgramClock.Monotonic"/>
    public long Monotonic => Journal.Clock.Monotonic;

    /// <inheritdoc cref="Progress.Steps"/>
    public long Steps => Journal.Progress.Steps;

    /// <summary>The deployment's version that the program runs.</summary>
    public int Version => Context.Template.Version;

    /// <summary>When <see cref="Tick"/> next has something to do.</summary>
    public DateTimeOffset? NextWakeUp =>
        NextDeadline is { } next && !(EndOfEvent < Journal.Clock.ToWall(next))
            ? Journal.Clock.ToWall(next)
            : EndOfEvent ?? Expiry;

    /// <summary>Takes the place of <see cref="NextWakeUp"/> while the program <see cref="AwaitsEvents"/>.</summary>
    public DateTimeOffset? NextWakeUpWithoutTimers =>
        Earliest(Deadlocks.NextProbe, NextDeadlineWithoutTimers) is { } next ? Journal.Clock.ToWall(next) : null;

    /// <summary>When an event's own instance ends: its one-time timers have fired, and its links expired.</summary>
    private DateTimeOffset? EndOfEvent =>
        Host.Events.FindEnd() is { } end
        && Execution.MayComplete
        && Host.Schedule.Timers.All(timer => timer.Recurrence is not null)
            ? (end > Now ? end : Now)
            : null;

    /// <summary>When an instance ends, if it stays without a call, a timer, a task and an open failure.</summary>
    private DateTimeOffset? Expiry =>
        Host.Events.FindExpiry() is { } expiry
        && Execution.MayComplete
        && IsIdle
        && Host.Schedule.TimerCount + Host.Operations.Count + Current.Loop.TaskCount == 0
        && NextDeadline is null
            ? expiry
            : null;

    /// <summary>The oldest tasks of a service that wait for something.</summary>
    public ImmutableArray<ProgramTask> Tasks =>
        Execution is { RunExit: null, Current: { Calls.Loop: { TaskCount: > 0 } loop } current }
            ?
            [
                .. new WaitingTasks(current.Python, loop)
                    .Read(MaxListed)
                    .Select(task => new ProgramTask
                    {
                        Name = task.Name,
                        Call = Inbox.FindTask(task.Call) is { Sender: not 0 } call
                            ? new CallId(Context.Id.Name, call.Key.ToString()).ToString()
                            : null,
                        Function = task.Function,
                        File = Excerpt.Of(task.File),
                        Line = task.Line,
                        Source = task.Source,
                        WaitsFor = task.WaitsFor,
                        Until = task.Deadline is { } due ? Journal.Clock.ToWall(due) : null,
                        Id = task.Id,
                    }),
            ]
            : [];

    /// <summary>The call that the running code belongs to; null for top-level code and background tasks.</summary>
    public Call? RunningCall => Execution.Current is { Calls: not null } current ? Inbox.RunningCall(current) : null;

    /// <summary>The calls that have started and have no result, the oldest first.</summary>
    public IEnumerable<Call> StartedCalls =>
        Inbox.Tasks.Concat(Inbox.Queued.Take(Execution.Current is { IsInPlainCall: true } ? 1 : 0));

    /// <summary>A time before the start of each of the <see cref="StartedCalls"/>; null if there are none.</summary>
    public DateTimeOffset? WaitingSince => StartedCalls.Min(Execution.Service.ArrivalOf);

    /// <summary>The waits of the oldest tasks, each with the call that it belongs to.</summary>
    public IEnumerable<(TaskWait Wait, Call? Call)> Waits =>
        Execution.Current is { Calls.Loop: { TaskCount: > 0 } loop } current
            ? new WaitingTasks(current.Python, loop)
                .ReadWaits(MaxListed)
                .Select(wait => (wait, Inbox.FindTask(wait.Call)))
            : [];

    /// <summary>The earliest timers.</summary>
    public IEnumerable<ProgramTimer> Timers =>
        Host
            .Schedule.Timers.Take(MaxListed)
            .Select(timer => new ProgramTimer(
                Journal.Clock.ToWall(timer.Due),
                timer.Program.Length > 0 ? timer.Program : Context.Id.Name,
                timer.Call.Function
            ));

    /// <summary>
    /// Whether schedules wait, because a limit keeps the program from running. They would write records all the while.
    /// </summary>
    public bool HoldsSchedules { get; set; }

    /// <summary>Whether snapshots lack the heap, for a present that a retry replaces (benchmark <c>move</c>).</summary>
    public bool OmitsHeap { get; set; }

    private ScheduledCall? NextScheduled =>
        IfFree(Host.NextTimer) ?? (Host.Pending is null ? null : IfFree(Host.Schedule.NextToOtherProgram));

    private ScheduledCall? IfFree(ScheduledCall? timer) =>
        timer is not null && Host.Ending.Allows(timer) && !WaitsForHandler(timer) ? timer : null;

    private ScheduledCall? DueTimer =>
        NextScheduled is { } timer && timer.Due <= Journal.Clock.TimerTime && !IsHeld(timer) ? timer : null;

    /// <remarks>
    /// The handler of an earlier event, or a task that it wakes, can cancel the timer or end the instance. A message to
    /// another program cannot be taken back, so it must not leave before that code has reached its next wait. The code
    /// can be blocked until a timer fires that it has set itself, so a message passes own timers that are held.
    /// </remarks>
    private bool WaitsForHandler(ScheduledCall timer)
    {
        if (timer.Program is "")
            return Host.Events.IsInSerialTurn(Current, Host.IsWaiting);
        long publishedAt = UnsettledEventAt;
        if (publishedAt <= 0 || Host.Ending.HasBegun || timer.Due <= Journal.Clock.EndOfMillisecond(publishedAt))
            return false;
        return Host.Pending is null || (!Host.IsWaiting && timer.SetBy <= Current.HostCallsBefore);
    }

    /// <summary>The Unix millisecond of the event whose code is running or is about to; otherwise 0.</summary>
    private long UnsettledEventAt =>
        Host.Events.UnsettledAt > 0 && !Execution.HasEnded && (Current.IsRunning || Current.Loop.IsBusy)
            ? Host.Events.UnsettledAt
            : Inbox.First?.Event?.PublishedAt ?? 0;

    /// <summary>Whether the next timer is a message that becomes due during a wait which keeps events out.</summary>
    /// <remarks>
    /// That can be an approval which the message escalates. A timer keeps its place if it was due before this turn.
    /// It also does if the wait ends first, as a short sleep does during a pause, unless the code then waits again.
    /// </remarks>
    private bool IsMessageDueDuringWait =>
        Host is { IsWaiting: true, Events.HoldsTimers: false, NextTimer: { Program: not "" } timer }
        && timer.Due > Journal.Clock.EndOfMillisecond(Host.Events.TurnBeganAt)
        && !(Host.Deadline < timer.Due);

    private bool IsHeld(ScheduledCall timer) => HoldsSchedules && timer.Recurrence is not null;

    /// <summary>The next timer of the schedule or the event loop. A failed serial handler holds them all.</summary>
    private long? NextTimer =>
        Host.Events.HoldsTimers && !Host.Ending.HasBegun ? null : Earliest(NextScheduled?.Due, Execution.LoopDeadline);

    /// <summary>An instance that is ending takes no more events, so its timers have none to wait for.</summary>
    private DateTimeOffset? TimerLimit =>
        Host.Ending.HasBegun || IsMessageDueDuringWait ? null : Host.Events.TimerLimit;

    private long? NextDeadline => Earliest(NextTimer, Deadlocks.NextProbe, NextDeadlineWithoutTimers);

    private long? NextDeadlineWithoutTimers =>
        Earliest(
            Earliest(Host.Deadline, Host.Operations.NextRetry, Host.Operations.NextOverdue?.OverdueAt),
            Earliest(Execution.EndingDeadline, Execution.RestartDue)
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
        runtime.Journal.Record(new JournalRecord { Created = identity });
        return runtime;
    }

    /// <summary>Restores a program, which then replays its entries in <see cref="RunSlice"/>.</summary>
    /// <exception cref="InvalidDataException">
    /// The data is corrupt, or this engine cannot restore the snapshot.
    /// </exception>
    /// <exception cref="ReplayDivergenceException">A newer release has written what this one cannot read.</exception>
    public static ProgramRuntime Recover(ProgramContext context, StoredProgram stored)
    {
        int level = 0;
        try
        {
            JournalEntry[] parsed = [.. stored.Entries.Select(entry => entry.Parse())];
            ProgramSnapshot state = stored.Snapshot?.Data is { } bytes
                ? ProgramSnapshot.Parser.ParseFrom(bytes.Span)
                : new ProgramSnapshot { Identity = parsed.FirstOrDefault()?.Records.FirstOrDefault()?.Created };
            if (state.Identity is not { Limits: not null, Engine: not null })
                throw new InvalidDataException("The journal does not start with the program's creation.");
            level = parsed.SelectMany(entry => entry.Records).Max(recorded => recorded.EngineChanged?.Level) ?? 0;
            level = Math.Max(level, state.Identity.Engine.Level);
            // Protobuf skips what it does not know, and the program would continue without that record or that state.
            if (level > Compatibility.Level && (HasUnknownFields(state) || parsed.Any(HasUnknownFields)))
                throw new InvalidDataException("It has data that this release does not know.");
            long sequenceNr = stored.Snapshot?.SequenceNr ?? 0;
            var runtime = new ProgramRuntime(context.For(state.Identity), state, sequenceNr, stored.OutputEnd);
            foreach (JournalEntry entry in parsed)
                runtime.Journal.Load(entry);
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

        static bool HasUnknownFields<T>(T message)
            where T : IMessage<T>, new()
        {
            MessageParser<T> parser = new MessageParser<T>(() => new T()).WithDiscardUnknownFields(true);
            return !message.Equals(parser.ParseFrom(message.ToByteArray()));
        }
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
        Journal.GoLive();
        Journal.Clock.FindTimerLimit = () => TimerLimit;
        if (Context.Node.Length > 0)
            Journal.NoteOwner(Context.Node, Context.IsFailover, Execution.Fuel);
        if (Context.Node.Length > 0 && Journal.Tenant != Context.Id.Tenant)
        {
            // No replay should have to cross the point at which the name changes.
            Journal.Tenant = Context.Id.Tenant;
            Execution.Service.RequireSnapshot();
        }
        bool hasWorkLeft = Journal.SequenceNr > 0 && Execution.CanRun;
        // The entry tells the next activation that this one may have made the calls.
        if (Journal.SequenceNr == _untriedEntry)
            Journal.RequireEntry();
        else
            NoteInheritedCalls(continues: hasWorkLeft);
        bool isSetBack = now < Now.AddSeconds(-1);
        Journal.Advance(now);
        // Each activation would otherwise find the step again, and start the remaining lengths of all timers anew.
        if (isSetBack)
            Journal.RecordTime();
        Inbox.DropResultsBefore((now - Context.Options.ResultRetention).ToUnixTimeMilliseconds());
        if (Context.IsFailover)
            Host.Ending.Extend(Limits.CallTimeout);
        else if (hasWorkLeft)
            Host.Ending.BeginGrace(Limits.CallTimeout);
        Host.Ending.IsDeadlineInDoubt = Host.Ending.HasBegun && Host.AwaitsHost;
        if (skipsCall)
            Execution.SkipCall();
        Execution.Resume();
        Upgrades.Resume();
        Host.HoldEnding();
        Deadlocks.AnnounceLateWaits();
    }

    /// <summary>Returns whether a timer or the expiry is due, and waits until no earlier event is known to.</summary>
    public bool AwaitsEvents(DateTimeOffset now) =>
        TimerLimit is { } limit
        && (NextTimer is { } timer ? Journal.Clock.ToWall(timer) : Expiry) is { } due
        && due > limit
        && due <= now;

    /// <summary>Continues what has waited for a failure to be closed.</summary>
    public void ReleaseEvents()
    {
        _gate.WakeEvents();
        TryComplete();
    }

    /// <summary>Sends a response once everything that has happened so far is committed.</summary>
    public void Respond(DeliveredRequest delivery, IResponse response) => _gate.Emit(delivery.RespondWith(response));

    /// <summary>Journals a new input, and applies it.</summary>
    public void Record(JournalRecord record)
    {
        Journal.Record(record);
        Apply(record);
    }

    /// <summary>Fires the timers and deadlines that are due.</summary>
    public void Tick(DateTimeOffset now)
    {
        Invariant.Require(IsLive, "In a replay, only the journal fires timers.");
        Journal.Advance(now);
        if (DueTimer is not null || NextDeadlineWithoutTimers <= Journal.Clock.Monotonic)
            Journal.RecordTime();
        while (DueTimer is { } timer)
        {
            bool isVoid = Host.Ending.Precedes(timer.Call, timer.Number, timer.Due);
            Record(isVoid ? new JournalRecord { OccurrenceSkipped = timer.Number } : Host.Timers.RecordFor(timer));
        }
        while (Host.Operations.NextOverdue is { } call && call.OverdueAt <= Journal.Clock.Monotonic)
            Record(new JournalRecord { CancellationOverdue = call.Number });
        Execution.EnforceEndingDeadline();
        TryComplete();
        // A one-shot program can be upgraded only while it waits, so its sleep must not end first.
        if (Upgrades.IsDue && Context.Template.ProgramKind == ProgramKind.OneShot)
            return;
        Poll();
        if (Execution.RestartDue <= Journal.Clock.Monotonic)
            Record(new JournalRecord { Restarted = true });
        Deadlocks.SendProbes();
    }

    /// <summary>Runs the program, or its replay, for about this much fuel.</summary>
    /// <exception cref="ReplayDivergenceException">The replay differs from the journal.</exception>
    public void RunSlice(IEngine engine, long fuel, DateTimeOffset now, bool pausesBetweenSteps = false)
    {
        Journal.Advance(now);
        for (long granted = fuel; fuel > 0 && !Upgrades.IsUntaken && Journal.Tracker is not { IsPaused: true }; )
        {
            if (pausesBetweenSteps && fuel < granted && IsBetweenSteps)
                break;
            if (Upgrades.TryUpgrade() || (PausesWhenFull && IsFull))
                break;
            if (_isCatchingUp)
                NoteInheritedCalls(continues: true);
            Requests.TakeStarvedEvent();
            if (!Journal.IsLive && Journal.TryReplay(isBlocked: false, out JournalRecord? input))
                Apply(input);
            else if (!Journal.IsLive && !Journal.HasMoreToReplay)
                break;
            else if (TryComplete() || Execution.TryStep(engine, ref fuel))
                continue;
            else if (Journal.IsLive)
                break;
            else if (Journal.TryReplay(isBlocked: true, out JournalRecord? recorded))
                Apply(recorded);
            else
                throw Journal.Diverged("it waits where it had continued");
            fuel -= RecordFuel;
        }
        if (IsLive && Host.Ending.HasBegun && !Execution.WillRun)
            Host.Ending.EndGrace();
        if (_isCatchingUp)
            NoteInheritedCalls(continues: Execution.WillRun);
        if (IsLive)
            Host.HoldEnding();
        Output.Flush(Journal.IsLive ? now : Journal.Clock.Now);
        Deadlocks.AnnounceLateWaits();
    }

    /// <summary>
    /// Delivers the result of a <see cref="ProgramEffect.CallHost"/>, unless the program no longer waits for it.
    /// </summary>
    public void CompleteHostCall(long number, HostResultData result, DateTimeOffset now)
    {
        Journal.Advance(now);
        // A deadline must not be later than any time that the journal knows by more than its delay.
        if (result.Retry is not null || result.DeferredFor is not null || Context.Template.ExpireAfter > 0)
            Journal.RecordTime();
        if (result.WasRefused && number <= _latestInherited)
            result = result with { WasRefused = false };
        bool isApplied = true;
        if (number < 0)
            Record(new JournalRecord { DeferredCompleted = number });
        else if (Host.IsCallingHost && number == Current.HostCalls + 1)
            CompleteHostCall(result);
        else if (Host.Operations.Find(number) is { Message: 0, RetryDue: 0 } operation)
            CompleteOperation(operation, result);
        else
            isApplied = false;
        Host.EndAttempt(Execution.Current, number, result, isApplied);
        if (!result.IsUndecided)
            Host.Ending.NoteOutcome(Limits.CallTimeout);
        if (Host.Ending.HasBegun && !Execution.HasEnded)
            Tick(now);
    }

    /// <summary>
    /// Passes the time in which outcomes have waited for a worker. An ending does not count it, or it would drop a task
    /// whose result has arrived.
    /// </summary>
    public void EndWaitForWorker(DateTimeOffset now)
    {
        Host.Ending.Hold(true);
        Journal.Advance(now);
        Host.HoldEnding();
    }

    /// <summary>Records which instance has accepted a <see cref="ProgramEffect.Send"/> without a result yet.</summary>
    public void NoteCallee(Acceptance accepted)
    {
        if (Host.IsNews(accepted))
            Record(new JournalRecord { CalleeNoted = accepted });
    }

    /// <summary>Delivers the outcome of a <see cref="ProgramEffect.Send"/>.</summary>
    public void CompleteMessage(long number, IResponse response, DateTimeOffset now)
    {
        // A replay would otherwise count the time until the expiry from the start of a call that has blocked for long.
        if (Context.Template.ExpireAfter > 0 && Host.IsWaitingForReply(number))
        {
            Journal.Advance(now);
            Journal.RecordTime();
        }
        if (Host.IsWaitingForReply(number))
            CompleteHostCall(HostResults.OfResponse(response, Host.Callee));
        if (Host.Operations.FindByMessage(number) is { } operation)
        {
            Journal.Advance(now);
            CompleteOperation(operation, HostResults.OfResponse(response, operation.Program));
        }
        if (Host.Schedule.FindUndelivered(number) is not { } message)
            return;
        if (Host.Operations.FindByMessage(message.Call.Cancels) is { } cancelled)
        {
            // The callee's time to end counts from here.
            Journal.Advance(now);
            Journal.RecordTime();
            if (message.Call.IsInquiry && response is not Done)
                GiveUp(cancelled);
        }
        Journal.Advance(now);
        Journal.Observer?.MessageEnded(message, response);
        Record(new JournalRecord { MessageDelivered = number });
        Tick(now);
    }

    /// <summary>Returns a snapshot that is not committed, together with the records that it has yet to apply.</summary>
    public StoredProgram Fork() =>
        new(new StoredEntry(0, default, TakeSnapshot()), [StoredEntry.Of(Journal.Remaining())], OutputEnd: 0);

    /// <summary>Returns such a snapshot, for a copy to change.</summary>
    public ProgramSnapshot ForkState() => ProgramSnapshot.Parser.ParseFrom(TakeSnapshot());

    /// <summary>Runs a copy beyond the end of its journal, as far as it gets without new records.</summary>
    /// <returns>False if it is blocked.</returns>
    public bool RunCopy(IEngine engine, long fuel)
    {
        if (Journal.HasMoreToReplay)
        {
            RunSlice(engine, fuel, default);
            return true;
        }
        bool progressed = Execution.TryStep(engine, ref fuel);
        Output.Flush(Journal.Clock.Now);
        return progressed;
    }

    /// <summary>Estimates the memory that the program holds, in bytes.</summary>
    public long EstimateBytes() =>
        (Execution.Current?.EstimateLiveBytes() ?? 0)
        + Inbox.Bytes
        + Inbox.Deduplication.Bytes
        + _input.Bytes
        + Host.Schedule.Bytes
        + Host.Operations.Bytes
        + (long)TaskBytes * (Inbox.TaskCount + Host.Operations.Count);

    /// <summary>Takes everything that has to be stored. Only one commit may be in flight.</summary>
    /// <param name="withSnapshot">
    /// A snapshot is also taken, regardless of this, when a replay could not reproduce the state.
    /// </param>
    public RuntimeCommit TakeCommit(bool withSnapshot)
    {
        Inbox.ConfirmAccepted();
        Upgrades.CommitTaken();
        withSnapshot = Context.IsDurable && (Execution.Service.TakeSnapshotRequest() || withSnapshot);
        byte[]? snapshot = withSnapshot ? TakeSnapshot() : null;
        if (withSnapshot)
            Journal.RequireEntry();
        // A termination must not overtake a call whose result or output this commit stores.
        else if (Context.IsDurable)
            Journal.RecordProgress();
        byte[]? entry = Journal.TakeEntry();
        if (!Context.IsDurable)
            entry = null;
        var commit = new RuntimeCommit(Journal.SequenceNr, entry, snapshot, Inbox.TakeResults(), Output.Take())
        {
            StoppedBy = Execution.RunExit?.By ?? "",
            WaitingSince = withSnapshot ? WaitingSince : null,
            FailedSince = withSnapshot ? Execution.Service.TakeFailedSince() : null,
        };
        return _inFlight = _gate.TakeRows(commit);
    }

    /// <summary>
    /// Ends a recovered program's present: its pending calls fail unless they continue in the past, and the commit
    /// replaces its state. The runtime must then be discarded.
    /// </summary>
    /// <param name="kept">The result of <see cref="RestoreMerge.KeepUnfinished"/>.</param>
    /// <param name="started">See <see cref="RestoreMerge.Combine"/>.</param>
    public RuntimeCommit RestoreTo(
        ProgramSnapshot past,
        HashSet<long> kept,
        long[]? started,
        VersionChange change,
        DateTimeOffset now
    )
    {
        foreach (JournalRecord unreached in Journal.Remaining().Records)
        {
            if (unreached is { CallAccepted: not null } or { LineAccepted: not null } or { MessageAccepted: not null })
                Apply(unreached);
        }
        Journal.GoLive();
        Journal.Advance(now);
        change.At = now.ToUnixTimeMilliseconds();
        string reason = $"'{Context.Id}' was restored to an earlier point before the call completed.";
        Execution.Service.FailPendingCalls(CallResult.Failed(FailureKind.Rejected, reason), change.At, kept);
        Output.SkipStored();
        Journal.Record(new JournalRecord { Restored = change });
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
        Journal.GoLive();
        Journal.Advance(now);
        Inbox.DropResultsBefore((now - Context.Options.ResultRetention).ToUnixTimeMilliseconds());
        change.At = now.ToUnixTimeMilliseconds();
        Journal.Record(new JournalRecord { Restored = change });
        return TakeCommit(withSnapshot: true);
    }

    /// <summary>Has a tracker follow a copy, beginning with the requests that it has in flight.</summary>
    public void Track(IRequestTracker tracker, bool includesMessages)
    {
        Journal.Observer = tracker;
        Journal.Tracker = tracker;
        Host.TrackInFlight(Current, includesMessages);
    }

    /// <summary>Returns whether a call has been accepted, and has no result yet.</summary>
    public bool IsPending(CallKey key) => Inbox.FindPending(key) is not null;

    /// <summary>Gives a live copy a journal record about a call.</summary>
    public void Repeat(JournalRecord input)
    {
        if (input.CallWithdrawn is not { } withdrawn || IsPending(CallKey.Parse(withdrawn.Key)))
            Apply(input);
        if (Inbox.HasCancellations)
            Poll();
    }

    /// <summary>Gives a host call of a live copy a recorded result, unless the copy no longer waits for it.</summary>
    public void Repeat(long number, HostResult recorded)
    {
        if (Host.Operations.Find(number) is { } operation)
        {
            HostResult result = Host.Operations.ToRecord(operation, recorded.ToData());
            // The event loop takes results, timers and calls in the order of their times.
            result.At = Math.Max(recorded.At, operation.StartedAt);
            Record(new JournalRecord { OperationCompleted = result });
            Poll();
        }
        else if (Host.Pending is not null && number == Current.HostCalls + 1)
        {
            CompleteHostCall(recorded.ToData());
        }
    }

    /// <summary>Lets a copy continue as if everything so far had been committed.</summary>
    public RuntimeCommit DiscardCommit()
    {
        Execution.Service.TakeSnapshotRequest();
        RuntimeCommit commit = TakeCommit(withSnapshot: false);
        Committed();
        return commit;
    }

    /// <summary>Notes that the store has confirmed the commit in flight.</summary>
    public void Committed()
    {
        _gate.Committed();
        Inbox.Stored(_inFlight!.Results);
        _inFlight = null;
    }

    /// <summary>Takes the next effect whose causes are in a commit that has been taken.</summary>
    public bool TryTakeEffect([NotNullWhen(true)] out ProgramEffect? effect)
    {
        Inbox.ConfirmAccepted();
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

    private static long? Earliest(params ReadOnlySpan<long?> deadlines)
    {
        long earliest = long.MaxValue;
        foreach (long? deadline in deadlines)
            earliest = Math.Min(earliest, deadline ?? long.MaxValue);
        return earliest < long.MaxValue ? earliest : null;
    }

    private byte[] TakeSnapshot()
    {
        var snapshot = new ProgramSnapshot
        {
            Progress = Journal.Progress.Current,
            Clock = Journal.Clock.Save(),
            OutputEnd = Output.End,
        };
        snapshot.Machine = Current.Save(OmitsHeap);
        Execution.Save(snapshot);
        Inbox.Save(snapshot);
        _input.Save(snapshot);
        Host.Save(snapshot);
        Upgrades.Save(snapshot);
        return snapshot.ToByteArray();
    }

    /// <summary>Ends an instance whose one event is done with, or that has expired. That frees its name.</summary>
    private bool TryComplete()
    {
        bool isFinished = EndOfEvent <= Now;
        // A version that is about to arrive may have another expiry.
        bool hasExpired = !Upgrades.IsPending && Expiry is { } expiry && expiry <= Now && !(expiry > TimerLimit);
        if (Upgrades.IsUntaken || !(isFinished || hasExpired))
            return false;
        Execution.Complete(freesName: !isFinished);
        return true;
    }

    /// <remarks>
    /// A host call needs no commit of its own, so a replay can end before a call that has been sent. None that follows
    /// a new reading of the clock has been, because the previous activation would have had to commit that first.
    /// </remarks>
    private void NoteInheritedCalls(bool continues)
    {
        if (!Journal.HasNewReading)
            _latestInherited = Execution.Current is { } current ? Host.LatestNumber(current) : 0;
        _isCatchingUp = continues && !Journal.HasNewReading;
    }

    private void GiveUp(Operation cancelled)
    {
        CompleteOperation(cancelled, HostResultData.Cancelled);
        _gate.Emit(new ProgramEffect.Abandon(cancelled.Message, IsWithdrawn: true));
    }

    private void CompleteHostCall(HostResultData result) =>
        Record(new JournalRecord { HostCallCompleted = Host.ToRecord(Current, result) });

    private void CompleteOperation(Operation operation, HostResultData result)
    {
        Record(new JournalRecord { OperationCompleted = Host.Operations.ToRecord(operation, result) });
        Poll();
    }

    private void Poll()
    {
        if (Host.Poll(Execution.Current) is { } result)
            CompleteHostCall(result);
    }

    private void Withdraw(Withdrawal withdrawn)
    {
        Call call = Inbox.FindPending(CallKey.Parse(withdrawn.Key))
            ?? throw Journal.Diverged("it has run a call that was cancelled before it started");
        if (!Host.Schedule.RemoveDelayed(call))
            Inbox.Remove(call);
        CallResult result =
            withdrawn.Deadlock.Length > 0
                ? CallResult.Raised("RuntimeError", withdrawn.Deadlock)
                : CallResult.Raised(CallResult.Cancelled, $"{call.Function}() was cancelled before it started");
        Journal.Observer?.CallWithdrawn(call, result);
        // The result's retention would otherwise count from the time at which the call was due.
        call.Due = 0;
        Inbox.Complete(call, result, withdrawn.At);
    }

    /// <summary>The one path by which records change the program, live and in a replay.</summary>
    private void Apply(JournalRecord record)
    {
        switch (record)
        {
            case { CallAccepted: { } call }:
                Inbox.Accept(call);
                Journal.Observer?.CallAccepted(call);
                Deadlocks.Examine(call.Chain);
                if (call.Due > 0)
                    Host.Schedule.AddDelayed(call);
                else if (call.Event is { Passes: [_, ..] passed })
                    Inbox.EnqueueBefore(call, CallKey.Parse(passed), Current.IsInPlainCall);
                else
                    Inbox.Enqueue(call);
                break;
            case { MessageAccepted: { } message }:
                Inbox.Accept(message);
                break;
            case { BlockingCallCancelled: true }:
                Host.CancelBlockingCall(Execution.Current);
                break;
            case { EndRequested: { } request }:
                Host.Ending.Apply(request);
                break;
            case { LineAccepted: { } line }:
                Inbox.Deduplication.Accept(line.Sender, line.Number, acknowledged: 0, line.At);
                _input.Add(line);
                break;
            case { ResultRetained: { } retained }:
                Inbox.Retain(CallKey.Of(retained.Sender, retained.Number, null));
                break;
            case { CallWithdrawn: { } withdrawn }:
                Withdraw(withdrawn);
                break;
            case { HostCallCompleted: { } result }:
                Host.Events.NoteActivity();
                Host.Complete(Execution.Current, result);
                break;
            case { OperationCompleted: { } result }:
                Host.Operations.Complete(result);
                break;
            case { HasCancellationRequested: true }:
                Inbox.RequestCancellation(CallKey.Parse(record.CancellationRequested), record.By);
                break;
            case { HasOccurrenceSkipped: true }:
                Host.Skip(record.OccurrenceSkipped);
                break;
            case { HasTimerFired: true }:
                Host.Fire(record.TimerFired, Execution.Current);
                break;
            case { HasMessageDelivered: true }:
                Host.NoteDelivered(Current, record.MessageDelivered);
                break;
            case { CalleeNoted: { } accepted }:
                Host.NoteCallee(accepted);
                break;
            case { HasProgramAddressed: true }:
                Host.NoteAddressed(record.ProgramAddressed);
                break;
            case { HasCancellationOverdue: true }:
                Host.Inquire(record.CancellationOverdue);
                break;
            case { WaitNoticed: { } wait }:
                Host.AnnounceWait(Execution.Current, wait);
                break;
            case { ChainExtended: { } extension }:
                Host.Chains.Extend(extension);
                Deadlocks.Examine(extension.Chain);
                break;
            case { Exited: { } exit }:
                Execution.Exit(exit);
                break;
            case { HasDeferredCompleted: true }:
                Upgrades.Complete(record.DeferredCompleted);
                break;
            case { HasAbortedAt: true }:
                throw Journal.Diverged("it does not make a request at which it had been aborted");
            case { ReplacesState: true }:
                throw Journal.Diverged("the snapshot of an upgrade or restore is missing");
            case { Restarted: true }:
                Execution.Restart();
                break;
        }
    }
}
