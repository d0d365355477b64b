using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>The state shared while compiling the functions of one module.</summary>
/// <param name="Number">The module's index in the image.</param>
/// <param name="StarNames">Returns the names that <c>from … import *</c> imports from a module.</param>
internal sealed record ModuleContext(
    ImageBuilder Image,
    int Number,
    SourceModule Module,
    Func<string, ImmutableArray<string>> StarNames
)
{
    /// <summary>The module that holds this one's variables. Only a query uses those of another.</summary>
    public int GlobalsNumber { get; init; } = Number;

    public NameTable Names => Module.Names;

    public ErrorList Errors => Module.Errors;

    /// <summary>
    /// The functions that are waiting to be compiled. They are compiled in sequence rather than recursively.
    /// </summary>
    public Queue<Action> Pending { get; } = new();

    public void CompilePending()
    {
        while (Pending.TryDequeue(out Action? next))
            next();
    }

    /// <summary>Whether <c>from __future__ import annotations</c> keeps annotations as strings.</summary>
    public bool AnnotationsAreStrings { get; } =
        Module.Names.FromImports.Any(import =>
            import.Module == "__future__" && import.Names.Any(name => name.Name == "annotations")
        );

    /// <summary>The missing but unused imported modules and names, compared by reference.</summary>
    public IReadOnlySet<object> UnusedImports { get; init; } = new HashSet<object>();

    /// <summary>
    /// The imported modules and names that are bound to a placeholder: see <see cref="Findings.Placeholders"/>.
    /// </summary>
    public IReadOnlySet<object> Placeholders { get; init; } = new HashSet<object>();

    /// <summary>The module's settings. Code that is compiled at run time can have none.</summary>
    public SettingSite[] Settings { get; init; } = [];

    /// <summary>Whether a name in a package is a submodule, which runs when it is imported from the package.</summary>
    public Func<string, string, bool> IsSubmodule { get; init; } = (_, _) => false;

    /// <summary>Whether a module is internal to the library.</summary>
    public Func<string, bool> IsInternal { get; init; } = _ => false;

    /// <summary>
    /// Whether module variables may hold growing strings. They may not where other code shares them and would not
    /// expect that.
    /// </summary>
    public bool AccumulatesGlobals { get; init; }

    /// <summary>In a REPL, whether expression statements print their values.</summary>
    public bool ShowsValues { get; init; }

    /// <summary>In tests, whether a failed assertion reports both operands.</summary>
    public bool ExplainsAsserts { get; init; }

    /// <summary>
    /// Whether this is a prelude file, where a nonlocal name is another prelude function or a built-in.
    /// </summary>
    public bool IsPrelude { get; init; }
}
