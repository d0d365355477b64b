namespace Iridium.Actors.Features.RateLimits;

/// <summary>Counts the calls of a rate limit, or of one tenant within it, against a rate and a concurrency.</summary>
/// <remarks>
/// Starts are spaced evenly, as in the generic cell rate algorithm. A <see cref="Engine.Tenants.TokenBucket"/>
/// would let its whole burst follow a full second of calls.
/// </remarks>
/// <param name="isClockStill">
/// Whether time stands still until a test moves it. A second's calls then start together, or a program's second call
/// would wait for ever.
/// </param>
/// <param name="spentAt">When a predecessor may have started its last call; null if there was none.</param>
internal sealed class RateGate(bool isClockStill, TimeSpan? spentAt)
{
    /// <summary>Bounds the calls that wait in the issuer's memory, however generous the limit is.</summary>
    private const int MaxRoom = 200;

    /// <summary>When the latest batch of starts began.</summary>
    private TimeSpan? _batchAt = spentAt;
    private int _started = int.MaxValue;

    /// <summary>About how many calls had ended within <see cref="Lookahead"/> before the latest one did.</summary>
    private double _ends;
    private TimeSpan _endedAt;

    public double? PerSecond { get; set; }

    public int? Concurrency { get; set; }

    public int Running { get; set; }

    public TimeSpan PausedUntil { get; set; }

    /// <summary>How long before it can start a call is woken, so that its program has time to be activated.</summary>
    public TimeSpan Lookahead => isClockStill ? TimeSpan.Zero : TimeSpan.FromMilliseconds(500);

    public int FreeSlots => (Concurrency ?? int.MaxValue) - Running;

    /// <summary>From when the rate and a pause allow the next start.</summary>
    public TimeSpan OpensAt => _started >= Batch && BatchEnd > PausedUntil ? BatchEnd : PausedUntil;

    /// <summary>From when the earlier starts no longer matter.</summary>
    public TimeSpan BatchEnd =>
        (_batchAt, PerSecond) is ({ } at, { } rate) ? at + TimeSpan.FromSeconds(Batch / rate) : TimeSpan.Zero;

    private int Batch => isClockStill && PerSecond > 1 ? (int)PerSecond.Value : 1;

    public bool IsOpen(TimeSpan now) => FreeSlots > 0 && OpensAt <= now;

    /// <summary>Estimates how many calls can start within <see cref="Lookahead"/>.</summary>
    public int Room(TimeSpan now)
    {
        TimeSpan open = now + Lookahead - (OpensAt > now ? OpensAt : now);
        if (open < TimeSpan.Zero)
            return 0;
        int ofBatch = _started < Batch && now < BatchEnd ? Batch - _started : Batch;
        double byRate = ofBatch + open.TotalSeconds * PerSecond ?? MaxRoom;
        // One end says nothing about the next.
        double byConcurrency = FreeSlots + Math.Max(0, RecentEnds(now) - 1);
        return (int)Math.Clamp(Math.Min(byRate, byConcurrency), 0, MaxRoom);
    }

    public void Start(TimeSpan at)
    {
        if (at >= BatchEnd)
            (_batchAt, _started) = (at, 0);
        _started++;
        Running++;
    }

    public void End(TimeSpan now)
    {
        Running--;
        _ends = RecentEnds(now) + 1;
        _endedAt = now;
    }

    private double RecentEnds(TimeSpan now) => isClockStill ? 0 : _ends * Math.Exp((_endedAt - now) / Lookahead);
}
