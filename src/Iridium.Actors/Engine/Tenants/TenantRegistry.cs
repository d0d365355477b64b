using System.Collections.Concurrent;
using Akka.Actor;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Pauses;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>The tenants that this node has met, kept current with the store. It is thread-safe.</summary>
internal sealed class TenantRegistry(
    ActorSystem system,
    StoreSession session,
    IridiumOptions options,
    NodeEnvironment environment,
    ILogger logger
)
{
    /// <summary>How soon a node learns what the others have counted, if a tenant has a limit on stored bytes.</summary>
    private const long MaxAgeMilliseconds = 1000;

    /// <summary>The same if it has <see cref="AmpleRoom"/>. Otherwise each rare event would read it.</summary>
    private const long MaxAgeWithRoomMilliseconds = 5 * TimeSpan.MillisecondsPerMinute;

    private const long AmpleRoom = 256 << 20;

    /// <summary>
    /// Callers can name tenants that do not exist. Such a tenant is dropped after this many newer names.
    /// </summary>
    private const int MaxRecentNames = 5000;

    /// <summary>
    /// How long the confirmation of a pause waits for running host functions. Without that, the request of one that has
    /// only just started would arrive after the pause has returned.
    /// </summary>
    private static readonly TimeSpan HostCallGrace = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, Tenant> _tenants = [];
    private readonly ConcurrentQueue<Tenant> _recent = [];
    private readonly ConcurrentDictionary<Task, PauseGate> _hostCalls = [];
    private readonly SemaphoreSlim _applying = new(1);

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
        if (tenant.LastReading is null)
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

    /// <summary>Returns a tenant's view, unless this node knows of a change since it was read.</summary>
    public TenantView? FindView(string name) =>
        this[name] is var tenant ? FindView(tenant, tenant.Invalidations) : null;

    /// <summary>Returns a view that has every change of which this node knows.</summary>
    /// <exception cref="StoreUnavailableException">It must be read, and cannot be.</exception>
    public async ValueTask<TenantView> GetViewAsync(string name)
    {
        Tenant tenant = this[name];
        // Callers that wait together share a read, however often the tenant is invalidated meanwhile.
        long invalidations = tenant.Invalidations;
        if (FindView(tenant, invalidations) is { } known)
            return known;
        using var permit = await SemaphorePermit.TakeAsync(tenant.Loading, default).ConfigureAwait(false);
        return FindView(tenant, invalidations) ?? await ReadAsync(tenant).ConfigureAwait(false);
    }

    /// <returns>False if the store is unavailable.</returns>
    public async Task<bool> ReloadAsync(Tenant tenant, bool onlyIfStale = false)
    {
        using var permit = await SemaphorePermit.TakeAsync(tenant.Loading, default).ConfigureAwait(false);
        try
        {
            if (session.ReachableStore is null)
                return false;
            if (!onlyIfStale || HasChanged(tenant) || IsOld(tenant))
                await ReadAsync(tenant).ConfigureAwait(false);
            return true;
        }
        catch (StoreUnavailableException)
        {
            // The tenant stays stale, and is read again at its next use or with the next revisions.
            return false;
        }
    }

    /// <summary>Reads a tenant if it has changed, and returns whether no pause can be missing from it.</summary>
    public async ValueTask<bool> CatchUpAsync(Tenant tenant)
    {
        if (HasChanged(tenant))
            await ReloadAsync(tenant, onlyIfStale: true).ConfigureAwait(false);
        return !HasChanged(tenant);
    }

    /// <summary>Applies new revisions in the background, in case this node has missed an announcement.</summary>
    public void RefreshChanged()
    {
        if (_applying.CurrentCount > 0 && session.ReachableStore?.Leases.AppliedRevision != session.Revisions.Latest)
            _ = ApplyRevisionsAsync();
    }

    /// <summary>Reloads the tenants that have changed, and then has the next renewal confirm their pauses.</summary>
    /// <remarks>A tenant that it has never read is no exception, because a placement catches up first.</remarks>
    public async Task ApplyRevisionsAsync()
    {
        using var permit = await SemaphorePermit.TakeAsync(_applying, default).ConfigureAwait(false);
        long latest = session.Revisions.Latest;
        if (session.ReachableStore is not { } store || store.Leases.AppliedRevision == latest)
            return;
        foreach (Tenant tenant in _tenants.Values.Where(one => (one.IsStored || one.HasHosted) && HasChanged(one)))
        {
            if (!await ReloadAsync(tenant, onlyIfStale: true).ConfigureAwait(false))
                return;
        }
        IEnumerable<Task> paused = from call in _hostCalls where call.Value.IsClosed select call.Key;
        await Task.WhenAll(paused)
            .WaitAsync(HostCallGrace, environment.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        store.Leases.AppliedRevision = latest;
    }

    /// <summary>Runs a host function that has passed its gate. A pause gives it a moment to have its effect.</summary>
    public async Task<T> TrackAsync<T>(PauseGate gate, Func<Task<T>> call)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _hostCalls[ended.Task] = gate;
        try
        {
            return await call().ConfigureAwait(false);
        }
        finally
        {
            _hostCalls.TryRemove(ended.Task, out _);
            ended.SetResult();
        }
    }

    /// <summary>Adds the duration of a read of the store to a tenant's figures, if the node knows the tenant.</summary>
    public void CountRead(string name, TimeSpan duration) =>
        _tenants.GetValueOrDefault(name)?.Requests.CountRead(duration);

    private bool HasChanged(Tenant tenant) => tenant.LastReading?.Revision != session.Revisions.Of(tenant.Name);

    private TenantView? FindView(Tenant tenant, long invalidations) =>
        tenant.LastReading is { } last
        && last.Revision == session.Revisions.Of(tenant.Name)
        && last.Invalidations >= invalidations
            ? last.View
            : null;

    /// <summary>The caller holds <see cref="Tenant.Loading"/>.</summary>
    private async Task<TenantView> ReadAsync(Tenant tenant)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        (long revision, long invalidations) = (session.Revisions.Of(tenant.Name), tenant.Invalidations);
        TenantView? current = FindView(tenant, invalidations);
        TenantView view = await session
            .ReadAsync(_ => TenantView.ReadAsync(store.Database, tenant.Name, current), CancellationToken.None)
            .ConfigureAwait(false);
        bool hasChanged = tenant.Update(view.Description);
        if (view.Description is { } found)
        {
            long? defaultLimit = Tenant.EffectiveLimitsOf(tenant.Name, new TenantLimits(), options).MaxStoredBytes;
            tenant.Storage = store.Database.Storage[tenant.Name];
            tenant.Storage.Observe(found.Usage, tenant.Limits, defaultLimit);
        }
        hasChanged |= tenant.Keep(new(view, revision, invalidations, environment.Milliseconds));
        if (hasChanged)
            system.EventStream.Publish(new Changed(tenant));
        return view;
    }

    /// <remarks>An outage must not replace the outcome of the work.</remarks>
    private async Task WriteUsageAsync(string tenant, DeploymentUsage used, bool creates)
    {
        try
        {
            if (session.Store is { } store)
                await store.Tenants.AddUsageAsync(tenant, used, creates).ConfigureAwait(false);
        }
        catch (StoreUnavailableException unavailable)
        {
            // The write may have been committed, so repeating it could bill the fuel twice.
            logger.UsageNotRecorded(tenant, used.Fuel, unavailable.Message);
        }
    }

    private Tenant Add(string name)
    {
        Tenant tenant = _tenants.GetOrAdd(name, key => new Tenant(key, options, environment)
        {
            UsageWriter = (used, creates) => WriteUsageAsync(key, used, creates),
        });
        _recent.Enqueue(tenant);
        if (_recent.Count <= MaxRecentNames)
            return tenant;
        _recent.TryDequeue(out Tenant? oldest);
        if (oldest is { IsStored: false, HasHosted: false })
            _tenants.TryRemove(KeyValuePair.Create(oldest.Name, oldest));
        return tenant;
    }

    private bool IsStale(Tenant tenant) => session.ReachableStore is not null && (HasChanged(tenant) || IsOld(tenant));

    private bool IsOld(Tenant tenant)
    {
        long? age = environment.Milliseconds - tenant.LastReading?.At;
        if (age <= MaxAgeMilliseconds || tenant.Limits.MaxStoredBytes is not { } limit)
            return false;
        bool hasRoom = tenant.IsStored && limit - tenant.Storage?.Estimate.Stored > AmpleRoom;
        return !hasRoom || age > MaxAgeWithRoomMilliseconds;
    }
}
