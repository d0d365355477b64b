using System.Collections.Immutable;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

/// <summary>How a node comes to be in a cluster.</summary>
internal enum Formation
{
    /// <summary>It has no clustering, and so wants the lease from the start.</summary>
    Never,

    /// <summary>It runs named programs on its own until it is told to form or join a cluster.</summary>
    OnRequest,

    /// <summary>It joins by itself, for example through seed nodes, and does not use the store until then.</summary>
    Automatic,

    /// <summary>It joins the holders of the store's leases, or founds the cluster if there are none.</summary>
    ThroughStore,
}

/// <summary>What a <see cref="LeaseMachine"/> needs to know about its node.</summary>
/// <param name="Store">The description of its store.</param>
/// <param name="IsDowningProvider">Whether the store decides removals for its cluster.</param>
internal sealed record LeaseOptions(
    string Store,
    Formation Formation,
    bool IsDowningProvider,
    MembershipOptions Timing,
    ILogger Logger
);

/// <summary>
/// Opens a node's store, and keeps its lease. The renewal is the node's only heartbeat in the store. It has no I/O,
/// clock or threads: its methods are its inputs, and its <see cref="ILeaseHost"/> performs its effects.
/// </summary>
/// <remarks>
/// It works in rounds, and has at most one operation of a round in flight. A refresh skips the steps that it does not
/// need:
/// <code>
/// open -> accept a rewind -> renew -> acquire
/// </code>
/// The node accepts a rewind, or acquires a new lease, only after all activations of the lost lease have ended. Nothing
/// that remembers the earlier state can therefore commit, or answer a query, under the new one.
/// <para>
/// A node that is no member, and is denied a lease by a running node, is a standby. It keeps asking, and so takes over
/// when no node has a lease.
/// </para>
/// </remarks>
internal sealed class LeaseMachine(LeaseOptions settings, ILeaseHost host)
{
    private const string NotRenewed = "The node has not been able to renew its lease on the store.";

    private const string NotRead = "The standby has not been able to reach the store.";

    /// <summary>The rounds that have been requested and not begun, each with those who wait for it.</summary>
    private readonly OrderedDictionary<LeaseRound, List<object>> _requested = [];

    /// <summary>The members that have been logged for having another store.</summary>
    private readonly HashSet<long> _mismatched = [];

    private readonly TimeSpan _startedAt = host.Now;
    private List<object> _waiters = [];
    private Step _step;
    private LeaseStatus _lease;
    private NodeReading _table = new([], default, Revisions.None);
    private TimeSpan _roundBegan;
    private TimeSpan _writeBegan;
    private TimeSpan _expiresAt;

    /// <summary>When the table was last read; null if an attempt has failed since.</summary>
    private TimeSpan? _readAt;

    /// <summary>A lease holder outside this node's cluster, as it was when this node was first denied.</summary>
    private (NodeRecord Node, TimeSpan Since)? _rival;

    private string? _problem;
    private string? _writeProblem;
    private string? _reported;
    private int _dropsInFlight;
    private bool _hasReportedOutage;
    private bool _isDemanded = settings.Formation == Formation.Never;
    private bool _isStandby;
    private bool _isSuspended;
    private bool _isDraining;
    private bool _isStopping;
    private bool _isProbeDue;
    private bool _isProbing;

    /// <summary>What the current round waits for.</summary>
    private enum Step
    {
        None,
        Opening,
        DroppingBeforeRewind,
        Rewinding,
        Renewing,
        DroppingBeforeAcquisition,
        Acquiring,
        Peeking,
        Returning,
    }

    private NodeProfile Self => host.View.Self.Profile;

    private NodeRecord? OwnRow => _table.Nodes.FirstOrDefault(node => node.Id == Self.Id);

    private bool IsUsable => Self.StoreId is not null && Mismatch is null;

    private bool IsStandalone => settings.Formation <= Formation.OnRequest && !_isSuspended && !host.View.IsMember;

