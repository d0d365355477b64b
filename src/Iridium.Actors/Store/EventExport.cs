using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

internal sealed record ExportedId(
    long Number,
    long IdHash,
    long SourceHash,
    long ContentHash,
    DateTimeOffset PublishedAt
);

/// <summary>Reads a tenant's events for an archive.</summary>
internal sealed class EventExport(SqlDatabase database, string tenant)
{
    private const int Page = 200;

    public Task<IReadOnlyList<ExportedId>> ListIdsAsync(long after, int limit) =>
        database.QueryAsync<ExportedId>(
            $"""
            SELECT number, id_hash, source_hash, content_hash, published_at FROM iridium_event e
            WHERE tenant = {TenantTable.IdOf(tenant)} AND number > {after} AND {ImportTable.IsPublished("e")}
            ORDER BY number LIMIT {limit}
            """
        );

    /// <summary>Reads the next events of the inbox: a page of small ones, or one that is large.</summary>
    public async Task<IReadOnlyList<InboxRow>> ListWaitingAsync(EventQuery query, InboxRow? after)
    {
        IReadOnlyList<InboxRow> page = await ReadAsync(InboxTable.MaxSmallBytes, Page).ConfigureAwait(false);
        return page is [{ Payload: null }, ..]
            ? await ReadAsync(int.MaxValue, 1).ConfigureAwait(false)
            : [.. page.TakeWhile(row => row.Payload is not null)];

        Task<IReadOnlyList<InboxRow>> ReadAsync(int maxBytes, int limit) =>
            database.QueryAsync(
                $"""
                SELECT n.target, {InboxTable.Columns(maxBytes)} FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
                WHERE tenant = {TenantTable.IdOf(tenant)} AND kind = 'event' AND {ImportTable.IsPublished("n")}
                    AND (target, kind, position, number)
                        > ({after?.Target.Name ?? ""}, 'event', {after?.Position ?? 0}, {after?.Number ?? 0})
                    {SqlText.If(query.Deployment is not null, $"AND deployment = {query.Deployment}")}
                    {SqlText.If(query.Program is not null, $"AND target = {query.Program}")}
                ORDER BY target, kind, position, number LIMIT {limit}
                """,
                row => InboxTable.Read(row, new ProgramId(tenant, row.Text("target")))
            );
    }
}
