using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// Limits the requests that a node works on at once, so that its queues stay short and a flood waits outside them. No
/// party has a rate: its next request starts as soon as one of its others ends. It is thread-safe.
/// </summary>
/// <remarks>
/// A party can always have one permit. It gets further ones while the node has capacity to spare, or while it has less
/// than an equal part. A permit weighs what the party's recent requests have cost, so the node works on dozens of calls
/// at once, but on few pages.
/// </remarks>
internal sealed class RequestPermits(TimeProvider time, int cores)
{
    /// <summary>Enough calls to share their commits, and few enough to be answered in some milliseconds.</summary>
    private const int CapacityPerCore = 32;

    /// <summary>A party that is alone delays only the first request of another, and may have longer queues.</summary>
    private const int LoneFactor = 8;

    /// <summary>However costly its requests are, a party can use half of the cores.</summary>
    private const int MaxWeight = 2 * CapacityPerCore;

    /// <summary>The cost that weighs one. A call takes less of its request's threads.</summary>
    private static readonly TimeSpan Unit = TimeSpan.FromMicroseconds(100);

    /// <summary>
    /// A permit expires after this time unless its request is computing. The request then waits for something, such as
    /// a worker, and ten of them must not block their tenant.
    /// </summary>
    private static readonly TimeSpan PermitTime = TimeSpan.FromMilliseconds(100);

    /// <summary>How long after its latest request a party still counts as present.</summary>
    private static readonly TimeSpan Presence = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>The permits that are held, the oldest first.</summary>
    private readonly LinkedList<Permit> _started = [];
    private readonly FairQueue<Party, Permit> _waiting = new();
    private int _load;
    private int _busyParties;
    private bool _isExpiring;
    private Party? _latest;
    private long _sharedUntil = long.MinValue;

    private int Capacity =>
        cores * CapacityPerCore * (time.GetTimestamp() < Volatile.Read(ref _sharedUntil) ? 1 : LoneFactor);

    /// <summary>Notes that a party uses the node, so that the others keep its queues short for a while.</summary>
    public void NotePresence(Party party)
    {
        party = party.Principal ?? party;
        if (_latest != party && Interlocked.Exchange(ref _latest, party) is not null)
            Volatile.Write(ref _sharedUntil, time.GetTimestamp() + Presence.Seconds * time.TimestampFrequency);
    }

    /// <summary>Completes when a permit is granted. A caller that stops waiting must <see cref="End"/> it.</summary>
    public Task StartAsync(Permit permit)
    {
        Party party = permit.Party;
        lock (_lock)
        {
            if (permit.Node.List is not null || permit.Waiter is not null)
                return permit.Waiter?.Task ?? Task.CompletedTask;
            long now = time.GetTimestamp();
            Expire(now);
            if (_waiting.WaitingOf(party) == 0 && (HasShare(permit) || HasSpare(permit)))
            {
                Start(permit, now);
                return Task.CompletedTask;
            }
            // A request that has begun holds data, such as a page of output. It goes first, or all would hold theirs.
            if (permit.Weight > 0)
                _waiting.AddFirst(party, permit, permit.NextWeight);
            else
                _waiting.Add(party, permit, permit.NextWeight);
            permit.Waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (!_isExpiring)
            {
                // In the context of a request, the loop would always find that request running on a thread.
                using (ExecutionContext.SuppressFlow())
                    _ = ExpireWhileAnyWaitsAsync();
            }
            return permit.Waiter.Task;
        }
    }

    /// <summary>Releases a permit, or ends the wait for it. It can then be requested again.</summary>
    public void End(Permit permit)
    {
        lock (_lock)
        {
            if (permit.Node.List == _started)
                Remove(permit);
            else if (permit.Waiter is not null && _waiting.Remove(permit.Party, permit))
                StopWaiting(permit);
            StartWaiting();
        }
    }

    /// <summary>Returns how many permits of a party wait.</summary>
    public int WaitingOf(Party party)
    {
        lock (_lock)
            return _waiting.WaitingOf(party);
    }

