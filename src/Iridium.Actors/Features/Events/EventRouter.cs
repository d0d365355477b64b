using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Features.Schedules;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Events;

/// <summary>An event of the log, as far as its routing needs it.</summary>
/// <param name="Number">An expression for its number.</param>
/// <param name="PublishedAt">Timers that are due after this time wait for it.</param>
internal sealed record RoutedEvent(long Tenant, SqlText Number, StoredEvent Header, DateTimeOffset PublishedAt)
{
    /// <summary>The position of the rows that the new ones replace; null to add them at the end.</summary>
    public long? Position { get; init; }

    /// <inheritdoc cref="InboxRow.PinnedVersion"/>
    public int? PinnedVersion { get; init; }

    /// <inheritdoc cref="EventMark.IsRedelivered"/>
    public bool IsRedelivered { get; init; }
}

/// <summary>What the store has given a new row of the inbox.</summary>
internal sealed record QueuedEvent(long Number, long Position, long Event, DateTimeOffset PublishedAt);

/// <summary>Takes logged events to the inbox, and out of it again. Each row there has a queued run.</summary>
/// <remarks>
/// <para>
/// An event is addressed to a deployment. Its rows name the handlers that were current when they were written, and a
/// node routes a deployment's rows again before it delivers any of them under other handlers.
/// </para>
/// <para>
/// Rows are added only under the tenant's lock. So a tenant's positions are committed in their order, and no row that
/// was routed before a deploy appears after it.
/// </para>
/// </remarks>
internal sealed class EventRouter(SqlDatabase database)
{
    /// <summary>The rows that one transaction discards or deletes.</summary>
    private const int CancelPage = 1000;

    /// <summary>The rows that one transaction routes again, while the tenant's publishers wait.</summary>
    private const int ReroutePage = 100;

    private sealed record StaleRow(string Target, long Position, long Event);

    private sealed record Waiting(
        EventRoute Route,
        long Run,
        long Position,
        DateTimeOffset PublishedAt,
        bool IsRedelivered
    );

    /// <summary>Reads the deployments that get events, which the disabled ones do not.</summary>
    /// <param name="deployment">Null for all that have handlers.</param>
    public static SqlQuery<Subscriber> ReadSubscribers(
        SqlTransaction transaction,
        SqlText tenant,
        string? deployment = null
    ) =>
        transaction.Add(
            $"""
            SELECT d.name, d.version, d.handlers FROM iridium_deployment d
            WHERE d.tenant = {tenant}
                AND {SqlText.If(deployment is null, $"d.handlers <> ''", $"d.name = {deployment}")}
                AND COALESCE({DeploymentStates.Of($"d.tenant", $"d.name")}, 'active') <> 'disabled'
                AND d.version = (
                    SELECT MAX(v.version) FROM iridium_deployment v WHERE v.tenant = d.tenant AND v.name = d.name)
            ORDER BY d.name
            """,
            row => new Subscriber(
                row.Text("name"),
                row.Int("version"),
                [.. Handler.Parse(row.TextOrNull("handlers") ?? "")]
            )
        );

    /// <summary>Adds an event's run and its row for one handler. The transaction must hold the tenant's lock.</summary>
    /// <param name="routing">See <see cref="InboxRow.Routing"/>.</param>
    public static SqlQuery<QueuedEvent> Add(
        SqlTransaction transaction,
        RoutedEvent routed,
        EventRoute route,
        long routing
    )
    {
        SqlText run = RunTable.Queue(transaction, routed, route);
        return transaction.Add(
            $"""
            INSERT INTO iridium_inbox (tenant, key, kind, target, state, due_at, function, deployment, event, run,
                position, published_at, is_serial, routing, pinned_version, is_redelivered)
            SELECT tenant, {route.IdempotencyKey}, 'event', program, 'due', {Db.NowPlus(InboxTable.Grace)}, handler,
                deployment, event, number, COALESCE({routed.Position}, number), started_at, {route.IsSerial},
                {routing}, {(long?)routed.PinnedVersion}, {routed.IsRedelivered}
            FROM iridium_run WHERE {run} ON CONFLICT DO NOTHING RETURNING number, position, event, published_at
            """,
            row => new QueuedEvent(
                row.Long("number"),
                row.Long("position"),
                row.Long("event"),
                row.Time("published_at")
            )
        );
    }

    /// <summary>Cancels the events of programs that the transaction has locked, or a page of them.</summary>
    /// <returns>False if there may be more. The caller must then leave the programs to another transaction.</returns>
    public static ValueTask<bool> TryCancelAsync(SqlTransaction transaction, List<LockedProgram> programs)
    {
        if (programs.Count == 0)
            return ValueTask.FromResult(true);
        long[] instances = [.. programs.Select(program => program.Instance)];
        SqlText isTarget = $"target IN (SELECT p.name FROM iridium_program p WHERE p.instance IN {instances})";
        return TryCancelAsync(transaction, programs[0].Tenant, isTarget, RunTable.InstanceDeleted);
    }

