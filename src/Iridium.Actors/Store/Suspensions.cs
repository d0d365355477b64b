using System.Globalization;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>
/// Suspends and resumes programs and deployments. A suspended program is never activated, and a suspended deployment
/// creates no instances. The mark is the id of the move or import that set it.
/// </summary>
internal sealed class Suspensions(SqlDatabase database)
{
    /// <summary>Bounds the deployment rows that one transaction locks.</summary>
    private const int DeploymentPage = 500;

    public static long NewId() => Random.Shared.NextInt64(1L << 60, 1L << 62);

    public static string Format(long id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <exception cref="ArgumentException">The text is not an id.</exception>
    public static long Parse(string id, string parameter) =>
        id.Length == 16
        && long.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long value)
            ? value
            : throw new ArgumentException("An import's id has 16 hexadecimal digits. The import prints it.", parameter);

    /// <summary>Suspends programs, and fences their activations.</summary>
    /// <returns>Those that were active, as they were.</returns>
    public Task<List<ProgramRecord>> SuspendAsync(
        IEnumerable<ProgramRecord> programs,
        long suspension,
        DateTimeOffset now
    ) => database.WriteAsync("suspend", async transaction =>
        {
            long[] instances = [.. programs.Select(program => program.Instance)];
            List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, instances);
            transaction.Add(
                $"""
                UPDATE iridium_program SET suspension = {suspension}, epoch = {suspension}, owner = NULL,
                    wake_at = CASE WHEN owner IS NULL THEN wake_at ELSE {now} END,
                    status = CASE WHEN status <> 'running' THEN status
                        WHEN unobserved_failures > dismissed_failures THEN 'failing'
                        ELSE 'idle' END
                WHERE instance IN {instances} AND suspension IS NULL
                """
            );
            return locked.Select(program => program.Record).Where(program => program.State.Owner is not null).ToList();
        });

    /// <summary>
    /// Resumes programs. An imported watch is due from now on if its watched program has not arrived, or has ended.
    /// </summary>
    /// <returns>The number of programs that were still suspended.</returns>
    public Task<int> ResumeAsync(IEnumerable<ProgramRecord> programs) =>
        database.WriteAsync("resume", async transaction =>
        {
            long[] instances = [.. programs.Select(program => program.Instance)];
            List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, instances);
            Resume(transaction, instances);
            return locked.Count(program => program.Record.Suspension is not null);
        });

    /// <summary>Resumes programs that the transaction has locked.</summary>
    public static void Resume(SqlTransaction transaction, long[] instances)
    {
        Notices.Resume(transaction, instances);
        transaction.Add(
            $"UPDATE iridium_program SET suspension = NULL WHERE instance IN {instances} AND suspension IS NOT NULL"
        );
    }

    /// <param name="deployment">Null for all of the tenant's.</param>
    public Task<long> SuspendDeploymentsAsync(string tenant, string? deployment, long suspension) =>
        MarkDeploymentsAsync(tenant, deployment, suspension, $"suspension IS NULL");

    /// <param name="deployment">Null for all of the tenant's.</param>
    /// <param name="import">Null for any suspension.</param>
    /// <returns>The number of versions that were suspended.</returns>
    public Task<long> ResumeDeploymentsAsync(string tenant, string? deployment, long? import) =>
        MarkDeploymentsAsync(
            tenant,
            deployment,
            suspension: null,
            $"suspension = COALESCE({import}, suspension) AND {ImportTable.IsPublished("iridium_deployment")}"
        );

    private async Task<long> MarkDeploymentsAsync(
        string tenant,
        string? deployment,
        long? suspension,
        SqlText condition
    )
    {
        // The exclusive lock waits for the creations in flight, so a later read of the catalog sees their programs.
        SqlText page = $"""
            FROM iridium_deployment WHERE tenant = {TenantTable.IdOf(tenant)} AND name = COALESCE({deployment}, name)
                AND {condition} LIMIT {DeploymentPage} {Db.Exclusive}
            """;
        long total = 0;
        while (true)
        {
            int changes = await database
                .WriteAsync("suspend", async transaction =>
                {
                    await TenantTable.LockAsync(transaction, tenant);
                    // Until anything is resumed, the new deployments of a tenant that has moved are suspended too.
                    if (deployment is null || suspension is null)
                        transaction.Add($"UPDATE iridium_tenant SET moved_by = {suspension} WHERE name = {tenant}");
                    int marked = await transaction.ExecuteAsync(
                        $"UPDATE iridium_deployment SET suspension = {suspension} WHERE {Db.Rows(page)}"
                    );
                    if (marked > 0)
                        Revisions.Advance(transaction, tenant);
                    return marked;
                })
                .ConfigureAwait(false);
            total += changes;
            if (changes == 0)
                return total;
        }
    }
}
