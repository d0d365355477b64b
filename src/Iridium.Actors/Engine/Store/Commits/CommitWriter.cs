using System.Collections.Concurrent;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

/// <summary>Group commit: it writes the batches that a <see cref="CommitQueue"/> forms. It is thread-safe.</summary>
internal sealed class CommitWriter(SqlDatabase database, StoreOptions options, ILogger logger)
{
    /// <summary>Beyond this many origins, all are forgotten, which costs each one statement more.</summary>
    private const int MaxStoredOrigins = 20_000;

    private readonly ConcurrentDictionary<OriginKey, bool> _storedOrigins = [];
    private readonly Lock _gate = new();
    private readonly CommitQueue _queue = new(database.Lanes, database.LanesOfTenant);
    private TaskCompletionSource? _drained;

    public Task<CommitOutcome> CommitAsync(ProgramCommit commit)
    {
        if (commit.Kind != CommitKind.Append && commit.State is null)
            throw new ArgumentException($"{commit.Kind} requires a state.", nameof(commit));

        // Compressing or hashing much data would hold up the caller.
        bool isLarge =
            commit.Snapshot?.Data.Length >= PackedEntry.MinCompressedBytes
            || commit.Entry?.Data.Length > CommitQueue.MaxBatchBytes;
        return isLarge ? Task.Run(() => Enqueue(commit)) : Enqueue(commit);
    }

    /// <summary>Writes the commits of several existing programs, either all or none.</summary>
    /// <returns>False if one of them was rejected, or its program was being written.</returns>
    public async Task<bool> TryCommitTogetherAsync(IReadOnlyList<ProgramCommit> commits)
    {
        if (commits is [var only])
            return await CommitAsync(only).ConfigureAwait(false) == CommitOutcome.Committed;
        if (commits.Any(commit => commit.Kind != CommitKind.Activate))
            throw new ArgumentException("Only commits that take their rows are written together.", nameof(commits));
        List<PendingCommit> pending = [.. commits.Select(commit => new PendingCommit(commit))];
        try
        {
            // In this mode, one guard that fails rolls the whole transaction back.
            return await RunTransactionAsync(pending, CommitMode.Optimistic).ConfigureAwait(false);
        }
        catch (SqlConflictException)
        {
            return false;
        }
    }

