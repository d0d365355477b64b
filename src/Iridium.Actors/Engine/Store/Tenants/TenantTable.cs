using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Engine.Store;

/// <summary>A change to a tenant's settings. What is not set stays as it is.</summary>
internal sealed record TenantChange
{
    public TenantLimits? Limits { get; init; }

    public Grants? Grants { get; init; }

    public bool? IsSuspended { get; init; }

    public DateTimeOffset? LinksRevokedAt { get; init; }

    /// <summary>Whether <see cref="Isolation"/> is set, which can be to null.</summary>
    public bool SetsIsolation { get; init; }

    public TenantIsolation? Isolation { get; init; }
}

/// <summary>Tenants, with their settings and usage.</summary>
internal sealed class TenantTable(SqlDatabase database)
{
    /// <summary>
    /// Returns an expression for the id of a tenant. It is null during an import, which hides the rows that have
    /// arrived so far from every query that begins with the tenant's name.
    /// </summary>
    public static SqlText IdOf(string? name) =>
        $"(SELECT id FROM iridium_tenant WHERE name = {name} AND NOT is_importing)";

    /// <summary>Like <see cref="IdOf"/>, but also during an import, in which the tenant keeps its settings.</summary>
    public static SqlText RowOf(string? name) => $"(SELECT id FROM iridium_tenant WHERE name = {name})";

    private static readonly SqlText OfTenant = $"FROM iridium_usage u WHERE u.tenant = iridium_tenant.id";

    private static readonly SqlText Programs = $"(SELECT CAST(COALESCE(SUM(u.programs), 0) AS BIGINT) {OfTenant})";

    public static readonly SqlText Select = $"""
        SELECT id, name, stamp, max_stored_bytes, max_program_memory_bytes, max_memory_bytes, max_fuel_per_call,
            max_fuel_per_second, max_calls_per_second, max_concurrent_host_calls, max_concurrent_jobs,
            {Programs} AS programs,
            (SELECT CAST(COALESCE(SUM(u.calls), 0) AS BIGINT) {OfTenant}) AS calls,
            (SELECT CAST(COALESCE(SUM(u.fuel), 0) AS BIGINT) {OfTenant}) AS fuel,
            stored_bytes, history_bytes, max_history_bytes, grants, isolation, link_epoch,
            {PauseTable.IsSuspended($"iridium_tenant.id")} AS is_suspended
        FROM iridium_tenant
        """;

    private readonly Batcher<(string Tenant, DeploymentUsage Used, bool Creates), bool> _usage = new(
        database,
        lanes: 2,
        (shared, batch) => database.WriteAsync(shared, "usage", transaction =>
            {
                // Two statements of one transaction must not add to the same row; see AddIndependent.
                foreach (var items in batch.GroupBy(item => item.Tenant))
                {
                    if (items.Any(item => item.Creates))
                        Create(transaction, items.Key);
                    DeploymentUsage[] used = DeploymentUsage.Sum(items.Select(item => item.Used));
                    AddUsage(transaction, $"name = {items.Key} AND deleted_by IS NULL", programs: 0, used);
                }
                return ValueTask.FromResult(new bool[batch.Length]);
            })
    );

    public Task<TenantDescription?> FindAsync(string tenant) =>
        database.FindAsync(
            SqlAccount.For(NodeTask.Administration, tenant),
            $"{Select} WHERE name = {tenant} AND NOT is_provisional",
            Read
        );

    public Task<IReadOnlyList<TenantDescription>> ListAsync(string? after, int limit) =>
        database.QueryAsync(
            NodeTask.Administration,
            $"""
            {Select} WHERE name > {after ?? ""} AND deleted_by IS NULL AND NOT is_provisional
            ORDER BY name LIMIT {limit}
            """,
            Read
        );

    public IAsyncEnumerable<TenantDescription> ReadAllAsync(int pageSize, CancellationToken cancellationToken) =>
        Paging.ReadAllAsync<TenantDescription>(pageSize, last => ListAsync(last?.Name, pageSize), cancellationToken);

    public static async ValueTask<TenantDescription> ReadAsync(SqlTransaction transaction, long tenant) =>
        (await transaction.QueryAsync($"{Select} WHERE id = {tenant}", Read))[0];

