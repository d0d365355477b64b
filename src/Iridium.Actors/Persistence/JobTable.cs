using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Durable jobs and their progress. <see cref="Deletions"/> starts and advances those that delete.</summary>
internal sealed class JobTable(SqlDatabase database)
{
    /// <summary>The ended jobs that are kept for each owner.</summary>
    public const int MaxEnded = 100;

    /// <summary>The condition of the index <c>iridium_job_running</c>.</summary>
    private const string IsRunning = "status = 0";

    /// <summary>The condition that the kind is <see cref="JobAction.Call"/> or a later one.</summary>
    public const string IsBatch = "kind >= 3";

    /// <summary>
    /// A batch that is dropped can have more outcomes than one transaction may delete. It is hidden by an end at the
    /// time 0, so the sweep removes it next.
    /// </summary>
    public const string IsKept = "COALESCE(ended_at, 1) <> 0";

    /// <summary>What <see cref="Read"/> needs.</summary>
    public const string Columns = """
        id, kind, tenant, deployment, status, total, succeeded, failed, skipped, rate, created_at, ended_at, error,
        filter_text, function, tenant_id, step, after_name, selected
        """;

    private const string Select = $"SELECT {Columns} FROM iridium_job";

    public Task<JobRecord?> FindAsync(long id) => database.FindAsync($"{Select} WHERE id = $1 AND {IsKept}", Read, id);

    /// <summary>Reads the jobs of one <see cref="JobRecord.Owner"/>, the newest first.</summary>
    public Task<IReadOnlyList<JobRecord>> ListAsync(string? owner) =>
        database.QueryAsync($"{Select} WHERE owner = $1 AND {IsKept} ORDER BY id DESC", Read, owner ?? "");

    public Task<IReadOnlyList<JobRecord>> ListRunningAsync() =>
        database.QueryAsync($$"""{{Select}} {index iridium_job_running} WHERE {{IsRunning}} ORDER BY id""", Read);

    /// <summary>Adds a job, unless one with the same goal is running.</summary>
    /// <param name="goal">What distinguishes the job from others of its action and deployment.</param>
    /// <returns>The job that is running.</returns>
    /// <exception cref="QuotaExceededException">The tenant has <paramref name="maxRunning"/> jobs.</exception>
    public Task<JobRecord> StartAsync(JobRecord job, string goal, int? maxRunning = null) =>
        database.WriteAsync("job", async transaction =>
        {
            await TenantTable.LockAsync(transaction, job.Description.Tenant).ConfigureAwait(false);
            if (await JoinAsync(transaction, job, goal).ConfigureAwait(false) is { } running)
                return running;
            await RequireRoomAsync(transaction, job, maxRunning).ConfigureAwait(false);
            Insert(transaction, job, goal);
            return job;
        });

    /// <summary>Reads the programs that a job has selected, except those that have been deleted since.</summary>
    public Task<IReadOnlyList<ProgramRecord>> ReadProgramsAsync(string tenant, long[] instances) =>
        database.QueryAsync(
            $$"""
            SELECT {{CatalogTable.Columns}} FROM iridium_program p JOIN iridium_origin o ON o.id = p.origin
            WHERE p.instance {in $1} AND o.deleted_by IS NULL
            """,
            row => CatalogTable.Read(row, tenant),
            instances
        );

    /// <summary>
    /// Counts the outcomes of the selected programs and selects the next ones, unless another node has recorded this
    /// step.
    /// </summary>
    /// <param name="next">Null completes the job.</param>
    public Task RecordStepAsync(JobRecord job, JobCounts outcomes, JobSelection? next, DateTimeOffset now) =>
        database.WriteAsync("job", async transaction =>
        {
            if (!await TryTakeStepAsync(transaction, job).ConfigureAwait(false))
                return false;
            Count(transaction, job, outcomes);
            if (next is null)
            {
                End(transaction, job, JobStatus.Completed, error: null, now);
                return true;
            }
            transaction.Add(
                $"UPDATE iridium_job SET after_name = $2, selected = $3 WHERE id = $1 AND {IsRunning}",
                job.Id,
                next.After,
                string.Join(' ', next.Instances.Select(JobRecord.FormatId))
            );
            return true;
        });

