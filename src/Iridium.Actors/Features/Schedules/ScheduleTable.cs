using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Schedules;

/// <summary>A deployment that may run, and when its schedules next occur.</summary>
internal sealed record ScheduledDeployment(long TenantId, string Tenant, string Name, DateTimeOffset OccursAt);

/// <summary>The run of an occurrence that has not ended.</summary>
/// <param name="IdHash">That of its event.</param>
internal sealed record UnfinishedOccurrence(long IdHash, long Run, string Program, bool IsWaiting);

/// <summary>Turns the occurrences of deployments' schedules into events.</summary>
/// <remarks>
/// <b>Each occurrence is one event</b>, because the transaction that stores it also advances its schedule. It holds the
/// tenant's lock, as deploys, pauses and moves do, so any number of nodes can try it.
/// </remarks>
internal sealed class ScheduleTable(SqlDatabase database, EventLog log)
{
    /// <summary>The occurrences of one transaction. Each looks up as many as a hundred earlier runs.</summary>
    public const int MaxOccurrences = EventFanout.MaxRoutes / 4;

    private static readonly SqlText Scheduled = $"""
        FROM iridium_deployment d {Db.Index("iridium_deployment_occurs")} CROSS JOIN iridium_tenant t
        WHERE d.occurs_at IS NOT NULL AND t.id = d.tenant AND t.name IS NOT NULL AND {PauseTable.VersionMayRun}
        """;

    /// <summary>Returns an expression for the next occurrence of any schedule that may run.</summary>
    public static SqlText Earliest(DateTimeOffset until) =>
        $"(SELECT d.occurs_at {Scheduled} AND d.occurs_at <= {until} ORDER BY d.occurs_at LIMIT 1)";

    /// <summary>Follows a change of a deployment's versions or state. The caller holds the tenant's lock.</summary>
    public static async ValueTask AlignAsync(SqlTransaction transaction, long tenant, string name, DateTimeOffset now)
    {
        (Subscriber? subscriber, ScheduleState[] schedules) = await ReadAsync(transaction, tenant, name, now);
        Write(transaction, tenant, name, subscriber, schedules);
        // A node without a lease can deploy, and no renewal notes its time.
        if (schedules.Length > 0)
            ClockCorrection.Note(transaction);
    }

    /// <summary>Brings the schedules of all deployments back to a clock that has been set back.</summary>
    public async Task AlignAllAsync(DateTimeOffset now)
    {
        SqlText After(ScheduledDeployment? last) =>
            $"""
                SELECT tenant AS tenant_id, '' AS tenant, name, occurs_at FROM iridium_deployment
                WHERE occurs_at > {now} AND (tenant, name) > ({last?.TenantId ?? 0}, {last?.Name ?? ""})
                ORDER BY 1, name
                """;
        var ahead = await database
            .QueryAllAsync<ScheduledDeployment>(NodeTask.Housekeeping, After)
            .ConfigureAwait(false);
        foreach ((long tenant, _, string name, _) in ahead)
            await database
                .WriteAsync(NodeTask.Housekeeping, "sweep", async transaction =>
                {
                    TenantTable.Lock(transaction, tenant);
                    await AlignAsync(transaction, tenant, name, now);
                    return true;
                })
                .ConfigureAwait(false);
    }

    /// <summary>Returns a waiting event as it is routed now: an occurrence follows a renamed function.</summary>
    public static async ValueTask<StoredEvent> ReaddressAsync(
        SqlTransaction transaction,
        long tenant,
        string name,
        StoredEvent waiting
    )
    {
        ScheduleState[] schedules = waiting.IsOccurrence ? await ReadStoredAsync(transaction, $"{tenant}", name) : [];
        return ScheduleState.Readdress(schedules, name, waiting);
    }

