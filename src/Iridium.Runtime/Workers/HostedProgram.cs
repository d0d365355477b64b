using System.Collections.Immutable;
using System.Diagnostics;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Batches;
using Iridium.Runtime.Debugger;
using Iridium.Runtime.Events;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Failures;
using Iridium.Runtime.Prompt;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Workers;

/// <summary>
/// The worker's side of one activation. It applies each <see cref="Step"/> to a <see cref="ProgramRuntime"/>.
/// </summary>
internal sealed class HostedProgram
{
    /// <summary>Output holds back no effect, so it causes a commit only at this many characters.</summary>
    private const int OutputBatch = 64 << 10;

    /// <summary>
    /// Results stay in memory until their commit is confirmed. Beyond this many bytes, that is worth a step.
    /// </summary>
    private const int MaxUnconfirmedResultBytes = 16 << 10;

    /// <summary>A step handles no further request once it has used this much fuel to bind arguments.</summary>
    private const int MaxBindingFuel = 1_000_000;

    private readonly ProgramRuntime _runtime;
    private readonly ImageCache _images;
    private readonly IEngine _engine;
    private readonly SnapshotPolicy _snapshots;
    private readonly StepObserver _observer;
    private readonly List<ProgramEffect> _effects = [];
    private readonly WaitingResults _results = new();
    private readonly List<StepInput> _inputs = [];
    private QueryRunner? _queries;
    private PromptHandler? _prompt;
    private RecordedLimits? _newLimits;
    private OfferedVersion? _newOffer;
    private DateTimeOffset? _snapshotAt;
    private long _bindingFuel;
    private long _queryFuel;
    private long _liveBytes;
    private long _tasksDescribedAt = -1;
    private ImmutableArray<ProgramTask> _tasks = [];

    /// <exception cref="InvalidDataException">The image, the snapshot or the journal is invalid.</exception>
    public HostedProgram(Opening opening, DateTimeOffset now, ImageCache images, IEngine engine)
    {
        _images = images;
        _engine = engine;
        _newLimits = opening.Limits;
        var context = new ProgramContext(opening.Id, opening.Code.Template, images.Find(opening.Code), opening.Options)
        {
            Node = opening.Node,
            IsFailover = opening.IsFailover,
        };
        _snapshots = new SnapshotPolicy(opening.Options.SnapshotInterval, now);
        _runtime = opening.Stored is { } stored
            ? ProgramRuntime.Recover(context, stored)
            : ProgramRuntime.Create(context, opening.Secret, opening.Limits);
        // No replay runs the code of a base, so its fuel is no reason for a snapshot.
        StoredEntry? snapshot = opening.Stored?.Snapshot;
        _snapshots.Snapshot(_runtime.Execution.Fuel, snapshot?.Data.Length ?? 0, now);
        _snapshotAt = snapshot?.Timestamp;
        foreach (StoredEntry entry in opening.Stored?.Entries ?? [])
            _snapshots.Entry(entry.Data.Length);
        _observer = new StepObserver(_runtime);
        _runtime.Journal.Observer = _observer;
        _runtime.PausesWhenFull = true;
        _runtime.Host.Running.UnionWith(opening.RunningCalls);
        _runtime.Host.Events.Expect(new NextEvent(DateTimeOffset.UnixEpoch));
    }

    private ProgramContext Context => _runtime.Context;

    private bool CanRun =>
        (_runtime.CanRun || _queries is { CanRun: true })
        && !_runtime.IsFull
        && !_results.IsFull
        && !_observer.Runs.IsFull;

