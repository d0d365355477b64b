using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Failures;

/// <summary>Reads the groups of failures, and removes them. <see cref="FailureInbox"/> fills them.</summary>
/// <remarks>A deleted group is invisible, and waits for its rows to be purged.</remarks>
internal sealed class FailureTable(SqlDatabase database)
{
    /// <summary>Bounds how long a purge of failures holds a tenant's lock.</summary>
    private const int PageSize = 256;

    private const int Hour = 60;

    /// <summary>The group gives up its id, which a successor may need.</summary>
    private static readonly SqlText Hide =
        $"UPDATE iridium_failure SET is_deleted = TRUE, id = NULL, health = 'closed'";

    /// <summary>Bounds the stored counts, and lets a group that no longer occurs make room for a new one.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    /// <summary>Older counts are merged into hours, which trades detail for fewer rows.</summary>
    private static readonly TimeSpan MinuteRetention = TimeSpan.FromDays(1);

    public static DateTimeOffset EndOfInterval(DateTimeOffset time, int minutes)
    {
        long length = minutes * TimeSpan.TicksPerMinute;
        return new DateTimeOffset(time.UtcTicks - time.UtcTicks % length + length, TimeSpan.Zero);
    }

    /// <summary>Adds failures to an interval of a group. The transaction must hold the tenant's lock.</summary>
    public static void Count(
        SqlTransaction transaction,
        long tenant,
        string group,
        DateTimeOffset end,
        int minutes,
        int version,
        long times
    ) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_failure_count (tenant, failure, ends_at, minutes, version, times)
            SELECT tenant, number, {end}, {minutes}, {version}, {times} FROM iridium_failure
            WHERE tenant = {tenant} AND id = {group}
            ON CONFLICT (tenant, failure, ends_at, minutes, version)
                DO UPDATE SET times = iridium_failure_count.times + excluded.times
            """
        );

    public Task<List<FailureGroup>> ListAsync(string tenant, FailureQuery query)
    {
        SqlText ofDeployment = SqlText.If(query.Deployment is [_, ..], $"AND f.deployment = {query.Deployment}");
        SqlText condition = $"f.last_at >= {query.Since ?? DateTimeOffset.UnixEpoch} {ofDeployment}";
        return ReadAsync(tenant, query.Since, condition);
    }

    public async Task<FailureGroup?> FindAsync(string tenant, string id, DateTimeOffset? since)
    {
        if (await ReadAsync(tenant, since, $"f.id = {id}").ConfigureAwait(false) is not [var group])
            return null;
        SqlText counts = $"""
            SELECT ends_at, minutes, CAST(SUM(times) AS BIGINT) AS times FROM iridium_failure_count
            WHERE tenant = {TenantTable.IdOf(tenant)} AND failure = {group.Number}
                AND ends_at > {since ?? DateTimeOffset.UnixEpoch} GROUP BY ends_at, minutes ORDER BY ends_at
            """;
        return group with { Counts = [.. await database.QueryAsync(tenant, counts, Read).ConfigureAwait(false)] };

        static FailureCount Read(SqlRow row) =>
            new(row.Time("ends_at").AddMinutes(-row.Int("minutes")), row.Time("ends_at"), row.Long("times"));
    }

    /// <summary>
    /// Removes the names and messages of programs that are being deleted. Their failures still count.
    /// </summary>
    public static void Forget(SqlTransaction transaction, long tenant, long[] instances)
    {
        TenantTable.Lock(transaction, tenant);
        transaction.Add(
            $"""
            UPDATE iridium_failure SET program = '', message = {string.Empty:encoded}
            WHERE tenant = {tenant} AND program IN (SELECT name FROM iridium_program WHERE instance IN {instances})
            """
        );
        transaction.Add(
            $"""
            UPDATE iridium_occurrence SET message = {string.Empty:encoded}
            WHERE tenant = {tenant} AND instance IN {instances}
            """
        );
    }

    /// <summary>The transaction must hold the tenant's lock.</summary>
    public static void HideDeployment(SqlTransaction transaction, long tenant, string deployment) =>
        transaction.Add($"{Hide} WHERE tenant = {tenant} AND deployment = {deployment} AND NOT is_deleted");

    public static void HideTenant(SqlTransaction transaction, long tenant) =>
        transaction.Add($"{Hide} WHERE tenant = {tenant} AND NOT is_deleted");

    /// <summary>Deletes a page of a tenant's hidden groups, and of the failures of its deleted deployments.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async ValueTask<bool> PurgeAsync(SqlTransaction transaction, long tenant)
    {
        TenantTable.Lock(transaction, tenant);
        SqlText isOfDeletedOrigin = $"""
            tenant = {tenant} AND NOT EXISTS (
                SELECT 1 FROM iridium_origin o WHERE o.id = iridium_occurrence.origin AND o.deleted_by IS NULL)
            """;
        SqlText isHidden = $"failure IN (SELECT number FROM iridium_failure WHERE tenant = {tenant} AND is_deleted)";
        SqlStatement occurrences = transaction.Add(Db.DeletePage("iridium_occurrence", isOfDeletedOrigin, PageSize));
        SqlStatement counts = transaction.Add(
            Db.DeletePage("iridium_failure_count", $"tenant = {tenant} AND {isHidden}", PageSize)
        );
        transaction.Add(
            $"""
            DELETE FROM iridium_failure WHERE tenant = {tenant} AND is_deleted
                AND NOT EXISTS (SELECT 1 FROM iridium_failure_count c WHERE c.tenant = {tenant}
                    AND c.failure = iridium_failure.number)
            """
        );
        await transaction.FlushAsync();
        return occurrences.Changes == PageSize || counts.Changes == PageSize;
    }

    /// <summary>Merges old minutes into hours, and removes the hours and the groups that have expired.</summary>
    /// <returns>Whether more work is waiting.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        DateTimeOffset expiry = now - Retention;

        IReadOnlyList<long> tenants = await database
            .QueryAsync<long>(NodeTask.Housekeeping, Sweepable(now))
            .ConfigureAwait(false);
        foreach (long tenant in tenants)
        {
            await database
                .WriteAsync(NodeTask.Housekeeping, "sweep", async transaction =>
                {
                    TenantTable.Lock(transaction, tenant);
                    await MergeMinutesAsync(transaction, tenant, now - MinuteRetention);
                    await ExpireAsync(transaction, tenant, expiry);
                    return await PurgeAsync(transaction, tenant);
                })
                .ConfigureAwait(false);
        }
        return tenants.Count > 0;
    }

    /// <summary>Returns the query by which the sweep finds its work.</summary>
    public static SqlText Sweepable(DateTimeOffset now)
    {
        DateTimeOffset expiry = now - Retention;
        SqlText counts = $"SELECT tenant FROM iridium_failure_count";
        return $"""
            SELECT * FROM ({counts} WHERE minutes = 1 AND ends_at < {now - MinuteRetention} LIMIT 1) minutes
            UNION SELECT * FROM ({counts} WHERE minutes = {Hour:literal} AND ends_at < {expiry} LIMIT 1) hours
            UNION SELECT * FROM (SELECT tenant FROM iridium_failure WHERE {HasExpired(expiry)} LIMIT 1) expired
            """;
    }

    /// <summary>A group stays while it has an open failure, or its deployment would never recover.</summary>
    private static SqlText HasExpired(DateTimeOffset before) => $"health = 'closed' AND last_at < {before}";

    private static async ValueTask MergeMinutesAsync(SqlTransaction transaction, long tenant, DateTimeOffset before)
    {
        List<(string Group, DateTimeOffset End, int Version, long Times)> minutes = await transaction.QueryAsync(
            $"""
            {DeleteCounts(tenant, minutes: 1, before)}
            RETURNING COALESCE((SELECT f.id FROM iridium_failure f WHERE f.tenant = {tenant}
                AND f.number = failure), '') AS id,
                ends_at, version, times
            """,
            row => (row.Text("id"), row.Time("ends_at"), row.Int("version"), row.Long("times"))
        );
        foreach ((string group, DateTimeOffset end, int version, long times) in minutes)
            Count(transaction, tenant, group, EndOfInterval(end.AddMinutes(-1), Hour), Hour, version, times);
    }

    private static async ValueTask ExpireAsync(SqlTransaction transaction, long tenant, DateTimeOffset before)
    {
        transaction.Add(DeleteCounts(tenant, Hour, before));
        List<string> expired = await transaction.QueryAsync<string>(
            $"""
            SELECT id FROM iridium_failure WHERE tenant = {tenant} AND NOT is_deleted AND {HasExpired(before)} LIMIT 1
            """
        );
        if (expired is not [var id])
            return;
        SqlStatement members = LabelTable.RemoveFromFailureGroup(transaction, tenant, id, PageSize);
        await transaction.FlushAsync();
        if (members.Changes < PageSize)
            transaction.Add($"{Hide} WHERE tenant = {tenant} AND id = {id}");
    }

    /// <summary>Deletes a page of the intervals of a tenant that have ended before a time.</summary>
    private static SqlText DeleteCounts(long tenant, int minutes, DateTimeOffset before) =>
        Db.DeletePage(
            "iridium_failure_count",
            $"minutes = {minutes:literal} AND ends_at < {before} AND tenant = {tenant}",
            PageSize
        );

    /// <param name="condition">A condition on the group <c>f</c>.</param>
    private async Task<List<FailureGroup>> ReadAsync(string tenant, DateTimeOffset? since, SqlText condition)
    {
        var versions = await database.QueryAllAsync<FailureGroup>(tenant, After, ReadVersion).ConfigureAwait(false);
        return [.. versions.GroupBy(version => version.Number).Select(Merge)];

        // One statement reads the groups and their counts, so that they are of the same moment.
        SqlText After(FailureGroup? last) =>
            $"""
                SELECT f.place, f.id, f.deployment, f.type, f.number, f.first_at, f.last_at, f.program, f.message,
                    c.version, CAST(COALESCE(SUM(c.times), 0) AS BIGINT) AS times,
                    {HealthSweep.HasOpenFailure} AS is_open
                FROM iridium_failure f LEFT JOIN iridium_failure_count c ON c.tenant = f.tenant AND c.failure = f.number
                    AND c.ends_at > {since ?? DateTimeOffset.UnixEpoch}
                WHERE f.tenant = {TenantTable.IdOf(tenant)} AND NOT f.is_deleted AND {condition}
                    AND (+f.number, COALESCE(c.version, 0))
                        > ({last?.Number ?? 0}, {last?.Versions.FirstOrDefault() ?? 0})
                GROUP BY f.tenant, f.number, c.version ORDER BY f.number, c.version
                """;

        static FailureGroup Merge(IEnumerable<FailureGroup> same) =>
            same.First() with
            {
                Count = same.Sum(version => version.Count),
                Versions = [.. same.SelectMany(version => version.Versions)],
            };
    }

    private static FailureGroup ReadVersion(SqlRow row)
    {
        SourceLocation place = StoredStatus.ReadPlace(row.Bytes("place")) ?? SourceLocation.Unknown;
        return new FailureGroup
        {
            Id = row.Text("id"),
            Deployment = row.Text("deployment"),
            Exception = row.Decoded("type"),
            File = place.File,
            Line = place.Line,
            Number = row.Long("number"),
            FirstAt = row.Time("first_at"),
            LastAt = row.Time("last_at"),
            LastProgram = row.Text("program"),
            Message = row.Decoded("message"),
            Versions = row.LongOrNull("version") is > 0 and long version ? [(int)version] : [],
            Count = row.Long("times"),
            IsOpen = row.Bool("is_open"),
        };
    }
}
