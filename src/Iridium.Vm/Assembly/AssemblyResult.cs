using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Iridium.Vm.Assembly;

/// <summary>Maps an instruction to its source line.</summary>
/// <param name="Address">The instruction's byte address.</param>
/// <param name="File">The source file's name.</param>
/// <param name="Line">The 1-based line number.</param>
public readonly record struct SourceLine(int Address, string File, int Line);

/// <summary>The result of assembling: an image or a list of errors.</summary>
/// <param name="Image">The image bytes, or null if there are errors.</param>
/// <param name="Symbols">All symbols that could be resolved.</param>
/// <param name="Diagnostics">The errors, in source order.</param>
/// <param name="Lines">The source line of each instruction, in address order.</param>
public sealed record AssemblyResult(
    byte[]? Image,
    SymbolTable Symbols,
    ImmutableArray<Diagnostic> Diagnostics,
    ImmutableArray<SourceLine> Lines
)
{
    /// <summary>Whether the source had no errors, so that <see cref="Image"/> is available.</summary>
    [MemberNotNullWhen(true, nameof(Image))]
    public bool Succeeded => Image is not null;

    /// <summary>Formats all errors, separated by blank lines.</summary>
    public string ErrorText() => string.Join("\n\n", Diagnostics.Select(diagnostic => diagnostic.ToText()));
}
