using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Reads the groups of failures, and removes them. <see cref="FailureInbox"/> fills them.</summary>
/// <remarks>A group whose <c>last_at</c> is 0 is invisible, and waits for its rows to be purged.</remarks>
internal static class FailureTable
{
    private const int PageSize = 256;

    private const int Hour = 60;

    /// <summary>No id contains a slash, so the group's successor does not meet it.</summary>
    private const string Hide = "UPDATE iridium_failure SET last_at = 0, id = id || '/' || CAST(number AS TEXT)";

    private static readonly TimeSpan Retention = TimeSpan.FromDays(30);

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
            """
            INSERT INTO iridium_failure_count (tenant, failure, ends_at, minutes, version, times)
            SELECT tenant, number, $3, $4, $5, $6 FROM iridium_failure WHERE tenant = $1 AND id = $2
            ON CONFLICT (failure, ends_at, minutes, version)
                DO UPDATE SET times = iridium_failure_count.times + excluded.times
            """,
            tenant,
            group,
            end,
            minutes,
            version,
            times
        );

    public static Task<List<FailureGroup>> ListAsync(SqlDatabase database, string tenant, FailureQuery query) =>
        database.ReadAsync(transaction =>
            ReadAsync(
                transaction,
                tenant,
                query.Since,
                "f.last_at >= $2 AND ($3 = '' OR f.deployment = $3)",
                query.Deployment ?? ""
            )
        );

    public static Task<List<FailureGroup>> ListAfterAsync(SqlDatabase database, string tenant, long number) =>
        database.ReadAsync(transaction => ReadAsync(transaction, tenant, since: null, "f.number > $3", number));

    public static Task<FailureGroup?> FindAsync(
        SqlDatabase database,
        string tenant,
        string id,
        DateTimeOffset? since
    ) =>
        database.ReadAsync(async transaction =>
        {
            if (await ReadAsync(transaction, tenant, since, "f.id = $3", id).ConfigureAwait(false) is not [var group])
                return null;
            List<FailureCount> counts = await transaction
                .QueryAsync(
                    """
                    SELECT ends_at, minutes, CAST(SUM(times) AS BIGINT) FROM iridium_failure_count
                    WHERE failure = $1 AND ends_at > $2 GROUP BY ends_at, minutes ORDER BY ends_at
                    """,
                    row =>
                    {
                        DateTimeOffset end = row.Time();
                        return new FailureCount(end.AddMinutes(-row.Int()), end, row.Long());
                    },
                    group.Number,
                    since ?? DateTimeOffset.UnixEpoch
                )
                .ConfigureAwait(false);
            return (FailureGroup?)(group with { Counts = [.. counts] });
        });

    /// <summary>
    /// Removes the names and messages of programs that are being deleted. Their failures still count.
    /// </summary>
    public static void Forget(SqlTransaction transaction, long tenant, long[] instances)
    {
        Lock(transaction, tenant);
        transaction.Add(
            """
            UPDATE iridium_failure SET program = '', message = $3
            WHERE tenant = $1 AND program IN (SELECT name FROM iridium_program WHERE instance {in $2})
            """,
            tenant,
            instances,
            ColumnCodec.Encode("")
        );
        transaction.Add(
            "UPDATE iridium_occurrence SET message = $3 WHERE tenant = $1 AND instance {in $2}",
            tenant,
            instances,
            ColumnCodec.Encode("")
        );
    }

    /// <summary>The transaction must hold the tenant's lock.</summary>
    public static void HideDeployment(SqlTransaction transaction, long tenant, string deployment) =>
        transaction.Add($"{Hide} WHERE tenant = $1 AND deployment = $2 AND last_at > 0", tenant, deployment);

    public static void HideTenant(SqlTransaction transaction, long tenant) =>
        transaction.Add($"{Hide} WHERE tenant = $1 AND last_at > 0", tenant);

    /// <summary>Deletes a page of a tenant's hidden groups, and of the failures of its deleted deployments.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async ValueTask<bool> PurgeAsync(SqlTransaction transaction, long tenant)
    {
        Lock(transaction, tenant);
        SqlStatement occurrences = transaction.Add(
            """
            DELETE FROM iridium_occurrence WHERE {rows FROM iridium_occurrence c WHERE c.tenant = $1
                AND NOT EXISTS (SELECT 1 FROM iridium_origin o WHERE o.id = c.origin AND o.deleted_by IS NULL) LIMIT $2}
            """,
            tenant,
            PageSize
        );
        SqlStatement counts = transaction.Add(
            """
            DELETE FROM iridium_failure_count WHERE {rows FROM iridium_failure_count
                WHERE failure IN (SELECT number FROM iridium_failure WHERE tenant = $1 AND last_at = 0) LIMIT $2}
            """,
            tenant,
            PageSize
        );
        transaction.Add(
            """
            DELETE FROM iridium_failure WHERE tenant = $1 AND last_at = 0
                AND NOT EXISTS (SELECT 1 FROM iridium_failure_count c WHERE c.failure = iridium_failure.number)
            """,
            tenant
        );
        await transaction.FlushAsync().ConfigureAwait(false);
        return occurrences.Changes == PageSize || counts.Changes == PageSize;
    }

    /// <summary>Merges old minutes into hours, and removes the hours and the groups that have expired.</summary>
    /// <returns>Whether more work is waiting.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset now)
    {
        const string Old = "SELECT tenant FROM iridium_failure_count WHERE minutes = $1 AND ends_at < $2 LIMIT 1";
        DateTimeOffset expiry = now - Retention;
        IReadOnlyList<long> tenants = await database
            .QueryAsync(
                $"""
                SELECT * FROM ({Old}) minutes UNION SELECT * FROM ({Old.Replace("$1", "$3").Replace("$2", "$4")}) hours
                UNION SELECT * FROM (SELECT tenant FROM iridium_failure WHERE last_at < $4 LIMIT 1) expired
                """,
                row => row.Long(),
                1,
                now - MinuteRetention,
                Hour,
                expiry
            )
            .ConfigureAwait(false);
        foreach (long tenant in tenants)
        {
            await database
                .WriteAsync("sweep", async transaction =>
                {
                    Lock(transaction, tenant);
                    await MergeMinutesAsync(transaction, tenant, now - MinuteRetention).ConfigureAwait(false);
                    await ExpireAsync(transaction, tenant, expiry).ConfigureAwait(false);
                    return await PurgeAsync(transaction, tenant).ConfigureAwait(false);
                })
                .ConfigureAwait(false);
        }
        return tenants.Count > 0;
    }

    private static void Lock(SqlTransaction transaction, long tenant) =>
        transaction.Add("SELECT id FROM iridium_tenant WHERE id = $1 {lock}", _ => true, tenant);

    private static async ValueTask MergeMinutesAsync(SqlTransaction transaction, long tenant, DateTimeOffset before)
    {
        List<(string Group, DateTimeOffset End, int Version, long Times)> minutes = await transaction
            .QueryAsync(
                $"""
                {DeleteCounts(minutes: 1)}
                RETURNING COALESCE((SELECT f.id FROM iridium_failure f WHERE f.number = failure), ''),
                    ends_at, version, times
                """,
                row => (row.Text(), row.Time(), row.Int(), row.Long()),
                tenant,
                before
            )
            .ConfigureAwait(false);
        foreach ((string group, DateTimeOffset end, int version, long times) in minutes)
            Count(transaction, tenant, group, EndOfInterval(end.AddMinutes(-1), Hour), Hour, version, times);
    }

    private static async ValueTask ExpireAsync(SqlTransaction transaction, long tenant, DateTimeOffset before)
    {
        transaction.Add(DeleteCounts(Hour), tenant, before);
        List<string> expired = await transaction
            .QueryAsync(
                "SELECT id FROM iridium_failure WHERE tenant = $1 AND last_at > 0 AND last_at < $2 LIMIT 1",
                row => row.Text(),
                tenant,
                before
            )
            .ConfigureAwait(false);
        if (expired is not [var id])
            return;
        SqlStatement members = LabelTable.RemoveFromFailureGroup(transaction, tenant, id, PageSize);
        await transaction.FlushAsync().ConfigureAwait(false);
        if (members.Changes < PageSize)
            transaction.Add($"{Hide} WHERE tenant = $1 AND id = $2", tenant, id);
    }

    /// <summary>Deletes a page of the intervals of the tenant <c>$1</c> that have ended before <c>$2</c>.</summary>
    private static string DeleteCounts(int minutes) =>
        $$"""
            DELETE FROM iridium_failure_count WHERE {rows FROM iridium_failure_count
                WHERE minutes = {{minutes}} AND ends_at < $2 AND tenant = $1 LIMIT {{PageSize}} }
            """;

    /// <param name="condition">
    /// A condition on the group <c>f</c>, in which <c>$2</c> is the time and <c>$3</c> the argument.
    /// </param>
    private static async ValueTask<List<FailureGroup>> ReadAsync(
        SqlTransaction transaction,
        string tenant,
        DateTimeOffset? since,
        string condition,
        SqlValue argument
    )
    {
        // One statement reads the groups and their counts, so that they are of the same moment.
        List<FailureGroup> versions = await transaction
            .QueryAsync(
                $"""
                SELECT f.place, f.id, f.deployment, f.type, f.number, f.first_at, f.last_at, f.program, f.message,
                    c.version, CAST(COALESCE(SUM(c.times), 0) AS BIGINT)
                FROM iridium_failure f LEFT JOIN iridium_failure_count c ON c.failure = f.number AND c.ends_at > $2
                WHERE f.tenant = {TenantTable.IdByName} AND f.last_at > 0 AND {condition}
                GROUP BY f.number, c.version ORDER BY f.number, c.version
                """,
                ReadVersion,
                tenant,
                since ?? DateTimeOffset.UnixEpoch,
                argument
            )
            .ConfigureAwait(false);
        return
        [
            .. versions
                .GroupBy(version => version.Number)
                .Select(same =>
                    same.First() with
                    {
                        Count = same.Sum(version => version.Count),
                        Versions = [.. same.SelectMany(version => version.Versions)],
                    }
                ),
        ];
    }

    private static FailureGroup ReadVersion(SqlRow row)
    {
        SourceLocation place = StoredStatus.ReadPlace(row.Bytes()) ?? SourceLocation.Unknown;
        return new FailureGroup
        {
            Id = row.Text(),
            Deployment = row.Text(),
            Exception = ColumnCodec.DecodeText(row.Bytes()),
            File = place.File,
            Line = place.Line,
            Number = row.Long(),
            FirstAt = row.Time(),
            LastAt = row.Time(),
            LastProgram = row.Text(),
            Message = ColumnCodec.DecodeText(row.Bytes()),
            Versions = row.LongOrNull() is > 0 and long version ? [(int)version] : [],
            Count = row.Long(),
        };
    }
}