    /// <summary>Why the node must not use its store; null if it may be the cluster's.</summary>
    private string? Mismatch =>
        Self is { StoreId: not null, ClusterStoreId: not null, HasClusterStore: false }
            ? $"This node's store ({settings.Store}) is not the one with which its cluster was founded, so it has no "
                + "named programs. Set the same iridium.store.location on all nodes, and restart those that had "
                + "another."
            : null;

    /// <summary>The lease of a cluster that was killed takes a few seconds to lapse, which needs no operator.</summary>
    private bool IsRivalAlive =>
        _rival is var (rival, _) && _table.Nodes.Any(node => node.Id == rival.Id && node.RenewedAt != rival.RenewedAt);

    private bool IsRivalLasting => IsRivalAlive && host.Now - _rival!.Value.Since > settings.Timing.LeaseDuration;

    /// <remarks>A standby that joins the rival's cluster learns that before its next attempt to get a lease.</remarks>
    private bool HasRivalCluster =>
        _rival is var (rival, _) && host.View.IsMember && host.View.Find(rival.Member) is null;

    private bool WantsLease
    {
        get
        {
            bool isReady =
                host.View.IsMember ? host.View is { AliasHolder: null, Self.Profile.HasClusterStore: true }
                : IsStandalone ? _isDemanded
                : settings.Formation == Formation.ThroughStore;
            return !_isSuspended && (isReady || _lease != LeaseStatus.None);
        }
    }

