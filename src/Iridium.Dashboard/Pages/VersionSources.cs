using Iridium.Palladium;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// The files of a deployment's version. Vendored libraries can have far more lines than a browser lays out in a second,
/// so most are only listed.
/// </summary>
internal sealed class VersionSources
{
    /// <summary>Changed files after the first are shown while all together have at most this many lines.</summary>
    private const int MaxLines = 2000;

    private readonly Visit _visit;
    private readonly int _version;
    private readonly SourceMap _map;
    private readonly SourceFile[] _files;
    private readonly List<SourceFile> _shown;

    /// <param name="earlier">The version before it; null if there is none, or it has been pruned.</param>
    public VersionSources(Visit visit, int version, PythonInterface code, PythonInterface? earlier, SourceMap map)
    {
        _visit = visit;
        _version = version;
        _map = map;
        // The main module is compared with the earlier one even if its file has another name. An image can have a file
        // under two module names.
        _files =
        [
            .. code
                .Modules.DistinctBy(module => module.File)
                .Select(
                    (module, index) =>
                        new SourceFile(
                            module.File,
                            earlier is null
                                ? module.Text
                                : earlier.Modules.FirstOrDefault(one => index == 0 || one.File == module.File)?.Text,
                            module.Text
                        )
                ),
            .. (earlier?.Modules ?? [])
                .Skip(1)
                .ExceptBy(code.Modules.Select(module => module.File), module => module.File)
                .Select(module => new SourceFile(module.File, module.Text, null)),
        ];
        int lines = 0;
        _shown = visit.Text("file") is { } name
            ? [.. _files.Where(file => file.Name == name)]
            :
            [
                .. _files
                    .Where(file => file.Change is not null || map.HasMarks(file.Name))
                    .TakeWhile(
                        (file, index) =>
                        {
                            lines += file.Lines;
                            return lines <= MaxLines || index == 0;
                        }
                    ),
            ];
        if (_shown.Count == 0)
            _shown.AddRange(_files.Take(1));
    }

    /// <param name="Before">Null if the file was added.</param>
    /// <param name="After">Null if the file was removed.</param>
    private sealed record SourceFile(string Name, string? Before, string? After)
    {
        public string? Change =>
            Before == After ? null
            : Before is null ? "Added"
            : After is null ? "Removed"
            : "Changed";

        public int Lines => Math.Max(Before.AsSpan().Count('\n'), After.AsSpan().Count('\n'));
    }

    public Html Render() => Each(_shown, file =>
        {
            string comparison = file.Change is null
                ? $"Unchanged from version {_version - 1}"
                : $"Changes from version {_version - 1} to {_version}";
            return Card(file.Name, Source(file), When(_version > 1, $"""<span class="muted">{comparison}</span>"""));
        });

    public Html RenderList()
    {
        if (_files.Length < 2)
            return None;
        Html rows = Each(_files.OrderBy(file => file.Change is null), FileRow);
        return Card("Files", H($"""<ul class="list files">{rows}</ul>"""));
    }

    private Html FileRow(SourceFile file)
    {
        string link = _visit.Link("deployment", ("name", _visit.Name), ("version", _version), ("file", file.Name));
        Html badge = file.Change is { } change ? Badge(change, "info") : None;
        return H(
            $"""
            <li aria-current="{_shown.Contains(file)}"><a href="{link}">
              <code class="grow clip">{file.Name}</code>{badge}</a></li>
            """
        );
    }

    private Html Source(SourceFile file)
    {
        string[] before = file.Before is null ? [] : LinesOf(file.Before);
        string[] after = file.After is null ? [] : LinesOf(file.After);
        Html lines = Each(LineDiff.Of(before, after), line =>
        {
            (string style, string number) = line.Change switch
            {
                1 => ("added", $"+{line.Number}"),
                -1 => ("removed", "−"),
                _ => ("", $"{line.Number}"),
            };
            Html marks = _map.Render(file.Name, line.Change < 0 ? -1 : line.Number);
            Html gutter = H($"""{marks}<span class="number">{number}</span>""");
            return H($"""<div class="line {style}">{gutter}<code>{line.Text}</code></div>""");
        });
        string mapped = _map.HasMarks(file.Name) ? "mapped" : "";
        return H($"""<div class="source {mapped}" data-python tabindex="0">{lines}</div>""");
    }
}
