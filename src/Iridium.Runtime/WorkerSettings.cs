using System.Globalization;

namespace Iridium.Runtime;

/// <summary>What a node tells a worker when it starts it. It passes this in the worker's environment.</summary>
/// <param name="Parent">The node's process id.</param>
/// <param name="Threads">How many programs compute at once.</param>
/// <param name="HeapBytes">The limit of the worker's .NET heap.</param>
/// <param name="MaxFrameBytes">The size of the largest answer that the node accepts.</param>
internal sealed record WorkerSettings(int Parent, int Threads, bool UsesJit, long HeapBytes, int MaxFrameBytes)
{
    /// <summary>The variable that holds the settings.</summary>
    public const string Variable = "IRIDIUM_WORKER";

    /// <summary>
    /// Whether no request waits for the worker yet, so that it has time to prepare for its first call.
    /// </summary>
    public bool IsSpare { get; init; }

    /// <summary>Whether the native worker is preferred. It starts sooner and is smaller, but has no JIT.</summary>
    public bool IsNative { get; init; }

    /// <summary>The address space that .NET reserves for its heap. The heap needs gaps, to compact itself.</summary>
    private long HeapRangeBytes => HeapBytes + HeapBytes / 2;

    /// <summary>
    /// The limit of the worker's address space, which bounds its memory even if its code is hostile. Beside the heap
    /// there are libraries, compiled code and stacks, and .NET reserves a fifth of the limit for code.
    /// </summary>
    public long AddressSpaceBytes => (HeapRangeBytes + OtherBytes) * 4 / 3;

    private long OtherBytes => (512L << 20) + Threads * (24L << 20);

    /// <summary>Returns these settings with a heap that fits an inherited limit of the address space.</summary>
    public WorkerSettings Within(long? addressSpaceBytes)
    {
        // A very low limit would otherwise give a heap size of zero or less.
        const long MinHeapBytes = 64 << 20;
        if (addressSpaceBytes is not { } limit || AddressSpaceBytes <= limit)
            return this;
        long heapBytes = (limit / 4 * 3 - OtherBytes) / 3 * 2;
        return this with { HeapBytes = Math.Max(MinHeapBytes, heapBytes / MinHeapBytes * MinHeapBytes) };
    }

    public static WorkerSettings Parse(string text)
    {
        long[] values = Array.ConvertAll(text.Split(','), value => long.Parse(value, CultureInfo.InvariantCulture));
        return new WorkerSettings((int)values[0], (int)values[1], values[2] != 0, values[3], (int)values[4])
        {
            IsSpare = values[5] != 0,
        };
    }

    /// <summary>Returns these settings and those of .NET, which reads numbers in hexadecimal.</summary>
    public Dictionary<string, string> ToEnvironment() =>
        new()
        {
            [Variable] = string.Create(
                CultureInfo.InvariantCulture,
                $"{Parent},{Threads},{(UsesJit ? 1 : 0)},{HeapBytes},{MaxFrameBytes},{(IsSpare ? 1 : 0)}"
            ),
            ["DOTNET_GCHeapHardLimit"] = $"{HeapBytes:X}",
            ["DOTNET_GCRegionRange"] = $"{HeapRangeBytes:X}",
            // The filter hides the machine's free memory. The collector would often take it for full, and work far
            // harder.
            ["DOTNET_GCTotalPhysicalMemory"] = $"{AddressSpaceBytes:X}",
            // With 4 MiB, a native worker would collect its new library and image during the first event of a script
            // that imports requests, and with 6 MiB before the tenth (benchmark `workers`).
            ["DOTNET_GCgen0size"] = $"{(IsNative ? 8 : 16) << 20:X}",
            // A worker has its application's runtimeconfig.json, but scripts must not pay for extra collections.
            ["DOTNET_GCConserveMemory"] = "0",
            ["DOTNET_GCLOHThreshold"] = $"{1 << 20:X}",
            ["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1",
            ["MALLOC_ARENA_MAX"] = "1",
            // These features need files, shared memory or further threads.
            ["DOTNET_EnableDiagnostics"] = "0",
            ["DOTNET_EnableWriteXorExecute"] = "0",
            ["DOTNET_gcServer"] = "0",
            ["DOTNET_gcConcurrent"] = "0",
            // By default, each worker would optimize all the code of an event after 30 of them.
            ["DOTNET_TC_CallCountThreshold"] = $"{1000:X}",
            // The thread that optimizes hot methods must not end when it is idle, because it could not be started
            // again.
            ["DOTNET_TC_BackgroundWorkerTimeoutMs"] = "7FFFFFFF",
        };
}
