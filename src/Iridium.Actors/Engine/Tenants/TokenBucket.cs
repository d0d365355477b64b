namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// A token bucket that can be overdrawn, for costs that are known only afterwards, such as a slice's fuel or output.
/// The limiters of System.Threading.RateLimiting need the cost in advance. It is thread-safe.
/// </summary>
/// <param name="rate">Tokens per second.</param>
internal sealed class TokenBucket(double rate, double burst, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly double _burst = burst;
    private double _tokens = burst;
    private long _updated = time.GetTimestamp();

    public double Rate => rate;

    /// <summary>How long it takes to pay off the overdraft; zero if there is none.</summary>
    public TimeSpan Delay => Volatile.Read(ref _tokens) >= 0 ? TimeSpan.Zero : Spend(0);

    /// <returns>The <see cref="Delay"/> afterwards.</returns>
    public TimeSpan Spend(double tokens)
    {
        lock (_lock)
        {
            Refill();
            _tokens -= tokens;
            return _tokens >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(-_tokens / rate);
        }
    }

    /// <summary>Takes one token if there is one.</summary>
    public bool TryTake()
    {
        lock (_lock)
        {
            Refill();
            if (_tokens < 1)
                return false;
            _tokens--;
            return true;
        }
    }

    private void Refill()
    {
        long now = time.GetTimestamp();
        _tokens = Math.Min(_burst, _tokens + time.GetElapsedTime(_updated, now).TotalSeconds * rate);
        _updated = now;
    }
}
