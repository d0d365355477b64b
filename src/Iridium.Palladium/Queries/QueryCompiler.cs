using System.Collections.Immutable;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Queries;

/// <summary>
/// Compiles an expression into an image that extends a program's. Tree shaking has removed the parts of the library
/// that the program does not use, so those that the expression needs are compiled again.
/// </summary>
internal sealed class QueryCompiler(ProgramCode program)
{
    /// <summary>Bounds the work of compiling a query. Longer logic belongs in the program.</summary>
    public const int MaxCharacters = 10_000;

    private const string Name = "<query>";

    private readonly ImageBuilder _image = ImageBuilder.Extending(program);
    private readonly List<SourceModule> _found = [];
    private readonly HashSet<SourceModule> _supplemented = [];
    private readonly List<int> _supplements = [];
    private int _modules = program.Modules.Length;

    private ReachableCode Reachable => field ??= new ReachableCode(Find);

    /// <param name="module">The module whose variables the expression sees; empty for the first.</param>
    /// <exception cref="InvalidScriptException">The text is not one valid expression.</exception>
    public static CompiledQuery Compile(VerifiedImage image, string module, string expression)
    {
        int main = module.Length == 0 ? 0 : image.Values!.ModulesByName[module];
        try
        {
            SourceText source = new CompileBudget(CancellationToken.None).Admit(expression.Trim(), Name);
            return new QueryCompiler(image.Values!).Compile(main, source);
        }
        catch (ProgramTooLargeException tooLarge)
        {
            throw new InvalidScriptException([tooLarge.ToError()]);
        }
    }

    private CompiledQuery Compile(int main, SourceText source)
    {
        SourceModule query = SourceModule.Read(Name, source, sharesGlobals: true);
        Statement[] written =
        [
            .. query.Tree.Body.Where(statement => statement is not Statement.ImportFrom { IsImplied: true }),
        ];
        if (query.Errors.Count == 0 && written is not [Statement.Evaluation])
            query.Errors.Add(
                written.LastOrDefault()?.Span ?? default,
                "a query must be one expression",
                "to change the program, call one of its functions"
            );
        ThrowIfInvalid(query);
        AddLibrary(query.After(ImportsFor(query, program.Modules[main])));

        var evaluation = (Statement.Evaluation)written[0];
        ModuleContext context = ContextOf(query, _modules) with { GlobalsNumber = main };
        int function = FunctionCompiler.WriteModule(
            context,
            [.. query.Tree.Body[..^1], new Statement.Return(evaluation.Value, evaluation.Span)]
        );
        ThrowIfInvalid(query);
        int number = _image.AddModule(new ModuleCode(Name, Name, function, source.Text));
        // The program's image may be at the size limit already.
        VerificationResult verification = Verifier.Verify(
            _image.ToBytes(),
            Vm.Isa.Limits.Default,
            StandardLibrary.Instance
        );
        if (!verification.Accepted)
            query.Errors.Add(
                evaluation.Span,
                $"the query cannot be added to this program: {verification.Error.Message}"
            );
        ThrowIfInvalid(query);
        return new CompiledQuery(verification.Image!, number, [.. _supplements])
        {
            Reads = ReadsOf(query, source.Text, verification.Image!.Values!, main),
        };
    }

    private static ImmutableArray<int> ReadsOf(SourceModule query, string expression, ProgramCode program, int main)
    {
        string[] names = [.. query.Names.Reads.Select(read => read.Name).Distinct()];
        bool mayReadAnyName =
            expression.Contains("__", StringComparison.Ordinal)
            || names.Any(name => name is "globals" or "locals" or "vars" or "dir");
        if (mayReadAnyName)
            return default;
        // A name without a slot is local to a comprehension or a lambda.
        return [.. names.Select(name => program.SlotOf(main, name)).Where(slot => slot >= 0)];
    }