    public static StoreStatus InitialStatus(LeaseOptions settings) =>
        new()
        {
            IsDemanded = settings.Formation == Formation.Never,
            IsStandalone = settings.Formation <= Formation.OnRequest,
        };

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
    /// <param name="isStopping">Whether the node shuts down, which its row then says.</param>
    public void Drain(bool isStopping)
    {
        _isDraining = true;
        _isStopping |= isStopping;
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

    public void OnOpened(string storeId)
    {
        Expect(Step.Opening);
        host.Advertise(profile => profile with { HasStore = true, StoreId = storeId });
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
        Renew();
    }

    public void OnTableRead(NodeReading table)
    {
        Invariant.Require(_step is Step.Renewing or Step.Acquiring or Step.Peeking, "The table is read on request.");
        if (_step == Step.Renewing)
            host.SynchronizeClock(table.Now, host.Now - _writeBegan);
        _table = table;
        // A longer time between two replies counts as an outage, even if nothing has failed.
        bool wasReachable = host.Now - _readAt <= settings.Timing.LeaseDuration / 2;
        host.Observe(table.Nodes, wasReachable ? host.Now - _readAt!.Value : TimeSpan.Zero);
        _readAt = host.Now;
        bool holdsLease = OwnRow is { HasLease: true, IsRemoved: false };
        if (!holdsLease)
            LoseLease();
        // The others wait for the lease of a removed node, which answers queries until it reads of its removal.
        if (!_isSuspended && MembershipPolicy.IsRemoved(table.Nodes, host.View))
            Request(LeaseRound.Return);
        Advance();
        if (_step == Step.Peeking)
            EndRound();
        else if (holdsLease && (_step == Step.Acquiring || _lease is LeaseStatus.Held or LeaseStatus.Expired))
            OnGranted();
        else if (_step == Step.Renewing && MayAcquire(table.Nodes, host.View))
            AwaitDrops(Step.DroppingBeforeAcquisition);
        else
            OnDenied();
    }

    public void OnReturned()
    {
        Expect(Step.Returning);
        EndRound();
    }

    /// <param name="isOutage">
    /// Whether the store does not answer. Each attempt can then fail in other words, and only the first is reported.
    /// </param>
    public void OnFailed(string problem, bool isOutage)
    {
        _readAt = null;
        // A founder that cannot open its store must not keep the other members from choosing the cluster's.
        if (_step == Step.Opening && host.Now - _startedAt > settings.Timing.LeaseDuration)
            host.Advertise(profile => profile with { HasStore = false });
        // A lease that could not be returned lapses by itself.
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
        _roundBegan = host.Now;
        if (round == LeaseRound.Return)
        {
            Return();
        }
        else if (round == LeaseRound.Peek)
        {
            _step = Step.Peeking;
            host.ReadTable();
        }
        else if (Self.StoreId is null)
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
            Renew();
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

    /// <remarks>
    /// A member without a lease keeps writing its row. Its port may be refusing others only because of a firewall, and
    /// it would otherwise be taken for a process that has ended.
    /// </remarks>
    private void Renew()
    {
        if (Mismatch is not null)
            _lease = LeaseStatus.None;
        if (Mismatch is not null || !WantsLease)
        {
            EndRefresh(Mismatch);
            return;
        }
        _step = Step.Renewing;
        _writeBegan = host.Now;
        bool registers = OwnRow is null;
        if (registers || OwnRow is { HasLease: true } or { IsStopping: false })
            host.Renew(DescribeSelf(), registers);
        else
            host.ReadTable();
    }

    /// <remarks>
    /// An attempt that has timed out can still commit. It requires the row as it was read, so that it cannot undo a
    /// later revocation, which this node would then never notice.
    /// </remarks>
    private void Acquire()
    {
        _step = Step.Acquiring;
        _writeBegan = host.Now;
        ClusterView view = host.View;
        DateTimeOffset? renewedAt = OwnRow?.RenewedAt;
        host.Acquire(DescribeSelf(), table =>
            table.FirstOrDefault(node => node.Id == view.Self.Profile.Id)?.RenewedAt == renewedAt
            && MayAcquire(table, view)
        );
    }

    private static bool MayAcquire(IReadOnlyList<NodeRecord> table, ClusterView view) =>
        MembershipPolicy.FindBlocker(table, view) is null && !MembershipPolicy.IsRemoved(table, view);

    private NodeRecord DescribeSelf()
    {
        ClusterView view = host.View;
        return new NodeRecord(Self.Id, Self.Alias, view.SelfMember)
        {
            IsStopping = _isStopping || view.Self.IsLeaving,
            Unreachable = [.. _table.Nodes.Where(node => node.HasLease && !view.Reaches(node)).Select(node => node.Id)],
            Problem = host.JoinProblem,
            HostFunctions = Self.HostFunctions,
        };
    }

    /// <remarks>The lease counts from the beginning of its write, because the reply may be late.</remarks>
    private void OnGranted()
    {
        _rival = null;
        _lease = LeaseStatus.Held;
        _expiresAt = _writeBegan + settings.Timing.LeaseDuration;
        EndRefresh(problem: null);
    }

    private void OnDenied()
    {
        ClusterView view = host.View;
        NodeRecord? blocker = MembershipPolicy.FindBlocker(_table.Nodes, view);
        bool isRival = blocker is not null && view.Find(blocker.Member) is null;
        if (!isRival || _rival?.Node.Id != blocker!.Id)
            _rival = isRival ? (blocker!, host.Now) : null;
        if (isRival)
        {
            Coverage.Reach(RareBranch.LeaseDenied);
            _lease = LeaseStatus.None;
        }
        // Joining usually fails a few times while the nodes of a cluster start together.
        bool cannotJoin = settings.Formation == Formation.ThroughStore ? IsRivalLasting : IsRivalAlive;
        if (cannotJoin && !view.IsMember && !_isStandby)
        {
            Coverage.Reach(RareBranch.BecameStandby);
            settings.Logger.BecameStandby(blocker!.Alias);
            _isStandby = true;
        }
        EndRefresh(
            HasRivalCluster
                    ? $"The store ({settings.Store}) is in use by another cluster, that of node {blocker!.Alias} at "
                        + $"{blocker.Member.Address}. Join it, or set another iridium.store.location."
                : _lease == LeaseStatus.None ? null
                : blocker is null ? NotRenewed
                : $"The node has lost its lease, and gets no new one while it cannot reach node {blocker.Alias}.",
            isDenied: true
        );
    }

    /// <summary>
    /// Other nodes take the programs, so their activations must end before the node takes a new lease.
    /// </summary>
    private void LoseLease()
    {
        if (_lease is LeaseStatus.None or LeaseStatus.Lost)
            return;
        Coverage.Reach(RareBranch.LeaseLost);
        settings.Logger.LeaseLost();
        _lease = LeaseStatus.Lost;
        // The node stops activating programs before it drops those that it has.
        Publish();
        _dropsInFlight++;
        host.Drop();
    }

    private void Return()
    {
        bool isRegistered = _lease != LeaseStatus.None || OwnRow is { IsStopping: false };
        _lease = LeaseStatus.None;
        _isStandby = false;
        _step = Step.Returning;
        Advance();
        if (isRegistered)
            host.Return();
        else
            EndRound();
    }

    private void EndRefresh(string? problem, bool isOutage = false, bool isDenied = false)
    {
        _problem = problem;
        string? worthReporting = HasRivalCluster && !IsRivalLasting ? null : problem;
        if (worthReporting != _reported && !(isOutage && _hasReportedOutage))
        {
            _reported = worthReporting;
            _hasReportedOutage = isOutage && worthReporting is not null;
            host.Report(worthReporting);
        }
        // Renewals keep their rate when commits are slow. A node that waits for something asks twice as often.
        TimeSpan interval = settings.Timing.RenewInterval;
        TimeSpan remaining = TimeSpan.FromTicks(Math.Max((_roundBegan + interval - host.Now).Ticks, 1));
        host.ScheduleRefresh(problem is null && !isDenied ? remaining : interval / 2);
        EndRound();
    }

    private void EndRound(bool hasSucceeded = true)
    {
        _step = Step.None;
        Advance();
        foreach (object waiter in _waiters)
            host.Complete(waiter, hasSucceeded);
        _waiters = [];
        BeginRound();
    }

    /// <summary>Applies what has changed without an input: the time, the view and the store's history.</summary>
    private void Advance()
    {
        if (host.HasGoneBack)
            LoseLease();
        if (_lease == LeaseStatus.Held && host.Now > _expiresAt)
        {
            Coverage.Reach(RareBranch.LeaseExpired);
            _lease = LeaseStatus.Expired;
        }
        bool awaitsCluster = settings.Formation == Formation.ThroughStore && !host.View.IsMember;
        if (_isStandby && _lease == LeaseStatus.Held && !awaitsCluster)
        {
            settings.Logger.LeftStandby();
            _isStandby = false;
        }
        string? clusterStore = ClusterStoreRule.Find(host.View);
        host.Advertise(profile => profile with { ClusterStoreId = clusterStore });
        foreach (NodeProfile other in host.View.Nodes.Select(peer => peer.Profile))
        {
            bool hasOtherStore = other.StoreId is not null && Self.StoreId is not null && other.StoreId != Self.StoreId;
            if (hasOtherStore && _mismatched.Add(other.Id))
                settings.Logger.StoreMismatch(other.Alias);
        }
        Publish();
    }

    private void Publish()
    {
        bool isHeld = _lease == LeaseStatus.Held;
        bool isCutOff = _lease is LeaseStatus.Expired or LeaseStatus.Lost;
        // A standby has no lease that could expire while its connection hangs.
        bool isCurrent = host.Now - _readAt <= settings.Timing.LeaseDuration;
        string? silence =
            isCutOff ? NotRenewed
            : _isStandby && !isCurrent ? NotRead
            : null;
        var status = new StoreStatus
        {
            IsUsable = IsUsable,
            Lease = _lease,
            ExpiresAt = _expiresAt,
            IsDemanded = _isDemanded,
            IsStandalone = IsStandalone,
            Problem = Mismatch ?? _problem ?? silence,
            IsProblemLasting = Mismatch is not null || (_problem is not null && HasRivalCluster && IsRivalLasting),
            IsStandby = _isStandby && !_isDraining,
            WriteProblem = _writeProblem,
            Nodes = _table.Nodes,
            Revisions = _table.Revisions,
        };
        IEnumerable<NodeRecord> holders = _table.Nodes.Where(node => node.HasLease && (isHeld || node.Id != Self.Id));
        ImmutableArray<Peer> relayed = IsUsable
            ? StandbyPolicy.FindRelayed(_table.Nodes, isCurrent, host.View, settings.Timing)
            : [];
        host.Publish(status, IsUsable ? [.. holders.Select(node => node.Id)] : [], relayed);
        host.Advertise(profile => profile with { AcceptsNamedPrograms = isHeld && !_isDraining });
    }
}
