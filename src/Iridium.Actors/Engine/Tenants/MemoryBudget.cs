using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// Keeps the programs of a node, and of each tenant on it, within a memory budget and a number. It passivates programs
/// to make room, and pauses or delays the others meanwhile. When nothing more can be freed, one program at a time may
/// exceed the budget, so that all make progress. It is thread-safe.
/// </summary>
/// <param name="milliseconds">A monotonic clock.</param>
internal sealed class MemoryBudget(long budgetBytes, int maxPrograms, Func<long> milliseconds)
{
    /// <summary>What an active program takes apart from its heap: its decoded state, actor and queues.</summary>
    public const long BaseBytes = 48 << 10;

    /// <summary>Programs up to this size keep running while large ones wait for room.</summary>
    private const long SmallBytes = 1 << 20;

    /// <summary>How long a busy program stays in memory before it must make room for others.</summary>
    private const long MinResidenceMilliseconds = 5000;

    /// <summary>How long to wait after a search that found too little to passivate.</summary>
    private const long SearchPauseMilliseconds = 20;

    /// <summary>A search frees one in this many bytes or places extra, so that the next is not due at once.</summary>
    private const int OvershootFraction = 50;

    /// <summary>Searching this many programs is too cheap to need a pause afterward.</summary>
    private const int CheapSearchPrograms = 100;

    private readonly Lock _lock = new();
    private readonly Account _node = new() { Limit = budgetBytes };
    private readonly HashSet<Reservation> _admitted = [];
    private readonly List<Reservation> _waiting = [];

    /// <summary>The images with which a program has been admitted since they were read from the store.</summary>
    private readonly ConditionalWeakTable<Blob, object?> _admittedImages = [];

    private long _smallBytes;
    private int _inMemoryPrograms;

    public enum Activity
    {
        /// <summary>It cannot be passivated: it is starting, unnamed, or in a host function.</summary>
        Pinned,
        Busy,
        Idle,
    }

    public enum Notice
    {
        /// <summary>The program was admitted, or may run again.</summary>
        Granted,
        Passivate,
    }

    /// <summary>What a tenant's account adds to the node's.</summary>
    internal readonly record struct Charge(long Used, long InMemory, long Leaving);

    /// <summary>What the node or one tenant has reserved.</summary>
    public sealed class Account
    {
        public long Limit { get; set; } = long.MaxValue;

        public long Used { get; internal set; }

        /// <summary>A tenant's images that are in use.</summary>
        public HeldImages Images { get; } = new();

        /// <summary>A tenant's admitted programs.</summary>
        internal int Programs { get; set; }

        /// <summary>Those of them that were admitted beyond the node's number because they had been called.</summary>
        internal int ExtraCallees { get; set; }

        internal long InMemory { get; set; }

        /// <summary>A tenant's programs that cannot be passivated.</summary>
        internal int InMemoryPrograms { get; set; }

        internal long Leaving { get; set; }

        internal int LeavingPrograms { get; set; }

        internal long SearchedAt { get; set; }

        internal Charge Charged { get; set; }

        /// <summary>The one program that may exceed the limit.</summary>
        internal Reservation? Overdrawn { get; set; }
    }

    /// <param name="notify">Must not block.</param>
    public sealed class Reservation(Account tenant, bool isDurable, Action<Notice> notify)
    {
        public long Bytes { get; internal set; }

        /// <summary>Whether it is for a plan's copy, which is not an activation.</summary>
        public bool IsCopy { get; init; }

        internal Account Tenant => tenant;

        /// <summary>The images that it holds.</summary>
        internal Blob[] Images { get; set; } = [];

        /// <summary>
        /// The size of those that it pays for. It is part of its bytes, or of those that it waits for.
        /// </summary>
        internal long ImageBytes { get; set; }

        internal bool IsDurable => isDurable;

        internal Action<Notice> Notify => notify;

        internal Activity Activity { get; set; }

