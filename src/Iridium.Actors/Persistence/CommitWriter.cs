using System.Diagnostics;
using Iridium.Actors.Persistence.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>Group commit: one transaction at a time holds the commits that arrived during the previous one.</summary>
internal sealed class CommitWriter(SqlDatabase database, StoreOptions options, ILogger logger)
{
    private const int MaxBatchCommits = 512;

    // A larger commit has a transaction of its own, so that it fails alone.
    private const long MaxBatchBytes = 4 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<PendingCommit> _queue = new();
    private TaskCompletionSource? _drained;
    private bool _isWriting;

    public Task<CommitOutcome> CommitAsync(ProgramCommit commit)
    {
        if (commit.Kind != CommitKind.Append && commit.State is null)
            throw new ArgumentException($"{commit.Kind} requires a state.", nameof(commit));

        // Compressing or hashing much data would hold up the caller.
        return
            commit.Snapshot?.Data.Length >= PackedEntry.MinCompressedBytes || commit.Entry?.Data.Length > MaxBatchBytes
            ? Task.Run(() => Enqueue(commit))
            : Enqueue(commit);
    }

    /// <summary>Completes when no commit is queued or being written.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
        {
            return _isWriting
                ? (_drained ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                : Task.CompletedTask;
        }
    }

    private Task<CommitOutcome> Enqueue(ProgramCommit commit)
    {
        var pending = new PendingCommit(commit);
        lock (_gate)
        {
            _queue.Enqueue(pending);
            if (_isWriting)
                return pending.Task;
            _isWriting = true;
        }
        _ = WriteQueueAsync();
        return pending.Task;
    }

    private async Task WriteQueueAsync()
    {
        while (TakeBatch() is { } batch)
            await WriteAsync(batch).ConfigureAwait(false);
    }

    private List<PendingCommit>? TakeBatch()
    {
        lock (_gate)
        {
            if (_queue.Count == 0)
            {
                _isWriting = false;
                _drained?.SetResult();
                _drained = null;
                return null;
            }
            List<PendingCommit> batch = [];
            HashSet<long> instances = [];
            long bytes = 0;

            // A second commit of a program must see all effects of its first, so it starts the next batch.
            while (
                batch.Count < MaxBatchCommits
                && _queue.TryPeek(out PendingCommit? next)
                && ((bytes += next.Bytes) <= MaxBatchBytes || batch.Count == 0)
                && instances.Add(next.Instance)
            )
            {
                batch.Add(_queue.Dequeue());
            }
            return batch;
        }
    }

    private async Task WriteAsync(List<PendingCommit> batch)
    {
        try
        {
            await database
                .WriteAsync("commit", transaction => new CommitBatch(transaction, options).WriteAsync(batch))
                .ConfigureAwait(false);
            foreach (PendingCommit commit in batch)
                commit.SetResult(commit.Outcome);
        }
        catch (StoreUnavailableException error) when (batch.Count > 1 && database.IsRejection(error.InnerException))
        {
            // Nothing was written. Bisecting finds the commits that the database rejects, and lets the others through.
            logger.LogDebug("Splitting a batch of {Count} commits: {Reason}", batch.Count, error.Message);
            await WriteAsync(batch[..(batch.Count / 2)]).ConfigureAwait(false);
            await WriteAsync(batch[(batch.Count / 2)..]).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            var failure =
                error as StoreUnavailableException
                ?? new StoreUnavailableException(
                    $"A write to the store {database.Location} failed: {error.Message}",
                    error
                );
            foreach (PendingCommit commit in batch)
                commit.SetException(failure);
            FailTimedOut(failure);
        }
    }

    /// <summary>
    /// Fails the commits that have waited long behind a failed batch, so that their timeouts do not add up.
    /// </summary>
    private void FailTimedOut(StoreUnavailableException failure)
    {
        lock (_gate)
        {
            while (
                _queue.TryPeek(out PendingCommit? next)
                && Stopwatch.GetElapsedTime(next.QueuedAt) > database.Timeout / 6
            )
            {
                _queue.Dequeue().SetException(failure);
            }
        }
    }
}
