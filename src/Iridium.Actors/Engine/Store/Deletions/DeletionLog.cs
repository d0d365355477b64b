using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Engine.Store;

/// <summary>The deletions that a new program of some name comes after. Each is 0 if there has been none.</summary>
/// <param name="Latest">The number of the latest one.</param>
/// <param name="LatestExceptReplacement">The same, unless that one only made room for <c>start()</c>.</param>
internal readonly record struct NameDeletions(long Latest, long LatestExceptReplacement)
{
    /// <summary>Whether a replaced program has left failed or queued runs, which the new one takes over.</summary>
    public bool HaveLeftRuns { get; init; }
}

/// <summary>The programs for which a row of the <see cref="DeletionLog"/> counts.</summary>
internal enum DeletionScope
{
    /// <summary>The subject is the hash of a program's name.</summary>
    Program,

    /// <summary>The subject is the id of the job that deletes a deployment.</summary>
    Deployment,

    /// <summary>All, because the tenant was deleted. The subject is the hash of its name.</summary>
    Tenant,

    /// <summary>All, because an import has not said which were deleted. The subject is as for a tenant.</summary>
    Unlisted,
}

/// <summary>A deletion in an archive.</summary>
/// <param name="Subject">The hash of a program's name; null if it counts for every name.</param>
internal sealed record Deletion(long? Subject, long Number, bool IsReplacement);

/// <summary>
/// Numbers deletions in the store's order, and remembers the latest for each name. What a program knows of the requests
/// that it has run is deleted with it. So each request has the number of the latest deletion that preceded it, and no
/// program runs one that is older than the deletion of its own predecessor.
/// </summary>
/// <remarks>
/// <para>
/// A deletion takes its number after it has locked its program, and exceeds every committed one. It therefore exceeds
/// the number in each request that the program has accepted, although deletions do not wait for each other. Numbers
/// also keep up with the database's clock, only so that they do not repeat after a rewind or an import, and can expire.
/// </para>
/// <para>
/// The deletion of a deployment or a tenant locks no program, so those accept requests until it is committed. No other
/// deletion may take a number in between, which such a request could have; see <see cref="Hold"/>.
/// </para>
/// <para>
/// A row expires by its age, or when its tenant has too many. It leaves its number in its tenant's row, where it
/// counts for every name. An older request can then be rejected needlessly, but it never runs twice.
/// </para>
/// </remarks>
internal static class DeletionLog
{
    /// <summary>With a shorter retention, a request that has only waited for a failover could be rejected.</summary>
    public static readonly TimeSpan MinRetention = TimeSpan.FromMinutes(10);

    /// <summary>The deletions in one archive, and the rows up to which imports add them.</summary>
    public const int MaxExported = 50_000;

    /// <summary>Each page sorts the tenant's rows, so there are few.</summary>
    private const int ExportPage = MaxExported / 5;

    /// <summary>Keeps the sweep's transactions short when many deletions expire together.</summary>
    private const int PageSize = 1024;

    private static readonly SqlText Latest = $"(SELECT COALESCE(MAX(number), 0) FROM iridium_deletion)";

    private static readonly SqlText Next =
        $"(SELECT MAX(n) FROM (SELECT {Latest} + 1 AS n UNION ALL SELECT {Db.Ticks(Db.Now)}) later)";

    private static readonly SqlText Insert =
        $"INSERT INTO iridium_deletion (tenant, scope, subject, is_replacement, number)";

    private static readonly SqlText KeepLater = $"""
        ON CONFLICT (tenant, subject, scope) DO UPDATE
            SET number = excluded.number, is_replacement = excluded.is_replacement
            WHERE excluded.number > iridium_deletion.number
        """;

    private sealed record Expired(string Tenant, long Subject, long Number);

    /// <summary>Returns the subject for a program's name. The name itself can be personal data.</summary>
    public static long SubjectOf(string name) =>
        BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>Has a write transaction update <see cref="SqlDatabase.LatestDeletion"/> once it is committed.</summary>
    public static void ReadLatest(SqlTransaction transaction) =>
        transaction.LatestDeletion = transaction.Add<long>($"SELECT {Latest}");

