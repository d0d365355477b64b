namespace Iridium.AspNetCore.Http;

/// <summary>The memory that the bodies and results in flight share.</summary>
/// <remarks>
/// A caller can start large requests up to three eighths of it. Those may grow to a half, so that some complete however
/// many arrive, and no request is charged more than that. The last quarter is only for callers that use little, so
/// that even several callers with large requests leave room for the others.
/// </remarks>
internal sealed class MemoryBudget(long limit)
{
    /// <summary>
    /// What each request may use outside the budget, so that large requests cannot starve small ones.
    /// </summary>
    private const long Allowance = 32 << 10;

    private readonly Dictionary<string, long> _usedBy = [];
    private long _used;

    /// <summary>Returns an empty reservation for one request of a caller.</summary>
    public Reservation For(string account) => new(this, account);

    /// <param name="held">What the request has been charged so far.</param>
    private bool TryCharge(string account, long held, long change)
    {
        lock (_usedBy)
        {
            long own = _usedBy.GetValueOrDefault(account);
            long share = held == 0 && own > 0 ? limit / 8 * 3 : limit / 2;
            long room = own + change <= limit / 64 ? limit : limit / 4 * 3;
            if (change > 0 && (own + change > share || _used + change > room))
                return false;
            _used += change;
            if (own + change == 0)
                _usedBy.Remove(account);
            else
                _usedBy[account] = own + change;
            return true;
        }
    }

    // A request that is within all other limits can run as its caller's only large one.
    private long ChargeFor(long bytes) => Math.Clamp(bytes - Allowance, 0, limit / 2);

    public sealed class Reservation(MemoryBudget budget, string account)
    {
        public long Bytes { get; private set; }

        /// <returns>
        /// False if the budget has no room, in which case the reservation is unchanged. Shrinking always succeeds.
        /// </returns>
        public bool TryResize(long bytes)
        {
            long held = budget.ChargeFor(Bytes);
            long wanted = budget.ChargeFor(bytes);
            if (wanted != held && !budget.TryCharge(account, held, wanted - held))
                return false;
            Bytes = bytes;
            return true;
        }
    }
}
