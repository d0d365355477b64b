using System.Globalization;
using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Batches;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IIridiumJobs"/>
/// <param name="owner">The <see cref="JobRecord.Owner"/> of the jobs that it sees.</param>
internal sealed class IridiumJobs(string? owner, ClientContext context) : IIridiumJobs
{
    /// <summary>Polling starts fast, so that the end of a short job is seen promptly.</summary>
    private static readonly TimeSpan MinPoll = TimeSpan.FromMilliseconds(5);

    /// <summary>The interval stops growing once it passes this, so a long job's progress stays current.</summary>
    private static readonly TimeSpan MaxPoll = TimeSpan.FromMilliseconds(200);

    public static void ValidateRate(int? rate, string parameter)
    {
        if (rate <= 0)
            throw new ArgumentOutOfRangeException(parameter, "A job's rate must be at least one program a second.");
    }

    /// <summary>Says in the audit log which job an operation has started.</summary>
    public static string Describe(JobDescription? job) => job is null ? "it does not exist" : $"job {job.Id}";

    public Task<JobDescription> StartAsync(Batch batch, CancellationToken cancellationToken = default) =>
        Starter(cancellationToken).StartAsync(batch);

    /// <summary>
    /// Counts the programs that a batch would act on, and changes nothing. The fuel of a dry run is charged to the
    /// tenant.
    /// </summary>
    /// <param name="batch">The action and the filter.</param>
    /// <param name="dryRun">Whether to also try a call or a retry on copies of the programs.</param>
    /// <exception cref="ArgumentException">The batch is incomplete or contradictory.</exception>
    /// <exception cref="ProgramNotFoundException">There is no such deployment.</exception>
    public Task<BatchPreview> PreviewAsync(
        Batch batch,
        bool dryRun = false,
        CancellationToken cancellationToken = default
    ) => Starter(cancellationToken).PreviewAsync(batch, dryRun);

    public async IAsyncEnumerable<JobOutcome> ListOutcomesAsync(
        string id,
        JobOutcomeStatus? status = null,
        string? after = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        if (status is { } wanted && !Enum.IsDefined(wanted))
            throw new ArgumentOutOfRangeException(nameof(status), "The status is not defined.");
        if (after?.Any(char.IsControl) == true)
            throw new ArgumentException("Names do not contain control characters.", nameof(after));
        JobRecord job = await FindAsync(id, cancellationToken).ConfigureAwait(false) ?? throw NotFound(id);
        var outcomes = context.ReadAllAsync<JobOutcome>(
            (store, last) =>
                store.Batches.ListOutcomesAsync(job, status, last?.Program ?? after ?? "", ClientContext.Page),
            cancellationToken
        );
        await foreach (JobOutcome outcome in outcomes.ConfigureAwait(false))
            yield return outcome;
    }

    public async Task<IReadOnlyList<JobDescription>> ListAsync(CancellationToken cancellationToken = default)
    {
        var jobs = await context
            .UseStoreAsync(store => store.Jobs.ListAsync(owner), cancellationToken)
            .ConfigureAwait(false);
        return [.. jobs.Select(job => job.Description)];
    }

    public async Task<JobDescription?> GetAsync(string id, CancellationToken cancellationToken = default) =>
        (await FindAsync(id, cancellationToken).ConfigureAwait(false))?.Description;

    public async Task<JobDescription> WaitAsync(
        string id,
        IProgress<JobDescription>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        JobDescription? reported = null;
        for (TimeSpan poll = MinPoll; ; poll = poll < MaxPoll ? poll * 1.5 : poll)
        {
            JobDescription job = await GetAsync(id, cancellationToken).ConfigureAwait(false) ?? throw NotFound(id);
            if (job != reported)
                progress?.Report(job);
            if (job.Status != JobStatus.Running)
                return job;
            reported = job;
            await Task.Delay(poll, context.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<JobDescription> SetRateAsync(
        string id,
        int? programsPerSecond,
        CancellationToken cancellationToken = default
    )
    {
        ValidateRate(programsPerSecond, nameof(programsPerSecond));
        JobRecord job = await FindAsync(id, cancellationToken).ConfigureAwait(false) ?? throw NotFound(id);
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        string action =
            $"set the rate of job {id} to {programsPerSecond?.ToString(CultureInfo.InvariantCulture) ?? "unlimited"}";
        await context
            .Audit.RecordAsync(job.Description.Tenant, action, store.Jobs.SetRateAsync(job, programsPerSecond))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        return await GetAsync(id, cancellationToken).ConfigureAwait(false) ?? throw NotFound(id);
    }

    public async Task<bool> CancelAsync(string id, CancellationToken cancellationToken = default)
    {
        JobRecord job = await FindAsync(id, cancellationToken).ConfigureAwait(false) ?? throw NotFound(id);
        if (job is { IsDeletion: true, Description.Status: JobStatus.Running })
            throw new JobException(
                $"Job {id} is a deletion, which cannot be cancelled. It took effect when it was started, and only "
                    + $"removes the data now."
            );
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task cancelling =
            job.Description.Action == JobAction.RollOut
                ? store.Recipes.CancelRolloutAsync(job, node.Clock.Now)
                : store.Jobs.EndAsync(job, JobStatus.Cancelled, error: null, node.Clock.Now);
        await context
            .Audit.RecordAsync(job.Description.Tenant, $"cancel job {id}", cancelling)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        return await GetAsync(id, cancellationToken).ConfigureAwait(false) is { Status: JobStatus.Cancelled };
    }

    /// <summary>Waits until a deletion has ended, or the deletion of its tenant has taken it over.</summary>
    /// <returns>Whether there was a job.</returns>
    public async Task<bool> WaitForDeletionAsync(JobDescription? job, CancellationToken cancellationToken)
    {
        if (job is null)
            return false;
        try
        {
            await WaitAsync(job.Id, progress: null, cancellationToken).ConfigureAwait(false);
        }
        catch (JobNotFoundException)
        {
            // The tenant's jobs were deleted with it.
        }
        return true;
    }

    private BatchStarter Starter(CancellationToken cancellationToken) =>
        owner is null
            ? throw new InvalidOperationException("A batch belongs to a tenant. Use IridiumClient.Jobs.")
            : new BatchStarter(owner, context, cancellationToken);

    private static JobNotFoundException NotFound(string id) =>
        new($"There is no job '{id}'. A job is kept for a limited time after it has ended, and not beyond its tenant.");

    private async Task<JobRecord?> FindAsync(string id, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(id);
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        if (JobRecord.ParseId(id) is not { } number)
            return null;
        var account = SqlAccount.Of(owner, NodeTask.Administration);
        JobRecord? job = await store.Jobs.FindAsync(account, number).WaitAsync(cancellationToken).ConfigureAwait(false);
        return job?.Owner == owner ? job : null;
    }
}
