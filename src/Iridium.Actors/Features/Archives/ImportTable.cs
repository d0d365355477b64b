using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.Archives;

/// <summary>
/// The imports that are not complete, at most one for each tenant. Such a tenant had no deployments, programs or events
/// before, and gets none from anyone else. An import that is no longer renewed has lost its node, and is abandoned: it
/// can never be published, and all those rows of its tenant are removed.
/// </summary>
internal sealed class ImportTable(SqlDatabase database)
{
    /// <summary>Keeps each transaction short when a large abandoned import is removed.</summary>
    private const int PageSize = 500;

    /// <summary>A fraction of <c>Expiry</c>, so that an import survives a few missed renewals.</summary>
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(3);

    /// <summary>Spans several renewals, but bounds how long a crashed import blocks the tenant's next one.</summary>
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(15);

    /// <summary>Trades how soon a waiting import starts against its transactions on the store.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>A condition on a pause: it is that of an import which has not been published.</summary>
    public static readonly SqlText IsOpen = $"reason IN ('staging', 'abandoned')";

    private static readonly SqlText HasExpired =
        $"(reason = 'abandoned' OR (reason = 'staging' AND renewed_at < {Db.NowPlus(-Expiry)}))";

    /// <summary>Fails a change to a tenant that the transaction has locked, if that is being imported.</summary>
    /// <exception cref="ProgramSuspendedException">The tenant is being imported.</exception>
    public static async ValueTask RequireNoneAsync(SqlTransaction transaction, string tenant)
    {
        if (await transaction.FindAsync<bool>($"SELECT is_importing FROM iridium_tenant WHERE name = {tenant}"))
            throw new ProgramSuspendedException($"Tenant {tenant} is being imported. Repeat this when that has ended.");
    }

    /// <inheritdoc cref="RequireNoneAsync(SqlTransaction, string)" path="/exception"/>
    public Task RequireNoneAsync(string tenant) => database.ReadAsync(tenant, async transaction =>
        {
            await RequireNoneAsync(transaction, tenant);
            return true;
        });

    /// <summary>Whether a tenant counts as absent: no deployment, program or event of it is visible.</summary>
    public Task<bool> IsAbsentAsync(string tenant) =>
        database.ReadAsync(tenant, async transaction =>
            await FindDataAsync(transaction, TenantTable.IdOf(tenant)) is null
        );

