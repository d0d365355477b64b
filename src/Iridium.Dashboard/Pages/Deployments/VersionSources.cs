using Iridium.Palladium;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// The files of a deployment's version. Vendored libraries can have far more lines than a browser lays out in a second,
/// so most are only listed.
/// </summary>
/// <param name="earlier">The version before it; null if there is none, or it has been pruned.</param>
/// <param name="revision">That of the draft which has the code, if it is not deployed.</param>
internal sealed class VersionSources(
    Visit visit,
    int version,
    IReadOnlyList<PythonModule> code,
    IReadOnlyList<PythonModule>? earlier,
    SourceMap map,
    long? revision = null
)
{
    /// <summary>The lines of one page. Changed files after the first are shown while all together fit.</summary>
    private const int MaxLines = 2000;

    /// <summary>The unchanged lines before the first change, if the page starts there.</summary>
    private const int ContextLines = 20;

    private readonly SourceFile[] _files = [.. Pair(earlier ?? code, code)];

    private SourceFile[] Shown => field ??= Choose().ToArray() is [_, ..] chosen ? chosen : [.. _files.Take(1)];

    /// <param name="Before">Null if the file was added.</param>
    /// <param name="After">Null if the file was removed.</param>
    private sealed record SourceFile(string Name, string? Before, string? After)
    {
        public string? Change =>
            Before == After ? null
            : Before is null ? T("Added")
            : After is null ? T("Removed")
            : T("Changed");

        public int Lines => Math.Max(new SourceLines(Before).Count, new SourceLines(After).Count);
    }

    public Html Render() => Each(Shown, file =>
        {
            string comparison = file.Change is null
                ? T($"Unchanged from version {version - 1}")
                : T($"Changes from version {version - 1} to {version}");
            return Card(file.Name, Source(file), When(version > 1, $"""<span class="muted">{comparison}</span>"""));
        });

    public Html RenderList()
    {
        if (_files.Length < 2)
            return None;
        Html rows = Each(_files.OrderBy(file => file.Change is null), FileRow);
        return Card(T("Files"), $"""<ul class="list files">{rows}</ul>""");
    }

    /// <remarks>
    /// The main module is compared with the earlier one even if its file has another name. An image can have a file
    /// under two module names.
    /// </remarks>
    private static IEnumerable<SourceFile> Pair(IReadOnlyList<PythonModule> before, IReadOnlyList<PythonModule> after)
    {
        ILookup<string, PythonModule> old = before.ToLookup(module => module.File);
        foreach ((int index, PythonModule module) in after.DistinctBy(module => module.File).Index())
        {
            PythonModule? previous = index == 0 && before is [var main, ..] ? main : old[module.File].FirstOrDefault();
            yield return new SourceFile(module.File, previous?.Text, module.Text);
        }
        foreach (PythonModule removed in before.Skip(1).ExceptBy(after.Select(one => one.File), one => one.File))
            yield return new SourceFile(removed.File, removed.Text, null);
    }

    private IEnumerable<SourceFile> Choose()
    {
        if (visit.Text("file") is { } name)
            return _files.Where(file => file.Name == name);
        int lines = 0;
        return _files
            .Where(file => file.Change is not null || map.HasMarks(file.Name))
            .TakeWhile((file, index) => (lines += file.Lines) <= MaxLines || index == 0);
    }

    private string LinkTo(SourceFile file, int? skip = null) =>
        visit.Link(
            visit.Path,
            ("name", visit.Name),
            ("version", version),
            ("revision", revision),
            ("file", file.Name),
            ("skip", skip)
        );

    private Html FileRow(SourceFile file)
    {
        Html badge = file.Change is { } change ? Badge(change, "info") : None;
        return $"""
            <li aria-current="{Shown.Contains(file)}"><a href="{LinkTo(file)}">
              <code class="grow clip">{file.Name}</code>{badge}</a></li>
            """;
    }

    private Html Source(SourceFile file)
    {
        var after = new SourceLines(file.After);
        IEnumerable<(int Change, int Number, ReadOnlyMemory<char> Text)> all = LineDiff.Of(
            file.Change is null ? after : new SourceLines(file.Before),
            after
        );
        int unchanged = file.Change is null ? 0 : all.TakeWhile(line => line.Change == 0).Count();
        int skip = visit.Count("skip") ?? (unchanged < MaxLines ? 0 : unchanged - ContextLines);
        Html lines = Each(all.Skip(skip).Take(MaxLines), line =>
        {
            (string style, string number) = line.Change switch
            {
                1 => ("added", $"+{line.Number}"),
                -1 => ("removed", "−"),
                _ => ("", $"{line.Number}"),
            };
            Html marks = map.Render(file.Name, line.Change < 0 ? -1 : line.Number);
            Html gutter = $"""{marks}<span class="number">{number}</span>""";
            return $"""<div class="line {style}">{gutter}<code>{line.Text}</code></div>""";
        });
        string mapped = map.HasMarks(file.Name) ? "mapped" : "";
        Html back = PageLink(skip > 0, T("Earlier lines"), Math.Max(0, skip - MaxLines));
        Html later = PageLink(all.Skip(skip).Skip(MaxLines).Any(), T("Later lines"), skip + MaxLines);
        Html pages = When(!back.IsEmpty || !later.IsEmpty, $"""<footer class="row end">{back}{later}</footer>""");
        return $"""<div class="source {mapped}" data-python tabindex="0">{lines}</div>{pages}""";

        Html PageLink(bool exists, string text, int first) =>
            exists ? LinkButton(LinkTo(file, first), text, "small") : None;
    }
}
