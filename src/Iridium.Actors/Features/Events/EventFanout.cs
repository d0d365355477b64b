using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Events;

/// <summary>Creates the runs of a logged event in several transactions, a few whole deployments at a time.</summary>
/// <remarks>
/// <para>
/// <b>Each run is created once</b>, because the transaction that adds it also advances the event's cursor. Any node can
/// do that. A tenant's later events wait behind an unrouted one, so all deployments get them in the order of the log.
/// </para>
/// <para>
/// <b>An unrouted event has not been acknowledged.</b> So a deploy, a deletion or a timer that comes between two pieces
/// may count as having come first. Only an export must call <see cref="FinishAsync"/>.
/// </para>
/// </remarks>
internal sealed class EventFanout(SqlDatabase database, EventLog log)
{
    /// <summary>About the runs that a tenant adds in one transaction, for which all others wait on SQLite.</summary>
    public const int MaxRoutes = 64;

    /// <summary>Selects tenants that have unrouted events, as after a crash of their publisher.</summary>
    public static readonly SqlText Sweepable = $"""
        SELECT t.name FROM (SELECT DISTINCT tenant FROM iridium_fanout) f CROSS JOIN iridium_tenant t
        WHERE t.id = f.tenant AND t.name IS NOT NULL AND NOT t.is_importing LIMIT 256
        """;

    /// <param name="RoutedTo">The last deployment that has its runs.</param>
    /// <param name="Last">The number of the tenant's last unrouted event.</param>
    private sealed record Unrouted(long Number, StoredEvent Header, string RoutedTo, long Last);

    public static SqlText HasUnrouted(long tenant) =>
        $"((SELECT 1 FROM iridium_fanout WHERE tenant = {tenant} LIMIT 1) IS NOT NULL)";

    /// <summary>Logs an event if it is new, and has it routed later. The caller holds the tenant's lock.</summary>
    public void Add(SqlTransaction transaction, long tenant, StoredEvent published, DateTimeOffset now)
    {
        var identity = EventIdentity.Of(published);
        transaction.Add(log.Insert(tenant, identity, published, published.ToByteArray(), now));
        transaction.Add(
            $"""
            INSERT INTO iridium_fanout (tenant, event, routed_to)
            VALUES ({tenant}, {EventLog.NumberOf(tenant, identity)}, '') ON CONFLICT DO NOTHING
            """
        );
    }

    /// <summary>Routes the events of a tenant that are unrouted now.</summary>
    /// <returns>The rows that this call has added to the inbox.</returns>
    public async Task<EventRoute[]> FinishAsync(string tenant, DateTimeOffset now)
    {
        List<EventRoute> added = [];
        Unrouted? next = await FindFirstAsync(tenant).ConfigureAwait(false);
        for (long? last = next?.Last; next?.Number <= last; next = await FindFirstAsync(tenant).ConfigureAwait(false))
            added.AddRange(await RoutePieceAsync(tenant, next!, now).ConfigureAwait(false));
        return [.. added];
    }

    /// <summary>Routes one piece for each tenant that has unrouted events.</summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        var tenants = await database.QueryAsync<string>(NodeTask.Polling, Sweepable).ConfigureAwait(false);
        foreach (string tenant in tenants)
        {
            if (await FindFirstAsync(tenant).ConfigureAwait(false) is { } first)
                await RoutePieceAsync(tenant, first, now).ConfigureAwait(false);
        }
        return tenants.Count > 0;
    }

    private Task<Unrouted?> FindFirstAsync(string tenant) =>
        database.FindAsync(
            tenant,
            $"""
            SELECT f.event, f.routed_to, {EventLog.HeaderColumns},
                (SELECT MAX(l.event) FROM iridium_fanout l WHERE l.tenant = f.tenant) AS last
            FROM iridium_fanout f CROSS JOIN iridium_event e
            WHERE f.tenant = {TenantTable.IdOf(tenant)} AND e.tenant = f.tenant AND e.number = f.event
            ORDER BY f.event LIMIT 1
            """,
            row => new Unrouted(row.Long("event"), EventLog.ToHeader(row), row.Text("routed_to"), row.Long("last"))
        );

    /// <returns>Nothing if the subscribers or the cursor have changed meanwhile.</returns>
    private async Task<EventRoute[]> RoutePieceAsync(string tenant, Unrouted unrouted, DateTimeOffset now)
    {
        if (await log.Subscribers.FindAsync(tenant).ConfigureAwait(false) is not { } known)
            return [];
        (List<Addressee> piece, bool isLast) = NextPiece(known, unrouted);
        SqlText isUnchanged =
            $"tenant = {known.TenantId} AND event = {unrouted.Number} AND routed_to = {unrouted.RoutedTo}";
        SqlText advance = SqlText.If(
            isLast,
            $"DELETE FROM iridium_fanout WHERE {isUnchanged}",
            $"UPDATE iridium_fanout SET routed_to = {piece.LastOrDefault()?.Route.Deployment} WHERE {isUnchanged}"
        );
        EventRoute[] routes = await database.WriteAsync(tenant, "route", WriteAsync).ConfigureAwait(false);
        // A publisher adds its routes again, which can only bring the next count forward.
        database.Storage[tenant].Add(2 * EventLog.RowBytes * routes.Length);
        return routes;

        async ValueTask<EventRoute[]> WriteAsync(SqlTransaction transaction)
        {
            if (await transaction.FindAsync<long?>(known.LockIfCurrent(Db.Lock)) is null)
            {
                log.Subscribers.Forget(tenant);
                return [];
            }
            // A redelivery takes a deployment that the event has yet to reach for one that has missed it.
            SqlQuery<string> served = transaction.Add<string>(
                EventLog.DeploymentsOf(known.TenantId, $"{unrouted.Number}", after: unrouted.RoutedTo)
            );
            if (await transaction.ExecuteAsync(advance) == 0)
                return [];
            List<Addressee> added = piece.FindAll(one => !served.Rows.Contains(one.Subscriber.Deployment));
            var routed = new RoutedEvent(known.TenantId, $"{unrouted.Number}", unrouted.Header, now);
            added.ForEach(one => EventRouter.Add(transaction, routed, one.Route, one.Subscriber.Routing));
            return [.. added.Select(one => one.Route)];
        }
    }

    /// <remarks>A deployment is never divided, or a deploy in between could give a renamed handler two runs.</remarks>
    private (List<Addressee> Piece, bool IsLast) NextPiece(KnownSubscribers known, Unrouted unrouted)
    {
        long salt = database.Environment.NewAscendingId();
        List<Addressee> piece = [];
        foreach (Subscriber one in known.All.Where(one => string.CompareOrdinal(one.Deployment, unrouted.RoutedTo) > 0))
        {
            EventRoute[] routes = one.Route(unrouted.Header, salt);
            if (piece.Count > 0 && routes.Length > 0 && piece.Count + routes.Length > MaxRoutes)
                return (piece, IsLast: false);
            piece.AddRange(routes.Select(route => new Addressee(route, one)));
        }
        return (piece, IsLast: true);
    }
}
