using System.Collections.Immutable;
using Iridium.Actors.Cluster;
using Iridium.Actors.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>What a <see cref="LeaseMachine"/> needs to know about its node.</summary>
/// <param name="Store">The description of its store.</param>
/// <param name="AwaitsCluster">Whether it joins a cluster by itself, and so must not use the store on its own.</param>
/// <param name="IsAlwaysAlone">Whether it can never join a cluster, and so wants the lease from the start.</param>
internal sealed record LeaseOptions(long NodeId, string Store, bool AwaitsCluster, bool IsAlwaysAlone, ILogger Logger);

/// <summary>
/// Opens a node's store, keeps its lease, and revokes the leases that other members have let lapse. It has no I/O,
/// clock or threads: its methods are its inputs, and its <see cref="ILeaseHost"/> performs its effects.
/// </summary>
/// <remarks>
/// It works in rounds, and has at most one operation of a round in flight. A refresh skips the steps that it does not
/// need:
/// <code>
/// open -> accept a rewind -> look for deployments -> renew -> acquire -> revoke the lapsed
/// </code>
/// The node accepts a rewind, or acquires a new lease, only after all activations that it has forfeited have ended.
/// Nothing that remembers the earlier state can therefore commit under the new one.
/// </remarks>
internal sealed class LeaseMachine(LeaseOptions settings, ILeaseHost host)
{
    private const string NotRenewed = "The node has not been able to renew its lease on the store.";

    private readonly LeaseState _lease = new(settings.NodeId);
    private readonly StoreMismatch _mismatch = new(settings.Store, settings.Logger);

    /// <summary>The rounds that have been requested and not begun, each with those who wait for it.</summary>
    private readonly OrderedDictionary<LeaseRound, List<object>> _requested = [];

    private readonly Queue<NodeRecord> _lapsed = [];
    private List<object> _waiters = [];
    private Step _step;
    private StoreStatus _published = InitialStatus(settings);
    private IReadOnlyList<NodeRecord> _nodes = [];
    private RivalCheck? _rivalCheck;
    private TimeSpan _renewalBegan;
    private TimeSpan? _deniedSince;
    private string? _problem;
    private string? _writeProblem;
    private string? _reported;
    private long _revision;
    private int _dropsInFlight;
    private bool _hasReportedOutage;
    private bool _isOpen;
    private bool _isDemanded = settings.IsAlwaysAlone;
    private bool _isSuspended;
    private bool _isDraining;
    private bool _isProbeDue;
    private bool _isProbing;

    /// <summary>What the current round waits for.</summary>
    private enum Step
    {
        None,
        Opening,
        DroppingBeforeRewind,
        Rewinding,
        FindingDeployments,
        Renewing,
        DroppingBeforeAcquisition,
        Acquiring,
        Revoking,
        Peeking,
        Returning,
    }

    private bool IsRegistered => _lease.Status is LeaseStatus.Held or LeaseStatus.Expired;

    private bool IsUsable => _isOpen && _mismatch.Problem is null;

    private bool IsStandalone => !settings.AwaitsCluster && !_isSuspended && !host.View.IsMember;

    /// <summary>
    /// The lease of a cluster that was killed takes a few seconds to expire, which needs no operator.
    /// </summary>
    private bool IsProblemLasting =>
        _mismatch.Problem is not null || host.Now - _deniedSince > LeasePolicy.Duration + LeasePolicy.RenewInterval;

    private bool WantsLease
    {
        get
        {
            bool isReady = IsStandalone
                ? _isDemanded
                : host.View is { IsUp: true, IsComplete: true, AliasHolder: null };
            return !_isSuspended && (isReady || _lease.Status != LeaseStatus.None);
        }
    }

    public static StoreStatus InitialStatus(LeaseOptions settings) =>
        new() { IsDemanded = settings.IsAlwaysAlone, IsStandalone = !settings.AwaitsCluster };

