using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Features.Archives;

/// <summary>Reads a tenant's events, their runs and its inbox as records, without the sample of its asks.</summary>
/// <param name="program">The only program whose runs are read; null for all.</param>
internal sealed class EventExport(
    SqlDatabase database,
    string tenant,
    string? program,
    CancellationToken cancellationToken
)
{
    /// <summary>With <see cref="InboxTable.MaxSmallBytes"/>, a page of the inbox has about three megabytes.</summary>
    private const int Page = 200;

    /// <param name="Closing">The program of a run's name, if that has a stored <see cref="Closure"/>.</param>
    private sealed record Row(long Number, ArchiveRecord Record, long? Closing = null);

    /// <summary>When the export began, unless it is a move. No copy would end a call that begins later.</summary>
    public DateTimeOffset? Began { get; init; }

    private SqlText Owner => TenantTable.IdOf(tenant);

    private SqlText IsOlder => SqlText.If(Began is not null, $"AND r.started_at <= {Began}");

    public IAsyncEnumerable<ArchiveRecord> ReadEventsAsync() =>
        ReadAllAsync<Row>(ListEventsAsync).Select(row => row.Record);

    /// <summary>Reads the runs of events, and other open ones. Rows of the inbox stand for queued runs.</summary>
    public IAsyncEnumerable<ArchiveRecord> ReadRunsAsync() =>
        ReadAllAsync<Row>(ListSettledRunsAsync).Select(row => row.Record);

    /// <summary>Reads the events of the inbox, those of each instance in their order.</summary>
    public async IAsyncEnumerable<ArchiveRecord> ReadDeliveriesAsync()
    {
        var log = new EventQueries(database);
        await foreach (InboxRow row in ReadAllAsync<InboxRow>(ListWaitingAsync).ConfigureAwait(false))
        {
            // Only an event that no longer waits can have been removed.
            if ((row.Payload ?? await log.ReadAsync(tenant, row.Event).ConfigureAwait(false)) is not { } data)
                continue;
            var delivery = new ArchivedDelivery
            {
                Target = row.Target.Name,
                Function = row.Function,
                IsSerial = row.IsSerial,
                Key = row.Route.Key,
                Routing = row.Routing,
                Event = data.ToByteString(),
                PublishedAt = ArchiveFormat.TimeOf(row.PublishedAt),
            };
            if (row.PinnedVersion is { } version)
                delivery.PinnedVersion = version;
            yield return new() { Delivery = delivery };
        }
    }

    /// <summary>Returns a value that changes whenever an event enters or leaves the inbox.</summary>
    public Task<(long Rows, long? Latest)> SummarizeWaitingAsync() =>
        database.FindAsync(
            tenant,
            $"""
            SELECT COUNT(*) AS total, MAX(number) AS latest FROM iridium_inbox WHERE tenant = {Owner} AND kind = 'event'
            """,
            row => (row.Long("total"), row.LongOrNull("latest"))
        );

    /// <summary>Returns the record of an event, or of its id if only that is kept.</summary>
    private static ArchiveRecord RecordOfEvent(SqlRow row)
    {
        long at = ArchiveFormat.TimeOf(row.Time("published_at"));
        if (row.BytesOrNull("data") is { } data)
        {
            var logged = new ArchivedLoggedEvent { Event = data.ToByteString(), PublishedAt = at };
            return new() { LoggedEvent = logged };
        }
        var id = new ArchivedEventId
        {
            IdHash = row.Long("id_hash"),
            SourceHash = row.Long("source_hash"),
            ContentHash = row.Long("content_hash"),
            Webhook = row.TextOrNull("webhook") ?? "",
            PublishedAt = at,
        };
        return new() { EventId = id };
    }

    private IAsyncEnumerable<T> ReadAllAsync<T>(Func<T?, Task<IReadOnlyList<T>>> readAfter)
        where T : class => Paging.ReadAllAsync(pageSize: 1, readAfter, cancellationToken);

    private Task<IReadOnlyList<Row>> ListEventsAsync(Row? after)
    {
        SqlText next = $"""
            FROM iridium_event e WHERE tenant = {Owner} AND number > {after?.Number ?? 0} AND NOT {EventLog.IsAsk}
            ORDER BY number
            """;
        return database.QueryAsync(
            tenant,
            $"SELECT * FROM iridium_event e WHERE {Db.Page("iridium_event", "e", next)} ORDER BY number",
            row => new Row(row.Long("number"), RecordOfEvent(row))
        );
    }

    /// <remarks>An archive has no closures, so nothing would finish a run that one has yet to reach.</remarks>
    private async Task<IReadOnlyList<Row>> ListSettledRunsAsync(Row? after)
    {
        while (true)
        {
            IReadOnlyList<Row> page = await ListRunsAsync(after).ConfigureAwait(false);
            if (page.FirstOrDefault(run => run.Closing is not null) is not { } unfinished)
                return page;
            await new Deletions(database).FinishClosuresAsync(tenant, unfinished.Closing).ConfigureAwait(false);
        }
    }

    private Task<IReadOnlyList<Row>> ListRunsAsync(Row? after)
    {
        SqlText runs = $"FROM iridium_run r LEFT JOIN iridium_event e ON e.tenant = r.tenant AND e.number = r.event";
        SqlText next = $"""
            {runs} WHERE r.tenant = {Owner} AND r.number > {after?.Number ?? 0}
                AND (r.status <> 'queued' OR r.call IS NOT NULL) AND NOT {EventLog.IsAsk}
                AND (e.number IS NOT NULL OR (r.event IS NULL
                    AND (r.status IN ('failed', 'queued') OR (r.ended_at IS NULL {IsOlder}))
                    AND (+r.instance < 0
                        OR (SELECT {CatalogTable.IsVisible} FROM iridium_program p WHERE p.instance = r.instance))))
                {SqlText.If(program is not null, $"AND r.program = {program}")}
            ORDER BY r.number
            """;
        return database.QueryAsync(
            tenant,
            $"""
            SELECT r.*, COALESCE(e.id_hash, 0) AS id_hash, COALESCE(e.source_hash, 0) AS source_hash,
                COALESCE(e.content_hash, 0) AS content_hash,
                ({Closure.Stored($"tenant = r.tenant AND name = r.program")}) AS closing
            {runs} WHERE {Db.Page("iridium_run", "r", next, Page)} ORDER BY r.number
            """,
            row => new Row(row.Long("number"), new() { Run = ArchivedRun.Read(row) }, row.LongOrNull("closing"))
        );
    }

    private Task<IReadOnlyList<InboxRow>> ListWaitingAsync(InboxRow? after) =>
        database.QueryAsync(
            tenant,
            $"""
            SELECT n.target, {InboxTable.Columns(InboxTable.MaxSmallBytes)}
            FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE tenant = {Owner} AND kind = 'event'
                AND (target, kind, position, number)
                    > ({after?.Target.Name ?? ""}, 'event', {after?.Position ?? 0}, {after?.Number ?? 0})
            ORDER BY target, kind, position, number LIMIT {Page}
            """,
            row => InboxTable.Read(row, new ProgramId(tenant, row.Text("target")))
        );
}