    /// <param name="first">The arguments of the step's first request, if they have been bound already.</param>
    /// <exception cref="ReplayDivergenceException">The replay differs from the journal.</exception>
    public StepResult Run(Step step, ArgumentsBound? first = null)
    {
        _observer.IsTracing = step.IsTracing;
        _observer.Runs.ListsAll = step.ListsAllRuns;
        _runtime.Execution.Service.IsCautious = step.IsCautious && Context.IsDurable;
        _runtime.HoldsSchedules = step.HoldsSchedules;
        _runtime.Execution.IsOvergrown = step.IsOvergrown;
        _runtime.Journal.LatestDeletion = step.LatestDeletion;
        _newLimits = step.Limits ?? _newLimits;
        _newOffer = step.Offer ?? _newOffer;
        _inputs.AddRange(step.Inputs);
        if (step.IsCommitted)
        {
            _runtime.Committed();
            _runtime.Host.Events.NoteCommitConfirmed();
        }
        if (!_runtime.IsLive)
        {
            Replay(step);
            if (_runtime.IsLive)
                _observer.Runs.NoteRunningCall();
        }
        int handled = 0;
        _bindingFuel = _queryFuel = 0;
        if (_runtime.IsLive)
        {
            Apply(step);
            while (
                handled < step.Requests.Length && TryHandle(step.Requests[handled], step, handled == 0 ? first : null)
            )
                handled++;
            FireTimers(step);
            if (step.Pace == Pace.Running)
                RunSlices(step);
        }
        _liveBytes = _runtime.EstimateBytes();
        RuntimeCommit? commit = _runtime.IsLive ? TakeCommit(step.Commit, step.Now) : null;
        TakeEffects();
        NoteChanges();
        ImmutableArray<ProgramEffect> effects = _results.Pass(_effects, step.Room);
        _effects.Clear();
        bool isLasting = commit?.Snapshot is not null || step.Commit >= CommitRule.Passivation;
        return new StepResult(handled, commit, effects, _observer.TakeNotices(), StateAt(step.Now, isLasting))
        {
            Fuel = _bindingFuel + _queryFuel,
        };
    }

    private void Replay(Step step)
    {
        if (step.Pace != Pace.Paused)
            RunSlices(step);
        if (_runtime.IsRecovering || !step.MayGoLive)
            return;
        _observer.Note(new StepNotice.WentLive(_runtime.Execution.Calls, _runtime.Execution.Fuel));
        _runtime.Host.Running.UnionWith(_inputs.OfType<StepInput.HostCallCompleted>().Select(call => call.Number));
        // An outcome keeps its time, or a timeout that has passed during the wait for a worker would overtake it.
        DateTimeOffset now = _inputs.Min(input => input.At) ?? step.Now;
        _observer.Runs.InheritQueue();
        _runtime.Activate(now, step.SkipsCall);
        ApplySettings(step);
        foreach (StepInput input in _inputs)
            Apply(input, now = input.At ?? now);
        _inputs.Clear();
        _runtime.EndWaitForWorker(step.Now);
        // Missed timers come before the requests that activated the program.
        if (step.FiresTimers)
            _runtime.Tick(step.Now);
    }

    /// <summary>Applies what must come before the step's requests.</summary>
    private void Apply(Step step)
    {
        ApplySettings(step);
        if (step.NextEvent is { } next)
            _runtime.Host.Events.ExpectStored(next);
        foreach (StepInput input in _inputs)
            Apply(input, step.Now);
        _inputs.Clear();
        FireTimers(step);
    }

    /// <summary>This precedes any timer, because timers wait only behind a failure known to be open.</summary>
    private void ApplySettings(Step step)
    {
        if (_newOffer is { } offer)
            _runtime.Upgrades.Offer(_images.Load(offer));
        if (_newLimits is { } limits)
            _runtime.Execution.SetLimits(limits);
        _newOffer = null;
        _newLimits = null;
        _runtime.Host.Events.NoteFailures(step.Failures);
        _runtime.Host.Events.HeldVersion = step.HeldVersion;
        _runtime.Host.Events.IsOfferedEvents = step.IsOfferedEvents;
    }

    private void Apply(StepInput input, DateTimeOffset now)
    {
        switch (input)
        {
            case StepInput.HostCallCompleted call:
                _runtime.CompleteHostCall(call.Number, call.Result, now);
                break;
            case StepInput.MessageCompleted message:
                _runtime.CompleteMessage(message.Number, message.Response, now);
                break;
            case StepInput.MessageAccepted accepted:
                _runtime.NoteCallee(
                    new Acceptance
                    {
                        Message = accepted.Number,
                        Callee = accepted.Instance,
                        WakesCaller = accepted.WakesCaller,
                    }
                );
                break;
            case StepInput.MessagesHeld held:
                _observer.Runs.Hold(held.Program, held.Reason);
                break;
            case StepInput.FindSilentCallers find:
                _observer.Note(new StepNotice.CallersFound(_runtime.Inbox.Deduplication.FindSilent(find.Since)));
                break;
            case StepInput.ForgetCallers forget:
                _runtime.Inbox.Deduplication.Forget(forget.Callers);
                break;
        }
    }

