using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Code;

/// <summary>The result of compiling a program.</summary>
/// <param name="Image">The image, or null if there are errors.</param>
/// <param name="Errors">The errors in all files.</param>
/// <param name="Warnings">Code that will fail if it is reached.</param>
internal sealed record Compilation(
    byte[]? Image,
    ImmutableArray<SourceError> Errors,
    ImmutableArray<SourceError> Warnings
)
{
    public ImmutableArray<ConnectionUse> Connections { get; init; } = [];
}
