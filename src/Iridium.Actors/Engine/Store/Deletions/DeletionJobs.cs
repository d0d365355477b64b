using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Batches;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Features.Tokens;

namespace Iridium.Actors.Engine.Store;

/// <summary>Deletes deployments and tenants: a request hides them, and a job then removes their rows.</summary>
/// <remarks>
/// Hiding does not depend on the number of programs. It marks their origins with the job's id, a page at a time, which
/// hides the programs and fences their commits. Its last transaction frees the name.
/// From then on the job finds its rows only by ids, so it never touches a successor. Every step can be repeated, and
/// counts the rows that it deletes in the same transaction.
/// </remarks>
internal sealed class DeletionJobs(SqlDatabase database)
{
    /// <summary>Keeps each transaction short, however large the deployment or tenant is.</summary>
    private const int PageSize = 256;

    /// <summary>The goal of a job whose deployment or tenant still has its name.</summary>
    /// <remarks>
    /// If one transaction cannot hide everything, the first adds the job, and only the last frees the name. So no
    /// program can commit beside a successor. The request goes on until then, and after a crash the job does.
    /// Meanwhile a pause keeps a request for a hidden instance from creating an empty one.
    /// </remarks>
    private const string Hiding = "hiding";

    private static RowChange HideOrigins(JobRecord job, SqlText condition) =>
        new("iridium_origin", SqlText.Empty, condition, $"deleted_by = {job.Id}, deployment = NULL");

    private static SqlText HiddenOrigins(JobRecord job) =>
        $"SELECT id FROM iridium_origin WHERE tenant = {job.TenantId} AND deployment IS NULL AND deleted_by = {job.Id}";

    private readonly Deletions _deletions = new(database);
    private readonly BlobTable _blobs = new(database);

    /// <returns>
    /// The job that removes the deployment, which may be one that is already running; null if there is no such
    /// deployment.
    /// </returns>
    /// <exception cref="QuotaExceededException">The tenant has <paramref name="maxJobs"/> running jobs.</exception>
    public async Task<JobRecord?> DeleteDeploymentAsync(
        string tenant,
        string name,
        int? rate,
        DateTimeOffset now,
        int? maxJobs = null
    )
    {
        SqlText origins = $"SELECT o.id {DeploymentTable.Origins(tenant, name)}";
        SqlText programs = $"SELECT COUNT(*) FROM iridium_program WHERE origin IN ({origins})";
        long count = await database.FindAsync<long>(tenant, programs).ConfigureAwait(false);
        long id = database.Environment.NewAscendingId();
        JobRecord job = JobRecord.New(id, JobAction.DeleteDeployment, tenant, name, rate, count, now);
        return await HideAsync(await CountEventsAsync(job).ConfigureAwait(false), maxJobs).ConfigureAwait(false);
    }

