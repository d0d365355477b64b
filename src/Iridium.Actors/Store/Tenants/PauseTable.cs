using System.Globalization;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <param name="Deployment">Null unless that is its scope.</param>
internal sealed record StoredPause(long Id, long Tenant, string? Deployment, string Reason);

/// <summary>What does not run, and why. <see cref="ImportTable"/> writes the pauses of imports.</summary>
/// <remarks>
/// A program in the scope of a pause is never activated, and a deployment in it creates no instances. A move or an
/// import also freezes the rows, so whoever adds its pause then fences the programs. An operator's pause of a tenant or
/// a deployment only stops code: nodes read it with the tenant's settings, stop its programs, and confirm that.
/// </remarks>
internal sealed class PauseTable(SqlDatabase database)
{
    private const int ParkPage = 1000;

    /// <summary>The id of the move or the import that suspends the program <c>p</c>; null if there is none.</summary>
    public static readonly SqlText OfProgram = Find($"p.tenant", $"p.imported_by");

    /// <summary>The same for the version <c>d</c> of a deployment.</summary>
    public static readonly SqlText OfVersion = Find($"d.tenant", $"d.imported_by");

    /// <summary>The same for a new program of the origin <c>o</c>.</summary>
    public static readonly SqlText OfOrigin = Find($"o.tenant", $"NULL");

    /// <summary>The condition that no pause of any kind has the program <c>p</c> in its scope.</summary>
    public static readonly SqlText ProgramMayRun = MayRun($"p.tenant", DeploymentOfProgram, $"p.imported_by");

    /// <summary>The same for the version <c>d</c> of a deployment.</summary>
    public static readonly SqlText VersionMayRun = MayRun($"d.tenant", $"d.name", $"d.imported_by");

    private static SqlText DeploymentOfProgram =>
        $"(SELECT own.deployment FROM iridium_origin own WHERE own.id = p.origin)";

    public static long NewId() => Random.Shared.NextInt64(1L << 60, 1L << 62);

    public static string Format(long id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <exception cref="ArgumentException">The text is not an id.</exception>
    public static long Parse(string id, string parameter) =>
        id.Length == 16
        && long.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long value)
            ? value
            : throw new ArgumentException("An import's id has 16 hexadecimal digits. The import prints it.", parameter);

    /// <summary>Returns the condition that an operator has suspended a tenant.</summary>
    public static SqlText IsSuspended(SqlText tenant) => $"({OfTenant(tenant, $"'operator'")} IS NOT NULL)";

    /// <summary>Returns an expression for the id of a tenant's move, which is null if it has not moved.</summary>
    public static SqlText MoveOf(SqlText tenant) => OfTenant(tenant, $"'move'");

    /// <summary>No index has the suspended programs, so a query asks this before it looks for them.</summary>
    public static ValueTask<bool> HasAnyAsync(SqlTransaction transaction, string tenant) =>
        transaction.FindAsync<bool>(
            $"SELECT 1 FROM iridium_pause WHERE tenant = {TenantTable.IdOf(tenant)} AND scope <> 'deployment' LIMIT 1"
        );

    /// <summary>Selects the programs <c>p</c> of an import.</summary>
    public static SqlText ProgramsOf(SqlText tenant, SqlText import) =>
        $"""
            FROM iridium_program p {Db.Index("iridium_program_sender")}
            WHERE p.tenant = {tenant} AND p.sender IS NOT NULL AND p.imported_by = {import}
            """;

    /// <summary>Takes programs that the transaction has locked out of the pauses of their imports.</summary>
    public static void Resume(SqlTransaction transaction, long[] instances)
    {
        Notices.Resume(transaction, $"p.instance IN {instances}");
        transaction.Add($"UPDATE iridium_program SET imported_by = NULL WHERE instance IN {instances}");
    }

    /// <summary>Adds or ends an operator's pause of a tenant that the transaction has locked.</summary>
    public void SetSuspended(SqlTransaction transaction, long tenant, bool isSuspended)
    {
        if (isSuspended)
        {
            PauseTenant(transaction, tenant, $"'operator'");
            return;
        }
        transaction.Add($"DELETE FROM iridium_pause WHERE id = {OfTenant($"{tenant}", $"'operator'")}");
        Unpark(transaction, $"{tenant}", deployment: null);
    }

