using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;
using Module = Iridium.Palladium.Syntax.Module;

namespace Iridium.Palladium.Code;

/// <summary>A parsed module: its syntax tree and resolved names.</summary>
internal sealed class SourceModule(string name, Module tree, NameTable names, ErrorList errors)
{
    private const string GroupModule = "_groups";

    private static readonly string[] GroupWords = ["ExceptionGroup", "except*", "except *"];

    private readonly Dictionary<string, string[]> _parts = [];
    private ImmutableArray<string> _publicNames;

    /// <summary>The import name.</summary>
    public string Name { get; } = name;

    public Module Tree { get; } = tree;

    public NameTable Names { get; } = names;

    public ErrorList Errors { get; } = errors;

    /// <summary>The module including the code that <see cref="AsImported"/> removed.</summary>
    public SourceModule AsWritten
    {
        get => field ?? this;
        private init;
    }

    public bool IsPackage { get; init; }

    public bool IsLibrary { get; init; }

    /// <summary>Whether the host implements the module's functions.</summary>
    public bool IsHostProvided { get; init; }

    /// <summary>The signatures of a stub's methods, or of the main module's events; null if there are none.</summary>
    public string? Signatures { get; set; }

    /// <summary>The modules from which this one imports all names.</summary>
    public string[] StarSources =>
        field ??= [.. Names.FromImports.Where(import => import.Names.IsEmpty).Select(Resolve).OfType<string>()];

    /// <summary>The calls of <c>setting</c>, in source order. Reading them reports their errors.</summary>
    public SettingSite[] SettingSites => field ??= SettingReader.Read(this);

    public ImmutableArray<Setting> Settings => [.. SettingSites.Select(site => site.Setting)];

    /// <summary>The subscriptions, with the defaults of the settings. Reading them reports their errors.</summary>
    public HandlerReader Handlers => field ??= new(this, Settings);

    public static SourceModule Read(
        string name,
        SourceText source,
        bool isPackage = false,
        bool isOfLibrary = false,
        ProgramShape? shape = null,
        bool sharesGlobals = false
    )
    {
        var errors = new ErrorList(source);
        Module tree = Parser.Parse(errors);
        // A group from another program keeps its class only if that exists before the group arrives.
        bool usesGroups = GroupWords.Any(word => source.Text.Contains(word, StringComparison.Ordinal));
        if (name != GroupModule && usesGroups)
            tree = WithGroups(tree);
        if (shape is not null)
            tree = ShapedModule.Of(tree, shape);
        NameTable names = NameTable.Build(tree, ErrorsForNames(errors), isOfLibrary, sharesGlobals);
        return new SourceModule(name, tree, names, errors) { IsPackage = isPackage, IsLibrary = isOfLibrary };
    }

    /// <summary>Reads the source that an image has of one of the program's own modules.</summary>
    public static SourceModule Read(ModuleCode code) =>
        Read(code.Name, new SourceText(code.Source!, code.File), code.IsPackage);

    /// <summary>Reads all of a program's own modules whose sources its image has.</summary>
    public static IEnumerable<SourceModule> ReadAll(ProgramCode program) =>
        program.Modules.Where(code => code is { IsLibrary: false, Source: not null }).Select(Read);

    /// <summary>After syntax errors, only the module's imports can be determined reliably.</summary>
    private static ErrorList ErrorsForNames(ErrorList errors) => errors.Count == 0 ? errors : new(errors.Source);

    /// <summary>Reads the source of <c>compile</c>, whose variables are looked up by name.</summary>
    public static SourceModule ReadCode(SourceText source)
    {
        var errors = new ErrorList(source);
        Module tree = Parser.Parse(errors);
        NameTable names = NameTable.Build(tree, ErrorsForNames(errors), sharesGlobals: true);
        names.PassNamespaces();
        return new SourceModule("<code>", tree, names, errors);
    }

    /// <summary>
    /// Returns the module without the code under <c>if __name__ == "__main__":</c>, which often uses what the library
    /// lacks.
    /// </summary>
    public SourceModule AsImported()
    {
        if (Errors.Count > 0 || !Tree.Body.Any(IsForMain))
            return this;
        var tree = new Module([.. Tree.Body.Select(one => IsForMain(one) ? WithoutBody((Statement.If)one) : one)]);
        return new SourceModule(Name, tree, NameTable.Build(tree, Errors), Errors)
        {
            IsPackage = IsPackage,
            AsWritten = this,
        };

        static Statement WithoutBody(Statement.If guard) =>
            new Statement.If(guard.Branches.SetItem(0, guard.Branches[0] with { Body = [] }), guard.Else, guard.Span);

        static bool IsForMain(Statement statement) =>
            statement is Statement.If { Branches: [{ Test: Expression.Comparison test }, ..] }
            && test is (Expression.Name { Id: "__name__" }, [("==", Expression.Constant { Value: "__main__" })], _);
    }