    /// <returns>
    /// The job that removes the tenant, which may be one that is already running; null if there is no such tenant.
    /// </returns>
    public async Task<JobRecord?> DeleteTenantAsync(string tenant, int? rate, DateTimeOffset now)
    {
        TenantDescription? found = await new TenantTable(database).FindAsync(tenant).ConfigureAwait(false);
        long id = database.Environment.NewAscendingId();
        long count = found?.Usage.Programs ?? 0;
        JobRecord job = JobRecord.New(id, JobAction.DeleteTenant, tenant, deployment: null, rate, count, now);
        return await HideAsync(await CountEventsAsync(job).ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>Fails a change that an unfinished deletion would undo. The caller has locked the tenant.</summary>
    /// <remarks>The statement that waits for that lock would not see the job.</remarks>
    /// <exception cref="ProgramSuspendedException">The tenant or the deployment is being hidden.</exception>
    public static async ValueTask<bool> RequireNoneAsync(SqlTransaction transaction, string tenant, string? name = null)
    {
        SqlText hidden = $"""
            SELECT COALESCE(deployment, tenant) FROM iridium_job {JobTable.WhereRunning} AND goal = {Hiding}
                AND tenant = {tenant} AND (kind = 'delete_tenant' OR kind = 'delete_deployment' AND deployment = {name})
            """;
        if (await transaction.FindAsync<string>($"{hidden} LIMIT 1") is { } found)
            throw new ProgramSuspendedException($"'{found}' is being deleted. Repeat this in a moment.");
        return true;
    }

    /// <summary>Does a bounded part of a job's work, and completes the job if none is left.</summary>
    /// <returns>The number of programs that it deleted.</returns>
    public async Task<int> StepAsync(JobRecord job, int maxPrograms, DateTimeOffset now)
    {
        if (job.Goal == Hiding)
            await HideAsync(job).ConfigureAwait(false);
        // Those who wait for the programs must not wait for the job, which has a rate and can take hours.
        if (job is { Description.Action: JobAction.DeleteDeployment, Step: 0 })
            await new Notices(database).WakeStrandedAsync(job.Description.Tenant).ConfigureAwait(false);
        (int deleted, bool hasMore) = await database
            .DeleteAsync(job.Description.Tenant, transaction => DeleteProgramsAsync(transaction, job, maxPrograms))
            .ConfigureAwait(false);
        bool hasData = await _deletions
            .PurgeTenantPageAsync(job.Description.Tenant, job.TenantId)
            .ConfigureAwait(false);
        if (hasMore || hasData)
            return deleted;
        if (
            await database
                .DeleteAsync(job.Description.Tenant, transaction => DeleteRemainsAsync(transaction, job))
                .ConfigureAwait(false)
        )
            return deleted;
        if (await _blobs.SweepReleasedAsync(job.Description.Tenant, job.TenantId).ConfigureAwait(false))
            return deleted;
        // On a full disk the node may have no lease, and then nothing sweeps.
        await database.ReclaimSpaceAsync().ConfigureAwait(false);
        await database
            .DeleteAsync(job.Description.Tenant, transaction => CompleteAsync(transaction, job, now))
            .ConfigureAwait(false);
        database.Storage[job.Description.Tenant].NoteChange();
        return deleted;
    }

    private async Task<JobRecord> CountEventsAsync(JobRecord job)
    {
        JobDescription deletion = job.Description;
        long waiting = await new EventQueries(database)
            .CountWaitingAsync(deletion.Tenant, new EventQuery { Deployment = deletion.Deployment })
            .ConfigureAwait(false);
        return job with { Description = deletion with { CancelledEvents = waiting } };
    }

    private async Task<JobRecord?> HideAsync(JobRecord job, int? maxJobs = null)
    {
        SqlAccount account = SqlAccount.Of(job.Owner, NodeTask.Settings);
        while (true)
        {
            (bool isDone, JobRecord? started) = await database.DeleteAsync(account, HidePage).ConfigureAwait(false);
            if (isDone)
                return started;
            job = started!;
        }

        async ValueTask<(bool, JobRecord?)> HidePage(SqlTransaction transaction)
        {
            DeletionLog.Hold(transaction, isAlone: true);
            JobRecord? begun = await JobTable.JoinAsync(transaction, job, Hiding);
            // Another node has finished this, and the name may belong to a successor.
            if (job.Goal == Hiding && begun?.Id != job.Id)
                return (true, job);
            return job.Description.Action == JobAction.DeleteTenant
                ? await HideTenantAsync(transaction, begun ?? job)
                : await HideDeploymentAsync(transaction, begun ?? job, begun is null ? maxJobs : null);
        }
    }

    private async ValueTask<(bool IsDone, JobRecord? Job)> HideDeploymentAsync(
        SqlTransaction transaction,
        JobRecord job,
        int? maxJobs
    )
    {
        string name = job.Description.Deployment!;
        if (await TenantTable.LockAsync(transaction, job.Description.Tenant) is not { } id)
            return (true, null);
        if (
            !await EventRouter.TryCancelAsync(transaction, id, name, "Its deployment was deleted.")
            || await ShortRunTable.PromoteAsync(transaction, ShortRunTable.Of($"{id}", name))
            || await RunTable.CloseOfNamesAsync(transaction, id, name, "Its deployment was deleted.")
            || await VersionPruning.TrimAsync(transaction, id, name)
        )
        {
            await JobTable.RequireRoomAsync(transaction, job, maxJobs);
            return (false, job);
        }
        SqlText isOwn = $"tenant = {id} AND deployment = {name}";
        SqlText isUsed = $"EXISTS (SELECT 1 FROM iridium_origin WHERE {isOwn} AND {OriginTable.HasPrograms})";
        SqlText exists = $"SELECT {DeploymentNames.IsDeployed($"{id}", name)} OR {isUsed}";
        if (job.Goal != Hiding && !await transaction.FindAsync<bool>(exists))
            return (true, await JobTable.JoinAsync(transaction, job));
        job = job with { TenantId = id };

        // The versions of the hidden origins are trimmed next, so the last transaction has at most a page of them.
        SqlText oldest = $"""
            FROM iridium_origin o LEFT JOIN iridium_deployment d
                ON d.tenant = o.tenant AND d.name = o.deployment AND d.version = o.version
            WHERE o.tenant = {id} AND o.deployment = {name} ORDER BY o.version
            """;
        SqlText page = Db.Paged($"o.id", StoreTable.BytesOf("iridium_deployment", "d"), oldest, PageSize);
        SqlText surplus = $"SELECT id FROM {page} WHERE fits AND EXISTS (SELECT 1 FROM {page} WHERE NOT fits)";
        bool hasMore =
            await transaction.ExecuteAsync(HideOrigins(job, $"id IN ({surplus})").All) > 0
            || await JobTable.CancelForDeletionAsync(transaction, job)
            || await BatchTable.Erasure(job.Description.Tenant, name).TakePageAsync(transaction);
        await JobTable.RequireRoomAsync(transaction, job, maxJobs);
        if (hasMore)
        {
            if (await transaction.FindAsync<bool>($"SELECT {DeploymentStates.Of($"{id}", $"{name}")} IS NULL"))
                new DeploymentStates(database).Write(transaction, id, name, DeploymentState.Paused);
            return (false, Record(transaction, job, Hiding));
        }

        // This waits for the creations and upgrades in flight, so the next statement sees their origins.
        DeploymentTable.Delete(transaction, id, name);
        transaction.Add(HideOrigins(job, isOwn).All);
        FailureTable.HideDeployment(transaction, id, name);
        job = Record(transaction, job);
        PackedInstanceTable.BeginDeletion(transaction, job);
        return (true, job);
    }

    private async ValueTask<(bool IsDone, JobRecord? Job)> HideTenantAsync(SqlTransaction transaction, JobRecord job)
    {
        string tenant = job.Description.Tenant;
        // This waits for the creations in flight, so the next statements see their origins.
        SqlText row = $"SELECT id FROM iridium_tenant WHERE name = {tenant} {Db.Exclusive}";
        if (await transaction.FindAsync<long?>(row) is not { } id)
            return (true, await JobTable.JoinAsync(transaction, job));
        job = job with { TenantId = id };

        // The job takes over from the deletions of the tenant's deployments. It hides the other origins later,
        // because nothing can come to use them once the tenant has no name.
        SqlText used = $"""
            tenant = {id} AND deleted_by IS DISTINCT FROM {job.Id}
                AND ({OriginTable.HasPrograms} OR id IN (SELECT s.short_origin {ShortRunTable.All})
                OR id IN (SELECT origin FROM iridium_occurrence WHERE tenant = {id}))
            """;
        RowChange[] changes =
        [
            // Access ends first, because the rest can take many transactions.
            TokenTable.Revocation(tenant),
            new("iridium_webhook", SqlText.Empty, $"tenant = {id}"),
            HideOrigins(job, used),
            new("iridium_job", SqlText.Empty, JobTable.IsOwnedBy(tenant)),
            new("iridium_secret", SqlText.Empty, $"tenant = {id}"),
        ];
        foreach (RowChange change in changes)
        {
            if (!await change.TakePageAsync(transaction))
                continue;
            // It could otherwise create programs as fast as they are hidden.
            new PauseTable(database).SetSuspended(transaction, id, isSuspended: true);
            return (false, Record(transaction, job, Hiding));
        }
        transaction.Add($"UPDATE iridium_tenant SET deleted_by = {job.Id}, name = NULL WHERE id = {id}");
        FailureTable.HideTenant(transaction, id);
        return (true, Record(transaction, job));
    }

    /// <remarks>Each page takes a new number, because its programs have accepted requests until now.</remarks>
    private static JobRecord Record(SqlTransaction transaction, JobRecord job, string goal = "")
    {
        if (job.Goal == Hiding)
            transaction.Add($"UPDATE iridium_job SET goal = {goal} WHERE id = {job.Id}");
        else
            JobTable.Insert(transaction, job, goal);
        Revisions.Advance(transaction, job.Description.Tenant);
        DeletionLog.Add(transaction, job);
        return job with { Goal = goal };
    }

    private static async ValueTask<(int, bool)> DeleteProgramsAsync(SqlTransaction transaction, JobRecord job, int max)
    {
        SqlText hidden = $"SELECT instance FROM iridium_program WHERE origin IN ({HiddenOrigins(job)}) LIMIT {max}";
        List<long> page = await transaction.QueryAsync<long>(hidden);
        if (page.Count == 0)
            return (0, false);
        var programs = await Deletions.TakePageAsync(transaction, await Deletions.LockAsync(transaction, page));
        Deletions.Remove(transaction, programs);
        JobTable.Count(transaction, job, new JobCounts(Succeeded: programs.Count));
        transaction.Add($"UPDATE iridium_job SET step = step + 1 WHERE id = {job.Id}");
        return (programs.Count, page.Count == max || programs.Count < page.Count);
    }

    /// <summary>Deletes a page of what remains when the programs are gone.</summary>
    /// <returns>Whether there may be more.</returns>
    private static async ValueTask<bool> DeleteRemainsAsync(SqlTransaction transaction, JobRecord job)
    {
        // A store that has gone back to before the deletion has the tenant again, under the same id.
        SqlText isRunning = $"SELECT 1 FROM iridium_job WHERE id = {job.Id} AND ended_at IS NULL";
        if (!await transaction.FindAsync<bool>(isRunning))
            return false;
        if (await FailureTable.PurgeAsync(transaction, job.TenantId))
            return true;
        if (await BatchTable.PurgeAsync(transaction, job))
            return true;
        bool isTenant = job.Description.Action == JobAction.DeleteTenant;
        SqlText others = $"FROM iridium_origin WHERE tenant = {job.TenantId} AND deleted_by IS DISTINCT FROM {job.Id}";
        if (isTenant)
            transaction.Add(HideOrigins(job, Db.Rows($"{others} LIMIT {PageSize}")).All);
        List<long> origins = await transaction.QueryAsync<long>($"{HiddenOrigins(job)} LIMIT {PageSize}");
        OriginTable.DeleteUnused(transaction, [.. origins]);
        if (!isTenant)
            return origins.Count == PageSize || await PackedInstanceTable.DeletePageAsync(transaction, job);
        foreach (StoreTable table in StoreTable.All.Where(table => table.IsDeletedWithTenant))
        {
            if (await transaction.DeletePageAsync(table.Name, $"tenant = {job.TenantId}"))
                return true;
        }
        if (await BlobTable.ReleaseSurplusAsync(transaction, job.TenantId))
            return true;
        return await DeploymentTable.DeletePageAsync(transaction, job.TenantId)
            || origins.Count == PageSize
            || await transaction.ExecuteAsync(Db.DeletePage("iridium_usage", $"tenant = {job.TenantId}", PageSize))
                == PageSize;
    }

    private static async ValueTask<bool> CompleteAsync(SqlTransaction transaction, JobRecord job, DateTimeOffset now)
    {
        SqlStatement end = JobTable.End(transaction, job, JobStatus.Completed, error: null, now);
        await transaction.FlushAsync();
        if (end.Changes == 0)
            return false;
        if (job.Description.Action == JobAction.DeleteTenant)
        {
            transaction.Add($"DELETE FROM iridium_tenant WHERE id = {job.TenantId}");
            // An incomplete import needs its row to release its blobs.
            transaction.Add($"DELETE FROM iridium_pause WHERE tenant = {job.TenantId} AND NOT {ImportTable.IsOpen}");
            transaction.Add($"DELETE FROM iridium_usage WHERE tenant = {job.TenantId}");
            transaction.Add($"DELETE FROM iridium_usage_sample WHERE tenant = {job.TenantId}");
            BlobTable.ForgetTenant(transaction, job.TenantId);
        }

        // Nodes look again for activations whose creation was in flight when the job was started.
        Revisions.Advance(transaction, job.Description.Tenant);
        return true;
    }
}