    /// <summary>The same for all instances of a deployment. The transaction must hold the tenant's lock.</summary>
    public static ValueTask<bool> TryCancelAsync(
        SqlTransaction transaction,
        long tenant,
        string deployment,
        string reason
    ) => TryCancelAsync(transaction, tenant, IsOf(deployment), reason);

    /// <summary>Routes all rows of a deployment again whose handlers were chosen from others than it has now.</summary>
    /// <returns>False if the deployment has changed meanwhile.</returns>
    public async Task<bool> RerouteAsync(string tenant, Subscriber current)
    {
        for (var after = new StaleRow("", 0, 0); ; )
        {
            SqlText stale = $"""
                SELECT target, position, event FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
                WHERE tenant = {TenantTable.IdOf(tenant)}
                    AND (target, kind, position) >= ({(
                    after.Event == 0 ? current.Deployment : after.Target
                )}, 'event', {after.Position})
                    AND target < {current.Deployment + "0"} AND kind = 'event' AND deployment = {current.Deployment}
                    AND routing <> {current.Routing}
                ORDER BY target, kind, position LIMIT {ReroutePage}
                """;
            IReadOnlyList<StaleRow> page = await database.QueryAsync<StaleRow>(tenant, stale).ConfigureAwait(false);
            long[] events = [.. page.Select(row => row.Event).Distinct()];
            if (events.Length == 0 || !await RerouteAsync(tenant, current, events, pin: null).ConfigureAwait(false))
                return events.Length == 0;
            after = page[^1];
        }
    }

    /// <summary>Gives an event the handlers of the version on which its instance stays.</summary>
    /// <returns>False if the deployment has changed.</returns>
    public Task<bool> PinAsync(InboxRow row, Subscriber current, int version) =>
        RerouteAsync(row.Target.Tenant, current, [row.Event], (row.Route, version));

    /// <summary>Cancels a page of the waiting events that match.</summary>
    /// <returns>The number of each run.</returns>
    public Task<long[]> DiscardAsync(string tenant, EventQuery query) =>
        database.DeleteAsync<long[]>(tenant, async transaction =>
        {
            if (await TenantTable.LockAsync(transaction, tenant) is not { } id)
                return [];
            SqlText page = $"SELECT r.call_key {EventQueries.Waiting(tenant, query)} LIMIT {CancelPage}";
            List<(long Run, string Target)> rows = await CancelAsync(transaction, id, page, "It was discarded.");
            foreach (string target in rows.Select(row => row.Target).Distinct())
                InboxTable.Advance(transaction, $"{id}", target);
            return [.. rows.Select(row => row.Run)];
        });

    private static SqlText IsOf(string deployment) =>
        $"target >= {deployment} AND target < {deployment + "0"} AND deployment = {deployment}";

    /// <remarks>The latest go first, so a queue has no gap if its deletion is given up.</remarks>
    private static async ValueTask<bool> TryCancelAsync(
        SqlTransaction transaction,
        long tenant,
        SqlText condition,
        string reason
    )
    {
        // The last statement finds nothing, because one that has waited for a lock misses the rows added meanwhile.
        for (int left = CancelPage; left > 0; )
        {
            SqlText page = $"""
                SELECT key FROM iridium_inbox {Db.Index("iridium_inbox_target")}
                WHERE tenant = {tenant} AND {condition} AND kind = 'event'
                ORDER BY target DESC, kind DESC, position DESC, number DESC LIMIT {left}
                """;
            int cancelled = (await CancelAsync(transaction, tenant, page, reason)).Count;
            if (cancelled == 0)
                return true;
            left -= cancelled;
        }
        return false;
    }

    /// <summary>Takes rows from the inbox, and cancels their runs. The caller must advance their queues.</summary>
    public static async ValueTask<List<(long Run, string Target)>> CancelAsync(
        SqlTransaction transaction,
        long tenant,
        SqlText keys,
        string reason
    )
    {
        List<(long Run, string Target)> rows = await transaction.QueryAsync(
            $"DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key IN ({keys}) RETURNING run, target",
            row => (row.Long("run"), row.Text("target"))
        );
        RunTable.EndQueued(transaction, tenant, [.. rows.Select(row => row.Run)], RunStatus.Cancelled, reason);
        return rows;
    }

    /// <summary>Deletes the rows of an event for a deployment, and returns them.</summary>
    private static ValueTask<List<Waiting>> TakeAsync(SqlTransaction transaction, long tenant, SqlText runs) =>
        transaction.QueryAsync(
            $"""
            DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key IN (SELECT call_key {runs})
            RETURNING target, function, is_serial, key, run, position, published_at, is_redelivered
            """,
            row => new Waiting(
                new EventRoute(
                    row.Text("target"),
                    row.Text("function"),
                    row.Bool("is_serial"),
                    row.Text("key")[EventRoute.KeyPrefix.Length..]
                ),
                row.Long("run"),
                row.Long("position"),
                row.Time("published_at"),
                row.Bool("is_redelivered")
            )
        );

