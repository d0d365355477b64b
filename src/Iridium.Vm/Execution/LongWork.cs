namespace Iridium.Vm.Execution;

/// <summary>
/// Lets a host limit how many of its threads do work that cannot be interrupted and may need much scratch memory: an
/// instruction that costs more than 65,536 fuel, or counting, serializing or restoring more than 1 MiB of a heap.
/// </summary>
/// <remarks>
/// The hook belongs to a thread and not to a machine, because upgrades, queries and undo create machines of their own.
/// </remarks>
public static class LongWork
{
    /// <summary>
    /// Called on this thread before such work, and possibly again during it. It may block, and must not throw. No lock
    /// is held during the call, and no result or charge depends on it.
    /// </summary>
    [field: ThreadStatic]
    public static Action? Starting { get; set; }

    internal static void Announce() => Starting?.Invoke();

    /// <summary>
    /// Announces a walk over a heap when it turns out to be long. <see cref="Values.Meter.Used"/> cannot tell, because
    /// it includes garbage.
    /// </summary>
    internal struct HeapWalk
    {
        private const long MaxShortBytes = 1 << 20;

        private long _bytes;

        /// <summary>Call it before the bytes are processed.</summary>
        public void Add(long bytes)
        {
            if ((_bytes += bytes) <= MaxShortBytes)
                return;
            _bytes = long.MinValue;
            Announce();
        }
    }
}