    private static void StopWaiting(Permit permit)
    {
        permit.Waiter!.SetResult();
        permit.Waiter = null;
    }

    private bool HasShare(Permit permit) =>
        permit.Party.Load == 0 || permit.Party.Load + permit.NextWeight <= Capacity / _busyParties;

    private bool HasSpare(Permit permit) => _load + permit.NextWeight <= Capacity;

    private void Start(Permit permit, long now)
    {
        (permit.Weight, permit.StartedAt) = (permit.NextWeight, now);
        _started.AddLast(permit.Node);
        _busyParties += permit.Party.Load == 0 ? 1 : 0;
        permit.Party.Load += permit.Weight;
        _load += permit.Weight;
    }

    private void StartWaiting()
    {
        while (_waiting.Count > 0 && (_waiting.Take(IsOwed) ?? _waiting.Take((_, next) => HasSpare(next))) is { } turn)
        {
            _waiting.Complete(turn.Party);
            Start(turn.Item, time.GetTimestamp());
            StopWaiting(turn.Item);
        }

        bool IsOwed(Party party, Permit permit)
        {
            // A party whose requests all wait sends no new one, and would leave another looking as if it were alone.
            NotePresence(party);
            return HasShare(permit);
        }
    }

    private void Remove(Permit permit)
    {
        _started.Remove(permit.Node);
        _load -= permit.Weight;
        permit.Party.Load -= permit.Weight;
        _busyParties -= permit.Party.Load == 0 ? 1 : 0;
        if (permit.Meter is not null)
            permit.Party.Reweigh();
    }

    private void Expire(long now)
    {
        while (_started.First?.Value is { } oldest && time.GetElapsedTime(oldest.StartedAt, now) >= PermitTime)
        {
            if (oldest.Meter is not { IsOnThread: true })
            {
                Remove(oldest);
                continue;
            }
            oldest.StartedAt = now;
            _started.RemoveFirst();
            _started.AddLast(oldest.Node);
        }
    }

    private async Task ExpireWhileAnyWaitsAsync()
    {
        _isExpiring = true;
        for (bool continues = true; continues; )
        {
            await Task.Delay(PermitTime / 4, time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            lock (_lock)
            {
                Expire(time.GetTimestamp());
                StartWaiting();
                _isExpiring = _waiting.Count > 0;
                continues = _isExpiring;
            }
        }
    }

    /// <summary>A tenant's requests, background work or steps; the operators; or all who have no identity.</summary>
    public sealed class Party
    {
        /// <summary>The average follows this many permits. One very costly request gives the full weight.</summary>
        private const int AveragedPermits = 8;

        private long _spentTicks;
        private double _averageCost;

        /// <summary>The party that it works for, and so is alone with; otherwise null.</summary>
        public Party? Principal { get; init; }

        /// <summary>The weight of its permits that are held.</summary>
        internal int Load { get; set; }

        internal int Weight => Math.Clamp((int)_averageCost, 1, MaxWeight);

        /// <summary>Notes CPU time or a read of one of its requests, with a permit or after its release.</summary>
        public void Spend(TimeSpan cost) => Interlocked.Add(ref _spentTicks, cost.Ticks);

        internal void Reweigh()
        {
            double cost = (double)Interlocked.Exchange(ref _spentTicks, 0) / Unit.Ticks;
            _averageCost += (Math.Min(cost, AveragedPermits * MaxWeight) - _averageCost) / AveragedPermits;
        }
    }

    /// <param name="meter">Null for a request that costs about as much as a call, such as a rejection.</param>
    public sealed class Permit(Party party, RequestMeter? meter)
    {
        internal Party Party => party;

        internal RequestMeter? Meter => meter;

        /// <summary>Its place among the held permits. Use it only under their lock.</summary>
        internal LinkedListNode<Permit> Node => field ??= new(this);

        internal TaskCompletionSource? Waiter { get; set; }

        /// <summary>0 until it has started for the first time.</summary>
        internal int Weight { get; set; }

        internal int NextWeight => Meter is null ? 1 : Party.Weight;

        internal long StartedAt { get; set; }
    }
}
