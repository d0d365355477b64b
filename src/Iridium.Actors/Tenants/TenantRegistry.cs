using System.Collections.Concurrent;
using Akka.Actor;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Store;

namespace Iridium.Actors.Tenants;

/// <summary>The tenants that this node has met, kept current with the store. It is thread-safe.</summary>
internal sealed class TenantRegistry(
    ActorSystem system,
    StoreSession session,
    IridiumOptions options,
    NodeEnvironment environment
)
{
    /// <summary>How old a tenant may be if it has a limit on stored bytes.</summary>
    private const int MaxAgeMilliseconds = 1000;

    /// <summary>
    /// Callers can name tenants that do not exist. Such a tenant is dropped after this many newer names.
    /// </summary>
    private const int MaxRecentNames = 5000;

    private readonly ConcurrentDictionary<string, Tenant> _tenants = [];
    private readonly ConcurrentQueue<Tenant> _recent = [];
    private long _checkedRevision;

    /// <summary>Published on the event stream when a tenant's settings or suspension have changed.</summary>
    public sealed record Changed(Tenant Tenant);

    /// <summary>Returns a tenant as it is known, without reading the store.</summary>
    public Tenant this[string name] => _tenants.TryGetValue(name, out Tenant? known) ? known : Add(name);

    /// <summary>
    /// Returns a tenant with its current limits. While the store is unavailable, the last known ones apply.
    /// </summary>
    public async ValueTask<Tenant> GetAsync(string name)
    {
        Tenant tenant = this[name];
        if (!IsStale(tenant))
            return tenant;
        if (tenant.Revision is null)
            await ReloadAsync(tenant, onlyIfStale: true).ConfigureAwait(false);
        else
            Refresh(tenant);
        return tenant;
    }

    /// <summary>Returns a tenant if <see cref="GetAsync"/> has nothing to read.</summary>
    public Tenant? FindCurrent(string name) => this[name] is var tenant && !IsStale(tenant) ? tenant : null;

    /// <summary>Reads a tenant again in the background, if it is stale.</summary>
    public void Refresh(Tenant tenant)
    {
        if (IsStale(tenant) && tenant.Loading.CurrentCount > 0)
            _ = ReloadAsync(tenant, onlyIfStale: true);
    }

    public async Task ReloadAsync(Tenant tenant, bool onlyIfStale = false)
    {
        RequestMeter.Exempt();
        using var turn = await SemaphoreTurn.TakeAsync(tenant.Loading, default).ConfigureAwait(false);
        try
        {
            if (onlyIfStale && !IsStale(tenant))
                return;
            if (session.ReachableStore is not { } reachable)
                return;
            long revision = session.Revisions.Of(tenant.Name);
            TenantDescription? found = await session
                .ReadAsync(store => store.Tenants.FindAsync(tenant.Name), CancellationToken.None)
                .ConfigureAwait(false);
            bool hasChanged = tenant.Update(found);
            if (found is not null)
            {
                long? defaultLimit = Tenant.EffectiveLimitsOf(tenant.Name, new TenantLimits(), options).MaxStoredBytes;
                tenant.Storage = reachable.Database.Storage[tenant.Name];
                tenant.Storage.Observe(found.Usage, tenant.Limits, defaultLimit);
            }
            tenant.Revision = revision;
            tenant.LoadedAt = environment.Milliseconds;
            if (hasChanged)
                system.EventStream.Publish(new Changed(tenant));
        }
        catch (StoreUnavailableException)
        {
            // The tenant stays stale, and is read again at its next use. Programs that only run on timers make none.
            Volatile.Write(ref _checkedRevision, -1);
        }
    }

    /// <summary>
    /// Reloads the tenants with active programs that have changed, in case this node missed the announcement.
    /// </summary>
    public void RefreshActive()
    {
        Revisions revisions = session.Revisions;
        if (_checkedRevision == revisions.Latest || session.ReachableStore is null)
            return;
        _checkedRevision = revisions.Latest;
        foreach (
            Tenant tenant in _tenants.Values.Where(one => one.Memory.Used > 0 && one.Revision != revisions.Of(one.Name))
        )
            _ = ReloadAsync(tenant, onlyIfStale: true);
    }

    private Tenant Add(string name)
    {
        Tenant tenant = _tenants.GetOrAdd(name, key => new Tenant(key, options, environment));
        _recent.Enqueue(tenant);
        if (_recent.Count <= MaxRecentNames)
            return tenant;
        _recent.TryDequeue(out Tenant? oldest);
        if (oldest is { IsStored: false, HasHosted: false })
            _tenants.TryRemove(KeyValuePair.Create(oldest.Name, oldest));
        return tenant;
    }

    private bool IsStale(Tenant tenant)
    {
        if (session.ReachableStore is null)
            return false;
        bool needsUsage = tenant.Limits.MaxStoredBytes is not null && IsOld(tenant);
        return tenant.Revision != session.Revisions.Of(tenant.Name) || needsUsage;
    }

    private bool IsOld(Tenant tenant) => environment.Milliseconds - tenant.LoadedAt > MaxAgeMilliseconds;
}