        internal long UsedAt { get; set; }

        internal long AdmittedAt { get; set; }

        /// <summary>The bytes that it waits for, if it is not admitted yet.</summary>
        internal long Wanted { get; set; }

        internal bool IsWaiting { get; set; }

        internal bool IsLeaving { get; set; }

        /// <summary>Whether another program has called it while it waited for admission.</summary>
        internal bool IsCallee { get; set; }

        /// <summary>Whether it counts toward <see cref="Account.ExtraCallees"/>.</summary>
        internal bool IsExtraCallee { get; set; }
    }

    public long BudgetBytes => budgetBytes;

    public long UsedBytes => _node.Used;

    public int Programs => _admitted.Count;

    /// <summary>How many of the smallest programs the node has room for.</summary>
    public long Places => Math.Min(maxPrograms, budgetBytes / BaseBytes);

    private long Now => milliseconds();

    /// <summary>Returns whether programs that cannot be passivated leave no room for another.</summary>
    public bool IsExhausted(Account tenant) =>
        _inMemoryPrograms >= maxPrograms
        || _node.InMemory + BaseBytes > budgetBytes
        || tenant.InMemory + BaseBytes > tenant.Limit
        // A tenant's share of the places is its share of the memory, and at least a quarter.
        || tenant.InMemoryPrograms >= maxPrograms * Math.Max(0.25, (double)tenant.Limit / budgetBytes);

    /// <summary>Returns whether a program of a tenant waits with an image that has not had its turn yet.</summary>
    /// <remarks>
    /// If every image counted, programs that take turns would keep that of their callee from being read. They would
    /// then wait for that callee, and take turns, for ever.
    /// </remarks>
    public bool HasWaitingImage(Account tenant)
    {
        lock (_lock)
        {
            return _waiting.Exists(one =>
                one.Tenant == tenant
                && one is { Wanted: > 0, ImageBytes: > 0 }
                && one.Images.Any(image => !_admittedImages.TryGetValue(image, out _))
            );
        }
    }

    /// <summary>Records the images that a program holds, before its admission or after it.</summary>
    /// <param name="images">Their hashes must be distinct.</param>
    public void Hold(Reservation reservation, Blob[] images)
    {
        lock (_lock)
        {
            HeldImages held = reservation.Tenant.Images;
            foreach (Blob image in reservation.Images.ExceptBy(images.Select(one => one.Hash), one => one.Hash))
            {
                if (held.Remove(image, reservation, out Reservation? heir))
                    ChargeImage(reservation, -HeldImages.BytesOf(image));
                if (heir is not null)
                    ChargeImage(heir, HeldImages.BytesOf(image));
            }
            foreach (Blob image in images.ExceptBy(reservation.Images.Select(one => one.Hash), one => one.Hash))
            {
                if (held.Add(image, reservation))
                    ChargeImage(reservation, HeldImages.BytesOf(image));
            }
            reservation.Images = images;
        }
    }

    /// <returns>False if the program must wait for <see cref="Notice.Granted"/>.</returns>
    public bool TryAdmit(Reservation reservation, long bytes)
    {
        lock (_lock)
        {
            if (!reservation.IsDurable)
            {
                _inMemoryPrograms++;
                reservation.Tenant.InMemoryPrograms++;
            }
            reservation.Wanted = Math.Max(bytes, BaseBytes) + reservation.ImageBytes;
            return Grant(reservation) || Wait(reservation);
        }
    }

    /// <summary>
    /// Puts a program that waits for admission ahead of its tenant's others, because one has called it.
    /// </summary>
    /// <remarks>
    /// A call is answered only while both programs are in memory. In the order of arrival, the caller would have left
    /// each time before its callee's turn came. The programs of other tenants keep their positions.
    /// </remarks>
    public void Expedite(Reservation callee)
    {
        lock (_lock)
        {
            int last = callee.Wanted > 0 ? _waiting.IndexOf(callee) : -1;
            if (last < 0)
                return;
            callee.IsCallee = true;
            Reservation moved = callee;
            for (int index = 0; index <= last; index++)
            {
                if (_waiting[index].Tenant == callee.Tenant)
                    (_waiting[index], moved) = (moved, _waiting[index]);
            }
            _waiting.RemoveAll(waiting => waiting == callee && TryWake(waiting));
        }
    }

