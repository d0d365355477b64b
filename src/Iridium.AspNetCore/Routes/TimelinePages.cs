using System.Globalization;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Runtime.Debugger;

namespace Iridium.AspNetCore.Routes;

/// <summary>Pages through a program's timeline, latest first.</summary>
/// <remarks>
/// A cursor is the position of the last entry and the number of entries at that position so far. Unlike an index, it
/// stays valid while the program continues.
/// </remarks>
internal static class TimelinePages
{
    public static async Task<Page<TimelineEntry>> ReadAsync(ApiRequest request, ProgramHandle program)
    {
        (long position, int seen) = ParseCursor(request.Text(Page.After));

        HistoryHandle history = await program.OpenHistoryAsync(request.Cancellation);
        var rest = WithCursors(history.GetTimeline(request.Cancellation))
            .SkipWhile(one => one.Position > position || (one.Position == position && one.Count <= seen));
        Page<Placed> page = await Page.TakeAsync(request, rest.ToAsyncEnumerable(), one =>
            FormattableString.Invariant($"{one.Position}-{one.Count}")
        );
        return new Page<TimelineEntry>([.. page.Items.Select(one => one.Entry)], page.Next);
    }

    private static IEnumerable<Placed> WithCursors(IEnumerable<TimelineEntry> timeline)
    {
        long position = -1;
        int count = 0;
        foreach (TimelineEntry entry in timeline)
        {
            long next = entry.End ?? entry.Start;
            count = next == position ? count + 1 : 1;
            position = next;
            yield return new Placed(entry, position, count);
        }
    }

    private static (long Position, int Seen) ParseCursor(string? text) =>
        text is null ? (long.MaxValue, 0)
        : text.Split('-') is [var first, var second]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out long position)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out int seen)
            ? (position, seen)
        : throw ApiProblem.BadRequest("'after' must be the value of 'next' of the previous page.");

    private sealed record Placed(TimelineEntry Entry, long Position, int Count);
}