    /// <summary>Registers an import. It waits for an earlier one of the tenant until that would have expired.</summary>
    /// <returns>The tenant's id.</returns>
    /// <exception cref="ProgramRejectedException">The tenant exists, or another import of it is running.</exception>
    public async Task<long> BeginAsync(long id, string tenant, CancellationToken cancellationToken)
    {
        for (TimeSpan waited = TimeSpan.Zero; waited < Expiry + RenewInterval; waited += PollInterval)
        {
            while (await SweepAsync().ConfigureAwait(false))
                cancellationToken.ThrowIfCancellationRequested();
            Task<long?> insert = database.WriteAsync(tenant, "import", transaction =>
                TryInsertAsync(transaction, id, tenant)
            );
            if (await insert.ConfigureAwait(false) is { } tenantId)
            {
                // The archive can bring a deleted parent back with its children, and those are not its tombstone's.
                SqlText parents = $"FROM iridium_tombstone WHERE tenant = {tenantId} AND sender IS NOT NULL";
                SqlText page = Db.Rows($"{parents} LIMIT {PageSize} {Db.Lock}");
                SqlText update = $"UPDATE iridium_tombstone SET sender = NULL WHERE {page}";
                await database.ChangeAllAsync(tenant, update).ConfigureAwait(false);
                return tenantId;
            }
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
        throw new ProgramRejectedException(
            $"Another import of the tenant {tenant} is running. Nothing was imported. Import again when it has ended."
        );
    }

    /// <summary>Returns the query by which the sweep finds its work.</summary>
    public static SqlText Sweepable() => $"SELECT id FROM iridium_pause WHERE {HasExpired} LIMIT 1";

    /// <summary>An import holds its blobs until its rows refer to them.</summary>
    public static BlobOwner OwnerOf(string tenant, long id) => new(tenant, $"{id}", BlobOwnerKind.Import);

    /// <summary>Makes an imported tenant visible. It stays paused.</summary>
    public static void Publish(SqlTransaction transaction, long id, long tenant)
    {
        transaction.Add(PauseTable.DeleteTransfers(tenant));
        transaction.Add($"UPDATE iridium_pause SET reason = 'import' WHERE id = {id}");
        Release(transaction, id, tenant);
    }

    private static void Release(SqlTransaction transaction, long id, long tenant)
    {
        transaction.Add($"UPDATE iridium_tenant SET is_importing = FALSE, is_provisional = FALSE WHERE id = {tenant}");
        BlobTable.ReleaseOwner(transaction, tenant, BlobOwnerKind.Import, $"{id}");
    }

    /// <summary>Locks the import's row, unless it has been abandoned.</summary>
    public static async ValueTask<bool> TryRenewAsync(SqlTransaction transaction, long id) =>
        await transaction.ExecuteAsync(
            $"UPDATE iridium_pause SET renewed_at = {Db.Now} WHERE id = {id} AND reason = 'staging'"
        ) > 0;

    /// <summary>Keeps an import alive while its archive arrives slowly.</summary>
    public async Task KeepRenewingAsync(long id, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(RenewInterval);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            Task renewal = database.WriteAsync(NodeTask.Administration, "import", transaction =>
                TryRenewAsync(transaction, id)
            );
            await renewal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Removes the rows of an import, unless it has been published.</summary>
    public async Task AbandonAsync(SqlAccount account, long id, long tenant)
    {
        while (await RemovePageAsync(account, id, IsOpen).ConfigureAwait(false))
            continue;
        // Until they are swept, the archive's blobs would count against the tenant's next attempt.
        await new BlobTable(database).SweepAllReleasedAsync(account, tenant).ConfigureAwait(false);
    }

    /// <summary>Removes a page of the rows of an import that has expired.</summary>
    /// <returns>Whether more work may be waiting.</returns>
    public async Task<bool> SweepAsync()
    {
        IReadOnlyList<long> expired = await database
            .QueryAsync<long>(NodeTask.Housekeeping, Sweepable())
            .ConfigureAwait(false);
        foreach (long id in expired)
            await RemovePageAsync(NodeTask.Housekeeping, id, HasExpired).ConfigureAwait(false);
        return expired.Count > 0;
    }

    /// <summary>Adds an import's row. If its tenant has none, it adds a provisional one.</summary>
    /// <returns>The tenant's id; null if the tenant has another import.</returns>
    private static async ValueTask<long?> TryInsertAsync(SqlTransaction transaction, long id, string tenant)
    {
        SqlText upsert = $"""
            INSERT INTO iridium_tenant (name, is_provisional) VALUES ({tenant}, TRUE)
            ON CONFLICT (name) DO UPDATE SET is_provisional = iridium_tenant.is_provisional RETURNING id
            """;
        long locked = await transaction.FindAsync<long>(upsert);
        // This waits for the creations in flight, so the next statements see their programs.
        TenantTable.ExcludeCreations(transaction, locked);
        await DeletionJobs.RequireNoneAsync(transaction, tenant);
        SqlText claim = $"UPDATE iridium_tenant SET is_importing = TRUE WHERE id = {locked} AND NOT is_importing";
        if (await transaction.ExecuteAsync(claim) == 0)
            return null;
        if (await FindDataAsync(transaction, $"{locked}") is { } kind)
            throw new ProgramRejectedException(
                $"The tenant {tenant} exists already, and has {kind}s. Nothing was imported. Import the archive "
                    + $"under another name, or run `iridium tenants delete {tenant}` first."
            );
        transaction.Add(
            $"""
            INSERT INTO iridium_pause (tenant, id, scope, reason, renewed_at)
            VALUES ({locked}, {id}, 'tenant', 'staging', {Db.Now})
            """
        );
        // Publishers then drop the subscribers that they have cached, and find the pause.
        Revisions.Advance(transaction, tenant);
        return locked;
    }

    /// <returns>A kind of data that the tenant has; null if it has none.</returns>
    private static async ValueTask<string?> FindDataAsync(SqlTransaction transaction, SqlText tenantId)
    {
        foreach (string kind in (string[])["deployment", "program", "event", "draft"])
        {
            // A request that has come before its tenant's archive leaves only a logged ask, and a deployment that
            // was deleted leaves the event of its first version.
            SqlText isData = SqlText.If(kind == "event", $"AND {EventLog.IsData}");
            SqlText table = SqlText.Raw($"iridium_{kind}");
            SqlText any = $"SELECT 1 FROM {table} e WHERE tenant = {tenantId} {isData} LIMIT 1";
            if (await transaction.FindAsync<bool>(any))
                return kind;
        }
        return null;
    }

    /// <summary>Removes the tenant that a failed import has added, unless a script has used it meanwhile.</summary>
    private static void RemoveTenantIfUnused(SqlTransaction transaction, long tenant)
    {
        // The lock waits for creations in flight, so the next statement sees their origins.
        TenantTable.ExcludeCreations(transaction, tenant);
        transaction.Add(
            $"""
            DELETE FROM iridium_tenant WHERE id = {tenant} AND deleted_by IS NULL
                AND NOT EXISTS (SELECT 1 FROM iridium_origin WHERE tenant = {tenant})
                AND NOT EXISTS (SELECT 1 FROM iridium_inbox WHERE tenant = {tenant})
                AND NOT EXISTS (SELECT 1 FROM iridium_pause WHERE tenant = {tenant})
                AND NOT EXISTS (SELECT 1 FROM iridium_event WHERE tenant = {tenant})
                AND NOT EXISTS (SELECT 1 FROM iridium_usage WHERE tenant = {tenant} AND fuel > 0)
            """
        );
        transaction.Add(
            $"""
            DELETE FROM iridium_usage WHERE tenant = {tenant}
                AND NOT EXISTS (SELECT 1 FROM iridium_tenant WHERE id = {tenant})
            """
        );
        BlobTable.ForgetTenant(transaction, tenant);
    }

    /// <param name="condition">What must still hold for the import once it is locked.</param>
    /// <returns>Whether the import has more rows.</returns>
    private Task<bool> RemovePageAsync(SqlAccount account, long id, SqlText condition) =>
        database.DeleteAsync(account, async transaction =>
        {
            // The locks are in the same order as in a transaction of the import itself.
            DeletionLog.Hold(transaction);
            transaction.Add<long>(
                $"""
                SELECT id FROM iridium_tenant WHERE id = (SELECT tenant FROM iridium_pause WHERE id = {id}) {Db.Lock}
                """
            );
            List<long> tenants = await transaction.QueryAsync<long>(
                $"""
                UPDATE iridium_pause SET reason = 'abandoned' WHERE id = {id} AND {condition}
                RETURNING tenant
                """
            );
            if (tenants is not [long tenant])
                return false;
            foreach (RowChange change in TenantSettings.Withdrawal(tenant, id))
            {
                if (await change.TakePageAsync(transaction))
                    return true;
            }
            if (await RemoveRowsAsync(transaction, tenant))
                return true;
            if (await BlobTable.ReleaseSurplusAsync(transaction, tenant, (BlobOwnerKind.Import, $"{id}")))
                return true;
            SqlText row = $"FROM iridium_tenant WHERE id = {tenant}";
            bool isProvisional = await transaction.FindAsync<bool>($"SELECT is_provisional {row}");
            // Nodes may have cached the credentials and rate limits that it has taken back.
            if (await transaction.FindAsync<string>($"SELECT name {row}") is { } name)
                Revisions.Advance(transaction, name);
            transaction.Add($"DELETE FROM iridium_pause WHERE id = {id}");
            Release(transaction, id, tenant);
            if (isProvisional)
                RemoveTenantIfUnused(transaction, tenant);
            return false;
        });

    /// <returns>Whether there may be more.</returns>
    private static async ValueTask<bool> RemoveRowsAsync(SqlTransaction transaction, long tenant)
    {
        foreach (string kind in (string[])["inbox", "run", "event", "occurrence", "draft"])
        {
            if (await transaction.DeletePageAsync($"iridium_{kind}", $"tenant = {tenant}"))
                return true;
        }
        List<long> programs = await transaction.QueryAsync<long>(
            $"SELECT instance FROM iridium_program WHERE tenant = {tenant} LIMIT {PageSize}"
        );
        if (programs.Count > 0)
        {
            // A logged deletion would make the next attempt reject the requests that its programs have yet to repeat.
            Deletions.RemoveRows(transaction, await CatalogTable.LockAsync(transaction, programs));
            return true;
        }
        return await DeploymentTable.DeletePageAsync(transaction, tenant);
    }
}
