using System.Collections.Immutable;
using System.Text.Json;

namespace Iridium.Actors;

/// <summary>
/// A value that a script declares with <c>setting()</c>, and that its user can choose without editing the code.
/// </summary>
/// <remarks>
/// In JSON, a <c>Decimal</c>, a <c>ZoneInfo</c> and a <c>time</c> are strings such as <c>"2.50"</c>,
/// <c>"Europe/Berlin"</c> and <c>"08:30"</c>, and a list is an array.
/// </remarks>
public sealed record DeploymentSetting
{
    /// <summary>The name of the script's variable.</summary>
    public required string Name { get; init; }

    /// <summary>What the script says about it; empty if nothing.</summary>
    public required string Description { get; init; }

    /// <summary>
    /// The type of the value, or of a list's items: <c>str</c>, <c>int</c>, <c>float</c>, <c>bool</c>,
    /// <c>Decimal</c>, <c>Url</c>, <c>ZoneInfo</c> or <c>time</c>.
    /// </summary>
    public required string Type { get; init; }

    /// <summary>Whether the value is a list.</summary>
    public bool IsList { get; init; }

    /// <summary>For a <c>Literal</c>, what the value, or each item, can be; otherwise empty.</summary>
    public ImmutableArray<JsonElement> Choices { get; init; } = [];

    /// <summary>Whether the value cannot be an empty string or list. A version is not deployed without one.</summary>
    public bool IsRequired { get; init; }

    /// <summary>The least that the value, or each item, can be; <see langword="null"/> for no bound.</summary>
    public JsonElement? Min { get; init; }

    /// <summary>The most that the value, or each item, can be; <see langword="null"/> for no bound.</summary>
    public JsonElement? Max { get; init; }

    /// <summary>The value that the source gives it; without one, an empty string or list, or else null.</summary>
    public required JsonElement DefaultValue { get; init; }

    /// <summary>The value that has been chosen, or else <see cref="DefaultValue"/>.</summary>
    public required JsonElement Value { get; init; }
}