    private void FireTimers(Step step)
    {
        if (step.FiresTimers && _runtime.NextWakeUp <= step.Now)
            _runtime.Tick(step.Now);
    }

    /// <returns>False if the node must look at the request again.</returns>
    private bool TryHandle(DeliveredRequest delivery, Step step, ArgumentsBound? bound)
    {
        DateTimeOffset now = step.Now;
        Request request = delivery.Request;
        bool needsResult = _runtime.Requests.KeyToLookUp(request) is not null;
        if ((needsResult && !delivery.IsLookedUp) || _bindingFuel >= MaxBindingFuel)
            return false;
        if (_runtime.Execution.HasEnded && request.ReplacesEnded(Context.Template.ProgramKind))
            return false;
        // The program's own record of a call is newer than the store's.
        if (!needsResult && delivery.Stored is not null)
            delivery = delivery with { Stored = null };
        switch (request.Body)
        {
            // A request that this program has accepted is its own, even if a later copy has an earlier deletion.
            case var _ when delivery.IsOutdated && _runtime.Requests.WouldTakeEffect(request, delivery.Stored):
                _runtime.Respond(delivery, new Outdated());
                break;
            case Invoke { Event: { } mark } call:
                // Its time frees no timer, because an earlier event may have been redelivered since its sender's read.
                var first = new NextEvent(DateTimeOffset.UnixEpoch, call.Function, call.IdempotencyKey!, mark);
                _runtime.Host.Events.Expect(first);
                FireTimers(step);
                _runtime.Requests.HandleEvent(delivery, now, catchUp: () => CatchUp(step));
                break;
            case Invoke { IsJson: true } call:
                BindAndHandle(delivery, call, bound, now);
                break;
            // If the top-level code fails first, the send is a failed run of its sender, which outlasts this program.
            case Invoke { Mode: CallMode.OneWay, Cancels: 0, IsFromInbox: false } when _runtime.Execution.IsStarting:
                CatchUp(step);
                _runtime.Requests.Handle(delivery, now);
                break;
            case Invoke or WriteLine or GetResult or CancelCall or Terminate:
                _runtime.Requests.Handle(delivery, now);
                break;
            case BatchRequest batch:
                _runtime.Respond(delivery, RunBatch(batch, delivery.Stored, step));
                break;
            case Query:
                _queries ??= new QueryRunner(_runtime, _images, _engine);
                _queries.Add(delivery);
                break;
            case Wake:
                _runtime.Requests.Acknowledge(request, now);
                _runtime.Respond(delivery, new Done());
                break;
            default:
                _runtime.Respond(delivery, Answer(request.Body, now));
                break;
        }
        return true;
    }

    /// <remarks>
    /// Only a new call is refused. A copy of an accepted one may no longer bind after an upgrade, and its sender must
    /// not be told that it has had no effect.
    /// </remarks>
    private void BindAndHandle(DeliveredRequest delivery, Invoke call, ArgumentsBound? bound, DateTimeOffset now)
    {
        Request request = delivery.Request;
        bool isNew = _runtime.Requests.WouldTakeEffect(request, delivery.Stored);
        // The arguments of a repetition matter only for the comparison that guards an idempotency key.
        if (isNew || call.IdempotencyKey is not null)
            bound ??= CallBinder.Bind(_images, _runtime.Upgrades.CodeOfNewCalls, call, _runtime.Limits.PayloadBytes);
        _bindingFuel += bound?.Fuel ?? 0;
        if (isNew && (call.Link?.FindRefusal(_runtime.Execution.Run, now) ?? bound!.Failure) is { } failure)
        {
            _runtime.Requests.Refuse(delivery, failure);
            return;
        }
        Invoke converted = call with
        {
            Arguments = bound?.Arguments ?? [],
            IsJson = false,
            JsonHash = call.IdempotencyKey is null ? 0 : CallBinder.HashOf(call),
        };
        _runtime.Requests.Handle(delivery with { Request = request with { Body = converted } }, now);
    }

    private IResponse RunBatch(BatchRequest batch, CallResult? stored, Step step)
    {
        // A program that gets a call in every step would otherwise never be found between its calls.
        if (BatchRunner.ReadsState(batch))
            CatchUp(step);
        return new BatchRunner(_runtime).Run(batch, stored, step.Now);
    }