    /// <summary>Locks a job to record its next step. A job that was cancelled still counts what the step did.</summary>
    /// <returns>False if another node has recorded that step.</returns>
    public static async ValueTask<bool> TryTakeStepAsync(SqlTransaction transaction, JobRecord job)
    {
        SqlStatement fence = transaction.Add(
            "UPDATE iridium_job SET step = step + 1 WHERE id = $1 AND step = $2",
            job.Id,
            job.Step
        );
        await transaction.FlushAsync().ConfigureAwait(false);
        return fence.Changes == 1;
    }

    public Task SetRateAsync(JobRecord job, int? rate) =>
        database.ExecuteAsync(
            "job",
            $"UPDATE iridium_job SET rate = $2 WHERE id = $1 AND {IsRunning}",
            job.Id,
            (long?)rate
        );

    /// <summary>Ends a job early, if it is still running.</summary>
    public Task EndAsync(JobRecord job, JobStatus status, string? error, DateTimeOffset now) =>
        database.WriteAsync("job", transaction => ValueTask.FromResult(End(transaction, job, status, error, now)));

    /// <summary>Deletes one page of the jobs that ended before a time.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset cutoff, int limit)
    {
        IReadOnlyList<long> page = await database
            .QueryAsync(
                "SELECT id FROM iridium_job WHERE ended_at <= $1 LIMIT $2",
                row => row.Long(),
                cutoff < DateTimeOffset.UnixEpoch ? DateTimeOffset.UnixEpoch : cutoff,
                limit
            )
            .ConfigureAwait(false);
        return page.Count > 0
            && await database
                .WriteAsync("sweep", async transaction =>
                {
                    if (await BatchTable.DeleteOutcomesAsync(transaction, [.. page]).ConfigureAwait(false))
                        return true;
                    transaction.Add("DELETE FROM iridium_job WHERE id {in $1}", page.ToArray());
                    return page.Count == limit;
                })
                .ConfigureAwait(false);
    }

    /// <summary>Fails the transaction unless the job's owner, which it has locked, may start another job.</summary>
    /// <exception cref="QuotaExceededException">The owner has <paramref name="maxRunning"/> jobs.</exception>
    public static async ValueTask RequireRoomAsync(SqlTransaction transaction, JobRecord job, int? maxRunning)
    {
        if (maxRunning is null)
            return;
        List<long> count = await transaction
            .QueryAsync(
                $"SELECT COUNT(*) FROM iridium_job WHERE owner = $1 AND {IsRunning}",
                row => row.Long(),
                job.Owner
            )
            .ConfigureAwait(false);
        if (count[0] >= maxRunning)
            throw new QuotaExceededException(
                $"Tenant {job.Owner} has {count[0]:N0} running jobs; its limit is {maxRunning:N0} (MaxConcurrentJobs). "
                    + "Wait for one, or cancel it."
            )
            {
                Limit = nameof(TenantLimits.MaxConcurrentJobs),
            };
    }

    public static void Insert(SqlTransaction transaction, JobRecord job, string goal = "") =>
        transaction.Add(
            """
            INSERT INTO iridium_job (id, owner, kind, tenant, tenant_id, deployment, goal, total, rate, created_at)
            VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
            """,
            job.Id,
            job.Owner ?? "",
            (long)job.Description.Action,
            job.Description.Tenant,
            job.TenantId,
            job.Description.Deployment ?? "",
            goal,
            job.Description.Total,
            (long?)job.Description.Rate,
            job.Description.CreatedAt
        );

    /// <summary>Finds the latest running job that does the same as a new one.</summary>
    public static async ValueTask<JobRecord?> JoinAsync(SqlTransaction transaction, JobRecord job, string goal = "")
    {
        JobDescription wanted = job.Description;
        List<JobRecord> found = await transaction
            .QueryAsync(
                $"""
                {Select} WHERE owner = $1 AND {IsRunning} AND kind = $2 AND tenant = $3 AND deployment = $4
                    AND goal = $5 ORDER BY id DESC LIMIT 1
                """,
                Read,
                job.Owner ?? "",
                (long)wanted.Action,
                wanted.Tenant,
                wanted.Deployment ?? "",
                goal
            )
            .ConfigureAwait(false);
        return found.SingleOrDefault();
    }

