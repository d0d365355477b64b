using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Iridium.Vm.Assembly;

/// <summary>Maps an instruction to its source line.</summary>
/// <param name="Line">The 1-based line number.</param>
internal readonly record struct SourceLine(int Address, string File, int Line);

/// <summary>The result of assembling: an image or a list of errors.</summary>
public sealed record AssemblyResult
{
    internal AssemblyResult(
        byte[]? image,
        SymbolTable symbols,
        ImmutableArray<Diagnostic> diagnostics,
        ImmutableArray<SourceLine> lines
    ) => (Image, Symbols, Diagnostics, Lines) = (image, symbols, diagnostics, lines);

    /// <summary>The image bytes, or null if there are errors.</summary>
    public byte[]? Image { get; init; }

    /// <summary>All symbols that could be resolved.</summary>
    internal SymbolTable Symbols { get; init; }

    /// <summary>The errors, in source order.</summary>
    internal ImmutableArray<Diagnostic> Diagnostics { get; init; }

    /// <summary>The source line of each instruction, in address order.</summary>
    internal ImmutableArray<SourceLine> Lines { get; init; }

    /// <summary>Whether the source had no errors, so that <see cref="Image"/> is available.</summary>
    [MemberNotNullWhen(true, nameof(Image))]
    public bool Succeeded => Image is not null;

    /// <summary>Formats all errors, separated by blank lines.</summary>
    public string ErrorText() => string.Join("\n\n", Diagnostics.Select(diagnostic => diagnostic.ToText()));
}
