using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Library.Modules;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Sources to an image: the program's own, and what they import.</summary>
internal sealed class ProgramCompiler
{
    public const string MainModule = "__main__";

    private static readonly Lazy<ImageBuilder> Prelude = new(MakePrelude);

    private readonly Func<string, PythonModule?> _find;
    private readonly Dictionary<string, SourceModule?> _modules = [];

    /// <summary>In the order in which they were met; their numbers in the image follow it.</summary>
    private readonly List<SourceModule> _found = [];

    private readonly ReachableCode _reachable;

    /// <summary>Imports of what is not there and not used: they do nothing.</summary>
    private readonly HashSet<object> _unused = new(ReferenceEqualityComparer.Instance);

    private string[] _tests = [];

    private ProgramCompiler(Func<string, PythonModule?> find)
    {
        _find = find;
        _reachable = new ReachableCode(Find);
    }

    /// <param name="source">The program.</param>
    /// <param name="find">Gives its other modules by name, null for those that it does not have.</param>
    /// <param name="shape">What it looks like, if it is no plain module.</param>
    /// <param name="tests">The modules with tests, if the source only runs them. Then asserts tell more than CPython's.</param>
    /// <param name="allowsPrograms">Whether they may import the module <c>iridium</c>.</param>
    public static Compilation Compile(
        SourceText source, Func<string, PythonModule?> find, ProgramShape? shape = null, string[]? tests = null,
        bool allowsPrograms = true)
    {
        var compiler = new ProgramCompiler(find) { _tests = tests ?? [] };
        SourceModule main = SourceModule.Read(MainModule, source, isOfLibrary: tests is not null, shape: shape);
        compiler._found.Add(main);
        if (shape is { Prelude.Length: > 0 })
            compiler._found.Add(compiler._modules[ShapedModule.Prelude] = ShapedModule.ReadPrelude(shape));
        compiler._reachable.AddAll(main);
        compiler._reachable.AddPassedOnModules();
        // For calls of async functions from outside.
        compiler._reachable.AddIfUsed("asyncio", "run");
        compiler._reachable.AddClassesOfHints();
        var own = new UserDefinedNames(compiler._found, () => find("host"));
        foreach (SourceModule module in compiler._found.ToArray())
        {
            if (module is not { IsLibrary: false, Errors.Count: 0 }) continue;
            bool hasTests = compiler._tests.Contains(module.Name);
            compiler._unused.UnionWith(LibraryCheck.Run(module, compiler.Find, own, allowsPrograms, hasTests));
            if (hasTests) NoEffectCheck.RunOnTests(module);
        }
        ImmutableArray<SourceError> warnings = compiler.Warnings();
        ImmutableArray<SourceError> errors = compiler.Errors();
        if (!errors.IsEmpty) return new Compilation(null, errors, warnings);
        byte[] image = compiler.Write();
        // Some limits show only when the code is written.
        errors = compiler.Errors();
        return new Compilation(errors.IsEmpty ? image : null, errors, warnings);
    }

    /// <summary>Compiles the prelude, which else the first program of a process waits for.</summary>
    public static void WarmUp() => BeginImage().ToBytes();

    /// <summary>An image that holds the prelude, as every image does, and no module yet.</summary>
    public static ImageBuilder BeginImage() => new(Prelude.Value);

    /// <summary>Module 1 of every image. It has no statements of its own.</summary>
    public static ModuleCode PreludeModule(int main) => new("<prelude>", "<prelude>", main, null) { IsLibrary = true };

    private ImmutableArray<SourceError> Warnings() =>
        [.. _found.Where(module => !module.IsLibrary).Select(module => module.AsWritten).SelectMany(
            module => NameCheck.Run(module).Concat(NoEffectCheck.Run(module)).OrderBy(warning => warning.Line))];

    private ImmutableArray<SourceError> Errors() =>
        [.. _found.Where(module => !module.IsLibrary).SelectMany(module => module.Errors.Sorted())];

    private SourceModule? Find(string name)
    {
        if (_modules.TryGetValue(name, out SourceModule? known)) return known;
        // What stands in for it on CPython is for CPython.
        SourceModule? module = (name.Split('.')[0] is "iridium" or HostCallModule.Name ? null : _find(name)) switch
        {
            { IsStub: true } stub => SourceModule.ReadStub(name, stub),
            { } own => SourceModule.Read(name, new SourceText(own.Text, own.File), own.IsPackage).AsImported(),
            null => LibrarySources.Find(name),
        };
        _modules[name] = module;
        if (module is null) return null;
        _found.Add(module);
        AddPackagesAround(name);
        return module;
    }

    /// <summary>A folder needs no <c>__init__.py</c>: it is a package since a module was found in it.</summary>
    private void AddPackagesAround(string module)
    {
        foreach (string name in ReachableCode.PackagesAround(module))
        {
            if (Find(name) is null && !LibrarySources.Has(name))
                _found.Add(_modules[name] = SourceModule.Read(name, new SourceText("", name), isPackage: true));
        }
    }

    private byte[] Write()
    {
        ImageBuilder image = BeginImage();
        for (int i = 0; i < _found.Count; i++)
        {
            SourceModule module = _found[i];
            int main = 0;
            Write(new ModuleContext(image, i == 0 ? 0 : i + 1, module, StarNames)
            {
                UnusedImports = _unused,
                IsSubmodule = IsSubmodule,
                IsInner = name => LibrarySources.IsInner(name, _modules.GetValueOrDefault),
                ExplainsAsserts = _tests.Length > 0 && !module.IsLibrary,
                AnnotationsAreStrings = module.Names.Imports.Any(
                    import => import.Statement is Statement.ImportFrom { Module: "__future__" } future &&
                        future.Names.Any(name => name.Name == "annotations")),
            }, context => main = FunctionCompiler.WriteModule(context, _reachable.StatementsOf(module)));
            SourceText source = module.Errors.Source;
            image.AddModule(new ModuleCode(module.Name, source.Name, main, module.IsLibrary ? null : source.Text)
            {
                IsPackage = module.IsPackage,
                IsLibrary = module.IsLibrary,
            });
            if (i == 0) image.AddModule(PreludeModule(main));
        }
        return image.ToBytes();
    }

    /// <summary>
    /// The prelude has the module number behind the program's, and no statements of its own. It is the same in each
    /// image.
    /// </summary>
    private static ImageBuilder MakePrelude()
    {
        var image = new ImageBuilder();
        foreach (SourceModule part in LibrarySources.Prelude)
            Write(new ModuleContext(image, 1, part, _ => []) { IsPrelude = true }, FunctionCompiler.WritePrelude);
        return image;
    }

    /// <summary>Compiles a module, then the functions that were met, one after the other.</summary>
    public static void Write(ModuleContext context, Action<ModuleContext> write)
    {
        write(context);
        while (context.Pending.TryDequeue(out Action? next)) next();
    }

    /// <summary>Whether a name in a package stands for a module in it, and nothing else.</summary>
    private bool IsSubmodule(string package, string name) =>
        _modules.GetValueOrDefault($"{package}.{name}") is not null &&
        _modules.GetValueOrDefault(package) is { } around &&
        around.Names.Binding[name].All(statement => statement.Imports.Count > 0);

    private ImmutableArray<string> StarNames(string module)
    {
        if (_modules.GetValueOrDefault(module) is { } found) return found.PublicNames();
        return StandardLibrary.Instance.Modules.TryGetValue(module, out var members)
            ? [.. members.Keys.Where(name => !name.StartsWith('_')).Order()]
            : [];
    }
}
