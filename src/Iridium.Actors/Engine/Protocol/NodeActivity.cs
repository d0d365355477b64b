using System.Collections.Immutable;

namespace Iridium.Actors.Engine.Protocol;

/// <summary>
/// What one tenant did on one node in the last few minutes. It is kept in memory, and starts again with the node.
/// </summary>
/// <param name="Node">The node's alias.</param>
/// <param name="ActivePrograms">The programs in the node's memory, of all tenants.</param>
/// <param name="ReservedBytes">The memory that they have reserved.</param>
/// <param name="BudgetBytes">The node's memory budget.</param>
/// <param name="Intervals">
/// The intervals in which something happened, oldest first. The last one may not have ended.
/// </param>
/// <param name="Failures">
/// The latest failures of the programs that ran there, oldest first, one for each program, without tracebacks.
/// </param>
/// <param name="Rejections">What the node has rejected most recently.</param>
internal sealed record NodeActivity(
    string Node,
    int ActivePrograms,
    long ReservedBytes,
    long BudgetBytes,
    ImmutableArray<ActivityInterval> Intervals,
    ImmutableArray<RecentFailure> Failures,
    RecentRejection[] Rejections
);

/// <summary>The rejections of one kind of call or event, with the reason for the latest.</summary>
internal sealed record RecentRejection(string What, string Reason, long Count, DateTimeOffset LastAt);

/// <summary>The counts of one interval.</summary>
/// <param name="Start">When it began. It is a multiple of <see cref="Length"/> on every node.</param>
/// <param name="Calls">The calls that programs on the node completed, timers included.</param>
/// <param name="Failures">The calls and one-shot programs that failed there.</param>
/// <param name="Latencies">
/// A histogram of how long the node's clients waited: item <c>i</c> counts the waits up to <see cref="LatencyBound"/>.
/// </param>
internal sealed record ActivityInterval(DateTimeOffset Start, long Calls, long Failures, ImmutableArray<int> Latencies)
{
    /// <summary>The length of every interval.</summary>
    public static TimeSpan Length => TimeSpan.FromSeconds(5);

    /// <summary>How long an interval is kept.</summary>
    public static TimeSpan Retention => TimeSpan.FromMinutes(5);

    /// <summary>
    /// Returns the upper bound of an item of <see cref="Latencies"/>. The bounds start at 0.1 ms and double every two
    /// items.
    /// </summary>
    public static TimeSpan LatencyBound(int index) => TimeSpan.FromMilliseconds(0.1 * Math.Pow(2, index / 2.0));
}

/// <summary>A failure and the program that it happened in.</summary>
internal sealed record RecentFailure(ProgramId Program, ProgramFailure Failure);
