using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Batches;

/// <summary>A program that a batch has selected, and whose outcome is not known yet.</summary>
/// <param name="Attempts">The recorded steps that have tried it.</param>
internal sealed record SelectedProgram(string Name, long Instance, long Attempts, DateTimeOffset SelectedAt);

/// <summary>What one step of a batch has decided for a program.</summary>
/// <param name="Status">Null if a later step must try again.</param>
internal sealed record BatchDecision(SelectedProgram Program, JobOutcomeStatus? Status, string Detail = "")
{
    /// <summary>
    /// The row on which a deletion, dismissal or resumption was decided; null for any other decision.
    /// </summary>
    public ProgramRecord? Row { get; init; }

    /// <summary>Whether a deletion holds only if the program is unchanged since <see cref="Row"/> was read.</summary>
    public bool RequiresSameRow { get; init; }
}

/// <summary>The definitions of batches, and a row for each program that one has selected.</summary>
/// <remarks>
/// A program's row is written before the batch acts on it, and gets its outcome once. An action that changes only the
/// store is performed in the transaction that writes its outcome.
/// </remarks>
internal sealed class BatchTable(SqlDatabase database)
{
    /// <summary>Adds a batch, unless its tenant has one with the same idempotency key.</summary>
    /// <param name="key">A hash of the idempotency key; null if there is none.</param>
    /// <param name="fingerprint">A hash of what the batch does.</param>
    /// <returns>The job; null if the deployment does not exist.</returns>
    /// <exception cref="QuotaExceededException">The tenant has <paramref name="maxRunning"/> jobs.</exception>
    /// <exception cref="IdempotencyKeyConflictException">The key belongs to another batch.</exception>
    public Task<JobRecord?> StartAsync(
        JobRecord job,
        byte[] definition,
        string? key,
        string fingerprint,
        int? maxRunning
    ) => database.WriteAsync<JobRecord?>(job.Description.Tenant, "job", async transaction =>
        {
            JobDescription batch = job.Description;
            if (await TenantTable.LockAsync(transaction, batch.Tenant) is not { } tenant)
                return null;
            if (key is not null && await FindAsync(transaction, job, key, fingerprint) is { } first)
                return first;
            SqlText isDeployed =
                $"SELECT 1 FROM iridium_deployment WHERE tenant = {tenant} AND name = {batch.Deployment} LIMIT 1";
            if (!await transaction.FindAsync<bool>(isDeployed))
                return null;
            await JobTable.RequireRoomAsync(transaction, job, maxRunning);
            JobRecord started = job with { TenantId = tenant };
            JobTable.Insert(transaction, started, key is null ? "" : fingerprint);
            transaction.Add(
                $"""
                UPDATE iridium_job SET filter_text = {batch.Filter:encoded}, function = {batch.Function:encoded},
                    definition = {definition}, idempotency_key = {key} WHERE id = {job.Id}
                """
            );
            return started;
        });

    /// <returns>Null if the batch has ended.</returns>
    public Task<byte[]?> ReadDefinitionAsync(JobRecord job) =>
        database.FindAsync<byte[]>(job.Description.Tenant, $"SELECT definition FROM iridium_job WHERE id = {job.Id}");

    public Task<IReadOnlyList<SelectedProgram>> ListSelectedAsync(JobRecord job) =>
        database.QueryAsync<SelectedProgram>(
            job.Description.Tenant,
            $"""
            SELECT name, instance, attempts, selected_at FROM iridium_outcome {Db.Index("iridium_outcome_status")}
            WHERE tenant = {job.TenantId} AND job = {job.Id} AND status = 'selected' ORDER BY name
            """
        );

    /// <summary>Reads one page of outcomes, ordered by name.</summary>
    /// <param name="status">Null for all.</param>
    public Task<IReadOnlyList<JobOutcome>> ListOutcomesAsync(
        JobRecord job,
        JobOutcomeStatus? status,
        string after,
        int limit
    ) =>
        database.QueryAsync(
            job.Description.Tenant,
            $"""
            SELECT name, status, detail FROM iridium_outcome WHERE tenant = {job.TenantId} AND job = {job.Id}
                AND name > {after}
                AND {SqlText.If(status is null, $"status <> 'selected'", $"status = {status}")}
            ORDER BY name LIMIT {limit}
            """,
            row => new JobOutcome(
                row.Text("name"),
                row.Named<JobOutcomeStatus>("status"),
                row.DecodedOrNull("detail") ?? ""
            )
        );

