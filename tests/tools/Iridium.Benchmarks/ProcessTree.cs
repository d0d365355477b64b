using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Iridium.Benchmarks;

/// <summary>Measures a node together with its workers, which are its child processes. It needs Linux.</summary>
internal static class ProcessTree
{
    /// <summary>Linux reports CPU time in hundredths of a second.</summary>
    private const double MillisecondsPerTick = 10;

    /// <summary>Returns the CPU time of a process and its children, including those that have ended.</summary>
    public static double CpuMilliseconds(Process root) => MembersOf(root).Sum(CpuMilliseconds);

    public static double CpuMilliseconds(int process)
    {
        if (Read($"/proc/{process}/stat") is not { Length: > 0 } status)
            return 0;
        // These are utime, stime, cutime and cstime; see proc_pid_stat(5). The name before them can contain spaces.
        string[] times = status[(status.LastIndexOf(')') + 2)..].Split(' ')[11..15];
        return MillisecondsPerTick * times.Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture));
    }

    /// <summary>Returns the CPU time of one process without the rounding to ticks.</summary>
    public static double ExactCpuMilliseconds(int process)
    {
        long[] time = [0, 0];
        return clock_getcpuclockid(process, out int clock) == 0 && clock_gettime(clock, time) == 0
            ? time[0] * 1e3 + time[1] / 1e6
            : throw new InvalidOperationException($"Process {process} has ended.");
    }

    /// <summary>
    /// Returns the proportional set size (PSS) of a process and its children, in which a shared page counts once.
    /// </summary>
    /// <param name="kind">Another line of <c>smaps_rollup</c> to sum instead.</param>
    public static double Megabytes(Process root, string kind = "Pss") =>
        MembersOf(root).Sum(member => Megabytes(member, kind));

    /// <param name="kind">A line of <c>smaps_rollup</c>.</param>
    public static double Megabytes(int process, string kind) =>
        Read($"/proc/{process}/smaps_rollup")
            .Split('\n')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.FirstOrDefault() == $"{kind}:")
            .Sum(words => long.Parse(words[1], CultureInfo.InvariantCulture) * 1024 / 1e6);

    /// <summary>Returns the largest <see cref="Megabytes(Process, string)"/> until some work has ended.</summary>
    public static async Task<double> PeakMegabytesAsync(Process root, Task work, TimeSpan interval)
    {
        double peak = Megabytes(root);
        while (!work.IsCompleted)
        {
            await Task.WhenAny(work, Task.Delay(interval));
            peak = Math.Max(peak, Megabytes(root));
        }
        await work;
        return peak;
    }

    /// <summary>Returns the id of a process, followed by those of its children.</summary>
    public static IEnumerable<int> MembersOf(Process root) =>
        Directory
            .GetDirectories($"/proc/{root.Id}/task")
            .SelectMany(thread => Read($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(int.Parse)
            .Prepend(root.Id);

    /// <returns>An empty text if the process or thread has ended.</returns>
    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException)
        {
            return "";
        }
    }

    [DllImport("libc")]
    private static extern int clock_getcpuclockid(int process, out int clock);

    [DllImport("libc")]
    private static extern int clock_gettime(int clock, [Out] long[] time);
}