    /// <returns>False if the program must pause until <see cref="Notice.Granted"/>.</returns>
    public bool MayRun(Reservation reservation)
    {
        if (_node.Used <= _node.Limit && reservation.Tenant.Used <= reservation.Tenant.Limit)
            return true;
        lock (_lock)
            return !reservation.IsWaiting && (Grant(reservation) || Wait(reservation));
    }

    /// <summary>Records what a program holds and does, after it has run.</summary>
    public void Update(Reservation reservation, long bytes, Activity activity, bool isBlocked)
    {
        reservation.Activity = activity;
        reservation.UsedAt = Now;
        bool yields = isBlocked && (_node.Overdrawn == reservation || reservation.Tenant.Overdrawn == reservation);
        // A tenant's excess may belong to programs that were busy when they grew.
        bool makesRoom =
            activity == Activity.Idle
            && reservation.Tenant.Used - reservation.Tenant.Leaving > reservation.Tenant.Limit;
        if (!yields && !makesRoom && Math.Abs(bytes + reservation.ImageBytes - reservation.Bytes) < BaseBytes)
            return;
        lock (_lock)
        {
            if (!_admitted.Contains(reservation))
                return;
            if (yields)
                Yield(reservation);
            Resize(reservation, bytes + reservation.ImageBytes);
            MakeRoom(reservation.Tenant, 0);
            Rebalance();
        }
    }

    /// <summary>Records that a program that was asked to passivate cannot do so now.</summary>
    public void Decline(Reservation reservation)
    {
        lock (_lock)
            SetLeaving(reservation, false);
    }

    public void Release(Reservation reservation)
    {
        lock (_lock)
        {
            if (reservation.Images.Length > 0)
                Hold(reservation, []);
            bool wasWaiting = reservation.IsWaiting && _waiting.Remove(reservation);
            if (_admitted.Remove(reservation))
            {
                reservation.Tenant.Programs--;
                reservation.Tenant.ExtraCallees -= reservation.IsExtraCallee ? 1 : 0;
                if (!reservation.IsCopy)
                    Telemetry.ActivePrograms.Add(-1);
            }
            else if (!wasWaiting)
                return;
            if (!reservation.IsDurable)
            {
                _inMemoryPrograms--;
                reservation.Tenant.InMemoryPrograms--;
            }
            SetLeaving(reservation, false);
            Yield(reservation);
            Resize(reservation, 0);
            Rebalance();
        }
    }

    /// <summary>
    /// Makes room and wakes the programs that wait for it. Call it regularly, because programs become eligible as time
    /// passes.
    /// </summary>
    public void Rebalance()
    {
        lock (_lock)
        {
            MakeRoom(_node, 0);
            _waiting.RemoveAll(TryWake);
        }
    }

    private bool TryWake(Reservation waiting)
    {
        if (waiting.IsLeaving || !Grant(waiting))
            return false;
        waiting.IsWaiting = false;
        waiting.Notify(Notice.Granted);
        return true;
    }

    private void ChargeImage(Reservation reservation, long change)
    {
        reservation.ImageBytes += change;
        if (_admitted.Contains(reservation))
            Resize(reservation, reservation.Bytes + change);
        else if (reservation.Wanted > 0)
            reservation.Wanted += change;
    }

    private bool Wait(Reservation reservation)
    {
        reservation.IsWaiting = true;
        _waiting.Add(reservation);
        return false;
    }