    /// <summary>Lets the program run before the step's next request, if it may.</summary>
    private void CatchUp(Step step)
    {
        for (int slice = 0; step.Pace == Pace.Running && slice < step.Slices && _runtime.CanRun; slice++)
        {
            RunSlice(Context.Options.SliceFuel, step.Now);
            FireTimers(step);
        }
    }

    private IResponse Answer(IRequest request, DateTimeOffset now)
    {
        switch (request)
        {
            case CheckHostCall check:
                _runtime.Host.Check(_runtime.Execution.Current, check.Number);
                return new Done();
            case FailuresClosed:
                _runtime.ReleaseEvents();
                return new Done();
            case CheckCall check:
                bool isAwaited = _runtime.Host.Operations.FindByMessage(check.Message) is not null;
                return isAwaited ? new Busy("it is asking for the result") : new Done();
            case Upgrade:
                return UpgradeNow(now);
            case Inspect inspect when _runtime.Execution.Current is not null:
                return ProgramInspector.Inspect(_runtime, inspect.TraceInstructions, now);
            case ReadVariables read when _runtime.Execution.Current is { } current:
                return new Variables(VariableReader.Read(current.Machine, 0, read.Query));
            case PromptRequest prompt when Context.Template.ProgramKind == ProgramKind.Interactive:
                _prompt ??= new PromptHandler(_runtime, Guid.NewGuid());
                return _prompt.Handle(prompt);
            default:
                return Failed.CannotHandle(Context.Id, request);
        }
    }

    /// <returns>
    /// <see cref="Done"/> if the program has been upgraded, has rejected the version, or waits for something outside.
    /// </returns>
    private IResponse UpgradeNow(DateTimeOffset now)
    {
        if (_runtime.Upgrades.IsDue)
            RunSlice(fuel: 1, now);
        // A host call ends soon. A stalled program often continues with one, and a job must not skip it for that.
        bool isBusy = _runtime.CanRun || _runtime.IsCallingHost || _runtime.Upgrades.IsUntaken;
        bool isLate = _runtime.Upgrades.IsPending && isBusy;
        return isLate ? new Busy("it is running") : new Done();
    }

    /// <summary>Runs until the program blocks, has used its slices, or has something for the node.</summary>
    private void RunSlices(Step step)
    {
        for (int slice = 0; slice < step.Slices && CanRun; slice++)
        {
            long outputEnd = _runtime.Output.End;
            if (_runtime.CanRun)
                _queries?.CountSlice();
            RunSlice(Context.Options.SliceFuel, step.Now);
            _queryFuel += _queries?.RunSlice(step.Now) ?? 0;
            TakeEffects();
            bool isCommitDue = _runtime.IsLive && _runtime.NeedsCommit && step.Commit != CommitRule.Never;
            if (isCommitDue || _effects.Count > 0 || _runtime.Output.End > outputEnd)
                return;
        }
    }

    private void RunSlice(long fuel, DateTimeOffset now)
    {
        long began = Stopwatch.GetTimestamp();
        _runtime.RunSlice(_engine, fuel, now, pausesBetweenSteps: _queries is { IsStarved: true });
        if (_runtime.Upgrades.TakeOutcome() is not { } outcome)
            return;
        _observer.Note(
            new StepNotice.Upgraded(
                outcome.Fuel,
                Stopwatch.GetElapsedTime(began),
                outcome.Rejection,
                outcome.LinkedImage,
                outcome.Code?.Template.SourceHash ?? ""
            )
        );
    }

    private RuntimeCommit? TakeCommit(CommitRule rule, DateTimeOffset now)
    {
        if (rule == CommitRule.Never || (rule == CommitRule.IfNeeded && !NeedsCommit(now)))
            return null;
        long fuel = _runtime.Execution.Fuel;
        bool withSnapshot = rule switch
        {
            // Only a snapshot pins history, and the sweep could prune the start of a call that began before the last.
            CommitRule.Passivation when _runtime.Execution.Service.FailedSince <= _snapshotAt => true,
            CommitRule.Passivation => _snapshots.IsWorthItAtPassivation(fuel, _liveBytes),
            CommitRule.Shutdown => _snapshots.HasChanged(fuel) || _runtime.NeedsCommit,
            _ => IsSnapshotDue(now),
        };
        RuntimeCommit commit = _runtime.TakeCommit(withSnapshot);
        _runtime.Host.Events.NoteCommitTaken();
        _snapshotAt = commit.Snapshot is null ? _snapshotAt : now;
        if (commit.Snapshot is not null)
            _snapshots.Snapshot(fuel, commit.Snapshot.Length, now);
        // A replay derives the stored results again, and holds them until it is live.
        else if (commit.Entry is not null)
            _snapshots.Entry(commit.Entry.Length + commit.Results.Sum(r => (long)r.Result.Size));
        return _observer.Runs.Take() is [_, ..] runs ? commit with { Runs = runs } : commit;
    }

