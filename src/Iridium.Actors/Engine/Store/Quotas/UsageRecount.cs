using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>How many programs a tenant is counted with, and how many it has, as of one moment.</summary>
/// <remarks>
/// Every commit changes both by the same amount. So their difference stays valid while nodes run, and a repair need not
/// count again while it holds a lock.
/// </remarks>
/// <param name="Repairs">How often the tenant's usage had been repaired.</param>
internal sealed record UsageRecount(long Tenant, long Repairs, long Counted, long Actual)
{
    private static SqlText CountPage(long tenant, string after, int limit) =>
        $"""
            SELECT COUNT(*) AS programs, MAX(name) AS last_name FROM (
                SELECT name
                FROM iridium_program p {Db.ByName}
                WHERE tenant = {tenant} AND name > {after} ORDER BY name LIMIT {limit}) page
            """;

    public bool IsCorrect => Counted == Actual;

    /// <summary>Reads the catalog in pages of one snapshot, for as long as that takes.</summary>
    /// <returns>Null if there is no such tenant.</returns>
    public static Task<UsageRecount?> ReadAsync(
        SqlDatabase database,
        string tenant,
        int pageSize,
        CancellationToken cancellationToken
    ) => database.ReadAsync(NodeTask.Administration, async transaction =>
        {
            List<(long Id, long Repairs)> found = await transaction.QueryAsync(
                $"SELECT id, recounts FROM iridium_tenant WHERE name = {tenant}",
                row => (row.Long("id"), row.Long("recounts"))
            );
            if (found is not [var (id, repairs)])
                return null;
            TenantUsage counted = (await TenantTable.ReadAsync(transaction, id)).Usage;
            long programs = 0;
            for (string? after = ""; after is not null && !cancellationToken.IsCancellationRequested; )
            {
                transaction.RenewDeadline();
                List<(long Programs, string? Last)> page = await transaction.QueryAsync(
                    CountPage(id, after, pageSize),
                    row => (row.Long("programs"), row.TextOrNull("last_name"))
                );
                programs += page[0].Programs;
                after = page[0].Programs == pageSize ? page[0].Last : null;
            }
            return cancellationToken.IsCancellationRequested
                ? null
                : new UsageRecount(id, repairs, counted.Programs, programs);
        });

    /// <summary>Adds the difference to the tenant's usage, unless another repair has done so.</summary>
    public Task RepairAsync(SqlDatabase database) =>
        database.WriteAsync(NodeTask.Administration, "repair", async transaction =>
        {
            SqlText fence =
                $"UPDATE iridium_tenant SET recounts = recounts + 1 WHERE id = {Tenant} AND recounts = {Repairs}";
            if (await transaction.ExecuteAsync(fence) > 0)
                TenantTable.AddUsage(transaction, $"id = {Tenant}", programs: Actual - Counted);
            return true;
        });
}
