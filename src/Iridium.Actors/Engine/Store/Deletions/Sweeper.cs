using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Housekeeping in short transactions. Each step finds its work through an index, and writes only if there is any.
/// </summary>
internal sealed class Sweeper(ProgramStore store, StoreOptions options)
{
    /// <summary>Keeps each transaction short, so that housekeeping does not hold up commits.</summary>
    private const int PageSize = 256;

    /// <summary>A step that is behind repeats this often, and then lets the others have their turn.</summary>
    private const int MaxPagesPerTurn = 16;

    /// <summary>
    /// How long history that calls may need is left alone at least. If a pass over the waiting programs took longer,
    /// the first would be due again, and the sweep would never pause.
    /// </summary>
    private static readonly TimeSpan MinPostponement = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<string> _changedTenants = [];

    /// <param name="Query">It must find a row whenever the step has work, or an idle node never does that work.</param>
    /// <param name="Run">Does a page of the work, and returns whether there may be more.</param>
    private sealed record Step(SqlText Query, Func<Task<bool>> Run);

    /// <summary>Returns a query for each kind of row that a sweep would change.</summary>
    public IEnumerable<SqlText> Queries(DateTimeOffset now, DateTimeOffset storeNow) =>
        StepsAt(now, storeNow).Select(step => step.Query);

    /// <summary>
    /// Does a bounded amount of housekeeping: purges deleted programs' data and expired results; deletes programs that
    /// ended <see cref="StoreOptions.EndedRetention"/> ago and have neither owner nor timers; applies the age limit to
    /// history and output; removes unused versions, old jobs and unreferenced blobs; and returns free space to the file
    /// system.
    /// </summary>
    /// <returns>Whether more work is waiting.</returns>
    /// <param name="storeNow">
    /// The database's time, if the programs have another. It dates the holds on blobs, so after a jump of a test's
    /// clock a deploy would otherwise lose the image that it has just stored.
    /// </param>
    /// <param name="hasRows">False if a poll has just found nothing with any of the <see cref="Queries"/>.</param>
    public async Task<bool> SweepAsync(DateTimeOffset now, DateTimeOffset? storeNow = null, bool hasRows = true)
    {
        bool hasMore = false;
        Step[] ofRows = hasRows ? StepsAt(now, storeNow ?? now) : [];
        Func<Task<bool>>[] steps =
        [
            .. ofRows.Select(step => step.Run),
            () => store.Usage.SweepAsync(now),
            () => store.Stalls.SweepIfDueAsync(now),
            // Moving pages takes longer than deleting their rows, so it waits until the backlog is gone.
            async () => !hasMore && await store.Database.ReclaimSpaceAsync().ConfigureAwait(false),
        ];
        ExceptionDispatchInfo? failure = null;
        foreach (Func<Task<bool>> step in steps)
        {
            try
            {
                hasMore |= await TakeTurnAsync(step).ConfigureAwait(false);
            }
            catch (Exception error)
            {
                // One damaged row can fail its step every time, and the other steps must still get their turn.
                failure ??= ExceptionDispatchInfo.Capture(error);
            }
        }
        while (_changedTenants.TryDequeue(out string? tenant))
            store.Database.Storage[tenant].NoteChange();
        failure?.Throw();
        return hasMore;
    }

