using System.Collections.Immutable;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Queries;

/// <summary>
/// An expression that is compiled for one program's image. It is immutable, and all programs with that image can share
/// it.
/// </summary>
/// <param name="Image">
/// The program's image with the expression appended, so that the program's state is valid for it.
/// </param>
/// <param name="Module">The index of the module whose top-level code returns the expression's value.</param>
/// <param name="Supplements">
/// The functions that add missing definitions to library modules, in the order in which they must run.
/// </param>
internal sealed record CompiledQuery(VerifiedImage Image, int Module, ImmutableArray<int> Supplements)
{
    /// <summary>
    /// The slots of all variables and built-ins that the expression reads; default if it can reach others by
    /// introspection.
    /// </summary>
    public ImmutableArray<int> Reads { get; init; }
}