    /// <summary>Reads the runs that can keep the next occurrence of a schedule from running.</summary>
    public static SqlQuery<UnfinishedOccurrence> ReadUnfinished(
        SqlTransaction transaction,
        SqlText tenant,
        string name,
        ScheduleState schedule
    ) =>
        transaction.Add<UnfinishedOccurrence>(
            $"""
            SELECT e.id_hash, r.number AS run, r.program, r.status = 'waiting' AS is_waiting
            FROM iridium_event e CROSS JOIN iridium_run r
            WHERE e.tenant = {tenant} AND e.id_hash IN {schedule.Unfinished} AND r.tenant = e.tenant
                AND r.number = (SELECT u.number FROM iridium_run u {Db.Index("iridium_run_event")}
                    WHERE u.tenant = e.tenant AND u.event = e.number AND u.ended_at IS NULL AND u.handler IS NOT NULL
                        AND {Db.Unindexed("u.deployment")} = {name} LIMIT 1)
            """
        );

    /// <summary>Returns a waiting run for each schedule of a new version that it would keep from running.</summary>
    public Task<List<(Handler Schedule, UnfinishedOccurrence Run)>> ListBlockedAsync(
        string tenant,
        Subscriber next,
        DateTimeOffset now
    ) => database.ReadAsync(tenant, async transaction =>
        {
            SqlText owner = TenantTable.IdOf(tenant);
            ScheduleState[] stored = await ReadStoredAsync(transaction, owner, next.Deployment);
            List<(Handler, UnfinishedOccurrence)> blocked = [];
            foreach (
                ScheduleState one in ScheduleState.Align(stored, next.Schedules, now).DistinctBy(one => one.Function)
            )
            {
                Handler handler = next.Schedules.First(other => other.Function == one.Function);
                List<UnfinishedOccurrence> runs = ReadUnfinished(transaction, owner, next.Deployment, one).Rows;
                await transaction.FlushAsync();
                bool isBlocked = runs.Count >= handler.MaxUnfinished || handler.Kind == HandlerKind.Serial;
                if (isBlocked && runs.Find(run => run.IsWaiting) is { } waiting)
                    blocked.Add((handler, waiting));
            }
            return blocked;
        });

    /// <summary>Returns the first occurrence after a time, of the schedules that may run.</summary>
    public Task<DateTimeOffset?> FindNextAsync(DateTimeOffset after) =>
        database.FindAsync<DateTimeOffset?>(
            NodeTask.Polling,
            $"SELECT d.occurs_at {Scheduled} AND d.occurs_at > {after} ORDER BY d.occurs_at LIMIT 1"
        );

    /// <param name="except">The ids of tenants to leave out.</param>
    public Task<IReadOnlyList<ScheduledDeployment>> ListDueAsync(
        DateTimeOffset now,
        ScheduledDeployment? after,
        int limit,
        params long[] except
    )
    {
        SqlText follows =
            $"AND (d.occurs_at, d.tenant, d.name) > ({after?.OccursAt}, {after?.TenantId}, {after?.Name})";
        return database.QueryAsync<ScheduledDeployment>(
            NodeTask.Polling,
            $"""
            SELECT d.tenant AS tenant_id, t.name AS tenant, d.name, d.occurs_at
            {Scheduled} AND d.occurs_at <= {now} AND NOT (d.tenant IN {except}) {SqlText.If(after is not null, follows)}
            ORDER BY d.occurs_at, d.tenant, d.name LIMIT {limit}
            """
        );
    }

    /// <summary>Takes a due deployment out of the polls until a time. Its occurrences stay due.</summary>
    public Task PostponeAsync(ScheduledDeployment due, DateTimeOffset until) =>
        database.ExecuteAsync(
            NodeTask.Polling,
            "publish",
            $"""
            UPDATE iridium_deployment SET occurs_at = {until}
            WHERE tenant = {due.TenantId} AND name = {due.Name} AND occurs_at = {due.OccursAt}
            """
        );

