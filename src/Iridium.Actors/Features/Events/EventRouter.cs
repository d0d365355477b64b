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

    /// <summary>Whether it has returned with its old time, so that the events before it can have later ones.</summary>
    public bool KeepsTime { get; init; }
}

/// <summary>What the store has given a new row of the inbox.</summary>
internal sealed record QueuedEvent(long Number, long Position, long Event, DateTimeOffset PublishedAt);

/// <summary>Takes logged events to the inbox, and out of it again. Each row there has a queued run.</summary>
/// <remarks>
/// <para>
/// An event is addressed to a deployment. Its rows name the handlers that were current when they were written. A deploy
/// touches none of them: if the handlers have changed, they are chosen again when the event's turn has come.
/// </para>
/// <para>Rows are added only under the tenant's lock, so a tenant's positions are committed in their order.</para>
/// </remarks>
internal sealed class EventRouter(SqlDatabase database)
{
    /// <summary>The rows that one transaction discards or deletes.</summary>
    private const int CancelPage = 1000;

    /// <summary>The <see cref="InboxRow.Routing"/> of a row whose handler must be chosen under any version.</summary>
    private const long Undecided = 0;

    private sealed record Waiting(
        EventRoute Route,
        long Run,
        long Position,
        DateTimeOffset PublishedAt,
        bool IsRedelivered,
        bool KeepsTime
    );

    /// <summary>Selects the latest versions <c>d</c> that get events, which the disabled ones do not.</summary>
    public static SqlText Enabled(SqlText tenant) =>
        $"""
            {OriginTable.Latest(tenant)}
                AND COALESCE({DeploymentStates.Of($"d.tenant", $"d.name")}, 'active') <> 'disabled'
            """;

    public static SqlQuery<Subscriber> ReadSubscribers(SqlTransaction transaction, SqlText tenant, string deployment) =>
        ReadSubscribers(transaction, $"{Enabled(tenant)} AND d.name = {deployment}");

    public static SqlQuery<Subscriber> ReadSubscribers(SqlTransaction transaction, SqlText from) =>
        transaction.Add($"SELECT d.name, d.version, d.handlers {from}", row => new Subscriber(
            row.Text("name"),
            row.Int("version"),
            [.. Handler.Parse(row.TextOrNull("handlers") ?? "")]
        ));

    /// <summary>Reads the runs of some events in a deployment, and gives each <see cref="Recipients.Of"/>.</summary>
    public static async ValueTask<Func<long, PastRun[]>> ReadRunsAsync(
        SqlTransaction transaction,
        SqlText tenant,
        string deployment,
        long[] events
    )
    {
        List<(long Event, PastRun Run)> rows = await transaction.QueryAsync(
            $"""
            SELECT event, number, program, handler, status, instance, cause, outcome, holds_events,
                CASE WHEN holds_events THEN (SELECT n.position FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
                    WHERE n.tenant = r.tenant AND n.target = r.program AND n.kind = 'event' AND n.event >= r.event
                    ORDER BY n.position, n.number LIMIT 1) END AS next_position
            FROM iridium_run r {Db.Index("iridium_run_event")}
            WHERE tenant = {tenant} AND event IN {events} AND {Db.Unindexed("deployment")} = {deployment}
                AND status <> 'retried' AND handler IS NOT NULL
            ORDER BY event, number
            """,
            row => (row.Long("event"), ReadRun(row))
        );
        ILookup<long, PastRun> runs = rows.ToLookup(row => row.Event, row => row.Run);
        // Only several runs have an order. That of a name which has been gone for 16 versions is a guess.
        SqlText ofName = $"FROM iridium_deployment d WHERE tenant = {tenant} AND name = {deployment}";
        SqlText page = Db.Page("iridium_deployment", "d", $"{ofName} ORDER BY version DESC", 16);
        SqlText latest = $"SELECT COALESCE(handlers, '') {ofName} AND {page} ORDER BY version DESC";
        List<string> versions = runs.Count < rows.Count ? await transaction.QueryAsync<string>(latest) : [];
        List<string[]> names = versions.ConvertAll(text => Handler.Parse(text).Select(one => one.Function).ToArray());
        return number => Recipients.Of(runs[number], names);
    }

