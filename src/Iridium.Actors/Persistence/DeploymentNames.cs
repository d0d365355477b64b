using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Keeps a name from belonging to both a deployment and a started program, which would receive the deployment's calls.
/// </summary>
/// <remarks>
/// Three transactions give out names: a creation, a first deploy and an import. Each looks for the other kind
/// after it has locked the tenant's row. Creations share their lock (<see cref="OriginTable.Hold"/>), and the other two
/// exclude it, so of two that race, the later one sees the earlier.
/// </remarks>
internal static class DeploymentNames
{
    /// <summary>Returns a condition that a tenant has a deployment of a name.</summary>
    public static string IsDeployed(string tenant, string name) =>
        $"EXISTS (SELECT 1 FROM iridium_deployment d WHERE d.tenant = {tenant} AND d.name = {name} "
        + $"AND {ImportTable.IsPublished("d")})";

    /// <summary>Returns whether a program has the name that a new deployment is about to get.</summary>
    public static async ValueTask<bool> IsTakenAsync(SqlTransaction transaction, long tenant, string name)
    {
        ExcludeCreations(transaction, tenant);
        List<bool> programs = await transaction
            .QueryAsync(
                $"SELECT 1 FROM iridium_program WHERE tenant = $1 AND name = $2 AND {CatalogTable.IsVisible}",
                _ => true,
                tenant,
                name
            )
            .ConfigureAwait(false);
        return programs.Count > 0;
    }

    /// <summary>Returns a name that both kinds would have after an import; null if there is none.</summary>
    public static async ValueTask<string?> FindConflictAsync(SqlTransaction transaction, long tenant, long import)
    {
        ExcludeCreations(transaction, tenant);
        List<string> names = await transaction
            .QueryAsync(
                """
                SELECT d.name FROM iridium_deployment d CROSS JOIN iridium_program p CROSS JOIN iridium_origin o
                WHERE d.tenant = $1 AND p.tenant = $1 AND p.name = d.name AND o.id = p.origin AND o.deleted_by IS NULL
                    AND (d.suspension = $2 OR p.suspension = $2) AND (o.deployment <> d.name OR p.started_by <> 0)
                LIMIT 1
                """,
                row => row.Text(),
                tenant,
                import
            )
            .ConfigureAwait(false);
        return names.FirstOrDefault();
    }

    private static void ExcludeCreations(SqlTransaction transaction, long tenant) =>
        transaction.Add("SELECT id FROM iridium_tenant WHERE id = $1 {exclusive}", _ => true, tenant);
}
