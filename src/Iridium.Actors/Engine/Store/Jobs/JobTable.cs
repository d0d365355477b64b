using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Recipes;

namespace Iridium.Actors.Engine.Store;

/// <summary>Durable jobs and their progress. <see cref="Deletions"/> starts and advances those that delete.</summary>
internal sealed class JobTable(SqlDatabase database)
{
    public static readonly SqlText WhereRunning =
        $"{Db.Index("iridium_job_ended")} WHERE is_dropped = FALSE AND ended_at IS NULL";

    /// <summary>The ended jobs that are kept for each owner.</summary>
    public const int MaxEnded = 100;

    /// <summary>A job's selection and filter can take several kilobytes.</summary>
    private const int PageSize = 256;

    private static readonly SqlText IsRunning = $"status = 'running'";

    public static readonly SqlText IsBatch = $"kind IN {StoredName.List<JobAction>(Batch.Actions)}";

    /// <summary>
    /// A batch that is dropped can have more outcomes than one transaction may delete, so it is hidden until the sweep
    /// has removed them.
    /// </summary>
    public static readonly SqlText IsKept = $"NOT is_dropped";

    /// <summary>What <see cref="Read"/> needs.</summary>
    public static readonly SqlText Columns = $"""
        id, kind, tenant, deployment, status, total, succeeded, failed, skipped, rate, created_at, ended_at, error,
        cancelled_events, filter_text, function, tenant_id, step, after_name, selected, goal
        """;

    private static readonly SqlText Select = $"SELECT {Columns} FROM iridium_job";

    /// <summary>Returns the condition that a job has a <see cref="JobRecord.Owner"/>.</summary>
    public static SqlText IsOwnedBy(string? owner) =>
        SqlText.If(
            owner is null,
            $"kind IN ('delete_tenant', 'roll_out')",
            $"tenant = {owner} AND kind <> 'delete_tenant'"
        );

    public Task<JobRecord?> FindAsync(SqlAccount account, long id) =>
        database.FindAsync(account, $"{Select} WHERE id = {id} AND {IsKept}", Read);

    /// <summary>Reads the jobs of one <see cref="JobRecord.Owner"/>, the newest first.</summary>
    public Task<IReadOnlyList<JobRecord>> ListAsync(string? owner) =>
        database.QueryAllAsync<JobRecord>(
            SqlAccount.Of(owner, NodeTask.Administration),
            last =>
                $"{Select} WHERE {IsOwnedBy(owner)} AND {IsKept} AND id < {last?.Id ?? long.MaxValue} ORDER BY id DESC",
            Read,
            PageSize
        );

    public Task<IReadOnlyList<JobRecord>> ListRunningAsync() =>
        database.QueryAllAsync<JobRecord>(
            NodeTask.Polling,
            last => $"{Select} {WhereRunning} AND +id > {last?.Id ?? 0} ORDER BY id",
            Read,
            PageSize
        );

    /// <summary>Adds a job, unless one with the same goal is running.</summary>
    /// <param name="goal">What distinguishes the job from others of its action and deployment.</param>
    /// <returns>The job that is running.</returns>
    /// <exception cref="QuotaExceededException">The tenant has <paramref name="maxRunning"/> jobs.</exception>
    public Task<JobRecord> StartAsync(JobRecord job, string goal, int? maxRunning = null) =>
        database.WriteAsync(job.Description.Tenant, "job", async transaction =>
        {
            await TenantTable.LockAsync(transaction, job.Description.Tenant);
            if (await JoinAsync(transaction, job, goal) is { } running)
                return running;
            await RequireRoomAsync(transaction, job, maxRunning);
            Insert(transaction, job, goal);
            return job;
        });

    /// <summary>Reads the programs that a job has selected, except those that have been deleted since.</summary>
    public Task<IReadOnlyList<ProgramRecord>> ReadProgramsAsync(string tenant, long[] instances) =>
        database.QueryAsync(
            tenant,
            $"""
            SELECT {CatalogTable.Columns} FROM iridium_program p JOIN iridium_origin o ON o.id = p.origin
            WHERE p.instance IN {instances} AND o.deleted_by IS NULL
            """,
            row => CatalogTable.Read(row, tenant)
        );

