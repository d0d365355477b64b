using System.IO.Enumeration;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Vm.Image;

namespace Iridium.Node.Programs;

/// <summary>
/// A file that is imported rather than run: a test file or a package's module. Its imports are resolved in the folders
/// from its own up to the project root, and in the root's <c>src</c>.
/// </summary>
internal sealed class ProjectFile
{
    private readonly string _path;

    /// <summary>The folders from the file's own up to the root.</summary>
    private readonly List<string> _folders = [];

    private readonly PythonFiles _project;
    private readonly PythonFiles _beside;

    /// <param name="named">
    /// The path on the command line. The root is this or the current folder, whichever is outermost.
    /// </param>
    /// <param name="imported">Receives the full paths of the imported modules.</param>
    public ProjectFile(string path, string named, HashSet<string> imported, PythonDependencies dependencies)
    {
        _path = path;
        for (string? folder = FolderOf(path); folder is not null; folder = Path.GetDirectoryName(folder))
            _folders.Add(folder);
        string[] roots = [Environment.CurrentDirectory, Path.TrimEndingDirectorySeparator(Path.GetFullPath(named))];
        int root = Math.Max(_folders.FindLastIndex(roots.Contains), 0);
        while (root + 1 < _folders.Count && IsPackage(_folders[root]))
            root++;
        _folders = _folders[..(root + 1)];
        _project = Within([.. _folders.Where(folder => !IsPackage(folder)), Path.Combine(_folders[^1], "src")]);
        _beside = Within([.. _folders.Where(IsPackage)]);

        PythonFiles Within(string[] folders) =>
            new(path)
            {
                Folders = folders,
                Imported = imported,
                Dependencies = dependencies,
            };
    }

    public static bool IsInPackage(string path) => IsPackage(FolderOf(path));

    /// <summary>Lists a folder and its parents, for as long as they are packages.</summary>
    public static IEnumerable<string> PackagesAround(string? folder)
    {
        for (; folder is not null && IsPackage(folder); folder = Path.GetDirectoryName(folder))
            yield return folder;
    }

    /// <summary>Lists a folder's files recursively, except hidden ones and installed packages.</summary>
    public static IEnumerable<string> AllIn(string folder) =>
        new FileSystemEnumerable<string>(
            folder,
            (ref entry) => entry.ToSpecifiedFullPath(),
            new EnumerationOptions { RecurseSubdirectories = true }
        )
        {
            ShouldIncludePredicate = (ref entry) => !entry.IsDirectory,
            ShouldRecursePredicate = (ref entry) =>
                entry.FileName is not ("node_modules" or "site-packages")
                && !entry.Attributes.HasFlag(FileAttributes.ReparsePoint)
                && !File.Exists(Path.Join(entry.ToFullPath(), "pyvenv.cfg")),
        }
            .Select(file => folder == "." ? file[2..] : file)
            .Order(StringComparer.Ordinal);

    public PythonTests CompileTests(string text)
    {
        List<(string Name, PythonModule Source)> modules = [(NameOf(_path), new PythonModule(text, _path))];
        foreach (string folder in _folders)
        {
            if (_project.FindAt(Path.Combine(folder, PythonTests.ConftestModule)) is not { } shared)
                continue;
            _project.Imported.Add(Path.GetFullPath(shared.File));
            // Outside packages, these modules all have the same name. The nearest one keeps it.
            string name = NameOf(shared.File);
            modules.Insert(
                0,
                (modules.Exists(module => module.Name == name) ? $"{name}_{modules.Count}" : name, shared)
            );
        }
        // Importing a module by its name also carries the package that it is in.
        ProgramFiles files = _project.Collect(
            modules.SelectMany(module => new[] { module.Source.Text, $"import {module.Name}" })
        );
        return PythonTests.Compile([.. modules], Find, files: files);
    }

    public PythonScript CompileModule(string text)
    {
        string own = NameOf(_path);
        var module = new PythonModule(text, _path, Path.GetFileName(_path) == PythonFiles.PackageFile);
        string main = $"import {own}";
        return PythonScript.Compile(
            main,
            _path,
            name => name == own ? module : Find(name),
            files: _project.Collect([main, text])
        );
    }

    // A package's types.py must not shadow the standard library's.
    private PythonModule? Find(string name) =>
        _project.Find(name) ?? (LibrarySources.Has(name) ? null : _beside.Find(name));

    private static string NameOf(string path)
    {
        List<string> parts =
            Path.GetFileName(path) == PythonFiles.PackageFile ? [] : [Path.GetFileNameWithoutExtension(path)];
        foreach (string package in PackagesAround(FolderOf(path)))
            parts.Insert(0, Path.GetFileName(package));
        return string.Join('.', parts.Select(PythonTests.NameOf));
    }

    private static string FolderOf(string path) => Path.GetDirectoryName(Path.GetFullPath(SourceFiles.Expand(path)))!;

    private static bool IsPackage(string folder) => File.Exists(Path.Combine(folder, PythonFiles.PackageFile));
}