    /// <summary>Updates <see cref="SqlDatabase.LatestDeletion"/>.</summary>
    public static async Task ReadLatestAsync(SqlDatabase database) =>
        database.LatestDeletion.Raise(
            await database.FindAsync<long>(NodeTask.Settings, $"SELECT {Latest}").ConfigureAwait(false)
        );

    /// <summary>
    /// Reads the deletions of a name. The program of a deleted deployment counts although it still has its row.
    /// </summary>
    /// <returns>They, and the store's latest deletion.</returns>
    public static SqlQuery<(NameDeletions OfName, long Latest)> Find(SqlTransaction transaction, ProgramId id) =>
        transaction.Add(
            $"""
            SELECT MAX(number) AS of_name, MAX(CASE WHEN NOT is_replacement THEN number END) AS except_replacement,
                {Latest} AS latest, {RunTable.AreLeftTo(id)} AS has_runs FROM (
                SELECT number, is_replacement FROM iridium_deletion
                WHERE tenant = {id.Tenant} AND subject IN ({SubjectOf(id.Name)}, {SubjectOf(id.Tenant)}, (
                    SELECT o.deleted_by FROM iridium_program p {Db.ByName}
                        JOIN iridium_origin o ON o.id = p.origin
                    WHERE p.tenant = {TenantTable.IdOf(id.Tenant)} AND p.name = {id.Name}))
                    AND (scope <> 'program' OR subject = {SubjectOf(id.Name)})
                UNION ALL SELECT expired_deletion, FALSE FROM iridium_tenant WHERE name = {id.Tenant}) found
            """,
            row =>
                (
                    new NameDeletions(row.LongOrNull("of_name") ?? 0, row.LongOrNull("except_replacement") ?? 0)
                    {
                        HaveLeftRuns = row.Bool("has_runs"),
                    },
                    row.Long("latest")
                )
        );

    /// <summary>
    /// Lets a transaction take numbers. Call it before locking rows, which the deletion that it waits for may need. The
    /// deletions of all tenants would wait behind that deadlock.
    /// </summary>
    /// <param name="isAlone">Whether it deletes a deployment or a tenant.</param>
    public static void Hold(SqlTransaction transaction, bool isAlone = false)
    {
        transaction.MayNumberDeletions = true;
        if (isAlone)
            transaction.Lock(AdvisoryLock.Deletions);
        else
            transaction.Share(AdvisoryLock.Deletions);
    }

    /// <summary>Records that programs lose their names. Their origins must still exist.</summary>
    /// <param name="isReplacement">Whether they have ended, and a request needs their names.</param>
    public static void Add(SqlTransaction transaction, IEnumerable<LockedProgram> programs, bool isReplacement = false)
    {
        Invariant.Require(transaction.MayNumberDeletions, "A deletion begins with Hold, before it locks any row.");
        foreach (LockedProgram program in programs.Where(one => MayHaveRunRequests(one.Record)))
        {
            ProgramId id = program.Record.Id;
            // The program of a deleted deployment was deleted with that. A new number would reject the requests that
            // were made for its successor since.
            transaction.Add(
                $"""
                {Insert} SELECT {id.Tenant}, 'program', {SubjectOf(id.Name)}, {isReplacement}, number FROM (
                    SELECT CASE WHEN o.deleted_by IS NULL THEN {Next}
                        ELSE (SELECT number FROM iridium_deletion
                            WHERE tenant = {id.Tenant} AND subject = o.deleted_by AND scope = 'deployment')
                        END AS number
                    FROM iridium_origin o WHERE o.id = {program.Origin}) found
                WHERE number IS NOT NULL {KeepLater}
                """
            );
        }
        ReadLatest(transaction);
    }

    /// <summary>Keeps the requests that are on their way to some names from creating programs.</summary>
    public static void Add(SqlTransaction transaction, string tenant, string[] names)
    {
        Invariant.Require(transaction.MayNumberDeletions, "A deletion begins with Hold, before it locks any row.");
        foreach (string name in names)
            transaction.Add($"{Insert} VALUES ({tenant}, 'program', {SubjectOf(name)}, FALSE, {Next}) {KeepLater}");
        ReadLatest(transaction);
    }

