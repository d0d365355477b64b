using System.IO.Compression;
using System.Text.RegularExpressions;

namespace Iridium.Palladium.Packages;

/// <summary>A file that has been found and not yet read.</summary>
/// <param name="Path">The path within its source, with slashes.</param>
internal sealed record FoundFile(string Path, long Length, Func<Stream> Open);

/// <summary>One version of a distribution, as the name of its wheel or of its folder of metadata gives it.</summary>
/// <param name="Location">Such as <c>tax_rules-2.0-py3-none-any.whl</c> or <c>deps/tax_rules-2.0.dist-info</c>.</param>
internal sealed record Release(string Location)
{
    /// <summary>The name and the version. Tools differ in how they spell the name (PEP 503).</summary>
    private (string Name, string Version) Parts =>
        Path.GetFileNameWithoutExtension(Location).Split('-') is [var name, var version, ..]
            ? (name.Replace('.', '_').ToUpperInvariant(), version)
            : (Location, "");

    public bool IsOtherVersionOf(Release other) => Parts.Name == other.Parts.Name && Parts != other.Parts;
}

/// <summary>
/// A place where top-level modules and packages are: a folder or a wheel. Hidden files are never found.
/// </summary>
internal abstract class PackageSource
{
    /// <summary>The names of the files and folders at the top.</summary>
    public abstract IReadOnlyList<string> Entries { get; }

    /// <summary>Whether it is one of the program's own folders, whose other files may be private.</summary>
    public bool IsOwn { get; init; }

    public abstract IEnumerable<Release> Releases { get; }

    public abstract bool HasFile(string path);

    /// <summary>Returns an entry if it is a file, and otherwise the files below it.</summary>
    public abstract IEnumerable<FoundFile> FilesAt(string entry);

    protected static bool IsSkipped(string name) => name is "" or ['.', ..] or "__pycache__";
}

/// <param name="onRead">Receives the path of each folder that is listed and each file that is found.</param>
internal sealed class FolderSource(string root, Action<string> onRead) : PackageSource
{
    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0 };

    public override IReadOnlyList<string> Entries => field ??= Directory.Exists(root) ? NamesIn(root) : [];

    public override IEnumerable<Release> Releases =>
        from entry in Entries
        where Path.GetExtension(entry) == ".dist-info"
        select new Release(Path.Combine(root, entry));

    public override bool HasFile(string path) => File.Exists(Path.Combine(root, path));

    public override IEnumerable<FoundFile> FilesAt(string entry) => FilesAt(entry, []);

    /// <param name="links">The targets of the links that were followed, so that a cycle is followed once.</param>
    private IEnumerable<FoundFile> FilesAt(string path, HashSet<string> links)
    {
        string full = Path.Combine(root, path);
        FileSystemInfo found = Directory.Exists(full) ? new DirectoryInfo(full) : new FileInfo(full);
        FileSystemInfo target = found.LinkTarget is null ? found : found.ResolveLinkTarget(returnFinalTarget: true)!;
        onRead(full);
        if (target != found && IsSkipped(target.Name))
            return [];
        if (target is FileInfo file)
            return file.Exists ? [new FoundFile(path, file.Length, file.OpenRead)] : [];
        bool isRepeated = target != found && !links.Add(target.FullName);
        bool isEnvironment = File.Exists(Path.Combine(full, "pyvenv.cfg"));
        if (isRepeated || isEnvironment)
            return [];
        return NamesIn(full).SelectMany(name => FilesAt(path.Length == 0 ? name : $"{path}/{name}", links));
    }

    private static string[] NamesIn(string folder) =>
        [
            .. Directory
                .EnumerateFileSystemEntries(folder, "*", Everything)
                .Select(path => Path.GetFileName(path))
                .Where(name => !IsSkipped(name))
                .Order(StringComparer.Ordinal),
        ];
}

internal sealed partial class WheelSource : PackageSource
{
    private readonly ILookup<string, FoundFile> _files;

    public WheelSource(ZipArchive wheel, string file)
    {
        File = file;
        _files = wheel
            .Entries.Select(entry => new FoundFile(LibraryFolder.Replace(entry.FullName, ""), entry.Length, entry.Open))
            .Where(file => !file.Path.Split('/').Any(IsSkipped))
            .DistinctBy(file => file.Path)
            .ToLookup(file => file.Path.Split('/')[0]);
        Entries = [.. _files.Select(group => group.Key)];
    }

    /// <summary>Such as <c>tax_rules-2.0-py3-none-any.whl</c>.</summary>
    public string File { get; }

    public override IReadOnlyList<string> Entries { get; }

    public override IEnumerable<Release> Releases => [new(File)];

    /// <summary>An installer moves the files of these folders to the top.</summary>
    [GeneratedRegex(@"^[^/]+\.data/(purelib|platlib)/")]
    private static partial Regex LibraryFolder { get; }

    public override bool HasFile(string path) => _files[path.Split('/')[0]].Any(file => file.Path == path);

    public override IEnumerable<FoundFile> FilesAt(string entry) => _files[entry];
}
