using Google.Protobuf;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>Stages the log of an archive, and merges it with the events that the tenant already has.</summary>
/// <remarks>
/// Both can have an event, because a sender that has missed the reply of one cluster repeats it at the other. The
/// tenant's own row then stays, and the staged runs refer to it. All methods need the tenant's lock.
/// </remarks>
internal sealed class EventImport(SqlDatabase database, long tenant, long import)
{
    /// <summary>More than a publisher's transaction adds, so that routing catches up with it.</summary>
    private const int RoutePage = 1000;

    /// <summary>The tenant's own events of which the archive has only the id, because they were handled.</summary>
    private readonly HashSet<long> _handled = [];

    private string? _conflict;

    /// <summary>Removes the data that an abandoned import has given back to the tenant's own ids.</summary>
    public static void Undo(SqlTransaction transaction, long tenant, long import) =>
        KeepOnlyIds(transaction, tenant, import, $"refilled_by = {import}");

    public void AddId(SqlTransaction transaction, EventIdentity identity, string? webhook, DateTimeOffset at)
    {
        transaction.Add($"SELECT number FROM iridium_event WHERE {Is(identity)} AND imported_by IS NULL", row =>
            _handled.Add(row.Long("number"))
        );
        transaction.Add(
            $"""
            INSERT INTO iridium_event
                (tenant, id_hash, source_hash, content_hash, webhook, published_at, expires_at, imported_by)
            VALUES ({tenant}, {identity.IdHash}, {identity.SourceHash}, {identity.ContentHash}, {webhook}, {at},
                {at + EventLog.IdRetention}, {import})
            ON CONFLICT DO NOTHING
            """
        );
    }

    /// <summary>Queues an event that has been added, behind those that wait for the same instance.</summary>
    public void AddDelivery(
        SqlTransaction transaction,
        RoutedEvent routed,
        byte[] whole,
        EventRoute route,
        long routing
    )
    {
        StoredEvent header = routed.Header;
        var identity = EventIdentity.Of(header);
        transaction.Add(
            $"SELECT 1 FROM iridium_event WHERE {Is(identity)} AND content_hash <> {identity.ContentHash}",
            _ => _conflict = header.Id
        );
        // A program from a backup can wait for an event of which its tenant has kept only the id.
        string? subject = header.Subject.Length > 0 ? header.Subject : null;
        transaction.Add(
            $"""
            UPDATE iridium_event SET id = {header.Id}, type = {header.Type}, source = {header.Source},
                subject = {subject}, happened_at = {header.At}, data = {whole}, refilled_by = {import}
            WHERE {Is(identity)} AND data IS NULL
            """
        );
        EventRouter.Add(transaction, routed with { Import = import }, route, routing);
        // If the tenant still has the run, its old number must not put the event before those that got new runs.
        SqlText latest = $"(SELECT MAX(r.number) FROM iridium_run r WHERE r.tenant = {tenant})";
        transaction.Add(
            $"""
            UPDATE iridium_inbox SET position = {latest}
            WHERE tenant = {tenant} AND key = {route.IdempotencyKey} AND imported_by = {import} AND position < {latest}
            """
        );
    }

