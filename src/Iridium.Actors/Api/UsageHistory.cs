using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Iridium.Actors;

/// <summary>The usage of one tenant, or of all tenants together, over a period that ends now.</summary>
public sealed record UsageHistory
{
    /// <summary>Every interval of the period, oldest first. The last one has not ended.</summary>
    public required ImmutableArray<UsageInterval> Intervals { get; init; }

    /// <summary>
    /// The tenants that were active in the period, by their failures and then by their calls; at most 20.
    /// </summary>
    [JsonInclude]
    internal ImmutableArray<TenantActivity> Tenants { get; init; } = [];

    /// <summary>How long usage is kept by the hour. Failures are kept for 30 days.</summary>
    public static TimeSpan Retention => TimeSpan.FromDays(93);
}

/// <summary>The usage in one interval.</summary>
public sealed record UsageInterval
{
    /// <summary>When it begins: a multiple of its length since 1970, so that a day is one in UTC.</summary>
    public required DateTimeOffset Start { get; init; }

    /// <summary>The calls that completed, including timers.</summary>
    public long Calls { get; init; }

    /// <summary>The fuel that was used.</summary>
    public long Fuel { get; init; }

    /// <summary>The failures of named programs; see <see cref="IIridiumFailures"/>.</summary>
    public long Failures { get; init; }

    /// <summary>The bytes that were stored at its end.</summary>
    public long StoredBytes { get; init; }
}

/// <summary>What a tenant has done in a period.</summary>
/// <param name="Tenant">The tenant's name.</param>
/// <param name="Calls">The calls that completed, including timers.</param>
/// <param name="Fuel">The fuel that was used.</param>
/// <param name="Failures">The failures of its named programs.</param>
internal sealed record TenantActivity(string Tenant, long Calls, long Fuel, long Failures);
