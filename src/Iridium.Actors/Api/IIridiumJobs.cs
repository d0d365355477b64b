namespace Iridium.Actors;

/// <summary>
/// Starts batches, and follows and cancels jobs. A job is a durable operation on many programs: it continues when its
/// caller stops waiting, and on another node after a crash.
/// </summary>
/// <remarks>
/// It is thread-safe, and every operation can throw <see cref="StoreUnavailableException"/>. The latest 100 jobs that
/// have ended are kept, for <see cref="StoreOptions.EndedRetention"/>.
/// </remarks>
public interface IIridiumJobs
{
    /// <summary>
    /// Starts a job that acts on each program of a batch exactly once. It checks the filter again together with each
    /// action, and skips a program that no longer matches.
    /// </summary>
    /// <param name="batch">The action and the filter.</param>
    /// <param name="cancellationToken">Cancels the wait. The job may have started.</param>
    /// <exception cref="ArgumentException">The batch is incomplete or contradictory.</exception>
    /// <exception cref="ProgramNotFoundException">There is no such deployment.</exception>
    /// <exception cref="QuotaExceededException">The tenant has too many running jobs, or stores too much.</exception>
    /// <exception cref="IdempotencyKeyConflictException">The key was used for another batch.</exception>
    /// <exception cref="InvalidOperationException">These are the jobs of <see cref="IIridiumTenants"/>.</exception>
    Task<JobDescription> StartAsync(Batch batch, CancellationToken cancellationToken = default);