    private Step[] StepsAt(DateTimeOffset now, DateTimeOffset storeNow)
    {
        // A program's idempotency keys are deleted with it, and a client's retry would then run in a new instance.
        TimeSpan endedRetention =
            options.EndedRetention > options.ResultRetention ? options.EndedRetention : options.ResultRetention;
        TimeSpan nameRetention = endedRetention > DeletionLog.MinRetention ? endedRetention : DeletionLog.MinRetention;
        DateTimeOffset ended = HistoryRetention.Cutoff(now, endedRetention);
        DateTimeOffset names = HistoryRetention.Cutoff(now, nameRetention);
        DateTimeOffset jobs = HistoryRetention.Cutoff(now, options.EndedRetention);
        var versions = new VersionPruning(store.Database, now, options.HistoryRetention);
        return
        [
            new(ClockCorrection.Sweepable, () => store.ClockCorrection.SweepAsync(now, store.Schedules)),
            new(Closure.Stored(), () => store.Deletions.ContinueClosureAsync(NodeTask.Housekeeping)),
            new(Ended(ended), () => DeleteEndedAsync(ended)),
            new(ImportTable.Sweepable(), new ImportTable(store.Database).SweepAsync),
            new(MessageTable.Sweepable, store.Messages.SweepAsync),
            new(PauseTable.Unparking, store.Pauses.ContinueUnparkingAsync),
            new(PauseTable.Sweepable(now), () => store.Pauses.SweepAsync(now)),
            new(FirstUpTo("iridium_tombstone", "instance", long.MaxValue), store.Deletions.PurgeAnyPageAsync),
            new(DeletionLog.Sweepable(names), () => DeletionLog.SweepAsync(store.Database, names)),
            new(FirstUpTo("iridium_call", "expires_at", now), () => store.Results.SweepAsync(now)),
            new(FirstUpTo("iridium_event", "expires_at", now), () => store.Events.SweepAsync(now)),
            .. from table in StoreTable.All
            where table.ExpiresAt is not null
            select new Step(FirstUpTo(table.Name, table.ExpiresAt!, now, table.MayExpire), () =>
                DeleteExpiredAsync(table, now)
            ),
            new(FirstUpTo("iridium_program", "oldest_at", AgeLimit(now)), () => PruneByAgeAsync(now)),
            new(FirstUpTo("iridium_deployment", "check_at", now), versions.SweepAsync),
            new(JobTable.Sweepable(jobs, PageSize), () => store.Jobs.SweepAsync(jobs, PageSize)),
            new(store.Health.Sweepable(now), () => store.Health.SweepAsync(now)),
            new(EventFanout.Sweepable, () => store.Events.Fanout.SweepAsync(now)),
            new(FailureTable.Sweepable(now), () => store.Failures.SweepAsync(now)),
            new(BlobTable.Sweepable(storeNow), () => store.Blobs.SweepAsync(storeNow)),
        ];
    }

    private static SqlText FirstUpTo(string table, string column, SqlValue last, string condition = "TRUE") =>
        $"""
            SELECT 1 FROM {SqlText.Raw(table)} WHERE {SqlText.Raw(column)} <= {last} AND {SqlText.Raw(condition)}
            ORDER BY {SqlText.Raw(column)} LIMIT 1
            """;

    private static async Task<bool> TakeTurnAsync(Func<Task<bool>> step)
    {
        for (int page = 0; page < MaxPagesPerTurn; page++)
        {
            if (!await step().ConfigureAwait(false))
                return false;
        }
        return true;
    }

    private void NoteChanges(List<LockedProgram> programs) =>
        programs.ForEach(program => _changedTenants.Enqueue(program.Record.Id.Tenant));

    private Task<bool> DeleteExpiredAsync(StoreTable table, DateTimeOffset now)
    {
        SqlText isDue = $"{SqlText.Raw(table.ExpiresAt!)} <= {now} AND {SqlText.Raw(table.MayExpire)}";
        SqlText any = FirstUpTo(table.Name, table.ExpiresAt!, now, table.MayExpire);
        return store.Database.WriteIfAnyAsync(NodeTask.Housekeeping, "delete", any, async (transaction, _) =>
        {
            transaction.AllowReserve();
            // The lock is needed, because a row can get a later time while the deletion runs.
            return await transaction.DeletePageAsync(table.Name, $"{isDue} {Db.SkipLocked}");
        });
    }

    private static SqlText Ended(DateTimeOffset cutoff) =>
        $"""
            SELECT instance FROM iridium_program p {Db.Index("iridium_program_ended")}
            WHERE ended_at <= {cutoff} AND owner IS NULL AND wake_at IS NULL AND {PauseTable.OfProgram} IS NULL
                AND NOT {RunRepairs.HasFailed($"p.instance")} AND {SqlText.Raw(StoreTable.HasNoQueuedCall("p."))}
            ORDER BY ended_at LIMIT {PageSize}
            """;

