namespace Iridium.Vm.Values;

/// <summary>
/// .NET collects large objects in the background while allocation goes on, so a loop that copies one large value can grow a small
/// process by many times the memory limit. This collects them in time. It changes no result and no charge.
/// </summary>
internal static class LargeGarbage
{
    /// <summary>Smaller objects are left to .NET.</summary>
    private const int MinBytes = 128 << 10;

    private const long Allowance = 40 << 20;

    /// <summary>A larger heap belongs to a busy host. A blocking collection would stall it, and the garbage matters less.</summary>
    private const long MaxLiveBytes = 256 << 20;

    /// <summary>Free memory beyond this is returned to the system: a growing buffer cannot reuse what its predecessors left.</summary>
    private const long MaxFreeBytes = 48 << 20;

    /// <summary>Collections are paid from a credit that grows by a tenth of the elapsed time, so that a script cannot stall its host.</summary>
    private const long MaxCreditMilliseconds = 1000;

    private static readonly Lock Gate = new();
    private static long _allocated;
    private static long _credit = MaxCreditMilliseconds;
    private static long _creditTime = Now;

#pragma warning disable RS0030 // This clock decides only when garbage is collected, which no program can observe.
    private static long Now => Environment.TickCount64;
#pragma warning restore RS0030

    /// <summary>Called before a large allocation.</summary>
    public static void Expect(long bytes)
    {
        if (bytes < MinBytes || Interlocked.Add(ref _allocated, bytes) <= Allowance) return;
        lock (Gate)
        {
            _allocated = bytes;
            long started = Now;
            _credit = Math.Min(MaxCreditMilliseconds, _credit + (started - _creditTime) / 10);
            if (_credit > 0 && LiveBytes(GC.GetGCMemoryInfo()) < MaxLiveBytes) Collect();
            _creditTime = Now;
            _credit -= _creditTime - started;
        }
    }

    private static void Collect()
    {
        GC.Collect();
        GCMemoryInfo after = GC.GetGCMemoryInfo();
        if (after.TotalCommittedBytes - LiveBytes(after) > MaxFreeBytes)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    private static long LiveBytes(GCMemoryInfo info) => info.HeapSizeBytes - info.FragmentedBytes;
}
