namespace Iridium.Actors;

/// <summary>
/// When a node loses its programs, and when it is removed from the cluster. All nodes of a cluster need the same
/// values.
/// </summary>
/// <remarks>
/// Only <see cref="LeaseDuration"/> applies to every node. The other options need <c>WithStoreDowning()</c>.
/// </remarks>
public sealed class MembershipOptions
{
    /// <summary>A lease survives a few slow or failed renewals in a row.</summary>
    private const int RenewalsPerLease = 6;

    /// <summary>
    /// How long a node keeps its programs without renewing its lease. With a shorter lease, the programs of a lost
    /// machine continue sooner, but a shorter pause moves those of a live one.
    /// </summary>
    [PositiveDuration]
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(6);

    /// <summary>
    /// How long the link between two nodes that both renew their leases on time may be broken before one is removed.
    /// </summary>
    [PositiveDuration]
    public TimeSpan BrokenLinkTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long that link may be broken if one of the two renews late. Such a node may only be short of CPU time.
    /// </summary>
    [PositiveDuration]
    public TimeSpan SlowLinkTimeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// How long a node without a lease may be unreachable before it is removed. No program waits for this.
    /// </summary>
    [PositiveDuration]
    public TimeSpan UnreachableTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a node runs while it reaches neither the store nor half of the members. Keep it below
    /// <see cref="UnreachableTimeout"/>, so that a minority has stopped when the others remove it.
    /// </summary>
    [PositiveDuration]
    public TimeSpan IsolationTimeout { get; set; } = TimeSpan.FromSeconds(25);

    internal TimeSpan RenewInterval => LeaseDuration / RenewalsPerLease;

    /// <summary>A node that has been silent for longer has missed two renewals.</summary>
    internal TimeSpan MaxRenewalDelay => 2 * RenewInterval;
}