    private static void ThrowIfInvalid(SourceModule query)
    {
        if (query.Errors.Count > 0)
            throw new InvalidScriptException([.. query.Errors.Sorted()]);
    }

    /// <summary>
    /// Returns the main module's imports of names that the expression reads, which show which names are library
    /// modules.
    /// </summary>
    private static IEnumerable<Statement> ImportsFor(SourceModule query, ModuleCode main)
    {
        HashSet<string> read = [.. query.Names.Reads.Select(one => one.Name)];
        // Parsing a large program takes far longer than the rest.
        bool MayImport(string line) => line.Contains("import ", StringComparison.Ordinal) && read.Any(line.Contains);
        if (main.Source?.Split('\n').Any(MayImport) != true)
            return [];
        return from statement in SourceModule.Read(main).Names.TopLevel
            where statement.Binds.Overlaps(read)
            from import in statement.Imports
            where import is not Statement.ImportFrom { Names.IsEmpty: true }
            select import;
    }

    private void AddLibrary(SourceModule user)
    {
        Reachable.AddAll(user);
        foreach (
            SourceModule module in _found.Where(module => !program.ModulesByName.ContainsKey(module.Name)).ToArray()
        )
        {
            int function = FunctionCompiler.WriteModule(ContextOf(module, _modules++), Reachable.StatementsOf(module));
            _image.AddModule(module.ToCode(function, includesSource: false));
        }
        foreach (SourceModule module in _found.ToArray())
            Supplement(module);
    }

    /// <summary>
    /// Compiles what the image's copy of a module lacks, after doing so for the modules that it imports.
    /// </summary>
    private void Supplement(SourceModule module)
    {
        if (!_supplemented.Add(module))
            return;
        bool isInImage = program.ModulesByName.TryGetValue(module.Name, out int number);
        ImmutableArray<Statement> reached = Reachable.StatementsOf(module);
        ILookup<Span, TopLevelStatement> bySpan = module.Names.TopLevel.ToLookup(statement => statement.Statement.Span);
        bool IsMissing(Statement one) => !isInImage || NamesOf(one).Any(name => program.SlotOf(number, name) < 0);
        Statement[] missing = [.. reached.Where(IsMissing)];
        IEnumerable<Statement> imports = missing.SelectMany(one => bySpan[one.Span]).SelectMany(one => one.Imports);
        foreach (string imported in imports.SelectMany(ModulesOf))
        {
            if (_found.Find(one => one.Name == imported) is { } dependency)
                Supplement(dependency);
        }
        if (isInImage && missing.Length > 0)
            _supplements.Add(FunctionCompiler.WriteModule(ContextOf(module, number), [.. missing]));

        IEnumerable<string> NamesOf(Statement statement) =>
            statement is Statement.ImportFrom import
                ? import.Names.Select(name => name.BoundName)
                : bySpan[statement.Span].SelectMany(one => one.Binds.Count > 0 ? one.Binds : one.Changes);

        IEnumerable<string> ModulesOf(Statement import) =>
            import is Statement.ImportFrom from
                ? [module.Resolve(from) ?? ""]
                : ((Statement.Import)import).Modules.Select(one => one.Module);
    }

    private SourceModule? Find(string name)
    {
        // The program's own modules are complete, and can have the name of a library module.
        if (program.ModulesByName.TryGetValue(name, out int number) && !program.Modules[number].IsLibrary)
            return null;
        SourceModule? module = LibrarySources.Find(name);
        if (module is not null && !_found.Contains(module))
            _found.Add(module);
        return module;
    }

    private ModuleContext ContextOf(SourceModule module, int number) =>
        new(_image, number, module, LibrarySources.PublicNames)
        {
            IsSubmodule = (package, name) =>
                _found.Exists(one => one.Name == $"{package}.{name}")
                && LibrarySources.Find(package)?.Names.Binding[name].All(one => one.Imports.Count > 0) != false,
            IsInternal = name => LibrarySources.IsInternal(name, LibrarySources.Find),
        };
}
