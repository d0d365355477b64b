using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Engine.Store;

/// <summary>Removes the oldest history of a tenant that has more than its budget.</summary>
/// <remarks>
/// The asks of hooks go first, down to a quarter of the budget.
/// Journals and output follow, because only a run's row says what has become of its work. The log of events and runs
/// is cut beyond three quarters of the budget, so that the latest runs can still be debugged.
/// A cutoff is found from the newest end, so two nodes that do this at once remove no more than one would.
/// </remarks>
internal sealed class HistoryBudget(SqlDatabase database, StorageScan scan)
{
    /// <summary>The programs that one transaction locks.</summary>
    private const int PageSize = 64;

    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    public async Task EnforceAsync(long budget)
    {
        await new EventLog(database).PruneAsksAsync(scan.Tenant, budget / 4).ConfigureAwait(false);
        // Without this margin, every further row would cost another scan.
        long margin = budget / 8;
        List<Portion> minutes = await SumAsync(scan.ReadAsync(TimeSpan.FromMinutes(1))).ConfigureAwait(false);
        long log = Math.Min(minutes.Where(one => one.IsLog).Sum(one => one.Bytes), budget / 4 * 3);
        long? ofLog = await FindCutoffAsync(minutes, isLog: true, log, margin).ConfigureAwait(false);
        long? ofRest = await FindCutoffAsync(minutes, isLog: false, budget - margin - log, margin)
            .ConfigureAwait(false);
        if (ofLog is { } kept)
            await new EventLog(database)
                .PruneAsync(scan.Tenant, DateTimeOffset.FromUnixTimeMilliseconds(kept))
                .ConfigureAwait(false);
        if (new[] { ofLog, ofRest }.Max() is not { } first)
            return;
        var cutoff = DateTimeOffset.FromUnixTimeMilliseconds(first);
        await new PackedInstanceTable(database).DeleteBeforeAsync(scan.Tenant, cutoff).ConfigureAwait(false);
        await foreach (List<StoredPortion> page in scan.ReadAsync(Millisecond, (first, first)).ConfigureAwait(false))
        {
            IEnumerable<long> programs = page.Where(one => one.Period < first)
                .Select(one => one.Instance)
                .OfType<long>();
            foreach (long[] some in programs.Distinct().Chunk(PageSize))
            {
                while (
                    await database
                        .DeleteAsync(scan.Account, write => PruneAsync(write, some, cutoff))
                        .ConfigureAwait(false)
                )
                    continue;
            }
        }
        await new Deletions(database).PurgeTenantAsync(scan.Account, scan.Tenant).ConfigureAwait(false);
    }

    /// <returns>Whether it has stopped after a page.</returns>
    private static async ValueTask<bool> PruneAsync(SqlTransaction transaction, long[] instances, DateTimeOffset cutoff)
    {
        List<LockedProgram> programs = await Deletions.LockAsync(transaction, instances);
        // An export or an import may be halfway through a suspended program. A closure needs its runs to stay.
        programs.RemoveAll(program => program.Record.Suspension is not null || program.HasClosure);
        List<long> ended = await transaction.QueryAsync<long>(
            $"""
            SELECT r.instance FROM iridium_program r {Db.ByKey} WHERE r.instance IN {instances} AND r.owner IS NULL
                AND r.ended_at < {cutoff} AND {StoreTable.Expand(StoreTable.Programs.History!.Value.Condition)}
            """
        );
        foreach (LockedProgram program in programs.Where(program => !ended.Contains(program.Instance)))
        {
            if (await ResultTable.DeleteHandledAsync(transaction, program.Instance, cutoff))
                return true;
            var kept = OutputTable.FindFirstSince(transaction, program.Instance, cutoff);
            await transaction.FlushAsync();
            OutputTable.DeleteUpTo(
                transaction,
                program.Instance,
                kept.Rows is [var next] ? next.Offset : long.MaxValue
            );
            if (program.Record.OpenFailures == 0)
                await HistoryRetention.DropBeforeAsync(transaction, program.Instance, cutoff);
            await transaction.FlushAsync();
            if (transaction.Size!.HasChangedPage)
                return true;
        }
        programs.RemoveAll(program => !ended.Contains(program.Instance));
        // Runs are part of the log. But an erasure would not find those of a child, or of an event's own instance.
        foreach (LockedProgram one in programs)
        {
            if (one.Record is { Parent: null, Id.Name: var name } && !EventNames.IsOwnName(name))
                await transaction.ExecuteAsync(RunTable.DetachPage(one.Tenant, [one.Instance], name));
            if (transaction.Size!.HasChangedPage)
                return true;
        }
        List<LockedProgram> first = await Deletions.TakePageAsync(transaction, programs);
        Deletions.Delete(transaction, first);
        return first.Count < programs.Count;
    }

    /// <returns>The first millisecond since 1970 whose history of one kind stays; null if all does.</returns>
    private async Task<long?> FindCutoffAsync(List<Portion> minutes, bool isLog, long room, long margin)
    {
        const long Minute = TimeSpan.MillisecondsPerMinute;
        if (FindOverflow(minutes) is not { } minute)
            return null;
        long end = (minute.Period + 1) * Minute;
        if (minute.Bytes <= margin)
            return end;

        // A burst can put all history into one minute, and its newest part must stay.
        var milliseconds = scan.ReadAsync(Millisecond, (end - Minute, end - 1));
        return FindOverflow(await SumAsync(milliseconds).ConfigureAwait(false))?.Period + 1;

        // The latest period that does not fit together with those after it.
        Portion? FindOverflow(List<Portion> periods)
        {
            long left = room;
            return periods.Find(one => one.IsLog == isLog && (left -= one.Bytes) < 0);
        }
    }

    /// <returns>The latest period first.</returns>
    private static ValueTask<List<Portion>> SumAsync(IAsyncEnumerable<List<StoredPortion>> pages) =>
        pages
            .SelectMany(page => page.Where(portion => portion.Period is not null))
            .AggregateBy(one => (one.Period, IsLog: one.Kind == StorageKind.Log), 0L, (sum, one) => sum + one.Bytes)
            .Select(sum => new Portion(sum.Key.Period!.Value, sum.Key.IsLog, sum.Value))
            .OrderByDescending(portion => portion.Period)
            .ToListAsync();

    private sealed record Portion(long Period, bool IsLog, long Bytes);
}
