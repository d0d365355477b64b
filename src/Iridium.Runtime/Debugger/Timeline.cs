using Iridium.Runtime.Execution;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Debugger;

/// <summary>
/// Lists what a program did. The journal has only its inputs, so results come from replaying one segment after another,
/// latest first.
/// </summary>
/// <param name="end">The latest known position.</param>
/// <param name="instance">The program's number in the store.</param>
internal sealed class Timeline(
    IReadOnlyList<HistorySegment> segments,
    IEngine engine,
    long end,
    TimelineCache cache,
    long instance
)
{
    /// <summary>The search for the start of an entry ends after earlier segments with this many commits.</summary>
    private const int MaxLookBack = 1000;

    private readonly List<TimelineMark>?[] _marks = new List<TimelineMark>?[segments.Count];
    private readonly int?[] _versions = new int?[segments.Count];

    /// <remarks>The event loop's own waits are left out.</remarks>
    public IEnumerable<TimelineEntry> Read(CancellationToken cancellationToken) =>
        ReadAll(cancellationToken)
            .Where(entry =>
                entry.Kind != TimelineEntryKind.HostCall || !entry.Name.StartsWith("_tasks.", StringComparison.Ordinal)
            );

    private IEnumerable<TimelineEntry> ReadAll(CancellationToken cancellationToken)
    {
        Dictionary<object, int> ended = [];
        for (int segment = segments.Count - 1; segment >= 0; segment--)
        {
            List<TimelineMark> marks = MarksOf(segment, cancellationToken);
            for (int index = marks.Count - 1; index >= 0; index--)
            {
                TimelineMark mark = marks[index];
                int open = ended.GetValueOrDefault(mark.Key);
                if (mark.IsEnd || open > 0)
                    ended[mark.Key] = open + (mark.IsEnd ? 1 : -1);
                if (mark.IsEnd)
                    yield return Complete(mark, FindStart(segment, index, cancellationToken));
                else if (open == 0 && !HasGapAfter(segment))
                    yield return WithArguments(segment, index, cancellationToken).Describe();
            }
            if (segment > 0 && ChangeBefore(segment) is { } change)
                yield return change;
        }
    }

    /// <summary>Returns the upgrade or restore whose snapshot starts a segment; null if there is none.</summary>
    private TimelineEntry? ChangeBefore(int segment)
    {
        int from = VersionOf(segment - 1);
        int to = VersionOf(segment);
        HistorySegment next = segments[segment];
        VersionChange? restore = segments[segment - 1].FinalRestore;
        if (restore is null && from == to)
            return null;
        string migrations = string.Join(
            ", ",
            segments[segment - 1].FinalUpgrade?.Migrations.Select(name => $"{name}()") ?? []
        );
        string upgrade = $"version {from} to {to}{(migrations.Length == 0 ? "" : $", migrated by {migrations}")}";
        (TimelineEntryKind kind, string name) = restore switch
        {
            null => (TimelineEntryKind.Upgrade, upgrade),
            { Retry: { } retry } => (TimelineEntryKind.Retry, $"retried {retry.Function}(), on version {to}"),
            _ => (TimelineEntryKind.Restore, $"restored to entry {restore.Point}, on version {to}"),
        };
        return new TimelineEntry(kind, name, next.Position, next.Position)
        {
            Time = next.Time,
            Version = to,
            SequenceNr = next.Snapshot!.Value.SequenceNr,
        };
    }

    private int VersionOf(int segment) => _versions[segment] ??= segments[segment].Version;

    /// <summary>
    /// Whether entries were pruned after a segment, so that what started in it may have ended unseen.
    /// </summary>
    private bool HasGapAfter(int segment) => segments.Skip(segment).SkipLast(1).Any(later => later.Entries.Count == 0);

    private static TimelineEntry Complete(TimelineMark last, TimelineMark? first)
    {
        TimelineEntry outcome = last.Describe();
        TimelineEntry begun = first?.Describe() ?? outcome;
        TimeSpan? duration =
            last.Time - (first?.Time ?? (outcome.Kind == TimelineEntryKind.Call ? outcome.Time : null));
        return outcome with
        {
            Kind = begun.Kind,
            Name = begun.Name,
            Call = begun.Call,
            Program = begun.Program,
            Arguments = begun.Arguments,
            Start = begun.Start,
            Time = begun.Time,
            Duration = duration is { } known
                ? TimeSpan.FromMilliseconds(Math.Max(0, Math.Floor(known.TotalMilliseconds)))
                : null,
            Failure = outcome.Failure is { } failure ? failure with { Time = last.Time ?? begun.Time } : null,
        };
    }

    private TimelineMark? FindStart(int segment, int before, CancellationToken cancellationToken)
    {
        TimelineMark last = _marks[segment]![before];
        if (last.Key is TimelineRecorder.Unpaired)
            return null;
        int commits = -segments[segment].Entries.Count;
        for (int earlier = segment; earlier >= 0 && commits < MaxLookBack; earlier--)
        {
            commits += segments[earlier].Entries.Count;
            List<TimelineMark> marks = MarksOf(earlier, cancellationToken);
            for (int index = (earlier == segment ? before : marks.Count) - 1; index >= 0; index--)
            {
                if (!marks[index].IsEnd && marks[index].Key.Equals(last.Key))
                    return WithArguments(earlier, index, cancellationToken);
            }
        }
        return null;
    }

    /// <summary>Returns a start. A call that a retry has resumed gets the arguments of its first attempt.</summary>
    private TimelineMark WithArguments(int segment, int index, CancellationToken cancellationToken)
    {
        TimelineMark start = _marks[segment]![index];
        if (!start.IsResumption || FindStart(segment, index, cancellationToken) is not { } first)
            return start;
        return start with { Describe = () => start.Describe() with { Arguments = first.Describe().Arguments } };
    }

    private List<TimelineMark> MarksOf(int index, CancellationToken cancellationToken)
    {
        if (_marks[index] is { } known)
            return known;
        HistorySegment? next = segments.ElementAtOrDefault(index + 1);
        // Without entries there is nothing to find, and a one-shot program would compute its way through everything
        // that was pruned.
        if (next is not null && segments[index].Entries.Count == 0)
            return _marks[index] = [];
        // An upgrade takes one position, so that a call which has waited for it starts in the next segment.
        long last = next is null
            ? end
            : next.Position - (ChangeBefore(index + 1) is { Kind: TimelineEntryKind.Upgrade } ? 1 : 0);
        HistorySegment segment = segments[index];
        long steps = next?.Steps ?? long.MaxValue;
        long snapshot = segment.Snapshot?.SequenceNr ?? 0;
        // The last segment of a history grows, so its end is part of the key.
        var key = (instance, segment.Time, snapshot, segment.Entries.Count, segment.Position, last, steps);
        return _marks[index] = cache.GetOrAdd(key, () =>
        {
            var recorder = new TimelineRecorder(segment, last, steps);
            if (index > 0 && segments[index - 1].FinalRestore?.Retry is { } retry)
                recorder.Resume(retry);
            recorder.Run(new CopyRunner(engine, cancellationToken));
            return recorder.Marks;
        });
    }
}
