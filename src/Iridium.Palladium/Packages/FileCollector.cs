using System.IO.Compression;
using System.Text;
using Iridium.Palladium.Code;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Packages;

/// <summary>Reads the files of one program from the disk, for <see cref="PythonDependencies"/>.</summary>
/// <remarks>
/// A package is always read whole, into a bundle of its own. Its files are then the same for every program that uses
/// it, so a store keeps it once. All of the named packages are read. The program's own folders can hold anything, so
/// only what is imported from them is read.
/// </remarks>
internal sealed class FileCollector(string[] folders, Action<string> onRead) : IDisposable
{
    private const string PackageFile = "__init__.py";

    private readonly List<PackageSource> _sources =
    [
        .. folders.Select(folder => new FolderSource(folder, onRead) { IsOwn = true }),
    ];
    private readonly List<ZipArchive> _wheels = [];
    private readonly Dictionary<string, (WheelSource Wheel, ReadOnlyMemory<byte> Content)> _ofWheels = [];
    private readonly List<FileBundle> _bundles = [];
    private readonly HashSet<PackageSource> _described = [];
    private readonly HashSet<string> _known = [];
    private readonly Queue<string> _waiting = new();
    private long _bytes;

    public void AddPackages(string path)
    {
        onRead(path);
        if (File.Exists(path))
        {
            AddWheel(path);
            return;
        }
        if (!Directory.Exists(path))
            throw new FileNotFoundException($"There is no wheel or folder of packages '{path}'.", path);
        AddSource(new FolderSource(path, onRead));
        foreach (string wheel in Directory.GetFiles(path, "*.whl").Order(StringComparer.Ordinal))
            AddWheel(wheel);
    }

    public void AddData(string path)
    {
        if (!Path.Exists(path))
            throw new FileNotFoundException($"There is no data file or folder '{path}'.", path);
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        string[] around = [.. folders.Where(folder => IsWithin(full, folder))];
        foreach (string folder in around.DefaultIfEmpty(Path.GetDirectoryName(full) ?? full))
        {
            string relative = Path.GetRelativePath(folder, full).Replace(Path.DirectorySeparatorChar, '/');
            Add(new FolderSource(folder, onRead).FilesAt(relative == "." ? "" : relative));
        }
    }

    public ProgramFiles Collect(IEnumerable<string> sources)
    {
        foreach (string source in sources)
            Follow(Encoding.UTF8.GetBytes(source), isOwn: true);
        Enqueue(_sources.Where(source => !source.IsOwn).SelectMany(ModulesOf));
        while (_waiting.TryDequeue(out string? name))
        {
            // An installer puts all wheels into one folder, so the first that has a package does not hide the others.
            PackageSource? first = _sources.Find(source => TryAddModule(source, name));
            foreach (WheelSource wheel in _sources.SkipWhile(source => source != first).Skip(1).OfType<WheelSource>())
                if (first is WheelSource)
                    TryAddModule(wheel, name);
        }
        return _bundles.Count == 0 ? ProgramFiles.Empty : new ProgramFiles(_bundles);
    }

    public void Dispose() => _wheels.ForEach(wheel => wheel.Dispose());

    private static bool IsWithin(string path, string folder) =>
        Path.GetRelativePath(folder, path) is var relative
        && !Path.IsPathRooted(relative)
        && relative.Split(Path.DirectorySeparatorChar)[0] != "..";

    private static bool IsPython(string path) => path.EndsWith(".py", StringComparison.Ordinal);

    private void AddWheel(string path)
    {
        WheelSource wheel;
        try
        {
            _wheels.Add(ZipFile.OpenRead(path));
            wheel = new WheelSource(_wheels[^1], Path.GetFileName(path));
        }
        catch (InvalidDataException corrupt)
        {
            throw new InvalidDataException($"'{path}' is not a wheel: {corrupt.Message}", corrupt);
        }
        AddSource(wheel);
    }

    /// <summary>Rejects a second version of a distribution, because the order would silently choose one.</summary>
    private void AddSource(PackageSource source)
    {
        Release[] earlier = [.. _sources.Where(one => !one.IsOwn).SelectMany(one => one.Releases)];
        foreach (Release release in source.Releases)
        {
            if (Array.Find(earlier, release.IsOtherVersionOf) is { } other)
                throw new InvalidDataException(
                    $"'{other.Location}' and '{release.Location}' are two versions of one package. Remove one."
                );
        }
        _sources.Add(source);
    }

    /// <summary>Adds what one source has under a top-level name.</summary>
    /// <returns>False if later sources can have it too, or more parts of a namespace package.</returns>
    private bool TryAddModule(PackageSource source, string name)
    {
        bool isPackage = source.HasFile($"{name}/{PackageFile}");
        bool isRegular = isPackage || source.HasFile($"{name}.py");
        if (isPackage && ModuleFiles.IsReplaced(name))
        {
            // The copy never runs. An empty file lets the compiler warn of that.
            Add(source.FilesAt($"{name}/{PackageFile}").Select(file => file with { Length = 0 }));
            return true;
        }
        // As in CPython, only the program's own regular modules take precedence over the standard library.
        if (!(source.IsOwn && isRegular) && LibrarySources.Has(name))
            return false;
        string[] entries = isRegular
            ? [isPackage ? name : $"{name}.py"]
            : [.. source.Entries.Where(entry => entry == name || IsExtensionNamed(entry, name))];
        FoundFile[] files = [.. entries.SelectMany(source.FilesAt).Where(file => IsCarried(source, file.Path))];
        if (Add(files.Select(WithoutNativeCode)) is not { } bundle)
            return false;
        if (source is WheelSource wheel)
            CheckShared(wheel, bundle);
        AddMetadata(source);
        if (!source.IsOwn)
            return isRegular;
        // A package that was copied beside the program computes imports of its own modules, which it has anyway.
        foreach ((string path, ReadOnlyMemory<byte> content) in bundle.Files)
        {
            if (IsPython(path))
                Follow(content.Span, isOwn: !isPackage);
        }
        return isRegular;
    }