    /// <summary>Asks for a round. One that is in flight does not count, because it may have read older data.</summary>
    /// <param name="waiter">Null if nobody waits for the round.</param>
    public void Request(LeaseRound round, object? waiter = null)
    {
        _isSuspended |= round == LeaseRound.Return;
        _requested.TryAdd(round, []);
        if (waiter is not null)
            _requested[round].Add(waiter);
        Advance();
        BeginRound();
    }

    /// <summary>Has a node without a cluster take the lease, which it does only when it has a program to run.</summary>
    public void Demand(object waiter)
    {
        _isDemanded = true;
        Request(LeaseRound.Refresh, waiter);
    }

    /// <summary>Lets the node take the lease again after <see cref="LeaseRound.Return"/>.</summary>
    public void Resume()
    {
        _isSuspended = false;
        _isDemanded = false;
        _isDraining = false;
        Request(LeaseRound.Refresh);
    }

    /// <summary>Stops advertising that the node accepts named programs.</summary>
    public void Drain()
    {
        _isDraining = true;
        Advance();
    }

    /// <summary>Lets the lease expire without waiting for a renewal, which may hang. Call it regularly.</summary>
    public void OnTick()
    {
        Advance();
        if (!_isProbeDue || _isProbing || !IsUsable)
            return;
        _isProbeDue = false;
        _isProbing = true;
        host.Probe();
    }

    /// <summary>
    /// Has the next tick find out whether the store takes commits. The commits themselves cannot tell: one can fail
    /// because of its own data, and a node that is not ready gets no calls that would show a recovery. Nor can a
    /// renewal of the lease, which succeeds on a full disk.
    /// </summary>
    public void OnCommitFailed() => _isProbeDue = true;

    /// <param name="failure">Null if the write has succeeded.</param>
    public void OnProbed(string? failure)
    {
        _isProbing = false;
        _isProbeDue |= failure is not null;
        _writeProblem = failure is null ? null : $"Commits fail. {failure}";
        if (failure is not null)
            Coverage.Reach(RareBranch.WriteProbeFailed);
        Advance();
    }

    public void OnOpened(string storeId, bool hasDeployments)
    {
        Expect(Step.Opening);
        host.Advertise(profile => profile with { StoreId = storeId, StoreHasDeployments = hasDeployments });
        _isOpen = true;
        // The store must not be used before the election has shown that it is the cluster's.
        _mismatch.Update(host.View);
        Advance();
        CheckHistory();
    }

    public void OnDropped()
    {
        Invariant.Require(_dropsInFlight > 0, "Activations are dropped only on request.");
        _dropsInFlight--;
        ContinueAfterDrops();
    }

    public void OnRewound()
    {
        Expect(Step.Rewinding);
        Coverage.Reach(RareBranch.RewindAccepted);
        CheckDeployments();
    }

    public void OnDeploymentsFound(bool hasDeployments)
    {
        Expect(Step.FindingDeployments);
        if (hasDeployments)
            host.Advertise(profile => profile with { StoreHasDeployments = true });
        Renew();
    }

    public void OnLeases(LeaseRenewal renewal)
    {
        Invariant.Require(_step is Step.Renewing or Step.Acquiring or Step.Peeking, "Leases are read on request.");
        if (_step == Step.Renewing)
            host.SynchronizeClock(renewal.Now, host.Now - _renewalBegan);
        NodeRecord? rival = renewal.IsGranted ? null : _rivalCheck?.FindRival(renewal.Nodes, host.Now);
        _revision = renewal.Revision;
        _lease.Observe(renewal.Nodes, host.Now);
        _nodes = _lease.Discount.Apply(renewal.Nodes, host.Now);
        Advance();
        if (_step == Step.Peeking)
            EndRound();
        else if (renewal.IsGranted)
            OnGranted();
        else if (_step == Step.Renewing)
            AwaitDrops(Step.DroppingBeforeAcquisition);
        else
            OnDenied(rival);
    }

