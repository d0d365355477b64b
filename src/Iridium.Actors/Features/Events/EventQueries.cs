using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>An event as the store lists it.</summary>
/// <param name="Number">Its number in the log.</param>
/// <param name="Whole">The serialized event; null if it is large.</param>
internal sealed record ListedEvent(long Number, LoggedEvent Event, byte[]? Whole);

/// <summary>Lists the log, and the events that wait.</summary>
internal sealed class EventQueries(SqlDatabase database)
{
    /// <summary>The order of the events <c>e</c> of <see cref="Logged"/>.</summary>
    public static readonly SqlText InOrder = $"ORDER BY e.published_at, e.number";

    private static readonly SqlText RunsOfEvent = $"""
        FROM iridium_run u {Db.Index("iridium_run_event")} WHERE u.tenant = e.tenant AND u.event = e.number
        """;

    /// <summary>Selects the logged events <c>e</c> that match, whether or not they wait.</summary>
    public static SqlText Logged(string tenant, EventQuery query)
    {
        SqlText owner = TenantTable.IdOf(tenant);
        // An id is found by its hash. Without this condition, the index of the whole log cannot be chosen instead.
        SqlText isKept = SqlText.If(query is { Id: null, Subject: null }, $"AND e.data IS NOT NULL");
        // With two lower bounds, SQLite could read the log from the earlier one for each page. If the row of the
        // previous page has expired, the list continues with the oldest.
        DateTimeOffset since = query.Since ?? DateTimeOffset.UnixEpoch;
        SqlText follows = $"""
            AND (e.published_at, e.number) > (COALESCE((SELECT published_at FROM iridium_event
                WHERE tenant = {owner} AND number = {query.After} AND published_at >= {since}), {since}), {query.After})
            {Matches(query with { Since = null })}
            """;
        // The oldest events expire first, so nothing precedes one that has expired.
        SqlText precedes = $"""
            AND (e.published_at, e.number) < ((SELECT published_at FROM iridium_event
                WHERE tenant = {owner} AND number = {query.After}), {query.After})
            {Matches(query)}
            """;
        SqlText hasRun = $"AND EXISTS (SELECT 1 {RunsOfEvent} {IsFor("u", query)})";
        return $"""
            FROM iridium_event e WHERE e.tenant = {owner} {isKept}
                {SqlText.If(query.After > 0, query.NewestFirst ? precedes : follows, Matches(query))}
                {SqlText.If(query is not { Deployment: null, Program: null }, hasRun)}
            """;
    }

    /// <summary>Selects the queued runs <c>r</c> that match, with their events <c>e</c>, in their order.</summary>
    public static SqlText Waiting(string tenant, EventQuery query) =>
        $"""
            FROM iridium_run r {RunTable.IndexOfStatuses(query.Deployment)} CROSS JOIN iridium_event e
            WHERE {IsQueued(tenant, query)} AND r.number > {query.After}
                AND e.tenant = r.tenant AND e.number = r.event {Matches(query)}
            ORDER BY r.number
            """;

    public Task<IReadOnlyList<ListedEvent>> ListAsync(string tenant, EventQuery query, int limit)
    {
        SqlText order = SqlText.If(query.NewestFirst, $"ORDER BY e.published_at DESC, e.number DESC", InOrder);
        SqlText withFirstQueuedRun = $"""
            FROM (SELECT e.tenant, e.number {Logged(tenant, query)} {order} LIMIT {limit}) page
            CROSS JOIN iridium_event e LEFT JOIN iridium_run r ON r.tenant = e.tenant
                AND r.number = (SELECT MIN(+u.number) {RunsOfEvent}
                    AND {Db.Unindexed("u.status")} = 'queued' {IsFor("u", query)})
            WHERE e.tenant = page.tenant AND e.number = page.number {order}
            """;
        int maxBytes = query.OmitsData ? 0 : InboxTable.MaxSmallBytes;
        return database.QueryAsync(
            tenant,
            $"""
            SELECT e.number, r.number AS run, r.program, r.handler, {EventLog.HeaderColumns}, e.published_at,
                CASE WHEN length(e.data) <= {maxBytes} THEN e.data END AS whole,
                {QueuedReason.OfRun}
            {SqlText.If(query.Waiting, $"{Waiting(tenant, query)} LIMIT {limit}", withFirstQueuedRun)}
            """,
            row => new ListedEvent(row.Long("number"), Read(row, query.Waiting), row.BytesOrNull("whole"))
        );
    }

    /// <returns>The serialized event; null if it has been removed.</returns>
    public Task<byte[]?> ReadAsync(string tenant, long number) =>
        database.FindAsync<byte[]>(
            tenant,
            $"SELECT data FROM iridium_event WHERE tenant = {TenantTable.IdOf(tenant)} AND number = {number}"
        );

    /// <summary>Counts the waiting events that match.</summary>
    public Task<long> CountWaitingAsync(string tenant, EventQuery query) =>
        database.FindAsync<long>(
            tenant,
            $"SELECT COUNT(DISTINCT event) FROM (SELECT r.event {Waiting(tenant, query)}) waiting"
        );

    /// <summary>Returns when the oldest event of a tenant's log was stored.</summary>
    public Task<DateTimeOffset?> FindStartAsync(string tenant) =>
        database.FindAsync<DateTimeOffset?>(tenant, $"SELECT e.published_at {Logged(tenant, new())} {InOrder} LIMIT 1");

    private static SqlText IsQueued(string tenant, EventQuery query) =>
        $"""
            r.tenant = {TenantTable.IdOf(tenant)} AND r.status = 'queued' AND r.status <> 'succeeded'
                {IsFor("r", query)}
            """;

    private static SqlText IsFor(string run, EventQuery query) =>
        $"""
            {SqlText.If(query.Deployment is not null, $"AND {SqlText.Raw(run)}.deployment = {query.Deployment}")}
            {SqlText.If(query.Program is not null, $"AND {SqlText.Raw(run)}.program = {query.Program}")}
            """;

    private static SqlText Matches(EventQuery query)
    {
        SqlText hasId = $"AND e.id_hash = {EventIdentity.HashOf(query.Id ?? "")} AND e.id = {query.Id}";
        return $"""
            {SqlText.If(query.Id is not null, hasId)}
            {SqlText.If(query.Subject is not null, $"AND e.subject = {query.Subject}")}
            {SqlText.If(query.Type is not null, $"AND e.type = {query.Type}")}
            {SqlText.If(query.Since is not null, $"AND e.published_at >= {query.Since}")}
            """;
    }

    private static LoggedEvent Read(SqlRow row, bool isByRun) =>
        new()
        {
            Number = row.Long(isByRun ? "run" : "number"),
            Id = row.Text("id"),
            Type = row.Text("type"),
            Source = row.Text("source"),
            Subject = row.TextOrNull("subject"),
            Deployment = row.TextOrNull("addressee"),
            Time = row.Time("happened_at"),
            PublishedAt = row.Time("published_at"),
            Program = row.TextOrNull("program"),
            Handler = row.TextOrNull("handler"),
            Reason = QueuedReason.Read(row),
        };
}