    public static void Count(SqlTransaction transaction, JobRecord job, JobCounts outcomes) =>
        transaction.Add(
            "UPDATE iridium_job SET succeeded = succeeded + $2, failed = failed + $3, skipped = skipped + $4 "
                + "WHERE id = $1",
            job.Id,
            outcomes.Succeeded,
            outcomes.Failed,
            outcomes.Skipped
        );

    /// <summary>Ends a job if it is running, and drops its owner's oldest jobs beyond <see cref="MaxEnded"/>.</summary>
    public static SqlStatement End(
        SqlTransaction transaction,
        JobRecord job,
        JobStatus status,
        string? error,
        DateTimeOffset now
    )
    {
        // The name of a program must not outlive the program in a job that has ended.
        SqlStatement update = transaction.Add(
            $"""
            UPDATE iridium_job SET status = $2, error = $3, ended_at = $4, after_name = NULL, selected = '',
                definition = NULL,
                total = CASE WHEN $2 = {(int)JobStatus.Completed} THEN succeeded + failed + skipped ELSE total END
            WHERE id = $1 AND {IsRunning}
            """,
            job.Id,
            (long)status,
            error,
            now
        );
        const string IsSurplus = """
            owner = $1 AND ended_at > 0 AND id NOT IN (
                SELECT id FROM iridium_job WHERE owner = $1 AND ended_at IS NOT NULL
                ORDER BY ended_at DESC, id DESC LIMIT $2)
            """;
        transaction.Add(
            $"UPDATE iridium_job SET ended_at = 0 WHERE {IsBatch} AND {IsSurplus}",
            job.Owner ?? "",
            MaxEnded
        );
        transaction.Add($"DELETE FROM iridium_job WHERE {IsSurplus}", job.Owner ?? "", MaxEnded);
        return update;
    }

    /// <summary>Cancels the jobs of a deployment that is being deleted, so that they never reach a successor.</summary>
    public static async ValueTask CancelForDeletionAsync(SqlTransaction transaction, JobRecord deletion)
    {
        JobDescription deleted = deletion.Description;
        List<JobRecord> running = await transaction
            .QueryAsync(
                $"{Select} WHERE owner = $1 AND deployment = $2 AND {IsRunning}",
                Read,
                deleted.Tenant,
                deleted.Deployment
            )
            .ConfigureAwait(false);
        foreach (JobRecord job in running.Where(job => !job.IsDeletion))
            End(transaction, job, JobStatus.Cancelled, "The deployment was deleted.", deleted.CreatedAt);
    }

    public static void DeleteOwned(SqlTransaction transaction, string tenant) =>
        transaction.Add("DELETE FROM iridium_job WHERE owner = $1", tenant);

    public static JobRecord Read(SqlRow row)
    {
        long id = row.Long();
        var description = new JobDescription
        {
            Id = JobRecord.FormatId(id),
            Action = (JobAction)row.Int(),
            Tenant = row.Text(),
            Deployment = row.Text() is { Length: > 0 } deployment ? deployment : null,
            Status = (JobStatus)row.Int(),
            Total = row.Long(),
            Succeeded = row.Long(),
            Failed = row.Long(),
            Skipped = row.Long(),
            Rate = (int?)row.LongOrNull(),
            CreatedAt = row.Time(),
            EndedAt = row.TimeOrNull(),
            Error = row.TextOrNull(),
            Filter = row.BytesOrNull() is { } filter ? ColumnCodec.DecodeText(filter) : null,
            Function = row.BytesOrNull() is { } function ? ColumnCodec.DecodeText(function) : null,
        };
        return new JobRecord(id, JobRecord.Judge(description))
        {
            TenantId = row.Long(),
            Step = row.Long(),
            After = row.TextOrNull(),
            Selected = [.. row.Text().Split(' ').Select(JobRecord.ParseId).OfType<long>()],
        };
    }
}
