using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Contracts;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IIridiumCluster"/>
internal sealed class IridiumCluster(ClientContext context) : IIridiumCluster
{
    /// <summary>Short, because up to one interval is added to the startup of a caller that awaits readiness.</summary>
    private static readonly TimeSpan ReadinessInterval = TimeSpan.FromMilliseconds(10);

    private readonly Lazy<Task> _warmUp = new(() => Task.Run(() => WarmUp.RunAsync(context)));
    private readonly SemaphoreSlim _joining = new(1);

    public string Alias => context.Node.Current?.Alias ?? context.Options.Node.Alias;

    public NodeStatus Status
    {
        get
        {
            if (context.Node.Current is not { } node)
                return new NodeStatus
                {
                    IsReady = false,
                    Reason = "The node has not started.",
                    ActivePrograms = 0,
                    ReservedBytes = 0,
                    BudgetBytes = 0,
                };
            // The warm-up starts with the first readiness check, so that a node which is never checked does not pay for
            // it.
            Task warmUp = _warmUp.Value;
            string? reason = WhyNotReady(node) ?? (warmUp.IsCompleted ? null : "The node is warming up.");
            return new NodeStatus
            {
                IsReady = reason is null,
                Reason = reason,
                ActivePrograms = node.Memory.Programs,
                ReservedBytes = node.Memory.UsedBytes,
                BudgetBytes = node.Memory.BudgetBytes,
                Workers = node.Workers.Describe(),
                Unconfined = node.Workers.LatestReport?.Unconfined,
                IsStandby = node.Session.Status.IsStandby,
                Warning = node.Warning ?? WhyStandby(node),
            };
        }
    }

    /// <summary>Returns why a node cannot serve calls; null if it can.</summary>
    public static string? WhyNotReady(NodeServices node)
    {
        StoreSession session = node.Session;
        ClusterView view = node.Membership.View;
        if (node.HasStopped || view.Self.IsLeaving)
            return "The node is shutting down.";
        if (view.AliasHolder is { } holder)
            return $"The alias {node.Alias} is taken by {holder}.";
        bool isStandby = session.Status.IsStandby;
        if (!isStandby && !session.IsStandalone && !view.IsUp && !(view.IsMember && session.HasLease))
        {
            string? reason = node.Membership.JoinProblem ?? (session.IsConfigured ? session.Problem : null);
            return $"The node has not joined its cluster yet. {reason}".TrimEnd();
        }
        if (node.Workers.StartProblem is { } failure)
            return $"The node cannot start workers. The latest one has ended, because {failure.TrimEnd('.')}.";
        if (!session.IsConfigured)
            return null;
        if ((session.Problem ?? session.Status.WriteProblem) is { } problem)
            return problem;
        if (isStandby)
            return null;
        bool awaitsLease = !session.HasLease && (!session.IsStandalone || session.Status.IsDemanded);
        if (session.Store is null || awaitsLease)
            return "The node is opening its store.";
        return session.HasLease && !view.Self.Profile.AcceptsNamedPrograms ? "The node is drained." : null;
    }

    /// <summary>Returns why a node that was configured to join a cluster is a standby; null for any other.</summary>
    private static string? WhyStandby(NodeServices node) =>
        node.Session.Status is { IsStandby: true, IsStandalone: false } && !node.Membership.View.IsMember
            ? $"The node is a standby, because it has not joined its cluster. {node.Membership.JoinProblem}".TrimEnd()
            : null;

