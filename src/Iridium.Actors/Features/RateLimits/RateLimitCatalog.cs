using System.Collections.Concurrent;
using System.Net;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.RateLimits;

/// <summary>The rate limits in effect at one moment.</summary>
/// <param name="rows">A later row replaces an earlier one of the same limit and tenant.</param>
internal sealed class RateLimitRules(IEnumerable<StoredRateLimit> rows)
{
    public ILookup<(string Name, string? Tenant), RateLimit> Rows { get; } =
        rows.ToLookup(row => (row.Name, row.Tenant), row => row.Limit);

    public string[] Names => field ??= [.. Rows.Where(row => row.Key.Tenant is null).Select(row => row.Key.Name)];

    /// <summary>The hosts of all limits, the longest first.</summary>
    public (string Pattern, string Limit)[] Hosts =>
        field ??= [
            .. from name in Names.Order(StringComparer.Ordinal)
            from host in Find(name)!.Hosts
            orderby host.Length descending
            select (host, name),
        ];

    /// <param name="tenant">The tenant whose own values to find; null for the whole limit.</param>
    public RateLimit? Find(string name, string? tenant = null) => Rows[(name, tenant)].LastOrDefault();

    /// <summary>Returns the limit that applies to a request, and its host that matches; nulls if none does.</summary>
    public (string? Pattern, string? Limit) Match(Uri url)
    {
        IPAddress address = IPAddress.TryParse(url.IdnHost, out IPAddress? literal) ? literal : IPAddress.None;
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return Array.Find(Hosts, host =>
            host.Pattern == HostPattern.Any || HostPattern.MatchesPrivate(host.Pattern, url, address)
        );
    }
}

/// <summary>The application's rate limits and the operators', kept current with the store. It is thread-safe.</summary>
internal sealed class RateLimitCatalog(StoredRateLimit[] declared, StoreSession session, ILogger logger)
{
    private readonly ConcurrentDictionary<string, bool> _undefined = [];
    private readonly SemaphoreSlim _loading = new(1);

    /// <summary>The store's revision at which the limits were read; null if they never were.</summary>
    private long? _revision;

    public RateLimitRules Declared { get; } = new(declared);

    /// <summary>The limits as they were last read.</summary>
    public RateLimitRules Current { get; private set; } = new(declared);

    public bool IsStale => _revision != session.Revisions.Latest && session.ReachableStore is not null;

    /// <summary>Reads the limits if they are stale. In an outage, the last known ones apply.</summary>
    /// <param name="isChanged">Whether there is a change that the store's revision may not show yet.</param>
    /// <exception cref="StoreUnavailableException">They have never been read, and cannot be.</exception>
    public async ValueTask<RateLimitRules> GetAsync(bool isChanged = false)
    {
        if (!IsStale && !isChanged)
            return Current;
        using var permit = await SemaphorePermit.TakeAsync(_loading, default).ConfigureAwait(false);
        try
        {
            long revision = session.Revisions.Latest;
            if (IsStale || (isChanged && session.ReachableStore is not null))
            {
                IReadOnlyList<StoredRateLimit> stored = await session
                    .ReadAsync(store => store.RateLimits.ListAsync(), CancellationToken.None)
                    .ConfigureAwait(false);
                Current = new RateLimitRules([.. declared, .. stored]);
                _revision = revision;
            }
        }
        catch (StoreUnavailableException) when (_revision is not null)
        {
            // The next use tries again.
        }
        return Current;
    }

    /// <summary>Logs once that a function names a limit which does not exist, which is likely a misspelling.</summary>
    public void WarnIfUndefined(string limit, string function)
    {
        if (Current.Find(limit) is null && _revision is not null && _undefined.TryAdd(limit, true))
            logger.RateLimitUndefined(function, limit);
    }
}
