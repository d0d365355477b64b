using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Features.Hooks;

/// <summary>What a node keeps for the hooks of one tenant. It is thread-safe.</summary>
internal sealed class TenantHooks(TimeProvider time)
{
    /// <summary>Bounds the requests that wait for the tenant's worker, and so the node's memory in a flood.</summary>
    private const long MaxBytesInFlight = 64 << 20;

    private long _bytesInFlight;

    /// <summary>Its functions as they were last read; null if they never were.</summary>
    public HookTable? Table { get; set; }

    /// <summary>Held while <see cref="Table"/> is read.</summary>
    public SemaphoreSlim Loading { get; } = new(1);

    /// <summary>The asks that it may log. Failures have their own, so that successes cannot hide them.</summary>
    public TokenBucket Successes { get; } = new(rate: 1, burst: 100, time);

    /// <inheritdoc cref="Successes"/>
    public TokenBucket Failures { get; } = new(rate: 1, burst: 100, time);

    /// <summary>Whether an ask has been left out since the latest one that was logged.</summary>
    public bool HasSkipped { get; set; }

    /// <summary>Counts an ask's bytes until <see cref="Leave"/>. The only one in flight always fits.</summary>
    public bool TryEnter(long bytes)
    {
        if (Interlocked.Add(ref _bytesInFlight, bytes) <= Math.Max(bytes, MaxBytesInFlight))
            return true;
        Leave(bytes);
        return false;
    }

    public void Leave(long bytes) => Interlocked.Add(ref _bytesInFlight, -bytes);
}
