using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Hooks;

/// <summary>Writes asks to the log of events and the list of runs.</summary>
/// <remarks>
/// An ask is written after its answer, so an erasure or a deletion can come in between. Each of those takes the
/// tenant's lock, and the writer compares under that lock: subjects in the <see cref="DeletionLog"/>, and versions by
/// the times of their deploys.
/// </remarks>
internal sealed class AskTable(ProgramStore store)
{
    private const int MaxCounted = 1000;

    /// <summary>Keeps a subject's earlier asks out of the log, on every node. It begins an erasure.</summary>
    public static async ValueTask<bool> EraseAsync(SqlTransaction transaction, string tenant, string subject)
    {
        DeletionLog.Hold(transaction);
        long? id = await TenantTable.LockRowAsync(transaction, tenant);
        DeletionLog.Add(transaction, tenant, [NameOf(subject)]);
        // A group has the message of its latest failure. Only that one's run can show that it is of another subject.
        transaction.Add(
            $"""
            UPDATE iridium_failure AS f SET message = {"":encoded}
            WHERE tenant = {id} AND ask_version IS NOT NULL AND NOT EXISTS (
                SELECT 1 FROM iridium_run r CROSS JOIN iridium_event e
                WHERE r.tenant = f.tenant AND r.program = f.program AND e.tenant = r.tenant AND e.number = r.event
                    AND COALESCE(e.subject, '') <> {subject})
            """
        );
        return true;
    }

    /// <summary>Creates a tenant for its first ask, as an event does, unless it has been deleted.</summary>
    /// <remarks>
    /// It has its own transaction, because an erasure could not wait for a row that is not committed.
    /// </remarks>
    public Task CreateTenantAsync(string tenant) => store.Database.WriteAsync(tenant, "tenant", async transaction =>
        {
            if (!await DeletionLog.IsTenantDeletedAsync(transaction, tenant))
                TenantTable.Create(transaction, tenant);
            return true;
        });

    public async Task AddAsync(string tenant, LoggedAsk[] asks)
    {
        long bytes = await store
            .Database.WriteAsync(tenant, "asks", write => AddAsync(write, tenant, asks))
            .ConfigureAwait(false);
        store.Database.Storage[tenant].Add(storedBytes: 0, bytes);
    }

    /// <summary>Counts the asks that a deployment has answered and has failed, among its latest runs.</summary>
    public Task<(long Answered, long Failed)> CountAsync(string tenant, string deployment) =>
        store.Database.FindAsync(
            tenant,
            $"""
            SELECT COUNT(CASE WHEN status = 'succeeded' THEN 1 END) AS answered,
                COUNT(CASE WHEN status <> 'succeeded' THEN 1 END) AS failed
            FROM (SELECT program, status FROM iridium_run {Db.Index("iridium_run_deployment")}
                WHERE tenant = {TenantTable.IdOf(tenant)} AND deployment = {deployment}
                ORDER BY number DESC LIMIT {MaxCounted:literal}) latest
            WHERE program LIKE '%/{SqlText.Raw(EventNames.AskKeyPrefix)}%'
            """,
            row => (row.Long("answered"), row.Long("failed"))
        );

    /// <summary>No program can have such a name.</summary>
    private static string NameOf(string subject) => $"{EventNames.AskSource}/{subject}";

    /// <returns>About how much history it has added.</returns>
    private async ValueTask<long> AddAsync(SqlTransaction transaction, string tenant, LoggedAsk[] asks)
    {
        SqlText open = $"SELECT id FROM iridium_tenant t WHERE name = {tenant} AND NOT {PauseTable.IsFrozen($"t.id")}";
        if (
            await TenantTable.LockAsync(transaction, tenant) is not { } id
            || await transaction.FindAsync<long?>(open) is null
        )
            return 0;
        var erasures = asks.Select(ask => ask.Event.Subject)
            .Distinct()
            .ToDictionary(subject => subject, subject => DeletionLog.Find(transaction, new(tenant, NameOf(subject))));
        var versions = asks.SelectMany(ask => ask.Runs, (_, run) => run.Version)
            .Distinct()
            .ToDictionary(version => version, version => transaction.Add<long>(Find(id, version)));
        await transaction.FlushAsync();
        List<(ProgramId, FailureOccurrence)> failures = [];
        long bytes = 0;
        foreach (
            LoggedAsk ask in asks.Where(one => erasures[one.Event.Subject].Rows[0].OfName.Latest <= one.LatestDeletion)
        )
        {
            var identity = EventIdentity.Of(ask.Event);
            byte[] whole = ask.Event.ToByteArray();
            transaction.Add(store.Events.Insert(id, identity, ask.Event, whole, ask.Event.At));
            bytes += EventLog.RowBytes + whole.Length;
            foreach (AskRun run in ask.Runs.Where(one => versions[one.Version].Count > 0))
            {
                run.Instance?.Instance = store.Database.Environment.NewAscendingId();
                byte[]? packed = run.Instance?.ToStored();
                SqlText number = EventLog.NumberOf(id, identity);
                transaction.Add(RunTable.InsertEnded(id, number, run.Route, run.Run, run.Version.Version, packed));
                bytes += 2 * EventLog.RowBytes + (packed?.Length ?? 0);
                if (run.Failure is { } failure)
                    failures.Add((new ProgramId(tenant, run.Route.Target), failure));
            }
        }
        if (failures.Count > 0)
            await FailureInbox.AddAsksAsync(transaction, id, failures);
        return bytes;
    }

    private static SqlText Find(long tenant, DeploymentRecord version) =>
        $"""
            SELECT version FROM iridium_deployment
            WHERE tenant = {tenant} AND name = {version.Name} AND version = {version.Version}
                AND deployed_at = {version.DeployedAt}
            """;
}
