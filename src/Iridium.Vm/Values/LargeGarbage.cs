using System.Runtime;

namespace Iridium.Vm.Values;

/// <summary>
/// .NET collects large objects in the background while allocation continues, so a loop that copies one large value can
/// grow a small process by many times the memory limit. So can one that keeps small values just long enough for them to
/// reach the oldest generation. This collects both in time. It changes no result and no charge.
/// </summary>
internal static class LargeGarbage
{
    /// <summary>
    /// .NET treats an object of 85,000 bytes as large, and doubling an array is charged for half of it.
    /// </summary>
    private const int MinBytes = 40_000;

    /// <summary>
    /// A program that holds less, garbage included, does not check after its slices: the heap is then growing for other
    /// reasons.
    /// </summary>
    public const long MinProgramBytes = 16 << 20;

    /// <summary>The bytes of large objects between two collections.</summary>
    private const long Allowance = 40 << 20;

    /// <summary>How much more than after the latest full collection may survive the partial ones.</summary>
    private const long MaxPromotedBytes = 24 << 20;

    /// <summary>
    /// A smaller heap, garbage included, is left to .NET: forced collections cost programs with big lists a tenth of
    /// their time.
    /// </summary>
    private const long MinHeapBytes = 124 << 20;

    /// <summary>
    /// A larger heap belongs to a busy host. A blocking collection would stall it, and the garbage matters less.
    /// </summary>
    private const long MaxLiveBytes = 256 << 20;

    /// <summary>
    /// Free memory beyond this is returned to the system: a growing buffer cannot reuse what its predecessors left.
    /// </summary>
    private const long MaxFreeBytes = 48 << 20;

    /// <summary>
    /// Blocking collections are paid from a credit that grows by a tenth of the elapsed time, so that a script cannot
    /// stall its host.
    /// </summary>
    private const long MaxCreditMilliseconds = 1000;

    private static readonly Lock Gate = new();
    private static long _allocated;
    private static int _collections;
    private static long _credit = MaxCreditMilliseconds;
    private static long _creditTime = Now;

#pragma warning disable RS0030 // This clock decides only when garbage is collected, which no program can observe.
    private static long Now => Environment.TickCount64;
#pragma warning restore RS0030

    /// <summary>Called before a large allocation.</summary>
    public static void Expect(long bytes)
    {
        if (bytes < MinBytes || Interlocked.Add(ref _allocated, bytes) <= Allowance || IsHeapSmall(bytes))
            return;
        lock (Gate)
        {
            _allocated = bytes;
            CollectUnlessBusy(releasesMemory: true);
        }
    }

    /// <summary>
    /// Called at each recount, and after the slices of a large program. Only a collection can have promoted anything
    /// since the last call.
    /// </summary>
    public static void CheckPromoted()
    {
        int collections = GC.CollectionCount(0);
        if (collections == _collections)
            return;
        _collections = collections;
        if (IsHeapSmall(0) || !HasPromotedTooMuch())
            return;
        lock (Gate)
            if (HasPromotedTooMuch())
                CollectUnlessBusy(releasesMemory: false);
    }

    private static bool IsHeapSmall(long added) =>
        GC.GetTotalMemory(forceFullCollection: false) + GC.GetGCMemoryInfo().FragmentedBytes + added < MinHeapBytes;

    private static bool HasPromotedTooMuch() =>
        LiveBytes(GC.GetGCMemoryInfo()) - LiveBytes(LatestFullCollection()) > MaxPromotedBytes;

    private static GCMemoryInfo LatestFullCollection()
    {
        (GCMemoryInfo blocking, GCMemoryInfo background) = (
            GC.GetGCMemoryInfo(GCKind.FullBlocking),
            GC.GetGCMemoryInfo(GCKind.Background)
        );
        return blocking.Index > background.Index ? blocking : background;
    }

    /// <param name="releasesMemory">
    /// Small objects can reuse free memory, so only large ones make it worth a second collection to return it.
    /// </param>
    private static void CollectUnlessBusy(bool releasesMemory)
    {
        if (LiveBytes(GC.GetGCMemoryInfo()) >= MaxLiveBytes)
            return;
        long started = Now;
        _credit = Math.Min(MaxCreditMilliseconds, _credit + (started - _creditTime) / 10);
        _creditTime = started;
        if (_credit <= 0)
        {
            CollectInBackground(deadline: started + MaxCreditMilliseconds);
            return;
        }
        GC.Collect();
        if (releasesMemory)
            ReleaseFreeMemory();
        _creditTime = Now;
        _credit -= _creditTime - started;
    }

    /// <summary>Only the threads that make the garbage wait for this collection.</summary>
    private static void CollectInBackground(long deadline)
    {
        if (GCSettings.LatencyMode == GCLatencyMode.Batch)
            return;
        long latest = LatestFullCollection().Index;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
#pragma warning disable RS0030 // .NET has no event for the end of a background collection, and no program can observe the delay.
        while (LatestFullCollection().Index == latest && Now < deadline)
            Thread.Sleep(1);
#pragma warning restore RS0030
    }

    private static void ReleaseFreeMemory()
    {
        GCMemoryInfo after = GC.GetGCMemoryInfo();
        if (after.TotalCommittedBytes - LiveBytes(after) > MaxFreeBytes)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    private static long LiveBytes(GCMemoryInfo info) => info.HeapSizeBytes - info.FragmentedBytes;
}