    /// <summary>
    /// Rejects a file that an earlier wheel has with other contents, because only one of them can be used.
    /// </summary>
    private void CheckShared(WheelSource wheel, FileBundle bundle)
    {
        foreach ((string path, ReadOnlyMemory<byte> content) in bundle.Files)
        {
            if (_ofWheels.TryAdd(path, (wheel, content)))
                continue;
            (WheelSource other, ReadOnlyMemory<byte> earlier) = _ofWheels[path];
            if (
                !content.Span.SequenceEqual(earlier.Span)
                && !(IsMarker(path, content.Span) && IsMarker(path, earlier.Span))
            )
                throw new InvalidDataException(
                    $"'{other.File}' and '{wheel.File}' have different contents for '{path}'. Remove one, or install "
                        + "both with `pip install --target` and name that folder."
                );
        }

        // Each part of a shared package has a file that only declares the package, in its author's words.
        static bool IsMarker(string path, ReadOnlySpan<byte> content) =>
            Path.GetFileName(path) == PackageFile
            && (
                content.IsEmpty || content.IndexOf("extend_path"u8) >= 0 || content.IndexOf("declare_namespace"u8) >= 0
            );
    }

    private static bool IsExtensionNamed(string entry, string name) =>
        NativeFiles.IsExtension(entry) && entry.Split('.')[0] == name;

    /// <summary>
    /// In the program's own folders, data files are carried only if they are inside a regular package.
    /// </summary>
    private static bool IsCarried(PackageSource source, string path)
    {
        if (IsPython(path) || NativeFiles.IsExtension(path))
            return true;
        if (NativeFiles.IsUseless(path))
            return false;
        for (int slash = path.IndexOf('/'); slash >= 0; slash = path.IndexOf('/', slash + 1))
        {
            if (!source.IsOwn || source.HasFile($"{path[..slash]}/{PackageFile}"))
                return true;
        }
        return false;
    }

    private static FoundFile WithoutNativeCode(FoundFile file) =>
        NativeFiles.IsExtension(file.Path) ? file with { Length = 0 } : file;

    /// <summary>
    /// Adds what <c>importlib.metadata</c> reads, without the file that has the installer's own paths.
    /// </summary>
    private void AddMetadata(PackageSource source)
    {
        if (!_described.Add(source))
            return;
        foreach (string entry in source.Entries.Where(entry => Path.GetExtension(entry) is ".dist-info" or ".egg-info"))
            Add(source.FilesAt(entry).Where(file => Path.GetFileName(file.Path) != "direct_url.json"));
    }

    /// <param name="isOwn">Whether a computed import can name any module that the program could import.</param>
    private void Follow(ReadOnlySpan<byte> source, bool isOwn)
    {
        HashSet<string> names = ImportScanner.NamesIn(source);
        if (names.Remove(ImportScanner.Any) && isOwn && _known.Add(ImportScanner.Any))
            names.UnionWith(_sources.SelectMany(ModulesOf));
        Enqueue(names);
    }

    private void Enqueue(IEnumerable<string> names)
    {
        foreach (string name in names.Order(StringComparer.Ordinal).Where(_known.Add))
            _waiting.Enqueue(name);
    }

    private static IEnumerable<string> ModulesOf(PackageSource source) =>
        from entry in source.Entries
        where IsPython(entry) || NativeFiles.IsExtension(entry) || IsPackageFolder(source, entry)
        select entry.Split('.')[0];

    /// <summary>A plain folder beside the program is not taken for a package, because it could be anything.</summary>
    private static bool IsPackageFolder(PackageSource source, string entry) =>
        !entry.Contains('.') && (!source.IsOwn || source.HasFile($"{entry}/{PackageFile}"));

    /// <returns>The new bundle, or null if there are no files.</returns>
    private FileBundle? Add(IEnumerable<FoundFile> files)
    {
        KeyValuePair<string, ReadOnlyMemory<byte>>[] contents =
        [
            .. files.Select(file => KeyValuePair.Create(file.Path, Read(file))),
        ];
        if (contents.Length == 0)
            return null;
        _bundles.Add(FileBundle.Create(contents));
        return _bundles[^1];
    }

    /// <remarks>Only the declared length is read, so neither a pipe nor a zip bomb can exceed the limit.</remarks>
    private ReadOnlyMemory<byte> Read(FoundFile file)
    {
        // Allows for the file's entry in its bundle, which even an empty file has.
        const int BytesOfHeader = 16;
        if (file.Path.Length > FileBundle.MaxPathLength || file.Path.Contains('\0'))
            throw new InvalidDataException($"The path '{file.Path}' is too long, or has a null character.");
        _bytes += Math.Clamp(file.Length, 0, int.MaxValue) + Encoding.UTF8.GetByteCount(file.Path) + BytesOfHeader;
        if (_bytes > ProgramFiles.MaxBytes)
            throw new InvalidDataException(
                $"With '{file.Path}', the program's packages and data have more than {ProgramFiles.MaxBytes >> 20} MiB."
            );
        if (file.Length <= 0)
            return default;
        byte[] content = new byte[file.Length];
        using Stream stream = file.Open();
        stream.ReadExactly(content);
        return content;
    }
}
