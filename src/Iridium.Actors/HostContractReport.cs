namespace Iridium.Actors;

/// <summary>What a release of the application would do to the versions that are in use.</summary>
public sealed class HostContractReport
{
    /// <summary>The number of versions that have instances which have not ended, or that new instances get.</summary>
    public required int Versions { get; init; }

    /// <summary>The changes that would stall instances, ordered by function. A safe release has none.</summary>
    public required IReadOnlyList<BreakingChange> Changes { get; init; }
}

/// <summary>A change of a host function after which a node cannot serve some versions.</summary>
public sealed class BreakingChange
{
    /// <summary>The function as those versions know it, such as <c>helpdesk.add_comment</c>.</summary>
    public required string Function { get; init; }

    /// <summary>A sentence that says what has changed, and how much that breaks.</summary>
    public required string Message { get; init; }

    /// <summary>The deployments that have such versions, as <c>tenant/name</c>.</summary>
    public required IReadOnlyList<string> Deployments { get; init; }

    /// <summary>The number of programs that are on such versions, and have not ended.</summary>
    public required long Instances { get; init; }
}
