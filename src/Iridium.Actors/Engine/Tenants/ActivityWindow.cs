using Iridium.Actors.Engine.Protocol;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>Counts one tenant's calls and failures on this node over the last few minutes. It is thread-safe.</summary>
/// <remarks>Intervals exist only where something happened, so an idle tenant costs almost nothing.</remarks>
internal sealed class ActivityWindow
{
    /// <summary>Bounds a tenant's recent failures and rejections in memory. The oldest are dropped.</summary>
    private const int MaxFailures = 20;

    /// <summary>Messages stay in the node's memory, and a program can make them very long.</summary>
    private const int MaxMessageLength = 300;

    /// <summary>The last bound is above a minute.</summary>
    private const int LatencyBuckets = 40;

    private readonly Lock _lock = new();
    private readonly List<Interval> _intervals = [];
    private readonly List<RecentFailure> _failures = [];
    private readonly OrderedDictionary<string, RecentRejection> _rejections = [];

    private sealed class Interval(DateTimeOffset start)
    {
        public DateTimeOffset Start => start;

        public long Calls { get; set; }

        public long Failures { get; set; }

        public int[] Latencies { get; } = new int[LatencyBuckets];
    }

    public void AddCalls(long count, DateTimeOffset now)
    {
        lock (_lock)
            IntervalAt(now).Calls += count;
    }

    public void AddLatency(TimeSpan waited, DateTimeOffset now)
    {
        int bucket = (int)
            Math.Clamp(Math.Ceiling(2 * Math.Log2(waited / ActivityInterval.LatencyBound(0))), 0, LatencyBuckets - 1);
        lock (_lock)
            IntervalAt(now).Latencies[bucket]++;
    }

    public void AddFailure(ProgramId program, ProgramFailure failure, DateTimeOffset now)
    {
        string message = Excerpt.Of(failure.Message, MaxMessageLength, ellipsis: "");
        var recent = new RecentFailure(program, failure with { Message = message, Traceback = "" });
        lock (_lock)
        {
            IntervalAt(now).Failures++;
            _failures.RemoveAll(earlier => earlier.Program == program);
            if (_failures.Count == MaxFailures)
                _failures.RemoveAt(0);
            _failures.Add(recent);
        }
    }

    public void AddRejection(string what, string reason, DateTimeOffset now)
    {
        (what, reason) = (Excerpt.Of(what), Excerpt.Of(reason, MaxMessageLength));
        lock (_lock)
        {
            if (!_rejections.Remove(what, out RecentRejection? earlier) && _rejections.Count == MaxFailures)
                _rejections.RemoveAt(0);
            _rejections.Add(what, new RecentRejection(what, reason, (earlier?.Count ?? 0) + 1, now));
        }
    }

    public NodeActivity Read(string node, MemoryBudget memory, DateTimeOffset now)
    {
        lock (_lock)
        {
            IEnumerable<ActivityInterval> intervals = _intervals
                .Where(one => now - one.Start <= ActivityInterval.Retention)
                .Select(one => new ActivityInterval(one.Start, one.Calls, one.Failures, [.. one.Latencies]));
            return new NodeActivity(
                node,
                memory.Programs,
                memory.UsedBytes,
                memory.BudgetBytes,
                [.. intervals],
                [.. _failures],
                [.. _rejections.Values]
            );
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _intervals.Clear();
            _failures.Clear();
            _rejections.Clear();
        }
    }

    private Interval IntervalAt(DateTimeOffset now)
    {
        if (_intervals is [.., var last] && now - last.Start < ActivityInterval.Length)
            return last;
        while (_intervals is [var first, ..] && now - first.Start > ActivityInterval.Retention)
            _intervals.RemoveAt(0);
        _intervals.Add(
            new Interval(new DateTimeOffset(now.UtcTicks - now.UtcTicks % ActivityInterval.Length.Ticks, TimeSpan.Zero))
        );
        return _intervals[^1];
    }
}
