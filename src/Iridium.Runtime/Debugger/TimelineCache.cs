using BitFaster.Caching;
using BitFaster.Caching.Lru;

namespace Iridium.Runtime.Debugger;

/// <summary>
/// Keeps what a <see cref="Timeline"/> has found in segments with few entries. After long calls, one page of a timeline
/// spans hundreds of those, and each takes a second to replay. It is thread-safe.
/// </summary>
internal sealed class TimelineCache
{
    /// <summary>Several pages of such timelines.</summary>
    private const int MaxSegments = 2048;

    /// <summary>Bounds the cache's memory. A segment with more fills much of a page by itself.</summary>
    private const int MaxCharactersPerSegment = 16_000;

    /// <summary>The size of a mark without its texts.</summary>
    private const int MarkCharacters = 200;

    private readonly ICache<object, List<TimelineMark>> _marks = new ConcurrentLruBuilder<object, List<TimelineMark>>()
        .WithCapacity(MaxSegments)
        .WithExpireAfterAccess(TimeSpan.FromHours(1))
        .Build();

    /// <param name="key">Identifies the replay.</param>
    public List<TimelineMark> GetOrAdd(object key, Func<List<TimelineMark>> replay)
    {
        if (_marks.TryGet(key, out List<TimelineMark>? known))
            return known;
        List<TimelineMark> marks = replay();
        if (marks.Count > MaxCharactersPerSegment / MarkCharacters)
            return marks;
        // A mark that has not been formatted refers to the replayed machine.
        marks = marks.ConvertAll(Format);
        if (marks.Sum(mark => SizeOf(mark.Describe())) <= MaxCharactersPerSegment)
            _marks.AddOrUpdate(key, marks);
        return marks;
    }

    private static TimelineMark Format(TimelineMark mark)
    {
        TimelineEntry entry = mark.Describe();
        return mark with { Describe = () => entry };
    }

    private static long SizeOf(TimelineEntry entry) =>
        MarkCharacters
        + entry.Name.Length
        + entry.Arguments.Length
        + (entry.Result?.Length ?? 0)
        + (entry.Failure is { } failure ? failure.Type.Length + failure.Message.Length + failure.Traceback.Length : 0);
}