    /// <summary>Adds an event's run and its row for one handler. The transaction must hold the tenant's lock.</summary>
    /// <param name="routing">See <see cref="InboxRow.Routing"/>.</param>
    /// <param name="insert">Inserts the event <c>e</c> in the same statement. If it does not, nothing is added.</param>
    public static SqlQuery<QueuedEvent> Add(
        SqlTransaction transaction,
        RoutedEvent routed,
        EventRoute route,
        long routing,
        SqlText? insert = null
    )
    {
        SqlText with = SqlText.Empty;
        SqlText run = $"r";
        if (insert is null)
            run = $"iridium_run WHERE {RunTable.Queue(transaction, routed, route)}";
        else
            with = $"""
                WITH e AS ({insert} RETURNING number),
                    r AS ({RunTable.InsertQueued(routed, route, $"FROM e")} RETURNING *)
                """;
        string? subjectTarget = route.IsPlain ? routed.Header.InstanceIn(route.Deployment) : null;
        return transaction.Add(
            $"""
            {with}
            INSERT INTO iridium_inbox (tenant, key, kind, target, state, due_at, function, deployment, event, run,
                position, published_at, keeps_time, is_serial, routing, pinned_version, is_redelivered, subject_target)
            SELECT tenant, {route.IdempotencyKey}, 'event', program, 'due', {Db.NowPlus(InboxTable.Grace)}, handler,
                deployment, event, number, COALESCE({routed.Position}, number), {routed.PublishedAt},
                {routed.KeepsTime}, {route.IsSerial}, {routing}, {(long?)routed.PinnedVersion}, {routed.IsRedelivered},
                {subjectTarget}
            FROM {run} ON CONFLICT DO NOTHING RETURNING number, position, event, published_at
            """,
            row => new QueuedEvent(
                row.Long("number"),
                row.Long("position"),
                row.Long("event"),
                row.Time("published_at")
            )
        );
    }

    /// <summary>Files the earlier runs of a repeated event under the new name of their handler.</summary>
    /// <remarks>Alone under that name, a repetition that is discarded would look like a missed event.</remarks>
    public static void Rename(SqlTransaction transaction, RoutedEvent routed, Choice choice)
    {
        if (!routed.IsRedelivered || choice.Replaced is not { } former || former.Handler == choice.Route.Function)
            return;
        transaction.Add(
            $"""
            UPDATE iridium_run {Db.Index("iridium_run_event")} SET handler = {choice.Route.Function}
            WHERE tenant = {routed.Tenant} AND event = {routed.Number} AND handler = {former.Handler}
                AND {Db.Unindexed("deployment")} = {choice.Route.Deployment}
                AND {Db.Unindexed("status")} IN ('succeeded', 'cancelled')
            """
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

    /// <summary>Chooses the handlers of an event again, because the turn of one of its rows has come.</summary>
    /// <remarks>
    /// It replaces all of the event's rows in the deployment. If each chose for itself, one could leave a new handler
    /// to another, whose turn may never come.
    /// </remarks>
    /// <param name="version">The version of the row's instance, or the deployed one if there is no instance.</param>
    /// <returns>The instances whose queues have changed; null if the deployment or the row has.</returns>
    public Task<string[]?> ChooseAsync(InboxRow row, Subscriber current, int version) =>
        database.WriteAsync(row.Target.Tenant, "choose", async transaction =>
        {
            if (await TenantTable.LockAsync(transaction, row.Target.Tenant) is not { } tenant)
                return null;
            SqlQuery<Subscriber> found = ReadSubscribers(transaction, $"{tenant}", current.Deployment);
            string? handlers = await transaction.FindAsync<string>(
                $"""
                SELECT handlers FROM iridium_deployment
                WHERE tenant = {tenant} AND name = {current.Deployment} AND version = {version}
                """
            );
            var own = new Subscriber(current.Deployment, version, [.. Handler.Parse(handlers ?? "")]);
            return found.Rows.SingleOrDefault()?.Routing == current.Routing
                ? await ChooseAsync(transaction, tenant, row, current, own)
                : null;
        });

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
            // See InboxRow.FollowsOtherRouting.
            if (rows.Exists(row => EventNames.IsOwnName(row.Target)))
                InboxTable.WakeAll(transaction, tenant);
            return [.. rows.Select(row => row.Run)];
        });

    private static PastRun ReadRun(SqlRow row)
    {
        // Only its program gives a run's cause a call, when the handler starts.
        bool hasStarted =
            RunCause.Parser.ParseFrom(row.Bytes("cause")).Call.Length > 0
            || row.DecodedOrNull("outcome") is RunTable.HandledBefore or RunTable.Overlapped;
        RunStatus status = row.Named<RunStatus>("status");
        return new PastRun(row.Long("number"), row.Text("program"), row.Text("handler"), status, hasStarted)
        {
            Instance = row.LongOrNull("instance"),
            HoldsEvents = status == RunStatus.Failed && row.Bool("holds_events"),
            NextPosition = row.LongOrNull("next_position"),
        };
    }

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

