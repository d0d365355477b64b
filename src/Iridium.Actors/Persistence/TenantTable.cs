using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// A tenant's row. Its lock serializes the changes to the tenant's limits and deployments. Commits do not take it.
/// </summary>
internal sealed record LockedTenant(long Id);

/// <summary>A change to a tenant's settings. What is not set stays as it is.</summary>
internal sealed record TenantChange
{
    public TenantLimits? Limits { get; init; }

    public Grants? Grants { get; init; }

    public bool? IsSuspended { get; init; }

    /// <summary>Whether <see cref="Isolation"/> is set, which can be to null.</summary>
    public bool SetsIsolation { get; init; }

    public TenantIsolation? Isolation { get; init; }
}

/// <summary>Tenants, with their settings and usage.</summary>
internal static class TenantTable
{
    /// <summary>The id of the tenant whose name is the first argument.</summary>
    public const string IdByName = "(SELECT id FROM iridium_tenant WHERE name = $1)";

    private const string OfTenant = "FROM iridium_usage u WHERE u.tenant = iridium_tenant.id";

    private const string Programs = $"(SELECT CAST(COALESCE(SUM(u.programs), 0) AS BIGINT) {OfTenant})";

    /// <summary>The programs of deleted deployments that their jobs have not removed yet.</summary>
    private static readonly string Deleted = $"""
        (SELECT CAST(COALESCE(SUM(j.total - j.succeeded), 0) AS BIGINT) FROM iridium_job j
            WHERE j.owner = iridium_tenant.name AND j.status = {(int)JobStatus.Running}
                AND j.kind = {(int)JobAction.DeleteDeployment} AND j.total > j.succeeded)
        """;

    /// <summary>
    /// The programs that count toward the limit <c>$2</c>. Deleted ones are exempt only up to that limit, or else slow
    /// deletions would let a tenant keep any number of rows.
    /// </summary>
    private static readonly string Limited = $"({Programs} - CASE WHEN {Deleted} < $2 THEN {Deleted} ELSE $2 END)";

    private const string StoredBytesOfTenant = $"(SELECT CAST(COALESCE(SUM(u.stored_bytes), 0) AS BIGINT) {OfTenant})";

    private const string Select = $"""
        SELECT name, max_programs, max_stored_bytes, max_program_memory_bytes, max_memory_bytes, max_fuel_per_call,
            max_fuel_per_second, max_calls_per_second, max_concurrent_host_calls, max_concurrent_jobs, {Programs},
            (SELECT CAST(COALESCE(SUM(u.calls), 0) AS BIGINT) {OfTenant}),
            (SELECT CAST(COALESCE(SUM(u.fuel), 0) AS BIGINT) {OfTenant}),
            {StoredBytesOfTenant}, is_suspended, grants, isolation
        FROM iridium_tenant
        """;

    // It takes a row that no other transaction holds, or else the new slot $7, so it never waits.
    private static readonly string InsertUsage = $$"""
        INSERT INTO iridium_usage (tenant, slot, programs, calls, fuel, stored_bytes)
        SELECT id, COALESCE((SELECT u.slot {{OfTenant}} LIMIT 1 {skip_locked}), $7), $2, $3, $4,
            $5 + (SELECT COALESCE(SUM({{StoredBytes.Unbilled}}), 0) FROM iridium_program WHERE instance {in $6})
            + (SELECT COALESCE(SUM({{BilledTable.Programs.SizeOf("p")}}), 0) FROM iridium_program p
                WHERE p.instance {in $8})
        FROM iridium_tenant
        """;

    private const string OrAddUsage = """
        ON CONFLICT (tenant, slot) DO UPDATE SET programs = iridium_usage.programs + excluded.programs,
            calls = iridium_usage.calls + excluded.calls, fuel = iridium_usage.fuel + excluded.fuel,
            stored_bytes = iridium_usage.stored_bytes + excluded.stored_bytes
        """;

    public static Task<TenantDescription?> FindAsync(SqlDatabase database, string tenant) =>
        database.FindAsync($"{Select} WHERE name = $1", Read, tenant);

    public static Task<IReadOnlyList<TenantDescription>> ListAsync(SqlDatabase database, string? after, int limit) =>
        database.QueryAsync(
            $"{Select} WHERE name > $1 AND name NOT LIKE '#%' ORDER BY name LIMIT $2",
            Read,
            after ?? "",
            limit
        );

