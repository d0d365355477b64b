namespace Iridium.Actors;

/// <summary>
/// Limits the calls of host functions and the requests of <c>iridium.http</c>, over all nodes together. A call that is
/// over the limit waits for its turn.
/// </summary>
public sealed record RateLimit
{
    /// <summary>How many calls start in a second, evenly spaced; <see langword="null"/> for any number.</summary>
    public double? PerSecond { get; init; }

    /// <summary>How many calls run at once; <see langword="null"/> for any number.</summary>
    public int? Concurrency { get; init; }

    /// <summary>The most that one tenant gets of the limit; <see langword="null"/> for all of it.</summary>
    public TenantRateLimit? PerTenant { get; init; }

    /// <summary>
    /// The hosts whose requests it limits, such as <c>api.example.com</c>, <c>example.com:8443</c> or
    /// <c>*.example.com</c>. A host without a port covers all ports. Of several matches, the longest applies.
    /// </summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>
    /// Whether all tenants call the service with one API key, and so share its quota. A pause, as after status 429,
    /// then applies to all tenants. By default, it applies only to the tenant whose call caused it.
    /// </summary>
    public bool SharedKey { get; init; }

    /// <exception cref="ArgumentException">The name or a value is invalid.</exception>
    internal void Validate(string name)
    {
        Names.ValidateLabel(name, nameof(name), "A rate limit's name");
        Validate(PerSecond, Concurrency, "");
        Validate(PerTenant?.PerSecond, PerTenant?.Concurrency, "perTenant.");
        foreach (string? host in Hosts)
        {
            if (host is null || (host != HostPattern.Any && !HostPattern.IsValidPrivate(host)))
                throw new ArgumentException($"'{host}' is not valid in hosts. Give {HostPattern.Examples}.");
        }
    }

    private static void Validate(double? perSecond, int? concurrency, string prefix)
    {
        if (perSecond is not (null or (>= 0.00001 and <= 1_000_000)))
            throw new ArgumentException($"{prefix}perSecond must be from 0.00001 to 1000000. Omit it for no limit.");
        if (concurrency < 1)
            throw new ArgumentException($"{prefix}concurrency must be at least 1. Omit it for no limit.");
    }
}

/// <summary>The most that one tenant gets of a <see cref="RateLimit"/>.</summary>
public sealed record TenantRateLimit
{
    /// <inheritdoc cref="RateLimit.PerSecond"/>
    public double? PerSecond { get; init; }

    /// <inheritdoc cref="RateLimit.Concurrency"/>
    public int? Concurrency { get; init; }
}
