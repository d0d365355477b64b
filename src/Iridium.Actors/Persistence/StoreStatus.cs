namespace Iridium.Actors.Persistence;

/// <summary>What a node knows about its store at one moment. The <see cref="LeaseMachine"/> publishes it.</summary>
internal sealed record StoreStatus
{
    /// <summary>Whether the store is open, and is the cluster's.</summary>
    public bool IsUsable { get; init; }

    public LeaseStatus Lease { get; init; }

    /// <summary>Whether the node may activate programs.</summary>
    public bool HasLease => Lease == LeaseStatus.Held;

    /// <summary>Whether the node had a lease, and has failed to renew it.</summary>
    public bool IsCutOff => Lease is LeaseStatus.Expired or LeaseStatus.Forfeited;

    /// <summary>Whether a node without a cluster wants the lease.</summary>
    public bool IsDemanded { get; init; }

    /// <summary>Whether the node runs on its own: it is not a member, and is not about to become one.</summary>
    public bool IsStandalone { get; init; }

    /// <summary>Why the node cannot use the store at the moment; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>
    /// Whether <see cref="Problem"/> needs an operator, so that callers should be told rather than wait.
    /// </summary>
    public bool IsProblemLasting { get; init; }

    /// <summary>Why commits fail although the store answers; null if they are not known to.</summary>
    public string? WriteProblem { get; init; }

    /// <summary>The registered nodes, as of the latest renewal. Their ages do not include an outage.</summary>
    public IReadOnlyList<NodeRecord> Nodes { get; init; } = [];

    /// <inheritdoc cref="LeaseRenewal.Revision"/>
    public long Revision { get; init; }
}

/// <summary>Published on the event stream when the status of the node's lease has changed.</summary>
internal sealed record LeaseChanged(LeaseStatus Status);

/// <summary>
/// Has the NodeActor end the activations of programs that the node has forfeited, without a commit. The reply is
/// <see cref="ActivationsDropped"/>.
/// </summary>
internal sealed record DropActivations(Forfeiture Programs);

internal sealed record ActivationsDropped;
