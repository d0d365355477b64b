using System.Collections.Immutable;
using Google.Protobuf;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Failures;
using Iridium.Runtime.Batches;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// The catalog row of one activation, as the next commit will write it. It turns a worker's commits into the store's,
/// and keeps the tenant's usage current. For an unnamed script, only the usage is stored.
/// </summary>
/// <param name="record">The row under this activation's epoch.</param>
internal sealed class CatalogRow(
    Activation activation,
    ProgramRecord record,
    long owner,
    StoreOptions options,
    ILogger logger
)
{
    /// <summary>How often a program that commits anyway also updates its row, in milliseconds.</summary>
    private const long StateInterval = 10_000;

    /// <summary>How soon a passivated program asks again for a result if no watch would wake it.</summary>
    private static readonly TimeSpan BlockedRetry = TimeSpan.FromSeconds(2);

    /// <summary>Well within the day for which a callee keeps a result.</summary>
    private static readonly TimeSpan MaxAwaitRetry = TimeSpan.FromHours(4);

    private ProgramRecord _record = record;
    private CatalogState _state = activation.Record.State with
    {
        Owner = owner,
        WakeAt = null,
        ReservedUntil = null,
        Detail = null,
        Crashes = activation.Crashes,
    };
    private long _meteredCalls = activation.Record.State.Calls;
    private long _meteredFuel = activation.Record.State.Fuel;
    private long _snapshotFuel = activation.Record.State.Fuel;
    private long _stateWrittenAt;
    private IReadOnlyList<ReadOnlyMemory<byte>>? _originBlobs;
    private FailureTally? _failures;
    private long _extraFuel;

    /// <summary>The lowest since the previous commit. A late copy of another event must not hide it.</summary>
    private long _lowestPosition = long.MaxValue;
    private bool _hasFailedSinceSnapshot;
    private bool _isStateChanged;
    private bool _hasNewLabels;

    /// <summary>Whether a repair may have freed timers that the program's latest step has seen as held.</summary>
    private bool _mayBeRepaired;
    private List<ProgramRun>? _failedTasks;

    /// <summary>Whether the catalog names this activation as the owner.</summary>
    public bool IsClaimed { get; private set; }

    /// <summary>Whether the row has changed in a way that is worth a commit of its own.</summary>
    public bool IsChanged => _isStateChanged || _hasNewLabels;

    /// <summary>The program's waiting tasks, which the row keeps while it is passivated.</summary>
    public ImmutableArray<ProgramTask> Tasks { get; set; } = activation.Published.Tasks;

    /// <summary>The size for which the next activation must have room.</summary>
    public long MemoryBytes { get; set; }

    public CatalogState State => _state;

    /// <summary>The position of the event that has last been sent to the program, as the first of its queue.</summary>
    public long EventPosition
    {
        get;
        set => (field, _lowestPosition) = (value, Math.Min(value, _lowestPosition));
    }

    /// <summary>The version whose handlers that event was sent for.</summary>
    public int EventVersion { get; set; }

    /// <summary>No event is queued before this position. A deploy can move one there that has been plain.</summary>
    public long FirstPosition =>
        EventVersion < Math.Max(activation.Template.Version, activation.Upgrade?.Version ?? 0) ? 0 : EventPosition;

    /// <inheritdoc cref="Step.Failures"/>
    public FailureState Failures { get; private set; } = record.Failures;

    /// <summary>The row that claims the program before its replay.</summary>
    public ProgramRecord Claim => _record with { State = _state with { Status = ActiveStatus(_state.Status) } };

    /// <summary>
    /// Excludes the program from a batch whose filter its failures no longer match. A retry ends the activation that
    /// has the row, so none can come between this check and the action.
    /// </summary>
    public BatchRequest CheckFailures(BatchRequest batch)
    {
        bool isFailed = batch.RepairedAt is { } failures ? _state.Failures > failures : Failures.HasOpen;
        bool differs = batch.Status is { } wanted && isFailed != (wanted == ProgramStatus.Failed);
        return differs ? batch with { IsExcluded = true } : batch;
    }

    public static ProgramCommit CommitOf(
        ProgramRecord record,
        CommitKind kind,
        RuntimeCommit taken,
        DateTimeOffset now,
        StoreOptions options
    ) =>
        new(record, kind)
        {
            JournalEnd = record.Id.Node is null ? taken.SequenceNr : 0,
            Entry = taken.Entry is null ? null : new StoredEntry(taken.SequenceNr, now, taken.Entry),
            Snapshot = taken.Snapshot is null ? null : new StoredEntry(taken.SequenceNr, now, taken.Snapshot),
            Output = taken.Output,
            SettledHostCalls = taken.SettledHostCalls,
            AnsweredHostCalls = taken.AnsweredHostCalls,
            CallWatches = taken.CallWatches,
            AcceptedEvents = taken.AcceptedEvents,
            Runs = taken.Runs,
            StoppedBy = taken.StoppedBy,
            WakesEvents = taken.WakesEvents,
            SettledAt = now,
            WaitingSince = taken.WaitingSince,
            FailedSince = taken.FailedSince,
            Results = taken.Results.Count == 0 ? [] : ResultsOf(taken, options.ResultRetention),
        };

    /// <summary>Returns a program's template after an upgrade, and its blobs that may not be stored yet.</summary>
    public static (Template Template, Blob? Linked, IReadOnlyList<ReadOnlyMemory<byte>> Blobs) Upgrade(
        Template current,
        OfferedVersion offer,
        LinkedImage? image,
        string sourceHash
    )
    {
        Blob? linked = image is null ? null : Blob.Of(image.Bytes);
        Template template = current.UpgradedTo(
            offer.Target.Template,
            linked?.Hash,
            image?.HostFunctions ?? [],
            sourceHash
        );
        List<ReadOnlyMemory<byte>> blobs = linked is null ? [] : [linked.Bytes];
        if (!ReferenceEquals(template, offer.Target.Template))
            blobs.Add(template.ToByteArray());
        return (template, linked, blobs);
    }

    public void NoteClaimed()
    {
        IsClaimed = true;
        activation.IsStored = true;
    }

    /// <summary>Takes over what a commit has read. If a failure was closed, a further step tells the program.</summary>
    public void Note(FailureState now)
    {
        if ((Failures.HasOpen && !now.HasOpen) || (Failures.Holder is not null && now.Holder is null))
            NoteRepair();
        Failures = now;
    }

    /// <summary>
    /// Adds new work to the tenant's usage, and notices new labels. A replay repeats work that has been counted, and
    /// adds nothing.
    /// </summary>
    /// <returns>The fuel that was added.</returns>
    public long Meter(ProgramState program, DateTimeOffset now)
    {
        long calls = Math.Max(0, program.Calls - _meteredCalls);
        long fuel = Math.Max(0, program.Fuel - _meteredFuel);
        _meteredCalls += calls;
        _meteredFuel += fuel;
        AddUnrecorded(calls, fuel);
        if (calls > 0)
            activation.Tenant.Activity.AddCalls(calls, now);
        Telemetry.RecordFuel(activation.Id.Tenant, fuel);
        // A workflow can set a label and then only wait, which needs no commit otherwise.
        _hasNewLabels |= activation.IsNamed && program.IsLive && program.Labels != _state.Labels;
        _isStateChanged |= activation.IsNamed && program.IsLive && program.OldCalls != _state.OldCalls;
        return fuel;
    }

    /// <summary>Adds fuel to the tenant's usage that is not part of the program's own count.</summary>
    public void Bill(long fuel)
    {
        _extraFuel += fuel;
        AddUnrecorded(0, fuel);
        Telemetry.RecordFuel(activation.Id.Tenant, fuel);
    }

    /// <summary>Bills the work since the latest snapshot once more, because the next activation repeats it.</summary>
    public void BillReplay() => Bill(activation.IsNamed ? Math.Max(0, _meteredFuel - _snapshotFuel) : 0);

    /// <summary>Records the end of the replay.</summary>
    public void WentLive(StepNotice.WentLive reached)
    {
        // The next commit withdraws an operator's request, so that a crash cannot skip a second call.
        if (_state.Crashes is { SkipsCall: true } crashes)
            Change(_state with { Crashes = crashes with { SkipsCall = false } });
        if (activation.Record.ImportedSender is null)
            return;
        // An imported program's counts come from an archive, and its work would be free until it passed them.
        long excessCalls = Math.Max(0, _meteredCalls - reached.Calls);
        long excessFuel = Math.Max(0, _meteredFuel - reached.Fuel);
        _meteredCalls -= excessCalls;
        _meteredFuel -= excessFuel;
        _state = _state with { Calls = _state.Calls - excessCalls, Fuel = _state.Fuel - excessFuel };
    }

    /// <summary>Makes the next commit record the usage, for a program that may otherwise never commit.</summary>
    public void FlushUsage() =>
        _isStateChanged |=
            _meteredCalls != _state.Calls
            || _meteredFuel + _extraFuel != _state.Fuel
            || _failures is { IsEmpty: false };

    /// <summary>Has the next step commit, even if nothing has changed.</summary>
    public void RequireWrite() => _isStateChanged = true;

    /// <summary>Has a commit follow. Each one reads the program's open failures, for as long as it has any.</summary>
    public void NoteRepair() => (_isStateChanged, _mayBeRepaired) = (true, _mayBeRepaired || Failures.HasOpen);

    public void Note(StepNotice.Failed failed, DateTimeOffset now)
    {
        _hasFailedSinceSnapshot = true;
        // A replay reports the failures that the row has counted already.
        if (failed.Count > 0 && failed.Count <= _state.Failures)
            return;
        ProgramFailure failure = failed.Failure;
        activation.Tenant.Activity.AddFailure(activation.Id, failure, now);
        Change(_state with { Failures = Math.Max(failed.Count, _state.Failures), LastFailure = failure });
        OpenFailure? open = failed.Run is { } run ? new OpenFailure(run, failed.Depth) : null;
        // A failure without a number belongs to a call, and has been counted as raised.
        Tally(failure, now, open, times: failed.Count > 0 ? 1 : 0);
        // No journal record marks the end of a task, so only the count keeps a replay from opening its run again.
        if (failed.Run == ProgramRun.KeyOfTask(failed.Count))
            (_failedTasks ??= []).Add(RunLog.OfTask(failed.Run.Value, failure));
        string function = failure.Function.Length > 0 ? $"{Log.Escape(failure.Function)}()" : "its top-level code";
        // The message can quote an event, which an erasure could not remove from the log.
        string type = Log.Escape(failure.Type);
        // An unnamed script reports to the client that spawned it.
        if (activation.IsNamed && MayLog(function + type))
            logger.ProgramFailed(activation.Id.Tenant, activation.Id.Name, function, type);
    }

    /// <summary>
    /// Keeps the failure of a call whose caller receives it. It may be routine, so it rarely forces a write.
    /// </summary>
    public void Note(StepNotice.Raised raised, DateTimeOffset now)
    {
        _hasFailedSinceSnapshot = true;
        if (!raised.IsLive)
            return;
        activation.Tenant.Activity.AddFailure(activation.Id, raised.Failure, now);
        _isStateChanged |= activation.IsNamed && _state.LastFailure is null;
        Tally(raised.Failure, now);
        _state = _state with { LastFailure = raised.Failure };
    }

    /// <summary>Makes the next commit record the program's new origin, or that it has rejected a version.</summary>
    /// <remarks>
    /// The node makes the new template itself, so that a worker cannot name another tenant's image in it.
    /// </remarks>
    public void Note(StepNotice.Upgraded upgraded, OfferedVersion offer)
    {
        int heldVersion = upgraded.Rejection is null ? 0 : offer.Version;
        Change(_state with { HeldVersion = heldVersion, Rejection = upgraded.Rejection });
        if (upgraded.Rejection is not null)
        {
            if (MayLog(""))
                logger.UpgradeRejected(activation.Id.Tenant, activation.Id.Name, offer.Version);
            return;
        }
        (Template template, Blob? linked, _originBlobs) = Upgrade(
            activation.Template,
            offer,
            upgraded.LinkedImage,
            upgraded.SourceHash
        );
        _record = _record with { Origin = Activation.OriginOf(template, template.Hash, _record.Origin.CreatedAt) };
        activation.Template = template;
        activation.Image = linked ?? offer.Target.Image;
    }

    /// <summary>After a crash, keeps the row saying whether the program runs, for the case of a second one.</summary>
    public void NoteActivity(ProgramState program, DateTimeOffset now)
    {
        // In the node's own process, any step can crash the node before anything is committed.
        if (_state.Crashes is not { } crashes || !activation.Tenant.ProgramsWorker.IsProcess)
            return;
        if (Quarantine.IsAtRest(crashes, program, now) is { } isAtRest && isAtRest != crashes.IsAtRest)
            Change(_state with { Crashes = crashes with { IsAtRest = isAtRest } });
    }

    /// <summary>Has the <see cref="Claim"/> record how many suspects are on probation together.</summary>
    public void JoinGroup(int size) => _state = _state with { Crashes = _state.Crashes! with { Group = size } };

    public void PassProbation() => Change(_state with { Crashes = Quarantine.OnProbationPassed(_state.Crashes!) });

    /// <summary>Returns what the store must write for a worker's commit.</summary>
    /// <param name="program">The program's state at that commit, which has been metered.</param>
    /// <param name="milliseconds">A monotonic clock.</param>
    public ProgramCommit Prepare(
        RuntimeCommit taken,
        ProgramState program,
        bool isPassivated,
        DateTimeOffset now,
        long milliseconds
    )
    {
        CommitKind kind =
            IsClaimed ? CommitKind.Append
            : activation.IsNew ? CommitKind.Create
            : CommitKind.Activate;
        foreach (ProgramRun send in taken.Runs.Where(run => run is { IsOpenFailure: true, Target: not null }))
        {
            ProgramFailure failure = RunLog.FailureOfSend(send.Cause.Function, send.Outcome, now);
            Change(_state with { LastFailure = failure });
            Tally(failure, now, new OpenFailure(send.Key, Depth: 0));
        }
        if (taken.Runs.Count > 0)
            activation.Tenant.CountRuns(taken.Runs);
        bool isModule = activation.Template.Module.Length > 0;
        bool hasJustEnded = program.End is not null && _state.Status != program.Status;
        bool hasStartedAgain = program.End is null && _state.Status.IsFinal;
        // Its events go to a successor. After failed top-level code they keep their pause, or that would run in a loop.
        bool leavesEvents = hasJustEnded && kind != CommitKind.Create && !program.End!.HasFailedToInitialize;
        ProgramCommit commit = CommitOf(_record, kind, taken, now, options) with
        {
            PreviousEpoch = kind == CommitKind.Activate ? activation.Record.Epoch : 0,
            PreviousFuel = kind == CommitKind.Activate ? activation.Record.State.Fuel : -1,
            IsFromDeployment = kind == CommitKind.Create && !isModule && _originBlobs is null,
            IsStarted = kind == CommitKind.Create && isModule,
            Runs = _failedTasks is null ? taken.Runs : [.. taken.Runs, .. _failedTasks],
            Failures = _failures is { IsEmpty: false } ? _failures.Take() : [],
            HadFailures = Failures.HasOpen,
            EventPosition = EventPosition > 0 ? Math.Min(EventPosition, _lowestPosition) : 0,
            WakesEvents = taken.WakesEvents || leavesEvents,
            DropsWatches = program.End is { IsNameFree: true } || hasStartedAgain,
            // The point before an upgrade is kept for a restore, as a failure is for the debugger.
            PinsHistory = taken.Snapshot is not null && (_hasFailedSinceSnapshot || _originBlobs is not null),
        };
        bool mustWake = _mayBeRepaired && isPassivated && program.End is null;
        (_failedTasks, _mayBeRepaired) = (null, false);
        _lowestPosition = EventPosition;
        if (taken.Snapshot is not null)
        {
            _snapshotFuel = _meteredFuel;
            _hasFailedSinceSnapshot = false;
        }
        // A successor has no state that could keep it on an old version.
        if (hasJustEnded)
            _state = _state with { HeldVersion = 0, Rejection = null };
        bool isRowDue =
            _isStateChanged
            || !IsClaimed
            || hasJustEnded
            || hasStartedAgain
            || milliseconds - _stateWrittenAt > StateInterval;
        bool writesState = isRowDue || isPassivated || taken.Snapshot is not null;
        bool changesLabels = activation.IsNamed && program.Labels != _state.Labels;
        _hasNewLabels = false;
        if (!writesState && !changesLabels)
            return commit;
        long usedCalls = _meteredCalls - _state.Calls;
        long usedFuel = _meteredFuel - _state.Fuel + _extraFuel;
        AddUnrecorded(-usedCalls, -usedFuel);
        _extraFuel = 0;
        LabelChange? labels = changesLabels ? new(_state.Labels, program.Labels, _meteredCalls, _meteredFuel) : null;
        commit = commit with { Labels = labels, UsedCalls = usedCalls, UsedFuel = usedFuel };
        // New labels alone do not rewrite the row and its indexes; see the benchmark `fleet --filter label`.
        if (!writesState)
        {
            _state = _state with { Labels = program.Labels, Calls = _meteredCalls, Fuel = _meteredFuel };
            return commit;
        }
        _state = isPassivated ? Passivated(ActiveState(program), program, now) : ActiveState(program);
        if (mustWake)
            _state = _state with { WakeAt = now };
        commit = commit with { State = _state, OriginBlobs = _originBlobs };
        _isStateChanged = false;
        _stateWrittenAt = milliseconds;
        _originBlobs = null;
        return commit;
    }

    /// <summary>Withdraws the usage that was not committed.</summary>
    /// <returns>The program's own work, which a replay would count, and the rest, which nothing else would.</returns>
    public (DeploymentUsage Own, DeploymentUsage Extra) Close()
    {
        (long calls, long fuel) = (_meteredCalls - _state.Calls, _meteredFuel - _state.Fuel);
        AddUnrecorded(-calls, -fuel - _extraFuel);
        return (new(activation.Template.Deployment, calls, fuel), new(activation.Template.Deployment, 0, _extraFuel));
    }

    private static StoredResult[] ResultsOf(RuntimeCommit taken, TimeSpan retention) =>
        [
            .. taken.Results.Select(one => new StoredResult(
                one.Key.ToString(),
                DateTimeOffset.FromUnixTimeMilliseconds(one.Result.At) + retention,
                one.Result.ToByteArray()
            )),
        ];

    private static ProgramStatus ActiveStatus(ProgramStatus status) => status.IsFinal ? status : ProgramStatus.Running;

    /// <summary>
    /// A program sleeps on a call only once the callee has stored a watch for it. It still asks again, less often the
    /// longer it has waited, because callees forget the results of a caller whose row has no wake-up time.
    /// </summary>
    private static DateTimeOffset? WakeTimeOf(ProgramState program, DateTimeOffset now)
    {
        if (!program.IsIdle)
            return program.IsWaitingForProgram ? now + BlockedRetry : now;
        if (program.AwaitsProgramSince is not { } since)
            return program.NextWakeUp;
        TimeSpan longest = program.AwaitsUnwatchedCall ? BlockedRetry : MaxAwaitRetry;
        DateTimeOffset again =
            now + TimeSpan.FromTicks(Math.Clamp((now - since).Ticks, BlockedRetry.Ticks, longest.Ticks));
        return program.NextWakeUp < again ? program.NextWakeUp : again;
    }

    private void AddUnrecorded(long calls, long fuel) =>
        activation.Tenant.AddUnrecorded(activation.Template.Deployment, calls, fuel);

    private bool MayLog(string text) => activation.Tenant.Log.Admits(logger, activation.Id.Tenant, text);

    private void Tally(ProgramFailure failure, DateTimeOffset now, OpenFailure? open = null, int times = 1)
    {
        // A call that was cancelled has done what it was asked to.
        if (!activation.IsNamed || (failure.Type == CallResult.Cancelled && open is null))
            return;
        var occurrence = FailureOccurrence.Of(failure, activation.Template.Version, now);
        (_failures ??= new FailureTally()).Add(occurrence with { Count = times, Open = open });
    }

    private void Change(CatalogState state)
    {
        _state = state;
        _isStateChanged = true;
    }

    private CatalogState ActiveState(ProgramState program) =>
        _state with
        {
            Status = ActiveStatus(program.Status),
            Calls = _meteredCalls,
            Fuel = _meteredFuel,
            Restarts = program.Restarts,
            Tasks = null,
            WaitsAt = null,
            OldCalls = program.OldCalls,
            Labels = program.Labels,
            MemoryBytes = MemoryBytes < MemoryBudget.BaseBytes ? 0 : MemoryBytes,
            ExitCode = program.End?.Code ?? _state.ExitCode,
            EndedAt = program.End?.At,
        };

    private CatalogState Passivated(CatalogState state, ProgramState program, DateTimeOffset now) =>
        state with
        {
            Status = program.End is null ? StoredStatus.Passivated : state.Status,
            Owner = null,
            Tasks = Tasks.IsEmpty ? null : Tasks,
            WaitsAt = program.WaitsAt,
            Crashes = state.Crashes is { IsOnProbation: true } unproven
                ? unproven with
                {
                    IsOnProbation = false,
                }
                : null,
            WakeAt = WakeTimeOf(program, now),
        };
}
