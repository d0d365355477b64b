using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Features.Schedules;

namespace Iridium.Actors.Features.Pauses;

/// <summary>The pauses of deployments. An active deployment has none.</summary>
/// <remarks>
/// Disabling takes one transaction, after which the deployment gets no events and creates no instances, and then short
/// ones that end what it has. Anyone can repeat those, and the state cannot change until they are done.
/// </remarks>
internal sealed class DeploymentStates(SqlDatabase database)
{
    /// <summary>Why a run was cancelled, and the detail of a program that has been ended with it.</summary>
    public const string WasDisabled = "Its deployment was disabled.";

    /// <summary>The programs that one transaction ends, as in a deletion.</summary>
    private const int Page = 256;

    /// <summary>The name of the state that the pause <c>z</c> gives its deployment.</summary>
    public static readonly SqlText OfPause = $"CASE z.reason WHEN 'operator' THEN 'paused' ELSE 'disabled' END";

    /// <summary>Returns an expression for the name of a deployment's state, which is null if it is active.</summary>
    public static SqlText Of(SqlText tenant, SqlText deployment) =>
        $"(SELECT {OfPause} FROM iridium_pause z WHERE z.tenant = {tenant} AND z.deployment = {deployment})";

    /// <summary>Reads the column <c>deployment_state</c>, which <see cref="Of"/> fills.</summary>
    public static DeploymentState Read(SqlRow row) =>
        row.TextOrNull("deployment_state") is { } name
            ? StoredName.Parse<DeploymentState>(name)
            : DeploymentState.Active;

    public static void Delete(SqlTransaction transaction, long tenant, string deployment) =>
        transaction.Add($"DELETE FROM iridium_pause WHERE tenant = {tenant} AND deployment = {deployment}");

    /// <summary>Says why a deployment does not run, and what to do about it.</summary>
    public static string Explain(string deployment, DeploymentState state) =>
        $"The deployment '{deployment}' is {StoredName.Of(state)}. "
        + $"`iridium deployments activate {deployment}` lets it run again";

    /// <exception cref="ProgramSuspendedException">The deployment is not active.</exception>
    public static void RequireActive(string deployment, DeploymentState state)
    {
        if (state != DeploymentState.Active)
            throw new ProgramSuspendedException($"{Explain(deployment, state)}.");
    }

    /// <summary>Replaces a deployment's pause. The caller holds the tenant's lock, and advances the revision.</summary>
    public void Write(SqlTransaction transaction, long tenant, string deployment, DeploymentState state)
    {
        Delete(transaction, tenant, deployment);
        if (state == DeploymentState.Active)
            return;
        string reason = state == DeploymentState.Paused ? "operator" : "disabling";
        transaction.Add(
            $"""
            INSERT INTO iridium_pause (tenant, id, scope, deployment, reason)
            VALUES ({tenant}, {database.Environment.NewAscendingId()}, 'deployment', {deployment}, {reason})
            """
        );
    }

    /// <summary>Changes a state, unless that is no longer the one which the caller has seen.</summary>
    /// <param name="announce">Adds to the transaction of a change. It gets the id of the tenant.</param>
    /// <returns>False also if the deployment has been deleted, or is still being disabled.</returns>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved, or a deletion has begun.</exception>
    public Task<bool> TrySetAsync(
        DeploymentRecord seen,
        DeploymentState state,
        DateTimeOffset now,
        Func<SqlTransaction, long, ValueTask>? announce = null
    ) => database.WriteAsync(seen.Tenant, "suspend", async transaction =>
        {
            if (await TenantTable.LockAsync(transaction, seen.Tenant) is not { } tenant)
                return false;
            if (await transaction.FindAsync<bool>($"SELECT {PauseTable.IsFrozen($"{tenant}")}"))
                throw new ProgramSuspendedException(
                    $"Tenant {seen.Tenant} has been moved. Change the state of '{seen.Name}' where it runs now."
                );
            await DeletionJobs.RequireNoneAsync(transaction, seen.Tenant, seen.Name);
            List<DeploymentState> current = await transaction.QueryAsync(
                $"""
                SELECT {Of($"d.tenant", $"d.name")} AS deployment_state FROM iridium_deployment d
                WHERE d.tenant = {tenant} AND d.name = {seen.Name}
                    AND NOT EXISTS (SELECT 1 FROM iridium_pause
                        WHERE tenant = d.tenant AND deployment = d.name AND reason = 'disabling') LIMIT 1
                """,
                Read
            );
            if (!current.Contains(seen.State))
                return false;
            if (state == seen.State)
                return true;
            transaction.Add(PauseTable.RestartWaits($"{tenant}", seen.Name, now));
            // This waits for the creations in flight, so that their programs are found and ended.
            if (state == DeploymentState.Disabled)
                TenantTable.ExcludeCreations(transaction, tenant);
            Write(transaction, tenant, seen.Name, state);
            if (state == DeploymentState.Active)
                PauseTable.Unpark(transaction, tenant);
            await ScheduleTable.AlignAsync(transaction, tenant, seen.Name, now);
            Revisions.Advance(transaction, seen.Tenant);
            if (announce is not null)
                await announce(transaction, tenant);
            return true;
        });

