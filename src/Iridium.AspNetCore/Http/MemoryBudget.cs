namespace Iridium.AspNetCore.Http;

/// <summary>The memory that the bodies and results in flight share.</summary>
internal sealed class MemoryBudget(long limit)
{
    /// <summary>What each request may use outside the budget, so that large requests cannot starve small ones.</summary>
    private const long Allowance = 32 << 10;

    private long _used;

    public long Used => Volatile.Read(ref _used);

    /// <summary>Raises what one request holds.</summary>
    /// <param name="held">The request's total so far, which it passes to <see cref="Release"/> at its end.</param>
    public bool TryReserve(ref long held, long bytes)
    {
        long charge = ChargeFor(held + bytes) - ChargeFor(held);
        if (charge > 0 && Interlocked.Add(ref _used, charge) > limit)
        {
            Interlocked.Add(ref _used, -charge);
            return false;
        }
        held += bytes;
        return true;
    }

    public void Release(ref long held)
    {
        if (held > Allowance) Interlocked.Add(ref _used, -ChargeFor(held));
        held = 0;
    }

    // A request that is within all other limits can always run alone.
    private long ChargeFor(long bytes) => Math.Clamp(bytes - Allowance, 0, limit);
}
