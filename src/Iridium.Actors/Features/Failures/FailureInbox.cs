using System.Security.Cryptography;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Failures;

/// <summary>Takes failures from commits, and later adds them to their groups.</summary>
/// <remarks>
/// Commits share no rows, so a commit only appends its failures, and a crash can neither lose nor repeat them. The
/// sweep and every reader then move them into the groups, while they hold the tenant's lock.
/// </remarks>
internal sealed class FailureInbox(SqlDatabase database)
{
    /// <summary>Keeps one deployment with many kinds of failure from using all of its tenant's groups.</summary>
    public const int MaxGroupsPerDeployment = 100;

    /// <summary>Bounds the groups that are loaded whenever a tenant's new failures are grouped.</summary>
    public const int MaxGroupsPerTenant = 1000;

    /// <summary>Bounds how long the grouping of failures holds a tenant's lock.</summary>
    private const int PageSize = 500;

    /// <summary>A reader does not wait for more pages than this, because a flood may have no end.</summary>
    private const int MaxPagesPerRead = 20;

    /// <summary>Selects the <c>id</c> of each tenant that has failures to group, and is not being imported.</summary>
    /// <remarks>It steps from one tenant to the next in the key, so it does not read a backlog.</remarks>
    public static readonly SqlText Tenants = $"""
        WITH RECURSIVE failing (id) AS (
            SELECT MIN(tenant) FROM iridium_occurrence
            UNION ALL
            SELECT (SELECT MIN(tenant) FROM iridium_occurrence WHERE tenant > failing.id)
            FROM failing WHERE failing.id IS NOT NULL)
        SELECT id FROM failing WHERE id IS NOT NULL
            AND (SELECT t.is_importing FROM iridium_tenant t WHERE t.id = failing.id) IS NOT TRUE
        """;

