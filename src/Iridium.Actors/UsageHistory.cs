using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>The usage of one tenant, or of all tenants together, over a period that ends now.</summary>
/// <param name="Intervals">Every interval of the period, oldest first. The last one has not ended.</param>
/// <param name="Tenants">
/// The tenants that were active in the period, by their failures and then by their calls; at most 20.
/// </param>
public sealed record UsageHistory(ImmutableArray<UsageInterval> Intervals, ImmutableArray<TenantActivity> Tenants)
{
    /// <summary>How long usage is kept by the hour. Failures are kept for 30 days.</summary>
    public static TimeSpan Retention => TimeSpan.FromDays(93);
}

/// <summary>The usage in one interval.</summary>
/// <param name="Start">When it begins: a multiple of its length since 1970, so that a day is one in UTC.</param>
/// <param name="Calls">The calls that completed, including timers.</param>
/// <param name="Fuel">The fuel that was used.</param>
/// <param name="Failures">The failures of named programs; see <see cref="IIridiumFailures"/>.</param>
/// <param name="StoredBytes">The bytes that were stored at its end.</param>
public sealed record UsageInterval(DateTimeOffset Start, long Calls, long Fuel, long Failures, long StoredBytes);

/// <summary>What a tenant has done in a period.</summary>
/// <param name="Tenant">The tenant's name.</param>
/// <param name="Calls">The calls that completed, including timers.</param>
/// <param name="Fuel">The fuel that was used.</param>
/// <param name="Failures">The failures of its named programs.</param>
public sealed record TenantActivity(string Tenant, long Calls, long Fuel, long Failures);