    /// <summary>
    /// Performs the decisions that change the store, and records all outcomes and the next programs, unless another
    /// node has recorded this step.
    /// </summary>
    /// <param name="next">Null if the step has selected no page.</param>
    /// <returns>The decisions that have become outcomes.</returns>
    public Task<List<BatchDecision>> RecordStepAsync(
        JobRecord job,
        IReadOnlyList<BatchDecision> decisions,
        BatchSelection? next,
        DateTimeOffset now
    )
    {
        return job.Description.Action == JobAction.Delete
            ? database.DeleteAsync(job.Description.Tenant, RecordAsync)
            : database.WriteAsync(job.Description.Tenant, "job", RecordAsync);

        async ValueTask<List<BatchDecision>> RecordAsync(SqlTransaction transaction)
        {
            if (job.Description.Action == JobAction.Delete)
                DeletionLog.Hold(transaction);
            if (!await JobTable.TryTakeStepAsync(transaction, job))
                return [];
            List<BatchDecision> outcomes = await PerformAsync(transaction, job, decisions);
            foreach (BatchDecision decision in decisions)
                Write(transaction, job, decision, hasOutcome: outcomes.Contains(decision));
            JobTable.Count(transaction, job, JobCounts.Of([.. outcomes.Select(outcome => outcome.Status)]));
            if (next is not null)
                Select(transaction, job, next, now);
            return outcomes;
        }
    }

    /// <summary>Removes what the batches of a deployment that is being deleted say about its programs.</summary>
    /// <remarks><see cref="PurgeAsync"/> removes their outcomes.</remarks>
    public static RowChange Erasure(string tenant, string deployment) =>
        new(
            "iridium_job",
            SqlText.Empty,
            $"{JobTable.IsOwnedBy(tenant)} AND deployment = {deployment} AND {JobTable.IsBatch} AND NOT is_erased",
            $"""
            is_erased = TRUE, idempotency_key = NULL, goal = '', filter_text = NULL, function = NULL, definition = NULL
            """
        );

    /// <summary>Deletes a page of the outcomes that a deletion of a deployment or a tenant has made obsolete.</summary>
    /// <returns>Whether there may be more.</returns>
    public static ValueTask<bool> PurgeAsync(SqlTransaction transaction, JobRecord deletion)
    {
        SqlText erased = $"SELECT id FROM iridium_job WHERE {JobTable.IsOwnedBy(deletion.Owner)} AND is_erased";
        SqlText ofJobs = SqlText.If(deletion.Owner is not null, $"AND job IN ({erased})");
        return transaction.DeletePageAsync("iridium_outcome", $"tenant = {deletion.TenantId} {ofJobs}");
    }

    private static async ValueTask<JobRecord?> FindAsync(
        SqlTransaction transaction,
        JobRecord job,
        string key,
        string fingerprint
    )
    {
        List<JobRecord> found = await transaction.QueryAsync(
            $"""
            SELECT {JobTable.Columns} FROM iridium_job
            WHERE {JobTable.IsOwnedBy(job.Owner)} AND {JobTable.IsBatch}
                AND {JobTable.IsKept} AND idempotency_key = {key}
            """,
            JobTable.Read
        );
        if (found is not [var first, ..])
            return null;
        return first.Goal == fingerprint
            ? first
            : throw new IdempotencyKeyConflictException(
                $"The idempotency key was already used for job {first.Description.Id}, which does something else. "
                    + "Use a new key for a new batch."
            );
    }