    /// <param name="isRevoked">False if the node has renewed its lease meanwhile, or the store has failed.</param>
    public void OnRevoked(bool isRevoked)
    {
        Expect(Step.Revoking);
        NodeRecord node = _lapsed.Dequeue();
        if (isRevoked)
        {
            Coverage.Reach(RareBranch.LeaseRevoked);
            settings.Logger.LeaseRevoked(node.Alias);
            _nodes = [.. _nodes.Select(one => one.Id == node.Id ? one with { IsRevoked = true } : one)];
            Advance();
        }
        RevokeNext();
    }

    public void OnReleased(int programs)
    {
        Expect(Step.Returning);
        if (programs > 0)
            host.ReleasePrograms();
        else
            EndRound();
    }

    /// <param name="isOutage">
    /// Whether the store does not answer. Each attempt can then fail in other words, and only the first is reported.
    /// </param>
    public void OnFailed(string problem, bool isOutage)
    {
        // A lease that could not be returned expires by itself.
        if (_step != Step.Returning)
            _lease.NoteFailure();
        if (_step is Step.Peeking or Step.Returning)
            EndRound(hasSucceeded: false);
        else
            EndRefresh(problem, isOutage);
    }

    private void Expect(Step step) => Invariant.Require(_step == step, "One operation of a round is in flight.");

    private void BeginRound()
    {
        if (_step != Step.None || _requested.Count == 0)
            return;
        LeaseRound round = _requested.GetAt(0).Key;
        _waiters = _requested[round];
        _requested.Remove(round);
        if (round == LeaseRound.Return)
        {
            Return();
        }
        else if (round == LeaseRound.Peek)
        {
            _step = Step.Peeking;
            host.ReadLeases();
        }
        else if (!_isOpen)
        {
            _step = Step.Opening;
            host.Open();
        }
        else
        {
            CheckHistory();
        }
    }

    private void CheckHistory()
    {
        if (host.HasGoneBack)
            AwaitDrops(Step.DroppingBeforeRewind);
        else
            CheckDeployments();
    }

    private void AwaitDrops(Step step)
    {
        Advance();
        _step = step;
        ContinueAfterDrops();
    }

    private void ContinueAfterDrops()
    {
        if (_dropsInFlight > 0)
            return;
        if (_step == Step.DroppingBeforeAcquisition)
        {
            Acquire();
        }
        else if (_step == Step.DroppingBeforeRewind)
        {
            _step = Step.Rewinding;
            host.AcceptRewind();
        }
    }

    private void CheckDeployments()
    {
        if (host.View is not { IsMember: true, Self.Profile.StoreHasDeployments: false })
        {
            Renew();
            return;
        }
        _step = Step.FindingDeployments;
        host.FindDeployments();
    }

    private void Renew()
    {
        _mismatch.Update(host.View);
        host.Advertise(profile => profile with { IsStoreRejected = _mismatch.Problem is not null });
        if (_mismatch.Problem is not null)
            GiveUpLease();
        if (_mismatch.Problem is not null || !WantsLease)
        {
            EndRefresh(_mismatch.Problem);
            return;
        }
        _step = Step.Renewing;
        _renewalBegan = host.Now;
        if (IsRegistered)
            host.Extend(LeasePolicy.MaxExtensionAge);
        else
            host.ReadLeases();
    }

    /// <summary>
    /// Takes a lease that is new, forfeited, or too old to be extended without a look at the other nodes.
    /// </summary>
    private void Acquire()
    {
        _step = Step.Acquiring;
        _renewalBegan = host.Now;
        if (!LeasePolicy.IsHeldByOwnCluster(_nodes, host.View))
            _rivalCheck = new RivalCheck(_lease.Discount, host.View);
        if (_rivalCheck is null && IsRegistered)
            host.Extend(TimeSpan.MaxValue);
        else
            host.Register(_rivalCheck);
    }