    /// <summary>Adds a run after its event and its program, unless the tenant has it or lacks its event.</summary>
    public void AddRun(SqlTransaction transaction, PortableRun portable)
    {
        (EventIdentity identity, ProgramId program, string handler, long retry, bool hasInstance, ProgramRun run) =
            portable;
        SqlText isStaged = $"""
            EXISTS (SELECT 1 FROM iridium_program p
                WHERE p.tenant = {tenant} AND p.name = {program.Name} AND p.imported_by = {import})
            """;
        if (portable.Packed is not null)
            DropDelivery(transaction, program.Name, isStaged);
        // Caches know a history by its instance, so an archive must not choose that of another program.
        portable.Packed?.Instance = database.Environment.NewAscendingId();
        SqlText instance = $"""
            (SELECT p.instance FROM iridium_program p
                WHERE p.tenant = {tenant} AND p.name = {program.Name} AND p.imported_by = {import} AND {hasInstance})
            """;
        transaction.Add(
            $"""
            INSERT INTO iridium_run (tenant, deployment, program, key, retry, status, instance, event, handler,
                started_at, ended_at, imported_by, output_start, output_end, cause, outcome, traceback,
                packed_version, packed_instance)
            SELECT tenant, {program.Deployment}, {program.Name}, {run.Key}, {retry}, {run.Status}, {instance}, number,
                {handler}, {run.StartedAt}, {run.EndedAt}, {import}, {run.OutputStart}, {run.OutputEnd},
                {run.Cause.ToByteArray()}, {run.Outcome:encoded}, {run.Traceback:encoded},
                {portable.PackedVersion}, CASE WHEN NOT {isStaged} THEN {portable.Packed?.ToStored()} END
            FROM iridium_event WHERE {Is(identity)} AND content_hash = {identity.ContentHash} AND data IS NOT NULL
            ON CONFLICT DO NOTHING
            """
        );
        if (run.Status is not (RunStatus.Running or RunStatus.Waiting or RunStatus.Failed))
            return;
        // Without its program, nothing would ever finish the run, and release its event.
        const string Reason = "Its instance was deleted.";
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = 'cancelled', ended_at = started_at, outcome = {Reason:encoded}
            WHERE tenant = {tenant} AND program = {program.Name} AND key = {run.Key} AND retry = {retry}
                AND imported_by = {import} AND instance IS NULL
            """
        );
    }

    /// <summary>Routes a page of the events that only the tenant has to the staged deployments.</summary>
    /// <returns>The number after which the next page begins; null if this was the last.</returns>
    public async ValueTask<long?> RouteOwnAsync(SqlTransaction transaction, long after)
    {
        SqlQuery<Subscriber> subscribers = EventRouter.ReadSubscribers(transaction, $"{tenant}", import: import);
        List<(long Number, StoredEvent Header, DateTimeOffset At)> page = await transaction.QueryAsync(
            $"""
            SELECT e.number, e.published_at, {EventLog.HeaderColumns} FROM iridium_event e
            WHERE e.tenant = {tenant} AND e.number > {after} AND e.imported_by IS NULL AND e.data IS NOT NULL
                AND NOT EXISTS (SELECT 1 FROM iridium_run r {Db.Index("iridium_run_event")}
                    WHERE r.tenant = e.tenant AND r.event = e.number AND (r.imported_by = {import} OR EXISTS (
                        SELECT 1 FROM iridium_deployment d
                        WHERE d.tenant = r.tenant AND d.name = r.deployment AND d.imported_by = {import})))
            ORDER BY e.number LIMIT {RoutePage}
            """,
            row => (row.Long("number"), EventLog.ToHeader(row), row.Time("published_at"))
        );
        int routes = 0;
        foreach ((long number, StoredEvent header, DateTimeOffset at) in page.ExceptBy(_handled, one => one.Number))
        {
            var routed = new RoutedEvent(tenant, $"{number}", header, at) { Import = import };
            long salt = database.Environment.NewAscendingId();
            foreach (Subscriber subscriber in subscribers.Rows)
            {
                foreach (EventRoute route in subscriber.Route(header, salt))
                {
                    EventRouter.Add(transaction, routed, route, subscriber.Routing);
                    routes++;
                }
            }
            if (routes >= 4 * RoutePage)
                return number;
        }
        return page.Count == RoutePage ? page[^1].Number : null;
    }

    /// <summary>Makes the changes to the tenant's own rows, which a failed import must not leave.</summary>
    /// <exception cref="ProgramRejectedException">A handler would get another event than it waits for.</exception>
    public void Publish(SqlTransaction transaction)
    {
        if (_conflict is not null)
            throw new ProgramRejectedException(
                $"The event '{_conflict}' waits in the archive, and the tenant has used its id for another type or "
                    + "subject. Nothing was imported. Discard it at the source and export again, or import under "
                    + "another tenant."
            );
        // With its data and without a run, such an event would be routed if it were repeated once more.
        KeepOnlyIds(transaction, tenant, abandoned: null, $"number IN {_handled.ToArray()}");
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = 'queued', ended_at = NULL, outcome = NULL, instance = NULL,
                call_key = n.key, packed_instance = NULL
            FROM iridium_inbox n WHERE n.tenant = {tenant} AND n.imported_by = {import}
                AND iridium_run.tenant = n.tenant AND iridium_run.number = n.run AND iridium_run.status <> 'queued'
            """
        );
    }

    /// <remarks>It spares an event that a run needs, unless that run is going to be removed with the import.</remarks>
    private static void KeepOnlyIds(SqlTransaction transaction, long tenant, long? abandoned, SqlText condition) =>
        transaction.Add(
            $"""
            UPDATE iridium_event AS e SET id = NULL, type = NULL, source = NULL, subject = NULL, happened_at = NULL,
                data = NULL, refilled_by = NULL
            WHERE tenant = {tenant} AND {condition} AND NOT EXISTS (
                SELECT 1 FROM iridium_run r {Db.Index("iridium_run_event")}
                WHERE r.tenant = e.tenant AND r.event = e.number AND (r.imported_by = {abandoned}) IS NOT TRUE)
            """
        );

    /// <summary>Takes back the delivery of an event that was handled during the export.</summary>
    /// <remarks>An instance in the archive would recognize it, but a packed one is never activated.</remarks>
    private void DropDelivery(SqlTransaction transaction, string target, SqlText hasInstance)
    {
        SqlText isStaged = $"tenant = {tenant} AND imported_by = {import} AND NOT {hasInstance}";
        transaction.Add($"DELETE FROM iridium_inbox WHERE {isStaged} AND target = {target} AND kind = 'event'");
        transaction.Add($"DELETE FROM iridium_run WHERE {isStaged} AND program = {target} AND ended_at IS NULL");
    }

    private SqlText Is(EventIdentity identity) =>
        $"tenant = {tenant} AND id_hash = {identity.IdHash} AND source_hash = {identity.SourceHash}";
}
