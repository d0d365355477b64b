using System.Collections.Immutable;

namespace Iridium.Actors.Engine.Protocol;

/// <summary>What a node advertises to the other members.</summary>
/// <param name="Id">Random, and new for each process. The catalog names owner nodes by it.</param>
/// <param name="HostFunctions">The qualified names of its host functions, such as <c>host.charge</c>.</param>
internal sealed record NodeProfile(long Id, string Alias, ImmutableArray<string> HostFunctions)
{
    /// <summary>Increases with each change, so that a delayed Hello cannot undo a later one.</summary>
    public int Revision { get; init; }

    /// <summary>Its <see cref="Compatibility.Level"/>, which limits the messages and programs that it gets.</summary>
    public int Level { get; init; } = Compatibility.Level;

    /// <summary>Whether it has opened a store, or is still expected to.</summary>
    public bool HasStore { get; init; }

    /// <summary>The id of its store; null if it has none or has not opened it yet.</summary>
    public string? StoreId { get; init; }

    /// <summary>The id of the store with which its cluster was founded; null until it knows.</summary>
    public string? ClusterStoreId { get; init; }

    /// <summary>Whether it holds a lease on that store and is not draining.</summary>
    public bool AcceptsNamedPrograms { get; init; }

    /// <summary>Whether its latest worker has failed to start.</summary>
    public bool CannotStartWorkers { get; init; }

    /// <summary>Its <see cref="NodePorts"/>.</summary>
    public ImmutableArray<int> Ports { get; init; } = [];

    /// <summary>Whether its application has a handler of health events.</summary>
    public bool HasHealthHandler { get; init; }

    public bool HasClusterStore => StoreId is not null && StoreId == ClusterStoreId;
}
