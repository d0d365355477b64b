using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Pauses;

/// <param name="Deployment">Null unless that is its scope.</param>
internal sealed record StoredPause(long Id, long Tenant, string? Deployment, string Reason);

/// <summary>What does not run, and why. <see cref="ImportTable"/> writes the pauses of imports.</summary>
/// <remarks>
/// A program in the scope of a pause is never activated, and a deployment in it creates no instances. A move or an
/// import also freezes the rows, so a move then fences the programs. An operator's pause of a tenant or
/// a deployment only stops code: nodes read it with the tenant's settings, stop its programs, and confirm that.
/// </remarks>
internal sealed class PauseTable(SqlDatabase database)
{
    private const int ParkPage = 1000;

    /// <summary>The id of the move or the import that suspends the program <c>p</c>; null if there is none.</summary>
    public static readonly SqlText OfProgram = TransferOf($"p.tenant");

    /// <summary>The same for the version <c>d</c> of a deployment.</summary>
    public static readonly SqlText OfVersion = TransferOf($"d.tenant");

    /// <summary>The same for a new program of the origin <c>o</c>.</summary>
    public static readonly SqlText OfOrigin = TransferOf($"o.tenant");

    /// <summary>The condition that no pause of any kind has the program <c>p</c> in its scope.</summary>
    public static readonly SqlText ProgramMayRun = MayRun($"p.tenant", DeploymentOfProgram);

    /// <summary>The same for the version <c>d</c> of a deployment.</summary>
    public static readonly SqlText VersionMayRun = MayRun($"d.tenant", $"d.name");

    /// <summary>Selects a tenant for which <see cref="Unpark"/> has left programs.</summary>
    public static readonly SqlText Unparking = $"SELECT id FROM iridium_tenant WHERE is_unparking LIMIT 1";

    private static SqlText DeploymentOfProgram =>
        $"(SELECT own.deployment FROM iridium_origin own WHERE own.id = p.origin)";

    public static long NewId() => Random.Shared.NextInt64(1L << 60, 1L << 62);

    /// <summary>Returns the condition that an operator has suspended a tenant.</summary>
    public static SqlText IsSuspended(SqlText tenant) => $"({OfTenant(tenant, $"'operator'")} IS NOT NULL)";

    /// <summary>
    /// Returns the condition that a tenant has been moved, or is being imported. Its log must then not change, because
    /// the archive would miss that, or undo it.
    /// </summary>
    public static SqlText IsFrozen(SqlText tenant) =>
        $"""
            ((SELECT 1 FROM iridium_pause z
                WHERE z.tenant = {tenant} AND (z.reason = 'move' OR {ImportTable.IsOpen}) LIMIT 1) IS NOT NULL)
            """;

    /// <summary>Returns the condition that a whole tenant is paused, for any reason.</summary>
    public static SqlText HasAny(SqlText tenant) =>
        $"((SELECT 1 FROM iridium_pause z WHERE z.tenant = {tenant} AND z.scope = 'tenant' LIMIT 1) IS NOT NULL)";

    /// <summary>No index has the suspended programs, so a query asks this before it looks for them.</summary>
    public static ValueTask<bool> HasAnyAsync(SqlTransaction transaction, string tenant) =>
        transaction.FindAsync<bool>($"SELECT {HasAny(TenantTable.IdOf(tenant))}");

    /// <summary>Adds or ends an operator's pause of a tenant that the transaction has locked.</summary>
    public void SetSuspended(SqlTransaction transaction, long tenant, bool isSuspended)
    {
        if (isSuspended)
        {
            PauseTenant(transaction, tenant, $"'operator'");
            return;
        }
        transaction.Add($"DELETE FROM iridium_pause WHERE id = {OfTenant($"{tenant}", $"'operator'")}");
        Unpark(transaction, tenant);
    }

    /// <summary>
    /// Returns a page of a tenant's parked programs to the scheduler, if no operator's pause holds them any more. The
    /// sweep continues with the rest.
    /// </summary>
    /// <remarks>
    /// The transaction has locked the tenant. An erasure locks programs first, so this must not wait for any.
    /// </remarks>
    public static SqlStatement Unpark(SqlTransaction transaction, long tenant)
    {
        SqlText freed = $"""
            {Waking($"{tenant}", $"NULL")} AND p.is_parked = TRUE AND NOT EXISTS (SELECT 1 FROM iridium_pause z
                WHERE z.tenant = {tenant} AND z.reason = 'operator'
                    AND (z.scope = 'tenant' OR z.deployment = {DeploymentOfProgram}))
            """;
        SqlText page = Db.Rows($"{freed} LIMIT {ParkPage} {Db.SkipLocked}");
        SqlStatement unparked = transaction.Add($"UPDATE iridium_program SET is_parked = FALSE WHERE {page}");
        transaction.Add($"UPDATE iridium_tenant SET is_unparking = EXISTS (SELECT 1 {freed}) WHERE id = {tenant}");
        return unparked;
    }

