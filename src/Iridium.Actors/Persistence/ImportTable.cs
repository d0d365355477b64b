using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The imports that have not been published, at most one for each tenant. An import that is no longer renewed has lost
/// its node, and is abandoned: it can never be published, and its rows are removed.
/// </summary>
internal static class ImportTable
{
    private const int PageSize = 500;

    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns a condition that is false for the staged rows of a table that has suspensions.</summary>
    public static string IsPublished(string table) =>
        $"({table}.suspension IS NULL OR NOT EXISTS (SELECT 1 FROM iridium_import i WHERE i.id = {table}.suspension))";

    /// <summary>Registers an import. It waits for an earlier one of the tenant until that would have expired.</summary>
    /// <returns>The tenant's id.</returns>
    /// <exception cref="ProgramRejectedException">Another import into the tenant is still running.</exception>
    public static async Task<long> BeginAsync(
        SqlDatabase database,
        long id,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        for (TimeSpan waited = TimeSpan.Zero; waited < Expiry + RenewInterval; waited += PollInterval)
        {
            while (await SweepAsync(database).ConfigureAwait(false))
                cancellationToken.ThrowIfCancellationRequested();
            (long tenantId, SqlStatement insert) = await database
                .WriteAsync("import", async transaction =>
                {
                    long locked = await ProvideTenantAsync(transaction, tenant).ConfigureAwait(false);
                    const string Insert = """
                        INSERT INTO iridium_import (id, tenant, renewed_at) VALUES ($1, $2, {now})
                        ON CONFLICT DO NOTHING
                        """;
                    return (locked, transaction.Add(Insert, id, locked));
                })
                .ConfigureAwait(false);
            if (insert.Changes > 0)
                return tenantId;
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
        throw new ProgramRejectedException(
            $"Another import into the tenant {tenant} is running. Nothing was imported. Import again when it has ended."
        );
    }

    /// <summary>An import holds its blobs under a name that no deployment has, until its rows refer to them.</summary>
    public static BlobOwner OwnerOf(string tenant, long id) => new(tenant, HoldName(id));

    /// <summary>Deletes an import's row, which publishes the rows that it still has.</summary>
    public static void Delete(SqlTransaction transaction, long id, long tenant)
    {
        transaction.Add("DELETE FROM iridium_import WHERE id = $1", id);
        transaction.Add("UPDATE iridium_tenant SET is_provisional = 0 WHERE id = $1", tenant);
        BlobTable.ReleaseDeployment(transaction, tenant, HoldName(id));
    }

    /// <summary>Locks the import's row, unless it has been abandoned.</summary>
    public static async ValueTask<bool> TryRenewAsync(SqlTransaction transaction, long id)
    {
        SqlStatement update = transaction.Add(
            "UPDATE iridium_import SET renewed_at = {now} WHERE id = $1 AND renewed_at > 0",
            id
        );
        await transaction.FlushAsync().ConfigureAwait(false);
        return update.Changes > 0;
    }

    /// <summary>Counts a transaction of the import, unless the store has lost an earlier one.</summary>
    public static async ValueTask<bool> TryStepAsync(SqlTransaction transaction, long id, long earlierSteps)
    {
        SqlStatement update = transaction.Add(
            "UPDATE iridium_import SET steps = steps + 1 WHERE id = $1 AND steps = $2",
            id,
            earlierSteps
        );
        await transaction.FlushAsync().ConfigureAwait(false);
        return update.Changes > 0;
    }

    /// <summary>Keeps an import alive while its archive arrives slowly.</summary>
    public static async Task KeepRenewingAsync(SqlDatabase database, long id, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(RenewInterval);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            Task renewal = database.WriteAsync("import", transaction => TryRenewAsync(transaction, id));
            await renewal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Removes the rows of an import, unless it has been published.</summary>
    public static async Task AbandonAsync(SqlDatabase database, long id, long tenant)
    {
        while (await RemovePageAsync(database, id, TimeSpan.MinValue).ConfigureAwait(false))
            continue;
        // Until they are swept, the archive's blobs would count against the tenant's next attempt.
        foreach (long owner in (long[])[tenant, BlobTable.NoTenant])
        {
            while (await BlobTable.SweepReleasedAsync(database, owner).ConfigureAwait(false))
                continue;
        }
    }

    /// <summary>Removes a page of the rows of an import that has expired.</summary>
    /// <returns>Whether more work may be waiting.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database)
    {
        IReadOnlyList<long> expired = await database
            .QueryAsync(
                "SELECT id FROM iridium_import WHERE {now} - renewed_at > $1 LIMIT 1",
                row => row.Long(),
                Expiry.Ticks
            )
            .ConfigureAwait(false);
        foreach (long id in expired)
            await RemovePageAsync(database, id, Expiry).ConfigureAwait(false);
        return expired.Count > 0;
    }

    private static string HoldName(long id) => $"/{id:x}";

    /// <summary>Locks a tenant's row. If there is none, it adds a provisional one.</summary>
    private static async ValueTask<long> ProvideTenantAsync(SqlTransaction transaction, string tenant)
    {
        const string Upsert = """
            INSERT INTO iridium_tenant (name, is_provisional) VALUES ($1, 1)
            ON CONFLICT (name) DO UPDATE SET is_provisional = iridium_tenant.is_provisional RETURNING id
            """;
        return (await transaction.QueryAsync(Upsert, row => row.Long(), tenant).ConfigureAwait(false))[0];
    }

    /// <summary>Removes the tenant that a failed import has added, unless a script has used it meanwhile.</summary>
    private static void RemoveTenantIfUnused(SqlTransaction transaction, long tenant)
    {
        // The lock waits for creations in flight, so the next statement sees their origins.
        transaction.Add("SELECT id FROM iridium_tenant WHERE id = $1 {exclusive}", _ => true, tenant);
        transaction.Add(
            """
            DELETE FROM iridium_tenant WHERE id = $1 AND name NOT LIKE '#%'
                AND NOT EXISTS (SELECT 1 FROM iridium_origin WHERE tenant = $1)
                AND NOT EXISTS (SELECT 1 FROM iridium_watch WHERE tenant = $1)
                AND NOT EXISTS (SELECT 1 FROM iridium_usage WHERE tenant = $1 AND fuel > 0)
            """,
            tenant
        );
        transaction.Add(
            "DELETE FROM iridium_usage WHERE tenant = $1 AND NOT EXISTS (SELECT 1 FROM iridium_tenant WHERE id = $1)",
            tenant
        );
        BlobTable.ForgetTenant(transaction, tenant);
    }

    /// <param name="silence">How long the import must have gone without a renewal.</param>
    /// <returns>Whether the import has more rows.</returns>
    private static Task<bool> RemovePageAsync(SqlDatabase database, long id, TimeSpan silence) =>
        database.DeleteAsync(async transaction =>
        {
            // The locks are in the same order as in a transaction of the import itself.
            DeletionLog.Hold(transaction);
            transaction.Add(
                "SELECT id FROM iridium_tenant WHERE id = (SELECT tenant FROM iridium_import WHERE id = $1) {lock}",
                _ => true,
                id
            );
            List<long> tenants = await transaction
                .QueryAsync(
                    "UPDATE iridium_import SET renewed_at = 0 WHERE id = $1 AND {now} - renewed_at > $2 "
                        + "RETURNING tenant",
                    row => row.Long(),
                    id,
                    silence.Ticks
                )
                .ConfigureAwait(false);
            if (tenants is not [long tenant])
                return false;
            if (await RemoveRowsAsync(transaction, id, tenant).ConfigureAwait(false))
                return true;
            List<bool> isProvisional = await transaction
                .QueryAsync("SELECT is_provisional FROM iridium_tenant WHERE id = $1", row => row.Bool(), tenant)
                .ConfigureAwait(false);
            Delete(transaction, id, tenant);
            if (isProvisional is [true])
                RemoveTenantIfUnused(transaction, tenant);
            return false;
        });

    /// <returns>Whether there were any.</returns>
    private static async ValueTask<bool> RemoveRowsAsync(SqlTransaction transaction, long id, long tenant)
    {
        SqlStatement watches = transaction.Add(
            "DELETE FROM iridium_watch WHERE {rows FROM iridium_watch WHERE suspension = $1 LIMIT $2}",
            id,
            PageSize
        );
        List<long> programs = await transaction
            .QueryAsync(
                "SELECT instance FROM iridium_program WHERE suspension = $1 LIMIT $2",
                row => row.Long(),
                id,
                PageSize
            )
            .ConfigureAwait(false);
        if (programs.Count > 0)
        {
            Deletions.Delete(transaction, await CatalogTable.LockAsync(transaction, programs).ConfigureAwait(false));
            return true;
        }
        List<string> deployments = await transaction
            .QueryAsync(
                "SELECT name FROM iridium_deployment WHERE suspension = $1 LIMIT $2",
                row => row.Text(),
                id,
                PageSize
            )
            .ConfigureAwait(false);
        foreach (string name in deployments.Distinct())
        {
            const string Staged = "tenant = $1 AND name = $2 AND suspension = $3";
            BlobTable.DeleteReferences(transaction, "iridium_deployment", Staged, tenant, name, id);
            OriginTable.DeleteUnused(transaction, tenant, name);
        }
        return watches.Changes + deployments.Count > 0;
    }
}
