namespace Iridium.Node.Programs;

/// <summary>
/// Counts the warnings in imported packages, which would otherwise drown those about the user's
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
    /// <param name="folder">The folder that <paramref name="file"/> is relative to, if it is on the disk.</param>
    /// <returns>False if the warning has to be printed.</returns>
    public bool TryCount(string file, string named, string folder = "")
    {
        if (NameOfPackage(file, named, folder) is not { } name)
            return false;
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
                    + $"about code that fails only if it runs"
                ),
                $"`iridium check {Option} {string.Join(' ', named)}` shows the warnings in packages.",
            ];

    /// <returns>Null if the file is the user's own.</returns>
    private static string? NameOfPackage(string file, string named, string folder)
    {
        string path = Path.Combine(folder, file);
        // A module from --packages has its path among the program's files, which is not a path on the disk.
        if (file.EndsWith(".py", StringComparison.Ordinal) && !File.Exists(SourceFiles.Expand(path)))
            return Path.GetFileNameWithoutExtension(file.Split('/')[0]);
        return PackageOf(path) is { } package && package != PackageOf(named) ? Path.GetFileName(package) : null;
    }

    /// <summary>
    /// Returns the folder of the outermost package that a file or folder is in; null if there is none.
    /// </summary>
    private static string? PackageOf(string path)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(SourceFiles.Expand(path)));
        return ProjectFile.PackagesAround(Directory.Exists(full) ? full : Path.GetDirectoryName(full)).LastOrDefault();
    }
}