    /// <summary>Stores an event for each of a deployment's functions whose schedules have been due longest.</summary>
    /// <returns>At most <see cref="MaxOccurrences"/>. One that was skipped has no route.</returns>
    public Task<List<(StoredEvent, Publication)>> PublishAsync(ScheduledDeployment due, DateTimeOffset now) =>
        database.WriteAsync<List<(StoredEvent, Publication)>>(due.Tenant, "publish", async transaction =>
        {
            (long tenant, _, string name, _) = due;
            TenantTable.Lock(transaction, tenant);
            SqlQuery<long> stillDue = transaction.Add<long>(
                $"SELECT 1 {Scheduled} AND d.occurs_at <= {now} AND d.tenant = {tenant} AND d.name = {name}"
            );
            (Subscriber? subscriber, ScheduleState[] schedules) = await ReadAsync(transaction, tenant, name, now);
            if (stillDue.Count == 0)
                return [];
            var earliest = schedules
                .Where(one => one.Next <= now)
                .OrderBy(one => one.Next)
                .DistinctBy(one => one.Function);
            Occurrence[] occurrences = [.. earliest.Take(MaxOccurrences).Select(one => Find(transaction, due, one))];
            await transaction.FlushAsync();
            List<(StoredEvent, Publication)> published = [];
            foreach (Occurrence occurrence in occurrences)
            {
                Publication publication = await StoreAsync(transaction, due, subscriber!, occurrence, now);
                published.Add((occurrence.Event, publication));
                schedules = Array.ConvertAll(schedules, one =>
                    occurrence.Advance(one, publication.Routes.Length > 0, now)
                );
            }
            Write(transaction, tenant, name, subscriber, schedules);
            return published;
        });

    /// <summary>Counts an event that the transaction stores among the occurrences of a function.</summary>
    /// <returns>False if an occurrence would be skipped now, because earlier ones have not ended.</returns>
    public static async ValueTask<bool> TryAdmitAsync(
        SqlTransaction transaction,
        long tenant,
        EventRoute route,
        string eventId,
        DateTimeOffset now
    )
    {
        (string name, string function) = (route.Deployment, route.Function);
        (Subscriber? subscriber, ScheduleState[] schedules) = await ReadAsync(transaction, tenant, name, now);
        if (Array.Find(schedules, one => one.Function == function) is not { } schedule)
            return true;
        List<UnfinishedOccurrence> runs = ReadUnfinished(transaction, Db.Hidden(tenant), name, schedule).Rows;
        await transaction.FlushAsync();
        if (runs.Count >= subscriber!.Schedules.First(one => one.Function == function).MaxUnfinished)
            return false;
        long[] hashes = [.. runs.Select(one => one.IdHash), EventIdentity.HashOf(eventId)];
        schedules = [.. schedules.Select(one => one.Function == function ? one with { Unfinished = hashes } : one)];
        Write(transaction, tenant, name, subscriber, schedules);
        return true;
    }

    /// <returns>A disabled deployment is no subscriber, and has no schedules.</returns>
    private static async ValueTask<(Subscriber?, ScheduleState[])> ReadAsync(
        SqlTransaction transaction,
        long tenant,
        string name,
        DateTimeOffset now
    )
    {
        SqlQuery<Subscriber> found = EventRouter.ReadSubscribers(transaction, $"{tenant}", name);
        ScheduleState[] stored = await ReadStoredAsync(transaction, $"{tenant}", name);
        Subscriber? subscriber = found.Rows.SingleOrDefault();
        return (subscriber, ScheduleState.Align(stored, subscriber?.Schedules ?? [], now));
    }

    public static async ValueTask<ScheduleState[]> ReadStoredAsync(
        SqlTransaction transaction,
        SqlText tenant,
        string name
    )
    {
        string? stored = await transaction.FindAsync<string>(
            $"""
            SELECT schedules FROM iridium_deployment WHERE tenant = {tenant} AND name = {name} AND schedules IS NOT NULL
            ORDER BY version DESC LIMIT 1
            """
        );
        return ScheduleState.Parse(stored);
    }

