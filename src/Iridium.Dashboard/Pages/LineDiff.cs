namespace Iridium.Dashboard.Pages;

/// <summary>Compares two texts by their longest common subsequence of lines.</summary>
internal static class LineDiff
{
    /// <summary>If the changed parts need a larger table, all their lines count as changed.</summary>
    private const long MaxCells = 4_000_000;

    /// <summary>
    /// Returns the new text's lines with the removed ones in between. Change is -1 for removed, 1 for added, and
    /// otherwise 0.
    /// </summary>
    public static List<(int Change, int Number, string Text)> Of(string[] before, string[] after)
    {
        int head = before.AsSpan().CommonPrefixLength(after);
        int tail = Enumerable
            .Range(1, Math.Min(before.Length, after.Length) - head)
            .TakeWhile(back => before[^back] == after[^back])
            .Count();
        string[] old = before[head..^tail];
        string[] now = after[head..^tail];
        int[,]? common = (long)old.Length * now.Length <= MaxCells ? CommonLengths(old, now) : null;
        List<(int, int, string)> lines = [.. after[..head].Select((text, index) => (0, index + 1, text))];
        int from = 0;
        int to = 0;
        while (from < old.Length || to < now.Length)
        {
            if (from < old.Length && to < now.Length && old[from] == now[to])
                lines.Add((0, head + ++to, old[from++]));
            else if (from < old.Length && RemovalComesFirst())
                lines.Add((-1, 0, old[from++]));
            else
                lines.Add((1, head + to + 1, now[to++]));
        }
        lines.AddRange(after[^tail..].Select((text, index) => (0, after.Length - tail + index + 1, text)));
        return lines;

        bool RemovalComesFirst() => to == now.Length || common is null || common[from + 1, to] >= common[from, to + 1];
    }

    private static int[,] CommonLengths(string[] old, string[] now)
    {
        int[,] common = new int[old.Length + 1, now.Length + 1];
        for (int from = old.Length - 1; from >= 0; from--)
        {
            for (int to = now.Length - 1; to >= 0; to--)
                common[from, to] =
                    old[from] == now[to]
                        ? common[from + 1, to + 1] + 1
                        : Math.Max(common[from + 1, to], common[from, to + 1]);
        }
        return common;
    }
}
