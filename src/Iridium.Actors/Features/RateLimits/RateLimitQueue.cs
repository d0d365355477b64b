namespace Iridium.Actors.Features.RateLimits;

/// <summary>Decides which call starts next, for one rate limit.</summary>
/// <remarks>
/// Only the calls that can start soon are in this queue, in memory. The others are refused, and wait in the store until
/// the queue has a place for their tenant. They are then woken, and ask again. A call is counted when it asks, and not
/// when it is woken, because calls whose programs are slow to activate would otherwise start together.
/// </remarks>
/// <param name="spentAt">As for <see cref="RateGate"/>.</param>
/// <param name="decide">Replies to a call that leaves the queue, and says whether it may start.</param>
internal sealed class RateLimitQueue(
    string name,
    TimeSpan? spentAt,
    IRateLimitHost host,
    Action<RateLimitQueue.Call, bool> decide
)
{
    /// <summary>How long a call stays in the queue, and how long a place is kept for one that is woken.</summary>
    public const int PatienceMilliseconds = 2000;

    /// <summary>A timer that is late by up to this time costs no throughput, because calls catch up.</summary>
    private static readonly TimeSpan CatchUp = TimeSpan.FromMilliseconds(40);

    private readonly RateGate _gate = new(host.IsClockStill, spentAt);
    private readonly Dictionary<string, TenantShare> _tenants = [];

    /// <summary>Has each tenant once. Its calls are not items, because most of them wait in the store.</summary>
    private readonly FairQueue<string, TenantShare> _turns = new();

    /// <inheritdoc cref="AskPermit.Declared"/>
    public RateLimit? Declared { get; set; }

    /// <summary>When <see cref="Continue"/> has more to do; null if only an input can cause that.</summary>
    public TimeSpan? ContinueAt { get; private set; }

    public LimitState State =>
        new(
            name,
            _gate.Running,
            _tenants.Values.Sum(share => share.Places + share.Transient.Count),
            _gate.PausedUntil - host.Now
        )
        {
            TenantPauses =
            [
                .. from share in _tenants.Values
                where share.Gate.PausedUntil > host.Now
                select new TenantPause(share.Tenant, share.Gate.PausedUntil - host.Now),
            ],
        };

    private RateLimit? Rule => host.Rules.Find(name) ?? Declared;

    private IEnumerable<TenantShare> InTurn => _turns.Waiting.Select(turn => turn.Item);

    public void Ask(Call call, AskPermit ask)
    {
        // The tenants that wait get the free places first, or a stream of new calls could starve them.
        Continue();
        TenantShare share = ShareOf(call.Tenant);
        call.ArrivedAt = host.Now;
        call.ExpiresAt = host.Milliseconds + (host.IsClockStill ? 0 : PatienceMilliseconds);
        if (ask.IsWoken)
            share.Expected.TryDequeue(out _);
        if (ask.IsWoken || (!share.HasBacklog && share.Waking == 0 && FindPlaces()(share)))
            share.Queued.Add(call);
        else if (ask.IsTransient)
            share.Transient.Add(call);
        else
            decide(call, false);
    }

    /// <summary>Counts a call that runs with an earlier issuer's permit.</summary>
    public void Adopt(Call call)
    {
        call.IsRunning = true;
        ShareOf(call.Tenant).Gate.Running++;
        _gate.Running++;
    }

    public void End(Call call)
    {
        TenantShare share = _tenants[call.Tenant];
        if (call.IsRunning)
        {
            share.Gate.End(host.Now);
            _gate.End(host.Now);
        }
        else if (!share.Queued.Remove(call))
        {
            share.Transient.Remove(call);
        }
    }

    /// <param name="tenant">Null for all tenants.</param>
    public void Pause(TimeSpan duration, string? tenant)
    {
        RateGate gate = tenant is null ? _gate : ShareOf(tenant).Gate;
        gate.PausedUntil = Latest(gate.PausedUntil, host.Now + duration);
    }

    /// <param name="tenant">Null to end the pause of the whole limit, and those of all tenants.</param>
    public void Resume(string? tenant)
    {
        RateGate[] gates = tenant is null
            ? [_gate, .. _tenants.Values.Select(share => share.Gate)]
            : [ShareOf(tenant).Gate];
        foreach (RateGate gate in gates.Where(gate => gate.PausedUntil > host.Now))
            gate.PausedUntil = host.Now;
    }

    public void NoteWaiting(string tenant) => ShareOf(tenant).HasStored = true;

    public void OnWoken(string tenant, WokenCalls woken)
    {
        TenantShare share = _tenants[tenant];
        share.Waking = 0;
        share.HasStored |= woken.HasMore;
        for (int call = 0; call < woken.Calls; call++)
            share.Expected.Enqueue(host.Milliseconds + PatienceMilliseconds);
    }

    /// <summary>Does everything that can be done now. It is harmless to call it at any time.</summary>
    public void Continue()
    {
        TimeSpan now = host.Now;
        (_gate.PerSecond, _gate.Concurrency) = (Rule?.PerSecond, Rule?.Concurrency);
        foreach (TenantShare share in _tenants.Values)
        {
            Configure(share);
            ExpirePlaces(share);
        }
        Grant(now);
        if (Fill())
            Grant(now);
        ContinueAt = null;
        foreach (TenantShare share in _tenants.Values)
        {
            ExpireCalls(share.Queued);
            ExpireCalls(share.Transient);
            TimeSpan opensAt = Latest(_gate.OpensAt, share.Gate.OpensAt);
            TimeSpan due = share.Queued.Count > 0 ? opensAt : opensAt - _gate.Lookahead;
            if ((share.Queued.Count > 0 || share.HasBacklog) && due > now && !(ContinueAt < due))
                ContinueAt = due;
            TimeSpan mattersUntil = Latest(share.Gate.BatchEnd, share.Gate.PausedUntil);
            if (share is { Places: 0, HasBacklog: false, Gate.Running: 0 } && mattersUntil <= now)
            {
                _tenants.Remove(share.Tenant);
                _turns.Remove(share.Tenant, share);
            }
        }
    }

    private static TimeSpan Latest(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void Grant(TimeSpan now)
    {
        while (_gate.IsOpen(now) && FindNext(now) is { } share)
        {
            Call call = share.Queued[0];
            share.Queued.RemoveAt(0);
            TimeSpan earliest = Latest(call.ArrivedAt, Latest(_gate.OpensAt, share.Gate.OpensAt));
            TimeSpan start = Latest(earliest, now - CatchUp);
            _gate.Start(start);
            share.Gate.Start(start);
            UseTurn(share);
            call.IsRunning = true;
            decide(call, true);
        }
    }

    /// <summary>
    /// Returns the tenant in the queue whose turn it is. One whose woken call is still on its way keeps a
    /// slot, or tenants that wake faster would take every slot that becomes free.
    /// </summary>
    private TenantShare? FindNext(TimeSpan now) =>
        InTurn
            .Where(share => share.Places > 0 && share.Gate.IsOpen(now))
            .Take(_gate.FreeSlots)
            .FirstOrDefault(share => share.Queued.Count > 0);

    /// <summary>Gives the queue's free places to the tenants that have the fewest.</summary>
    /// <returns>Whether a call has entered the queue.</returns>
    private bool Fill()
    {
        bool hasEntered = false;
        Dictionary<TenantShare, int> toWake = [];
        while (
            InTurn
                .Where(share =>
                    share.Transient.Count > 0 || (share.HasStored && (share.Waking == 0 || toWake.ContainsKey(share)))
                )
                .Where(FindPlaces())
                .MinBy(share => share.Places)
                is { } next
        )
        {
            if (next.Transient is [var transient, ..])
            {
                next.Transient.RemoveAt(0);
                next.Queued.Add(transient);
                hasEntered = true;
            }
            else
            {
                toWake[next] = ++next.Waking;
            }
        }
        foreach ((TenantShare share, int count) in toWake)
        {
            // A call that begins to wait from now on sets this again, whatever the store finds.
            share.HasStored = false;
            host.WakeCalls(name, share.Tenant, count);
        }
        return hasEntered;
    }

    /// <summary>
    /// Returns a test for whether the queue has a place for a tenant. For its first place, each other tenant counts
    /// once, so that none can fill the queue.
    /// </summary>
    private Func<TenantShare, bool> FindPlaces()
    {
        TimeSpan now = host.Now;
        int room = _gate.Room(now);
        int tenants = _tenants.Values.Count(share => share.Places > 0);
        int places = _tenants.Values.Sum(share => share.Places);
        return share => (share.Places == 0 ? tenants : places) < room && share.Places < share.Gate.Room(now);
    }

    private void ExpireCalls(List<Call> calls)
    {
        while (calls is [var first, ..] && first.ExpiresAt <= host.Milliseconds)
        {
            calls.RemoveAt(0);
            decide(first, false);
        }
    }

    /// <summary>A tenant whose program cannot run counts as served, or the others would keep waiting for it.</summary>
    private void ExpirePlaces(TenantShare share)
    {
        while (share.Expected.TryPeek(out long expiresAt) && expiresAt <= host.Milliseconds)
        {
            share.Expected.Dequeue();
            UseTurn(share);
        }
    }

    private void UseTurn(TenantShare share)
    {
        _turns.Add(share.Tenant, share);
        _turns.Take((_, next) => next == share);
        _turns.Complete(share.Tenant);
    }

    private TenantShare ShareOf(string tenant)
    {
        if (_tenants.TryGetValue(tenant, out TenantShare? share))
            return share;
        share = new TenantShare(tenant, new RateGate(host.IsClockStill, spentAt));
        _turns.Add(tenant, share);
        _tenants.Add(tenant, share);
        Configure(share);
        return share;
    }

    private void Configure(TenantShare share) =>
        (share.Gate.PerSecond, share.Gate.Concurrency) = host.Rules.Find(name, share.Tenant) is { } own
            ? (own.PerSecond, own.Concurrency)
            : (Rule?.PerTenant?.PerSecond, Rule?.PerTenant?.Concurrency);

    /// <summary>A call that asks for a permit, or has one.</summary>
    /// <param name="asker">Where the reply goes; null for a call that was adopted.</param>
    public sealed class Call(long node, long ticket, string tenant, RateLimitQueue queue, object? asker)
    {
        public (long Node, long Ticket) Id => (node, ticket);

        public string Tenant => tenant;

        public RateLimitQueue Queue => queue;

        public object? Asker => asker;

        public bool IsRunning { get; set; }

        public TimeSpan ArrivedAt { get; set; }

        public long ExpiresAt { get; set; }
    }

    /// <summary>One tenant's calls, and its own limit.</summary>
    private sealed class TenantShare(string tenant, RateGate gate)
    {
        public string Tenant => tenant;

        public RateGate Gate => gate;

        public List<Call> Queued { get; } = [];

        /// <summary>The calls that have no place in the queue, and cannot wait in the store.</summary>
        public List<Call> Transient { get; } = [];

        /// <summary>Whether calls may wait in the store.</summary>
        public bool HasStored { get; set; }

        /// <summary>The places for the calls that the store is waking now.</summary>
        public int Waking { get; set; }

        /// <summary>Until when the place of each woken call is kept.</summary>
        public Queue<long> Expected { get; } = [];

        public int Places => Queued.Count + Waking + Expected.Count;

        public bool HasBacklog => HasStored || Transient.Count > 0;
    }
}
