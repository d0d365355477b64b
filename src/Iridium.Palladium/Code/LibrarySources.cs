using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// The parts of the library that are written in Python: modules and prelude files. Each is parsed once per process.
/// </summary>
internal static class LibrarySources
{
    /// <summary>The one native module that has a submodule in Python.</summary>
    public const string NativePackage = "iridium";

    private const string ModuleFolder = "Python/";
    private const string PreludeFolder = "Prelude/";

    private static readonly Assembly Assembly = typeof(LibrarySources).Assembly;
    private static readonly string[] Resources = Assembly.GetManifestResourceNames();

    /// <summary>The package <c>iridium</c> is native, and an empty source would hide it.</summary>
    private static readonly HashSet<string> Packages =
    [
        .. Resources.SelectMany(ReachableCode.PackagesAround).Where(name => name != ModuleFolder + NativePackage),
    ];
    private static readonly HashSet<string> ModulesAndPackages = [.. Resources, .. Packages];
    private static readonly ConcurrentDictionary<string, SourceModule?> Known = new();

    public static IEnumerable<SourceModule> Prelude =>
        from name in Resources
        where name.StartsWith(PreludeFolder)
        orderby name
        select Known.GetOrAdd(name, Read)!;

    /// <summary>Returns the module with a name, or null.</summary>
    /// <remarks>Misses are not cached, because untrusted code chooses the names.</remarks>
    public static SourceModule? Find(string name)
    {
        string resource = ModuleFolder + name;
        return ModulesAndPackages.Contains(resource) ? Known.GetOrAdd(resource, Read) : null;
    }

    /// <summary>Returns the source of a module, or an empty string if it has none.</summary>
    public static string TextOf(string name) => Find(name)?.Errors.Source.Text ?? "";

    /// <summary>Tells whether the library has the source of a module, without parsing it.</summary>
    public static ModuleKind KindOf(string name) =>
        Packages.Contains(ModuleFolder + name) ? ModuleKind.Package | ModuleKind.Library
        : ModulesAndPackages.Contains(ModuleFolder + name) ? ModuleKind.Module | ModuleKind.Library
        : ModuleKind.Missing;

    /// <summary>Returns the names that <c>import *</c> imports from a Python or native module of the library.</summary>
    public static ImmutableArray<string> PublicNames(string module) =>
        Find(module)?.PublicNames()
        ?? (
            StandardLibrary.Instance.Modules.TryGetValue(module, out var members)
                ? [.. members.Keys.Where(name => !name.StartsWith('_')).Order()]
                : []
        );

    /// <summary>Whether the library has a Python or native module with this name.</summary>
    public static bool Has(string name) =>
        KindOf(name) != ModuleKind.Missing || StandardLibrary.Instance.Modules.ContainsKey(name);

    /// <summary>
    /// Whether a module is internal to the library. CPython has a few modules with the same names, which editors
    /// sometimes import automatically.
    /// </summary>
    /// <param name="find">Looks up sources, because a program can have its own module with the same name.</param>
    public static bool IsInternal(string name, Func<string, SourceModule?> find) =>
        StandardLibrary.Instance.IsInternalModule(name) && Has(name) && find(name) == Find(name);

    private static SourceModule? Read(string resource)
    {
        using Stream? stream = Assembly.GetManifestResourceStream(resource);
        bool isPackage = Packages.Contains(resource);
        // A package need not have a file of its own.
        if (stream is null && !isPackage)
            return null;
        string text = stream is null ? "" : new StreamReader(stream).ReadToEnd();
        string name = resource[(resource.IndexOf('/') + 1)..];
        var source = new SourceText(text, $"<{name}>");
        SourceModule module = SourceModule.Read(name, source, isPackage, isOfLibrary: true);
        return module.Errors.Count == 0
            ? module
            : throw new InvalidOperationException($"BUG: a library module has an error: {module.Errors.Sorted()[0]}");
    }
}
