using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Events;

/// <summary>The deployments of a tenant that get events, in the order of their names.</summary>
/// <param name="Stamp">That of the tenant's row before they were read; see <see cref="Revisions.Advance"/>.</param>
/// <param name="IsFrozen">Whether the tenant has been moved, or is being imported.</param>
internal sealed record KnownSubscribers(string Tenant, long TenantId, long Stamp, bool IsFrozen, List<Subscriber> All)
{
    /// <summary>Returns a query that locks the tenant's row, unless the subscribers may have changed.</summary>
    /// <remarks>
    /// The stamp is in the locked row, so PostgreSQL compares it again after a wait. A subquery would not see the
    /// deploy that has held the lock.
    /// </remarks>
    public SqlText LockIfCurrent(SqlText mode) =>
        $"SELECT id FROM iridium_tenant WHERE name = {Tenant} AND id = {TenantId} AND stamp = {Stamp} {mode}";
}

/// <summary>
/// Remembers subscribers, so that handlers are chosen before the transaction that adds their runs. It is
/// thread-safe.
/// </summary>
internal sealed class SubscriberCache(SqlDatabase database)
{
    private readonly FairCache<KnownSubscribers> _known = new(
        16 << 20,
        known => EventLog.RowBytes * (1L + known.All.Sum(one => 1 + one.Handlers.Length)),
        database.Environment.Time
    );

    /// <summary>Drops subscribers for which <see cref="KnownSubscribers.LockIfCurrent"/> has found no row.</summary>
    public void Forget(string tenant) => _known.Remove(tenant);

    /// <summary>Takes a tenant's subscribers from its view, unless they are known, which saves a read.</summary>
    public void Offer(string tenant, TenantView? view)
    {
        if (_known.Find(tenant) is not null || view is not { Id: { } id, HasAllHandlers: true })
            return;
        IEnumerable<Subscriber> all = view
            .Deployments.Values.Where(one => one is { Handlers.Length: > 0, State: not DeploymentState.Disabled })
            .OrderBy(one => one.Name, StringComparer.Ordinal)
            .Select(one => new Subscriber(one.Name, one.Version, [.. Handler.Parse(one.Handlers!)]));
        _known.GetOrAdd(tenant, tenant, new KnownSubscribers(tenant, id, view.Stamp, IsFrozen: false, [.. all]));
    }

    /// <returns>Null if there is no such tenant.</returns>
    public async ValueTask<KnownSubscribers?> FindAsync(string tenant)
    {
        if (_known.Find(tenant) is { } cached)
            return cached;
        KnownSubscribers? known = await ReadAsync(database, tenant).ConfigureAwait(false);
        // A refusal writes nothing, and so would never notice that it is out of date.
        if (known is { IsFrozen: false })
            _known.Set(tenant, tenant, known);
        return known;
    }

    /// <summary>Reads a tenant's subscribers in pages. The last name ends them, which saves an empty page.</summary>
    public static async ValueTask<KnownSubscribers?> ReadAsync(SqlDatabase database, string tenant)
    {
        KnownSubscribers? known = null;
        while (true)
        {
            var (owner, page) = await database
                .ReadAsync(tenant, read =>
                    ValueTask.FromResult(ReadPage(read, tenant, after: known?.All[^1].Deployment ?? ""))
                )
                .ConfigureAwait(false);
            (KnownSubscribers? current, string? last) = owner.Rows.SingleOrDefault();
            known ??= current;
            known?.All.AddRange(page.Rows);
            if (known is null || page.Count == 0 || page.Rows[^1].Deployment == last)
                return known;
        }
    }

    private static (SqlQuery<(KnownSubscribers, string?)>, SqlQuery<Subscriber>) ReadPage(
        SqlTransaction transaction,
        string tenant,
        string after
    )
    {
        SqlText all = $"{EventRouter.Enabled(TenantTable.RowOf(tenant))} AND d.handlers <> ''";
        SqlText next = $"{all} AND d.name > {after} ORDER BY d.name";
        SqlText page = $"FROM iridium_deployment d WHERE {Db.Page("iridium_deployment", "d", next)} ORDER BY d.name";
        var owner = transaction.Add<(KnownSubscribers, string?)>(
            $"""
            SELECT id, stamp, {PauseTable.IsFrozen($"t.id")} AS frozen,
                (SELECT d.name {all} ORDER BY d.name DESC LIMIT 1) AS last_name
            FROM iridium_tenant t WHERE name = {tenant}
            """,
            row => (new(tenant, row.Long("id"), row.Long("stamp"), row.Bool("frozen"), []), row.TextOrNull("last_name"))
        );
        return (owner, EventRouter.ReadSubscribers(transaction, page));
    }
}
