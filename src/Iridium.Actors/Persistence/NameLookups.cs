using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>What the store has under a program's name.</summary>
/// <param name="Program">Null if the name is free.</param>
internal readonly record struct NameLookup(ProgramRecord? Program, NameDeletions Deletions);

/// <summary>
/// Looks up the names of programs that are about to be activated. Lookups that arrive while every lane is busy share
/// the next transaction, so that a burst of creations does not cost one each (benchmark `instances`). It is
/// thread-safe.
/// </summary>
/// <remarks>A lookup never joins a transaction that has begun, so it sees every commit that preceded it.</remarks>
internal sealed class NameLookups(SqlDatabase database)
{
    private const int MaxBatch = 256;

    private readonly Lock _gate = new();
    private readonly Queue<Pending> _waiting = [];
    private int _busyLanes;

    /// <summary>
    /// Reads from one snapshot which program has a name, even if its import has not been published, and which deletions
    /// a new one would come after.
    /// </summary>
    public Task<NameLookup> FindAsync(ProgramId id)
    {
        var pending = new Pending(id);
        lock (_gate)
        {
            _waiting.Enqueue(pending);
            if (_busyLanes == database.Lanes)
                return pending.Task;
            _busyLanes++;
        }
        _ = RunLaneAsync();
        return pending.Task;
    }

    private async Task RunLaneAsync()
    {
        while (TakeBatchOrFreeLane() is { } batch)
            await ReadAsync(batch).ConfigureAwait(false);
    }

    private Pending[]? TakeBatchOrFreeLane()
    {
        lock (_gate)
        {
            if (_waiting.Count > 0)
                return [.. Enumerable.Range(0, Math.Min(_waiting.Count, MaxBatch)).Select(_ => _waiting.Dequeue())];
            _busyLanes--;
            return null;
        }
    }

    private async Task ReadAsync(Pending[] batch)
    {
        try
        {
            var queries = await database
                .ReadAsync(
                    transaction =>
                        ValueTask.FromResult(
                            Array.ConvertAll(batch, one =>
                                (CatalogTable.Find(transaction, one.Id), DeletionLog.Find(transaction, one.Id))
                            )
                        ),
                    subject: batch
                )
                .ConfigureAwait(false);
            foreach ((Pending pending, var (programs, deletions)) in batch.Zip(queries))
            {
                database.LatestDeletion.Raise(deletions.Rows[0].Latest);
                pending.SetResult(new NameLookup(programs.Rows.FirstOrDefault(), deletions.Rows[0].OfName));
            }
        }
        catch (Exception error) when (batch.Length > 1 && !IsOutage(error))
        {
            // One damaged row must not keep the other programs from being activated.
            foreach (Pending pending in batch)
                await ReadAsync([pending]).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            foreach (Pending pending in batch)
                pending.SetException(error);
        }
    }

    private bool IsOutage(Exception error) =>
        error is StoreUnavailableException && !database.IsRejection(error.InnerException);

    public sealed class Pending(ProgramId id)
        : TaskCompletionSource<NameLookup>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public ProgramId Id => id;
    }
}