    /// <summary>Returns the module with other statements before its own.</summary>
    public SourceModule After(IEnumerable<Statement> statements)
    {
        var tree = new Module([.. statements, .. Tree.Body]);
        return new SourceModule(Name, tree, NameTable.Build(tree, new ErrorList(Errors.Source)), Errors);
    }

    /// <summary>
    /// Reads a module of host functions. As with the library, its internals are hidden from the program.
    /// </summary>
    public static SourceModule ReadStub(string name, PythonModule stub)
    {
        var errors = new ErrorList(new SourceText(stub.Text, stub.File));
        Module tree = HostModule.Of(Parser.Parse(errors), name, errors.Source.Text);
        return new SourceModule(name, tree, NameTable.Build(tree, errors), errors)
        {
            IsPackage = stub.IsPackage,
            IsHostProvided = true,
            Signatures = HostModule.MethodsOf(tree, errors.Source.Text),
            IsLibrary = errors.Count == 0,
        };
    }

    /// <summary>Imports the exception groups: built-ins that are in Python, and that few programs need.</summary>
    private static Module WithGroups(Module tree)
    {
        static bool MustComeFirst(Statement statement) =>
            statement is Statement.Evaluation(Expression.Constant, _) or Statement.ImportFrom { Module: "__future__" };
        int place = tree.Body.TakeWhile(MustComeFirst).Count();
        Span span =
            place < tree.Body.Length ? new Span(tree.Body[place].Span.Start, tree.Body[place].Span.Start) : default;
        ImportedName[] names = [new("BaseExceptionGroup", null, span), new("ExceptionGroup", null, span)];
        var import = new Statement.ImportFrom(GroupModule, 0, [.. names], span) { IsImplied = true };
        return new Module(tree.Body.Insert(place, import));
    }

    /// <summary>
    /// Returns the names of the modules that a statement imports if they exist, including their packages.
    /// </summary>
    public IEnumerable<string> ModulesImportedBy(Statement statement)
    {
        IEnumerable<string> named = statement switch
        {
            Statement.Import import => import.Modules.Select(one => one.Module),
            Statement.ImportFrom from when Resolve(from) is { } source => from
                .Names.Select(part => $"{source}.{part.Name}")
                .Append(source),
            _ => [],
        };
        return named.SelectMany(name => ReachableCode.PackagesAround(name).Append(name));
    }

    /// <summary>Returns the absolute module name of a <c>from</c> import, resolving leading dots.</summary>
    /// <returns>Null if the dots go beyond the top-level package.</returns>
    public string? Resolve(Statement.ImportFrom import) => Resolve(import, Name, IsPackage);

    /// <summary>Returns the module's entry in an image.</summary>
    /// <param name="main">The index of the function with its top-level code.</param>
    public ModuleCode ToCode(int main, bool includesSource) =>
        new(Name, Errors.Source.Name, main, includesSource ? Errors.Source.Text : null)
        {
            IsPackage = IsPackage,
            IsLibrary = IsLibrary,
        };

    /// <inheritdoc cref="Resolve(Statement.ImportFrom)"/>
    public static string? Resolve(Statement.ImportFrom import, string importer, bool isPackage)
    {
        if (import.Level == 0)
            return import.Module;
        string[] around = importer.Split('.');
        int kept = around.Length - import.Level + (isPackage ? 1 : 0);
        if (kept <= 0)
            return null;
        string package = string.Join('.', around.Take(kept));
        return import.Module.Length == 0 ? package : $"{package}.{import.Module}";
    }

    /// <summary>
    /// Returns the submodules of a library package that are used without an import, as <c>json.decoder</c> often is. In
    /// CPython, something else has imported them.
    /// </summary>
    public string[] PartsUsedOf(ImportedModule package)
    {
        bool isPackage =
            package.Module == LibrarySources.NativePackage
            || LibrarySources.KindOf(package.Module).HasFlag(ModuleKind.Package);
        if (IsLibrary || !isPackage)
            return [];
        return _parts.GetOrAdd(package.Module, name =>
            [.. Names.Members.Where(member => LibrarySources.Find($"{name}.{member}") is not null)]
        );
    }

    /// <summary>
    /// Returns the names that <c>import *</c> imports: those in <c>__all__</c>, or else all without a leading
    /// underscore.
    /// </summary>
    public ImmutableArray<string> PublicNames() =>
        _publicNames.IsDefault ? _publicNames = FindPublicNames() : _publicNames;

    private ImmutableArray<string> FindPublicNames()
    {
        foreach (Statement.Assignment assignment in Tree.Body.OfType<Statement.Assignment>())
        {
            if (assignment.Targets is not [Expression.Name { Id: "__all__" }])
                continue;
            ImmutableArray<Expression> items = (assignment.Value as Expression.Sequence)?.Items ?? [];
            return [.. items.OfType<Expression.Constant>().Select(item => item.Value).OfType<string>()];
        }
        return
        [
            .. from pair in Names.Module.Uses
            where (pair.Value & NameUse.Bound) != 0 && !pair.Key.StartsWith('_')
            select pair.Key,
        ];
    }
}
