using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>What a tenant is counted with, and what its rows add up to, as of one moment.</summary>
/// <remarks>
/// Every commit changes both by the same amount. So their difference stays valid while nodes run, and a repair need not
/// count again while it holds a lock.
/// </remarks>
/// <param name="Repairs">How often the tenant's usage had been repaired.</param>
internal sealed record UsageRecount(long Tenant, long Repairs, TenantUsage Counted, TenantUsage Actual)
{
    private static SqlText SumPage(long tenant, string after, int limit) =>
        $"""
            SELECT COUNT(*) AS programs, CAST(COALESCE(SUM(bytes), 0) AS BIGINT) AS bytes, MAX(name) AS last_name FROM (
                SELECT name, billed_bytes + {SqlText.Raw(StoreTable.Programs.SizeOf("p"))} AS bytes
                FROM iridium_program p {Db.Index("iridium_program_name")}
                WHERE tenant = {tenant} AND name > {after} ORDER BY name LIMIT {limit}) page
            """;

    public bool IsCorrect => Counted.Programs == Actual.Programs && Counted.StoredBytes == Actual.StoredBytes;

    /// <summary>Reads the catalog in pages of one snapshot, for as long as that takes.</summary>
    /// <returns>Null if there is no such tenant.</returns>
    public static Task<UsageRecount?> ReadAsync(
        SqlDatabase database,
        string tenant,
        int pageSize,
        CancellationToken cancellationToken
    ) =>
        database.ReadAsync(async transaction =>
        {
            List<(long Id, long Repairs)> found = await transaction.QueryAsync(
                $"SELECT id, recounts FROM iridium_tenant WHERE name = {tenant}",
                row => (row.Long("id"), row.Long("recounts"))
            );
            if (found is not [var (id, repairs)])
                return null;
            TenantUsage counted = await TenantTable.ReadUsageAsync(transaction, id);
            long programs = 0;
            long bytes = 0;
            for (string? after = ""; after is not null && !cancellationToken.IsCancellationRequested; )
            {
                transaction.RenewDeadline();
                List<(long Programs, long Bytes, string? Last)> page = await transaction.QueryAsync(
                    SumPage(id, after, pageSize),
                    row => (row.Long("programs"), row.Long("bytes"), row.TextOrNull("last_name"))
                );
                programs += page[0].Programs;
                bytes += page[0].Bytes;
                after = page[0].Programs == pageSize ? page[0].Last : null;
            }
            foreach (StoreTable table in StoreTable.Billed.Where(table => table != StoreTable.Programs))
            {
                transaction.RenewDeadline();
                SqlText sum =
                    $"SELECT CAST({SqlText.Raw(table.Sum())} AS BIGINT) FROM iridium_tenant t WHERE t.id = {id}";
                bytes += await transaction.FindAsync<long>(sum);
            }
            // A newer release may bill tables that this one cannot count, and a repair would take those bytes away.
            int schema = await transaction.FindAsync<int>($"SELECT MAX(version) FROM iridium_schema");
            if (schema > StoreSchema.Version)
                bytes = counted.StoredBytes;
            TenantUsage actual = counted with { Programs = programs, StoredBytes = bytes };
            return cancellationToken.IsCancellationRequested ? null : new UsageRecount(id, repairs, counted, actual);
        });

    /// <summary>Adds the difference to the tenant's usage, unless another repair has done so.</summary>
    public Task RepairAsync(SqlDatabase database) => database.WriteAsync("repair", async transaction =>
        {
            SqlText fence =
                $"UPDATE iridium_tenant SET recounts = recounts + 1 WHERE id = {Tenant} AND recounts = {Repairs}";
            var difference = new TenantUsage
            {
                Programs = Actual.Programs - Counted.Programs,
                StoredBytes = Actual.StoredBytes - Counted.StoredBytes,
            };
            if (await transaction.ExecuteAsync(fence) > 0)
                TenantTable.AddUsage(transaction, $"id = {Tenant}", difference);
            return true;
        });
}
