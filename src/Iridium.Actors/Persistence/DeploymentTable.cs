using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>A template that programs are on, or that new instances get.</summary>
/// <param name="Deployment">Empty for programs that no deployment has started.</param>
/// <param name="Instances">Those that have not ended.</param>
internal sealed record UsedVersion(string Tenant, string Deployment, int Number, BlobHash Template, long Instances);

/// <summary>The versions of deployments, and which of them instances use.</summary>
internal static class DeploymentTable
{
    private static readonly string Select = $"""
        SELECT name, version, template, image, deployed_at, canary_percent, stable_version, suspension
        FROM iridium_deployment d WHERE tenant = {TenantTable.IdByName} AND {ImportTable.IsPublished("d")}
        """;

    private static readonly string SelectVersions = $"{Select} AND name = $2 ORDER BY version";

    private const string Origins =
        $"FROM iridium_origin o WHERE o.tenant = {TenantTable.IdByName} AND o.deployment = $2";

    private const string NotEnded =
        "FROM iridium_program p {index iridium_program_origin} WHERE p.origin = o.id AND p.status < $3";

    public static async Task<bool> AddAsync(SqlDatabase database, DeploymentRecord deployment, int keptVersions) =>
        await database
            .WriteAsync("deploy", async transaction =>
            {
                LockedTenant tenant = await TenantTable
                    .CreateAndLockAsync(transaction, deployment.Tenant)
                    .ConfigureAwait(false);
                bool isTaken =
                    deployment.Version == 1
                    && await DeploymentNames
                        .IsTakenAsync(transaction, tenant.Id, deployment.Name)
                        .ConfigureAwait(false);
                if (isTaken)
                    return false;
                SqlStatement insert = transaction.Add(
                    """
                    INSERT INTO iridium_deployment (tenant, name, version, template, image, deployed_at, canary_percent,
                        stable_version, suspension)
                    SELECT $1, $2, $3, $4, $5, $6, $7, $8,
                        COALESCE((SELECT suspension FROM iridium_deployment
                            WHERE tenant = $1 AND name = $2 AND version = $3 - 1),
                            (SELECT moved_by FROM iridium_tenant WHERE id = $1))
                    WHERE $3 - 1 = COALESCE((SELECT MAX(version) FROM iridium_deployment WHERE tenant = $1
                        AND name = $2), 0)
                    """,
                    tenant.Id,
                    deployment.Name,
                    deployment.Version,
                    deployment.Template.Hex,
                    deployment.Image.Hex,
                    deployment.DeployedAt,
                    deployment.Canary?.Percent ?? 0,
                    deployment.Canary?.StableVersion ?? 0
                );
                await transaction.FlushAsync().ConfigureAwait(false);
                if (insert.Changes > 0)
                    VersionPruning.Schedule(transaction, tenant.Id, deployment, keptVersions);
                return await AdvanceIfChangedAsync(transaction, deployment.Tenant, insert).ConfigureAwait(false);
            })
            .ConfigureAwait(false);

    public static void InsertSuspended(
        SqlTransaction transaction,
        long tenant,
        DeploymentRecord version,
        long import
    ) =>
        transaction.Add(
            """
            INSERT INTO iridium_deployment (tenant, name, version, template, image, deployed_at, canary_percent,
                stable_version, suspension)
            VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)
            """,
            tenant,
            version.Name,
            version.Version,
            version.Template.Hex,
            version.Image.Hex,
            version.DeployedAt,
            version.Canary?.Percent ?? 0,
            version.Canary?.StableVersion ?? 0,
            import
        );

    public static Task<bool> SetCanaryAsync(SqlDatabase database, DeploymentRecord deployment, int? percent) =>
        database.WriteAsync("deploy", async transaction =>
        {
            if (await TenantTable.LockAsync(transaction, deployment.Tenant).ConfigureAwait(false) is not { } tenant)
                return false;
            SqlStatement update = transaction.Add(
                """
                UPDATE iridium_deployment SET canary_percent = $4
                    WHERE tenant = $1 AND name = $2 AND version = $3 AND (canary_percent > 0 OR $4 = 0)
                    AND NOT EXISTS (SELECT 1 FROM iridium_deployment later WHERE later.tenant = $1 AND later.name = $2
                    AND later.version > $3)
                """,
                tenant.Id,
                deployment.Name,
                deployment.Version,
                percent ?? 0
            );
            return await AdvanceIfChangedAsync(transaction, deployment.Tenant, update).ConfigureAwait(false);
        });

    public static Task<DeploymentRecord?> FindAsync(SqlDatabase database, string tenant, string name, int? version) =>
        database.FindAsync(
            $"{Select} AND name = $2 AND version BETWEEN $3 AND $4 ORDER BY version DESC LIMIT 1",
            row => Read(row, tenant),
            tenant,
            name,
            version ?? 0,
            version ?? int.MaxValue
        );