    private Task<bool> DeleteEndedAsync(DateTimeOffset cutoff)
    {
        return store.Database.WriteIfAnyAsync(
            NodeTask.Housekeeping,
            "sweep",
            Ended(cutoff),
            async (transaction, page) =>
            {
                List<LockedProgram> programs = await Deletions.LockAsync(transaction, page);
                programs.RemoveAll(program => !HasExpired(program.Record));
                List<LockedProgram> first = await Deletions.TakePageAsync(transaction, programs);
                Deletions.Delete(transaction, first);
                NoteChanges(first);
                return page.Length == PageSize || first.Count < programs.Count;
            }
        );

        bool HasExpired(ProgramRecord row) =>
            row is { OpenFailures: 0, State: { Owner: null, WakeAt: null } } && row.State.EndedAt <= cutoff;
    }

    /// <summary>
    /// Returns whether a retry may need history that no snapshot has pinned yet. The row of a program that is active,
    /// or is about to be, does not show whether a call waits.
    /// </summary>
    private static bool MayBeRetried(ProgramRecord program, DateTimeOffset now, DateTimeOffset cutoff) =>
        program is { Origin.Kind: ProgramKind.Service, State: { Status.IsFinal: false } state }
        && (
            state.WaitsAt is not null
            || state.Owner is not null
            || state.Status == ProgramStatus.Stalled
            || state.WakeAt <= now
            || state.LastFailure?.Time > cutoff
        );

    /// <summary>A pruning that is unfinished is dated 1970, and is due even if history is kept for ever.</summary>
    private DateTimeOffset AgeLimit(DateTimeOffset now) =>
        new[] { HistoryRetention.Cutoff(now, options.HistoryRetention), DateTimeOffset.UnixEpoch.AddSeconds(1) }.Max();

    private Task<bool> PruneByAgeAsync(DateTimeOffset now)
    {
        const int Programs = PageSize / 8;
        DateTimeOffset cutoff = AgeLimit(now);
        DateTimeOffset postponed = options.HistoryRetention < MinPostponement ? cutoff + MinPostponement : now;
        SqlText aged =
            $"SELECT instance FROM iridium_program WHERE oldest_at < {cutoff} ORDER BY oldest_at LIMIT {Programs}";
        return store.Database.WriteIfAnyAsync(NodeTask.Housekeeping, "sweep", aged, async (transaction, page) =>
        {
            List<LockedProgram> programs = await CatalogTable.LockAsync(transaction, page);
            NoteChanges(programs);
            var histories = programs.ConvertAll(program =>
                HistoryRetention.FindBounds(transaction, program.Instance, options.MaxHistoryBytes, cutoff)
            );
            var outputs = programs.ConvertAll(program =>
                OutputTable.FindFirstSince(transaction, program.Instance, cutoff)
            );
            var marks = programs.ConvertAll(program => HistoryRetention.FindMarked(transaction, program.Instance));
            await transaction.FlushAsync();
            foreach (var ((program, history, output), mark) in programs.Zip(histories, outputs).Zip(marks))
            {
                long instance = program.Instance;
                (long Offset, DateTimeOffset Timestamp)? kept = output.Rows is [var first] ? first : null;
                OutputTable.DeleteUpTo(transaction, instance, kept?.Offset ?? long.MaxValue);
                // Only a program's own snapshots know how much history its waiting calls need. The sweep looks again
                // after another period, because a call can end without a snapshot.
                bool mayWait = MayBeRetried(program.Record, now, cutoff);
                DateTimeOffset? oldestAt = kept?.Timestamp ?? (mayWait ? postponed : null);
                transaction.Add($"UPDATE iridium_program SET oldest_at = {oldestAt} WHERE instance = {instance}");
                if (mark.Rows is [long end])
                    HistoryRetention.DeleteMarked(transaction, instance, end);
                else if (!mayWait)
                    HistoryRetention.Prune(transaction, instance, history.Rows);
                await transaction.FlushAsync();
                if (mark.Count > 0 || transaction.Size!.HasChangedPage)
                {
                    // The program may have more, so the next page begins with it.
                    transaction.Add(HistoryRetention.Unfinished(instance));
                    return true;
                }
            }
            return page.Length == Programs;
        });
    }
}
