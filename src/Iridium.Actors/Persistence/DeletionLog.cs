using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>The deletions that a new program of some name comes after. Each is 0 if there has been none.</summary>
/// <param name="Latest">The number of the latest one.</param>
/// <param name="LatestExceptReplacement">The same, unless that one only made room for <c>start()</c>.</param>
internal readonly record struct NameDeletions(long Latest, long LatestExceptReplacement);

/// <summary>A row of the <see cref="DeletionLog"/>, without its tenant.</summary>
internal readonly record struct Deletion(long Subject, long Number, bool IsReplacement);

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
/// The subject of a row is the hash of a program's name, the id of the job that deletes a deployment, or
/// <see cref="WholeTenant"/>. An expired row leaves its number in its tenant's row, where it counts for every name. A
/// request that is older than the retention can then be rejected needlessly, but it never runs twice.
/// </para>
/// </remarks>
internal static class DeletionLog
{
    public const long WholeTenant = 0;

    /// <summary>With a shorter retention, a request that has only waited for a failover could be rejected.</summary>
    public static readonly TimeSpan MinRetention = TimeSpan.FromMinutes(10);

    /// <summary>The deletions in one archive, and the rows up to which imports add them, unbilled.</summary>
    public const int MaxExported = 50_000;

    private const int PageSize = 1024;

    private const string Latest = "(SELECT COALESCE(MAX(number), 0) FROM iridium_deletion)";

    private const string Next = $$"""(SELECT MAX(n) FROM (SELECT {{Latest}} + 1 AS n UNION ALL SELECT {now}) later)""";

    private const string Insert = "INSERT INTO iridium_deletion (tenant, subject, is_replacement, number)";

    private const string KeepLater = """
        ON CONFLICT (tenant, subject) DO UPDATE SET number = excluded.number, is_replacement = excluded.is_replacement
            WHERE excluded.number > iridium_deletion.number
        """;

    /// <summary>Returns the subject for a program's name. The name itself can be personal data.</summary>
    public static long SubjectOf(string name) =>
        BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>Has a write transaction update <see cref="SqlDatabase.LatestDeletion"/> once it is committed.</summary>
    public static void ReadLatest(SqlTransaction transaction) =>
        transaction.LatestDeletion = transaction.Add($"SELECT {Latest}", row => row.Long());

    /// <summary>Updates <see cref="SqlDatabase.LatestDeletion"/>.</summary>
    public static async Task ReadLatestAsync(SqlDatabase database) =>
        database.LatestDeletion.Raise(
            (await database.QueryAsync($"SELECT {Latest}", row => row.Long()).ConfigureAwait(false))[0]
        );

