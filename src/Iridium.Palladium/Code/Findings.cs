using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Code;

/// <summary>
/// Decides what becomes of something unsupported in a module. It is an error in the user's own script, where it can be
/// fixed. In an imported module or on a guarded line it is a warning, and raises an exception if it runs.
/// </summary>
internal sealed class Findings(SourceModule module, bool isImported)
{
    /// <summary>The program's files, which show whether a missing module is native code.</summary>
    public Vm.Image.ProgramFiles Files { get; init; } = Vm.Image.ProgramFiles.Empty;

    /// <summary>The library module that defines the placeholder.</summary>
    public const string PlaceholderModule = "_missing";

    public ErrorList Warnings { get; } = new(module.Errors.Source);

    /// <summary>
    /// The top-level imports of unavailable parts of the standard library in an imported module. They succeed, as they
    /// do on CPython, and bind a placeholder that fails when it is used: most libraries need them only for a few of
    /// their functions.
    /// </summary>
    public HashSet<object> Placeholders { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Unused imports of what CPython has and the library lacks. They compile to nothing.</summary>
    public HashSet<object> UnusedImports { get; } = new(ReferenceEqualityComparer.Instance);

    public bool IsImported => isImported;

    /// <summary>Whether every run of the program imports the module, and ends if that fails.</summary>
    public bool IsAlwaysImported { get; init; }

    public bool IsAtPrompt { get; init; }

    public int Count => module.Errors.Count + Warnings.Count;

    public void Add(SourceErrorKind kind, Span span, string message, string? hint = null)
    {
        if (module.Names.Guards.IsUnreachable(span))
            return;
        if (module.Names.Guards.Handles(kind, span))
            AddWarning(span, message, hint);
        else
            AddUnguarded(kind, span, message, hint);
    }

    public void AddUnguarded(SourceErrorKind kind, Span span, string message, string? hint)
    {
        if (isImported)
            AddWarning(span, message, hint);
        else
            module.Errors.Add(kind, span, message, hint);
    }

    public void AddWarning(Span span, string message, string? hint) =>
        Warnings.Add(SourceErrorKind.UnsupportedWarning, span, message, hint);
}