    /// <summary>
    /// Lists what a batch has done to each program so far, ordered by name. Other jobs have only counts.
    /// </summary>
    /// <remarks>An outcome is removed with its program, unless it records that program's deletion.</remarks>
    /// <param name="id">The job's id.</param>
    /// <param name="status">Only outcomes with this status; <see langword="null"/> for all.</param>
    /// <param name="after">Only programs whose names come after this one; <see langword="null"/> for all.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="IridiumException">There is no such job.</exception>
    IAsyncEnumerable<JobOutcome> ListOutcomesAsync(
        string id,
        JobOutcomeStatus? status = null,
        string? after = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Lists the jobs, the newest first.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<JobDescription>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns a job, or <see langword="null"/> if there is none with this id.</summary>
    /// <param name="id">The job's id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<JobDescription?> GetAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>Waits until a job has ended, and returns it.</summary>
    /// <param name="id">The job's id.</param>
    /// <param name="progress">Is told the job's state at first, and whenever it has advanced.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no other time limit. The job continues.</param>
    /// <exception cref="IridiumException">There is no such job, or it was deleted with its tenant.</exception>
    Task<JobDescription> WaitAsync(
        string id,
        IProgress<JobDescription>? progress = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Changes the rate of a job, from its next step on. A job that has ended is left as it is.</summary>
    /// <param name="id">The job's id.</param>
    /// <param name="programsPerSecond">
    /// The most programs to act on in a second; <see langword="null"/> for no limit.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job.</returns>
    /// <exception cref="IridiumException">There is no such job.</exception>
    Task<JobDescription> SetRateAsync(string id, int? programsPerSecond, CancellationToken cancellationToken = default);

    /// <summary>
    /// Cancels a job. What it has done stays done, and the few programs that it is acting on are still finished.
    /// </summary>
    /// <param name="id">The job's id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if the job had already completed or failed.</returns>
    /// <exception cref="IridiumException">There is no such job.</exception>
    /// <exception cref="IridiumException">
    /// The job deletes a deployment or a tenant, which took effect at its start.
    /// </exception>
    Task<bool> CancelAsync(string id, CancellationToken cancellationToken = default);
}

/// <summary>What a job does.</summary>
public enum JobAction
{
    /// <summary>Upgrades the instances of a deployment that are behind.</summary>
    Upgrade = 0,

    /// <summary>Removes the programs and sources of a deleted deployment.</summary>
    DeleteDeployment = 1,

    /// <summary>Removes all data of a deleted tenant.</summary>
    DeleteTenant = 2,

    /// <summary>
    /// A batch that calls a function of each service, and waits for the result as long as a caller would.
    /// </summary>
    Call = 3,

    /// <summary>A batch that retries the latest failure of each program, or moves its waiting calls.</summary>
    Retry = 4,

    /// <summary>A batch that marks the open failures of each service as dealt with.</summary>
    Dismiss = 5,

    /// <summary>A batch that cancels the calls that each service has queued or started.</summary>
    Cancel = 6,

    /// <summary>A batch that lets each faulted program run again.</summary>
    Resume = 7,

    /// <summary>A batch that stops each program for good, and keeps its data.</summary>
    Terminate = 8,

    /// <summary>A batch that deletes each program with its data.</summary>
    Delete = 9,

    /// <summary>Delivers the logged events that a deployment has missed. It counts events, not programs.</summary>
    Redeliver = 10,

    /// <summary>
    /// Deploys a new version of a recipe to the tenants that have installed it. It starts by itself, and counts
    /// tenants. If it is cancelled, the remaining tenants stay behind until the recipe's next version.
    /// </summary>
    RollOut = 11,
}

/// <summary>Whether a job is running, or how it ended.</summary>
public enum JobStatus
{
    /// <summary>The job has work left.</summary>
    Running = 0,

    /// <summary>The job has reached every program, even if the action of a batch failed for some.</summary>
    Completed = 1,

    /// <summary>The job could not continue, or an upgrade failed for some; see its error.</summary>
    Failed = 2,

    /// <summary>The job was cancelled, or its deployment was deleted.</summary>
    Cancelled = 3,
}

/// <summary>A job and its progress. Each program is counted once.</summary>
public sealed record JobDescription
{
    /// <summary>The job's id, which is unique in the store.</summary>
    public required string Id { get; init; }

    /// <summary>What the job does.</summary>
    public required JobAction Action { get; init; }

    /// <summary>The tenant whose programs it acts on; <c>*</c> for the rollout of a recipe.</summary>
    public required string Tenant { get; init; }

    /// <summary>The deployment whose programs it acts on; <see langword="null"/> for a whole tenant.</summary>
    public string? Deployment { get; init; }

    /// <summary>The version of the recipe that a rollout deploys; otherwise <see langword="null"/>.</summary>
    public int? RecipeVersion { get; init; }

    /// <summary>A batch's filters, as text for people; <see langword="null"/> if it has none.</summary>
    public string? Filter { get; init; }

    /// <summary>The function that a batch calls; otherwise <see langword="null"/>.</summary>
    public string? Function { get; init; }

    /// <summary>Whether it is running, or how it ended.</summary>
    public JobStatus Status { get; init; }

    /// <summary>
    /// The programs that are expected; after completion, those that were found. For a batch, it falls as the job passes
    /// programs that do not match.
    /// </summary>
    public long Total { get; init; }

    /// <summary>The programs for which the action succeeded.</summary>
    public long Succeeded { get; init; }

    /// <summary>The programs for which the action failed, such as those that rejected an upgrade.</summary>
    public long Failed { get; init; }

    /// <summary>The programs that were left alone, such as those that no longer matched the filter.</summary>
    public long Skipped { get; init; }

    /// <summary>The events that were waiting for what the job has deleted. Their runs are cancelled.</summary>
    public long CancelledEvents { get; init; }

    /// <summary>The most programs that it acts on in a second; <see langword="null"/> for no limit.</summary>
    public int? Rate { get; init; }

    /// <summary>When it was started.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>When it ended; <see langword="null"/> while it is running.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Why it failed or ended early, unless a caller cancelled it; otherwise <see langword="null"/>.</summary>
    public string? Error { get; init; }

    /// <summary>The programs that it has reached, whatever their outcome.</summary>
    public long Processed => Succeeded + Failed + Skipped;
}