    /// <summary>Ends all that a deployment still has, if it is disabled.</summary>
    public async Task FinishDisablingAsync(string tenant, string deployment, DateTimeOffset now)
    {
        SqlText query = $"""
            SELECT id, tenant, deployment, reason FROM iridium_pause s WHERE tenant = {TenantTable.IdOf(tenant)}
                AND deployment = {deployment} AND reason <> 'operator' AND NOT {PauseTable.IsFrozen($"s.tenant")}
            """;
        if (await database.FindAsync<StoredPause>(tenant, query).ConfigureAwait(false) is not { } pause)
            return;
        while (await ContinueDisablingAsync(tenant, pause, now).ConfigureAwait(false))
            continue;
        database.Storage[tenant].NoteChange();
    }

    /// <summary>Cancels a page of a disabled deployment's events, or else ends a page of its programs.</summary>
    /// <remarks>The events go first, because a commit that accepts one can start an ended instance again.</remarks>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> ContinueDisablingAsync(SqlAccount account, StoredPause pause, DateTimeOffset now)
    {
        if (await database.DeleteAsync(account, write => CancelEventsAsync(write, pause)).ConfigureAwait(false))
            return true;
        if (await new Deletions(database).ContinueClosureAsync(account, IsOf(pause)).ConfigureAwait(false))
            return true;
        SqlText shortRuns = ShortRunTable.Of($"{pause.Tenant}", pause.Deployment);
        await new ShortRunTable(database).PromoteAsync(account, shortRuns).ConfigureAwait(false);
        return await database.DeleteAsync(account, write => EndProgramsAsync(write, pause, now)).ConfigureAwait(false);
    }

    private static SqlText IsOf(StoredPause pause) =>
        $"origin IN (SELECT id FROM iridium_origin WHERE tenant = {pause.Tenant} AND deployment = {pause.Deployment})";

    /// <summary>A slow node must not end what the deployment has started since it was activated again.</summary>
    private static ValueTask<bool> ExistsAsync(SqlTransaction transaction, StoredPause pause) =>
        transaction.FindAsync<bool>($"SELECT TRUE FROM iridium_pause WHERE id = {pause.Id}");

    private static async ValueTask<bool> CancelEventsAsync(SqlTransaction transaction, StoredPause pause)
    {
        TenantTable.Lock(transaction, pause.Tenant);
        return await ExistsAsync(transaction, pause)
            && !await EventRouter.TryCancelAsync(transaction, pause.Tenant, pause.Deployment!, WasDisabled);
    }

    /// <summary>Dismisses a page of the failed runs that have outlived their instances, or else finishes.</summary>
    private static async ValueTask<bool> DismissEndedAsync(SqlTransaction transaction, StoredPause pause)
    {
        // A program that has just ended can have failed runs in its surplus.
        if (await transaction.FindAsync<long?>($"{Closure.Stored(IsOf(pause))} LIMIT 1") is not null)
            return true;
        List<long> page = await transaction.QueryAsync<long>(
            $"""
            SELECT p.instance FROM iridium_run r {RunTable.IndexOfStatuses(pause.Deployment)}
                CROSS JOIN iridium_program p
            WHERE r.tenant = {pause.Tenant} AND r.status = 'failed' AND r.status <> 'succeeded'
                AND r.deployment = {pause.Deployment} AND p.instance = r.instance LIMIT {Page}
            """
        );
        if (page.Count == 0)
        {
            if (
                await ExistsAsync(transaction, pause)
                && await RunTable.CloseOfNamesAsync(transaction, pause.Tenant, pause.Deployment!, WasDisabled)
            )
                return true;
            // No version has this number, so the failed asks count as those of an earlier one.
            transaction.Add(
                $"""
                UPDATE iridium_failure SET ask_version = 0
                WHERE tenant = {pause.Tenant} AND deployment = {pause.Deployment} AND ask_version > 0
                """
            );
            transaction.Add($"UPDATE iridium_pause SET reason = 'disabled' WHERE id = {pause.Id}");
            return false;
        }
        List<LockedProgram> programs = await CatalogTable.LockAsync(transaction, page.Distinct());
        if (!await ExistsAsync(transaction, pause))
            return false;
        await RunRepairs.DismissPageAsync(transaction, programs, RunTable.Closed(WasDisabled, Db.Now));
        return true;
    }

    public async ValueTask<bool> EndProgramsAsync(SqlTransaction transaction, StoredPause pause, DateTimeOffset now)
    {
        List<long> page = await transaction.QueryAsync<long>(
            $"""
            SELECT p.instance FROM iridium_origin o CROSS JOIN iridium_program p {Db.Index("iridium_program_origin")}
            WHERE o.tenant = {pause.Tenant} AND o.deployment = {pause.Deployment} AND p.origin = o.id
                AND {StoredStatus.IsAlive("p")} LIMIT {Page}
            """
        );
        if (page.Count == 0)
            return await DismissEndedAsync(transaction, pause);
        List<LockedProgram> programs = await Deletions.LockAsync(transaction, page);
        if (!await ExistsAsync(transaction, pause))
            return false;
        programs.RemoveAll(program => program.Record.State.Status.IsFinal);
        var closure = new Closure(ForcedEnd.Disabling, WasDisabled)
        {
            At = now,
            Epoch = database.Environment.NewAscendingId(),
        };
        programs = await Deletions.TakePageAsync(transaction, programs, closure);
        closure.Terminate(transaction, programs);
        foreach (RowChange change in programs.SelectMany(program => closure.ChangesOf(program.Record)))
            transaction.Add(change.All);
        return true;
    }
}