    /// <summary>
    /// Locks a tenant's row, which serializes the changes to its limits and deployments. Commits do not take the lock.
    /// </summary>
    /// <returns>The tenant's id; null if there is no such tenant, or if it is being imported.</returns>
    public static ValueTask<long?> LockAsync(SqlTransaction transaction, string tenant) =>
        transaction.FindAsync<long?>(
            $"SELECT id FROM iridium_tenant WHERE name = {tenant} AND NOT is_importing {Db.Lock}"
        );

    /// <summary>Like <see cref="LockAsync"/>, but also during an import.</summary>
    public static ValueTask<long?> LockRowAsync(SqlTransaction transaction, string tenant) =>
        transaction.FindAsync<long?>($"SELECT id FROM iridium_tenant WHERE name = {tenant} {Db.Lock}");

    /// <summary>Like <see cref="LockAsync"/>, without a round trip.</summary>
    public static void Lock(SqlTransaction transaction, long tenant) =>
        transaction.Add<long>($"SELECT id FROM iridium_tenant WHERE id = {tenant} {Db.Lock}");

    /// <summary>Waits for the tenant's creations in flight, and keeps out later ones.</summary>
    public static void ExcludeCreations(SqlTransaction transaction, long tenant) =>
        transaction.Add<long>($"SELECT id FROM iridium_tenant WHERE id = {tenant} {Db.Exclusive}");