    public async Task WaitUntilReadyAsync(CancellationToken cancellationToken = default)
    {
        NodeServices node = await context.Node.Started.WaitAsync(cancellationToken).ConfigureAwait(false);
        // Readiness depends on several components, and a short poll is simpler than a notification from each.
        while (!Status.IsReady)
        {
            if (node.HasStopped)
                throw new NodeUnavailableException("This node has shut down.");
            await Task.Delay(ReadinessInterval, node.Environment.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<ImmutableArray<ClusterMember>> GetMembersAsync(CancellationToken cancellationToken = default) =>
        (await context.Node.GetAsync(cancellationToken).ConfigureAwait(false)).Membership.View.Descriptions;

    /// <summary>
    /// Subscribes to this node's events. The subscription starts when this method returns, before the enumeration does,
    /// and begins with the conditions that currently hold. A subscriber that falls 1,000 events behind loses the
    /// oldest.
    /// </summary>
    /// <param name="cancellationToken">Ends the subscription.</param>
    public IAsyncEnumerable<NodeEvent> SubscribeAsync(CancellationToken cancellationToken = default) =>
        context.Node.Events.SubscribeAsync(cancellationToken);

    /// <summary>
    /// Forms a cluster of one. If a running cluster uses this node's store, the node joins that cluster instead.
    /// Durable programs are passivated first.
    /// </summary>
    /// <exception cref="JoinFailedException">
    /// The node has no cluster endpoint, or cannot join the cluster that uses its store.
    /// </exception>
    public Task<JoinResult> StartClusterAsync(CancellationToken cancellationToken = default) =>
        EnterClusterAsync(
            node => new ClusterStarter(node, context.Options.Node.JoinTimeout).StartAsync(cancellationToken),
            cancellationToken
        );

    /// <summary>
    /// Joins another node's cluster, after a Hello/HelloAck handshake. Durable programs are passivated first.
    /// </summary>
    /// <param name="host">A host name or address of any member.</param>
    /// <param name="port">That member's cluster port.</param>
    /// <exception cref="JoinFailedException">The node did not join. It can try again.</exception>
    public Task<JoinResult> JoinAsync(string host, int port, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(host);
        Task<JoinResult> joining = EnterClusterAsync(
            node => node.Membership.JoinAsync(host, port, cancellationToken),
            cancellationToken
        );
        return context.Audit.RecordAsync(tenant: null, $"join the cluster at {host}:{port}", joining);
    }

    public async Task DrainAsync(string node, CancellationToken cancellationToken = default)
    {
        NodeAlias.Validate(node, nameof(node));
        ClusterView view = (await context.Node.GetAsync(cancellationToken).ConfigureAwait(false)).Membership.View;
        bool hasSuccessor = view.Hosts.Any(peer => peer.Profile.Alias != node);
        if (view.Find(node) is not null && !hasSuccessor)
            throw new NodeUnavailableException($"No other node can take the programs of {node}.");
        Task draining = context.RequestAsync<IResponse>(
            new ProgramId(ProgramId.DefaultTenant, "", node),
            new Drain(),
            cancellationToken
        );
        await context.Audit.RecordAsync(tenant: null, $"drain the node {node}", draining).ConfigureAwait(false);
    }

    /// <summary>Checks the store's checksums, gaps, references and usage, while programs keep running.</summary>
    /// <param name="options">What to check and whether to repair; <see langword="null"/> to check everything.</param>
    /// <param name="cancellationToken">Cancels the verification. Repairs that have been made remain.</param>
    /// <exception cref="ProgramNotFoundException">There is no such tenant.</exception>
    /// <exception cref="StoreUnavailableException">The store cannot be reached.</exception>
    public async Task<StoreVerification> VerifyStoreAsync(
        VerifyOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task<StoreVerification> verifying = new StoreVerifier(
            store.Database,
            options ?? new VerifyOptions(),
            cancellationToken
        ).RunAsync();
        if (options?.Repair == true)
            verifying = context.Audit.RecordAsync(options.Tenant, "repair the store", verifying, result =>
                $"{result.Repaired} repaired, {result.Unrepaired} remaining"
            );
        return await verifying.ConfigureAwait(false);
    }

    /// <exception cref="ArgumentException">The text is not a contract.</exception>
    public async Task<HostContractReport> CheckHostContractAsync(
        string contract,
        CancellationToken cancellationToken = default
    )
    {
        var parsed = HostContract.Parse(contract);
        (NodeServices node, _) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        return await new ContractCheck(node, parsed).RunAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// A node that has run on its own first hands its programs and its lease back to the store, which the cluster may
    /// share.
    /// </summary>
    private async Task<JoinResult> EnterClusterAsync(
        Func<NodeServices, Task<JoinResult>> enter,
        CancellationToken cancellationToken
    )
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        if (!await _joining.WaitAsync(0, cancellationToken).ConfigureAwait(false))
            throw new JoinFailedException(JoinFailure.Busy, node.Alias);
        bool wasStandalone = node.Membership.HasClustering && node.Session.IsStandalone;
        try
        {
            if (wasStandalone)
            {
                var vacate = new NodeActor.Vacate(IsStopping: false);
                await node
                    .Routes.LocalNode.Ask<IResponse>(vacate, Timeout.InfiniteTimeSpan, cancellationToken)
                    .ConfigureAwait(false);
                await node.Session.SuspendAsync().ConfigureAwait(false);
            }
            return await enter(node).ConfigureAwait(false);
        }
        finally
        {
            if (wasStandalone)
                await node.Session.ResumeAsync().ConfigureAwait(false);
            _joining.Release();
        }
    }
}
