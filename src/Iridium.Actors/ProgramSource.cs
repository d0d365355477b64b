using System.Collections.Immutable;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Vm.Image;

namespace Iridium.Actors;

/// <summary>The Python source of a program. A node compiles it in a worker of its tenant.</summary>
/// <param name="Text">The main module.</param>
/// <param name="File">The file name that errors and tracebacks show for it.</param>
public sealed record ProgramSource(string Text, string File)
{
    /// <summary>The other modules, by the names under which they are imported, such as <c>shop.orders</c>.</summary>
    public IReadOnlyDictionary<string, PythonModule> Modules { get; init; } =
        ImmutableDictionary<string, PythonModule>.Empty;

    /// <summary>The packages and data files that the program carries.</summary>
    public ProgramFiles Files { get; init; } = ProgramFiles.Empty;
}

/// <summary>The result of compiling a <see cref="ProgramSource"/>.</summary>
/// <param name="Image">The compiled program; <see langword="null"/> if there are errors.</param>
/// <param name="Errors">The errors, in source order.</param>
/// <param name="Warnings">The problems that do not keep the program from running.</param>
public sealed record CompilationResult(
    ProgramImage? Image,
    ImmutableArray<SourceError> Errors,
    ImmutableArray<SourceError> Warnings
)
{
    /// <summary>Returns <see cref="Image"/>.</summary>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    public ProgramImage GetImage() => Image ?? throw new InvalidScriptException(Errors);
}
