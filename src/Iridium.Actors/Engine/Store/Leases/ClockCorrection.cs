using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Schedules;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

/// <summary>Brings back the times that work waits for, after the database's clock has been set back.</summary>
/// <remarks>
/// After one start with a clock that was 30 days ahead, that work would otherwise wait for a month. The store remembers
/// how far its clock has come, and forgets that last, so another node repeats a correction that is interrupted. Times
/// that only date a row, or say when it is removed, stay as they are.
/// </remarks>
internal sealed class ClockCorrection(SqlDatabase database, ILogger logger)
{
    /// <summary>How often the time is noted, and how far the clock may go back without a correction.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(10);

    /// <summary>Finds by how many ticks the clock has been set back, if it has.</summary>
    public static readonly SqlText Sweepable = $"""
        SELECT {Db.Ticks($"clock_at")} - {Db.Ticks(Db.Now)} AS step FROM iridium_store
        WHERE clock_at > {Db.NowPlus(Tolerance)}
        """;

    private const int PageSize = 256;

    /// <summary>Notes the time. It waits for no lock, because the renewal of a lease calls it.</summary>
    public static void Note(SqlTransaction transaction)
    {
        SqlText isOld = $"clock_at IS NULL OR clock_at < {Db.NowPlus(-Tolerance)}";
        SqlText store = $"FROM iridium_store WHERE {isOld} {Db.SkipLocked}";
        transaction.Add($"UPDATE iridium_store SET clock_at = {Db.Now} WHERE {Db.Rows(store)}");
    }

    /// <param name="now">The time on the programs' clock.</param>
    /// <returns>False, because it leaves no work.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now, ScheduleTable schedules)
    {
        if (await database.FindAsync<long?>(NodeTask.Housekeeping, Sweepable).ConfigureAwait(false) is not { } ticks)
            return false;
        await schedules.AlignAllAsync(now).ConfigureAwait(false);
        await WakeProgramsAsync(now, now.AddTicks(ticks) + Tolerance).ConfigureAwait(false);
        await ResetAsync("iridium_inbox", "due_at", $"(SELECT {Db.NowPlus(InboxPolicy.UnlessWoken)})", Db.Now)
            .ConfigureAwait(false);
        await ResetAsync("iridium_pause", "renewed_at", Db.Now, Db.Now).ConfigureAwait(false);
        await ResetAsync("iridium_node", "registered_at", Db.Now, Db.Now).ConfigureAwait(false);
        await ResetAsync("iridium_tenant", "nearly_full_at", $"{now}", $"NULL").ConfigureAwait(false);
        await ResetAsync("iridium_deployment", "recipe_retry_at", $"{now}", $"{now}").ConfigureAwait(false);
        await ResetAsync("iridium_deployment", "waits_since", $"{now}", $"{now}").ConfigureAwait(false);
        await database
            .ExecuteAsync(NodeTask.Housekeeping, "sweep", $"UPDATE iridium_store SET clock_at = {Db.Now}")
            .ConfigureAwait(false);
        logger.ClockWentBack(TimeSpan.FromSeconds(ticks / TimeSpan.TicksPerSecond));
        return false;
    }

    /// <summary>Makes the programs due that have run, or were made due, while the clock was ahead.</summary>
    /// <remarks>Each then sees the step, and its timers keep their remaining lengths.</remarks>
    /// <param name="reached">How far the clock had come.</param>
    private async Task WakeProgramsAsync(DateTimeOffset now, DateTimeOffset reached)
    {
        SqlText query = $"""
            SELECT instance FROM iridium_program p WHERE wake_at > {now} AND (wake_at <= {reached}
                OR reserved_until IS NOT NULL OR {now} < (SELECT j.written_at FROM iridium_journal j
                    WHERE j.tenant = p.tenant AND j.instance = p.instance ORDER BY j.sequence DESC LIMIT 1))
            """;
        for (long[] page = [long.MinValue]; page is [.., var last]; )
        {
            SqlText next = $"{query} AND instance > {last} ORDER BY instance LIMIT {PageSize}";
            page = [.. await database.QueryAsync<long>(NodeTask.Housekeeping, next).ConfigureAwait(false)];
            SqlText programs = $"FROM iridium_program WHERE instance IN {page} AND wake_at > {now} {Db.SkipLocked}";
            SqlText wake =
                $"UPDATE iridium_program SET wake_at = {now}, reserved_until = NULL WHERE {Db.Rows(programs)}";
            await database.ExecuteAsync(NodeTask.Housekeeping, "sweep", wake).ConfigureAwait(false);
        }
    }

    /// <summary>Gives a column a value wherever it is later than a time.</summary>
    private Task ResetAsync(string table, string column, SqlText latest, SqlText value)
    {
        (SqlText rows, SqlText time) = (SqlText.Raw(table), SqlText.Raw(column));
        SqlText page = Db.Page(table, table, $"FROM {rows} WHERE {time} > {latest} {Db.Lock}", PageSize);
        return database.ChangeAllAsync(NodeTask.Housekeeping, $"UPDATE {rows} SET {time} = {value} WHERE {page}");
    }
}