    /// <summary>
    /// Reads the deletions of a name. The program of a deleted deployment counts although it still has its row.
    /// </summary>
    /// <returns>They, and the store's latest deletion.</returns>
    public static SqlQuery<(NameDeletions OfName, long Latest)> Find(SqlTransaction transaction, ProgramId id) =>
        transaction.Add(
            $$"""
            SELECT MAX(number), MAX(number * (1 - is_replacement)), {{Latest}} FROM (
                SELECT number, is_replacement FROM iridium_deletion
                WHERE tenant = $1 AND subject IN ($3, $4, (
                    SELECT o.deleted_by FROM iridium_program p {index iridium_program_name}
                        JOIN iridium_origin o ON o.id = p.origin
                    WHERE p.tenant = {{TenantTable.IdByName}} AND p.name = $2))
                UNION ALL SELECT expired_deletion, 0 FROM iridium_tenant WHERE name = $1) found
            """,
            row => (new NameDeletions(row.LongOrNull() ?? 0, row.LongOrNull() ?? 0), row.Long()),
            id.Tenant,
            id.Name,
            SubjectOf(id.Name),
            WholeTenant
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
            // The program of a deleted deployment was deleted with that. A new number would reject the requests that
            // were made for its successor since.
            transaction.Add(
                $"""
                {Insert} SELECT $1, $2, $3, number FROM (
                    SELECT CASE WHEN o.deleted_by IS NULL THEN {Next}
                        ELSE (SELECT number FROM iridium_deletion WHERE tenant = $1 AND subject = o.deleted_by)
                        END AS number
                    FROM iridium_origin o WHERE o.id = $4) found
                WHERE number IS NOT NULL {KeepLater}
                """,
                program.Record.Id.Tenant,
                SubjectOf(program.Record.Id.Name),
                isReplacement,
                program.Origin
            );
        }
        ReadLatest(transaction);
    }

    /// <summary>Records the deletion of a deployment or a tenant.</summary>
    public static void Add(SqlTransaction transaction, string tenant, long subject)
    {
        transaction.Add($"{Insert} VALUES ($1, $2, 0, {Next}) {KeepLater}", tenant, subject);
        ReadLatest(transaction);
    }

    /// <summary>
    /// Reads a tenant's latest deletions for an archive. The first counts for every name, and stands for all that are
    /// not listed: older ones, and those of deployments whose programs still have rows.
    /// </summary>
    public static async Task<List<Deletion>> ExportAsync(SqlDatabase database, string tenant)
    {
        IReadOnlyList<Deletion> latest = await database
            .QueryAsync(
                """
                SELECT CASE WHEN EXISTS (SELECT 1 FROM iridium_origin WHERE deleted_by = subject) THEN $2
                    ELSE subject END, number, is_replacement FROM iridium_deletion WHERE tenant = $1
                UNION ALL SELECT $2, expired_deletion, 0 FROM iridium_tenant WHERE name = $1
                ORDER BY 2 DESC LIMIT $3
                """,
                row => new Deletion(row.Long(), row.Long(), row.Bool()),
                tenant,
                WholeTenant,
                MaxExported
            )
            .ConfigureAwait(false);
        List<Deletion> named = [.. latest.Take(MaxExported - 1).Where(one => one.Subject != WholeTenant)];
        long rest = latest.Except(named).Select(one => one.Number).DefaultIfEmpty().Max();
        return rest == 0 ? named : [new Deletion(WholeTenant, rest, IsReplacement: false), .. named];
    }

    /// <summary>Records an archive's deletions. Those for which the tenant has no room count for every name.</summary>
    public static async ValueTask ImportAsync(SqlTransaction transaction, string tenant, List<Deletion> deletions)
    {
        const string Count = "SELECT COUNT(*) FROM (SELECT 1 FROM iridium_deletion WHERE tenant = $1 LIMIT $2) kept";
        List<long> rows = await transaction
            .QueryAsync(Count, row => row.Long(), tenant, MaxExported)
            .ConfigureAwait(false);
        foreach ((int index, Deletion deletion) in deletions.Index())
        {
            bool hasRoom = rows[0] + index < MaxExported;
            transaction.Add(
                $"{Insert} VALUES ($1, $2, $3, {Imported("$4")}) {KeepLater}",
                tenant,
                hasRoom ? deletion.Subject : WholeTenant,
                hasRoom && deletion.IsReplacement,
                deletion.Number
            );
        }
    }

    /// <summary>
    /// Returns an expression for a number from an archive. Nodes pass it on to the requests of all tenants, so it must
    /// be below that of any deletion that has yet to be committed.
    /// </summary>
    public static string Imported(string argument) =>
        $$"""(SELECT MIN(n) FROM (SELECT CAST({{argument}} AS BIGINT) AS n UNION ALL SELECT {now} - 1) earlier)""";

    /// <summary>Removes a page of the rows before a time. The latest stays, so that numbers never go back.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset cutoff)
    {
        IReadOnlyList<(string Tenant, long Subject, long Number)> page = await database
            .QueryAsync(
                $"""
                SELECT tenant, subject, number FROM iridium_deletion WHERE number < $1 AND number < {Latest}
                ORDER BY number LIMIT $2
                """,
                row => (row.Text(), row.Long(), row.Long()),
                cutoff,
                PageSize
            )
            .ConfigureAwait(false);
        // One transaction for each tenant, and no waiting for a row, because deletions lock both in other orders.
        foreach (var expired in page.GroupBy(row => row.Tenant))
        {
            long number = expired.Max(row => row.Number);
            long[] subjects = [.. expired.Select(row => row.Subject)];
            await database
                .WriteAsync("sweep", transaction =>
                    ValueTask.FromResult(Expire(transaction, expired.Key, number, subjects))
                )
                .ConfigureAwait(false);
        }
        return page.Count == PageSize;
    }

    private static SqlStatement Expire(SqlTransaction transaction, string tenant, long number, long[] subjects)
    {
        transaction.Add(
            "UPDATE iridium_tenant SET expired_deletion = $2 WHERE name = $1 AND expired_deletion < $2",
            tenant,
            number
        );
        return transaction.Add(
            """
            DELETE FROM iridium_deletion WHERE tenant = $1 AND subject IN (
                SELECT subject FROM iridium_deletion
                WHERE tenant = $1 AND subject {in $3} AND number <= $2 {skip_locked})
            """,
            tenant,
            number,
            subjects
        );
    }

    /// <summary>
    /// An import that was not published and a service that never started have run none. A row that has given up its
    /// name was recorded then.
    /// </summary>
    private static bool MayHaveRunRequests(ProgramRecord program) =>
        program is not ({ IsStaged: true } or { Origin.Kind: ProgramKind.Service, State.Status: ProgramStatus.Failed })
        && !program.Id.Name.StartsWith('/');
}
