namespace Iridium.Actors;

/// <summary>One version of a named module, whose instances are programs.</summary>
/// <param name="Tenant">The tenant that owns the deployment.</param>
/// <param name="Name">The deployment's name.</param>
/// <param name="Version">The version number, from 1.</param>
/// <param name="File">The file name of the main module.</param>
/// <param name="Kind">Whether the instances are services, or the deployment is a durable script.</param>
/// <param name="IsDurable">Whether the instances survive the failure of their node.</param>
/// <param name="DeployedAt">When the version was deployed.</param>
public sealed record Deployment(string Tenant, string Name, int Version, string File, ProgramKind Kind, bool IsDurable, DateTimeOffset DeployedAt)
{
    /// <summary>Whether the call to <see cref="IIridiumClient.DeployAsync"/> that returned this object created the version.</summary>
    public bool IsNew { get; init; }
}

/// <summary>Options for a deployment.</summary>
public sealed record DeployOptions
{
    /// <summary>Whether instances are journaled, and so survive the failure of their node. In-memory instances are faster. The default is <see langword="true"/>.</summary>
    public bool IsDurable { get; init; } = true;

    /// <summary>What every instance finds in <c>sys.argv</c>, after the file name.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];
}
