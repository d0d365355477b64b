using System.Collections.Immutable;
using Iridium.Palladium;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>The result of compiling a <see cref="ProgramSource"/>.</summary>
/// <param name="Image">The compiled program; <see langword="null"/> if there are errors.</param>
/// <param name="Errors">The errors, in source order.</param>
/// <param name="Warnings">The problems that do not keep the program from running.</param>
internal sealed record CompilationResult(
    ProgramImage? Image,
    ImmutableArray<SourceError> Errors,
    ImmutableArray<SourceError> Warnings
)
{
    public ImmutableArray<Palladium.Code.ConnectionUse> Connections { get; init; } = [];

    /// <summary>Returns <see cref="Image"/>.</summary>
    /// <exception cref="InvalidScriptException">The source has errors.</exception>
    public ProgramImage GetImage() => Image ?? throw new InvalidScriptException(Errors);
}
