using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Engine.Store;

/// <summary>Removes the oldest history of a tenant that has more than its budget.</summary>
/// <remarks>
/// The cutoff is found from the newest end, so two nodes that do this at once remove no more than one would.
/// </remarks>
internal sealed class HistoryBudget(SqlDatabase database, StorageScan scan)
{
    /// <summary>The programs that one transaction locks.</summary>
    private const int PageSize = 64;

    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    public async Task EnforceAsync(long budget)
    {
        if (await FindCutoffAsync(budget).ConfigureAwait(false) is not { } first)
            return;
        var cutoff = DateTimeOffset.FromUnixTimeMilliseconds(first);
        await new EventLog(database).PruneAsync(scan.Tenant, cutoff).ConfigureAwait(false);
        await foreach (List<StoredPortion> page in scan.ReadAsync(Millisecond, (first, first)).ConfigureAwait(false))
        {
            IEnumerable<long> programs = page.Where(one => one.Period < first)
                .Select(one => one.Instance)
                .OfType<long>();
            foreach (long[] some in programs.Distinct().Chunk(PageSize))
                await database
                    .DeleteAsync(NodeTask.Housekeeping, write => PruneAsync(write, some, cutoff))
                    .ConfigureAwait(false);
        }
        await new Deletions(database).PurgeTenantAsync(NodeTask.Housekeeping, scan.Tenant).ConfigureAwait(false);
    }

    private static async ValueTask<bool> PruneAsync(SqlTransaction transaction, long[] instances, DateTimeOffset cutoff)
    {
        List<LockedProgram> programs = await Deletions.LockAsync(transaction, instances);
        // An export or an import may be halfway through a suspended program.
        programs.RemoveAll(program => program.Record.Suspension is not null);
        List<long> ended = await transaction.QueryAsync<long>(
            $"""
            SELECT r.instance FROM iridium_program r {Db.ByKey} WHERE r.instance IN {instances} AND r.owner IS NULL
                AND r.ended_at < {cutoff} AND {StoreTable.Expand(StoreTable.Programs.History!.Value.Condition)}
            """
        );
        foreach (LockedProgram program in programs.Where(program => !ended.Contains(program.Instance)))
        {
            ResultTable.DeleteHandledBefore(transaction, program.Instance, cutoff);
            var kept = OutputTable.FindFirstSince(transaction, program.Instance, cutoff);
            await transaction.FlushAsync();
            OutputTable.DeleteUpTo(
                transaction,
                program.Instance,
                kept.Rows is [var next] ? next.Offset : long.MaxValue
            );
            if (program.Record.OpenFailures == 0)
                await HistoryRetention.DropBeforeAsync(transaction, program.Instance, cutoff);
        }
        Deletions.Delete(transaction, programs.FindAll(program => ended.Contains(program.Instance)));
        return true;
    }

    /// <returns>The first millisecond since 1970 whose history stays; null if all does.</returns>
    private async Task<long?> FindCutoffAsync(long budget)
    {
        // Without this margin, every further row would cost another scan.
        long margin = budget / 8;
        const long Minute = TimeSpan.MillisecondsPerMinute;
        var minutes = scan.ReadAsync(TimeSpan.FromMinutes(1));
        if (await FindOverflowAsync(minutes, budget - margin).ConfigureAwait(false) is not var (minute, bytes))
            return null;
        long end = (minute + 1) * Minute;
        if (bytes <= margin)
            return end;

        // A burst can put all history into one minute, and its newest part must stay.
        var milliseconds = scan.ReadAsync(Millisecond, (end - Minute, end - 1));
        return (await FindOverflowAsync(milliseconds, budget - margin).ConfigureAwait(false))?.Period + 1;
    }

    /// <summary>Returns the latest period that does not fit together with those after it; null if all fit.</summary>
    private static async Task<(long Period, long Bytes)?> FindOverflowAsync(
        IAsyncEnumerable<List<StoredPortion>> pages,
        long room
    )
    {
        Dictionary<long, long> periods = [];
        await foreach (List<StoredPortion> page in pages.ConfigureAwait(false))
        {
            foreach (StoredPortion portion in page)
            {
                if (portion.Period is { } period)
                    periods[period] = periods.GetValueOrDefault(period) + portion.Bytes;
            }
        }
        foreach ((long period, long bytes) in periods.OrderByDescending(one => one.Key))
        {
            room -= bytes;
            if (room < 0)
                return (period, bytes);
        }
        return null;
    }
}
