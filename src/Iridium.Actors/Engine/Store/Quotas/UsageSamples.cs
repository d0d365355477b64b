using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Failures;

namespace Iridium.Actors.Engine.Store;

/// <summary>Records how tenants' usage changes over time, and reads it in intervals.</summary>
/// <remarks>
/// Commits change only a tenant's totals. Once a minute, the sweep adds what the totals have gained since the last
/// sample to the row of that minute and to the row of its hour. A reader adds what has not been sampled yet to the
/// current interval, so the history always agrees with the totals.
/// </remarks>
internal sealed class UsageSamples(SqlDatabase database)
{
    /// <summary>Bounds the tenant rows that one sample locks, because commits update the same rows.</summary>
    private const int PageSize = 256;

    /// <summary>Keeps a usage history small by listing only the highest-ranked tenants.</summary>
    private const int MaxTenants = 20;

    /// <summary>Without a bound, a tenant could slow every sum of its usage by trying ever new names.</summary>
    internal const int MaxUsageRows = 10_000;

    private const int Hour = 60;

    private static readonly SqlText Gains =
        $"{Gain("calls")} AS calls, {Gain("fuel")} AS fuel, t.stored_bytes - t.sampled_stored_bytes AS stored_bytes";

    private static readonly SqlText IsVisible = $"t.deleted_by IS NULL AND t.is_provisional = FALSE";

    private static SqlText Changed(long after) =>
        $"""
            FROM iridium_tenant t WHERE t.id > {after} AND {IsVisible}
                AND ({Gain("calls")} <> 0 OR {Gain(
                "fuel"
            )} <> 0 OR t.stored_bytes - t.sampled_stored_bytes <> 0) ORDER BY t.id
            """;

    /// <summary>The end of the minute that is sampled next; null before the first sweep.</summary>
    private DateTimeOffset? _due;

    /// <summary>The id of the last tenant that has been sampled for that minute.</summary>
    private long _after;

    /// <summary>It is longer than a day, so that a reader who asks for the last day finds all of it.</summary>
    public static TimeSpan MinuteRetention => TimeSpan.FromHours(25);

    /// <summary>Reads the intervals from the one that contains <paramref name="since"/> to the current one.</summary>
    /// <param name="tenant">Null for all tenants.</param>
    public Task<UsageHistory> ReadAsync(string? tenant, DateTimeOffset since, TimeSpan interval, DateTimeOffset now) =>
        database.ReadAsync(SqlAccount.Of(tenant, NodeTask.Administration), async transaction =>
        {
            SqlText owned = $"{IsVisible} {SqlText.If(tenant is not null, $"AND t.name = {tenant}")}";
            int minutes = interval.Ticks % TimeSpan.TicksPerHour == 0 ? Hour : 1;
            long current = IndexOf(now, interval);
            SqlText query = $"""
                SELECT t.name AS tenant, ({Db.Ticks($"s.ends_at")} - 1) / {interval.Ticks} AS "index",
                    CAST(SUM(s.calls) AS BIGINT) AS calls, CAST(SUM(s.fuel) AS BIGINT) AS fuel,
                    CAST(SUM(s.stored_bytes) AS BIGINT) AS stored_bytes, 0 AS failures
                FROM iridium_tenant t JOIN iridium_usage_sample s ON s.tenant = t.id
                WHERE {owned} AND s.minutes = {minutes:literal} AND s.ends_at > {since} GROUP BY 1, 2
                UNION ALL SELECT t.name, ({Db.Ticks(
                    $"c.ends_at"
                )} - 1) / {interval.Ticks}, 0, 0, 0, CAST(SUM(c.times) AS BIGINT)
                FROM iridium_tenant t CROSS JOIN iridium_failure f CROSS JOIN iridium_failure_count c
                WHERE {owned} AND f.tenant = t.id AND NOT f.is_deleted AND c.tenant = t.id AND c.failure = f.number
                    AND c.ends_at > {since}
                GROUP BY 1, 2
                UNION ALL SELECT t.name, {current}, {Gains}, 0 FROM iridium_tenant t WHERE {owned}
                """;
            // A row for each tenant and interval would be too many.
            SqlText sums = $"""
                CAST(SUM(calls) AS BIGINT) AS calls, CAST(SUM(fuel) AS BIGINT) AS fuel,
                CAST(SUM(stored_bytes) AS BIGINT) AS stored_bytes, CAST(SUM(failures) AS BIGINT) AS failures FROM gains
                """;
            SqlText totals = $"""
                WITH gains AS ({query}) SELECT '' AS tenant, "index", {sums} GROUP BY "index"
                UNION ALL SELECT * FROM (SELECT tenant, 0, {sums} GROUP BY tenant
                    HAVING SUM(calls + fuel + failures) > 0
                    ORDER BY failures DESC, calls DESC, tenant LIMIT {MaxTenants:literal}) busiest
                """;
            List<Gained> rows = transaction.Add<Gained>(totals).Rows;
            SqlText stored = $"SELECT CAST(SUM(t.stored_bytes) AS BIGINT) FROM iridium_tenant t WHERE {owned}";
            long storedBytes = await transaction.FindAsync<long>(stored);
            List<Gained> gains = rows.FindAll(row => row.Tenant is "");
            var busiest = rows.Except(gains)
                .Select(row => new TenantActivity(row.Tenant, row.Calls, row.Fuel, row.Failures));
            return new UsageHistory
            {
                Intervals = [.. ToIntervals(gains, IndexOf(since, interval), current, interval, storedBytes).Reverse()],
                Tenants = [.. Rank(busiest)],
            };
        });