    private bool Grant(Reservation reservation)
    {
        bool isNew = reservation.Wanted > 0;
        bool isAllowed = Allows(reservation.Tenant, reservation) && Allows(_node, reservation);
        if (!isAllowed || (isNew && !HasPlaceFor(reservation)))
        {
            // Two programs that each kept one overdraft, the node's and their tenant's, would wait for each other.
            Yield(reservation);
            return false;
        }
        if (!isNew)
            return true;
        reservation.IsExtraCallee = reservation.IsCallee && _admitted.Count >= maxPrograms;
        reservation.Tenant.ExtraCallees += reservation.IsExtraCallee ? 1 : 0;
        _admitted.Add(reservation);
        foreach (Blob image in reservation.Images)
            _admittedImages.TryAdd(image, null);
        reservation.Tenant.Programs++;
        if (!reservation.IsCopy)
        {
            Telemetry.Activations.Add(1);
            Telemetry.ActivePrograms.Add(1);
        }
        Resize(reservation, reservation.Wanted);
        reservation.Wanted = 0;
        reservation.AdmittedAt = Now;
        return true;
    }

    /// <remarks>
    /// One tenant's programs can hold every place, by being pinned or slow to leave. A tenant with few active programs
    /// may therefore exceed the number. So may a callee, because its callers and such tenants can hold every place. One
    /// tenant's callees take only half of what is kept for those tenants.
    /// </remarks>
    private bool HasPlaceFor(Reservation reservation)
    {
        int excess = _admitted.Count - maxPrograms;
        if (excess < 0)
            return true;
        bool isOfSmallTenant = reservation.Tenant.Programs <= maxPrograms / 100;
        bool isExtraCallee = reservation.IsCallee && reservation.Tenant.ExtraCallees <= maxPrograms / 8;
        return reservation.IsDurable
            && ((isOfSmallTenant && excess <= maxPrograms / 4) || (isExtraCallee && excess <= maxPrograms / 2));
    }

    /// <summary>Returns what an admission would add to the node's account; see <see cref="ChargeNode"/>.</summary>
    private static long WantedOfNode(Reservation reservation) =>
        Math.Min(reservation.Wanted, Math.Max(BaseBytes, reservation.Tenant.Limit - reservation.Tenant.Used));

    private bool Allows(Account account, Reservation reservation)
    {
        long wanted = account == _node ? WantedOfNode(reservation) : reservation.Wanted;
        MakeRoom(account, wanted, reservation);
        long needed = account.Used + wanted;
        if (needed <= account.Limit || account.Overdrawn == reservation)
            return true;
        bool isSmall = account == _node && reservation.Bytes + reservation.Wanted <= SmallBytes;
        if (isSmall && needed <= account.Limit + account.Limit / 4)
            return true;
        if (account.LeavingPrograms > 0)
            return false;
        // Nothing can be freed. The programs that did not cause that continue.
        bool isBlameless = reservation.IsDurable || reservation.Tenant.InMemory <= account.Limit / 4;
        if (isSmall && _smallBytes <= account.Limit / 2 && isBlameless)
            return true;
        // Durable programs beyond the limit can be passivated soon. Until then, each that blocks would otherwise let in
        // one more.
        if (reservation.Wanted > 0 && account.Used - account.InMemory > account.Limit)
            return false;
        bool mayOverdraw = reservation.IsDurable || account.InMemory - reservation.Bytes <= account.Limit / 2;
        if (account.Overdrawn is not null || !mayOverdraw)
            return false;
        account.Overdrawn = reservation;
        return true;
    }

