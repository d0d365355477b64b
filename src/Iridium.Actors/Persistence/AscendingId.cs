namespace Iridium.Actors.Persistence;

/// <summary>
/// Makes the ids of instances and jobs. They ascend with time, which keeps the store's indexes compact and its lists in
/// order. The store rejects the rare duplicate of two processes. It is thread-safe.
/// </summary>
internal static class AscendingId
{
    private const int RandomBits = 20;

    private static readonly Lock Gate = new();
    private static long _latest;

    /// <summary>Returns an id that is greater than all earlier ones of this process.</summary>
    public static long Next()
    {
        long time = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() << RandomBits;
        long candidate = time + Random.Shared.Next(1 << RandomBits);
        lock (Gate)
        {
            _latest = Math.Max(_latest + 1, candidate);
            return _latest;
        }
    }
}