    private void OnGranted()
    {
        _deniedSince = null;
        _lease.Grant(_renewalBegan);
        Advance();
        foreach (NodeRecord node in _lease.FindLapsed(_nodes, host.View))
            _lapsed.Enqueue(node);
        RevokeNext();
    }

    private void OnDenied(NodeRecord? rival)
    {
        if (rival is null)
        {
            _deniedSince = null;
            EndRefresh(NotRenewed);
            return;
        }
        Coverage.Reach(RareBranch.LeaseDenied);
        _deniedSince ??= host.Now;
        _lease.Release();
        EndRefresh(
            $"The store ({settings.Store}) is in use by another cluster, that of node {rival.Alias} at "
                + $"{rival.Address}. Join it, or set another iridium.store.location."
        );
    }

    private void RevokeNext()
    {
        _step = Step.Revoking;
        if (_lapsed.TryPeek(out NodeRecord? node))
            host.Revoke(node);
        else
            EndRefresh(problem: null);
    }

    private void Return()
    {
        bool hadLease = _lease.Status != LeaseStatus.None;
        GiveUpLease();
        _step = Step.Returning;
        if (hadLease)
            host.ReleasePrograms();
        else
            EndRound();
    }

    private void GiveUpLease()
    {
        _lease.Release();
        _lease.StopObserving();
        Advance();
    }

    private void EndRefresh(string? problem, bool isOutage = false)
    {
        _problem = problem;
        string? worthReporting = _deniedSince is not null && !IsProblemLasting ? null : problem;
        if (worthReporting != _reported && !(isOutage && _hasReportedOutage))
        {
            _reported = worthReporting;
            _hasReportedOutage = isOutage && worthReporting is not null;
            host.Report(worthReporting);
        }
        Advance();
        host.ScheduleRefresh(_published.Problem is null ? LeasePolicy.RenewInterval : StoreSession.RetryInterval);
        EndRound();
    }

    private void EndRound(bool hasSucceeded = true)
    {
        _step = Step.None;
        _rivalCheck = null;
        Advance();
        foreach (object waiter in _waiters)
            host.Complete(waiter, hasSucceeded);
        _waiters = [];
        BeginRound();
    }

    /// <summary>Gives the lease the current time, and performs what follows from its changes.</summary>
    private void Advance()
    {
        if (host.HasGoneBack && _lease.Status != LeaseStatus.None)
            _lease.Forfeit(Forfeiture.All, host.Now);
        _lease.Advance(host.View, host.Now);
        if (_lease.Status == LeaseStatus.Expired && _published.HasLease)
            Coverage.Reach(RareBranch.LeaseExpired);
        // The node stops activating programs before it drops those that it has.
        Publish();
        Forfeiture forfeited = _lease.TakeForfeiture();
        if (forfeited == Forfeiture.None)
            return;
        Coverage.Reach(RareBranch.LeaseForfeited);
        settings.Logger.LeaseForfeited();
        _dropsInFlight++;
        host.Drop(forfeited);
    }

    private void Publish()
    {
        bool isCutOff = _lease.Status is LeaseStatus.Expired or LeaseStatus.Forfeited;
        _published = new StoreStatus
        {
            IsUsable = IsUsable,
            Lease = _lease.Status,
            IsDemanded = _isDemanded,
            IsStandalone = IsStandalone,
            Problem = _mismatch.Problem ?? _problem ?? (isCutOff ? NotRenewed : null),
            IsProblemLasting = IsProblemLasting,
            WriteProblem = _writeProblem,
            Nodes = _nodes,
            Revision = _revision,
        };
        host.Publish(_published);
        ImmutableArray<long> revoked = [.. _nodes.Where(node => node.IsRevoked).Select(node => node.Id)];
        host.Advertise(profile =>
            profile with
            {
                AcceptsNamedPrograms = _published.HasLease && !_isDraining,
                RevokedNodes = revoked.SequenceEqual(profile.RevokedNodes) ? profile.RevokedNodes : revoked,
            }
        );
    }
}
