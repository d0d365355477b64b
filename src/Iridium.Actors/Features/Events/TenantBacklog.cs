using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Events;

/// <summary>A tenant's unfinished work.</summary>
/// <param name="Waiting">Its queued runs.</param>
/// <param name="Age">How long the first of those has waited.</param>
/// <param name="Failed">The failed runs of its events.</param>
/// <param name="MaxStoredBytes">Null if it has the default.</param>
internal sealed record TenantBacklog(
    string Name,
    long Waiting,
    TimeSpan Age,
    long Failed,
    long FailingDeployments,
    long StoredBytes,
    long? MaxStoredBytes
)
{
    public static Task<IReadOnlyList<TenantBacklog>> ReadAllAsync(SqlDatabase database, DateTimeOffset now)
    {
        SqlText runs = $"""
            FROM iridium_run r {Db.Index("iridium_run_status")} WHERE r.tenant = t.id AND r.status <> 'succeeded'
            """;
        return database.QueryAsync(
            NodeTask.Administration,
            $"""
            SELECT t.name, t.stored_bytes, t.max_stored_bytes,
                (SELECT COUNT(*) {runs} AND r.status = 'queued') AS waiting,
                (SELECT MIN(r.started_at) {runs} AND r.status = 'queued') AS oldest,
                (SELECT COUNT(r.event) {runs} AND r.status = 'failed') AS failed,
                (SELECT COUNT(DISTINCT f.deployment) FROM iridium_failure f
                    WHERE f.tenant = t.id AND f.health <> 'closed') AS failing
            FROM iridium_tenant t WHERE t.name IS NOT NULL AND NOT t.is_importing
            """,
            row => new TenantBacklog(
                row.Text("name"),
                row.Long("waiting"),
                now - (row.TimeOrNull("oldest") ?? now),
                row.Long("failed"),
                row.Long("failing"),
                row.Long("stored_bytes"),
                row.LongOrNull("max_stored_bytes")
            )
        );
    }
}
