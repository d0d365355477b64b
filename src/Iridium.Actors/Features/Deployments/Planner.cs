using System.Numerics;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Debugger;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Features.Deployments;

/// <summary>
/// Makes the plan of one version: it picks instances, copies them from the store or their nodes, and tries the upgrade
/// on each. Then it runs the backtest.
/// </summary>
internal sealed class Planner(
    string tenant,
    ClientContext context,
    NodeServices node,
    ProgramStore store,
    Candidate candidate,
    DeployOptions options,
    CancellationToken cancellationToken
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
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(20);

    private readonly TenantCopies _copies = new(tenant, candidate.Template.Deployment, context, cancellationToken)
    {
        NoMemory = () =>
            new DeploymentRejectedException(
                $"The plan for '{candidate.Template.Deployment}' got no memory for its copies, so nothing was "
                    + "deployed. Raise the tenant's or the node's limit, or skip the plan."
            ),
    };

    private long _completed;

    /// <summary>Saves each copy of a backtest the imports of the draft, as a deploy does for real instances.</summary>
    public required Func<StoredVersion, Task<StoredVersion>> AddBaseAsync { get; init; }

    private string Name => candidate.Template.Deployment;

    public async Task<DeploymentPlan> RunAsync()
    {
        IReadOnlyList<VersionUsage> versions = await store
            .Deployments.CountInstancesAsync(tenant, Name, 0)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        var plan = new PlanBuilder(candidate, versions.Sum(version => version.Instances));
        long total = Math.Min(options.PlanInstances, plan.Instances);
        RecordedLimits limits = (await node.Tenants.GetAsync(tenant).ConfigureAwait(false)).ProgramLimits;
        DateTimeOffset deadline =
            options.PlanInstances == int.MaxValue ? DateTimeOffset.MaxValue : node.Clock.Now + TimeLimit;
        await foreach (ProgramRecord program in PickAsync(versions).ConfigureAwait(false))
        {
            try
            {
                await TryAsync(program, plan).ConfigureAwait(false);
            }
            catch (Exception unreadable)
                when (HistoryLoader.IsDamage(unreadable) || unreadable is IridiumTimeoutException)
            {
                plan.Skip(program.Id, unreadable.Message);
            }
            options.Progress?.Report(new OperationProgress(++_completed, total));
            // An endless top level or migration would take a call's fuel from every copy, only to say the same
            // again.
            if (plan.FuelOfRejections >= limits.CallFuel)
                break;
            if (node.Clock.Now >= deadline)
            {
                plan.Unreached = total - _completed;
                break;
            }
        }
        if (plan.Rejected == 0 && candidate.Template.ProgramKind == ProgramKind.Service)
            plan.Add(await TryNewInstanceAsync().ConfigureAwait(false));
        if (candidate.Previous is not null)
        {
            plan.WaitingEvents = await new IridiumEvents(tenant, context)
                .CountWaitingAsync(new EventQuery { Deployment = Name }, cancellationToken)
                .ConfigureAwait(false);
            var next = new Subscriber(Name, candidate.Template.Version, candidate.Template.ParsedHandlers);
            plan.BlockedSchedules = await store
                .Schedules.ListBlockedAsync(tenant, next, node.Clock.Now)
                .ConfigureAwait(false);
        }
        // Each run would only repeat the failure of the top-level code.
        return plan.StartFailure is null ? await AddBacktestAsync(plan.Build()).ConfigureAwait(false) : plan.Build();
    }

    public async Task<DeploymentPlan> AddBacktestAsync(DeploymentPlan plan)
    {
        if (!candidate.HasHandlers)
            return plan;
        DateTimeOffset now = node.Clock.Now;
        var queries = new BacktestQueries(store.Database, tenant);
        IAsyncEnumerable<EventOutline> events = queries.ReadBackwardAsync(asks: false, cancellationToken);
        BacktestLog log = await BacktestLog
            .ReadAsync(events, queries.ReadBackwardAsync(asks: true, cancellationToken), candidate, now, () =>
                node.Clock.Now
            )
            .ConfigureAwait(false);
        int total = log.Subjects.Length;
        StoredVersion draft = candidate.IsUnchanged ? candidate.Previous! : candidate.Code;
        if (!candidate.IsUnchanged && total > 0)
            draft = await AddBaseAsync(draft).ConfigureAwait(false);
        // After a return to an older release, the current version may be one that this node cannot run.
        StoredVersion? current =
            candidate.Previous?.Template.OldestLevel <= Compatibility.Level ? candidate.Previous : null;
        using var backtester = new Backtester(tenant, context, node, store, draft, current, cancellationToken)
        {
            IsExhaustive = options.PlanInstances == int.MaxValue,
            Progress = done => options.Progress?.Report(new(_completed + Math.Min(done, total), _completed + total)),
        };
        Backtest backtest = await backtester.RunAsync(log, now).ConfigureAwait(false);
        if (options.HidesEvents)
            backtest = BacktestRedaction.Apply(backtest, candidate);
        return plan with { Backtest = backtest, Fuel = plan.Fuel + backtester.Fuel };
    }

    /// <remarks>It reserves no memory, so that a deploy does not wait for the memory that programs hold.</remarks>
    private Task<StartTried> TryNewInstanceAsync() =>
        _copies.AskAsync<StartTried>(limits => new TryStart(
            new(tenant, Name),
            candidate.Code,
            limits,
            node.RuntimeOptions,
            node.Clock.Now
        ));

    private IAsyncEnumerable<ProgramRecord> PickAsync(IReadOnlyList<VersionUsage> versions)
    {
        var query = new ProgramQuery { Deployment = Name };
        IAsyncEnumerable<ProgramRecord> Read(int? version) =>
            store
                .Catalog.ReadAllAsync(tenant, query with { Version = version }, cancellationToken)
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

    private async Task TryAsync(ProgramRecord program, PlanBuilder plan)
    {
        bool hasHistory = false;
        UpgradeTried tried = await _copies
            .AskAsync<UpgradeTried>(CopiesPerTrial * program.State.MemoryBytes, PrepareAsync)
            .ConfigureAwait(false);
        // A program that has been deleted meanwhile is not worth a warning.
        if (hasHistory)
            plan.Add(program.Id, tried);

        async Task<WorkerRequest> PrepareAsync(RecordedLimits _)
        {
            RecordedHistory history = await new HistoryLoader(node, program)
                .LoadAsync()
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            hasHistory = history.Stored.Entries.Count + history.Stored.Snapshots.Count > 0;
            OfferedVersion offer = await node.Upgrades.OfferAsync(program.Id, candidate.Code).ConfigureAwait(false);
            return new TryUpgrade(history, offer, options.ReplayCalls, node.Clock.Now);
        }
    }
}