    /// <summary>Returns the parked programs of a deployment, or with null of a tenant, to the scheduler.</summary>
    /// <remarks>
    /// The end of a pause calls it before it locks the tenant, because an erasure also locks programs first, and no
    /// publisher should wait for it. It calls it again under that lock, for any that were parked in between.
    /// </remarks>
    public static void Unpark(SqlTransaction transaction, SqlText tenant, string? deployment) =>
        transaction.Add(
            $"""
            UPDATE iridium_program SET is_parked = FALSE WHERE instance IN (
                SELECT p.instance {Waking(tenant, $"{deployment}")} AND p.is_parked = TRUE
                ORDER BY +p.instance {Db.Lock})
            """
        );

    /// <summary>Ends a tenant's publications, creations and placements. Its programs must be fenced next.</summary>
    /// <returns>The id of its move, which can be an earlier one; null if there is no such tenant.</returns>
    public Task<long?> BeginMoveAsync(string tenant) =>
        database.WriteAsync("suspend", async ValueTask<long?> (transaction) =>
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
        database.FindAsync<long?>($"SELECT {MoveOf(TenantTable.IdOf(tenant))}");

    /// <summary>Takes paused programs from their nodes.</summary>
    /// <remarks>An inactive one gets a new epoch too, because a node may have placed it before the pause.</remarks>
    /// <returns>Those that were active, as they were.</returns>
    public Task<List<ProgramRecord>> FenceAsync(IEnumerable<ProgramRecord> programs, DateTimeOffset now) =>
        database.WriteAsync("suspend", async transaction =>
        {
            long[] instances = [.. programs.Select(program => program.Instance)];
            List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, instances);
            transaction.Add(
                $"""
                UPDATE iridium_program SET epoch = {NewId()}, owner = NULL,
                    wake_at = CASE WHEN owner IS NULL THEN wake_at ELSE {now} END,
                    status = CASE WHEN status <> 'running' THEN status
                        WHEN unobserved_failures > dismissed_failures THEN 'failing'
                        ELSE 'idle' END
                WHERE instance IN {instances}
                """
            );
            return locked.Select(program => program.Record).Where(program => program.State.Owner is not null).ToList();
        });

    /// <summary>Ends the pause of one import, or with null those of the tenant's move and of all its imports.</summary>
    /// <returns>The number of their programs; null if there was no such pause.</returns>
    /// <exception cref="ProgramRejectedException">Only a part of a moved tenant would be resumed.</exception>
    public Task<long?> EndAsync(string tenant, long? import) =>
        database.WriteAsync("resume", async ValueTask<long?> (transaction) =>
        {
            long? id = await TenantTable.LockAsync(transaction, tenant);
            if (import is not null)
                await RequireNotMovedAsync(transaction, tenant);
            List<(long Id, bool IsMove)> ended = await transaction.QueryAsync(
                $"""
                DELETE FROM iridium_pause
                WHERE tenant = {id} AND reason IN ('move', 'import') AND id = COALESCE({import}, id)
                RETURNING id, reason
                """,
                row => (row.Long("id"), row.Text("reason") == "move")
            );
            if (ended.Count == 0)
                return null;
            long[] imports = [.. ended.Select(pause => pause.Id)];
            SqlText isResumed = $"""
                p.tenant = {id} AND {CatalogTable.IsVisible} AND {OfProgram} IS NULL
                {SqlText.If(!ended.Exists(pause => pause.IsMove), $"AND p.imported_by IN {imports}")}
                """;
            long programs = await transaction.FindAsync<long>(
                $"SELECT COUNT(*) FROM iridium_program p WHERE {isResumed}"
            );
            Notices.Resume(transaction, isResumed);
            Revisions.Advance(transaction, tenant);
            return programs;
        });

