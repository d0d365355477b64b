using System.Runtime.InteropServices;
using Iridium.Vm.Execution;

namespace Iridium.Palladium;

/// <summary>
/// A backstop that watches the CPU time and the allocations of the thread that runs a machine. Create one for each
/// machine.
/// </summary>
/// <remarks>
/// What is charged earns an allowance, at about ten times the highest real price. What is not covered by it is deducted
/// from a margin, which later slices can refill but not exceed. Time spent in garbage collection or waiting for a core
/// does not count.
/// </remarks>
internal sealed class ThreadBackstop : IBackstop
{
    /// <summary>Far above the real cost of fuel, so that correctly charged work stays within it.</summary>
    private const long NanosecondsPerFuel = 2000;

    /// <summary>Allows for temporary objects, which are not charged as the program's memory.</summary>
    private const long BytesPerFuel = 256;

    /// <summary>Allows for .NET allocating more than is charged, as when a buffer grows by copying.</summary>
    private const long BytesPerChargedByte = 8;

    /// <summary>
    /// The thread's CPU clock needs a system call, so it is read at most once for each tick of the coarse wall clock.
    /// </summary>
    [ThreadStatic]
    private static Sample _lastSample;

    private Sample _start;
    private long _allocatedAtStart;
    private long _allocatedEarlier;
    private long _allocated;
    private long _tick;
    private long _nanoseconds;

    // The parts of the margins that were used up before this slice, and including it.
    private (long Nanoseconds, long Bytes) _carried,
        _overdrawn;

    /// <summary>
    /// CPU time that may go uncharged. The default of 3 s leaves room for just-in-time compilation and for loading
    /// tables.
    /// </summary>
    public TimeSpan TimeMargin { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Bytes that may be allocated uncharged. The default is 192 MiB.</summary>
    public long MemoryMargin { get; init; } = 192 << 20;

    /// <inheritdoc/>
    public long AllocatedBytes => _allocatedEarlier + _allocated;

    /// <summary>
    /// The CPU time of the calling thread. Where the system does not provide it, it stays zero and only memory is
    /// watched.
    /// </summary>
    internal static TimeSpan ThreadTime
    {
        get
        {
            if (OperatingSystem.IsWindows())
                return GetThreadTimes(CurrentWindowsThread, out _, out _, out long kernel, out long user) == 0
                    ? default
                    : new TimeSpan(kernel + user);
            int clock =
                OperatingSystem.IsLinux() ? 3
                : OperatingSystem.IsMacOS() ? 16
                : -1;
            return clock < 0 || ClockGetTime(clock, out TimeSpec time) != 0
                ? default
                : new TimeSpan(time.Seconds * TimeSpan.TicksPerSecond + time.Nanoseconds / TimeSpan.NanosecondsPerTick);
        }
    }

    /// <inheritdoc/>
    public void BeginSlice()
    {
        _carried = (Math.Max(0, _overdrawn.Nanoseconds), Math.Max(0, _overdrawn.Bytes));
        _start = SampleAt(_tick = Environment.TickCount64);
        _allocatedEarlier = AllocatedBytes;
        _nanoseconds = 0;
        _allocated = 0;
        _allocatedAtStart = GC.GetAllocatedBytesForCurrentThread();
    }

    /// <inheritdoc/>
    public void Check(long fuel, long bytes)
    {
        long tick = Environment.TickCount64;
        if (tick != _tick)
        {
            Sample now = SampleAt(_tick = tick);
            // Pauses that other threads caused are subtracted too, which errs on the side of the program.
            _nanoseconds = Math.Max(0, (long)(now.Cpu - _start.Cpu - (now.Paused - _start.Paused)).TotalNanoseconds);
        }
        _allocated = GC.GetAllocatedBytesForCurrentThread() - _allocatedAtStart;
        _overdrawn = (
            _carried.Nanoseconds + _nanoseconds - fuel * NanosecondsPerFuel,
            _carried.Bytes + _allocated - fuel * BytesPerFuel - bytes * BytesPerChargedByte
        );
        if (_overdrawn.Nanoseconds > TimeMargin.Ticks * TimeSpan.NanosecondsPerTick || _overdrawn.Bytes > MemoryMargin)
            Trip(fuel, bytes);
    }

    private void Trip(long fuel, long bytes)
    {
        string what = _overdrawn.Bytes > MemoryMargin ? "memory" : "CPU time";
        _overdrawn = default;
        throw new HostFailureException(
            $"The program took far more {what} than it was charged for: its last slice took "
                + $"{_nanoseconds / 1_000_000} ms and allocated "
                + $"{_allocated} bytes for {fuel} fuel and {bytes} charged bytes. "
                + $"This is a bug in Iridium's metering; please report it."
        );
    }

    private static Sample SampleAt(long tick) =>
        _lastSample.Tick == tick ? _lastSample : _lastSample = new Sample(tick, ThreadTime, GC.GetTotalPauseDuration());

    private const nint CurrentWindowsThread = -2;

    [DllImport("kernel32")]
    private static extern int GetThreadTimes(
        nint thread,
        out long creation,
        out long exit,
        out long kernel,
        out long user
    );

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ClockGetTime(int clock, out TimeSpec time);

    private readonly record struct Sample(long Tick, TimeSpan Cpu, TimeSpan Paused);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
