using System.Collections.Concurrent;
using Akka.Actor;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>The tenants that this node has met, kept current with the store. It is thread-safe.</summary>
internal sealed class TenantRegistry(ActorSystem system, StoreSession session, IridiumOptions options)
{
    /// <summary>How old the stored bytes of a tenant with a limit on them may be.</summary>
    private const int StoredBytesMilliseconds = 1000;

    private readonly ConcurrentDictionary<string, Tenant> _tenants = [];
    private long _checkedRevision;

    /// <summary>Published on the event stream when a tenant's limits or suspension have changed.</summary>
    public sealed record Changed(Tenant Tenant);

    /// <summary>Returns a tenant as it is known, without reading the store.</summary>
    public Tenant this[string name] => _tenants.GetOrAdd(name, static (key, settings) => new Tenant(key, settings), options);

    /// <summary>Returns a tenant with its current limits. While the store is unavailable, the last known ones apply.</summary>
    public async ValueTask<Tenant> GetAsync(string name)
    {
        Tenant tenant = this[name];
        if (!IsStale(tenant)) return tenant;
        if (tenant.Revision is null) await ReloadAsync(tenant, onlyIfStale: true).ConfigureAwait(false);
        else if (tenant.Loading.CurrentCount > 0) _ = ReloadAsync(tenant, onlyIfStale: true);
        return tenant;
    }

    public async Task ReloadAsync(Tenant tenant, bool onlyIfStale = false)
    {
        await tenant.Loading.WaitAsync().ConfigureAwait(false);
        try
        {
            if (session.Store is not { } store || (onlyIfStale && !IsStale(tenant))) return;
            long revision = session.Revision;
            bool hasChanged = tenant.Update(await store.FindTenantAsync(tenant.Name).ConfigureAwait(false));
            (tenant.Revision, tenant.LoadedAt) = (revision, Environment.TickCount64);
            if (hasChanged) system.EventStream.Publish(new Changed(tenant));
        }
        catch (StoreUnavailableException)
        {
            // The tenant stays stale, and is read again at its next use.
        }
        finally
        {
            tenant.Loading.Release();
        }
    }

    /// <summary>Reloads the tenants with active programs if the store has changed, in case this node missed the notification.</summary>
    public void RefreshActive()
    {
        if (_checkedRevision == session.Revision) return;
        _checkedRevision = session.Revision;
        foreach (Tenant tenant in _tenants.Values.Where(tenant => tenant.Memory.Used > 0)) _ = ReloadAsync(tenant, onlyIfStale: true);
    }

    private bool IsStale(Tenant tenant) => session.Store is not null && (tenant.Revision != session.Revision
        || (tenant.Limits.MaxStoredBytes is not null && Environment.TickCount64 - tenant.LoadedAt > StoredBytesMilliseconds));
}