    /// <summary>
    /// Counts the outcomes of the selected programs and selects the next ones, unless another node has recorded this
    /// step.
    /// </summary>
    /// <param name="next">Null completes the job.</param>
    public Task RecordStepAsync(JobRecord job, JobCounts outcomes, JobSelection? next, DateTimeOffset now) =>
        database.WriteAsync(job.Description.Tenant, "job", async transaction =>
        {
            if (!await TryTakeStepAsync(transaction, job))
                return false;
            Count(transaction, job, outcomes);
            if (next is null)
            {
                End(transaction, job, JobStatus.Completed, error: null, now);
                return true;
            }
            string selected = string.Join(' ', next.Instances.Select(JobRecord.FormatId));
            transaction.Add(
                $"""
                UPDATE iridium_job SET after_name = {next.After}, selected = {selected}
                WHERE id = {job.Id} AND {IsRunning}
                """
            );
            return true;
        });

    /// <summary>Locks a job to record its next step. A job that was cancelled still counts what the step did.</summary>
    /// <returns>False if another node has recorded that step.</returns>
    public static async ValueTask<bool> TryTakeStepAsync(SqlTransaction transaction, JobRecord job) =>
        await transaction.ExecuteAsync(
            $"UPDATE iridium_job SET step = step + 1 WHERE id = {job.Id} AND step = {job.Step} AND NOT is_erased"
        ) == 1;

    public Task SetRateAsync(JobRecord job, int? rate) =>
        database.ExecuteAsync(
            job.Description.Tenant,
            "job",
            $"UPDATE iridium_job SET rate = {(long?)rate} WHERE id = {job.Id} AND {IsRunning}"
        );

    /// <summary>Ends a job early, if it is still running.</summary>
    public Task EndAsync(JobRecord job, JobStatus status, string? error, DateTimeOffset now) =>
        database.WriteAsync(job.Description.Tenant, "job", transaction =>
            ValueTask.FromResult(End(transaction, job, status, error, now))
        );

    /// <summary>Deletes one page of the jobs that ended before a time.</summary>
    /// <returns>Whether there may be more.</returns>
    public Task<bool> SweepAsync(DateTimeOffset cutoff, int limit)
    {
        SqlText ended = Sweepable(cutoff, limit);
        return database.WriteIfAnyAsync(NodeTask.Housekeeping, "sweep", ended, async (transaction, page) =>
        {
            List<long> tenants = await transaction.QueryAsync<long>(
                $"SELECT DISTINCT tenant_id FROM iridium_job WHERE id IN {page} AND {IsBatch}"
            );
            SqlText outcomes = $"tenant IN {tenants.ToArray()} AND job IN {page}";
            if (await transaction.DeletePageAsync("iridium_outcome", outcomes))
                return true;
            transaction.Add($"DELETE FROM iridium_job WHERE id IN {page}");
            return page.Length == limit;
        });
    }

    /// <summary>Returns the query by which the sweep finds its work.</summary>
    public static SqlText Sweepable(DateTimeOffset cutoff, int limit) =>
        $"""
            SELECT id FROM iridium_job WHERE is_dropped = TRUE
            UNION ALL SELECT id FROM iridium_job WHERE is_dropped = FALSE AND ended_at <= {cutoff} LIMIT {limit}
            """;

    /// <summary>Fails the transaction unless the job's owner, which it has locked, may start another job.</summary>
    /// <exception cref="QuotaExceededException">The owner has <paramref name="maxRunning"/> jobs.</exception>
    public static async ValueTask RequireRoomAsync(SqlTransaction transaction, JobRecord job, int? maxRunning)
    {
        if (maxRunning is null)
            return;
        long count = await transaction.FindAsync<long>(
            $"SELECT COUNT(*) FROM iridium_job WHERE {IsOwnedBy(job.Owner)} AND {IsRunning}"
        );
        if (count >= maxRunning)
            throw new QuotaExceededException(
                nameof(TenantLimits.MaxConcurrentJobs),
                $"Tenant {job.Owner} has {count:N0} running jobs; its limit is {maxRunning:N0} (MaxConcurrentJobs). "
                    + "Wait for one, or cancel it."
            );
    }

    public static void Insert(SqlTransaction transaction, JobRecord job, string goal = "")
    {
        JobDescription added = job.Description;
        transaction.Add(
            $"""
            INSERT INTO iridium_job
                (id, kind, tenant, tenant_id, deployment, goal, total, rate, created_at, cancelled_events)
            VALUES ({job.Id}, {added.Action}, {added.Tenant}, NULLIF({job.TenantId}, 0),
                {added.Deployment}, {goal}, {added.Total}, {(long?)added.Rate}, {added.CreatedAt},
                {added.CancelledEvents})
            """
        );
    }