    public static ValueTask<bool> IsTenantDeletedAsync(SqlTransaction transaction, string tenant) =>
        transaction.FindAsync<bool>(
            $"""
            SELECT TRUE FROM iridium_deletion
            WHERE tenant = {tenant} AND subject = {SubjectOf(tenant)} AND scope = 'tenant'
            """
        );

    /// <summary>Records the deletion of a deployment or a tenant.</summary>
    public static void Add(SqlTransaction transaction, JobRecord job)
    {
        string tenant = job.Description.Tenant;
        (DeletionScope scope, long subject) =
            job.Description.Action == JobAction.DeleteTenant
                ? (DeletionScope.Tenant, SubjectOf(tenant))
                : (DeletionScope.Deployment, job.Id);
        transaction.Add($"{Insert} VALUES ({tenant}, {scope}, {subject}, FALSE, {Next}) {KeepLater}");
        ReadLatest(transaction);
    }

    /// <summary>
    /// Reads a tenant's latest deletions for an archive. The first counts for every name, and stands for all that are
    /// not listed: older ones, and those of deployments whose programs still have rows.
    /// </summary>
    public static async Task<List<Deletion>> ExportAsync(SqlDatabase database, string tenant)
    {
        SqlText query = $"""
            SELECT CASE WHEN scope = 'program' THEN subject END AS subject, number, is_replacement
            FROM iridium_deletion WHERE tenant = {tenant} AND (scope <> 'deployment' OR EXISTS (
                SELECT 1 FROM iridium_origin o
                WHERE o.tenant = {TenantTable.IdOf(tenant)} AND o.deployment IS NULL AND o.deleted_by = subject))
            UNION ALL SELECT NULL, expired_deletion, FALSE FROM iridium_tenant WHERE name = {tenant}
            """;
        SqlText oldest = $"SELECT number FROM ({query}) d ORDER BY number DESC LIMIT 1 OFFSET {MaxExported - 1}";
        long first = await database.FindAsync<long>(tenant, oldest).ConfigureAwait(false);
        // A name that is deleted again gets a higher number, so only ascending pages cannot miss it.
        var pages = database.EnumerateAsync<Deletion>(tenant, After, rows: ExportPage);
        List<Deletion> latest = await pages.Reverse().ToListAsync().ConfigureAwait(false);
        List<Deletion> named = [.. latest.Take(MaxExported - 1).Where(one => one.Subject is not null)];
        long rest = latest.Except(named).Select(one => one.Number).DefaultIfEmpty().Max();
        return rest == 0 ? named : [new Deletion(Subject: null, rest, IsReplacement: false), .. named];

        SqlText After(Deletion? last) =>
            $"""
                SELECT * FROM ({query}) d WHERE (number, COALESCE(subject, 0))
                    > ({last?.Number ?? first}, {(last is null ? long.MinValue : last.Subject ?? 0)})
                ORDER BY number, COALESCE(subject, 0)
                """;
    }

    /// <summary>Records an archive's deletions. Those for which the tenant has no room count for every name.</summary>
    public static async ValueTask ImportAsync(SqlTransaction transaction, string tenant, List<Deletion> deletions)
    {
        long rows = await transaction.FindAsync<long>(
            $"""
            SELECT COUNT(*) FROM (SELECT 1 FROM iridium_deletion WHERE tenant = {tenant} LIMIT {MaxExported}) kept
            """
        );
        foreach ((int index, Deletion deletion) in deletions.Index())
        {
            SqlText what = SqlText.If(
                deletion.Subject is not null && rows + index < MaxExported,
                $"{DeletionScope.Program}, {deletion.Subject}, {deletion.IsReplacement}",
                $"{DeletionScope.Unlisted}, {SubjectOf(tenant)}, FALSE"
            );
            transaction.Add($"{Insert} VALUES ({tenant}, {what}, {Imported(deletion.Number)}) {KeepLater}");
        }
    }