    /// <summary>Takes programs out of the pauses of their imports.</summary>
    /// <returns>The number of programs that were still suspended.</returns>
    public Task<int> ResumeAsync(IEnumerable<ProgramRecord> programs) =>
        database.WriteAsync("resume", async transaction =>
        {
            long[] instances = [.. programs.Select(program => program.Instance)];
            List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, instances);
            Resume(transaction, instances);
            return locked.Count(program => program.Record.Suspension is not null);
        });

    /// <summary>Takes deployments out of the pauses of their imports.</summary>
    /// <param name="deployment">Null for all of the tenant's.</param>
    /// <param name="import">Null for any.</param>
    /// <returns>The number of versions that were suspended.</returns>
    /// <inheritdoc cref="EndAsync" path="/exception"/>
    public Task<int> ResumeDeploymentsAsync(string tenant, string? deployment, long? import) =>
        database.WriteAsync("resume", async transaction =>
        {
            long? id = await TenantTable.LockAsync(transaction, tenant);
            await RequireNotMovedAsync(transaction, tenant);
            int versions = await transaction.ExecuteAsync(
                $"""
                UPDATE iridium_deployment SET imported_by = NULL
                WHERE tenant = {id} AND name = COALESCE({deployment}, name) AND imported_by IN (
                    SELECT z.id FROM iridium_pause z
                    WHERE z.tenant = {id} AND z.reason = 'import' AND z.id = COALESCE({import}, z.id))
                """
            );
            if (versions > 0)
                Revisions.Advance(transaction, tenant);
            return versions;
        });

    /// <summary>
    /// Ends the pause of an import whose parts have all been resumed or deleted one by one, or continues to disable a
    /// deployment whose node may have failed, or parks paused programs that have become due. Each poll of the scheduler
    /// would otherwise pass over all of those; see the benchmark <c>pause</c>.
    /// </summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        if (await database.FindAsync<StoredPause>(Sweepable(now)).ConfigureAwait(false) is not { } pause)
            return false;
        if (pause.Reason == "operator")
            return await database.WriteAsync("sweep", ParkAsync).ConfigureAwait(false) > 0;
        if (pause.Reason == "import")
            await database
                .ExecuteAsync("sweep", $"DELETE FROM iridium_pause WHERE id = {pause.Id}")
                .ConfigureAwait(false);
        else
            await new DeploymentStates(database).ContinueDisablingAsync(pause, now).ConfigureAwait(false);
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
                WHEN 'disabling' THEN {MoveOf($"s.tenant")} IS NULL
                WHEN 'import' THEN (SELECT 1 {ProgramsOf($"s.tenant", $"s.id")} LIMIT 1) IS NULL AND
                    (SELECT 1 FROM iridium_deployment d WHERE d.tenant = s.tenant AND d.imported_by = s.id LIMIT 1)
                        IS NULL END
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

    private static SqlText Find(SqlText tenant, SqlText import) =>
        $"""
            (SELECT z.id FROM iridium_pause z
                WHERE z.tenant = {tenant} AND (z.reason = 'move' OR z.id = {import}) LIMIT 1)
            """;

    private static SqlText MayRun(SqlText tenant, SqlText deployment, SqlText import) =>
        $"""
            ((SELECT 1 FROM iridium_pause z WHERE z.tenant = {tenant} AND CASE z.scope WHEN 'tenant' THEN TRUE
                WHEN 'import' THEN z.id = {import} ELSE z.deployment = {deployment} END LIMIT 1) IS NULL)
            """;

    private static SqlText OfTenant(SqlText tenant, SqlText reason) =>
        $"(SELECT z.id FROM iridium_pause z WHERE z.tenant = {tenant} AND z.scope = 'tenant' AND z.reason = {reason})";

    private static async ValueTask RequireNotMovedAsync(SqlTransaction transaction, string tenant)
    {
        if (await transaction.FindAsync<long?>($"SELECT {MoveOf(TenantTable.IdOf(tenant))}") is not null)
            throw new ProgramRejectedException(
                $"Tenant {tenant} has been moved, so no part of it can be resumed on its own. If no other copy of it "
                    + $"runs, `iridium resume --all --tenant {tenant}` calls the move off."
            );
    }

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
        SqlText isTransfer = $"tenant = {TenantTable.IdOf(tenant)} AND (reason = 'move' OR {ImportTable.IsOpen})";
        if (await transaction.FindAsync<bool>($"SELECT TRUE FROM iridium_pause WHERE {isTransfer} LIMIT 1"))
            throw new ProgramSuspendedException(
                $"Tenant {tenant} has been moved, or is being imported. Repeat this where it runs afterward."
            );
        return true;
    }
}
