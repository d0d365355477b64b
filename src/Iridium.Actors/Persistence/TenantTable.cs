using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// A tenant's row. Its lock serializes everything that creates, ends, watches or deletes the tenant's programs.
/// </summary>
internal sealed record LockedTenant(long Id, long Programs);

/// <summary>Tenants, with their limits and usage.</summary>
internal static class TenantTable
{
    /// <summary>The id of the tenant whose name is the first argument.</summary>
    public const string IdByName = "(SELECT id FROM iridium_tenant WHERE name = $1)";

    private const string Select = """
        SELECT name, max_programs, max_stored_bytes, max_program_memory_bytes, max_memory_bytes, max_fuel_per_call,
            max_fuel_per_second,
            max_calls_per_second, max_concurrent_host_calls, programs, calls, fuel, stored_bytes, is_suspended
        FROM iridium_tenant
        """;

    public static Task<TenantDescription?> FindAsync(SqlDatabase database, string tenant) =>
        database.FindAsync($"{Select} WHERE name = $1", Read, tenant);

    public static Task<IReadOnlyList<TenantDescription>> ListAsync(SqlDatabase database, string? after, int limit) =>
        database.QueryAsync($"{Select} WHERE name > $1 ORDER BY name LIMIT $2", Read, after ?? "", limit);

    public static SqlQuery<LockedTenant> Lock(SqlTransaction transaction, string tenant) =>
        transaction.Add("SELECT id, programs FROM iridium_tenant WHERE name = $1 {lock}", ReadLocked, tenant);

    public static async ValueTask<LockedTenant?> LockAsync(SqlTransaction transaction, string tenant)
    {
        SqlQuery<LockedTenant> query = Lock(transaction, tenant);
        await transaction.FlushAsync().ConfigureAwait(false);
        return query.Rows.SingleOrDefault();
    }

    public static async ValueTask<LockedTenant> CreateAndLockAsync(SqlTransaction transaction, string tenant) =>
        (
            await transaction
                .QueryAsync(
                    "INSERT INTO iridium_tenant (name) VALUES ($1) ON CONFLICT (name) DO UPDATE SET programs = "
                        + "iridium_tenant.programs RETURNING id, programs",
                    ReadLocked,
                    tenant
                )
                .ConfigureAwait(false)
        )[0];

    /// <param name="billed">
    /// Programs whose <see cref="StoredBytes.Unbilled"/> are added too. The caller must then mark them as billed.
    /// </param>
    public static void AddUsage(SqlTransaction transaction, long tenant, TenantUsage usage, long[] billed) =>
        transaction.Add(
            $$"""
            UPDATE iridium_tenant SET programs = programs + $2, calls = calls + $3, fuel = fuel + $4,
                stored_bytes = stored_bytes + $5 + (SELECT COALESCE(SUM({{StoredBytes.Unbilled}}), 0)
                FROM iridium_program WHERE instance {in $6})
            WHERE id = $1
            """,
            tenant,
            usage.Programs,
            usage.Calls,
            usage.Fuel,
            usage.StoredBytes,
            billed
        );

    public static Task AddUsageAsync(SqlDatabase database, string tenant, long calls, long fuel) =>
        database.ExecuteAsync(
            "usage",
            """
            INSERT INTO iridium_tenant (name, calls, fuel) VALUES ($1, $2, $3)
            ON CONFLICT (name) DO UPDATE SET calls = iridium_tenant.calls + $2, fuel = iridium_tenant.fuel + $3
            """,
            tenant,
            calls,
            fuel
        );

    public static Task UpdateAsync(SqlDatabase database, string tenant, TenantLimits? limits, bool? isSuspended) =>
        database.WriteAsync("tenant", async transaction =>
        {
            long id = (await CreateAndLockAsync(transaction, tenant).ConfigureAwait(false)).Id;
            if (isSuspended is { } value)
                transaction.Add("UPDATE iridium_tenant SET is_suspended = $2 WHERE id = $1", id, value);
            if (limits is not null)
            {
                transaction.Add(
                    """
                    UPDATE iridium_tenant SET max_programs = $2, max_stored_bytes = $3, max_program_memory_bytes = $4,
                        max_memory_bytes = $5,
                        max_fuel_per_call = $6, max_fuel_per_second = $7, max_calls_per_second = $8,
                        max_concurrent_host_calls = $9
                    WHERE id = $1
                    """,
                    id,
                    limits.MaxPrograms,
                    limits.MaxStoredBytes,
                    (long?)limits.MaxProgramMemoryBytes,
                    limits.MaxMemoryBytes,
                    limits.MaxFuelPerCall,
                    limits.MaxFuelPerSecond,
                    (long?)limits.MaxCallsPerSecond,
                    (long?)limits.MaxConcurrentHostCalls
                );
            }
            return LeaseTable.AdvanceRevision(transaction);
        });

    private static LockedTenant ReadLocked(SqlRow row) => new(row.Long(), row.Long());

    private static TenantDescription Read(SqlRow row) =>
        new(
            row.Text(),
            new TenantLimits
            {
                MaxPrograms = row.LongOrNull(),
                MaxStoredBytes = row.LongOrNull(),
                MaxProgramMemoryBytes = (int?)row.LongOrNull(),
                MaxMemoryBytes = row.LongOrNull(),
                MaxFuelPerCall = row.LongOrNull(),
                MaxFuelPerSecond = row.LongOrNull(),
                MaxCallsPerSecond = (int?)row.LongOrNull(),
                MaxConcurrentHostCalls = (int?)row.LongOrNull(),
            },
            new TenantUsage(row.Long(), row.Long(), row.Long(), row.Long()),
            row.Bool()
        );
}
