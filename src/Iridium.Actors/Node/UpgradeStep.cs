using System.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>
/// One step of a job that upgrades a deployment's instances: it upgrades those that the previous step selected, and
/// selects the next ones. An instance that is on its version is left alone, so the step can be repeated.
/// </summary>
internal sealed class UpgradeStep(NodeServices node, IProgramStore store, JobRecord job)
{
    private const int MaxConcurrentUpgrades = 32;

    private enum Outcome
    {
        /// <summary>The step has run out of time, and leaves the instance to the next.</summary>
        Postponed,
        Upgraded,
        Rejected,
        Skipped,
    }

    private string Tenant => job.Description.Tenant;

    private string Deployment => job.Description.Deployment!;

    /// <returns>The number of instances that it acted on.</returns>
    public async Task<int> RunAsync(JobQueue.Step step)
    {
        try
        {
            return await RunAsync(step.MaxPrograms).ConfigureAwait(false);
        }
        catch (Exception failure) when (step.IsLastAttempt && failure is not StoreUnavailableException)
        {
            return await EndAsync(JobStatus.Failed, failure.Message).ConfigureAwait(false);
        }
    }

    private async Task<int> RunAsync(int maxPrograms)
    {
        if (await Rollout.ReadAsync(store, Tenant, Deployment).ConfigureAwait(false) is not { } rollout)
            return await EndAsync(JobStatus.Cancelled, "The deployment was deleted.").ConfigureAwait(false);
        if ((await node.Tenants.GetAsync(Tenant).ConfigureAwait(false)).IsSuspended)
            return await EndAsync(JobStatus.Failed, "The tenant was suspended. Resume it, and upgrade again.")
                .ConfigureAwait(false);
        IReadOnlyList<ProgramRecord> selected = await store.Jobs.ReadSelectedAsync(job).ConfigureAwait(false);
        var outcomes = new Outcome[selected.Count];
        long began = Stopwatch.GetTimestamp();
        await Parallel
            .ForAsync(
                0,
                selected.Count,
                new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentUpgrades },
                async (index, _) =>
                {
                    // Instances that do not answer must not keep the step's place for one timeout after another.
                    bool isLate = Stopwatch.GetElapsedTime(began) > node.Options.Limits.CallTimeout / 2;
                    if (index < MaxConcurrentUpgrades || !isLate)
                        outcomes[index] = await UpgradeAsync(selected[index], rollout).ConfigureAwait(false);
                }
            )
            .ConfigureAwait(false);
        int deleted = job.Selected.Length - selected.Count;
        var counts = new JobCounts(
            Succeeded: outcomes.Count(outcome => outcome == Outcome.Upgraded),
            Failed: outcomes.Count(outcome => outcome == Outcome.Rejected),
            Skipped: outcomes.Count(outcome => outcome == Outcome.Skipped) + deleted
        );
        List<long> postponed =
        [
            .. selected.Where((_, index) => outcomes[index] == Outcome.Postponed).Select(program => program.Instance),
        ];
        JobSelection? next =
            postponed.Count > 0
                ? new JobSelection(postponed, job.After!)
                : await SelectAsync(rollout, maxPrograms).ConfigureAwait(false);
        await store.Jobs.RecordStepAsync(job, counts, next, node.Clock.Now).ConfigureAwait(false);
        return selected.Count - postponed.Count;
    }

    private async Task<int> EndAsync(JobStatus status, string error)
    {
        await store.Jobs.EndAsync(job, status, error, node.Clock.Now).ConfigureAwait(false);
        return 0;
    }

    /// <summary>Reads on in the catalog, but only among the instances of earlier versions.</summary>
    /// <returns>Null if there are no more.</returns>
    private async Task<JobSelection?> SelectAsync(Rollout rollout, int limit)
    {
        int pageSize = Math.Max(limit, MaxConcurrentUpgrades);
        List<ProgramRecord> read = [];
        IReadOnlyList<int> versions = await store.ListUsedVersionsAsync(Tenant, Deployment).ConfigureAwait(false);
        foreach (int version in versions.Where(version => version < rollout.Latest.Version))
        {
            var query = new ProgramQuery
            {
                Deployment = Deployment,
                Version = version,
                After = job.After,
            };
            read.AddRange(await store.ListProgramsAsync(Tenant, query, pageSize).ConfigureAwait(false));
        }
        List<long> selected = [];
        string? after = null;
        foreach (
            ProgramRecord program in CatalogQueries.OrderByName(read.DistinctBy(one => one.Instance)).Take(pageSize)
        )
        {
            after = program.Id.Name;
            bool isBehind = program.Origin.Version < rollout.For(program.Id).Version;
            if (isBehind && program.State.Status < ProgramStatus.Completed)
                selected.Add(program.Instance);
            if (selected.Count == limit)
                break;
        }
        return after is null ? null : new JobSelection(selected, after);
    }

    private async Task<Outcome> UpgradeAsync(ProgramRecord program, Rollout rollout)
    {
        int target = rollout.For(program.Id).Version;
        if (program.Origin.Version >= target)
            return Outcome.Upgraded;
        bool wasRestored = program.State.HeldVersion >= target && program.State.Rejection is null;
        bool cannotRun =
            program.Suspension is not null || program.State.Status is ProgramStatus.Faulted or ProgramStatus.Stalled;
        if (wasRestored || cannotRun)
            return Outcome.Skipped;
        try
        {
            IResponse response = await node
                .Outbox.SendAsync(program.Id, new Upgrade(), node.Options.Limits.CallTimeout, CancellationToken.None)
                .ConfigureAwait(false);
            return response switch
            {
                Descriptions { Programs: [var after] } when after.Version >= target => Outcome.Upgraded,
                Descriptions { Programs: [var after] } when after.Rejection?.Version >= target => Outcome.Rejected,
                // These failures are the node's and not the instance's, so the step is repeated.
                Failed { Kind: FailureKind.StoreUnavailable or FailureKind.NodeUnavailable } outage =>
                    throw new StoreUnavailableException(outage.Message),
                _ => Outcome.Skipped,
            };
        }
        catch (IridiumTimeoutException)
        {
            return Outcome.Skipped;
        }
    }
}
