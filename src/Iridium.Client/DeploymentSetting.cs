using System.Collections.Immutable;
using System.Text.Json;

namespace Iridium.Actors;

/// <summary>
/// A value that a script declares with <c>setting()</c>, and that its user can choose without editing the code.
/// </summary>
/// <remarks>In JSON, a <c>Decimal</c> is a string such as <c>"2.50"</c>, and a list is an array.</remarks>
public sealed record DeploymentSetting
{
    /// <summary>The name of the script's variable.</summary>
    public required string Name { get; init; }

    /// <summary>What the script says about it; empty if nothing.</summary>
    public required string Description { get; init; }

    /// <summary>
    /// The type of the value, or of a list's items: <c>str</c>, <c>int</c>, <c>float</c>, <c>bool</c> or
    /// <c>Decimal</c>.
    /// </summary>
    public required string Type { get; init; }

    /// <summary>Whether the value is a list.</summary>
    public bool IsList { get; init; }

    /// <summary>For a <c>Literal</c>, what the value, or each item, can be; otherwise empty.</summary>
    public ImmutableArray<JsonElement> Choices { get; init; } = [];

    /// <summary>The value that the source gives it.</summary>
    public required JsonElement DefaultValue { get; init; }

    /// <summary>The value that has been chosen, or else <see cref="DefaultValue"/>.</summary>
    public required JsonElement Value { get; init; }
}
