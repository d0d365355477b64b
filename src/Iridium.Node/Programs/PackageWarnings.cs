using Iridium.Palladium.Errors;

namespace Iridium.Node.Programs;

/// <summary>
/// Counts the warnings about unsupported code in imported packages, which would otherwise drown those about the user's
/// own files.
/// </summary>
internal sealed class PackageWarnings
{
    public const string Option = "--all-warnings";

    private readonly SortedDictionary<string, int> _counts = new(StringComparer.Ordinal);

    /// <param name="file">The file that the warning is about.</param>
    /// <param name="named">
    /// The file or folder that the user has named. The package that it belongs to is the user's own.
    /// </param>
    /// <returns>False if the warning has to be printed.</returns>
    public bool TryCount(string kind, string file, string named)
    {
        if (
            kind != nameof(SourceErrorKind.UnsupportedWarning)
            || PackageOf(file) is not { } package
            || package == PackageOf(named)
        )
            return false;
        string name = Path.GetFileName(package);
        _counts[name] = _counts.GetValueOrDefault(name) + 1;
        return true;
    }

    /// <summary>Returns one line for each package, and the command that shows the warnings themselves.</summary>
    public IEnumerable<string> Summarize(IEnumerable<string> named) =>
        _counts.Count == 0
            ? []
            :
            [
                .. _counts.Select(package =>
                    $"package {package.Key}: {package.Value} {(package.Value == 1 ? "warning" : "warnings")} "
                    + $"about unsupported code, which fails only if it runs"
                ),
                $"`iridium check {Option} {string.Join(' ', named)}` shows the warnings in packages.",
            ];

    /// <summary>
    /// Returns the folder of the outermost package that a file or folder is in; null if there is none.
    /// </summary>
    private static string? PackageOf(string path)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(SourceFiles.Expand(path)));
        string? package = null;
        for (
            string? folder = Directory.Exists(full) ? full : Path.GetDirectoryName(full);
            folder is not null && File.Exists(Path.Combine(folder, PythonFiles.PackageFile));
            folder = Path.GetDirectoryName(folder)
        )
            package = folder;
        return package;
    }
}
