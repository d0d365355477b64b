using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Events;
using Iridium.Palladium.Code;
using Iridium.Runtime.Hooks;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.Hooks;

/// <param name="Type">That of its asks.</param>
internal sealed record HookDeclaration(string Type, HookOptions Options);

/// <summary>One deployment's function for a hook.</summary>
internal sealed record HookFunction(DeploymentRecord Version, Handler Handler, bool IsPaused)
{
    public string Deployment => Version.Name;
}

/// <summary>A tenant's functions by the types of their asks, in the order of their deployments' names.</summary>
/// <param name="View">The <see cref="TenantView.Key"/> of the view that it was made from.</param>
/// <param name="IsFrozen">Whether the tenant has been moved, or is being imported, which hides its versions.</param>
internal sealed record HookTable(Guid View, ILookup<string, HookFunction> Functions, bool IsFrozen);

/// <summary>
/// Keeps all that an ask needs in memory, so that a warm one does not touch the store. It is thread-safe.
/// </summary>
internal sealed class HookCatalog(
    StoreSession session,
    TenantRegistry tenants,
    ProgramCatalog catalog,
    WorkerPool workers,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>The condition that a version <c>d</c> has a function for a hook.</summary>
    public static readonly SqlText HasHooks = $"({"\n"} || d.handlers LIKE {"%\n" + EventNames.HookPrefix + "%"})";

    /// <summary>With the node's tick and a read of the tenant, a change then applies within a second.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(350);

    /// <summary>
    /// The catalog drops code after minutes, and a rule that is rarely asked must outlast an outage too.
    /// </summary>
    private readonly FairCache<StoredVersion> _versions = new(
        64 << 20,
        code => code.Image!.Bytes.Length + 2L * code.Template.CalculateSize(),
        time
    )
    {
        MaxIdle = TimeSpan.FromDays(1),
    };

    private Task _refreshing = Task.CompletedTask;
    private Task _polling = Task.CompletedTask;
    private long _polledAt;
    private volatile bool _isUsed;

    /// <summary>Returns a table that has every change of which this node knows.</summary>
    /// <exception cref="StoreUnavailableException">It must be read, and cannot be.</exception>
    public async ValueTask<HookTable> GetAsync(Tenant tenant, CancellationToken cancellationToken)
    {
        _isUsed = true;
        if (FindCurrent(tenant) is { } known)
            return known;
        // The read outlives the ask that has begun it. Otherwise a store that is slower than the deadline would fail
        // all.
        var permit = await SemaphorePermit.TakeAsync(tenant.Hooks.Loading, cancellationToken).ConfigureAwait(false);
        return await LoadAsync().WaitAsync(cancellationToken).ConfigureAwait(false);

        async Task<HookTable> LoadAsync()
        {
            using (permit)
                return FindCurrent(tenant) ?? await ReadAsync(tenant).ConfigureAwait(false);
        }
    }

    public ValueTask<StoredVersion> GetCodeAsync(DeploymentRecord version) =>
        _versions.GetOrAddAsync(version.Tenant, version.Template.Hex, hash =>
            catalog.GetVersionAsync(version.Tenant, hash).AsTask()
        );

    /// <summary>Loads a tenant's functions into its worker, so that its next ask is warm. It never throws.</summary>
    public async Task PrepareAsync(string name)
    {
        try
        {
            Tenant tenant = tenants[name];
            HookTable table = await GetAsync(tenant, CancellationToken.None).ConfigureAwait(false);
            foreach (HookFunction function in table.Functions.SelectMany(all => all).DistinctBy(one => one.Deployment))
            {
                StoredVersion code = await GetCodeAsync(function.Version).ConfigureAwait(false);
                var request = new AskHook(name, code, tenant.ProgramLimits, [], TimeSpan.Zero);
                // A node without room would evict a worker that may be needed sooner.
                if (!tenant.IsSuspended && (workers.HasWorker(tenant.ProgramsWorker) || workers.HasRoom))
                    await workers
                        .AskAsync<HookAsked>(tenant.ProgramsWorker, name, request, _ => { }, default)
                        .ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            // The next ask meets the same obstacle, and reports it.
            if (failure is not IridiumException)
                logger.OperationFailed(failure, $"Preparing the hooks of tenant {name}");
        }
    }

    /// <summary>Prepares the tenants with hooks whose deployments have changed, in the background.</summary>
    public void RefreshChanged()
    {
        if (!_isUsed || session.ReachableStore is not { } store)
            return;
        if (!session.HasLease && _polling.IsCompleted && time.GetElapsedTime(_polledAt) >= PollInterval)
            (_polledAt, _polling) = (time.GetTimestamp(), Task.Run(() => PollAsync(store)));
        if (!_refreshing.IsCompleted)
            return;
        string[] changed = [.. workers.Kept.Keys.Where(name => FindCurrent(tenants[name]) is null)];
        _refreshing = Task.WhenAll(changed.Select(name => Task.Run(() => PrepareAsync(name))));
    }

    /// <summary>
    /// Prepares the most recently active tenants that have hooks, while the node has room for workers.
    /// </summary>
    public async Task PrepareRecentAsync()
    {
        try
        {
            ProgramStore store = await session.GetAsync().ConfigureAwait(false);
            IReadOnlyList<string> recent = await store
                .Database.QueryAsync<string>(NodeTask.Settings, Recent)
                .ConfigureAwait(false);
            foreach (string tenant in recent.TakeWhile(_ => workers.HasRoom))
                await PrepareAsync(tenant).ConfigureAwait(false);
        }
        catch (Exception stopped) when (stopped is IridiumException or ObjectDisposedException)
        {
            // Each tenant is then prepared by its first ask.
        }
    }

    private SqlText Recent =>
        $"""
            SELECT name FROM (
                SELECT t.name, (SELECT e.published_at FROM iridium_event e {Db.Index("iridium_event_log")}
                    WHERE e.tenant = t.id AND e.data IS NOT NULL ORDER BY e.published_at DESC LIMIT 1) AS active_at
                FROM iridium_tenant t WHERE t.name IS NOT NULL AND EXISTS (
                    SELECT 1 FROM iridium_deployment d WHERE d.tenant = t.id AND {HasHooks})) hooked
            ORDER BY active_at DESC NULLS LAST LIMIT {Math.Min(workers.Options.MaxWorkers, TransactionSize.PageRows)}
            """;

    /// <summary>Nobody announces changes and erasures to a standby, and it would not look for seconds.</summary>
    private async Task PollAsync(ProgramStore store)
    {
        try
        {
            await session.PeekAsync().ConfigureAwait(false);
            await DeletionLog.ReadLatestAsync(store.Database).ConfigureAwait(false);
        }
        catch (IridiumException)
        {
            // During an outage, the last known functions apply.
        }
    }

    private HookTable? FindCurrent(Tenant tenant) =>
        tenant.Hooks.Table is { } table && table.View == tenants.FindView(tenant.Name)?.Key ? table : null;

    private async Task<HookTable> ReadAsync(Tenant tenant)
    {
        TenantView view = await tenants.GetViewAsync(tenant.Name).ConfigureAwait(false);
        IEnumerable<(string Name, Handler[] Handlers)> deployments = view.Deployments.Values.Select(one =>
            (one.Name, Handler.Parse(one.Handlers ?? "").ToArray())
        );
        if (!view.HasAllHandlers)
        {
            ProgramStore store = await session.GetAsync().ConfigureAwait(false);
            KnownSubscribers? known = await SubscriberCache
                .ReadAsync(store.Database, tenant.Name)
                .ConfigureAwait(false);
            deployments = (known?.All ?? []).Select(one => (one.Deployment, one.Handlers));
        }
        List<HookFunction> functions = [];
        foreach ((string name, Handler[] handlers) in deployments.OrderBy(one => one.Name, StringComparer.Ordinal))
        {
            DeploymentState state = view.States.GetValueOrDefault(name);
            if (state == DeploymentState.Disabled || !handlers.Any(handler => handler.IsHook))
                continue;
            if (await catalog.FindLatestAsync(tenant.Name, name).ConfigureAwait(false) is { } version)
                functions.AddRange(
                    from handler in handlers.DistinctBy(one => one.Pattern)
                    where handler.IsHook
                    select new HookFunction(version, handler, state == DeploymentState.Paused)
                );
        }
        if (functions.Count > 0)
            workers.Kept[tenant.Name] = tenant.ProgramsWorker;
        else
            workers.Kept.TryRemove(tenant.Name, out _);
        return tenant.Hooks.Table = new HookTable(
            view.Key,
            functions.ToLookup(one => one.Handler.Pattern),
            IsFrozen: view is { Description: not null, Id: null }
        );
    }
}