    private bool NeedsCommit(DateTimeOffset now) =>
        _runtime.NeedsCommit || IsSnapshotDue(now) || _runtime.Output.UntakenCharacters >= OutputBatch;

    private bool IsSnapshotDue(DateTimeOffset now) =>
        Context.IsDurable && _snapshots.IsDue(_runtime.Execution.Fuel, _liveBytes, now);

    private void TakeEffects()
    {
        while (_runtime.TryTakeEffect(out ProgramEffect? effect))
            _effects.Add(effect);
    }

    private void NoteChanges()
    {
        foreach (ReportedFailure reported in _runtime.Execution.Failures.Take())
            _observer.Note(new StepNotice.Failed(reported.Count, reported.Failure, reported.Run, reported.Depth));
        // Tasks change only while the program runs, or when it ends.
        if (_runtime.Execution.Fuel == _tasksDescribedAt && !_runtime.Execution.HasEnded)
            return;
        bool isFirst = _tasksDescribedAt < 0;
        _tasksDescribedAt = _runtime.Execution.Fuel;
        ImmutableArray<ProgramTask> tasks = _runtime.Tasks;
        if (isFirst || !_tasks.IsEmpty || !tasks.IsEmpty)
            _observer.Note(new StepNotice.TasksChanged(tasks));
        _tasks = tasks;
    }

    /// <param name="isLasting">Whether the step has taken a snapshot, or is the activation's last.</param>
    private ProgramState StateAt(DateTimeOffset now, bool isLasting)
    {
        RuntimeExecutor execution = _runtime.Execution;
        bool holdsLargeResults = _runtime.ResultsInFlight.Sum(one => (long)one.Result.Size) > MaxUnconfirmedResultBytes;
        SourceLocation? place = WaitingPlace.Of(_runtime, _tasks);
        return new ProgramState
        {
            IsLive = _runtime.IsLive,
            IsRecovering = _runtime.IsRecovering,
            CanRun = CanRun,
            NeedsCommit = _runtime.IsLive && NeedsCommit(now),
            AwaitsConfirmation = _runtime.Execution.IsWaitingForCommit || holdsLargeResults,
            IsIdle = _runtime.IsIdle && _results.WantedRoom == 0,
            IsCallingHost = _runtime.IsCallingHost,
            IsWaitingForProgram = _runtime.IsWaitingForProgram,
            HasQueries = _queries is { IsEmpty: false },
            WantedRoom = _results.WantedRoom,
            WaitingBytes = _results.Bytes,
            Status = WaitingPlace.StatusOf(execution.Status, place),
            WaitsAt = place,
            OldCalls = _runtime.IsLive ? _runtime.Upgrades.FindOldHostCalls(isExact: isLasting) : 0,
            Labels = ProgramLabels.Of((execution.Current?.Machine as PythonMachine)?.Values),
            Detail = execution.Detail,
            End = execution is { HasEnded: true, RunExit: { } exit }
                ? new ProgramEnd(
                    exit.Code,
                    DateTimeOffset.FromUnixTimeMilliseconds(exit.At),
                    execution.HasFailedToInitialize,
                    execution.IsNameFree
                )
                : null,
            Restarts = Math.Max(0, execution.Run - 1),
            Fuel = execution.Fuel,
            Calls = execution.Calls,
            Pending = _runtime.Pending,
            Callers = _runtime.Inbox.Deduplication.Count,
            InputRequest = execution.InputRequest,
            NextWakeUp = _runtime.IsLive ? _runtime.NextWakeUp : null,
            AwaitsEvents = _runtime.IsLive && _runtime.AwaitsEvents(now),
            AwaitsProgramSince = _runtime.AwaitsProgramSince,
            AwaitsUnwatchedCall = _runtime.Host.Operations.PythonCalls.Any(call => !call.WakesCaller),
            LiveBytes = _liveBytes,
            OutputEnd = _runtime.Output.End,
            HasUnstoredOutput = _runtime.Output.UntakenCharacters > 0,
        };
    }
}
