using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.Deployments;

/// <summary>
/// One step of a job that upgrades a deployment's instances: it upgrades those that the previous step selected, and
/// selects the next ones. An instance that is on its version is left alone, so the step can be repeated.
/// </summary>
internal sealed class UpgradeStep(JobRecord job, NodeServices node, ProgramStore store)
{
    /// <summary>Bounds the burst of activations that one step of an upgrade causes.</summary>
    private const int MaxConcurrentUpgrades = 32;

    private string Tenant => job.Description.Tenant;

    private string Deployment => job.Description.Deployment!;

    /// <returns>The number of instances that it acted on.</returns>
    public async Task<int> RunAsync(int maxPrograms)
    {
        if (await store.Deployments.FindAsync(Tenant, Deployment).ConfigureAwait(false) is not { } latest)
            return await EndAsync(JobStatus.Cancelled, "The deployment was deleted.").ConfigureAwait(false);
        if ((await node.Tenants.GetAsync(Tenant).ConfigureAwait(false)).IsSuspended)
            return await EndAsync(JobStatus.Failed, "The tenant was suspended. Resume it, and upgrade again.")
                .ConfigureAwait(false);
        if (latest.State != DeploymentState.Active)
            return await EndAsync(JobStatus.Failed, $"{DeploymentStates.Explain(Deployment, latest.State)}.")
                .ConfigureAwait(false);
        IReadOnlyList<ProgramRecord> selected = await store
            .Jobs.ReadProgramsAsync(Tenant, [.. job.Selected])
            .ConfigureAwait(false);

        // An instance for which the step has no time keeps null, and is left to the next step.
        var outcomes = new JobOutcomeStatus?[selected.Count];
        TimeSpan deadline = node.Environment.Elapsed + node.Options.Limits.CallTimeout / 2;
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentUpgrades };
        await Parallel.ForAsync(0, selected.Count, parallel, (index, _) => TryAsync(index)).ConfigureAwait(false);

        int deleted = job.Selected.Length - selected.Count;
        var counts = JobCounts.Of([.. outcomes, .. Enumerable.Repeat(JobOutcomeStatus.Skipped, deleted)]);
        List<long> postponed = [.. selected.Where((_, index) => outcomes[index] is null).Select(one => one.Instance)];
        JobSelection? next =
            postponed.Count > 0
                ? new JobSelection(postponed, job.After!)
                : await SelectAsync(latest.Version, maxPrograms).ConfigureAwait(false);
        await store.Jobs.RecordStepAsync(job, counts, next, node.Clock.Now).ConfigureAwait(false);
        return selected.Count - postponed.Count;

        async ValueTask TryAsync(int index)
        {
            // Instances that do not answer must not keep the step's place for one timeout after another.
            bool isLate = node.Environment.Elapsed > deadline;
            if (index < MaxConcurrentUpgrades || !isLate)
                outcomes[index] = await UpgradeAsync(selected[index], latest.Version).ConfigureAwait(false);
        }
    }

    private async Task<int> EndAsync(JobStatus status, string error)
    {
        await store.Jobs.EndAsync(job, status, error, node.Clock.Now).ConfigureAwait(false);
        return 0;
    }

    /// <summary>Reads on in the catalog, but only among the instances of earlier versions.</summary>
    /// <returns>Null if there are no more.</returns>
    private async Task<JobSelection?> SelectAsync(int target, int limit)
    {
        int pageSize = Math.Max(limit, MaxConcurrentUpgrades);
        List<ProgramRecord> read = [];
        IReadOnlyList<int> versions = await store
            .Deployments.ListUsedVersionsAsync(Tenant, Deployment)
            .ConfigureAwait(false);
        foreach (int version in versions.Where(version => version < target))
        {
            var query = new ProgramQuery
            {
                Deployment = Deployment,
                Version = version,
                After = job.After,
            };
            read.AddRange(await store.Catalog.ListAsync(Tenant, query, pageSize).ConfigureAwait(false));
        }
        return UpgradePolicy.Select(read, pageSize, limit);
    }

    private async Task<JobOutcomeStatus> UpgradeAsync(ProgramRecord program, int target)
    {
        if (UpgradePolicy.Examine(program, target) is { } known)
            return known;
        var request = new PendingRequest(program.Id, new Upgrade());
        var response = await node
            .Transmitter.TrySendAsync(request, node.Options.Limits.CallTimeout)
            .ConfigureAwait(false);
        if (response is null)
            return UpgradePolicy.NotUpgraded(program);
        return UpgradePolicy.OutcomeOf(response, program, target)
            ?? throw new StoreUnavailableException(((Failed)response).Message);
    }
}
