using Google.Protobuf;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Runs;
using Iridium.Runtime.Runs;
using static Iridium.Actors.Features.Archives.ArchiveFormat;

namespace Iridium.Actors.Features.Archives;

/// <summary>Writes the log of an archive, with its runs and waiting events. It needs the tenant's lock.</summary>
internal sealed class EventImport(SqlDatabase database, long tenant)
{
    /// <summary>The id of a waiting event for which the archive's log has another event, or no data.</summary>
    public string? Mismatch { get; private set; }

    public void AddId(SqlTransaction transaction, EventIdentity identity, string? webhook, DateTimeOffset at) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_event (tenant, id_hash, source_hash, content_hash, webhook, published_at, expires_at)
            VALUES ({tenant}, {identity.IdHash}, {identity.SourceHash}, {identity.ContentHash}, {webhook}, {at},
                {at + EventLog.IdRetention})
            ON CONFLICT DO NOTHING
            """
        );

    /// <summary>Queues an event that has been added, behind those that wait for the same instance.</summary>
    public void AddDelivery(SqlTransaction transaction, RoutedEvent routed, EventRoute route, long routing)
    {
        var identity = EventIdentity.Of(routed.Header);
        SqlText differs = $"(content_hash <> {identity.ContentHash} OR data IS NULL)";
        transaction.Add($"SELECT 1 FROM iridium_event WHERE {Is(identity)} AND {differs}", _ =>
            Mismatch = routed.Header.Id
        );
        EventRouter.Add(transaction, routed, route, routing);
    }

    /// <summary>Adds a run after its event and its program, unless it lacks what it belongs to.</summary>
    /// <remarks>
    /// An event that was handled during the export is queued too. Its instance recognizes that copy, or else was
    /// exported earlier and needs it. But a packed instance is never activated, and a failure awaits its repair.
    /// </remarks>
    public void AddRun(SqlTransaction transaction, ArchivedRun record)
    {
        ProgramRun run = record.ToRun();
        ProgramId program = ArchivedRun.ParseName(record.Program);
        PackedInstance? packed = record.ReadPacked();
        var identity = new EventIdentity(record.IdHash, record.SourceHash, record.ContentHash);
        (long retry, bool hasInstance) = (record.Retry, record.HasInstance);
        SqlText ofProgram = $"FROM iridium_program p WHERE p.tenant = {tenant} AND p.name = {program.Name}";
        SqlText hasProgram = $"EXISTS (SELECT 1 {ofProgram})";
        SqlText isRun = $"tenant = {tenant} AND program = {program.Name} AND key = {run.Key} AND retry = {retry}";
        if (packed is not null || run.Status == RunStatus.Failed)
        {
            SqlText queued = $"""
                FROM iridium_run WHERE {isRun} AND {Db.Unindexed("status")} = 'queued'
                    AND ({run.Status == RunStatus.Failed} OR NOT {hasProgram})
                """;
            transaction.Add($"DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key IN (SELECT call_key {queued})");
            transaction.Add($"DELETE {queued}");
        }
        // Caches know a history by its instance, so an archive must not choose that of another program.
        packed?.Instance = database.Environment.NewAscendingId();
        bool mayBeLeft =
            hasInstance && run.Status == RunStatus.Failed && record is not { Handler: "", Call.IsEmpty: true };
        long? name = mayBeLeft ? RunTable.OwnerOf(program.Name) : null;
        SqlText instance = $"COALESCE((SELECT p.instance {ofProgram} AND {hasInstance}), {name})";
        bool hasEvent = identity != new EventIdentity(0, 0, 0);
        string? handler = hasEvent && record.Handler is not "" ? record.Handler : null;
        DateTimeOffset? expiry = record is { HasExpiresAt: true, IdHash: 0 } ? ToTime(record.ExpiresAt) : null;
        long? version = packed is null ? null : record.PackedVersion;
        SqlText owner = SqlText.If(
            hasEvent,
            $"iridium_event WHERE {Is(identity)} AND content_hash = {identity.ContentHash} AND data IS NOT NULL",
            $"(SELECT {tenant} AS tenant, CAST(NULL AS BIGINT) AS number) o WHERE {instance} IS NOT NULL"
        );
        transaction.Add(
            $"""
            INSERT INTO iridium_run (tenant, deployment, program, key, retry, status, instance, event, handler,
                expires_at, started_at, ended_at, output_start, output_end, cause, outcome, traceback,
                subject, due_at, target, call, holds_events, packed_version, packed_instance)
            SELECT tenant, {program.Deployment}, {program.Name}, {run.Key}, {retry}, {run.Status}, {instance}, number,
                {handler}, {expiry}, {run.StartedAt}, {run.EndedAt}, {run.OutputStart}, {run.OutputEnd},
                {run.Cause.ToByteArray()}, {run.Outcome:encoded}, {run.Traceback:encoded},
                {run.Subject}, {run.DueAt}, {run.Target}, {run.Call}, {run.HoldsEvents},
                {version}, CASE WHEN NOT {hasProgram} THEN {packed?.ToStored()} END
            FROM {owner}
            ON CONFLICT (tenant, program, key, retry) DO UPDATE
            SET status = excluded.status, instance = excluded.instance, cause = excluded.cause
            WHERE iridium_run.status = 'queued' AND excluded.ended_at IS NULL AND excluded.instance IS NOT NULL
            """
        );
        if (run.Status == RunStatus.Failed)
            FailureInbox.AppendImported(transaction, $"FROM iridium_run WHERE {isRun}");
        if (run.Status is not (RunStatus.Running or RunStatus.Waiting or RunStatus.Failed))
            return;
        // Without its program, nothing would ever finish the run, and release its event.
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = 'cancelled', ended_at = started_at,
                outcome = {RunTable.InstanceDeleted:encoded}
            WHERE {isRun} AND instance IS NULL AND status <> 'queued'
            """
        );
    }

    private SqlText Is(EventIdentity identity) =>
        $"tenant = {tenant} AND id_hash = {identity.IdHash} AND source_hash = {identity.SourceHash}";
}