    public static void Append(SqlTransaction transaction, long instance, FailureOccurrence failure) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_occurrence
                (tenant, origin, instance, version, failed_at, times, type, place, message, run, depth)
            SELECT tenant, origin, instance, {failure.Version}, {failure.At}, {failure.Count}, {failure.Type:encoded},
                {failure.Place.ToString():encoded}, {failure.Message:encoded}, {failure.Open?.Run},
                {(long?)failure.Open?.Depth}
            FROM iridium_program WHERE instance = {instance}
            """
        );

    /// <summary>An archive has no groups. Without one, a deployment that arrives failing would never recover.</summary>
    public static void AppendImported(SqlTransaction transaction, SqlText run)
    {
        RunRepairs.MarkFailing(transaction, $"instance = (SELECT instance {run})");
        transaction.Add(
            $"""
            INSERT INTO iridium_occurrence
                (tenant, origin, instance, version, failed_at, times, type, place, message, run, depth)
            SELECT p.tenant, p.origin, p.instance, (SELECT o.version FROM iridium_origin o WHERE o.id = p.origin),
                {Db.Now}, 1, {FailureGroup.Other:encoded}, {SourceLocation.Unknown.ToString():encoded},
                {"It was open when its program was imported.":encoded}, r.key, 0
            FROM (SELECT key, instance {run} AND {Db.Unindexed("status")} = 'failed') r CROSS JOIN iridium_program p
            WHERE p.instance = r.instance
            """
        );
    }

    /// <summary>Groups what a tenant's programs have committed so far. It writes only if there is something.</summary>
    public async Task DrainAsync(string tenant)
    {
        SqlText any = $"SELECT tenant FROM iridium_occurrence WHERE tenant = {TenantTable.IdOf(tenant)} LIMIT 1";
        IReadOnlyList<long> found = await database.QueryAsync<long>(tenant, any).ConfigureAwait(false);
        try
        {
            bool hasMore = found.Count > 0;
            for (int page = 0; hasMore && page < MaxPagesPerRead; page++)
                hasMore = await GroupPageAsync(tenant, found[0]).ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            // A store that is full can still show the groups that it has.
        }
    }

    /// <returns>Whether the tenant may have more.</returns>
    public Task<bool> GroupPageAsync(SqlAccount account, long tenant) =>
        database.WriteAsync(account, "failures", transaction => GroupPageAsync(transaction, tenant));

    private static async ValueTask<bool> GroupPageAsync(SqlTransaction transaction, long tenant)
    {
        // The deletion of a deployment takes the same lock, so no group of it appears afterward.
        TenantTable.Lock(transaction, tenant);
        SqlText ofRun = $"""
            COALESCE((SELECT {StoreTable.BytesOf("iridium_run", "r")} FROM iridium_program p CROSS JOIN iridium_run r
                WHERE p.instance = c.instance AND r.tenant = p.tenant AND r.program = p.name AND r.key = c.run
                    AND r.retry = 0), 0)
            """;
        SqlText all = $"FROM iridium_occurrence c WHERE c.tenant = {tenant}";
        SqlText page = Db.Paged($"id", ofRun, $"{all} ORDER BY id", PageSize);
        SqlQuery<Entry> entries = transaction.Add(
            $"""
            SELECT c.id, c.instance, (SELECT p.name FROM iridium_program p WHERE p.instance = c.instance) AS program,
                (SELECT o.deployment FROM iridium_origin o
                    WHERE o.id = c.origin AND o.deleted_by IS NULL) AS deployment,
                c.type, c.place, c.version, c.failed_at, c.message, c.times, c.run, c.depth
            {all} AND c.id IN (SELECT id FROM {page} WHERE fits) ORDER BY c.id
            """,
            ReadEntry
        );
        Entry[] admitted = await GroupAsync(transaction, tenant, () => entries.Rows);
        foreach (Entry entry in admitted.Where(entry => entry.Failure.Open is not null))
        {
            // Whoever has locked the run is closing it, and may be waiting for another one that this has locked.
            SqlText run = $"""
                FROM iridium_run WHERE tenant = {tenant} AND program = {entry.Program}
                    AND key = {entry.Failure.Open!.Run} AND retry = 0 {Db.SkipLocked}
                """;
            transaction.Add($"UPDATE iridium_run SET failure_group = {entry.Group} WHERE {Db.Rows(run)}");
        }
        long[] ids = [.. entries.Rows.Select(entry => entry.Id)];
        SqlText deletion = $"DELETE FROM iridium_occurrence WHERE tenant = {tenant} AND id IN {ids}";
        return await transaction.ChangePageAsync(deletion) || ids.Length == PageSize;
    }

    /// <summary>Adds the failures of asks to their groups at once. The transaction holds the tenant's lock.</summary>
    public static async ValueTask AddAsksAsync(
        SqlTransaction transaction,
        long tenant,
        IEnumerable<(ProgramId Program, FailureOccurrence Failure)> asks
    )
    {
        var open = new OpenFailure(0, 0);
        IEnumerable<Entry> entries = asks.Select(ask => new Entry(
            Id: 0,
            Instance: 0,
            ask.Program.Name,
            ask.Program.Deployment,
            ask.Failure with
            {
                Open = open,
            }
        ));
        foreach (var same in (await GroupAsync(transaction, tenant, () => entries)).GroupBy(entry => entry.Group))
        {
            // Another node can have written a failure of a later version first.
            int version = same.Max(entry => entry.Failure.Version);
            transaction.Add(
                $"""
                UPDATE iridium_failure SET ask_version = {version}
                WHERE tenant = {tenant} AND id = {same.Key} AND COALESCE(ask_version, 0) < {version}
                """
            );
        }
    }

    /// <param name="entries">Is called after the transaction's earlier queries have run.</param>
    /// <returns>The entries as they were admitted.</returns>
    private static async ValueTask<Entry[]> GroupAsync(
        SqlTransaction transaction,
        long tenant,
        Func<IEnumerable<Entry>> entries
    )
    {
        List<(string Id, string Deployment)> existing = await transaction.QueryAsync(
            $"SELECT id, deployment FROM iridium_failure WHERE tenant = {tenant} AND NOT is_deleted",
            row => (row.Text("id"), row.Text("deployment"))
        );
        Dictionary<string, string> groups = existing.ToDictionary(group => group.Id, group => group.Deployment);
        Entry[] admitted = [.. entries().Where(entry => entry.Deployment is not null).Select(Admit)];
        foreach (IGrouping<string, Entry> same in admitted.GroupBy(entry => entry.Group))
            Add(transaction, tenant, same.Key, [.. same]);
        return admitted;

        // No group ever makes room for another, so a flood of new kinds cannot hide an earlier failure.
        Entry Admit(Entry entry)
        {
            if (groups.ContainsKey(entry.Group))
                return entry;
            bool isTenantFull = groups.Count >= MaxGroupsPerTenant;
            if (isTenantFull || groups.Values.Count(name => name == entry.Deployment) >= MaxGroupsPerDeployment)
                entry = entry with { Failure = entry.Failure.AsOther() };
            // That group outlives the deployment, so it keeps none of the deployment's data.
            if (isTenantFull && !groups.ContainsKey(entry.Group))
                entry = entry with { Deployment = "", Program = "", Failure = entry.Failure with { Message = "" } };
            groups[entry.Group] = entry.Deployment!;
            return entry;
        }
    }

    private static void Add(SqlTransaction transaction, long tenant, string id, Entry[] entries)
    {
        Entry last = entries.OrderBy(entry => entry.Failure.At).Last();
        FailureOccurrence failure = last.Failure;
        SqlText isGroup = $"tenant = {tenant} AND id = {id}";
        transaction.Add(
            $"""
            UPDATE iridium_failure SET last_at = {failure.At}, program = {last.Program},
                message = {failure.Message:encoded}
            WHERE {isGroup} AND last_at <= {failure.At}
            """
        );
        DateTimeOffset firstAt = entries.Min(entry => entry.Failure.At);
        transaction.Add(
            $"""
            INSERT INTO iridium_failure (tenant, id, deployment, first_at, last_at, program, message, type, place)
            SELECT {tenant}, {id}, {last.Deployment}, {firstAt}, {failure.At}, {last.Program},
                {failure.Message:encoded}, {failure.Type:encoded}, {failure.Place.ToString():encoded}
            WHERE NOT EXISTS (SELECT 1 FROM iridium_failure WHERE {isGroup})
            """
        );
        foreach (
            IGrouping<(DateTimeOffset End, int Version), Entry> minute in entries.GroupBy(entry =>
                (FailureTable.EndOfInterval(entry.Failure.At, minutes: 1), entry.Failure.Version)
            )
        )
        {
            long times = minute.Sum(entry => entry.Failure.Count);
            FailureTable.Count(transaction, tenant, id, minute.Key.End, minutes: 1, minute.Key.Version, times);
        }
        LabelTable.AddToFailureGroup(transaction, id, [.. entries.Select(entry => entry.Instance).Distinct()]);
        if (last.Deployment is not "" && entries.Min(entry => entry.Failure.Open?.Depth) is { } depth)
            transaction.Add(
                $"""
                UPDATE iridium_failure SET health = 'opened', depth = {depth}
                WHERE {isGroup} AND {Db.Unindexed("health")} = 'closed'
                """
            );
        else if (last.Deployment is not "")
            HealthSweep.OpenIfEventWaits(transaction, isGroup, [.. entries.Select(entry => entry.Instance)]);
    }

    private static Entry ReadEntry(SqlRow row) =>
        new(
            row.Long("id"),
            row.Long("instance"),
            row.TextOrNull("program") ?? "",
            row.TextOrNull("deployment"),
            new FailureOccurrence(
                row.Decoded("type"),
                StoredStatus.ReadPlace(row.Bytes("place")) ?? SourceLocation.Unknown,
                row.Int("version"),
                row.Time("failed_at"),
                row.Decoded("message")
            )
            {
                Count = row.Long("times"),
                Open = row.LongOrNull("run") is { } run ? new OpenFailure(run, row.Int("depth")) : null,
            }
        );

    /// <param name="Deployment">Null if it has been deleted.</param>
    private sealed record Entry(long Id, long Instance, string Program, string? Deployment, FailureOccurrence Failure)
    {
        public string Group =>
            Convert.ToHexStringLower(
                SHA256.HashData(ColumnCodec.Encode($"{Deployment}\0{Failure.Type}\0{Failure.Place}")).AsSpan(0, 6)
            );
    }
}
