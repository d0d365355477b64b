using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>The functions that a version of a deployment offers its callers.</summary>
/// <param name="Documentation">The main module's docstring, if it has one.</param>
/// <param name="Functions">The functions whose names do not start with an underscore, in source order.</param>
internal sealed record DeploymentInterface(string? Documentation, ImmutableArray<FunctionDescription> Functions);

/// <summary>A function of a <see cref="DeploymentInterface"/>.</summary>
/// <param name="Name">The function's name.</param>
/// <param name="Signature">Its header as it is written, on one line.</param>
/// <param name="Documentation">Its docstring, if it has one.</param>
/// <param name="Parameters">The parameters that a caller can name.</param>
internal sealed record FunctionDescription(
    string Name,
    string Signature,
    string? Documentation,
    ImmutableArray<ParameterDescription> Parameters
);

/// <summary>A parameter of a <see cref="FunctionDescription"/>.</summary>
/// <param name="Name">The parameter's name.</param>
/// <param name="JsonType">
/// Its type in JSON Schema, such as <c>string</c>; <see langword="null"/> for a class, a union or any value.
/// </param>
/// <param name="IsRequired">Whether it has no default value.</param>
internal sealed record ParameterDescription(string Name, string? JsonType, bool IsRequired);
