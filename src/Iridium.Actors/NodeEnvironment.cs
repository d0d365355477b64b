using System.Security.Cryptography;

namespace Iridium.Actors;

/// <summary>
/// The only source of time and randomness for a node's protocol. The simulator replaces it, so that a seed decides a
/// whole run. It is thread-safe.
/// </summary>
/// <param name="time">The machine's clock and timers. The programs' clock can be another.</param>
/// <param name="random">It need not be unpredictable.</param>
internal class NodeEnvironment(TimeProvider time, Random random)
{
    /// <summary>Makes collisions between nodes unlikely, and leaves 43 bits for Unix time in milliseconds.</summary>
    private const int RandomIdBits = 20;

    private long _latestId;

    /// <summary>The environment of a real process.</summary>
    public static NodeEnvironment Default { get; } =
        new(TimeProvider.System, Random.Shared) { Cores = Environment.ProcessorCount, MeasuresCpu = true };

    /// <summary>The processors that the node may use. A simulated node has the same on every machine.</summary>
    public int Cores { get; private init; } = 2;

    /// <summary>Whether CPU time affects who goes next. It differs between two simulations of one seed.</summary>
    public bool MeasuresCpu { get; private init; }

    public TimeProvider Time => time;

    public Random Random => random;

    /// <summary>A monotonic clock.</summary>
    public TimeSpan Elapsed => time.GetElapsedTime(startingTimestamp: 0);

    /// <summary>The same clock as <see cref="Elapsed"/>, in milliseconds.</summary>
    public long Milliseconds => Elapsed.Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>Returns random bytes that nobody can predict.</summary>
    public virtual byte[] NewSecret(int length) => RandomNumberGenerator.GetBytes(length);

    /// <summary>
    /// Returns the id of a new instance or job. Ids ascend with time, which keeps the store's indexes compact and its
    /// lists in order. The store rejects the rare duplicate of two processes.
    /// </summary>
    public long NewAscendingId()
    {
        long candidate = (time.GetUtcNow().ToUnixTimeMilliseconds() << RandomIdBits) + random.Next(1 << RandomIdBits);
        while (true)
        {
            long latest = Volatile.Read(ref _latestId);
            long next = Math.Max(latest + 1, candidate);
            if (Interlocked.CompareExchange(ref _latestId, next, latest) == latest)
                return next;
        }
    }
}
