using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Features.Backtests;

/// <param name="Header">The event without its data.</param>
internal sealed record EventOutline(long Number, DateTimeOffset PublishedAt, StoredEvent Header, long Bytes);

/// <summary>A run of an event, with the program that still has its history.</summary>
internal sealed record RunOfEvent(long Event, long Number, string Handler, ProgramRecord Program);

/// <summary>Reads one tenant's log for a backtest.</summary>
internal sealed class BacktestQueries(SqlDatabase database, string tenant)
{
    private const int Page = 1000;
    private const int MaxPackedBytes = 4 << 20;

    /// <summary>Lists the log, the latest event first.</summary>
    public IAsyncEnumerable<EventOutline> ReadBackwardAsync(EventQuery query, CancellationToken cancellationToken) =>
        ListAsync(EventQueries.Logged(tenant, query), cancellationToken);

    /// <summary>Lists either the asks that have their data or all other events, the latest first.</summary>
    public IAsyncEnumerable<EventOutline> ReadBackwardAsync(bool asks, CancellationToken cancellationToken)
    {
        SqlText events = SqlText.If(
            asks,
            $"{EventLog.AsksOf(TenantTable.IdOf(tenant))} AND e.source <> {EventNames.EmptyAskSource}",
            $"{EventQueries.Logged(tenant, new())} AND NOT {EventLog.IsAsk}"
        );
        return ListAsync(events, cancellationToken);
    }

    /// <summary>Reads whole events by their numbers. Those that have been removed meanwhile are missing.</summary>
    public Task<IReadOnlyList<(long Number, StoredEvent Event)>> ReadAsync(long[] numbers) =>
        database.QueryAsync(
            tenant,
            $"""
            SELECT number, data FROM iridium_event
            WHERE tenant = {TenantTable.IdOf(tenant)} AND number IN {numbers} AND id IS NOT NULL
            """,
            row => (row.Long("number"), StoredEvent.Parser.ParseFrom(row.Bytes("data")))
        );

    /// <summary>Returns the tenant's id, which no later tenant of its name gets; null if it has none.</summary>
    public Task<long?> FindTenantAsync() =>
        database.FindAsync<long?>(tenant, $"SELECT {TenantTable.IdOf(tenant)} AS id");

    /// <summary>Counts those of some events that have been neither erased nor removed.</summary>
    public Task<long> CountLoggedAsync(long[] numbers) =>
        database.FindAsync<long>(
            tenant,
            $"""
            SELECT COUNT(*) FROM iridium_event
            WHERE tenant = {TenantTable.IdOf(tenant)} AND number IN {numbers} AND id IS NOT NULL
            """
        );

    /// <summary>Lists a deployment's runs of some events, in the order in which they were queued.</summary>
    public async Task<RunOfEvent[]> ListRunsAsync(string deployment, long[] events)
    {
        // In this order, an instance that is packed in between is found twice, and not missed.
        IReadOnlyList<RunOfEvent> inCatalog = await ListInCatalogAsync(deployment, events).ConfigureAwait(false);
        List<RunOfEvent> packed = await ListPackedAsync(deployment, events).ConfigureAwait(false);
        return [.. packed.UnionBy(inCatalog, run => run.Number).OrderBy(run => (run.Event, run.Number))];
    }

    /// <remarks>Beyond <see cref="MaxPackedBytes"/>, an instance is read again when its history is needed.</remarks>
    private async Task<List<RunOfEvent>> ListPackedAsync(string deployment, long[] events)
    {
        long bytes = 0;
        SqlText query = $"""
            SELECT r.event, r.number, r.handler, {PackedInstanceTable.Columns}
            FROM iridium_run r {Db.Index("iridium_run_event")} CROSS JOIN iridium_deployment d
            WHERE r.tenant = {TenantTable.IdOf(tenant)} AND r.event IN {events}
                AND {Db.Unindexed("r.deployment")} = {deployment} AND {PackedInstanceTable.HasVersion}
            """;
        return [.. (await database.QueryAsync(tenant, query, Read).ConfigureAwait(false)).OfType<RunOfEvent>()];

        RunOfEvent? Read(SqlRow row)
        {
            if (PackedInstanceTable.Read(row, tenant) is not { } program)
                return null;
            bytes += program.Packed!.CalculateSize();
            return RunOf(row, bytes > MaxPackedBytes ? program with { Packed = null } : program);
        }
    }

    private static RunOfEvent RunOf(SqlRow row, ProgramRecord program) =>
        new(row.Long("event"), row.Long("number"), row.TextOrNull("handler") ?? "", program);

    private Task<IReadOnlyList<RunOfEvent>> ListInCatalogAsync(string deployment, long[] events) =>
        database.QueryAsync(
            tenant,
            $"""
            SELECT u.event, u.number, u.handler, {CatalogTable.Columns}
            FROM iridium_run u {Db.Index("iridium_run_event")}
            CROSS JOIN iridium_program p {Db.ByName} CROSS JOIN iridium_origin o
            WHERE u.tenant = {TenantTable.IdOf(tenant)} AND u.event IN {events} AND p.tenant = u.tenant
                AND p.name = u.program AND o.id = p.origin AND o.deployment = {deployment} AND u.handler IS NOT NULL
            ORDER BY u.event, u.number
            """,
            row => RunOf(row, CatalogTable.Read(row, tenant))
        );

    private IAsyncEnumerable<EventOutline> ListAsync(SqlText events, CancellationToken cancellationToken)
    {
        return database.EnumerateAsync(tenant, Before, Read, Page, cancellationToken);

        SqlText Before(EventOutline? last)
        {
            SqlText precedes = $"AND (e.published_at, e.number) < ({last?.PublishedAt}, {last?.Number})";
            return $"""
                SELECT e.number, e.published_at, {EventLog.HeaderColumns}, length(e.data) AS bytes
                {events} {SqlText.If(last is not null, precedes)}
                ORDER BY e.published_at DESC, e.number DESC
                """;
        }

        static EventOutline Read(SqlRow row) =>
            new(row.Long("number"), row.Time("published_at"), EventLog.ToHeader(row), row.Long("bytes"));
    }
}
