using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Runtime.Events;

namespace Iridium.Actors.Engine.Activations;

/// <summary>The reads and writes of one activation. For an unnamed script, it records only usage.</summary>
/// <remarks>Only its <see cref="VmActor"/> calls it.</remarks>
internal sealed class ProgramStorage(
    Activation activation,
    StoreSession session,
    ProbationTurns turns,
    ClusterClock clock,
    long nodeId
)
{
    /// <summary>Bounds the list of ids in one query, however many callers a program has had.</summary>
    private const int CallersPerQuery = 1000;

    private readonly CancellationTokenSource _stopped = new();
    private CancellationTokenSource? _probation;

    /// <inheritdoc cref="StoreSession.Generation"/>
    public bool HasLease => session.HasLease;

    public long Generation => session.Generation;

    private long Instance => activation.Record.Instance;

    /// <inheritdoc cref="ProbationTurns.TakeAsync" path="/summary"/>
    public Task<int> TakeTurnAsync(int maxGroup)
    {
        _probation = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token);
        return turns.TakeAsync(activation.Id.Tenant, maxGroup, _probation.Token);
    }

    /// <summary>Reads the program.</summary>
    /// <param name="claim">The row to write first; null if the first commit claims the program.</param>
    /// <returns>Null if another activation has claimed the program.</returns>
    public async Task<StoredProgram?> LoadAsync(ProgramRecord? claim)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        if (claim is not null && !await store.ReplaceAsync(activation.Record, claim).ConfigureAwait(false))
            return null;
        return await store.History.LoadAsync(activation.Record).ConfigureAwait(false);
    }

    /// <summary>Ends the suspect's turn.</summary>
    public void EndProbation() => _probation?.Cancel();

    /// <summary>Ends the waits of an activation that has given up its program.</summary>
    public void Stop() => _stopped.Cancel();

    /// <summary>Reads stored results. It waits for the end of an outage.</summary>
    public async Task<CallResult?[]> FindResultsAsync(string[] keys)
    {
        if (!activation.IsNamed)
            return new CallResult?[keys.Length];
        StoredResult?[] found = await session.ReadWhenAvailableAsync(Find, _stopped.Token).ConfigureAwait(false);
        return [.. found.Select(one => one is null ? null : CallResult.Parser.ParseFrom(one.Data.Span))];

        Task<StoredResult?[]> Find(ProgramStore open) => open.Results.FindAllAsync(activation.Record, keys, clock.Now);
    }

    /// <summary>Returns whether the program's row has been deleted, or has another epoch than its claim.</summary>
    public async Task<bool> IsTakenAsync(ProgramRecord claim)
    {
        ProgramRecord? current = await session
            .ReadAsync(store => store.FindProgramAsync(claim.Id), _stopped.Token)
            .ConfigureAwait(false);
        return (current?.Instance, current?.Epoch) != (claim.Instance, claim.Epoch);
    }

    public Task<NextEvent> FindNextEventAsync(long from) =>
        session.ReadAsync(store => store.Inbox.FindNextEventAsync(activation.Id, from, clock.Now), _stopped.Token);

    /// <summary>Reads what <see cref="StoredKeys.Load"/> needs.</summary>
    /// <returns>Null if the program has too many results.</returns>
    public async Task<IReadOnlyList<ulong>?> HashResultKeysAsync()
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        IReadOnlyList<ulong> hashes = await store
            .Results.HashKeysAsync(activation.Record, StoredKeys.MaxLoaded + 1)
            .ConfigureAwait(false);
        return hashes.Count > StoredKeys.MaxLoaded ? null : hashes;
    }

    /// <summary>
    /// Returns the callers that have been deleted, or have been passivated with nothing left to send.
    /// </summary>
    public async Task<List<SilentCaller>> FindFinishedAsync(IReadOnlyList<SilentCaller> silent)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        List<SilentCaller> finished = [];
        foreach (SilentCaller[] page in silent.Chunk(CallersPerQuery))
        {
            long[] senders = [.. page.Select(caller => caller.Sender)];
            HashSet<long> sending =
            [
                .. await store.Catalog.FindSendingAsync(activation.Id.Tenant, senders).ConfigureAwait(false),
            ];
            finished.AddRange(page.Where(caller => !sending.Contains(caller.Sender)));
        }
        return finished;
    }

    public async Task<CommitOutcome> WriteAsync(ProgramCommit commit)
    {
        try
        {
            CommitOutcome outcome = await CommitAsync(commit).ConfigureAwait(false);
            // A first commit is fenced if the program's deployment has been deleted or replaced.
            if (outcome == CommitOutcome.Fenced && commit.Kind != CommitKind.Append)
                activation.Tenant.Invalidate();
            if (outcome == CommitOutcome.Fenced)
                _ = RecordIfDeletedAsync(new(commit.Program.Origin.Deployment, commit.UsedCalls, commit.UsedFuel));
            return outcome;
        }
        catch (Exception)
        {
            session.NoteFailedCommit();
            throw;
        }
    }

    /// <remarks>It completes synchronously for an unnamed script.</remarks>
    private Task<CommitOutcome> CommitAsync(ProgramCommit commit)
    {
        if (activation.IsNamed)
            return session.Store?.CommitAsync(commit) ?? Task.FromResult(CommitOutcome.Fenced);
        _ = RecordAsync(new("", commit.UsedCalls, commit.UsedFuel), mayCreate: true);
        return Task.FromResult(CommitOutcome.Committed);
    }

    /// <summary>
    /// Releases the row after the activation has failed. Whether its last commit succeeded may be unknown, so the row
    /// is read again.
    /// </summary>
    /// <returns>The state that was written; null if the row is no longer this activation's.</returns>
    public async Task<CatalogState?> ReleaseAsync(Func<CatalogState, CatalogState> change)
    {
        if (!activation.IsNamed || session.Store is not { } store)
            return null;
        ProgramRecord? current = await store.FindProgramAsync(activation.Id).ConfigureAwait(false);
        if (current?.Instance != Instance)
            return null;
        bool isTaken = current.State.Owner != nodeId && current.Epoch != activation.Record.Epoch;
        if (isTaken)
            return null;
        CatalogState state = change(current.State with { Owner = null });
        // This activation's own claim may have been in flight. A row that kept it would have no wake-up time.
        if (!await store.OverwriteAsync(current, state).ConfigureAwait(false))
            return await ReleaseAsync(change).ConfigureAwait(false);
        return state;
    }

    /// <inheritdoc cref="Tenant.RecordUsageAsync"/>
    /// <remarks>A prompt is the operator's.</remarks>
    public Task RecordAsync(DeploymentUsage used, bool mayCreate = false) =>
        activation.Template.ProgramKind == ProgramKind.Interactive
            ? Task.CompletedTask
            : activation.Tenant.RecordUsageAsync(used, mayCreate);

    /// <summary>Records work that a replay would count, if the program is gone and so has none.</summary>
    /// <remarks>Without its lease, the node cannot tell whether another has replayed it before the deletion.</remarks>
    public async Task RecordIfDeletedAsync(DeploymentUsage used)
    {
        bool hadRow = activation is { IsNamed: true, IsStored: true };
        if (used is { Calls: 0, Fuel: 0 } || !hadRow || !HasLease || session.Store is not { } store)
            return;
        Task<ProgramRecord?> reading = store.FindProgramAsync(activation.Id);
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reading.IsCompletedSuccessfully && reading.Result?.Instance != Instance)
            await RecordAsync(used).ConfigureAwait(false);
    }
}