    public static async ValueTask<TenantUsage> ReadUsageAsync(SqlTransaction transaction, long tenant) =>
        (await transaction.QueryAsync($"{Select} WHERE id = $1", Read, tenant).ConfigureAwait(false))[0].Usage;

    public static SqlQuery<LockedTenant> Lock(SqlTransaction transaction, string tenant) =>
        transaction.Add("SELECT id FROM iridium_tenant WHERE name = $1 {lock}", ReadLocked, tenant);

    public static async ValueTask<LockedTenant?> LockAsync(SqlTransaction transaction, string tenant)
    {
        SqlQuery<LockedTenant> query = Lock(transaction, tenant);
        await transaction.FlushAsync().ConfigureAwait(false);
        return query.Rows.SingleOrDefault();
    }

    /// <summary>Adds a tenant if it does not exist. It takes no lock on one that does.</summary>
    public static void Create(SqlTransaction transaction, string tenant) =>
        transaction.Add(
            """
            INSERT INTO iridium_tenant (name) SELECT $1 WHERE NOT EXISTS (SELECT 1 FROM iridium_tenant WHERE name = $1)
            ON CONFLICT DO NOTHING
            """,
            tenant
        );

    public static async ValueTask<LockedTenant> CreateAndLockAsync(SqlTransaction transaction, string tenant) =>
        (
            await transaction
                .QueryAsync(
                    """
                    INSERT INTO iridium_tenant (name) VALUES ($1)
                    ON CONFLICT (name) DO UPDATE SET is_provisional = 0 RETURNING id
                    """,
                    ReadLocked,
                    tenant
                )
                .ConfigureAwait(false)
        )[0];

    /// <summary>Keeps other transactions from creating programs of a tenant that has a limit of programs.</summary>
    /// <returns>The number of its programs that count toward the limit.</returns>
    public static async ValueTask<long> LockQuotaAsync(SqlTransaction transaction, string tenant, long maxPrograms)
    {
        transaction.Lock(AdvisoryLock.Quota, tenant);
        List<long> programs = await transaction
            .QueryAsync($"SELECT {Limited} FROM iridium_tenant WHERE name = $1", row => row.Long(), tenant, maxPrograms)
            .ConfigureAwait(false);
        return programs.SingleOrDefault();
    }

    /// <summary>
    /// Makes the transaction fail if the tenant would have more programs than this. It takes the same lock as
    /// <see cref="LockQuotaAsync"/>, so it should directly precede the commit.
    /// </summary>
    public static void RequireAtMost(SqlTransaction transaction, string tenant, long maxPrograms)
    {
        transaction.Lock(AdvisoryLock.Quota, tenant);
        transaction.Require(
            transaction.Add(
                $"SELECT id FROM iridium_tenant WHERE name = $1 AND {Limited} <= $2",
                _ => true,
                tenant,
                maxPrograms
            )
        );
    }

    /// <summary>Fails a transaction that has added rows, if the tenant now stores more than it may.</summary>
    /// <param name="subject">What was added, as the start of a sentence.</param>
    /// <exception cref="QuotaExceededException">The tenant has no room.</exception>
    public static async ValueTask RequireRoomAsync(
        SqlTransaction transaction,
        string tenant,
        long? maxBytes,
        string subject
    )
    {
        if (maxBytes is null)
            return;
        List<long> stored = await transaction
            .QueryAsync($"SELECT {StoredBytesOfTenant} FROM iridium_tenant WHERE name = $1", row => row.Long(), tenant)
            .ConfigureAwait(false);
        if (stored.SingleOrDefault() > maxBytes)
            throw new QuotaExceededException(
                $"{subject} was not stored: tenant {tenant} would store {stored[0]:N0} bytes, and its limit is "
                    + $"{maxBytes:N0} (MaxStoredBytes). Delete programs or deployments, or raise the limit."
            )
            {
                Limit = nameof(TenantLimits.MaxStoredBytes),
            };
    }