    /// <summary>Completes when no commit is queued or being written.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
        {
            if (_queue.IsEmpty)
                return Task.CompletedTask;
            _drained ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _drained.Task;
        }
    }

    /// <summary>Returns the mode in which to repeat a commit of a batch that a conflict has rolled back.</summary>
    private static CommitMode ModeAfter(SqlConflictException conflict, CommitMode mode, PendingCommit commit)
    {
        var causes = conflict.Statement?.Subject as IReadOnlyList<PendingCommit>;
        if (conflict.IsBlocked)
            return causes is null || causes.Contains(commit) ? CommitMode.Waiting : mode;

        // Rejections come in groups, and each would cost the whole batch another round trip.
        return commit.Tenant == causes![0].Tenant && !commit.IsOnlyGuard ? CommitMode.Checked : mode;
    }

    private Task<CommitOutcome> Enqueue(ProgramCommit commit)
    {
        var pending = new PendingCommit(commit)
        {
            QueuedAt = database.Environment.Elapsed,
            EvictedChunks = OutputTable.MostEvicted(commit, options.MaxOutputCharacters),
        };
        CommitQueue.Batch? batch;
        // In two steps, commits that arrive together would share a batch although lanes are free.
        lock (_gate)
        {
            _queue.Add(pending);
            batch = _queue.Take();
        }
        if (batch is not null)
            _ = WriteAsync(batch);
        StartBatches();
        return pending.Task;
    }

    private void StartBatches()
    {
        while (TakeBatch() is { } batch)
            _ = WriteAsync(batch);
    }

    private CommitQueue.Batch? TakeBatch()
    {
        lock (_gate)
        {
            if (!_queue.IsEmpty)
                return _queue.Take();
            _drained?.SetResult();
            _drained = null;
            return null;
        }
    }

    private async Task WriteAsync(CommitQueue.Batch batch)
    {
        try
        {
            await WriteAsync(batch.Commits, batch.Mode).ConfigureAwait(false);
            lock (_gate)
                _queue.Complete(batch);
        }
        catch (SqlConflictException conflict)
        {
            IEnumerable<PendingCommit> unfinished = batch.Commits.Where(commit => !commit.Task.IsCompleted);
            lock (_gate)
                _queue.Repeat(batch, unfinished, commit => ModeAfter(conflict, batch.Mode, commit));
        }

        // A store that fails at once must not make this recursive.
        if (!System.Runtime.CompilerServices.RuntimeHelpers.TryEnsureSufficientExecutionStack())
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        StartBatches();
    }

    private async Task<bool> RunTransactionAsync(List<PendingCommit> commits, CommitMode mode)
    {
        SqlAccount shared = commits.Select(commit => commit.Tenant).ToArray();
        await database
            .WriteAsync(
                shared,
                "commit",
                write => new CommitBatch(write, options, _storedOrigins.ContainsKey).WriteAsync(commits, mode),
                commits
            )
            .ConfigureAwait(false);
        foreach (PendingCommit commit in commits.Where(commit => commit.Outcome == CommitOutcome.Committed))
        {
            database.Storage[commit.Tenant].Add(commit.StoredBytes, commit.HistoryBytes);
            if (commit.FailureBytes is > 0 and var kept)
                database.Storage[commit.Tenant].AddGrowth(commit.Instance, kept);
            commit.Commit.HasWokenNotices = commit.WokenNotices?.Count > 0;
            commit.Commit.HasStoredClosure = commit.StoredClosure?.Count > 0;
            commit.Commit.WasShort = commit.IsShort;
            commit.Commit.FailuresAfter = commit.Failures?.Rows[0];
            if (commit.Origin is { } origin)
                NoteStored(origin);
        }
        return true;
    }

    private void NoteStored(OriginKey origin)
    {
        if (_storedOrigins.TryAdd(origin, true) && _storedOrigins.Count > MaxStoredOrigins)
            _storedOrigins.Clear();
    }

    private async Task WriteAsync(List<PendingCommit> commits, CommitMode mode)
    {
        try
        {
            await RunTransactionAsync(commits, mode).ConfigureAwait(false);
            foreach (PendingCommit commit in commits)
                commit.SetResult(commit.Outcome);
        }
        catch (Exception error) when (commits.Count > 1 && IsCausedByData(error))
        {
            // Nothing was written. Bisecting finds the commits that cause it, and lets the others through.
            logger.LogDebug("Splitting a batch of {Count} commits: {Reason}", commits.Count, error.Message);
            await WriteAsync(commits[..(commits.Count / 2)], mode).ConfigureAwait(false);
            await WriteAsync(commits[(commits.Count / 2)..], mode).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not SqlConflictException)
        {
            var failure =
                error as StoreUnavailableException
                ?? new StoreUnavailableException(
                    $"A write to the store {database.Location} failed: {error.Message}",
                    error
                );
            foreach (PendingCommit commit in commits.Concat(TakeTimedOut()))
                commit.SetException(failure);
        }
    }

    /// <summary>
    /// Takes the commits that have waited long behind a failed batch. They fail too, so that timeouts do not add up.
    /// </summary>
    private List<PendingCommit> TakeTimedOut()
    {
        lock (_gate)
            return _queue.Remove(commit => database.Environment.Elapsed - commit.QueuedAt > database.Timeout / 6);
    }

    /// <summary>Returns whether the database has rejected a statement, or no statement could be built.</summary>
    private bool IsCausedByData(Exception error) =>
        error is OverflowException or ArgumentException
        || (error is StoreUnavailableException && database.IsRejection(error.InnerException));
}
