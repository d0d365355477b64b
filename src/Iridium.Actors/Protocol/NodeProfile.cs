using System.Collections.Immutable;

namespace Iridium.Actors.Protocol;

/// <summary>What a node advertises to the other members.</summary>
/// <param name="Id">Random, and new for each process. The catalog names owner nodes by it.</param>
/// <param name="HostFunctions">The qualified names of its host functions, such as <c>host.charge</c>.</param>
internal sealed record NodeProfile(long Id, string Alias, ImmutableArray<string> HostFunctions)
{
    /// <summary>Increases with each change, so that a delayed Hello cannot undo a later one.</summary>
    public int Revision { get; init; }

    /// <summary>The id of its store; null if it has none or has not opened it yet.</summary>
    public string? StoreId { get; init; }

    /// <summary>Whether that store has, or has had, a deployment.</summary>
    public bool StoreHasDeployments { get; init; }

    /// <summary>Whether it has found that its store is not the cluster's.</summary>
    public bool IsStoreRejected { get; init; }

    /// <summary>Whether it holds a lease on that store and is not draining.</summary>
    public bool AcceptsNamedPrograms { get; init; }

    /// <summary>
    /// The ids of the nodes whose leases are revoked. They cannot read that from the store themselves.
    /// </summary>
    public ImmutableArray<long> RevokedNodes { get; init; } = [];
}
