namespace Iridium.Dashboard.Pages;

/// <summary>
/// Compares two texts by lines, as in Myers, "An O(ND) Difference Algorithm and Its Variations". The search has a
/// budget that is linear in the texts. Beyond it, all lines between the first and the last change count as changed.
/// </summary>
internal static class LineDiff
{
    /// <summary>The search keeps half the square of this many numbers.</summary>
    private const int MaxEdits = 1000;

    /// <summary>How often the search may compare each character. Only repetitive texts need more.</summary>
    private const int MaxPasses = 16;

    /// <summary>
    /// Returns the new text's lines with the removed ones in between. Change is -1 for removed, 1 for added, and
    /// otherwise 0.
    /// </summary>
    public static IEnumerable<(int Change, int Number, ReadOnlyMemory<char> Text)> Of(
        SourceLines before,
        SourceLines after
    )
    {
        int common = Math.Min(before.Count, after.Count);
        int head = 0;
        while (head < common && before[head].Span.SequenceEqual(after[head].Span))
            head++;
        int tail = 0;
        while (
            head + tail < common
            && before[before.Count - 1 - tail].Span.SequenceEqual(after[after.Count - 1 - tail].Span)
        )
            tail++;
        (HashSet<int> Removed, HashSet<int> Added)? edits = head + tail < common ? Search(before, after, head) : null;
        return Lines();

        IEnumerable<(int, int, ReadOnlyMemory<char>)> Lines()
        {
            for (int from = 0, to = 0; from < before.Count || to < after.Count; )
            {
                if (edits?.Removed.Contains(from) ?? (from >= head && from < before.Count - tail))
                    yield return (-1, 0, before[from++]);
                else if (edits?.Added.Contains(to) ?? (to >= head && to < after.Count - tail))
                    yield return (1, to + 1, after[to++]);
                else
                    yield return (0, ++to, before[from++]);
            }
        }
    }

    /// <returns>The indexes of the changed lines; null if the budget does not suffice.</returns>
    private static (HashSet<int>, HashSet<int>)? Search(SourceLines before, SourceLines after, int head)
    {
        long budget = MaxPasses * (1L + before.From(0).Length + after.From(0).Length);
        // For each number of edits and of removals among them, how far a path has come in the old text.
        List<int[]> reach = [];
        for (int edits = 0; edits <= MaxEdits; edits++)
        {
            reach.Add(new int[edits + 1]);
            for (int removals = 0; removals <= edits; removals++)
            {
                int from =
                    edits == 0 ? head
                    : EndsWithAddition(reach[edits - 1], removals) ? reach[edits - 1][removals]
                    : reach[edits - 1][removals - 1] + 1;
                int to = from + edits - 2 * removals;
                for (; from < before.Count && to < after.Count; from++, to++)
                {
                    int same = before[from].Span.CommonPrefixLength(after[to].Span);
                    bool isEqual = same == before[from].Length && same == after[to].Length;
                    // Most lines that differ do so early, and the limit of edits pays for those.
                    budget -= isEqual ? same + 1 : same / 64;
                    if (!isEqual)
                        break;
                }
                reach[edits][removals] = from;
                if (from >= before.Count && to >= after.Count)
                    return TraceBack(reach, removals);
                if (budget < 0)
                    return null;
            }
        }
        return null;
    }

    private static bool EndsWithAddition(int[] previous, int removals) =>
        removals == 0 || (removals < previous.Length && previous[removals - 1] < previous[removals]);

    private static (HashSet<int>, HashSet<int>) TraceBack(List<int[]> reach, int removals)
    {
        HashSet<int> removed = [];
        HashSet<int> added = [];
        for (int edits = reach.Count - 2; edits >= 0; edits--)
        {
            if (EndsWithAddition(reach[edits], removals))
                added.Add(reach[edits][removals] + edits - 2 * removals);
            else
                removed.Add(reach[edits][--removals]);
        }
        return (removed, added);
    }
}
