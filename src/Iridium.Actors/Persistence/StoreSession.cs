using System.Collections.Immutable;
using System.Data.Common;
using System.Diagnostics;
using System.Net.Sockets;
using Akka.Actor;
using Iridium.Actors.Cluster;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>
/// This node's use of its store: whether it is open, whether it is the cluster's, and the node's lease on it. It is
/// thread-safe.
/// </summary>
/// <param name="store">Null if none is configured.</param>
/// <param name="awaitsCluster">
/// Whether the node joins a cluster by itself, and so must not use the store on its own.
/// </param>
internal sealed class StoreSession(
    IProgramStore? store,
    ActorSystem system,
    Membership membership,
    ClusterClock clock,
    ILogger logger,
    bool awaitsCluster
)
{
    private const string NotConfigured =
        "This node has no store, which named programs need. "
        + "Call UseSqlite, UsePostgreSql or UseInMemoryStore, or set iridium.store.location.";

    private const string NotRenewed = "The node has not been able to renew its lease on the store.";

    /// <summary>How long to wait before an operation that failed in an outage is tried again.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private const int ReleasePage = 500;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly Lock _leaseLock = new();
    private readonly LeaseState _lease = new(membership.View.Self.Profile.Id);
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly HashSet<long> _reportedMismatches = [];
    private volatile Task _dropping = Task.CompletedTask;
    private volatile LeaseStatus _status;
    private string? _problem = store is null ? NotConfigured : null;
    private string? _mismatch;
    private string? _reported;
    private string? _lostTo;
    private long _deniedSince;
    private long _refreshes;
    private bool _hasReportedOutage;
    private volatile bool _isOpen;
    private volatile bool _isDemanded = !membership.HasClustering;
    private volatile bool _isSuspended;
    private volatile bool _isDraining;
    private volatile bool _isClosed;

    /// <summary>Published on the event stream when the status of the node's lease has changed.</summary>
    public sealed record LeaseChanged(LeaseStatus Status);

    /// <summary>Ends activations without a commit. The guardian sets it before the first refresh.</summary>
    public Func<Forfeiture, Task> DropActivations { get; set; } = null!;

    public WriteProbe Writes { get; } = new();

    /// <summary>Whether a node without a cluster wants the lease.</summary>
    public bool IsDemanded => _isDemanded;

    public bool IsConfigured => store is not null;

    /// <summary>The store, if it is open and is the cluster's.</summary>
    public IProgramStore? Store => _isOpen && _mismatch is null ? store : null;

    /// <summary>
    /// The <see cref="Store"/>, unless another node should be asked because this one is cut off from it.
    /// </summary>
    public IProgramStore? ReachableStore => IsCutOff ? null : Store;

    /// <summary>Whether the node may activate programs.</summary>
    public bool HasLease => _status == LeaseStatus.Held;

    /// <summary>Whether the node had a lease, and has failed to renew it.</summary>
    public bool IsCutOff => _status is LeaseStatus.Expired or LeaseStatus.Forfeited;

    /// <summary>Why the node cannot use the store at the moment; null if it can.</summary>
    public string? Problem => _problem ?? (IsCutOff ? NotRenewed : null);

    /// <summary>
    /// Whether <see cref="Problem"/> needs an operator, so that callers should be told rather than wait.
    /// </summary>
    public bool IsProblemLasting =>
        store is null
        || _mismatch is not null
        || (
            _deniedSince != 0
            && Stopwatch.GetElapsedTime(_deniedSince) > LeasePolicy.Duration + LeasePolicy.RenewInterval
        );

    /// <summary>The registered nodes, as of the latest renewal. Their ages do not include an outage.</summary>
    public IReadOnlyList<NodeRecord> Nodes { get; private set; } = [];

    /// <inheritdoc cref="LeaseRenewal.Revision"/>
    public long Revision { get; private set; }

    /// <inheritdoc cref="IProgramStore.Generation"/>
    public long Generation => store?.Generation ?? 0;

    /// <exception cref="StoreUnavailableException">
    /// There is no store, it cannot be opened, or it is not the cluster's.
    /// </exception>
    public async ValueTask<IProgramStore> GetAsync()
    {
        if (Store is null && !IsProblemLasting)
            await RefreshAsync().ConfigureAwait(false);
        return Store ?? throw new StoreUnavailableException(Problem ?? "The store is not open.");
    }

    /// <summary>
    /// Has a node without a cluster take the lease, which it does only when it has a named program to run.
    /// </summary>
    public Task DemandAsync()
    {
        _isDemanded = true;
        return RefreshAsync();
    }

    /// <summary>Reads the registered nodes without taking a lease.</summary>
    public async Task<IReadOnlyList<NodeRecord>> PeekAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            Observe(await store!.ReadLeasesAsync().ConfigureAwait(false));
            return Nodes;
        }
        catch (StoreUnavailableException)
        {
            UpdateLease(lease => lease.NoteFailure());
            throw;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Lets the lease expire, or be forfeited. It does not wait for a renewal, which may hang.</summary>
    public void CheckLease() => UpdateLease(_ => { });

    /// <summary>Checks whether the store takes commits, if that is in doubt.</summary>
    public Task ProbeAsync() => Store is { } open ? Writes.RunAsync(open, Self.Id) : Task.CompletedTask;

    /// <summary>
    /// Opens the store if necessary, and takes or renews the lease. Failures become <see cref="Problem"/>.
    /// </summary>
    public async Task RefreshAsync()
    {
        if (store is null)
            return;
        long seen = Volatile.Read(ref _refreshes);
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            // A refresh that started after this one was asked for has done its work.
            if (_refreshes > seen)
                return;
            Volatile.Write(ref _refreshes, seen + 1);
            // A counter that appears only with its first event shows no increase.
            Sql.StoreMetrics.Rewinds.Add(0);
            if (!_isOpen)
                await OpenAsync(store).ConfigureAwait(false);
            if (store.HasGoneBack)
                await AcceptRewindAsync(store).ConfigureAwait(false);
            await NoteDeploymentsAsync(store).ConfigureAwait(false);
            SetProblem(FindMismatch() ?? (WantsLease() ? await RenewAsync(store).ConfigureAwait(false) : null));
            if (_mismatch is not null)
                ReturnLease();
        }
        catch (Exception failure) when (failure is StoreUnavailableException or InvalidDataException)
        {
            UpdateLease(lease => lease.NoteFailure());
            SetProblem(failure.Message, IsOutage(failure.InnerException));
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns whether a node that the catalog names, and that is not a member, has ended.</summary>
    public async ValueTask<bool> IsDeadAsync(long node)
    {
        ClusterView view = membership.View;
        if (
            view.Removed.Contains(node)
            || (Nodes.FirstOrDefault(known => known.Id == node) is { } record && LeasePolicy.IsDead(record, view))
        )
            return true;
        await RefreshAsync().ConfigureAwait(false);
        return Problem is null
            && (
                Nodes.FirstOrDefault(known => known.Id == node) is not { } fresh
                || LeasePolicy.IsDead(fresh, membership.View)
            );
    }

    /// <summary>Stops or resumes advertising that this node accepts named programs.</summary>
    public void SetDraining(bool isDraining)
    {
        _isDraining = isDraining;
        CheckLease();
    }

    /// <summary>
    /// Gives up the lease until <see cref="Resume"/>. Programs that the node still owns are recovered elsewhere, or
    /// lost.
    /// </summary>
    public async Task SuspendAsync()
    {
        _isSuspended = true;
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            bool isRegistered = _status != LeaseStatus.None;
            ReturnLease();
            if (!isRegistered)
                return;
            while (
                await store!
                    .ReleaseNodeAsync(membership.View.Self.Profile.Id, clock.Now, ReleasePage)
                    .ConfigureAwait(false) > 0
            )
                continue;
        }
        catch (StoreUnavailableException)
        {
            // The lease expires by itself.
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Closes the store when the node stops. Refreshes that are still in flight then fail, which is not reported.
    /// </summary>
    public ValueTask CloseAsync()
    {
        _isClosed = true;
        return store?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    public void Resume()
    {
        (_isSuspended, _isDemanded) = (false, false);
        SetDraining(false);
        _ = RefreshAsync();
    }

    /// <summary>Whether the node runs on its own: it is not a member, and is not about to become one.</summary>
    public bool IsStandalone => !awaitsCluster && !_isSuspended && !membership.View.IsMember;

    private NodeRecord Self => NodeRecord.Of(membership.View.Self);

    private TimeSpan Now => Stopwatch.GetElapsedTime(_startedAt);

    private bool WantsLease() =>
        !_isSuspended
        && (
            _status != LeaseStatus.None
            || (IsStandalone ? _isDemanded : membership.View is { IsUp: true, IsComplete: true, AliasHolder: null })
        );

    private async Task OpenAsync(IProgramStore opened)
    {
        string id = await opened.OpenAsync().ConfigureAwait(false);
        bool hasDeployments = await opened.HasDeploymentsAsync().ConfigureAwait(false);
        membership.UpdateProfile(profile => profile with { StoreId = id, StoreHasDeployments = hasDeployments });
        _isOpen = true;
    }

    /// <summary>
    /// Continues from a store that has gone back in time, once no activation remembers its lost history.
    /// </summary>
    private async Task AcceptRewindAsync(IProgramStore rewound)
    {
        CheckLease();
        await _dropping.ConfigureAwait(false);
        await rewound.AcceptRewindAsync().ConfigureAwait(false);
        logger.StoreWentBack(rewound.Description);
        Sql.StoreMetrics.Rewinds.Add(1);
    }

    private async Task NoteDeploymentsAsync(IProgramStore opened)
    {
        if (
            membership.View is { IsMember: true, Self.Profile.StoreHasDeployments: false }
            && await opened.HasDeploymentsAsync().ConfigureAwait(false)
        )
            membership.UpdateProfile(profile => profile with { StoreHasDeployments = true });
    }

    /// <remarks>
    /// A store that lost to one with deployments does not win merely because the other's nodes are gone: this node
    /// would then report the cluster's programs as missing. It needs a node that never saw the other store, or a better
    /// claim when those nodes return.
    /// </remarks>
    private string? FindMismatch()
    {
        ClusterView view = membership.View;
        (string? own, NodeProfile[] nodes) = (view.Self.Profile.StoreId, [.. view.Nodes.Select(node => node.Profile)]);
        foreach (
            NodeProfile other in nodes.Where(node =>
                node.StoreId is not null && node.StoreId != own && _reportedMismatches.Add(node.Id)
            )
        )
            logger.StoreMismatch(other.Alias);
        NodeProfile[] winners = StoreElection.Elect(nodes);
        if (winners is [var winner, ..] && winner.StoreId != own)
        {
            if (StoreElection.HasDeployments(winners))
                _lostTo = winner.StoreId;
            _mismatch =
                $"This node's store ({store!.Description}) is not the store of node {winner.Alias}, so its "
                + $"programs are unavailable. "
                + "Calls are forwarded to the other nodes. "
                + "Set the same iridium.store.location on all nodes, and restart those that had another.";
        }
        else if (
            _lostTo is null
            || nodes.Any(node => node.StoreId == _lostTo)
            || winners.Any(node => !node.IsStoreRejected)
        )
        {
            (_mismatch, _lostTo) = (null, null);
        }
        membership.UpdateProfile(profile => profile with { IsStoreRejected = _mismatch is not null });
        return _mismatch;
    }

    /// <returns>Why the lease was denied; otherwise null.</returns>
    private async Task<string?> RenewAsync(IProgramStore renewed)
    {
        TimeSpan began = Now;
        LeaseRenewal renewal = await (
            _status is LeaseStatus.Held or LeaseStatus.Expired
                ? renewed.ExtendLeaseAsync(Self.Id, LeasePolicy.MaxExtensionAge)
                : renewed.ReadLeasesAsync()
        ).ConfigureAwait(false);
        clock.Synchronize(renewal.Now, Now - began);
        Observe(renewal);
        NodeRecord? rival = null;
        if (!renewal.IsGranted)
        {
            await _dropping.ConfigureAwait(false);
            began = Now;
            (renewal, rival) = await AcquireAsync(renewed).ConfigureAwait(false);
            Observe(renewal);
        }
        if (rival is not null)
            return Deny(rival);
        _deniedSince = 0;
        if (!renewal.IsGranted)
            return NotRenewed;
        UpdateLease(lease => lease.Grant(began));
        await RevokeLapsedAsync(renewed).ConfigureAwait(false);
        return null;
    }

    /// <summary>
    /// Takes a lease that is new, forfeited, or too old to be extended without a look at the other nodes.
    /// </summary>
    private async Task<(LeaseRenewal Renewal, NodeRecord? Rival)> AcquireAsync(IProgramStore acquired)
    {
        ClusterView view = membership.View;
        NodeRecord? rival = null;
        Task<LeaseRenewal> renewal =
            !LeasePolicy.IsHeldByOwnCluster(Nodes, view) ? acquired.RenewLeaseAsync(Self, IsFree)
            : _status is LeaseStatus.Held or LeaseStatus.Expired ? acquired.ExtendLeaseAsync(Self.Id, TimeSpan.MaxValue)
            : acquired.RenewLeaseAsync(Self, isAllowed: null);
        return (await renewal.ConfigureAwait(false), rival);

        bool IsFree(IReadOnlyList<NodeRecord> nodes)
        {
            lock (_leaseLock)
                rival = LeasePolicy.FindRival(_lease.DiscountOutage(nodes, Now), view);
            return rival is null;
        }
    }

    private string Deny(NodeRecord rival)
    {
        if (_deniedSince == 0)
            _deniedSince = Stopwatch.GetTimestamp();
        UpdateLease(lease => lease.Release());
        return $"The store ({store!.Description}) is in use by another cluster, that of node {rival.Alias} at "
            + $"{rival.Address}. Join it, or set another iridium.store.location.";
    }

    private async Task RevokeLapsedAsync(IProgramStore renewed)
    {
        IReadOnlyList<NodeRecord> lapsed;
        lock (_leaseLock)
            lapsed = _lease.FindLapsed(Nodes, membership.View);
        foreach (NodeRecord node in lapsed)
        {
            // A renewal that is stuck in the store has locked its node's row, which is not an outage for this node.
            Task<bool> revocation = renewed.RevokeLeaseAsync(node);
            await ((Task)revocation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (revocation is not { IsCompletedSuccessfully: true, Result: true })
                continue;
            logger.LeaseRevoked(node.Alias);
            UpdateLease(_ => Nodes = [.. Nodes.Select(one => one.Id == node.Id ? one with { IsRevoked = true } : one)]);
        }
    }

    private void Observe(LeaseRenewal renewal)
    {
        Revision = renewal.Revision;
        UpdateLease(lease =>
        {
            lease.Observe(renewal.Nodes, Now);
            Nodes = lease.DiscountOutage(renewal.Nodes, Now);
        });
    }

    private void ReturnLease() =>
        UpdateLease(lease =>
        {
            lease.Release();
            lease.StopObserving();
        });

    /// <summary>Gives the lease's state machine an input and the current time, and performs the effects.</summary>
    private void UpdateLease(Action<LeaseState> input)
    {
        lock (_leaseLock)
        {
            input(_lease);
            if (store is { HasGoneBack: true } && _lease.Status != LeaseStatus.None)
                _lease.Forfeit(Forfeiture.All, Now);
            _lease.Advance(membership.View, Now);
            LeaseStatus before = _status;
            _status = _lease.Status;
            // The node stops activating programs before it drops those that it has.
            Advertise();
            if (_lease.TakeForfeiture() is var forfeited and not Forfeiture.None)
            {
                logger.LeaseForfeited();
                _dropping = DropActivations(forfeited);
            }
            if (_status != before)
                system.EventStream.Publish(new LeaseChanged(_status));
        }
    }

    private void Advertise()
    {
        ImmutableArray<long> revoked = [.. Nodes.Where(node => node.IsRevoked).Select(node => node.Id)];
        membership.UpdateProfile(profile =>
            profile with
            {
                AcceptsNamedPrograms = HasLease && !_isDraining,
                RevokedNodes = revoked.SequenceEqual(profile.RevokedNodes) ? profile.RevokedNodes : revoked,
            }
        );
    }

    private static bool IsOutage(Exception? cause) =>
        cause is DbException { IsTransient: true } or TimeoutException or OperationCanceledException or SocketException;

    /// <param name="isOutage">
    /// Whether the store does not answer. Each attempt can then fail in other words, and only the first is reported.
    /// </param>
    private void SetProblem(string? problem, bool isOutage = false)
    {
        _problem = problem;
        // The lease of a cluster that was killed takes a few seconds to expire, which is not worth a warning.
        string? reported = _deniedSince != 0 && !IsProblemLasting ? null : problem;
        if (reported == _reported || (isOutage && _hasReportedOutage) || _isClosed)
            return;
        _reported = reported;
        _hasReportedOutage = isOutage && reported is not null;
        membership.SetStoreProblem(reported);
        if (reported is not null)
            logger.StoreProblem(reported);
    }
}
