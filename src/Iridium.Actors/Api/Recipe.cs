using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>A script that the application offers to its tenants. Register it with <c>AddRecipe</c>.</summary>
public sealed record Recipe
{
    /// <summary>Its name, which is also that of the deployment that installing it creates.</summary>
    public required string Name { get; init; }

    /// <summary>The version that this node has, from 1.</summary>
    public required int Version { get; init; }

    /// <summary>The first line of its docstring, without a final period; its name if it has none.</summary>
    public required string Title { get; init; }

    /// <summary>The rest of its docstring. It can be empty.</summary>
    public string Description { get; init; } = "";

    /// <summary>What a tenant can choose, in the order of the source.</summary>
    public ImmutableArray<DeploymentSetting> Settings { get; init; } = [];

    /// <summary>Its subscriptions and schedules, with the default settings.</summary>
    public ImmutableArray<DeploymentTrigger> Triggers { get; init; } = [];
}
