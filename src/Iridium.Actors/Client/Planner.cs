using System.Collections.Immutable;
using System.Numerics;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Client;

/// <summary>Makes the plan of one version: it picks instances, copies them from the store or their nodes, and tries the upgrade on each.</summary>
internal sealed class Planner(string tenant, ClientContext context, NodeServices node, IProgramStore store, Candidate candidate, DeployOptions options)
{
    /// <summary>The catalog rows of each version that a sample is drawn from.</summary>
    private const int MaxCandidates = 5000;

    /// <summary>A copy takes as much memory as its program, and a core. All plans of a process take turns, one instance at a time.</summary>
    private static readonly SemaphoreSlim Turn = new(1);

    /// <summary>The stored statuses of programs that have not ended.</summary>
    public static ImmutableArray<ProgramStatus> LiveStatuses { get; } = [ProgramStatus.Running, ProgramStatus.Passivated, ProgramStatus.Stalled, ProgramStatus.Faulted];

    private string Name => candidate.Template.Deployment;

    public async Task<DeploymentPlan> RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<VersionUsage> versions = await store.CountInstancesAsync(tenant, Name, 0).WaitAsync(cancellationToken).ConfigureAwait(false);
        var plan = new PlanBuilder(candidate, versions.Sum(version => version.Instances));
        (long completed, long total) = (0, Math.Min(options.PlanInstances, plan.Instances));
        await foreach (ProgramRecord program in PickAsync(versions, cancellationToken).ConfigureAwait(false))
        {
            Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
            CallAdmission.Check(owner);
            if (owner.FuelRate?.Delay is { Ticks: > 0 } delay) await Task.Delay(delay, cancellationToken).ConfigureAwait(false);
            long before = plan.Fuel;
            await Turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await TryAsync(program, plan, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception unreadable) when (unreadable is InvalidDataException or ReplayDivergenceException or IridiumTimeoutException)
            {
                plan.Skip(program.Id, unreadable.Message);
            }
            finally
            {
                Turn.Release();
                owner.FuelRate?.Spend(plan.Fuel - before);
                if (cancellationToken.IsCancellationRequested) await store.AddUsageAsync(tenant, 0, plan.Fuel).ConfigureAwait(false);
            }
            options.Progress?.Report(new RolloutProgress(++completed, total));
        }
        if (plan.Fuel > 0) await store.AddUsageAsync(tenant, 0, plan.Fuel).ConfigureAwait(false);
        return plan.Build();
    }

    private IAsyncEnumerable<ProgramRecord> PickAsync(IReadOnlyList<VersionUsage> versions, CancellationToken cancellationToken)
    {
        IAsyncEnumerable<ProgramRecord> Read(int? version) =>
            store.ReadProgramsAsync(tenant, new ProgramQuery { Deployment = Name, Version = version }, cancellationToken).Where(program =>
                program.State.Status < ProgramStatus.Completed && (options.CanaryPercent is not { } percent || Rollout.IsInCanary(program.Id, percent)));

        if (options.PlanInstances >= versions.Sum(version => version.Instances)) return Read(null);
        // Instances that differ in their code, their status, their timers or their amount of use take turns, so that rare kinds are tried too.
        return versions.ToAsyncEnumerable().SelectMany(version => Read(version.Version).Take(Math.Max(MaxCandidates, options.PlanInstances)))
            .GroupBy(program => (program.Origin.Template, program.State.Status, program.State.WakeAt is null, program.State.HeldVersion, BitOperations.Log2((ulong)program.State.Fuel)))
            .SelectMany(kind => kind.Shuffle().Index()).OrderBy(one => one.Index).Take(options.PlanInstances).Select(one => one.Item);
    }

    private async Task TryAsync(ProgramRecord program, PlanBuilder plan, CancellationToken cancellationToken)
    {
        InstanceHistory history;
        if (program.Origin.IsDurable) history = await InstanceHistory.LoadAsync(node, store, program).WaitAsync(cancellationToken).ConfigureAwait(false);
        else if (await node.Outbox.SendAsync(program.Id, new CopyState(), context.Options.Limits.CallTimeout, cancellationToken).ConfigureAwait(false) is StateCopied copied)
            history = await InstanceHistory.OfAsync(node, program, new StoredHistory([new StoredEntry(0, default, copied.Snapshot)], [])).ConfigureAwait(false);
        else return;
        if (history.Latest is not { } latest) return;
        UpgradeOffer offer = await UpgradeSource.OfferAsync(node, program.Id, candidate.Code).ConfigureAwait(false);
        var trial = new UpgradeTrial(history.Context, offer, node.Engine, node.Clock.Now, cancellationToken);
        try
        {
            await Task.Run(() =>
            {
                UpgradeOutcome? outcome = trial.Upgrade(latest.Snapshot, latest.Entries);
                if (outcome is null) plan.Skip(program.Id, "It is not waiting at a point where it can be upgraded.");
                else plan.Add(program.Id, outcome);
                if (outcome is not { Rejection: null } || options.ReplayCalls == 0 || program.Origin.Kind != ProgramKind.Service) return;
                InstanceHistory.Span recent = history.Recent(options.ReplayCalls);
                plan.Add(trial.ReplayCalls(recent.Snapshot, recent.Entries, options.ReplayCalls));
            }, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            plan.Fuel += trial.Fuel;
        }
    }
}