    /// <summary>Passivates programs of an account until it has room.</summary>
    private void MakeRoom(Account account, long wanted, Reservation? requester = null)
    {
        long now = Now;
        int slack = account == _node ? maxPrograms / OvershootFraction : 0;
        long bytes = account.Used - account.Leaving + wanted - account.Limit;
        int programs =
            account != _node
                ? 0
                : _admitted.Count - account.LeavingPrograms + (wanted > 0 ? 1 : 0) - (maxPrograms - slack);
        if ((bytes <= 0 && programs <= 0) || now - account.SearchedAt < SearchPauseMilliseconds)
            return;
        bytes = bytes > 0 ? bytes + account.Limit / OvershootFraction : 0;
        programs = programs > 0 ? programs + slack : 0;
        bool isContended = _waiting.Count > 0 || requester is not null;
        // Passivating small programs makes no room for a large one, unless there are many of them.
        bool sparesSmall = account == _node && _smallBytes < account.Limit / 4;
        // Only the first few are needed, so a heap saves sorting the rest (benchmark `instances`).
        PriorityQueue<Reservation, (bool IsBusy, double Value)> victims = new(
            from one in _admitted
            where (account == _node || one.Tenant == account) && MayLeave(one)
            select (one, (one.Activity != Activity.Idle, -(double)(now - one.UsedAt + 1) * one.Bytes))
        );
        while (victims.TryDequeue(out Reservation? victim, out _))
        {
            if (bytes <= 0 && programs <= 0)
                return;
            if (programs <= 0 && sparesSmall && victim.Bytes <= SmallBytes)
                continue;
            bytes -= victim.Bytes;
            programs--;
            SetLeaving(victim, true);
            victim.Notify(Notice.Passivate);
        }
        if (_admitted.Count > CheapSearchPrograms)
            account.SearchedAt = now;

        bool MayLeave(Reservation one) =>
            one != requester
            && !one.IsLeaving
            && one.Activity != Activity.Pinned
            && (
                one.Activity == Activity.Idle
                || (isContended && now - one.AdmittedAt >= MinResidenceMilliseconds)
                || (one.IsWaiting && account.Used - account.Limit > account.Limit / 4)
            );
    }

    private void Resize(Reservation reservation, long bytes)
    {
        long change = bytes - reservation.Bytes;
        _smallBytes += (bytes <= SmallBytes ? bytes : 0) - (reservation.Bytes <= SmallBytes ? reservation.Bytes : 0);
        reservation.Bytes = bytes;
        Telemetry.ReservedMemory.Add(change);
        Account tenant = reservation.Tenant;
        tenant.Used += change;
        if (!reservation.IsDurable)
            tenant.InMemory += change;
        if (reservation.IsLeaving)
            tenant.Leaving += change;
        ChargeNode(tenant);
    }

    /// <summary>
    /// Updates the node's account from a tenant's. The node counts no more than the tenant's limit, because a worker
    /// can report any size. An excess therefore pauses only its own tenant.
    /// </summary>
    private void ChargeNode(Account tenant)
    {
        long used = Math.Min(tenant.Used, tenant.Limit);
        long staying = Math.Min(tenant.Used - tenant.Leaving, tenant.Limit);
        var charge = new Charge(used, Math.Min(tenant.InMemory, tenant.Limit), used - staying);
        _node.Used += charge.Used - tenant.Charged.Used;
        _node.InMemory += charge.InMemory - tenant.Charged.InMemory;
        _node.Leaving += charge.Leaving - tenant.Charged.Leaving;
        tenant.Charged = charge;
    }

    private void SetLeaving(Reservation reservation, bool isLeaving)
    {
        if (reservation.IsLeaving == isLeaving)
            return;
        reservation.IsLeaving = isLeaving;
        reservation.Tenant.Leaving += isLeaving ? reservation.Bytes : -reservation.Bytes;
        reservation.Tenant.LeavingPrograms += isLeaving ? 1 : -1;
        _node.LeavingPrograms += isLeaving ? 1 : -1;
        ChargeNode(reservation.Tenant);
    }

    private void Yield(Reservation reservation)
    {
        if (_node.Overdrawn == reservation)
            _node.Overdrawn = null;
        if (reservation.Tenant.Overdrawn == reservation)
            reservation.Tenant.Overdrawn = null;
    }
}
