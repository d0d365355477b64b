using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Programs;

/// <summary>Python programs as files hold them: one, and the modules beside it that it imports.</summary>
/// <param name="path">The program's own file.</param>
internal sealed class PythonFiles(string path, int mostBytes)
{
    public const string PackageFile = "__init__.py";

    /// <summary>Where modules are looked for, in this order.</summary>
    public string[] Folders { get; init; } = [Path.GetDirectoryName(Path.GetFullPath(SourceFiles.Expand(path)))!];

    /// <summary>The whole paths of the modules that were found.</summary>
    public HashSet<string> Imported { get; init; } = [];

    /// <summary>Where the name does not tell, a text is Python if it lacks what all assembly has: a section of code.</summary>
    public static bool IsPython(string path, ReadOnlySpan<byte> text) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".py" => true,
        ".iasm" => false,
        _ => text.IndexOf(".code"u8) < 0,
    };

    /// <summary>Finds a module by the name that it is imported by.</summary>
    public PythonModule? Find(string name)
    {
        string[] places =
            Array.ConvertAll(Folders, folder => Path.Combine(folder, name.Replace('.', Path.DirectorySeparatorChar)));
        foreach (string place in places)
        {
            if (FindAt(place) is not { } module) continue;
            Imported.Add(Path.GetFullPath(module.File));
            return module;
        }
        // As in CPython, a bare folder comes after the library.
        return Array.Find(places, Directory.Exists) is { } bare && !LibrarySources.Has(name)
            && Directory.EnumerateFiles(bare, "*.py", new EnumerationOptions()).Any()
            ? new PythonModule("", Path.GetRelativePath(Environment.CurrentDirectory, bare), IsPackage: true)
            : null;
    }

    /// <param name="file">Without its ending.</param>
    public PythonModule? FindAt(string file)
    {
        PythonModule? source = Read(file + ".py", isPackage: false) ?? Read(Path.Combine(file, PackageFile), isPackage: true);
        // A stub inside a Python package describes one of its extension modules. Others describe host functions.
        if (source is not null || IsInImportedPackage(file)) return source;
        return Read(file + ".pyi", isPackage: false) ?? Read(Path.Combine(file, "__init__.pyi"), isPackage: true);
    }

    private bool IsInImportedPackage(string file) =>
        Path.GetDirectoryName(file) is { } folder && !Folders.Contains(folder) && File.Exists(Path.Combine(folder, PackageFile));

    // What is not UTF-8 is shown to the compiler as it can be read: its error names the place.
    private PythonModule? Read(string file, bool isPackage) =>
        File.Exists(file) && SourceFiles.ReadNow(file, mostBytes) is SourceFile.Found found
            ? new PythonModule(
                SourceEncoding.TryDecode(found.Bytes.Span, file, out string? text, out _) ? text : "\0",
                Path.GetRelativePath(Environment.CurrentDirectory, file), isPackage)
            : null;
}