    /// <returns>The decisions that hold.</returns>
    private static async ValueTask<List<BatchDecision>> PerformAsync(
        SqlTransaction transaction,
        JobRecord job,
        IReadOnlyList<BatchDecision> decisions
    )
    {
        List<BatchDecision> outcomes = [.. decisions.Where(decision => decision.Status is not null)];
        Dictionary<long, BatchDecision> changes = outcomes
            .Where(decision => decision.Row is not null)
            .ToDictionary(decision => decision.Program.Instance);
        if (changes.Count == 0)
            return outcomes;
        List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, changes.Keys);
        locked.RemoveAll(program => HasChanged(program.Record, changes[program.Instance]));
        if (job.Description.Action == JobAction.Dismiss)
            locked = await RunRepairs.DismissPageAsync(transaction, locked);
        if (job.Description.Action == JobAction.Delete)
            locked = await DeleteAsync(transaction, job, locked);
        HashSet<long> valid = [.. locked.Select(program => program.Instance)];
        outcomes.RemoveAll(decision => decision.Row is not null && !valid.Contains(decision.Program.Instance));
        return outcomes;
    }

    /// <summary>
    /// Each activation commits a new epoch before anything that it does can be seen. A dismissal and a resumption
    /// change the status without one.
    /// </summary>
    private static bool HasChanged(ProgramRecord current, BatchDecision decision) =>
        decision.RequiresSameRow && GuardOf(current) != GuardOf(decision.Row!);

    private static (long, ProgramStatus, long, long?) GuardOf(ProgramRecord row) =>
        (row.Epoch, row.State.Status, row.OpenFailures, row.Suspension);

    private static void Write(SqlTransaction transaction, JobRecord job, BatchDecision decision, bool hasOutcome)
    {
        // An outcome is purged with the program that it refers to, but the record of a deletion must remain.
        bool isDeleted = hasOutcome && decision.Row is not null && job.Description.Action == JobAction.Delete;
        string status = hasOutcome ? StoredName.Of(decision.Status!.Value) : "selected";
        string detail = hasOutcome ? decision.Detail : "";
        long? instance = isDeleted ? null : decision.Program.Instance;
        transaction.Add(
            $"""
            UPDATE iridium_outcome SET status = {status}, detail = {detail:encoded}, instance = {instance},
                attempts = attempts + 1
            WHERE tenant = {job.TenantId} AND job = {job.Id} AND name = {decision.Program.Name}
            """
        );
    }

    private static void Select(SqlTransaction transaction, JobRecord job, BatchSelection next, DateTimeOffset now)
    {
        long[] instances = [.. next.Programs.Select(program => program.Record.Instance)];
        transaction.Add(
            $"""
            INSERT INTO iridium_outcome (job, name, tenant, instance, status, selected_at)
            SELECT j.id, p.name, p.tenant, p.instance, 'selected', {now}
            FROM iridium_job j CROSS JOIN iridium_program p
            WHERE j.id = {job.Id} AND j.ended_at IS NULL AND p.instance IN {instances}
            ON CONFLICT DO NOTHING
            """
        );
        transaction.Add(
            $"""
            UPDATE iridium_job SET after_name = {next.After},
                total = CASE WHEN total > {next.Others} THEN total - {next.Others} ELSE 0 END
            WHERE id = {job.Id} AND ended_at IS NULL
            """
        );
    }

    /// <summary>Deletes a page of a job's programs, and adds their cancelled events to its count.</summary>
    /// <returns>The programs that are deleted, or whose deletion has begun.</returns>
    private static async ValueTask<List<LockedProgram>> DeleteAsync(
        SqlTransaction transaction,
        JobRecord job,
        List<LockedProgram> programs
    )
    {
        long[] instances = [.. programs.Select(program => program.Instance)];
        SqlText waiting = $"""
            SELECT COUNT(DISTINCT n.event) FROM iridium_program p {Db.ByKey}
                CROSS JOIN iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE p.instance IN {instances} AND n.tenant = p.tenant AND n.target = p.name AND n.kind = 'event'
            """;
        long before = await transaction.FindAsync<long>(waiting);
        List<LockedProgram> page = await Deletions.TakePageAsync(transaction, programs, Deletions.WithChildren);
        if (!await EventRouter.TryCancelAsync(transaction, page))
            page = [];
        long left = await transaction.FindAsync<long>(waiting);
        if (before > left)
            transaction.Add(
                $"UPDATE iridium_job SET cancelled_events = cancelled_events + {before - left} WHERE id = {job.Id}"
            );
        Deletions.DeleteWithChildren(transaction, page);
        Deletions.Announce(transaction, page);
        // A deletion that has begun is certain. The next step would only find that the status has changed.
        bool hasBegun =
            programs is [var first, ..] && await Deletions.WithChildren.IsStoredAsync(transaction, first.Instance);
        return hasBegun ? programs[..1] : page;
    }
}
