using System.Collections.Immutable;

namespace Iridium.Actors.Engine.Store;

/// <summary>What a store says about itself and the nodes that use it.</summary>
/// <param name="Description">Its location without credentials.</param>
/// <param name="SchemaVersion">The version of its schema; 0 if it has no tables yet.</param>
/// <param name="Nodes">
/// The nodes that have registered, ordered by alias; empty until the schema is current. Nodes that crashed remain for a
/// while.
/// </param>
internal sealed record StoreReport(string Description, int SchemaVersion, ImmutableArray<RegisteredNode> Nodes)
{
    /// <summary>Null on SQLite, and if nobody else holds a snapshot.</summary>
    public HeldSnapshot? OldestSnapshot { get; init; }

    /// <summary>The setting for which a node would refuse it; null if there is none.</summary>
    public string? Problem { get; init; }
}

/// <summary>What keeps PostgreSQL from removing the rows that were changed or deleted since it began.</summary>
/// <param name="Holder">Who holds it, such as <c>the replication slot 'east'</c>.</param>
/// <param name="Transactions">How many write transactions the server has begun since.</param>
/// <param name="Duration">Null if the server does not say, as for a session of another role.</param>
/// <param name="Remedy">The SQL that releases it.</param>
internal sealed record HeldSnapshot(string Holder, long Transactions, TimeSpan? Duration, string Remedy);

/// <summary>A node that has registered in a store.</summary>
/// <param name="Address">Its Akka.NET address.</param>
/// <param name="Silence">
/// How long ago it last wrote to the store, by the database's clock. A live node does so every few seconds.
/// </param>
/// <param name="IsStandby">Whether it is no member, and has no lease.</param>
/// <param name="Problem">Why it has not joined, if it knows; otherwise <see langword="null"/>.</param>
/// <param name="Release">Its version of Iridium.</param>
/// <param name="HostFunctions">The qualified names of its host functions.</param>
internal sealed record RegisteredNode(
    string Alias,
    string Address,
    TimeSpan Silence,
    bool IsStandby,
    string? Problem,
    string Release,
    ImmutableArray<string> HostFunctions
);