    /// <returns>Whether there may be more.</returns>
    public Task<bool> ContinueUnparkingAsync() =>
        database.WriteIfAnyAsync(NodeTask.Housekeeping, "sweep", Unparking, async (transaction, tenants) =>
        {
            TenantTable.Lock(transaction, tenants[0]);
            SqlStatement unparked = Unpark(transaction, tenants[0]);
            await transaction.FlushAsync();
            return unparked.Changes > 0;
        });

    /// <summary>Returns the statement that keeps the time until now from counting toward a stall.</summary>
    public static SqlText RestartWaits(SqlText tenant, string deployment, DateTimeOffset now) =>
        $"""
            UPDATE iridium_deployment AS d SET waits_since = {now}
            WHERE tenant = {tenant} AND name = {deployment} AND {OriginTable.IsLatest}
            """;

    /// <summary>Precedes the end of a tenant's pause, so that no sweep sees one without the other.</summary>
    public Task RestartWaitsAsync(string tenant, DateTimeOffset now)
    {
        SqlText id = TenantTable.RowOf(tenant);
        SqlText earlier = $"{OriginTable.Latest(id)} AND COALESCE(waits_since < {now}, TRUE) AND {HasAny(id)}";
        SqlText page = Db.Rows($"{earlier} LIMIT {ParkPage} {Db.Lock}");
        return database.ChangeAllAsync(tenant, $"UPDATE iridium_deployment SET waits_since = {now} WHERE {page}");
    }

    /// <summary>Ends a tenant's publications, creations and placements. Its programs must be fenced next.</summary>
    /// <returns>The id of its move, which can be an earlier one; null if there is no such tenant.</returns>
    public Task<long?> BeginMoveAsync(string tenant) =>
        database.WriteAsync(NodeTask.Settings, "suspend", async ValueTask<long?> (transaction) =>
        {
            if (await TenantTable.LockAsync(transaction, tenant) is not { } id)
                return null;
            // This waits for the creations in flight, so a later read of the catalog sees their programs.
            TenantTable.ExcludeCreations(transaction, id);
            PauseTenant(transaction, id, $"'move'");
            Revisions.Advance(transaction, tenant);
            return await transaction.FindAsync<long?>($"SELECT {MoveOf($"{id}")}");
        });

    public Task<long?> FindMoveAsync(string tenant) =>
        database.FindAsync<long?>(tenant, $"SELECT {MoveOf(TenantTable.IdOf(tenant))}");

    /// <summary>Returns whether a move or an import suspends a tenant.</summary>
    public Task<bool> HasTransferAsync(string tenant) =>
        database.FindAsync<bool>(tenant, $"SELECT {TransferOf(TenantTable.RowOf(tenant))} IS NOT NULL");

