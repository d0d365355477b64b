using Iridium.Actors.Protocol;
using Iridium.Actors.Store;

namespace Iridium.Actors.RateLimits;

/// <summary>Decides whose turn it is, for one rate limit.</summary>
/// <remarks>
/// Only the calls that can start soon are in the <i>line</i>, in memory. The others are refused, and wait in the store
/// until the line has a place for their tenant. A call is counted when it asks, and not when it is summoned, because
/// calls whose programs are slow to wake would otherwise start together.
/// </remarks>
/// <param name="spentAt">As for <see cref="RateGate"/>.</param>
/// <param name="decide">Replies to a call that leaves the line, and says whether it may start.</param>
internal sealed class RateLimitLine(
    string name,
    TimeSpan? spentAt,
    IRateLimitHost host,
    Action<RateLimitLine.Call, bool> decide
)
{
    /// <summary>How long a call stays in the line, and how long a place is kept for one that is summoned.</summary>
    public const int PatienceMilliseconds = 2000;

    /// <summary>A timer that is late by up to this time costs no throughput, because calls catch up.</summary>
    private static readonly TimeSpan CatchUp = TimeSpan.FromMilliseconds(40);

    private readonly RateGate _gate = new(host.IsClockStill, spentAt);
    private readonly Dictionary<string, Lane> _lanes = [];
    private long _turns;

    /// <inheritdoc cref="AskPermit.Declared"/>
    public RateLimit? Declared { get; set; }

    /// <summary>When <see cref="Continue"/> has more to do; null if only an input can cause that.</summary>
    public TimeSpan? NextTurn { get; private set; }

    public LimitState State =>
        new(
            name,
            _gate.Running,
            _lanes.Values.Sum(lane => lane.Places + lane.Standing.Count),
            _gate.PausedUntil - host.Now
        )
        {
            TenantPauses =
            [
                .. from lane in _lanes.Values
                where lane.Gate.PausedUntil > host.Now
                select new TenantPause(lane.Tenant, lane.Gate.PausedUntil - host.Now),
            ],
        };

    private RateLimit? Rule => host.Rules.Find(name) ?? Declared;

    public void Ask(Call call, AskPermit ask)
    {
        // The tenants that wait get the free places first, or a stream of new calls could starve them.
        Continue();
        Lane lane = LaneOf(call.Tenant);
        call.ArrivedAt = host.Now;
        call.ExpiresAt = host.Milliseconds + (host.IsClockStill ? 0 : PatienceMilliseconds);
        if (ask.IsSummoned)
            lane.Expected.TryDequeue(out _);
        if (ask.IsSummoned || (!lane.HasBacklog && lane.Summoning == 0 && FindPlaces()(lane)))
            lane.Line.Add(call);
        else if (ask.IsTransient)
            lane.Standing.Add(call);
        else
            decide(call, false);
    }

    /// <summary>Counts a call that runs with an earlier keeper's permit.</summary>
    public void Adopt(Call call)
    {
        call.IsRunning = true;
        LaneOf(call.Tenant).Gate.Running++;
        _gate.Running++;
    }

    public void End(Call call)
    {
        Lane lane = _lanes[call.Tenant];
        if (call.IsRunning)
        {
            lane.Gate.End(host.Now);
            _gate.End(host.Now);
        }
        else if (!lane.Line.Remove(call))
        {
            lane.Standing.Remove(call);
        }
    }

    /// <param name="tenant">Null for all tenants.</param>
    public void Pause(TimeSpan duration, string? tenant)
    {
        RateGate gate = tenant is null ? _gate : LaneOf(tenant).Gate;
        gate.PausedUntil = Latest(gate.PausedUntil, host.Now + duration);
    }

    /// <param name="tenant">Null to end the pause of the whole limit, and those of all tenants.</param>
    public void Resume(string? tenant)
    {
        RateGate[] gates = tenant is null ? [_gate, .. _lanes.Values.Select(lane => lane.Gate)] : [LaneOf(tenant).Gate];
        foreach (RateGate gate in gates.Where(gate => gate.PausedUntil > host.Now))
            gate.PausedUntil = host.Now;
    }

    public void NoteWaiting(string tenant) => LaneOf(tenant).HasStored = true;

    public void OnSummoned(string tenant, Summoned summoned)
    {
        Lane lane = _lanes[tenant];
        lane.Summoning = 0;
        lane.HasStored |= summoned.HasMore;
        for (int call = 0; call < summoned.Calls; call++)
            lane.Expected.Enqueue(host.Milliseconds + PatienceMilliseconds);
    }

    /// <summary>Does everything that can be done now. It is harmless to call it at any time.</summary>
    public void Continue()
    {
        TimeSpan now = host.Now;
        (_gate.PerSecond, _gate.Concurrency) = (Rule?.PerSecond, Rule?.Concurrency);
        foreach (Lane lane in _lanes.Values)
        {
            Configure(lane);
            ExpirePlaces(lane);
        }
        Grant(now);
        if (Fill())
            Grant(now);
        NextTurn = null;
        foreach (Lane lane in _lanes.Values)
        {
            ExpireCalls(lane.Line);
            ExpireCalls(lane.Standing);
            TimeSpan opensAt = Latest(_gate.OpensAt, lane.Gate.OpensAt);
            TimeSpan due = lane.Line.Count > 0 ? opensAt : opensAt - _gate.Lookahead;
            if ((lane.Line.Count > 0 || lane.HasBacklog) && due > now && !(NextTurn < due))
                NextTurn = due;
            TimeSpan mattersUntil = Latest(lane.Gate.BatchEnd, lane.Gate.PausedUntil);
            if (lane is { Places: 0, HasBacklog: false, Gate.Running: 0 } && mattersUntil <= now)
                _lanes.Remove(lane.Tenant);
        }
    }

    private static TimeSpan Latest(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void Grant(TimeSpan now)
    {
        while (_gate.IsOpen(now) && FindNext(now) is { } lane)
        {
            Call call = lane.Line[0];
            lane.Line.RemoveAt(0);
            TimeSpan earliest = Latest(call.ArrivedAt, Latest(_gate.OpensAt, lane.Gate.OpensAt));
            TimeSpan start = Latest(earliest, now - CatchUp);
            _gate.Start(start);
            lane.Gate.Start(start);
            lane.Turn = ++_turns;
            call.IsRunning = true;
            decide(call, true);
        }
    }

    /// <summary>
    /// Returns the tenant in the line whose last turn is longest ago. One whose summoned call is still on its way keeps
    /// a slot, or tenants that wake faster would take every slot that becomes free.
    /// </summary>
    private Lane? FindNext(TimeSpan now) =>
        _lanes
            .Values.Where(lane => lane.Places > 0 && lane.Gate.IsOpen(now))
            .OrderBy(lane => lane.Turn)
            .Take(_gate.FreeSlots)
            .FirstOrDefault(lane => lane.Line.Count > 0);

    /// <summary>Gives the line's free places to the tenants that have the fewest.</summary>
    /// <returns>Whether a call has entered the line.</returns>
    private bool Fill()
    {
        bool hasEntered = false;
        Dictionary<Lane, int> summons = [];
        while (
            _lanes
                .Values.Where(lane =>
                    lane.Standing.Count > 0 || (lane.HasStored && (lane.Summoning == 0 || summons.ContainsKey(lane)))
                )
                .Where(FindPlaces())
                .MinBy(lane => (lane.Places, lane.Turn))
                is { } next
        )
        {
            if (next.Standing is [var standing, ..])
            {
                next.Standing.RemoveAt(0);
                next.Line.Add(standing);
                hasEntered = true;
            }
            else
            {
                summons[next] = ++next.Summoning;
            }
        }
        foreach ((Lane lane, int count) in summons)
        {
            // A call that begins to wait from now on sets this again, whatever the summons finds.
            lane.HasStored = false;
            host.Summon(name, lane.Tenant, count);
        }
        return hasEntered;
    }

    /// <summary>
    /// Returns a test for whether the line has a place for a tenant. For its first place, each other tenant counts
    /// once, so that none can fill the line.
    /// </summary>
    private Func<Lane, bool> FindPlaces()
    {
        TimeSpan now = host.Now;
        int room = _gate.Room(now);
        int tenants = _lanes.Values.Count(lane => lane.Places > 0);
        int places = _lanes.Values.Sum(lane => lane.Places);
        return lane => (lane.Places == 0 ? tenants : places) < room && lane.Places < lane.Gate.Room(now);
    }

    private void ExpireCalls(List<Call> calls)
    {
        while (calls is [var first, ..] && first.ExpiresAt <= host.Milliseconds)
        {
            calls.RemoveAt(0);
            decide(first, false);
        }
    }

    /// <summary>A program that cannot run loses its tenant's turn, or the others would keep waiting for it.</summary>
    private void ExpirePlaces(Lane lane)
    {
        while (lane.Expected.TryPeek(out long expiresAt) && expiresAt <= host.Milliseconds)
        {
            lane.Expected.Dequeue();
            lane.Turn = ++_turns;
        }
    }

    private Lane LaneOf(string tenant)
    {
        if (_lanes.TryGetValue(tenant, out Lane? lane))
            return lane;
        lane = new Lane(tenant, new RateGate(host.IsClockStill, spentAt)) { Turn = _turns };
        _lanes.Add(tenant, lane);
        Configure(lane);
        return lane;
    }

    private void Configure(Lane lane) =>
        (lane.Gate.PerSecond, lane.Gate.Concurrency) = host.Rules.Find(name, lane.Tenant) is { } own
            ? (own.PerSecond, own.Concurrency)
            : (Rule?.PerTenant?.PerSecond, Rule?.PerTenant?.Concurrency);

    /// <summary>A call that asks for a permit, or has one.</summary>
    /// <param name="asker">Where the reply goes; null for a call that was adopted.</param>
    public sealed class Call(long node, long ticket, string tenant, RateLimitLine line, object? asker)
    {
        public (long Node, long Ticket) Id => (node, ticket);

        public string Tenant => tenant;

        public RateLimitLine Line => line;

        public object? Asker => asker;

        public bool IsRunning { get; set; }

        public TimeSpan ArrivedAt { get; set; }

        public long ExpiresAt { get; set; }
    }

    /// <summary>One tenant's calls.</summary>
    private sealed class Lane(string tenant, RateGate gate)
    {
        public string Tenant => tenant;

        public RateGate Gate => gate;

        /// <summary>The number of its latest turn.</summary>
        public long Turn { get; set; }

        public List<Call> Line { get; } = [];

        /// <summary>The calls that have no place in the line, and cannot wait in the store.</summary>
        public List<Call> Standing { get; } = [];

        /// <summary>Whether calls may wait in the store.</summary>
        public bool HasStored { get; set; }

        /// <summary>The places for the summons that is in flight.</summary>
        public int Summoning { get; set; }

        /// <summary>Until when the place of each summoned call is kept.</summary>
        public Queue<long> Expected { get; } = [];

        public int Places => Line.Count + Summoning + Expected.Count;

        public bool HasBacklog => HasStored || Standing.Count > 0;
    }
}