    /// <remarks>A paused deployment leaves the index, so that no poll has to pass over it.</remarks>
    private static void Write(
        SqlTransaction transaction,
        long tenant,
        string name,
        Subscriber? subscriber,
        ScheduleState[] schedules
    )
    {
        SqlText isLatest = $"version = {(long?)subscriber?.Version}";
        bool isStalled = schedules.Any(one => one.IsStalled);
        transaction.Add(
            $"""
            UPDATE iridium_deployment AS d
            SET schedules = CASE WHEN {isLatest} THEN {ScheduleState.Format(schedules)} END,
                occurs_at = CASE WHEN {isLatest} AND {DeploymentStates.Of($"d.tenant", $"d.name")} IS NULL
                    THEN {schedules.Min(one => one.Next)} END,
                stall = COALESCE(stall, CASE WHEN {isLatest} AND {isStalled} THEN 'suspected' END)
            WHERE tenant = {tenant} AND name = {name} AND (schedules IS NOT NULL OR {isLatest})
            """
        );
    }

    private static Occurrence Find(SqlTransaction transaction, ScheduledDeployment due, ScheduleState schedule)
    {
        var published = StoredEvent.OfOccurrence(due.Name, schedule.Function, schedule.Next!.Value);
        return new Occurrence(
            schedule,
            published,
            transaction.Add<long?>($"SELECT {EventLog.NumberOf(due.TenantId, EventIdentity.Of(published))}").Rows,
            ReadUnfinished(transaction, Db.Hidden(due.TenantId), due.Name, schedule).Rows
        );
    }

    private async ValueTask<Publication> StoreAsync(
        SqlTransaction transaction,
        ScheduledDeployment due,
        Subscriber subscriber,
        Occurrence occurrence,
        DateTimeOffset now
    )
    {
        // A node whose clock is behind can start a schedule anew before an occurrence that has been published.
        if (occurrence.Logged is [not null])
            return new(IsDuplicate: true, [], []);
        EventRoute route = subscriber.Route(occurrence.Event, database.Environment.NewAscendingId()).Single();
        bool runs =
            occurrence.Unfinished.Count
            < subscriber.Schedules.First(one => one.Function == route.Function).MaxUnfinished;
        var addressed = new AddressedEvent(occurrence.Event, runs ? [new(route, subscriber)] : []);
        Publication publication = new EventAppender(log, transaction, due.Tenant, due.TenantId, now).Store(addressed);
        if (runs)
            return publication;
        var routed = new RoutedEvent(
            due.TenantId,
            EventLog.NumberOf(due.TenantId, addressed.Identity),
            addressed.Event,
            now
        );
        SqlText isRun = RunTable.Queue(transaction, routed, route);
        long run = await transaction.FindAsync<long>($"SELECT number FROM iridium_run WHERE {isRun}");
        RunTable.EndQueued(transaction, due.TenantId, [run], RunStatus.Skipped, RunTable.Overlapped);
        return publication;
    }

    /// <param name="Logged">The number of its event, if that has been published before.</param>
    private sealed record Occurrence(
        ScheduleState Schedule,
        StoredEvent Event,
        List<long?> Logged,
        List<UnfinishedOccurrence> Unfinished
    )
    {
        /// <summary>Moves a schedule past it, if that is of the same function.</summary>
        public ScheduleState Advance(ScheduleState other, bool runs, DateTimeOffset now)
        {
            if (other.Function != Schedule.Function)
                return other;
            IEnumerable<long> earlier = Unfinished.Select(one => one.IdHash);
            return other.Advance(now) with
            {
                Unfinished = runs ? [.. earlier, EventIdentity.HashOf(Event.Id)] : [.. earlier],
                Skips = runs ? 0 : Schedule.Skips + 1,
            };
        }
    }
}
