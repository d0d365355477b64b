using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Iridium.Palladium.Library.Modules;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Finds modules among a program's files.</summary>
internal static partial class ModuleFiles
{
    /// <summary>Bounds the work of a lookup, because the program chooses the module name.</summary>
    private const int MaxNameLength = 200;

    /// <summary>
    /// Returns the path of a module's source, or null. A package takes precedence over a single file.
    /// </summary>
    public static string? PathOf(ProgramFiles files, string name)
    {
        if (FolderOf(name) is not { } folder)
            return null;
        return Array.Find([$"{folder}/__init__.py", $"{folder}.py"], path => files.TryGetValue(path, out _));
    }

    /// <summary>Returns the module with an import name, or null.</summary>
    public static PythonModule? Find(ProgramFiles files, string name)
    {
        if (PathOf(files, name) is not { } path || !files.TryGetValue(path, out ReadOnlyMemory<byte> bytes))
            return null;
        return new PythonModule(Decode(bytes.Span), path, IsPackage(name, path));
    }

    /// <summary>Returns the number of bytes in a module's source, or 0.</summary>
    public static int LengthOf(ProgramFiles files, string name) =>
        PathOf(files, name) is { } path && files.TryGetValue(path, out ReadOnlyMemory<byte> bytes) ? bytes.Length : 0;

    /// <summary>
    /// Decides where a module comes from at run time: a file, the library, or a folder without <c>__init__.py</c>. A
    /// file cannot replace the modules that the host and the library rely on.
    /// </summary>
    public static ModuleKind KindOf(ProgramFiles files, string name)
    {
        if (FolderOf(name) is not { } folder)
            return ModuleKind.Missing;
        ModuleKind inLibrary = LibrarySources.KindOf(name);
        if (
            IsReserved(name)
            || IsReplaced(name)
            || inLibrary != ModuleKind.Missing && StandardLibrary.Instance.IsInternalModule(name)
        )
            return inLibrary;
        if (PathOf(files, name) is { } path)
            return IsPackage(name, path) ? ModuleKind.Package : ModuleKind.Module;
        return inLibrary == ModuleKind.Missing && files.HasFolder(folder) ? ModuleKind.Package : inLibrary;
    }

    /// <summary>Whether a program's own module of this name is ignored, because it is a stand-in for CPython.</summary>
    public static bool IsReserved(string name) => name.Split('.')[0] is "iridium" or HostCallModule.Name;

    /// <summary>Whether the library's module is used in place of a program's copy, which would need sockets.</summary>
    public static bool IsReplaced(string name) => name.Split('.')[0] is "requests" or "httpx" or "urllib3";

    /// <summary>A source that cannot be decoded becomes one that says so when it is imported.</summary>
    private static string Decode(ReadOnlySpan<byte> bytes)
    {
        // An encoding declaration is in the first two lines (PEP 263), so only the start is searched.
        const int MaxHeaderLength = 500;
        if (Latin1Declaration.IsMatch(Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, MaxHeaderLength)])))
            return Encoding.Latin1.GetString(bytes);
        return Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : "raise SyntaxError('the source is neither UTF-8 nor declared as Latin-1; save it as UTF-8')";
    }

    /// <summary>A declaration of PEP 263, in the first or the second line.</summary>
    [GeneratedRegex(@"\A(.*\n)?[ \t]*#.*coding[:=][ \t]*(?i:latin[-_]?1|iso[-_]?8859[-_]1)\b")]
    private static partial Regex Latin1Declaration { get; }

    private static bool IsPackage(string name, string path) => path.Length > name.Length + ".py".Length;

    private static string? FolderOf(string name) =>
        name.Length is 0 or > MaxNameLength || name.Contains('/') ? null : name.Replace('.', '/');
}
