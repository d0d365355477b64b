using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Archives;

/// <param name="Data">Null if only its id is kept.</param>
internal sealed record ExportedEvent(
    long Number,
    EventIdentity Identity,
    string? Webhook,
    DateTimeOffset PublishedAt,
    byte[]? Data
);

/// <summary>A run, without the numbers that tie it to a store.</summary>
/// <param name="HasInstance">Whether the end or the deletion of its program can still change it.</param>
internal sealed record PortableRun(
    EventIdentity Event,
    ProgramId Program,
    string? Handler,
    long Retry,
    bool HasInstance,
    ProgramRun Run
)
{
    public PackedInstance? Packed { get; init; }

    public long? PackedVersion { get; init; }

    public DateTimeOffset? ExpiresAt { get; init; }

    public bool HasEvent => Event != new EventIdentity(0, 0, 0);
}

/// <param name="Closing">The program of its name, if that has a stored <see cref="Closure"/>.</param>
internal sealed record ExportedRun(long Number, long? Closing, PortableRun Run);

/// <summary>Reads a tenant's log for an archive, without the sample of its asks.</summary>
/// <param name="program">The only program whose runs are read; null for all.</param>
internal sealed class EventExport(SqlDatabase database, string tenant, string? program)
{
    /// <summary>With <see cref="InboxTable.MaxSmallBytes"/>, a page of the inbox has about three megabytes.</summary>
    private const int Page = 200;

    private SqlText Owner => TenantTable.IdOf(tenant);

    private SqlText IsOlder => SqlText.If(Began is not null, $"AND r.started_at <= {Began}");

    public Task<IReadOnlyList<ExportedEvent>> ListEventsAsync(ExportedEvent? after)
    {
        SqlText next = $"""
            FROM iridium_event e WHERE tenant = {Owner} AND number > {after?.Number ?? 0} AND NOT {EventLog.IsAsk}
            ORDER BY number
            """;
        return database.QueryAsync(
            tenant,
            $"SELECT * FROM iridium_event e WHERE {Db.Page("iridium_event", "e", next)} ORDER BY number",
            row => new ExportedEvent(
                row.Long("number"),
                row.As<EventIdentity>(),
                row.TextOrNull("webhook"),
                row.Time("published_at"),
                row.BytesOrNull("data")
            )
        );
    }

    /// <returns>Null if the event has been removed meanwhile.</returns>
    public Task<byte[]?> FindDataAsync(long number) => new EventQueries(database).ReadAsync(tenant, number);

    /// <summary>An archive does not have the redelivery of a timer or a send, so that needs a repair again.</summary>
    private static ProgramRun FailIfQueued(ProgramRun run) =>
        run.Status == RunStatus.Queued
            ? run with
            {
                Status = RunStatus.Failed,
                EndedAt = run.StartedAt,
                Outcome = "It was exported before its redelivery.",
            }
            : run;

    /// <summary>When the export began, unless it is a move. No copy would end a call that begins later.</summary>
    public DateTimeOffset? Began { get; init; }

    /// <summary>Reads the runs of events, and other open ones. Rows of the inbox stand for queued runs.</summary>
    /// <remarks>An archive has no closures, so nothing would finish a run that one has yet to reach.</remarks>
    public async Task<IReadOnlyList<ExportedRun>> ListRunsAsync(ExportedRun? after)
    {
        while (true)
        {
            IReadOnlyList<ExportedRun> page = await ReadRunsAsync(after).ConfigureAwait(false);
            if (page.FirstOrDefault(run => run.Closing is not null) is not { } unfinished)
                return page;
            await new Deletions(database).FinishClosuresAsync(tenant, unfinished.Closing).ConfigureAwait(false);
        }
    }

    private Task<IReadOnlyList<ExportedRun>> ReadRunsAsync(ExportedRun? after)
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
            row => new ExportedRun(
                row.Long("number"),
                row.LongOrNull("closing"),
                new PortableRun(
                    row.As<EventIdentity>(),
                    new ProgramId(tenant, row.Text("program")),
                    row.TextOrNull("handler"),
                    row.Long("retry"),
                    row.LongOrNull("instance") is not null,
                    FailIfQueued(RunTable.Read(row)) with
                    {
                        Call = row.BytesOrNull("call"),
                    }
                )
                {
                    Packed = PackedInstance.FromStored(row.BytesOrNull("packed_instance")),
                    PackedVersion = row.LongOrNull("packed_version"),
                    ExpiresAt = row.TimeOrNull("expires_at"),
                }
            )
        );
    }

    /// <summary>Reads the events of the inbox, those of each instance in their order.</summary>
    public Task<IReadOnlyList<InboxRow>> ListWaitingAsync(InboxRow? after) =>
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

    /// <summary>Returns a value that changes whenever an event enters or leaves the inbox.</summary>
    public Task<(long Rows, long? Latest)> SummarizeWaitingAsync() =>
        database.FindAsync(
            tenant,
            $"""
            SELECT COUNT(*) AS total, MAX(number) AS latest FROM iridium_inbox WHERE tenant = {Owner} AND kind = 'event'
            """,
            row => (row.Long("total"), row.LongOrNull("latest"))
        );
}
