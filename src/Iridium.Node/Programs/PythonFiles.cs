using Iridium.Node.Options;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Vm.Image;

namespace Iridium.Node.Programs;

/// <summary>Finds the modules that a Python program imports, in the file system.</summary>
/// <param name="path">The program's main file.</param>
internal sealed class PythonFiles(string path, int maxBytes = SourceFiles.MaxProgramBytes)
{
    public const string PackageFile = "__init__.py";

    /// <summary>The folders to search, in order.</summary>
    public string[] Folders { get; init; } = [Path.GetDirectoryName(Path.GetFullPath(SourceFiles.Expand(path)))!];

    /// <summary>The full paths of the modules that were found.</summary>
    public HashSet<string> Imported { get; init; } = [];

    /// <summary>The packages and data files that the options name.</summary>
    public PythonDependencies Dependencies { get; init; } = PythonDependencies.None;

    /// <summary>Compiles the main module together with the files that it needs.</summary>
    /// <inheritdoc cref="Collect"/>
    public PythonScript Compile(string text, string name, HostFunctions? host = null) =>
        PythonScript.Compile(text, name, Find, host, files: Collect([text]));

    /// <summary>Reads the data files, and the modules and packages that some sources import.</summary>
    /// <exception cref="UserErrorException">A file cannot be read, or there are too many.</exception>
    public ProgramFiles Collect(IEnumerable<string> sources, Action<string>? onRead = null)
    {
        try
        {
            return Dependencies.Collect(sources, Folders, onRead);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new UserErrorException(
                failure.Message,
                $"the files of {path}",
                "check --packages, --data, and the packages beside the program",
                ExitCode.NotAProgram
            );
        }
    }

    /// <summary>Finds a module by its dotted name.</summary>
    public PythonModule? Find(string name)
    {
        string[] places = Array.ConvertAll(Folders, folder =>
            Path.Combine(folder, name.Replace('.', Path.DirectorySeparatorChar))
        );
        foreach (string place in places)
        {
            if (FindAt(place) is not { } module)
                continue;
            Imported.Add(Path.GetFullPath(module.File));
            return module;
        }
        // As in CPython, the standard library takes precedence over a namespace package.
        return
            Array.Find(places, Directory.Exists) is { } bare
            && !LibrarySources.Has(name)
            && Directory.EnumerateFiles(bare, "*.py", new EnumerationOptions()).Any()
            ? new PythonModule("", Path.GetRelativePath(Environment.CurrentDirectory, bare), isPackage: true)
            : null;
    }

    /// <param name="file">The module's path without its extension.</param>
    public PythonModule? FindAt(string file)
    {
        PythonModule? source = Read(file + ".py", isPackage: false)
            ?? Read(Path.Combine(file, PackageFile), isPackage: true);
        // A stub inside a Python package describes one of its extension modules. Others describe host functions.
        if (source is not null || IsInImportedPackage(file))
            return source;
        return Read(file + ".pyi", isPackage: false) ?? Read(Path.Combine(file, "__init__.pyi"), isPackage: true);
    }

    private bool IsInImportedPackage(string file) =>
        Path.GetDirectoryName(file) is { } folder
        && !Folders.Contains(folder)
        && File.Exists(Path.Combine(folder, PackageFile));

    // Invalid UTF-8 is passed on as a NUL character, so that the compiler reports an error in that file.
    private PythonModule? Read(string file, bool isPackage) =>
        File.Exists(file) && SourceFiles.TryReadBytes(file, maxBytes) is { } found
            ? new PythonModule(found.Text ?? "\0", Path.GetRelativePath(Environment.CurrentDirectory, file), isPackage)
            : null;
}