    private Task<bool> RerouteAsync(
        string tenant,
        Subscriber current,
        long[] events,
        (EventRoute Route, int Version)? pin
    ) => database.WriteAsync(tenant, "reroute", async transaction =>
        {
            SqlQuery<long> locked = transaction.Add<long>(
                $"SELECT id FROM iridium_tenant WHERE name = {tenant} {Db.Lock}"
            );
            SqlText owner = TenantTable.IdOf(tenant);
            SqlQuery<Subscriber> found = ReadSubscribers(transaction, owner, current.Deployment);
            string? handlers = await transaction.FindAsync<string>(
                $"""
                SELECT handlers FROM iridium_deployment
                WHERE tenant = {owner} AND name = {current.Deployment} AND version = {(long?)pin?.Version}
                """
            );
            if (found.Rows.SingleOrDefault()?.Routing != current.Routing)
                return false;
            // A plain handler's instance has no state yet, so the event simply gets another one.
            Subscriber? pinned = pin is ({ IsPlain: false }, int version)
                ? new(current.Deployment, version, [.. Handler.Parse(handlers ?? "")])
                : null;
            foreach (long number in events)
                await RerouteAsync(transaction, locked.Rows[0], number, current, pinned, pin?.Route);
            return true;
        });

    /// <param name="pinned">The version of the subject's instance, if that stays behind or ahead.</param>
    /// <param name="refused">A route that its instance has not accepted.</param>
    private async ValueTask RerouteAsync(
        SqlTransaction transaction,
        long tenant,
        long number,
        Subscriber current,
        Subscriber? pinned,
        EventRoute? refused
    )
    {
        SqlText runs = $"""
            FROM iridium_run {Db.Index("iridium_run_event")}
            WHERE tenant = {tenant} AND event = {number} AND {Db.Unindexed("deployment")} = {current.Deployment}
                AND handler IS NOT NULL
            """;
        // This waits for a commit that accepts one of them, so the next statement sees that its handler has started.
        List<Waiting> waiting = await TakeAsync(transaction, tenant, runs);
        if (waiting.Count == 0)
            return;
        SqlQuery<StoredEvent> header = EventLog.ReadHeader(transaction, tenant, number);
        List<string> served = await transaction.QueryAsync<string>(
            $"SELECT handler {runs} AND status NOT IN ('queued', 'skipped', 'retried')"
        );

        long salt = database.Environment.NewAscendingId();
        StoredEvent addressed = await ScheduleTable.ReaddressAsync(
            transaction,
            tenant,
            current.Deployment,
            header.Rows[0]
        );
        EventRoute[] wanted = current.Route(addressed, salt);
        if (pinned is not null)
            wanted = Subscriber.Pin(wanted, pinned.Route(header.Rows[0], salt));
        EventRoute[] queued = [.. waiting.Select(row => row.Route)];
        EventRoute[] chosen = Subscriber.Reroute(wanted, queued, served);
        if (pinned is null && !addressed.IsOccurrence)
            chosen = Subscriber.KeepPlace(chosen, queued, refused);
        var routed = new RoutedEvent(tenant, $"{number}", header.Rows[0], waiting[0].PublishedAt)
        {
            Position = waiting.Min(row => row.Position),
            IsRedelivered = waiting.Exists(row => row.IsRedelivered),
        };
        List<Waiting> dropped = [.. waiting];
        foreach (EventRoute route in chosen)
        {
            // A handler that has not changed keeps its run and its key, by which its instance recognizes a copy.
            Waiting? same = dropped.Find(row => IsSame(row.Route, route));
            dropped.Remove(same!);
            int? version = route.IsPlain ? null : pinned?.Version;
            // Readers start at the position that they have last seen for an instance, so it must not go back.
            long? position = waiting.Where(row => row.Route.Target == route.Target).Min(row => (long?)row.Position);
            Add(
                transaction,
                routed with
                {
                    PinnedVersion = version,
                    Position = position ?? routed.Position,
                },
                same?.Route ?? route,
                current.Routing
            );
        }
        // Beside the run of a renamed handler, a skipped one under its old name would look like a lost event.
        bool areReplaced = pinned is null && chosen.Length >= waiting.Count;
        foreach ((EventRoute route, long run, _, _, _) in dropped)
        {
            if (areReplaced || chosen.Any(other => other.Function == route.Function))
                transaction.Add($"DELETE FROM iridium_run WHERE tenant = {tenant} AND number = {run}");
            else
                RunTable.EndQueued(transaction, tenant, [run], RunStatus.Skipped, Explain(route));
            InboxTable.Advance(transaction, $"{tenant}", route.Target, routed.Position.Value);
        }

        bool IsSame(EventRoute old, EventRoute route) =>
            (old.Function, old.IsPlain, old.IsSerial) == (route.Function, route.IsPlain, route.IsSerial)
            && !(old.IsPlain && old == refused);

        string Explain(EventRoute route) =>
            pinned is null || pinned.Version == current.Version
                ? $"In version {current.Version}, {route.Function}() no longer subscribes to it."
                : $"Its instance stays on version {pinned.Version}, where {route.Function}() does not subscribe to it.";
    }
}