    /// <summary>Deletes the rows of some runs, and returns them.</summary>
    private static ValueTask<List<Waiting>> TakeAsync(SqlTransaction transaction, long tenant, SqlText runs) =>
        transaction.QueryAsync(
            $"""
            DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key IN (SELECT call_key {runs})
            RETURNING target, function, is_serial, key, run, position, published_at, is_redelivered, keeps_time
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
                row.Bool("is_redelivered"),
                row.Bool("keeps_time")
            )
        );

    /// <param name="own">The version of the row's instance.</param>
    private async ValueTask<string[]?> ChooseAsync(
        SqlTransaction transaction,
        long tenant,
        InboxRow row,
        Subscriber current,
        Subscriber own
    )
    {
        SqlText runs = $"""
            FROM iridium_run {Db.Index("iridium_run_event")}
            WHERE tenant = {tenant} AND event = {row.Event} AND {Db.Unindexed("deployment")} = {current.Deployment}
                AND handler IS NOT NULL
            """;
        SqlText itself = $"FROM iridium_inbox WHERE tenant = {tenant} AND key = {row.Key} AND number = {row.Number}";
        // This waits for a commit that accepts one of them, so the next statement sees that its handler has started.
        List<Waiting> waiting = await TakeAsync(transaction, tenant, $"{runs} AND EXISTS (SELECT 1 {itself})");
        if (waiting.Count == 0)
            return null;
        SqlQuery<StoredEvent> header = EventLog.ReadHeader(transaction, tenant, row.Event);
        PastRun[] had = (await ReadRunsAsync(transaction, $"{tenant}", current.Deployment, [row.Event]))(row.Event);
        // A handler that was skipped is new again if a rollback brings it back.
        had = Array.FindAll(had, run => run is not { Status: RunStatus.Skipped, IsMissed: true });
        // After an import, a run that has started can still have its row, which its instance may need.
        had = Array.ConvertAll(had, run =>
            waiting.Exists(one => one.Run == run.Number) ? run with { Status = RunStatus.Queued } : run
        );

        long salt = database.Environment.NewAscendingId();
        StoredEvent logged = header.Rows[0];
        StoredEvent addressed = await ScheduleTable.ReaddressAsync(transaction, tenant, current.Deployment, logged);
        EventRoute[] wanted = current.Route(addressed, salt);
        EventRoute[] ofInstance = own.Route(logged, salt);
        bool isOnOtherVersion = own.Routing != current.Routing;
        // If only plain handlers are left, a new one can be the instance's under another name, and both must not run.
        bool hasLeftInstance =
            wanted.All(route => route.IsPlain)
            && wanted.Any(route => ofInstance.All(one => one.Function != route.Function));
        bool isPinned = isOnOtherVersion && !row.Route.IsPlain && !hasLeftInstance;
        if (isPinned)
            wanted = Subscriber.Pin(wanted, ofInstance);
        List<Choice> chosen = Recipients.Choose(wanted, had, run => run.Status == RunStatus.Queued);
        long position = waiting.Min(one => one.Position);
        var routed = new RoutedEvent(tenant, $"{row.Event}", logged, waiting.Min(one => one.PublishedAt))
        {
            IsRedelivered = waiting.Exists(one => one.IsRedelivered),
            KeepsTime = waiting.Exists(one => one.KeepsTime),
        };
        chosen.ForEach(choice => Rename(transaction, routed, choice));
        List<Waiting> dropped = [.. waiting];
        var subject = new ProgramId(row.Target.Tenant, logged.InstanceIn(current.Deployment));
        List<string> targets = [subject.Name];
        foreach ((EventRoute route, _) in chosen)
        {
            // A handler that has not changed keeps its run and its key, by which its instance recognizes a copy.
            Waiting? same = dropped.Find(one => IsSame(one.Route, route));
            dropped.Remove(same!);
            Queue(same?.Route ?? route, current.Routing, IsPinned(route) ? own.Version : null);
        }
        foreach ((EventRoute route, long run, _, _, _, _) in dropped)
        {
            Choice? heir = chosen.Find(choice => choice.Replaced?.Number == run);
            // Beside the run of a renamed handler, a skipped one under its old name would look like a lost event.
            bool isRenamed = heir is null ? !isPinned && chosen.Count >= waiting.Count : !IsPinned(route);
            // The subject's turn has yet to come, and a rollback can bring its handler back until then.
            if (heir is null && row.Route.IsPlain && !route.IsPlain)
                Queue(route, Undecided, version: null);
            else if (isRenamed || heir?.Route.Function == route.Function)
                transaction.Add($"DELETE FROM iridium_run WHERE tenant = {tenant} AND number = {run}");
            else
                RunTable.EndQueued(transaction, tenant, [run], RunStatus.Skipped, Explain(route));
        }
        // The subject's next event may be its first now, or may have waited for this choice.
        InboxTable.Wake(transaction, subject, position + 1);
        return [.. targets.Distinct()];

        void Queue(EventRoute route, long routing, int? version)
        {
            // Readers start at the position that they have last seen for an instance, so it must not go back.
            long? former = waiting.Where(one => one.Route.Target == route.Target).Min(one => (long?)one.Position);
            Add(transaction, routed with { Position = former ?? position, PinnedVersion = version }, route, routing);
            targets.Add(route.Target);
        }

        bool IsPinned(EventRoute route) => isPinned && !route.IsPlain;

        // A plain handler's instance has no state yet, so the event gets another one if that is on another version.
        bool IsSame(EventRoute old, EventRoute route) =>
            (old.Function, old.IsPlain, old.IsSerial) == (route.Function, route.IsPlain, route.IsSerial)
            && !(old.IsPlain && old.Target == row.Target.Name && isOnOtherVersion);

        string Explain(EventRoute route) =>
            IsPinned(route)
                ? $"Its instance stays on version {own.Version}, where {route.Function}() does not subscribe to it."
                : $"In version {current.Version}, {route.Function}() no longer subscribes to it.";
    }
}
