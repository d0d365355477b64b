using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>The versions of deployments.</summary>
internal static class DeploymentTable
{
    private const string Select = $"SELECT name, version, template, image, deployed_at FROM iridium_deployment d WHERE tenant = {TenantTable.IdByName}";

    public static async Task<bool> AddAsync(SqlDatabase database, DeploymentRecord deployment) => await database.WriteAsync("deploy", async transaction =>
    {
        LockedTenant tenant = await TenantTable.CreateAndLockAsync(transaction, deployment.Tenant).ConfigureAwait(false);
        SqlStatement insert = transaction.Add(
            "INSERT INTO iridium_deployment (tenant, name, version, template, image, deployed_at) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING",
            tenant.Id, deployment.Name, deployment.Version, deployment.Template.Hex, deployment.Image.Hex, deployment.DeployedAt);
        await transaction.FlushAsync().ConfigureAwait(false);
        if (insert.Changes > 0) LeaseTable.AdvanceRevision(transaction);
        return insert.Changes > 0;
    }).ConfigureAwait(false);

    public static Task<DeploymentRecord?> FindAsync(SqlDatabase database, string tenant, string name) =>
        database.FindAsync($"{Select} AND name = $2 ORDER BY version DESC LIMIT 1", row => Read(row, tenant), tenant, name);

    public static Task<IReadOnlyList<DeploymentRecord>> ListAsync(SqlDatabase database, string tenant, string? after, int limit) => database.QueryAsync(
        $"""
        {Select} AND name > $2 AND version = (SELECT MAX(v.version) FROM iridium_deployment v WHERE v.tenant = d.tenant AND v.name = d.name)
        ORDER BY name LIMIT $3
        """,
        row => Read(row, tenant), tenant, after ?? "", limit);

    /// <summary>Deletes all versions. The caller holds the tenant's lock, and advances the revision.</summary>
    public static SqlStatement Delete(SqlTransaction transaction, long tenant, string name) =>
        BlobTable.DeleteReferences(transaction, "iridium_deployment", "tenant = $1 AND name = $2", tenant, name);

    private static DeploymentRecord Read(SqlRow row, string tenant) =>
        new(tenant, row.Text(), row.Int(), new BlobHash(row.Text()), new BlobHash(row.Text()), row.Time());
}
