namespace Iridium.Actors.Features.Contracts;

/// <summary>What a release of the application would do to the versions that are in use.</summary>
/// <param name="Versions">The number that have instances which have not ended, or that new instances get.</param>
/// <param name="Changes">Ordered by function. A safe release has none.</param>
/// <param name="AlreadyBroken">The calls that neither the release nor the running application can serve.</param>
internal sealed record HostContractReport(
    int Versions,
    IReadOnlyList<BreakingChange> Changes,
    IReadOnlyList<BreakingChange> AlreadyBroken
);

/// <summary>A change after which a node cannot serve some versions.</summary>
/// <param name="Function">As those versions know it, such as <c>crm.find</c> or <c>event order.paid</c>.</param>
/// <param name="Message">A sentence that says what has changed, and how much that breaks.</param>
/// <param name="Deployments">Those that have such versions, as <c>tenant/name</c>.</param>
/// <param name="Instances">The number of programs that it breaks, and that have not ended.</param>
/// <param name="IsOldCode">Whether it breaks code that instances have kept from before an upgrade.</param>
internal sealed record BreakingChange(
    string Function,
    string Message,
    IReadOnlyList<string> Deployments,
    long Instances,
    bool IsOldCode
);