    /// <summary>Finds the latest running job that does the same as a new one.</summary>
    public static async ValueTask<JobRecord?> JoinAsync(SqlTransaction transaction, JobRecord job, string goal = "")
    {
        JobDescription wanted = job.Description;
        List<JobRecord> found = await transaction.QueryAsync(
            $"""
            {Select} WHERE {IsOwnedBy(job.Owner)} AND {IsRunning} AND kind = {wanted.Action}
                AND tenant = {wanted.Tenant} AND deployment IS NOT DISTINCT FROM {wanted.Deployment}
                AND goal = {goal} ORDER BY id DESC LIMIT 1
            """,
            Read
        );
        return found.SingleOrDefault();
    }

    public static void Count(SqlTransaction transaction, JobRecord job, JobCounts outcomes) =>
        transaction.Add(
            $"""
            UPDATE iridium_job SET succeeded = succeeded + {outcomes.Succeeded}, failed = failed + {outcomes.Failed},
                skipped = skipped + {outcomes.Skipped} WHERE id = {job.Id}
            """
        );

    /// <summary>Ends a job if it is running, and drops its owner's oldest jobs beyond <see cref="MaxEnded"/>.</summary>
    /// <param name="ids">Jobs of the same owner to end instead. One by one, each would scan all the others.</param>
    public static SqlStatement End(
        SqlTransaction transaction,
        JobRecord job,
        JobStatus status,
        string? error,
        DateTimeOffset now,
        long[]? ids = null
    )
    {
        // The name of a program must not outlive the program in a job that has ended.
        SqlStatement update = transaction.Add(
            $"""
            UPDATE iridium_job SET status = {status}, error = {error}, ended_at = {now}, after_name = NULL,
                selected = '', definition = NULL,
                total = CASE WHEN {status} = 'completed' THEN succeeded + failed + skipped
                ELSE total END
            WHERE {SqlText.If(ids is null, $"id = {job.Id}", $"id IN {ids ?? []}")} AND {IsRunning}
            """
        );
        SqlText isSurplus = $"""
            {IsOwnedBy(job.Owner)} AND NOT {IsRunning} AND {IsKept} AND id NOT IN (
                SELECT id FROM iridium_job WHERE {IsOwnedBy(job.Owner)} AND NOT {IsRunning} AND {IsKept}
                ORDER BY ended_at DESC, id DESC LIMIT {MaxEnded})
            """;
        transaction.Add($"UPDATE iridium_job SET is_dropped = TRUE WHERE {IsBatch} AND {isSurplus}");
        transaction.Add($"DELETE FROM iridium_job WHERE {isSurplus}");
        return update;
    }

    /// <summary>Cancels the jobs of a deployment that is being deleted, so that they never reach a successor.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async ValueTask<bool> CancelForDeletionAsync(SqlTransaction transaction, JobRecord deletion)
    {
        JobDescription deleted = deletion.Description;
        SqlText isOwn = $"{IsOwnedBy(deleted.Tenant)} AND deployment = {deleted.Deployment}";
        List<long> running = await transaction.QueryAsync<long>(
            $"SELECT id FROM iridium_job WHERE {isOwn} AND {IsRunning} AND kind <> 'delete_deployment' LIMIT {PageSize}"
        );
        if (running.Count > 0)
            End(
                transaction,
                deletion,
                JobStatus.Cancelled,
                "The deployment was deleted.",
                deleted.CreatedAt,
                [.. running]
            );
        return running.Count == PageSize;
    }

    public static JobRecord Read(SqlRow row)
    {
        long id = row.Long("id");
        var description = new JobDescription
        {
            Id = JobRecord.FormatId(id),
            Action = row.Named<JobAction>("kind"),
            Tenant = row.Text("tenant"),
            Deployment = row.TextOrNull("deployment"),
            Status = row.Named<JobStatus>("status"),
            Total = row.Long("total"),
            Succeeded = row.Long("succeeded"),
            Failed = row.Long("failed"),
            Skipped = row.Long("skipped"),
            CancelledEvents = row.Long("cancelled_events"),
            Rate = (int?)row.LongOrNull("rate"),
            CreatedAt = row.Time("created_at"),
            EndedAt = row.TimeOrNull("ended_at"),
            Error = row.TextOrNull("error"),
            Filter = row.DecodedOrNull("filter_text"),
            Function = row.DecodedOrNull("function"),
        };
        if (description.Action == JobAction.RollOut)
            description = description with { RecipeVersion = RecipeVersion.Parse(row.Text("goal")).Version };
        return new JobRecord(id, JobRecord.Judge(description))
        {
            Goal = row.Text("goal"),
            TenantId = row.LongOrNull("tenant_id") ?? 0,
            Step = row.Long("step"),
            After = row.TextOrNull("after_name"),
            Selected = [.. row.Text("selected").Split(' ').Select(JobRecord.ParseId).OfType<long>()],
        };
    }
}
