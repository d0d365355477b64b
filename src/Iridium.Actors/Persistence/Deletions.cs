using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Deletes programs, deployments and tenants. A program's row is replaced by a tombstone, and its data is left for the
/// sweep.
/// </summary>
internal sealed class Deletions(SqlDatabase database)
{
    private const int PageSize = 500;

    public Task<ProgramRecord?> DeleteProgramAsync(long instance) => database.WriteAsync("delete", async transaction =>
        {
            List<LockedProgram> programs = await CatalogTable.LockAsync(transaction, [instance]).ConfigureAwait(false);
            Delete(transaction, programs);
            return programs.SingleOrDefault()?.Record;
        });

    public async Task<bool> DeleteDeploymentAsync(string tenant, string name)
    {
        bool existed = false;
        while (true)
        {
            // Every page deletes the versions, so a deployment that is added again meanwhile does not outlive its
            // programs.
            (int versions, int programs) = await database
                .WriteAsync("delete", async transaction =>
                {
                    if (await TenantTable.LockAsync(transaction, tenant).ConfigureAwait(false) is not { Id: var id })
                        return (0, 0);
                    SqlStatement deletion = DeploymentTable.Delete(transaction, id, name);
                    long[] origins =
                    [
                        .. await OriginTable.ListAsync(transaction, tenant, name, version: null).ConfigureAwait(false),
                    ];
                    int count = await DeletePageAsync(transaction, "origin {in $1}", origins).ConfigureAwait(false);
                    if (deletion.Changes > 0)
                        LeaseTable.AdvanceRevision(transaction);
                    return (deletion.Changes, count);
                })
                .ConfigureAwait(false);
            existed |= versions + programs > 0;
            if (programs < PageSize)
                return existed;
        }
    }

    public async Task<bool> DeleteTenantAsync(string tenant)
    {
        await TokenTable.RevokeTenantAsync(database, tenant).ConfigureAwait(false);
        bool existed = false;
        while (
            await database
                .WriteAsync("delete", transaction => DeleteTenantPageAsync(transaction, tenant))
                .ConfigureAwait(false)
        )
            existed = true;
        return existed;
    }

    public static void Delete(SqlTransaction transaction, List<LockedProgram> programs)
    {
        if (programs.Count == 0)
            return;
        long[] instances = [.. programs.Select(program => program.Instance)];
        transaction.Add(
            "INSERT INTO iridium_tombstone (instance) SELECT instance FROM iridium_program WHERE instance {in $1}",
            instances
        );
        transaction.Add("DELETE FROM iridium_program WHERE instance {in $1}", instances);
        OriginTable.DeleteUnused(transaction, [.. programs.Select(program => program.Origin).Distinct()]);
        foreach (IGrouping<long, LockedProgram> tenant in programs.GroupBy(program => program.Tenant))
        {
            TenantTable.AddUsage(
                transaction,
                tenant.Key,
                new TenantUsage(-tenant.Count(), 0, 0, -tenant.Sum(program => program.BilledBytes)),
                []
            );
        }
        foreach (LockedProgram program in programs)
            WatchTable.MakeDue(transaction, program.Tenant, program.Record.Id.Name);

        // A script has a deployment of its own, under its own name.
        List<LockedProgram> scripts = programs.FindAll(program =>
            program.Record.Origin.Kind == ProgramKind.Script
            && program.Record.Origin.Deployment == program.Record.Id.Name
        );
        foreach (LockedProgram script in scripts)
        {
            TenantTable.Lock(transaction, script.Record.Id.Tenant);
            DeploymentTable.Delete(transaction, script.Tenant, script.Record.Origin.Deployment);
        }
        if (scripts.Count > 0)
            LeaseTable.AdvanceRevision(transaction);
    }

    /// <returns>Whether the tenant existed.</returns>
    private static async ValueTask<bool> DeleteTenantPageAsync(SqlTransaction transaction, string tenant)
    {
        if (await TenantTable.LockAsync(transaction, tenant).ConfigureAwait(false) is not { Id: var id })
            return false;
        transaction.Add("SELECT id FROM iridium_tenant WHERE id = $1 {exclusive}", _ => true, id);
        List<string> deployments = await transaction
            .QueryAsync(
                "SELECT name FROM iridium_deployment WHERE tenant = $1 LIMIT $2",
                row => row.Text(),
                id,
                PageSize
            )
            .ConfigureAwait(false);
        foreach (string name in deployments.Distinct())
            DeploymentTable.Delete(transaction, id, name);
        if (deployments.Count < PageSize)
        {
            // Watches go before programs, whose deletion would make them due.
            SqlStatement watches = transaction.Add(
                "DELETE FROM iridium_watch WHERE {rows FROM iridium_watch WHERE tenant = $1 LIMIT $2}",
                id,
                PageSize
            );
            await transaction.FlushAsync().ConfigureAwait(false);
            if (
                watches.Changes < PageSize
                && await DeletePageAsync(transaction, "tenant = $1", id).ConfigureAwait(false) < PageSize
            )
            {
                transaction.Add("DELETE FROM iridium_usage WHERE tenant = $1", id);
                transaction.Add("DELETE FROM iridium_tenant WHERE id = $1", id);
            }
        }
        LeaseTable.AdvanceRevision(transaction);
        return true;
    }

    private static async ValueTask<int> DeletePageAsync(SqlTransaction transaction, string condition, SqlValue argument)
    {
        List<long> page = await transaction
            .QueryAsync(
                $"SELECT instance FROM iridium_program WHERE {condition} LIMIT $2",
                row => row.Long(),
                argument,
                PageSize
            )
            .ConfigureAwait(false);
        Delete(transaction, await CatalogTable.LockAsync(transaction, page).ConfigureAwait(false));
        return page.Count;
    }
}
