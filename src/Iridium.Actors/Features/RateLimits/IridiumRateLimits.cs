using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.RateLimits;

/// <param name="Running">Null if the issuer has not replied.</param>
/// <param name="Node">The alias of the issuer; null if it has not replied.</param>
/// <param name="Tenants">The tenants that have values or a pause of their own, or calls that wait in the store.</param>
internal sealed record RateLimitDescription(
    string Name,
    double? PerSecond,
    int? Concurrency,
    TenantRateLimit? PerTenant,
    IReadOnlyList<string> Hosts,
    bool SharedKey,
    int? Running,
    long Waiting,
    DateTimeOffset? PausedUntil,
    string? Node,
    IReadOnlyList<TenantRateLimitDescription> Tenants
);

/// <param name="Own">What replaces <see cref="RateLimit.PerTenant"/> for the tenant; null if nothing does.</param>
internal sealed record TenantRateLimitDescription(
    string Tenant,
    TenantRateLimit? Own,
    long Waiting,
    DateTimeOffset? PausedUntil
);

/// <summary>What operators do with rate limits.</summary>
internal sealed class IridiumRateLimits(ClientContext context)
{
    /// <summary>Lists the limits, ordered by name.</summary>
    public async Task<RateLimitDescription[]> ListAsync(CancellationToken cancellationToken = default)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        (Peer Node, IResponse? Response)[] responses = await RefreshAsync(cancellationToken).ConfigureAwait(false);
        (Peer? issuer, IResponse? states) = responses.FirstOrDefault(one => one.Response is LimitStates);
        IReadOnlyList<WaitingCount> counts = await store.RateLimits.CountWaitingAsync().ConfigureAwait(false);
        RateLimitRules rules = node.Permits.Catalog.Current;
        return [.. rules.Names.Order(StringComparer.Ordinal).Select(Describe)];

        TenantRateLimit? OwnOf(string name, string tenant) =>
            rules.Find(name, tenant) is { } own
                ? new() { PerSecond = own.PerSecond, Concurrency = own.Concurrency }
                : null;

        RateLimitDescription Describe(string name)
        {
            RateLimit limit = rules.Find(name)!;
            LimitState? state = (states as LimitStates)?.Limits.FirstOrDefault(one => one.Name == name);
            var waiting = counts.Where(one => one.Limit == name).ToDictionary(one => one.Tenant, one => one.Calls);
            Dictionary<string, DateTimeOffset?> pauses = [];
            foreach (TenantPause pause in state?.TenantPauses ?? [])
                pauses[pause.Tenant] = node.Clock.Now + pause.PausedFor;
            IEnumerable<string?> own = rules.Rows.Where(row => row.Key.Name == name).Select(row => row.Key.Tenant);
            IEnumerable<TenantRateLimitDescription> tenants =
                from tenant in own.OfType<string>().Union(waiting.Keys).Union(pauses.Keys).Order(StringComparer.Ordinal)
                select new TenantRateLimitDescription(
                    tenant,
                    OwnOf(name, tenant),
                    waiting.GetValueOrDefault(tenant),
                    pauses.GetValueOrDefault(tenant)
                );
            return new RateLimitDescription(
                name,
                limit.PerSecond,
                limit.Concurrency,
                limit.PerTenant,
                limit.Hosts,
                limit.SharedKey,
                issuer is null ? null : state?.Running ?? 0,
                waiting.Values.Sum() + (state?.InMemory ?? 0),
                state?.PausedFor > TimeSpan.Zero ? node.Clock.Now + state.PausedFor : null,
                issuer?.Profile.Alias,
                [.. tenants]
            );
        }
    }

    /// <summary>Replaces a limit, or one tenant's values. A silent node learns that with its lease.</summary>
    /// <param name="limit">Null to delete what an operator has set. The application's values then apply again.</param>
    /// <returns>Whether an operator had set it before.</returns>
    public async Task<bool> SetAsync(
        string name,
        string? tenant,
        RateLimit? limit,
        CancellationToken cancellationToken = default
    )
    {
        (limit ?? new RateLimit()).Validate(name);
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        bool isGone = tenant is null && limit is null && node.Permits.Catalog.Declared.Find(name) is null;
        string action = limit is null
            ? $"delete the rate limit {name}"
            : $"set the rate limit {name} to {JsonSerializer.Serialize(limit, JsonSerializerOptions.Web)}";
        bool existed = await context
            .Audit.RecordAsync(
                tenant,
                action,
                store.RateLimits.SetAsync(name, tenant, limit, deletesTenants: isGone),
                hasEffect: had => had || isGone || limit is not null
            )
            .ConfigureAwait(false);
        await RefreshAsync(cancellationToken).ConfigureAwait(false);
        if (isGone)
            await node.Permits.ResumeAsync(name, tenant: null).ConfigureAwait(false);
        return existed;
    }

    /// <summary>Ends a tenant's own pause or, without a tenant, all pauses of a limit.</summary>
    /// <exception cref="NodeUnavailableException">The node that keeps the limits has not confirmed it.</exception>
    public async Task ResumeAsync(string name, string? tenant, CancellationToken cancellationToken = default)
    {
        (NodeServices node, _) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Task<bool> resuming = context.Audit.RecordAsync(
            tenant,
            $"resume the rate limit {name}",
            node.Permits.ResumeAsync(name, tenant)
        );
        if (!await resuming.WaitAsync(cancellationToken).ConfigureAwait(false))
            throw new NodeUnavailableException(
                $"The rate limit '{name}' may still be paused, because the node that keeps the limits is not "
                    + "available. Try again."
            );
    }

    private Task<(Peer Node, IResponse? Response)[]> RefreshAsync(CancellationToken cancellationToken) =>
        context.BroadcastAsync(ProgramId.DefaultTenant, new RefreshLimits(), cancellationToken);
}
