namespace Iridium.Actors;

/// <summary>What to export. Without a program, the whole tenant is exported.</summary>
public sealed record ExportOptions
{
    /// <summary>
    /// The only program to export, such as <c>cart/ada</c>. Such an archive is for <c>iridium debug</c>, and cannot be
    /// imported.
    /// </summary>
    public string? Program { get; init; }

    /// <summary>
    /// Whether to suspend the tenant first, so that it can continue elsewhere without losing a call or an event. It
    /// stays suspended, even if the export fails, until it is resumed or deleted. Only a whole tenant can move.
    /// </summary>
    public bool Move { get; init; }

    /// <summary>Receives the number of programs that have been written.</summary>
    public IProgress<OperationProgress>? Progress { get; init; }
}

/// <summary>What an archive holds.</summary>
public sealed record ArchiveSummary
{
    /// <summary>The tenant that it was exported from.</summary>
    public required string Tenant { get; init; }

    /// <summary>When the export began.</summary>
    public required DateTimeOffset ExportedAt { get; init; }

    /// <summary>The program, if only one was asked for; otherwise <see langword="null"/>.</summary>
    public string? Program { get; init; }

    /// <summary>Whether the export suspended its programs at their source.</summary>
    public bool IsMove { get; init; }

    /// <summary>The number of deployments.</summary>
    public long Deployments { get; init; }

    /// <summary>The number of programs.</summary>
    public long Programs { get; init; }
}

/// <summary>An import that has completed. Its tenant is suspended.</summary>
public sealed record ImportSummary
{
    /// <summary>The tenant that now has the programs.</summary>
    public required string Tenant { get; init; }

    /// <summary>What was imported.</summary>
    public required ArchiveSummary Archive { get; init; }

    /// <summary>A sentence for each setting of a moved tenant that was left out, with the reason.</summary>
    public IReadOnlyList<string> Omissions { get; init; } = [];
}