    /// <summary>
    /// Returns an expression for a number from an archive. Nodes pass it on to the requests of all tenants, so it must
    /// be below that of any deletion that has yet to be committed.
    /// </summary>
    public static SqlText Imported(long number) =>
        $"(SELECT MIN(n) FROM (SELECT CAST({number} AS BIGINT) AS n UNION ALL SELECT {Db.Ticks(Db.Now)} - 1) earlier)";

    /// <summary>Removes a page of the rows before a time. The latest stays, so that numbers never go back.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset cutoff)
    {
        return await ExpirePageAsync(database, Before(cutoff)).ConfigureAwait(false) is not null;
    }

    /// <summary>Returns the query by which the sweep finds its work.</summary>
    public static SqlText Sweepable(DateTimeOffset cutoff) =>
        $"SELECT 1 FROM iridium_deletion WHERE {Before(cutoff)} LIMIT 1";

    private static SqlText Before(DateTimeOffset cutoff) =>
        $"number < {StoredTime.TicksOf(cutoff)} AND number < {Latest} ORDER BY number";

    /// <summary>Removes a tenant's oldest rows beyond a number, once they exceed it by an eighth.</summary>
    /// <remarks>
    /// The budget for history must not do this. A small one reaches back only minutes, and a message that has waited
    /// longer, as during a pause, would be rejected although its target was never deleted.
    /// </remarks>
    public static async Task TrimAsync(SqlDatabase database, string tenant, long most)
    {
        SqlText rows = $"FROM iridium_deletion WHERE tenant = {tenant}";
        if (
            await database.FindAsync<long>(NodeTask.Housekeeping, $"SELECT COUNT(*) {rows}").ConfigureAwait(false)
            <= most + most / 8
        )
            return;
        SqlText oldestKept = $"SELECT number {rows} ORDER BY +number DESC LIMIT 1 OFFSET {most - 1}";
        long kept = await database.FindAsync<long>(NodeTask.Housekeeping, oldestKept).ConfigureAwait(false);
        SqlText isOld = $"+number < {kept} AND +number < {Db.Ticks(Db.Now)} - {MinRetention.Ticks}";
        for (long? after = long.MinValue; after is not null; )
        {
            SqlText page = $"tenant = {tenant} AND subject > {after} AND {isOld} ORDER BY subject";
            after = await ExpirePageAsync(database, page).ConfigureAwait(false);
        }
    }

    /// <param name="condition">It ends with an <c>ORDER BY</c>.</param>
    /// <returns>The last subject, if the page was full.</returns>
    private static async Task<long?> ExpirePageAsync(SqlDatabase database, SqlText condition)
    {
        SqlText query = $"SELECT tenant, subject, number FROM iridium_deletion WHERE {condition} LIMIT {PageSize}";
        IReadOnlyList<Expired> page = await database
            .QueryAsync<Expired>(NodeTask.Housekeeping, query)
            .ConfigureAwait(false);
        // One transaction for each tenant, and no waiting for a row, because deletions lock both in other orders.
        foreach (var expired in page.GroupBy(row => row.Tenant))
            await database
                .WriteAsync(NodeTask.Housekeeping, "sweep", write => ValueTask.FromResult(Expire(write, expired)))
                .ConfigureAwait(false);
        return page.Count == PageSize ? page[^1].Subject : null;
    }

    private static SqlStatement Expire(SqlTransaction transaction, IGrouping<string, Expired> rows)
    {
        (string tenant, long number) = (rows.Key, rows.Max(row => row.Number));
        long[] subjects = [.. rows.Select(row => row.Subject)];
        transaction.Add(
            $"""
            UPDATE iridium_tenant SET expired_deletion = {number} WHERE name = {tenant} AND expired_deletion < {number}
            """
        );
        return transaction.Add(
            $"""
            DELETE FROM iridium_deletion WHERE tenant = {tenant} AND subject IN {subjects} AND (subject, scope) IN (
                SELECT subject, scope FROM iridium_deletion
                WHERE tenant = {tenant} AND subject IN {subjects} AND number <= {number} {Db.SkipLocked})
            """
        );
    }

    /// <summary>A service that never started has run none.</summary>
    private static bool MayHaveRunRequests(ProgramRecord program) =>
        program is not { Origin.Kind: ProgramKind.Service, State.Status: ProgramStatus.Failed };
}
