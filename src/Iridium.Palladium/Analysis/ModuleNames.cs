using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Analysis;

/// <summary>What a name or a dotted name refers to.</summary>
internal abstract record Symbol
{
    /// <summary>
    /// A module, or something in a module that is not the program's own, such as <c>decimal.Decimal</c>.
    /// </summary>
    public sealed record Imported(string Path) : Symbol;

    public sealed record Defined(ModuleNames Module, Statement Statement) : Symbol;
}

/// <summary>
/// The names that the unconditional top-level statements of one module bind. The last binding of a name counts.
/// </summary>
internal sealed class ModuleNames
{
    private readonly ModuleCode _code;

    public ModuleNames(ModuleCode code)
    {
        _code = code;
        Source = new SourceText(code.Source!, code.File);
        Body = Parser.Parse(new ErrorList(Source)).Body;
        Bind(Body);
    }

    public string Name => _code.Name;

    public SourceText Source { get; }

    public string Text => Source.Text;

    public ImmutableArray<Statement> Body { get; }

    public Dictionary<string, Symbol> Symbols { get; } = [];

    /// <summary>The modules of <c>from module import *</c>.</summary>
    public List<string> StarImports { get; } = [];

    private void Bind(ImmutableArray<Statement> body)
    {
        foreach (Statement statement in body)
        {
            if (NameDefinedBy(statement) is { } defined)
                Symbols[defined] = new Symbol.Defined(this, statement);
            switch (statement)
            {
                // Such as `K, V = TypeVar("K"), TypeVar("V")`.
                case Statement.Assignment { Targets: [Expression.Tuple names], Value: Expression.Tuple values } both
                    when names.Items.Length == values.Items.Length:
                    foreach ((Expression name, Expression value) in names.Items.Zip(values.Items))
                        Bind([both with { Targets = [name], Value = value }]);
                    break;
                case Statement.Import import:
                    foreach (ImportedModule module in import.Modules)
                        Symbols[module.BoundName] = new Symbol.Imported(module.BoundModule);
                    break;
                case Statement.ImportFrom import:
                    Bind(import);
                    break;
            }
        }
    }

    private static string? NameDefinedBy(Statement statement) =>
        statement switch
        {
            Statement.Function function => function.Name,
            Statement.Class type => type.Name,
            Statement.TypeAlias alias => alias.Name.Id,
            Statement.Assignment { Targets: [Expression.Name target] } => target.Id,
            Statement.Annotation { Target: Expression.Name target, Value: not null } => target.Id,
            _ => null,
        };

    private void Bind(Statement.ImportFrom import)
    {
        if (Code.SourceModule.Resolve(import, Name, _code.IsPackage) is not { } module)
            return;
        if (import.Names.IsEmpty)
            StarImports.Add(module);
        foreach (ImportedName name in import.Names)
            Symbols[name.BoundName] = new Symbol.Imported($"{module}.{name.Name}");
    }
}
