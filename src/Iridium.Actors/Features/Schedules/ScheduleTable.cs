using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Schedules;

/// <summary>A deployment that may run, and when its schedules next occur.</summary>
internal sealed record ScheduledDeployment(long TenantId, string Tenant, string Name, DateTimeOffset OccursAt);

/// <summary>Turns the occurrences of deployments' schedules into events.</summary>
/// <remarks>
/// <b>Each occurrence is one event</b>, because the transaction that stores it also advances its schedule. It holds the
/// tenant's lock, as deploys, pauses and moves do, so any number of nodes can try it.
/// </remarks>
internal sealed class ScheduleTable(SqlDatabase database, EventLog log)
{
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
        SqlText all = $"SELECT tenant, name FROM iridium_deployment WHERE occurs_at > {now}";
        var ahead = await database.QueryAsync(all, row => (row.Long("tenant"), row.Text("name"))).ConfigureAwait(false);
        foreach ((long tenant, string name) in ahead)
            await database.WriteAsync("sweep", async transaction =>
            {
                TenantTable.Lock(transaction, tenant);
                await AlignAsync(transaction, tenant, name, now);
                return true;
            }).ConfigureAwait(false);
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

    public Task<ScheduleState[]> ListAsync(string tenant, string name) =>
        database.ReadAsync(transaction => ReadStoredAsync(transaction, TenantTable.IdOf(tenant), name));

    /// <summary>Returns the first occurrence after a time, of the schedules that may run.</summary>
    public Task<DateTimeOffset?> FindNextAsync(DateTimeOffset after) =>
        database.FindAsync<DateTimeOffset?>(
            $"SELECT d.occurs_at {Scheduled} AND d.occurs_at > {after} ORDER BY d.occurs_at LIMIT 1"
        );

    public Task<IReadOnlyList<ScheduledDeployment>> ListDueAsync(
        DateTimeOffset now,
        ScheduledDeployment? after,
        int limit
    )
    {
        SqlText follows =
            $"AND (d.occurs_at, d.tenant, d.name) > ({after?.OccursAt}, {after?.TenantId}, {after?.Name})";
        return database.QueryAsync<ScheduledDeployment>(
            $"""
            SELECT d.tenant AS tenant_id, t.name AS tenant, d.name, d.occurs_at
            {Scheduled} AND d.occurs_at <= {now} {SqlText.If(after is not null, follows)}
            ORDER BY d.occurs_at, d.tenant, d.name LIMIT {limit}
            """
        );
    }

    /// <summary>Takes a due deployment out of the polls until a time. Its occurrences stay due.</summary>
    public Task PostponeAsync(ScheduledDeployment due, DateTimeOffset until) =>
        database.ExecuteAsync(
            "publish",
            $"""
            UPDATE iridium_deployment SET occurs_at = {until}
            WHERE tenant = {due.TenantId} AND name = {due.Name} AND occurs_at = {due.OccursAt}
            """
        );

    /// <summary>Stores an event for each function of a deployment that has a due schedule.</summary>
    /// <returns>The instance that gets each; null for one that was skipped.</returns>
    public Task<List<string?>> PublishAsync(ScheduledDeployment due, DateTimeOffset now) =>
        database.WriteAsync<List<string?>>("publish", async transaction =>
        {
            (long tenant, _, string name, _) = due;
            TenantTable.Lock(transaction, tenant);
            SqlQuery<long> stillDue = transaction.Add<long>(
                $"SELECT 1 {Scheduled} AND d.occurs_at = {due.OccursAt} AND d.tenant = {tenant} AND d.name = {name}"
            );
            (Subscriber? subscriber, ScheduleState[] before) = await ReadAsync(transaction, tenant, name, now);
            if (stillDue.Count == 0)
                return [];
            List<string?> targets = [];
            List<ScheduleState> after = [];
            foreach (IGrouping<string, ScheduleState> ofFunction in before.GroupBy(one => one.Function))
            {
                ScheduleState first = ofFunction.MinBy(one => one.Next)!;
                long[] unfinished = first.Unfinished;
                if (first.Next <= now)
                {
                    (string? target, unfinished) = await PublishAsync(transaction, tenant, subscriber!, first, now);
                    targets.Add(target);
                }
                after.AddRange(ofFunction.Select(one => one.Advance(now) with { Unfinished = unfinished }));
            }
            Write(transaction, tenant, name, subscriber, [.. after]);
            return targets;
        });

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
        transaction.Add(
            $"""
            UPDATE iridium_deployment AS d
            SET schedules = CASE WHEN {isLatest} THEN {ScheduleState.Format(schedules)} END,
                occurs_at = CASE WHEN {isLatest} AND {DeploymentStates.Of($"d.tenant", $"d.name")} IS NULL
                    THEN {schedules.Min(one => one.Next)} END
            WHERE tenant = {tenant} AND name = {name} AND (schedules IS NOT NULL OR {isLatest})
            """
        );
    }

    private async ValueTask<(string? Target, long[] Unfinished)> PublishAsync(
        SqlTransaction transaction,
        long tenant,
        Subscriber subscriber,
        ScheduleState schedule,
        DateTimeOffset now
    )
    {
        var occurrence = StoredEvent.OfOccurrence(subscriber.Deployment, schedule.Function, schedule.Next!.Value);
        var identity = EventIdentity.Of(occurrence);
        var routed = new RoutedEvent(tenant, EventLog.NumberOf(tenant, identity), occurrence, now);
        SqlQuery<long> unfinished = transaction.Add<long>(
            $"""
            SELECT e.id_hash FROM iridium_event e WHERE e.tenant = {Db.Hidden(
                tenant
            )} AND e.id_hash IN {schedule.Unfinished}
                AND (SELECT 1 FROM iridium_run r {Db.Index("iridium_run_event")}
                    WHERE r.tenant = e.tenant AND r.event = e.number AND r.ended_at IS NULL
                        AND {Db.Unindexed("r.deployment")} = {subscriber.Deployment} LIMIT 1) IS NOT NULL
            """
        );
        // A node whose clock is behind can start a schedule anew before an occurrence that has been published.
        if (await transaction.FindAsync<long?>($"SELECT {routed.Number}") is not null)
            return (null, [.. unfinished.Rows]);
        log.Insert(transaction, tenant, identity, occurrence, occurrence.ToByteArray(), now);
        EventRoute route = subscriber.Route(occurrence, database.Environment.NewAscendingId()).Single();
        if (unfinished.Count < subscriber.Schedules.First(one => one.Function == route.Function).MaxUnfinished)
        {
            EventRouter.Add(transaction, routed, route, subscriber.Routing);
            return (route.Target, [.. unfinished.Rows, identity.IdHash]);
        }
        SqlText isRun = RunTable.Queue(transaction, routed, route);
        long run = await transaction.FindAsync<long>($"SELECT number FROM iridium_run WHERE {isRun}");
        RunTable.EndQueued(transaction, tenant, [run], RunStatus.Skipped, RunTable.Overlapped);
        return (null, [.. unfinished.Rows]);
    }
}
