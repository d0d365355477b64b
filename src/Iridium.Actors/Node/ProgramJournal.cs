using Google.Protobuf;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// The durable side of one activation: it loads the program, turns the runtime's commits into the store's, and keeps
/// the catalog row and the tenant's usage current. For an unnamed script it records usage only.
/// </summary>
internal sealed class ProgramJournal(Activation activation, NodeServices node)
{
    /// <summary>How often a program that commits anyway also updates its row, in milliseconds.</summary>
    private const long StateInterval = 10_000;

    /// <summary>How soon a passivated program asks again for the result that it is blocked on.</summary>
    private static readonly TimeSpan BlockedRetry = TimeSpan.FromSeconds(2);

    /// <summary>Well within the day for which a callee keeps a result.</summary>
    private static readonly TimeSpan MaxAwaitRetry = TimeSpan.FromHours(4);

    private readonly SnapshotPolicy _snapshots = new(node.Options.Store.SnapshotInterval);
    private ProgramRecord _record = activation.Record.WithNewEpoch();
    private CatalogState _state = activation.Record.State with
    {
        Owner = node.Id,
        WakeAt = null,
        Detail = null,
        Crashes = activation.Crashes,
    };
    private (long Calls, long Fuel) _reported = (activation.Record.State.Calls, activation.Record.State.Fuel);
    private long _stateWrittenAt = Environment.TickCount64;
    private IReadOnlyList<ReadOnlyMemory<byte>>? _originBlobs;
    private long _upgradeFuel;
    private bool _isStateChanged;
    private bool _hasFailedSinceSnapshot;

    /// <summary>Whether the catalog names this activation as the owner.</summary>
    public bool IsClaimed { get; private set; }

    public long Failures => _state.Failures;

    public ProgramFailure? LastFailure => _state.LastFailure;

    public CrashRecord? Crashes => _state.Crashes;

    /// <inheritdoc cref="CatalogState.HeldVersion"/>
    public int HeldVersion => _state.HeldVersion;

    public string? Rejection => _state.Rejection;

    private bool IsNamed => activation.Id.Node is null;

    private bool HasUnrecordedUsage => _reported != (_state.Calls, _state.Fuel);

    /// <summary>
    /// Reads what recovery needs. After a crash it first claims the program, so that a replay that crashes the node is
    /// noticed too.
    /// </summary>
    /// <returns>Null if another activation has claimed the program.</returns>
    public async Task<StoredProgram?> LoadAsync()
    {
        IProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        if (activation.Crashes is not null)
        {
            if (
                !await store
                    .ReplaceAsync(
                        activation.Record,
                        _record with
                        {
                            State = _state with { Status = ActiveStatus(_state.Status) },
                        }
                    )
                    .ConfigureAwait(false)
            )
                return null;
            IsClaimed = true;
        }
        return await store.LoadAsync(_record.Instance).ConfigureAwait(false);
    }

    public ProgramRuntime Recover(ProgramContext context, StoredProgram stored)
    {
        ProgramRuntime runtime = ProgramRuntime.Recover(
            context,
            stored.Snapshot?.Data,
            stored.Snapshot?.SequenceNr ?? 0,
            stored.Entries.Select(entry => entry.Data),
            stored.OutputEnd
        );
        _snapshots.Snapshot(runtime.Execution.Fuel, stored.Snapshot?.Data.Length ?? 0);
        foreach (StoredEntry entry in stored.Entries)
            _snapshots.Entry(entry.Data.Length);
        return runtime;
    }

