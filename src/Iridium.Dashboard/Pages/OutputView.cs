using System.Text;
using System.Text.RegularExpressions;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The last page of a program's output, or the one that ends at the offset <c>output</c>.</summary>
internal static partial class OutputView
{
    /// <summary>The characters on one page.</summary>
    private const int PageSize = 16_000;

    public static async Task<Html> RenderAsync(Visit visit, ProgramDescription program)
    {
        long? until = visit.Number("output");
        (List<OutputChunk> page, bool hasEarlier) =
            program.IsDurable || program.Node is not null
                ? await ReadAsync(visit, until ?? long.MaxValue)
                : ([], false);
        Html entries = Each(ToEntries(page), entry => $"""
                <pre class="log" data-at="{entry.Time.UtcDateTime:O}"
                  data-level="{entry.Level}"><span>{visit.Wording.Of(entry.Text.ToString())}</span></pre>
                """);
        Html earlier = hasEarlier ? SoftButton(visit.LinkWith(("output", page[0].Offset)), "Earlier") : None;
        Html latest = until is null ? None : SoftButton(visit.LinkWith(("output", null)), "Latest");
        return Card(
            "Output",
            entries.IsEmpty
                ? Empty($"What the program prints or logs appears here.")
                : $"""<div class="output" tabindex="0"><div>{entries}</div></div>""",
            $"{earlier}{latest}"
        );
    }

    private static async Task<(List<OutputChunk> Page, bool HasEarlier)> ReadAsync(Visit visit, long until)
    {
        Queue<OutputChunk> latest = [];
        long? first = null;
        await foreach (OutputChunk chunk in visit.Program.ReadOutputAsync(0, follow: false, visit.Cancellation))
        {
            if (chunk.Offset >= until)
                break;
            first ??= chunk.Offset;
            OutputChunk kept =
                chunk.End > until ? chunk with { Text = chunk.Text[..(int)(until - chunk.Offset)] } : chunk;
            latest.Enqueue(kept);
            while (latest.Peek().End <= kept.End - PageSize)
                latest.Dequeue();
        }
        List<OutputChunk> page = [.. latest];
        if (page.Count == 0)
            return (page, false);
        int excess = (int)(page[^1].End - PageSize - page[0].Offset);
        if (excess > 0)
        {
            // The page begins with a whole line, unless that would drop most of it.
            int lineEnd = page[0].Text.IndexOf('\n', excess);
            int cut = lineEnd >= 0 && lineEnd - excess < PageSize / 2 ? lineEnd + 1 : excess;
            page[0] = page[0] with { Offset = page[0].Offset + cut, Text = page[0].Text[cut..] };
        }
        return (page, page[0].Offset > first);
    }

    /// <summary>Joins the lines that follow each other in the same second, and name no level of their own.</summary>
    private static List<Entry> ToEntries(List<OutputChunk> chunks)
    {
        List<Entry> entries = [];
        foreach (OutputChunk chunk in chunks)
        {
            foreach (string line in LineStart().Split(chunk.Text).Where(line => line.Length > 0))
            {
                Entry? last = entries.LastOrDefault();
                Match level = Level().Match(line);
                bool isSameStream = last is not null && last.IsError == chunk.IsError;
                bool isSameSecond = last?.Time.ToUnixTimeSeconds() == chunk.Timestamp.ToUnixTimeSeconds();
                bool isLogRecord = last is { Level: not ("" or "stderr"), IsError: false };
                bool continues =
                    isSameStream && (last!.Text[^1] != '\n' || (isSameSecond && !level.Success && !isLogRecord));
                if (!continues)
                {
                    string stream = chunk.IsError ? "stderr" : "";
                    entries.Add(
                        new Entry(chunk.Timestamp, level.Success ? level.Groups[1].Value : stream, chunk.IsError)
                    );
                }
                entries[^1].Text.Append(continues ? line : WithoutLevel(line, level));
            }
        }
        return entries;
    }

    /// <summary>The level has its own column, so the prefix of the default format is left out.</summary>
    private static string WithoutLevel(string line, Match level)
    {
        string prefix = $"{level.Groups[1].Value}:root:";
        bool hasPrefix =
            level.Success && line.Length > prefix.Length && line.StartsWith(prefix, StringComparison.Ordinal);
        return hasPrefix ? line[prefix.Length..] : line;
    }

    [GeneratedRegex(@"(?<=\n)")]
    private static partial Regex LineStart();

    /// <summary>The formats of the module <c>logging</c> name the level near the start of a line.</summary>
    [GeneratedRegex(@"^.{0,60}?\b(DEBUG|INFO|WARNING|ERROR|CRITICAL)\b")]
    private static partial Regex Level();

    private sealed record Entry(DateTimeOffset Time, string Level, bool IsError)
    {
        public StringBuilder Text { get; } = new();
    }
}