    /// <summary>Takes paused programs from their nodes.</summary>
    /// <remarks>An inactive one gets a new epoch too, because a node may have placed it before the pause.</remarks>
    /// <returns>Those that were active, as they were.</returns>
    public Task<List<ProgramRecord>> FenceAsync(
        string tenant,
        IEnumerable<ProgramRecord> programs,
        DateTimeOffset now
    ) => database.WriteAsync(tenant, "suspend", async transaction =>
        {
            long[] instances = [.. programs.Select(program => program.Instance)];
            List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, instances);
            transaction.Add(
                $"""
                UPDATE iridium_program SET epoch = {NewId()}, owner = NULL,
                    wake_at = CASE WHEN owner IS NULL THEN wake_at ELSE {now} END,
                    status = CASE WHEN status <> 'running' THEN status
                        WHEN {RunRepairs.HasFailed($"iridium_program.instance")} THEN 'failing'
                        ELSE 'idle' END
                WHERE instance IN {instances}
                """
            );
            return locked.Select(program => program.Record).Where(program => program.State.Owner is not null).ToList();
        });

    /// <summary>Calls off a tenant's move, or lets it run after its import.</summary>
    /// <returns>The number of its programs; null if neither has suspended it.</returns>
    public Task<long?> EndTransferAsync(string tenant) =>
        database.WriteAsync(NodeTask.Settings, "resume", async ValueTask<long?> (transaction) =>
        {
            long? id = await TenantTable.LockAsync(transaction, tenant);
            if (id is null || await transaction.ExecuteAsync(DeleteTransfers(id.Value)) == 0)
                return null;
            long programs = await transaction.FindAsync<long>(
                $"SELECT COUNT(*) FROM iridium_program p WHERE p.tenant = {id} AND {CatalogTable.IsVisible}"
            );
            Revisions.Advance(transaction, tenant);
            return programs;
        });

    /// <summary>Returns the statement that ends the pauses of a tenant's move and of its complete import.</summary>
    public static SqlText DeleteTransfers(long tenant) =>
        $"DELETE FROM iridium_pause WHERE tenant = {tenant} AND reason IN ('move', 'import')";

    /// <summary>
    /// Continues to disable a deployment whose node may have failed, or parks paused programs that have become due.
    /// Each poll of the scheduler would otherwise pass over all of those; see the benchmark <c>pause</c>.
    /// </summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        if (
            await database.FindAsync<StoredPause>(NodeTask.Housekeeping, Sweepable(now)).ConfigureAwait(false)
            is not { } pause
        )
            return false;
        if (pause.Reason == "operator")
            return await database.WriteAsync(NodeTask.Housekeeping, "sweep", ParkAsync).ConfigureAwait(false) > 0;
        await new DeploymentStates(database)
            .ContinueDisablingAsync(NodeTask.Housekeeping, pause, now)
            .ConfigureAwait(false);
        return true;

        ValueTask<int> ParkAsync(SqlTransaction transaction)
        {
            // The end of a pause takes the same lock, so no program stays parked without one.
            TenantTable.Lock(transaction, pause.Tenant);
            SqlText page = $"""
                {Waking($"{pause.Tenant}", $"{pause.Deployment}")} AND {IsUnparked(now)}
                    AND EXISTS (SELECT 1 FROM iridium_pause WHERE id = {pause.Id}) LIMIT {ParkPage} {Db.SkipLocked}
                """;
            return transaction.ExecuteAsync($"UPDATE iridium_program SET is_parked = TRUE WHERE {Db.Rows(page)}");
        }
    }

    /// <summary>Returns the query by which the sweep finds its work.</summary>
    public static SqlText Sweepable(DateTimeOffset now) =>
        $"""
            SELECT s.id, s.tenant, s.deployment, s.reason FROM iridium_pause s WHERE CASE s.reason
                WHEN 'operator' THEN (SELECT 1 {Waking($"s.tenant", $"s.deployment")} AND {IsUnparked(now)} LIMIT 1) = 1
                WHEN 'disabling' THEN NOT {IsFrozen($"s.tenant")} END
            LIMIT 1
            """;

    private static SqlText IsUnparked(DateTimeOffset now) => $"p.is_parked = FALSE AND p.wake_at <= {now}";

    /// <summary>Selects the programs <c>p</c> that have timers, of a deployment or with null of a tenant.</summary>
    private static SqlText Waking(SqlText tenant, SqlText deployment) =>
        $"""
            FROM iridium_program p {Db.Index("iridium_program_tenant_wake")}
            WHERE p.tenant = {tenant} AND p.wake_at IS NOT NULL
                AND (CAST({deployment} AS TEXT) IS NULL OR {DeploymentOfProgram} = {deployment})
            """;

    private static SqlText MoveOf(SqlText tenant) => OfTenant(tenant, $"'move'");

    private static SqlText TransferOf(SqlText tenant) =>
        $"""
            (SELECT z.id FROM iridium_pause z
                WHERE z.tenant = {tenant} AND z.scope = 'tenant' AND z.reason <> 'operator' LIMIT 1)
            """;

    private static SqlText MayRun(SqlText tenant, SqlText deployment) =>
        $"""
            ((SELECT 1 FROM iridium_pause z
                WHERE z.tenant = {tenant} AND (z.scope = 'tenant' OR z.deployment = {deployment}) LIMIT 1) IS NULL)
            """;

    private static SqlText OfTenant(SqlText tenant, SqlText reason) =>
        $"(SELECT z.id FROM iridium_pause z WHERE z.tenant = {tenant} AND z.scope = 'tenant' AND z.reason = {reason})";

    /// <remarks>The tenant's lock keeps it from getting two pauses for one reason.</remarks>
    private void PauseTenant(SqlTransaction transaction, long tenant, SqlText reason) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_pause (tenant, id, scope, reason)
            SELECT {tenant}, {database.Environment.NewAscendingId()}, 'tenant', {reason}
            WHERE {OfTenant($"{tenant}", reason)} IS NULL
            """
        );

    /// <summary>Fails a change to a tenant's log that an archive on its way would miss, or would undo.</summary>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved, or is being imported.</exception>
    public static async ValueTask<bool> RequireNoTransferAsync(SqlTransaction transaction, string tenant)
    {
        if (await transaction.FindAsync<bool>($"SELECT {IsFrozen(TenantTable.RowOf(tenant))}"))
            throw new ProgramSuspendedException(
                $"Tenant {tenant} has been moved, or is being imported. Repeat this where it runs afterward."
            );
        return true;
    }
}