    /// <summary>
    /// Reads stored results. It waits for the end of an outage, which an in-memory program must survive.
    /// </summary>
    public async Task<CallResult?[]> FindResultsAsync(string[] keys, CancellationToken stopped)
    {
        if (!IsNamed)
            return new CallResult?[keys.Length];
        while (true)
        {
            try
            {
                IProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
                StoredResult?[] found = await store
                    .FindResultsAsync(_record.Instance, keys, node.Clock.Now)
                    .ConfigureAwait(false);
                return [.. found.Select(one => one is null ? null : CallResult.Parser.ParseFrom(one.Data.Span))];
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(StoreSession.RetryInterval, stopped).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Reads what <see cref="StoredKeys.Load"/> needs.</summary>
    /// <returns>Null if the program has too many results.</returns>
    public async Task<IReadOnlyList<ulong>?> HashResultKeysAsync()
    {
        IProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        IReadOnlyList<ulong> hashes = await store
            .HashResultKeysAsync(_record.Instance, StoredKeys.MaxLoaded + 1)
            .ConfigureAwait(false);
        return hashes.Count > StoredKeys.MaxLoaded ? null : hashes;
    }

    /// <summary>
    /// Adds new work to the tenant's usage. Work that an earlier activation has recorded, and so any replay, is not
    /// counted again.
    /// </summary>
    public void Meter(IExecutionState execution)
    {
        (long calls, long fuel) = (
            Math.Max(_reported.Calls, execution.Calls),
            Math.Max(_reported.Fuel, execution.Fuel)
        );
        activation.Tenant.AddUnrecorded(calls - _reported.Calls, fuel - _reported.Fuel);
        if (calls > _reported.Calls)
            activation.Tenant.Activity.AddCalls(calls - _reported.Calls, node.Clock.Now);
        Telemetry.RecordFuel(activation.Id.Tenant, fuel - _reported.Fuel);
        _reported = (calls, fuel);
    }

    /// <summary>
    /// Lowers an imported program's counts to what its replay has reached. They come from an archive, and work is free
    /// until it passes them.
    /// </summary>
    public void Recovered(IExecutionState execution)
    {
        if (activation.Record.ImportedSender is null)
            return;
        long excessCalls = Math.Max(0, _reported.Calls - execution.Calls);
        long excessFuel = Math.Max(0, _reported.Fuel - execution.Fuel);
        _reported = (_reported.Calls - excessCalls, _reported.Fuel - excessFuel);
        _state = _state with { Calls = _state.Calls - excessCalls, Fuel = _state.Fuel - excessFuel };
    }

    /// <summary>Makes the next commit record the usage, for a program that may otherwise never commit.</summary>
    public void FlushUsage() => _isStateChanged |= HasUnrecordedUsage;

    public void Report(long count, ProgramFailure failure)
    {
        _hasFailedSinceSnapshot = true;
        if (count > 0 && count <= _state.Failures)
            return;
        activation.Tenant.Activity.AddFailure(activation.Id, failure, node.Clock.Now);
        (_state, _isStateChanged) = (
            _state with
            {
                Failures = Math.Max(count, _state.Failures),
                LastFailure = failure,
            },
            true
        );
        string function = failure.Function.Length > 0 ? $"{failure.Function}()" : "its top-level code";
        // An unnamed script reports to the client that spawned it.
        if (IsNamed)
            node.Logger.ProgramFailed(activation.Id.Tenant, activation.Id.Name, function, Log.Escape(failure.Message));
    }

    /// <summary>
    /// Keeps the failure of a call whose caller receives it. It may be routine, so it is not logged, and rarely forces
    /// a write.
    /// </summary>
    public void NoteFailure(ProgramFailure failure, bool isLive)
    {
        _hasFailedSinceSnapshot = true;
        if (!isLive)
            return;
        activation.Tenant.Activity.AddFailure(activation.Id, failure, node.Clock.Now);
        _isStateChanged |= IsNamed && _state.LastFailure is null;
        _state = _state with { LastFailure = failure };
    }

    /// <summary>
    /// Returns whether an operator wants a call skipped. The next commit withdraws the request, so that a crash cannot
    /// skip a second call.
    /// </summary>
    public bool TakeSkipRequest()
    {
        if (_state.Crashes is not { SkipsCall: true } crashes)
            return false;
        (_state, _isStateChanged) = (_state with { Crashes = crashes with { SkipsCall = false } }, true);
        return true;
    }

    /// <summary>Keeps a failure that the runtime does not count, because no replay repeats it.</summary>
    public void SetLastFailure(ProgramFailure failure) =>
        (_state, _isStateChanged) = (_state with { LastFailure = failure }, true);

    /// <summary>Makes the next commit record the program's new origin, or that it rejected a version.</summary>
    public void Upgraded(UpgradeOutcome outcome)
    {
        (_state, _isStateChanged) = (
            _state with
            {
                HeldVersion = outcome.Code is null ? outcome.Version : 0,
                Rejection = outcome.Rejection,
            },
            true
        );
        _upgradeFuel += outcome.Fuel;
        Telemetry.RecordFuel(activation.Id.Tenant, outcome.Fuel);
        if (outcome.Code is not { Template: var template })
            return;
        (_record, _originBlobs) = (
            _record with
            {
                Origin = Activation.OriginOf(template, template.Hash, _record.Origin.CreatedAt),
            },
            outcome.Blobs
        );
    }

    public void PassProbation() =>
        (_state, _isStateChanged) = (_state with { Crashes = Quarantine.OnProbationPassed(_state.Crashes!) }, true);

    public bool NeedsCommit(ProgramRuntime runtime, long liveBytes) =>
        runtime.NeedsCommit || _isStateChanged || IsSnapshotDue(runtime, liveBytes);

    /// <summary>Takes the runtime's next commit.</summary>
    /// <param name="passivation">Null while the program stays active.</param>
    public ProgramCommit Prepare(ProgramRuntime runtime, long liveBytes, Passivation? passivation = null)
    {
        IExecutionState execution = runtime.Execution;
        DateTimeOffset now = node.Clock.Now;
        RuntimeCommit taken = runtime.TakeCommit(
            passivation switch
            {
                null => IsSnapshotDue(runtime, liveBytes),
                // Another version of Iridium may continue, which can read a snapshot but might not replay the same way.
                Passivation.Shutdown => _snapshots.HasChanged(execution.Fuel) || runtime.NeedsCommit,
                _ => _snapshots.IsWorthItAtPassivation(execution.Fuel, liveBytes),
            }
        );
        if (taken.Snapshot is not null)
            _snapshots.Snapshot(execution.Fuel, taken.Snapshot.Length);
        else if (taken.Entry is not null)
            _snapshots.Entry(taken.Entry.Length);
        CommitKind kind =
            IsClaimed ? CommitKind.Append
            : activation.IsNew ? CommitKind.Create
            : CommitKind.Activate;
        ProgramCommit commit = CommitOf(_record, kind, taken, now, node.Options.Store, activation.Tenant.MaxPrograms);
        if (kind == CommitKind.Activate)
            commit = commit with { PreviousEpoch = activation.Record.Epoch };
        if (kind == CommitKind.Create && _originBlobs is null)
            commit = commit with { IsFromDeployment = activation.Template.Module.Length == 0 };
        // The point before an upgrade is kept for a restore, as a failure is for the debugger.
        if (taken.Snapshot is not null && (_hasFailedSinceSnapshot || _originBlobs is not null))
            (commit, _hasFailedSinceSnapshot) = (commit with { PinsHistory = true }, false);
        bool writesState =
            _isStateChanged
            || !IsClaimed
            || passivation is not null
            || taken.Snapshot is not null
            || (execution.HasEnded && _state.Status != execution.Status)
            || Environment.TickCount64 - _stateWrittenAt > StateInterval;
        if (!writesState)
            return commit;
        Meter(execution);
        commit = commit with { UsedCalls = _reported.Calls - _state.Calls, UsedFuel = _reported.Fuel - _state.Fuel };
        activation.Tenant.AddUnrecorded(-commit.UsedCalls, -commit.UsedFuel);
        (_state, _isStateChanged, _stateWrittenAt) = (
            StateOf(runtime, liveBytes, passivation is not null, now),
            false,
            Environment.TickCount64
        );
        commit = commit with { State = _state, OriginBlobs = _originBlobs, UsedFuel = commit.UsedFuel + _upgradeFuel };
        (_originBlobs, _upgradeFuel) = (null, 0);
        return commit;
    }

    public static ProgramCommit CommitOf(
        ProgramRecord record,
        CommitKind kind,
        RuntimeCommit taken,
        DateTimeOffset now,
        StoreOptions options,
        long maxPrograms = long.MaxValue
    ) =>
        new(record, kind)
        {
            MaxPrograms = maxPrograms,
            JournalEnd = record.Origin.IsDurable ? taken.SequenceNr : 0,
            Entry = taken.Entry is null ? null : new StoredEntry(taken.SequenceNr, now, taken.Entry),
            Snapshot = taken.Snapshot is null ? null : new StoredEntry(taken.SequenceNr, now, taken.Snapshot),
            Output = taken.Output,
            Results = taken.Results.Count == 0 ? [] : ResultsOf(taken, options.ResultRetention),
        };

    /// <remarks>It completes synchronously for an unnamed script.</remarks>
    public Task<CommitOutcome> WriteAsync(ProgramCommit commit)
    {
        if (IsNamed)
            return node.Session.Store?.CommitAsync(commit) ?? Task.FromResult(CommitOutcome.Fenced);
        if (
            commit.UsedFuel > 0
            && activation.Template.ProgramKind == ProgramKind.Script
            && node.Session.Store is { } store
        )
            _ = RecordUsageAsync(store, commit);
        return Task.FromResult(CommitOutcome.Committed);
    }

    /// <summary>
    /// Repeats a commit of an in-memory program, whose earlier attempt has failed with an unknown outcome.
    /// </summary>
    public async Task<CommitOutcome> RewriteAsync(ProgramCommit commit)
    {
        CommitOutcome outcome = await WriteAsync(commit).ConfigureAwait(false);
        if (
            outcome == CommitOutcome.Committed
            || commit.Kind != CommitKind.Create
            || node.Session.Store is not { } store
        )
            return outcome;
        // If the earlier attempt has created the row, this one was rejected because of it.
        ProgramRecord? current = await store.FindProgramAsync(activation.Id).ConfigureAwait(false);
        bool isOwn = current?.Instance == commit.Program.Instance && current.Epoch == commit.Program.Epoch;
        return isOwn ? CommitOutcome.Committed : outcome;
    }

    public void Committed()
    {
        IsClaimed = true;
        activation.IsStored = true;
    }

    /// <summary>Withdraws the usage that was not committed, which the next activation will count again.</summary>
    public void Close()
    {
        activation.Tenant.AddUnrecorded(_state.Calls - _reported.Calls, _state.Fuel - _reported.Fuel);
        _reported = (_state.Calls, _state.Fuel);
    }

    /// <summary>
    /// Releases the row after the activation has failed. Whether its last commit succeeded may be unknown, so the row
    /// is read again.
    /// </summary>
    /// <returns>The state that was written; null if the row is no longer this activation's.</returns>
    public async Task<CatalogState?> ReleaseAsync(Func<CatalogState, CatalogState> change)
    {
        if (!IsNamed || node.Session.Store is not { } store)
            return null;
        ProgramRecord? current = await store.FindProgramAsync(activation.Id).ConfigureAwait(false);
        if (
            current?.Instance != _record.Instance
            || (current.State.Owner != node.Id && current.Epoch != activation.Record.Epoch)
        )
            return null;
        CatalogState state = change(current.State with { Owner = null });
        // This activation's own claim may have been in flight. A row that kept it would have no wake-up time.
        return await store.OverwriteAsync(current, state).ConfigureAwait(false)
            ? state
            : await ReleaseAsync(change).ConfigureAwait(false);
    }

    private static StoredResult[] ResultsOf(RuntimeCommit taken, TimeSpan retention) =>
        [
            .. taken.Results.Select(one => new StoredResult(
                one.Key.ToString(),
                DateTimeOffset.FromUnixTimeMilliseconds(one.Result.At) + retention,
                one.Result.ToByteArray()
            )),
        ];

    private static ProgramStatus ActiveStatus(ProgramStatus status) =>
        status >= ProgramStatus.Completed ? status : ProgramStatus.Running;

    private bool IsSnapshotDue(ProgramRuntime runtime, long liveBytes) =>
        activation.Template.IsDurable && _snapshots.IsDue(runtime.Execution.Fuel, liveBytes);

    private CatalogState StateOf(ProgramRuntime runtime, long liveBytes, bool isPassivated, DateTimeOffset now)
    {
        IExecutionState execution = runtime.Execution;
        CatalogState state = _state with
        {
            Status = ActiveStatus(execution.Status),
            Calls = _reported.Calls,
            Fuel = _reported.Fuel,
            Restarts = Math.Max(0, execution.Run - 1),
            Tasks = isPassivated && runtime.Tasks is { IsEmpty: false } tasks ? tasks : null,
            MemoryBytes = liveBytes < MemoryBudget.BaseBytes ? 0 : liveBytes,
        };
        if (execution.HasEnded)
            state = state with
            {
                ExitCode = execution.RunExit!.Code,
                EndedAt = DateTimeOffset.FromUnixTimeMilliseconds(execution.RunExit.At),
            };
        if (!isPassivated)
            return state;
        return state with
        {
            Status = execution.HasEnded ? state.Status : ProgramStatus.Passivated,
            Owner = null,
            Crashes = state.Crashes is { IsOnProbation: true } unproven
                ? unproven with
                {
                    IsOnProbation = false,
                }
                : null,
            WakeAt =
                runtime.IsIdle ? WakeTimeOf(runtime, now)
                : runtime.IsWaitingForProgram ? now + BlockedRetry
                : now,
        };
    }

    /// <summary>
    /// A callee wakes the program that awaits it. In case that is lost, the program also asks again, less often the
    /// longer it has waited.
    /// </summary>
    private static DateTimeOffset? WakeTimeOf(ProgramRuntime runtime, DateTimeOffset now)
    {
        if (runtime.AwaitsProgramSince is not { } since)
            return runtime.NextWakeUp;
        DateTimeOffset again =
            now + TimeSpan.FromTicks(Math.Clamp((now - since).Ticks, BlockedRetry.Ticks, MaxAwaitRetry.Ticks));
        return runtime.NextWakeUp < again ? runtime.NextWakeUp : again;
    }

    private async Task RecordUsageAsync(IProgramStore store, ProgramCommit commit)
    {
        try
        {
            await store.AddUsageAsync(activation.Id.Tenant, commit.UsedCalls, commit.UsedFuel).ConfigureAwait(false);
        }
        catch (StoreUnavailableException unavailable)
        {
            node.Logger.OperationFailed(unavailable, $"Recording the usage of {activation.Id}");
        }
    }
}

/// <summary>Why a program leaves memory.</summary>
internal enum Passivation
{
    /// <summary>It is idle, moves, or its tenant is suspended.</summary>
    Ordinary,

    /// <summary>The node needs its memory. A program in a host function declines.</summary>
    Pressure,

    /// <summary>The node is drained or stops.</summary>
    Shutdown,
}