    public static Task<IReadOnlyList<DeploymentRecord>> ListAsync(
        SqlDatabase database,
        string tenant,
        string? after,
        int limit
    ) =>
        database.QueryAsync(
            $"""
            {Select} AND name > $2 AND version = (SELECT MAX(v.version) FROM iridium_deployment v
                WHERE v.tenant = d.tenant AND v.name = d.name)
            ORDER BY name LIMIT $3
            """,
            row => Read(row, tenant),
            tenant,
            after ?? "",
            limit
        );

    public static Task<IReadOnlyList<DeploymentRecord>> ListVersionsAsync(
        SqlDatabase database,
        string tenant,
        string name
    ) => database.QueryAsync(SelectVersions, row => Read(row, tenant), tenant, name);

    public static ValueTask<List<DeploymentRecord>> ListVersionsAsync(
        SqlTransaction transaction,
        string tenant,
        string name
    ) => transaction.QueryAsync(SelectVersions, row => Read(row, tenant), tenant, name);

    public static Task<IReadOnlyList<int>> ListUsedVersionsAsync(SqlDatabase database, string tenant, string name) =>
        database.QueryAsync(
            $"SELECT DISTINCT o.version {Origins} AND EXISTS (SELECT 1 {NotEnded}) ORDER BY o.version",
            row => row.Int(),
            tenant,
            name,
            StoredStatus.FirstFinal
        );

    /// <summary>Reads those of all tenants that are not being deleted, and an index entry for each instance.</summary>
    public static Task<IReadOnlyList<UsedVersion>> ListAllUsedAsync(SqlDatabase database) =>
        database.QueryAsync(
            $$"""
            SELECT t.name, u.deployment, u.version, u.template, CAST(SUM(u.instances) AS BIGINT)
            FROM (
                SELECT o.tenant, o.deployment, o.version, o.template, COUNT(*) AS instances
                FROM iridium_origin o CROSS JOIN iridium_program p {index iridium_program_origin}
                WHERE p.origin = o.id AND p.status < $1 AND o.deleted_by IS NULL GROUP BY o.id
                UNION ALL
                SELECT d.tenant, d.name, d.version, d.template, 0
                FROM iridium_deployment latest JOIN iridium_deployment d ON d.tenant = latest.tenant
                    AND d.name = latest.name AND d.version IN (latest.version,
                        CASE WHEN latest.canary_percent > 0 THEN latest.stable_version END)
                WHERE NOT EXISTS (SELECT 1 FROM iridium_deployment later
                    WHERE later.tenant = latest.tenant AND later.name = latest.name AND later.version > latest.version)
            ) u JOIN iridium_tenant t ON t.id = u.tenant
            WHERE t.name NOT LIKE '#%' GROUP BY t.name, u.deployment, u.version, u.template
            """,
            row => new UsedVersion(row.Text(), row.Text(), row.Int(), new BlobHash(row.Text()), row.Long()),
            (long)ProgramStatus.Completed
        );

    public static async Task<IReadOnlyList<VersionUsage>> CountInstancesAsync(
        SqlDatabase database,
        string tenant,
        string name,
        int rejectedVersion
    )
    {
        IReadOnlyList<VersionUsage> origins = await database
            .QueryAsync(
                $$"""
                SELECT o.version, (SELECT COUNT(*) {{NotEnded}}), (SELECT COUNT(*)
                    FROM iridium_program p {index iridium_program_rejection}
                    WHERE p.origin = o.id AND p.rejection IS NOT NULL AND p.held_version = $4 AND p.status < $3)
                {{Origins}} ORDER BY o.version
                """,
                row => new VersionUsage(row.Int(), row.Long(), row.Long()),
                tenant,
                name,
                StoredStatus.FirstFinal,
                rejectedVersion
            )
            .ConfigureAwait(false);
        return
        [
            .. origins
                .Where(origin => origin.Instances > 0)
                .GroupBy(origin => origin.Version)
                .Select(version => new VersionUsage(
                    version.Key,
                    version.Sum(origin => origin.Instances),
                    version.Sum(origin => origin.Rejected)
                )),
        ];
    }

    /// <summary>Deletes all versions. The caller holds the tenant's lock, and advances the revision.</summary>
    public static SqlStatement Delete(SqlTransaction transaction, long tenant, string name)
    {
        SqlStatement deletion = BlobTable.DeleteReferences(
            transaction,
            "iridium_deployment",
            "tenant = $1 AND name = $2",
            tenant,
            name
        );
        OriginTable.DeleteUnused(transaction, tenant, name);
        BlobTable.ReleaseDeployment(transaction, tenant, name);
        return deletion;
    }

    private static async ValueTask<bool> AdvanceIfChangedAsync(
        SqlTransaction transaction,
        string tenant,
        SqlStatement change
    )
    {
        await transaction.FlushAsync().ConfigureAwait(false);
        if (change.Changes > 0)
            Revisions.Advance(transaction, tenant);
        return change.Changes > 0;
    }

    private static DeploymentRecord Read(SqlRow row, string tenant) =>
        new(tenant, row.Text(), row.Int(), new BlobHash(row.Text()), new BlobHash(row.Text()), row.Time())
        {
            Canary = new Canary(row.Int(), row.Int()) is { Percent: > 0 } canary ? canary : null,
            IsSuspended = row.LongOrNull() is not null,
        };
}
