using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Batches;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Recipes;
using Iridium.Palladium;

namespace Iridium.Actors.Client;

/// <summary>Performs the steps of jobs of every kind. It is thread-safe.</summary>
internal sealed class JobSteps(ClientContext context, NodeServices node)
{
    /// <summary>
    /// A batch gives up after about a minute of failed steps, unless the latest failure is an outage.
    /// </summary>
    private const int MaxBatchFailures = 20;

    /// <summary>An upgrade or a redelivery gives up after a few seconds. Starting it again loses nothing.</summary>
    private const int MaxUpgradeFailures = 4;

    /// <returns>The number of programs that it acted on; null if the job had ended.</returns>
    public async Task<int?> RunAsync(JobQueue.Step step)
    {
        try
        {
            ProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
            JobRecord? job = await store.Jobs.FindAsync(NodeTask.Polling, step.Job).ConfigureAwait(false);
            if (job?.Description.Status != JobStatus.Running)
                return null;
            AuditScope.Current = new AuditScope($"job {job.Description.Id}");
            // A rollout takes a permit of each tenant in place of one for the whole step.
            if (job.Description.Action == JobAction.RollOut)
                return await new RolloutStep(job, step, context, node, store).RunAsync().ConfigureAwait(false);
            // A tenant must not be able to delay its own deletion.
            bool isOfOperator = job.Description.Action == JobAction.DeleteTenant;
            RequestAccount account = context.RequestsOf(isOfOperator ? null : job.Description.Tenant);
            return await node
                .Requests.RunInBackgroundAsync(account, () => RunAsync(step, job, store))
                .ConfigureAwait(false);
        }
        catch (Exception failure)
            when (step.Failures == 0 && !IsOutage(failure) && failure is not StepPostponedException)
        {
            node.Logger.OperationFailed(failure, $"A step of job {JobRecord.FormatId(step.Job)}");
            throw;
        }
    }

    /// <summary>The store's session and the cluster's membership report outages.</summary>
    private bool IsOutage(Exception failure) =>
        node.Session.IsClosed
        || failure is NodeUnavailableException
        || failure is StoreUnavailableException or { InnerException: StoreUnavailableException };

    private static bool EndsJob(JobRecord job, Exception failure, int earlierFailures) =>
        failure switch
        {
            StoreUnavailableException or StepPostponedException => false,
            ProgramSuspendedException when job.Description.Action == JobAction.Redeliver => true,
            _ when !job.IsBatch => earlierFailures >= MaxUpgradeFailures,
            JobException or InvalidScriptException or TenantSuspendedException or QuotaExceededException => true,
            _ => earlierFailures >= MaxBatchFailures && failure is not NodeUnavailableException,
        };

    private async Task<int> RunAsync(JobQueue.Step step, JobRecord job, ProgramStore store)
    {
        try
        {
            if (job.IsBatch)
                return await new BatchStep(job, context, node, store).RunAsync(step.MaxPrograms).ConfigureAwait(false);
            if (job.Description is { Action: JobAction.Redeliver, Tenant: var tenant })
                return await new Redeliverer(tenant, node, store)
                    .StepAsync(job, step.MaxPrograms)
                    .ConfigureAwait(false);
            if (!job.IsDeletion)
                return await new UpgradeStep(job, node, store).RunAsync(step.MaxPrograms).ConfigureAwait(false);
        }
        catch (Exception failure) when (EndsJob(job, failure, step.Failures))
        {
            string error = failure.Message.Replace('\0', ' ');
            await store.Jobs.EndAsync(job, JobStatus.Failed, error, node.Clock.Now).ConfigureAwait(false);
            return 0;
        }
        int deleted = await store.DeletionJobs.StepAsync(job, step.MaxPrograms, node.Clock.Now).ConfigureAwait(false);
        node.Inbox.NudgeNotices(job.Description.Tenant);
        return deleted;
    }
}

/// <summary>Has a job's step repeated later, however often, because its obstacle will pass.</summary>
internal sealed class StepPostponedException(Exception obstacle) : Exception(obstacle.Message, obstacle);
