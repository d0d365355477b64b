using Iridium.Actors.Diagnostics;
using Iridium.Actors.Events;
using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Jobs;

/// <summary>Performs the steps of jobs of every kind. It is thread-safe.</summary>
/// <param name="runBatch">Performs a step of a batch, which lists and searches programs as a client does.</param>
internal sealed class JobSteps(
    StoreSession session,
    TenantRegistry tenants,
    Transmitter transmitter,
    WatchDelivery watches,
    ClusterClock clock,
    LimitOptions limits,
    ILogger logger,
    Func<JobQueue.Step, JobRecord, ProgramStore, Task<int>> runBatch
)
{
    public async Task<IReadOnlyList<JobRecord>> ListAsync()
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        return await store.Jobs.ListRunningAsync().ConfigureAwait(false);
    }

    /// <returns>The number of programs that it acted on; null if the job had ended.</returns>
    public async Task<int?> RunAsync(JobQueue.Step step)
    {
        try
        {
            ProgramStore store = await session.GetAsync().ConfigureAwait(false);
            JobRecord? job = await store.Jobs.FindAsync(step.Job).ConfigureAwait(false);
            return job?.Description.Status == JobStatus.Running
                ? await RunAsync(step, job, store).ConfigureAwait(false)
                : null;
        }
        catch (Exception failure) when (step.Failures == 0 && !IsOutage(failure))
        {
            logger.OperationFailed(failure, $"A step of job {JobRecord.FormatId(step.Job)}");
            throw;
        }
    }

    /// <summary>The store's session and the cluster's membership report outages.</summary>
    private bool IsOutage(Exception failure) =>
        session.IsClosed
        || failure is NodeUnavailableException
        || failure is StoreUnavailableException or { InnerException: StoreUnavailableException };

    private async Task<int> RunAsync(JobQueue.Step step, JobRecord job, ProgramStore store)
    {
        if (job.IsBatch)
            return await runBatch(step, job, store).ConfigureAwait(false);
        if (!job.IsDeletion)
        {
            var upgrade = new UpgradeStep(job, store, tenants, transmitter, clock, limits.CallTimeout);
            return await upgrade.RunAsync(step).ConfigureAwait(false);
        }
        int deleted = await store.DeletionJobs.StepAsync(job, step.MaxPrograms, clock.Now).ConfigureAwait(false);
        watches.Nudge(job.Description.Tenant);
        return deleted;
    }
}