    /// <summary>Adds a tenant if it does not exist. It takes no lock on one that does.</summary>
    public static void Create(SqlTransaction transaction, string tenant) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_tenant (name) SELECT {tenant} WHERE NOT EXISTS (SELECT 1 FROM iridium_tenant
                WHERE name = {tenant})
            ON CONFLICT DO NOTHING
            """
        );

    /// <returns>The tenant's id.</returns>
    /// <exception cref="ProgramSuspendedException">The tenant is being deleted, and still has its name.</exception>
    public static async ValueTask<long> CreateAndLockAsync(SqlTransaction transaction, string tenant)
    {
        SqlQuery<long> locked = transaction.Add<long>(
            $"""
            INSERT INTO iridium_tenant (name) VALUES ({tenant})
            ON CONFLICT (name) DO UPDATE SET is_provisional = FALSE RETURNING id
            """
        );
        await DeletionJobs.RequireNoneAsync(transaction, tenant);
        return locked.Rows[0];
    }

    /// <summary>Adds to a tenant's usage, without waiting for any other transaction.</summary>
    /// <remarks>It takes a row that no other transaction holds, or else a new slot.</remarks>
    /// <param name="tenant">A condition on the tenant's row.</param>
    /// <param name="used">That of different deployments. However many there are, they take one statement.</param>
    public static void AddUsage(
        SqlTransaction transaction,
        SqlText tenant,
        long programs,
        params DeploymentUsage[] used
    )
    {
        List<SqlText> rows = [];
        foreach (DeploymentUsage part in used.DefaultIfEmpty(new DeploymentUsage()))
        {
            long added = rows is [] ? programs : 0;
            rows.Add($"SELECT {part.Deployment} AS deployment, {added} AS p, {part.Calls} AS c, {part.Fuel} AS f");
        }
        SqlText free = $"SELECT u.slot {OfTenant} AND u.deployment = n.deployment LIMIT 1 {Db.SkipLocked}";
        transaction.AddIndependent(
            $"""
            INSERT INTO iridium_usage (tenant, deployment, slot, programs, calls, fuel)
            SELECT id, n.deployment, COALESCE(({free}), {Random.Shared.NextInt64()}), n.p, n.c, n.f
            FROM iridium_tenant, ({(rows is [var only] ? only : SqlText.Join(" UNION ALL ", rows))}) n WHERE {tenant}
            ON CONFLICT (tenant, deployment, slot) DO UPDATE SET programs = iridium_usage.programs + excluded.programs,
                calls = iridium_usage.calls + excluded.calls, fuel = iridium_usage.fuel + excluded.fuel
            """
        );
    }

    /// <summary>Adds usage that no commit has. Deleting a deployment causes that for all its active programs.</summary>
    public Task AddUsageAsync(string tenant, DeploymentUsage used, bool creates = true) =>
        _usage.RunAsync(tenant, (tenant, used, creates));

    public Task<IReadOnlyList<DeploymentUsage>> ListUsageAsync(string tenant) =>
        database.QueryAllAsync<DeploymentUsage>(
            SqlAccount.For(NodeTask.Administration, tenant),
            last =>
                $"""
                    SELECT deployment, CAST(SUM(calls) AS BIGINT) AS calls, CAST(SUM(fuel) AS BIGINT) AS fuel
                    FROM iridium_usage WHERE tenant = {RowOf(tenant)}
                        {SqlText.If(last is not null, $"AND deployment > {last?.Deployment}")} GROUP BY 1 ORDER BY 1
                    """,
            row => new DeploymentUsage(row.Text("deployment"), row.Long("calls"), row.Long("fuel"))
        );

    /// <summary>Creates the tenant if necessary, and changes its settings.</summary>
    public Task UpdateAsync(string tenant, TenantChange change) =>
        database.WriteAsync(NodeTask.Settings, "tenant", async transaction =>
        {
            long id = await CreateAndLockAsync(transaction, tenant);
            if (change.IsSuspended is { } value)
                new PauseTable(database).SetSuspended(transaction, id, value);
            // A counter would repeat its values after a restore, and spare the links that were made with them.
            if (change.LinksRevokedAt?.ToUnixTimeMilliseconds() is { } now)
                transaction.Add(
                    $"""
                    UPDATE iridium_tenant
                    SET link_epoch = CASE WHEN link_epoch < {now} THEN {now} ELSE link_epoch + 1 END WHERE id = {id}
                    """
                );
            if (change.Grants is { } grants)
                transaction.Add($"UPDATE iridium_tenant SET grants = {grants.ToStored()} WHERE id = {id}");
            if (change.Isolation is { Kind: IsolationKind.Shared })
                await SecretTable.RequireNoneAsync(transaction, id);
            if (change.SetsIsolation)
                transaction.Add(
                    $"UPDATE iridium_tenant SET isolation = {change.Isolation?.ToString()} WHERE id = {id}"
                );
            if (change.Limits is { } limits)
                SetLimits(transaction, id, limits);
            return Revisions.Advance(transaction, tenant);
        });

    public static void SetLimits(SqlTransaction transaction, long id, TenantLimits limits) =>
        transaction.Add(
            $"""
            UPDATE iridium_tenant SET max_stored_bytes = {limits.MaxStoredBytes},
                max_program_memory_bytes = {(long?)limits.MaxProgramMemoryBytes},
                max_history_bytes = {limits.MaxHistoryBytes},
                max_memory_bytes = {limits.MaxMemoryBytes}, max_fuel_per_call = {limits.MaxFuelPerCall},
                max_fuel_per_second = {limits.MaxFuelPerSecond},
                max_calls_per_second = {(long?)limits.MaxCallsPerSecond},
                max_concurrent_host_calls = {(long?)limits.MaxConcurrentHostCalls},
                max_concurrent_jobs = {(long?)limits.MaxConcurrentJobs}
            WHERE id = {id}
            """
        );

    public static TenantDescription Read(SqlRow row) =>
        new()
        {
            Name = row.Text("name"),
            Limits = new TenantLimits
            {
                MaxStoredBytes = row.LongOrNull("max_stored_bytes"),
                MaxHistoryBytes = row.LongOrNull("max_history_bytes"),
                MaxProgramMemoryBytes = (int?)row.LongOrNull("max_program_memory_bytes"),
                MaxMemoryBytes = row.LongOrNull("max_memory_bytes"),
                MaxFuelPerCall = row.LongOrNull("max_fuel_per_call"),
                MaxFuelPerSecond = row.LongOrNull("max_fuel_per_second"),
                MaxCallsPerSecond = (int?)row.LongOrNull("max_calls_per_second"),
                MaxConcurrentHostCalls = (int?)row.LongOrNull("max_concurrent_host_calls"),
                MaxConcurrentJobs = (int?)row.LongOrNull("max_concurrent_jobs"),
            },
            Usage = new TenantUsage
            {
                Programs = row.Long("programs"),
                Calls = row.Long("calls"),
                Fuel = row.Long("fuel"),
                StoredBytes = row.Long("stored_bytes"),
                HistoryBytes = row.Long("history_bytes"),
            },
            IsSuspended = row.Bool("is_suspended"),
            LinkEpoch = row.Long("link_epoch"),
            Grants = Grants.FromStored(row.Text("grants")),
            Isolation = row.TextOrNull("isolation") is { } isolation ? TenantIsolation.Parse(isolation) : null,
        };
}
