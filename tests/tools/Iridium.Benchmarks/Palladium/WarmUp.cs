using System.Diagnostics;
using System.Runtime;

namespace Iridium.Benchmarks.Palladium;

/// <summary>Brings code to the state that it has in a host that has been running for a while.</summary>
internal static class WarmUp
{
    /// <summary>.NET optimizes a method in several steps, and waits 100 ms or more between them.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(0.7);

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(40);

    /// <summary>Repeats the work until a period passes in which compiling takes less than 3 % of the time.</summary>
    public static void UntilCompiled(Action work)
    {
        var total = Stopwatch.StartNew();
        TimeSpan began,
            compiled;
        do
        {
            (began, compiled) = (total.Elapsed, JitInfo.GetCompilationTime());
            do work();
            while (total.Elapsed - began < Period);
        } while (JitInfo.GetCompilationTime() - compiled > 0.03 * (total.Elapsed - began) && total.Elapsed < Limit);
    }
}