    /// <summary>Adds to a tenant's usage, without waiting for any other transaction.</summary>
    /// <param name="billed">
    /// Programs whose <see cref="StoredBytes.Unbilled"/> are added too. The caller must then mark them as billed.
    /// </param>
    /// <param name="created">Programs whose new catalog rows are added too.</param>
    public static void AddUsage(
        SqlTransaction transaction,
        long tenant,
        TenantUsage usage,
        long[] billed,
        long[]? created = null
    ) => transaction.Add($"{InsertUsage} WHERE id = $1 {OrAddUsage}", UsageArguments(tenant, usage, billed, created));

    /// <inheritdoc cref="AddUsage(SqlTransaction, long, TenantUsage, long[], long[])"/>
    public static void AddUsage(
        SqlTransaction transaction,
        string tenant,
        TenantUsage usage,
        long[] billed,
        long[]? created = null
    ) => transaction.Add($"{InsertUsage} WHERE name = $1 {OrAddUsage}", UsageArguments(tenant, usage, billed, created));

    public static Task AddUsageAsync(SqlDatabase database, string tenant, long calls, long fuel) =>
        database.WriteAsync("usage", transaction =>
        {
            Create(transaction, tenant);
            AddUsage(transaction, tenant, new TenantUsage { Calls = calls, Fuel = fuel }, []);
            return ValueTask.FromResult(true);
        });

    public static Task UpdateAsync(SqlDatabase database, string tenant, TenantChange change) =>
        database.WriteAsync("tenant", async transaction =>
        {
            long id = (await CreateAndLockAsync(transaction, tenant).ConfigureAwait(false)).Id;
            if (change.IsSuspended is { } value)
                transaction.Add("UPDATE iridium_tenant SET is_suspended = $2 WHERE id = $1", id, value);
            if (change.Grants is { } grants)
                transaction.Add("UPDATE iridium_tenant SET grants = $2 WHERE id = $1", id, grants.ToStored());
            if (change.Isolation is { Kind: IsolationKind.Shared })
                await SecretTable.RequireNoneAsync(transaction, id).ConfigureAwait(false);
            if (change.SetsIsolation)
                transaction.Add(
                    "UPDATE iridium_tenant SET isolation = $2 WHERE id = $1",
                    id,
                    change.Isolation?.ToString()
                );
            if (change.Limits is { } limits)
            {
                transaction.Add(
                    """
                    UPDATE iridium_tenant SET max_programs = $2, max_stored_bytes = $3, max_program_memory_bytes = $4,
                        max_memory_bytes = $5,
                        max_fuel_per_call = $6, max_fuel_per_second = $7, max_calls_per_second = $8,
                        max_concurrent_host_calls = $9, max_concurrent_jobs = $10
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
                    (long?)limits.MaxConcurrentHostCalls,
                    (long?)limits.MaxConcurrentJobs
                );
            }
            return Revisions.Advance(transaction, tenant);
        });

    private static SqlValue[] UsageArguments(SqlValue tenant, TenantUsage usage, long[] billed, long[]? created) =>
        [
            tenant,
            usage.Programs,
            usage.Calls,
            usage.Fuel,
            usage.StoredBytes,
            billed,
            Random.Shared.NextInt64(),
            created ?? [],
        ];

    private static LockedTenant ReadLocked(SqlRow row) => new(row.Long());

    private static TenantDescription Read(SqlRow row) =>
        new()
        {
            Name = row.Text(),
            Limits = new TenantLimits
            {
                MaxPrograms = row.LongOrNull(),
                MaxStoredBytes = row.LongOrNull(),
                MaxProgramMemoryBytes = (int?)row.LongOrNull(),
                MaxMemoryBytes = row.LongOrNull(),
                MaxFuelPerCall = row.LongOrNull(),
                MaxFuelPerSecond = row.LongOrNull(),
                MaxCallsPerSecond = (int?)row.LongOrNull(),
                MaxConcurrentHostCalls = (int?)row.LongOrNull(),
                MaxConcurrentJobs = (int?)row.LongOrNull(),
            },
            Usage = new TenantUsage
            {
                Programs = row.Long(),
                Calls = row.Long(),
                Fuel = row.Long(),
                StoredBytes = row.Long(),
            },
            IsSuspended = row.Bool(),
            Grants = Grants.FromStored(row.Text()),
            Isolation = row.TextOrNull() is { } isolation ? TenantIsolation.Parse(isolation) : null,
        };
}