    /// <summary>Samples a page of the tenants whose usage has changed, if a minute has ended.</summary>
    /// <returns>Whether more work is waiting.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        DateTimeOffset endOfMinute = FailureTable.EndOfInterval(now, 1);
        _due ??= endOfMinute;
        if (_due == endOfMinute)
            return false;
        long after = _after;
        SqlText anyChange = $"SELECT t.id {Changed(after)} LIMIT 1";
        long[] sampled = [];
        bool isFull = await database
            .WriteIfAnyAsync(NodeTask.Housekeeping, "sweep", anyChange, async (transaction, _) =>
            {
                sampled = await SampleAsync(transaction, after, endOfMinute.AddMinutes(-1));
                return sampled.Length == PageSize;
            })
            .ConfigureAwait(false);
        _after = isFull ? sampled[^1] : 0;
        if (!isFull)
            _due = endOfMinute;
        return isFull;
    }

    public static IEnumerable<TenantActivity> Rank(IEnumerable<TenantActivity> tenants) =>
        tenants
            .OrderByDescending(tenant => tenant.Failures)
            .ThenByDescending(tenant => tenant.Calls)
            .ThenBy(tenant => tenant.Tenant, StringComparer.Ordinal);

    private static SqlText Gain(string column) =>
        $"""
            (SELECT CAST(COALESCE(SUM(u.{SqlText.Raw(column)}), 0) AS BIGINT) FROM iridium_usage u
                WHERE u.tenant = t.id)
            - t.sampled_{SqlText.Raw(column)}
            """;

    private static long IndexOf(DateTimeOffset time, TimeSpan interval) =>
        (time - DateTimeOffset.UnixEpoch).Ticks / interval.Ticks;

    /// <summary>Returns the intervals, latest first, so that each size follows from the one after it.</summary>
    private static IEnumerable<UsageInterval> ToIntervals(
        List<Gained> gains,
        long first,
        long current,
        TimeSpan interval,
        long storedBytes
    )
    {
        // Another node's clock can be ahead of the reader's.
        ILookup<long, Gained> byIndex = gains.ToLookup(gain => Math.Clamp(gain.Index, first, current));
        for (long index = current; index >= first; index--)
        {
            IEnumerable<Gained> parts = byIndex[index];
            yield return new UsageInterval
            {
                Start = DateTimeOffset.UnixEpoch.AddTicks(index * interval.Ticks),
                Calls = parts.Sum(part => part.Calls),
                Fuel = parts.Sum(part => part.Fuel),
                Failures = parts.Sum(part => part.Failures),
                StoredBytes = storedBytes,
            };
            storedBytes -= parts.Sum(part => part.StoredBytes);
        }
    }

    /// <returns>The ids of the tenants. One that is locked is left for the next minute.</returns>
    private static async ValueTask<long[]> SampleAsync(SqlTransaction transaction, long after, DateTimeOffset end)
    {
        List<(long Id, long Calls, long Fuel, long Bytes)> tenants = await transaction.QueryAsync(
            $"SELECT t.id, {Gains} {Changed(after)} LIMIT {PageSize} {Db.SkipLocked}",
            row => (row.Long("id"), row.Long("calls"), row.Long("fuel"), row.Long("stored_bytes"))
        );
        DateTimeOffset endOfHour = FailureTable.EndOfInterval(end.AddMinutes(-1), Hour);
        foreach ((long id, long calls, long fuel, long bytes) in tenants)
        {
            transaction.Add(
                $"""
                UPDATE iridium_tenant SET sampled_calls = sampled_calls + {calls}, sampled_fuel = sampled_fuel + {fuel},
                    sampled_stored_bytes = sampled_stored_bytes + {bytes} WHERE id = {id}
                """
            );
            transaction.Add(
                $"""
                INSERT INTO iridium_usage_sample (tenant, minutes, ends_at, calls, fuel, stored_bytes)
                VALUES ({id}, 1, {end}, {calls}, {fuel}, {bytes}), ({id}, {Hour:literal}, {endOfHour}, {calls}, {fuel},
                    {bytes})
                ON CONFLICT (tenant, minutes, ends_at) DO UPDATE SET
                    calls = iridium_usage_sample.calls + excluded.calls,
                    fuel = iridium_usage_sample.fuel + excluded.fuel,
                    stored_bytes = iridium_usage_sample.stored_bytes + excluded.stored_bytes
                """
            );
        }
        long[] ids = [.. tenants.Select(tenant => tenant.Id)];
        await MergeDeletedAsync(transaction, ids);
        Expire(transaction, 1, end - MinuteRetention);
        Expire(transaction, Hour, end - UsageHistory.Retention);
        return ids;
    }

    /// <summary>Moves the usage of deployments that do not exist to the rest, if a tenant has too many rows.</summary>
    /// <remarks>Those with the most fuel stay, or a tenant could hide one by trying cheap new names.</remarks>
    private static async ValueTask MergeDeletedAsync(SqlTransaction transaction, long[] tenants)
    {
        SqlText crowded =
            $"SELECT tenant FROM iridium_usage WHERE tenant IN {tenants} GROUP BY 1 HAVING COUNT(*) > {MaxUsageRows}";
        if (await transaction.FindAsync<long?>($"{crowded} ORDER BY {Db.Random} LIMIT 1") is { } id)
        {
            List<(long Programs, long Calls, long Fuel)> rows = await transaction.QueryAsync(
                $"""
                DELETE FROM iridium_usage WHERE tenant = {id} AND deployment IN (
                    SELECT deployment FROM iridium_usage WHERE tenant = {id} AND deployment <> ''
                        AND deployment NOT IN (SELECT name FROM iridium_deployment WHERE tenant = {id})
                    GROUP BY 1 ORDER BY SUM(fuel) DESC LIMIT {MaxUsageRows / 2} OFFSET {MaxUsageRows / 2})
                RETURNING programs, calls, fuel
                """,
                row => (row.Long("programs"), row.Long("calls"), row.Long("fuel"))
            );
            var rest = new DeploymentUsage("", rows.Sum(row => row.Calls), rows.Sum(row => row.Fuel));
            TenantTable.AddUsage(transaction, $"id = {id}", rows.Sum(row => row.Programs), rest);
        }
    }

    /// <summary>It can delete more rows than one sample adds, so expired rows cannot accumulate.</summary>
    private static void Expire(SqlTransaction transaction, int minutes, DateTimeOffset before) =>
        transaction.Add(
            Db.DeletePage("iridium_usage_sample", $"minutes = {minutes} AND ends_at < {before}", 4 * PageSize)
        );

    /// <summary>What a tenant's totals have gained in the interval with this index.</summary>
    private sealed record Gained(string Tenant, long Index, long Calls, long Fuel, long StoredBytes, long Failures);
}
