using System.Numerics;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Client;

/// <summary>
/// Makes the plan of one version: it picks instances, copies them from the store or their nodes, and tries the upgrade
/// on each.
/// </summary>
internal sealed class Planner(
    string tenant,
    ClientContext context,
    NodeServices node,
    IProgramStore store,
    Candidate candidate,
    DeployOptions options
)
{
    /// <summary>The catalog rows of each version that a sample is drawn from.</summary>
    private const int MaxCandidates = 5000;

    /// <summary>
    /// The heaps that a trial holds at once: the copy, the merged one, the upgraded one, and the replay's.
    /// </summary>
    private const int CopiesPerTrial = 4;

    /// <summary>
    /// A plan begins no further instance after this time, so that it replies before its request times out. The work for
    /// one instance is bounded by its worker, so a busy node tries fewer instances, but never none.
    /// </summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(20);

    private string Name => candidate.Template.Deployment;

    public async Task<DeploymentPlan> RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<VersionUsage> versions = await store
            .CountInstancesAsync(tenant, Name, 0)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        var plan = new PlanBuilder(candidate, versions.Sum(version => version.Instances));
        long completed = 0;
        long total = Math.Min(options.PlanInstances, plan.Instances);
        RecordedLimits limits = (await node.Tenants.GetAsync(tenant).ConfigureAwait(false)).ProgramLimits;
        DateTimeOffset deadline =
            options.PlanInstances == int.MaxValue ? DateTimeOffset.MaxValue : node.Clock.Now + TimeLimit;
        try
        {
            await foreach (ProgramRecord program in PickAsync(versions, cancellationToken).ConfigureAwait(false))
            {
                try
                {
                    await WithinLimitsAsync(
                            plan,
                            CopiesPerTrial * program.State.MemoryBytes,
                            () => TryAsync(program, plan, cancellationToken),
                            cancellationToken
                        )
                        .ConfigureAwait(false);
                }
                catch (Exception unreadable)
                    when (unreadable
                            is InvalidDataException
                                or StoreDamagedException
                                or ReplayDivergenceException
                                or IridiumTimeoutException
                    )
                {
                    plan.Skip(program.Id, unreadable.Message);
                }
                options.Progress?.Report(new OperationProgress(++completed, total));
                // An endless top level or migration would take a call's fuel from every copy, only to say the same
                // again.
                if (plan.FuelOfRejections >= limits.CallFuel)
                    break;
                if (node.Clock.Now >= deadline)
                {
                    plan.Unreached = total - completed;
                    break;
                }
            }
            if (plan.Rejected == 0 && candidate.Template.ProgramKind == ProgramKind.Service)
                await WithinLimitsAsync(
                        plan,
                        bytes: null,
                        () => TryNewInstanceAsync(plan, limits, cancellationToken),
                        cancellationToken
                    )
                    .ConfigureAwait(false);
        }
        finally
        {
            if (plan.Fuel > 0)
                await store.AddUsageAsync(tenant, 0, plan.Fuel).ConfigureAwait(false);
        }
        return plan.Build();
    }

    /// <summary>Runs a trial when the tenant has the fuel and the memory for it, as an instance would.</summary>
    /// <param name="bytes">
    /// Null for a new instance, so that a deploy does not wait for the memory that programs hold. A tenant's requests
    /// for tools take turns.
    /// </param>
    private async Task WithinLimitsAsync(
        PlanBuilder plan,
        long? bytes,
        Func<Task> trial,
        CancellationToken cancellationToken
    )
    {
        using var allowance = new CopyAllowance(node.Memory, await node.Tenants.GetAsync(tenant).ConfigureAwait(false));
        if (!await allowance.TryWaitAsync(bytes, context, cancellationToken).ConfigureAwait(false))
        {
            throw new DeploymentRejectedException(
                $"The plan for '{Name}' got no memory for its copies, so nothing was deployed. "
                    + $"Raise the tenant's or the node's limit, or skip the plan."
            );
        }
        long before = plan.Fuel;
        try
        {
            await trial().ConfigureAwait(false);
            // A cancelled trial is answered too, but only its fuel is valid.
            cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            allowance.Spend(plan.Fuel - before);
        }
    }

    private async Task TryNewInstanceAsync(PlanBuilder plan, RecordedLimits limits, CancellationToken cancellationToken)
    {
        TenantTools tools = await node.ToolsOfAsync(tenant).ConfigureAwait(false);
        var request = new TryStart(
            new ProgramId(tenant, Name),
            candidate.Code,
            limits,
            node.RuntimeOptions,
            node.Clock.Now
        );
        plan.Add(await tools.AskAsync<StartTried>(request, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>A canary is planned for all keys, because its promotion has no plan of its own.</summary>
    private IAsyncEnumerable<ProgramRecord> PickAsync(
        IReadOnlyList<VersionUsage> versions,
        CancellationToken cancellationToken
    )
    {
        IAsyncEnumerable<ProgramRecord> Read(int? version) =>
            store
                .ReadProgramsAsync(tenant, new ProgramQuery { Deployment = Name, Version = version }, cancellationToken)
                .Where(program => !program.State.Status.IsFinal);

        if (options.PlanInstances >= versions.Sum(version => version.Instances))
            return Read(null);
        // Instances that differ in their code, their status, their timers or their amount of use take turns, so that
        // rare kinds are tried too.
        return versions
            .ToAsyncEnumerable()
            .SelectMany(version => Read(version.Version).Take(Math.Max(MaxCandidates, options.PlanInstances)))
            .GroupBy(program =>
                (
                    program.Origin.Template,
                    program.State.Status,
                    program.State.WakeAt is null,
                    program.State.HeldVersion,
                    BitOperations.Log2((ulong)program.State.Fuel)
                )
            )
            .SelectMany(kind => kind.Shuffle().Index())
            .OrderBy(one => one.Index)
            .Take(options.PlanInstances)
            .Select(one => one.Item);
    }

    private async Task TryAsync(ProgramRecord program, PlanBuilder plan, CancellationToken cancellationToken)
    {
        bool hasHistory = false;
        TenantTools tools = await node.ToolsOfAsync(tenant).ConfigureAwait(false);
        UpgradeTried tried = await tools.AskAsync<UpgradeTried>(PrepareAsync, cancellationToken).ConfigureAwait(false);
        // A program that has been deleted meanwhile is not worth a warning.
        if (hasHistory)
            plan.Add(program.Id, tried);

        async Task<WorkerRequest> PrepareAsync()
        {
            RecordedHistory history = await HistoryLoader
                .LoadAsync(node, store, program)
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            hasHistory = history.Stored.Entries.Count + history.Stored.Snapshots.Count > 0;
            OfferedVersion offer = await node.Upgrades.OfferAsync(program.Id, candidate.Code).ConfigureAwait(false);
            return new TryUpgrade(history, offer, options.ReplayCalls, node.Clock.Now);
        }
    }
}
