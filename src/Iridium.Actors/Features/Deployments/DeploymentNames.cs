using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Deployments;

/// <summary>
/// Keeps a name from belonging to both a deployment and a started program, which would receive the deployment's calls.
/// </summary>
/// <remarks>
/// Two transactions give out names: a creation and a first deploy. Each looks for the other kind
/// after it has locked the tenant's row. Creations share their lock (<see cref="OriginTable.Hold"/>), and a deploy
/// excludes it, so of two that race, the later one sees the earlier.
/// </remarks>
internal static class DeploymentNames
{
    /// <summary>Returns a condition that a tenant has a deployment of a name.</summary>
    public static SqlText IsDeployed(SqlText tenant, string name) =>
        $"EXISTS (SELECT 1 FROM iridium_deployment d WHERE d.tenant = {tenant} AND d.name = {name})";

    /// <summary>Returns whether a program has the name that a new deployment is about to get.</summary>
    public static ValueTask<bool> IsTakenAsync(SqlTransaction transaction, long tenant, string name)
    {
        TenantTable.ExcludeCreations(transaction, tenant);
        return transaction.FindAsync<bool>(
            $"SELECT 1 FROM iridium_program WHERE tenant = {tenant} AND name = {name} AND {CatalogTable.IsVisible}"
        );
    }

    /// <summary>Returns a name that both kinds have, as in a forged archive; null if there is none.</summary>
    public static ValueTask<string?> FindConflictAsync(SqlTransaction transaction, long tenant) =>
        transaction.FindAsync<string>(
            $"""
            SELECT d.name FROM iridium_deployment d CROSS JOIN iridium_program p CROSS JOIN iridium_origin o
            WHERE d.tenant = {tenant} AND p.tenant = {tenant} AND p.name = d.name AND o.id = p.origin
                AND (o.deployment <> d.name OR p.started_by IS NOT NULL)
            LIMIT 1
            """
        );
}
