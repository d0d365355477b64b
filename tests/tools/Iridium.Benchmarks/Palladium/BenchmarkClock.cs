using System.Diagnostics;
using System.Runtime.InteropServices;
using Iridium.Benchmarks.Vm;

namespace Iridium.Benchmarks.Palladium;

/// <summary>How long a run took, and what it printed.</summary>
internal readonly record struct Timed(double Seconds, string Output);

/// <summary>Measures elapsed time or, on Linux and if asked to, CPU time.</summary>
internal sealed partial class BenchmarkClock(bool cpuTime)
{
    private const int EndedChildren = -1;

    public bool IsCpuTime { get; } = cpuTime && OperatingSystem.IsLinux();

    /// <summary>The argument that tells a child process which clock to use.</summary>
    public string Name => IsCpuTime ? "cpu" : "elapsed";

    /// <summary>Returns seconds since an arbitrary moment. CPU time is that of the calling thread.</summary>
    public double Now() => IsCpuTime ? ThreadClock.Now() / 1e9 : (double)Stopwatch.GetTimestamp() / Stopwatch.Frequency;

    /// <summary>Runs a process to its end. CPU time includes all of its threads.</summary>
    /// <exception cref="InvalidOperationException">The process failed.</exception>
    public Timed TimeProcess(string program, params string[] arguments)
    {
        double start = IsCpuTime ? ChildSeconds() : Now();
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true }
        )!;
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0
            ? new Timed((IsCpuTime ? ChildSeconds() : Now()) - start, output)
            : throw new InvalidOperationException(
                $"`{program} {string.Join(' ', arguments)}` exited with code {process.ExitCode}."
            );
    }

    private static unsafe double ChildSeconds()
    {
        // struct rusage has 18 words and starts with the user and system times, in seconds and microseconds.
        nint* usage = stackalloc nint[18];
        return GetResourceUsage(EndedChildren, usage) == 0
            ? usage[0] + usage[2] + (usage[1] + usage[3]) / 1e6
            : throw new InvalidOperationException("getrusage failed. Run without --cpu-time.");
    }

    [LibraryImport("libc", EntryPoint = "getrusage")]
    private static unsafe partial int GetResourceUsage(int who, nint* usage);
}
