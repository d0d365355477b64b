using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Runs;

/// <summary>A run as it is listed.</summary>
/// <param name="Number">Identifies it, and ascends in the order in which runs were first written.</param>
internal sealed record ListedRun(long Number, string Deployment, string Program, ProgramRun Run)
{
    /// <summary>Why it is queued, or what it waits for if that is known; otherwise null.</summary>
    public string? WaitsFor { get; init; }

    /// <inheritdoc cref="RunDescription.WaitingLine"/>
    public string? WaitingLine { get; init; }

    /// <inheritdoc cref="RunDescription.WaitsUntil"/>
    public DateTimeOffset? WaitsUntil { get; init; }

    /// <summary>The number of its event in the log; null if it has none.</summary>
    public long? Event { get; init; }
}

/// <summary>How many of a deployment's runs have a status that is not final.</summary>
internal sealed record OpenRuns(string Deployment, RunStatus Status, long Count);

/// <summary>Selects the newest runs that match each property that is set.</summary>
internal sealed record RunSelection(
    int Limit,
    string? Deployment = null,
    string? Program = null,
    RunStatus? Status = null
)
{
    /// <summary>The highest <see cref="ListedRun.Number"/>.</summary>
    public long? From { get; init; }

    /// <summary>Only runs that have failed, whether or not they were retried or dismissed.</summary>
    public bool HasFailed { get; init; }

    /// <summary>Only the runs of these events, which a subject or an id must select.</summary>
    public EventQuery? Events { get; init; }

    /// <summary>Only the runs of the events with these numbers.</summary>
    public long[]? EventNumbers { get; init; }

    /// <summary>Only this subject's runs that have no event, and those of <see cref="Events"/>.</summary>
    public string? Subject { get; init; }
}

/// <summary>The list of runs.</summary>
/// <remarks>
/// A handler's run is queued with its row in the inbox. From its start on, only its program's commits write it, so it
/// agrees with the journal. They alone write the run of a timer or a send, which can have an event but no handler.
/// A run that a redelivery can repair belongs to its program's name; see <see cref="LeavingToName"/>.
/// </remarks>
internal sealed class RunTable(SqlDatabase database)
{
    /// <summary>About how many runs of calls and timers a program keeps, besides unfinished and failed ones.</summary>
    public const int MaxPerProgram = 1000;

    /// <summary>The only reasons for which a skipped run must not be delivered again.</summary>
    public const string HandledBefore = "Its instance has handled it before the export.",
        Overlapped = ProgramRun.Overlapped;

    public const string InstanceDeleted = "Its instance was deleted.";

    /// <summary>The runs of each status that <see cref="CountOpenAsync"/> reads.</summary>
    public const int MaxCounted = 20_000;

    /// <summary>The stored status of a run that <see cref="ProgramRun.IsObserved"/>.</summary>
    private const string Raised = "raised";

    /// <summary>What a list needs from a run <c>r</c>, which is not its packed instance.</summary>
    private static readonly SqlText Columns = $"""
        r.number, r.program, r.key, r.cause, r.status, r.started_at, r.ended_at, r.output_start, r.output_end,
        r.outcome, r.traceback, r.deployment, r.event, r.due_at, r.target, r.holds_events
        """;

    private static readonly SqlText ByInstance = $"iridium_run {Db.Index("iridium_run_instance")}";
    private static readonly SqlText IsOpen = $"(ended_at IS NULL OR {Db.Unindexed("status")} = 'failed')";

    /// <summary>Adds the run of an event at one handler, unless it exists.</summary>
    /// <returns>The condition that finds it.</returns>
    public static SqlText Queue(SqlTransaction transaction, RoutedEvent routed, EventRoute route)
    {
        transaction.Add(InsertQueued(routed, route, Db.Once));
        long key = ProgramRun.KeyOf(route.IdempotencyKey);
        return $"tenant = {routed.Tenant} AND program = {route.Target} AND key = {key} AND retry = 0";
    }

    /// <summary>Returns the statement of <see cref="Queue"/>, for each row that a query finds.</summary>
    public static SqlText InsertQueued(RoutedEvent routed, EventRoute route, SqlText from)
    {
        var cause = new RunCause
        {
            Trigger = "Event",
            Function = route.Function,
            EventType = routed.Header.Type,
            Subject = routed.Header.Subject,
            EventId = routed.Header.Id,
        };
        long key = ProgramRun.KeyOf(route.IdempotencyKey);
        return $"""
            INSERT INTO iridium_run
                (tenant, deployment, program, key, status, event, handler, call_key, started_at, cause)
            SELECT {routed.Tenant}, {route.Deployment}, {route.Target}, {key}, 'queued', {routed.Number},
                {route.Function}, {route.IdempotencyKey}, {routed.PublishedAt}, {cause.ToByteArray()} {from}
            ON CONFLICT (tenant, program, key, retry) DO UPDATE SET status = 'queued', ended_at = NULL, outcome = NULL,
                call_key = excluded.call_key, packed_instance = NULL
            """;
    }

    /// <summary>Returns the statement that adds the run of an ask, which has ended and needs no repair.</summary>
    /// <param name="asked">An expression for the number of its event.</param>
    /// <param name="packed">Its instance, which has run on <paramref name="version"/>; null if none is kept.</param>
    public static SqlText InsertEnded(
        long tenant,
        SqlText asked,
        EventRoute route,
        ProgramRun run,
        int version,
        byte[]? packed
    ) =>
        $"""
            INSERT INTO iridium_run (tenant, deployment, program, key, status, event, handler, started_at, ended_at,
                output_end, cause, outcome, traceback, packed_version, packed_instance)
            VALUES ({tenant}, {route.Deployment}, {route.Target}, {run.Key},
                {(run.IsObserved ? Raised : StoredName.Of(run.Status))}, {asked}, {route.Function}, {run.StartedAt},
                {run.EndedAt}, {run.OutputEnd}, {run.Cause.ToByteArray()}, {run.Outcome:encoded},
                {run.Traceback:encoded}, {version}, {packed})
            ON CONFLICT (tenant, program, key, retry) DO NOTHING
            """;

    /// <summary>Ends runs whose rows the transaction has taken from the inbox.</summary>
    public static void EndQueued(SqlTransaction transaction, long tenant, long[] runs, RunStatus status, string reason)
    {
        if (runs.Length == 0)
            return;
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = {status}, ended_at = started_at, outcome = {reason:encoded}
            WHERE tenant = {Db.Hidden(tenant)} AND number IN {runs}
            """
        );
    }

    /// <summary>Returns whether a commit deletes a page of its program's oldest runs.</summary>
    public static bool Prunes(ProgramCommit commit) =>
        commit.Runs.Any(run => run.Key % PruneInterval(run) == 0 && run.Cause.Trigger != "Event");

    /// <summary>One hashed key in this many prunes. That deletes only a page, so large runs need it sooner.</summary>
    private static long PruneInterval(ProgramRun run) =>
        Math.Clamp(TransactionSize.Page / 4 / (1 + (run.Call?.Length ?? 0)), 1, 256);

    public static void Write(SqlTransaction transaction, ProgramCommit commit, TimeSpan retention)
    {
        foreach (SqlStatement isOpen in RunRepairs.LockRetried(transaction, commit))
            transaction.Require(isOpen);
        foreach (AcceptedEvent accepted in commit.AcceptedEvents)
        {
            long key = ProgramRun.KeyOf(accepted.Key);
            if (!commit.Runs.Any(run => run.Key == key))
                transaction.Add(Accept(commit.Program, key, accepted.IsNew));
        }
        foreach (ProgramRun run in commit.Runs)
        {
            if (run.Status == RunStatus.Retried)
                Retry(transaction, commit.Program, run.Key);
            else if (run.IsUpdate)
                transaction.Add(EndSend(commit.Program, run, retention));
            else if (run.DueAt is not null || run.HandlerRun != 0)
                transaction.Add(Put(commit.Program, run, retention));
            else
                transaction.AddIndependent(Put(commit.Program, run, retention));
        }
        if (Prunes(commit))
            Prune(transaction, commit.Program.Instance);
    }

    /// <summary>Cancels the runs that a commit's end or restore leaves unfinished.</summary>
    public static RowChange Cancellation(SqlText runs, Closure closure) =>
        Change(
            $"""
            {runs} AND ended_at IS NULL AND {Db.Unindexed("status")} <> 'queued'
                {SqlText.If(closure.KeptRuns is [_, ..], $"AND NOT (key IN {closure.KeptRuns ?? []})")}
                {SqlText.If(closure.KeepsSends, $"AND (target IS NULL OR due_at IS NOT NULL)")}
            """,
            $"""
            status = 'cancelled', ended_at = {closure.At}, outcome = {closure.Reason:encoded},
                expires_at = CASE WHEN event IS NULL THEN {closure.ExpiresAt} END
            """
        );

    /// <summary>Ends the runs of the redelivered sends that a commit accepts, before it deletes their rows.</summary>
    public static void EndRedeliveredSends(SqlTransaction transaction, ProgramCommit commit, TimeSpan retention)
    {
        (SqlText tenant, string name) = (TenantTable.IdOf(commit.Program.Id.Tenant), commit.Program.Id.Name);
        foreach ((string key, _) in commit.AcceptedEvents)
        {
            if (!key.StartsWith(InboxQueue.Calls, StringComparison.Ordinal))
                continue;
            transaction.Add(
                $"""
                UPDATE iridium_run SET status = 'succeeded', ended_at = {commit.SettledAt}, call = NULL,
                    expires_at = CASE WHEN event IS NULL THEN {After(commit.SettledAt, retention)} END
                WHERE tenant = {tenant} AND program <> {name} AND number = (SELECT n.run FROM iridium_inbox n
                    WHERE n.tenant = {tenant} AND n.key = {key} AND {Db.Unindexed("n.target")} = {name} {Db.Lock})
                """
            );
        }
    }

    /// <summary>Keeps the repairable runs of a replaced program for the first commit of its successor.</summary>
    /// <remarks>That may never come. Until then, they have a negative instance, which stands for the name.</remarks>
    public static RowChange LeavingToName(ProgramRecord program) =>
        Change(
            $"""
            {Owned.By(program.Instance)}
                AND {Db.Unindexed("status")} IN ('failed', 'queued') AND (handler IS NOT NULL OR call IS NOT NULL)
            """,
            $"instance = {OwnerOf(program.Id.Name)}, holds_events = FALSE"
        );

    public static RowChange Adoption(SqlText tenant, ProgramRecord heir) =>
        Change($"tenant = {tenant} AND instance = {OwnerOf(heir.Id.Name)} AND {IsOpen}", $"instance = {heir.Instance}");

    /// <summary>Returns the condition that open runs were left to a name.</summary>
    public static SqlText AreLeftTo(ProgramId name) =>
        $"""
            EXISTS (SELECT 1 FROM {ByInstance}
                WHERE tenant = {TenantTable.IdOf(name.Tenant)} AND instance = {OwnerOf(name.Name)} AND {IsOpen})
            """;

    /// <summary>Finishes the runs that were left to the names of a deployment, which will have no successors.</summary>
    /// <returns>Whether there may be more than the page that it has finished.</returns>
    public static async ValueTask<bool> CloseOfNamesAsync(
        SqlTransaction transaction,
        long tenant,
        string deployment,
        string reason
    )
    {
        SqlText all = $"""
            tenant = {tenant} AND instance < 0 AND instance IS NOT NULL AND {Db.Unindexed("deployment")} = {deployment}
            """;
        (SqlText runs, bool isFull) = await FindPageAsync(transaction, all);
        transaction.Add(Withdrawal($"{tenant}", runs).All);
        transaction.Add($"DELETE FROM {ByInstance} WHERE {runs} AND +event IS NULL");
        transaction.Add($"UPDATE {ByInstance} SET instance = NULL, {Closed(reason, Db.Now)} WHERE {runs}");
        return isFull;
    }

    /// <summary>Removes a page of the runs that were left to some names, and returns whether it was full.</summary>
    public static async ValueTask<bool> DeleteOfNamesAsync(SqlTransaction transaction, long tenant, string[] names)
    {
        SqlText all = Of(Db.Hidden(tenant), Array.ConvertAll(names, OwnerOf));
        (SqlText runs, bool isFull) = await FindPageAsync(transaction, all);
        transaction.Add(Withdrawal($"{tenant}", runs).All);
        transaction.Add($"DELETE FROM {ByInstance} WHERE {runs}");
        return isFull;
    }

    /// <summary>Finishes the runs of deleted programs' events, and keeps them from being purged with those.</summary>
    public static void Detach(SqlTransaction transaction, long tenant, long[] instances)
    {
        SqlText runs = Of(Db.Hidden(tenant), instances);
        transaction.Add(Withdrawal($"{tenant}", runs).All);
        transaction.Add(
            $"""
            UPDATE {ByInstance} SET instance = CASE WHEN event IS NULL THEN instance END,
                {Closed(InstanceDeleted, Db.Now)}
            WHERE {runs} AND ((event IS NOT NULL AND ended_at IS NULL) OR {Db.Unindexed("status")} = 'failed')
            """
        );
        transaction.Add(DetachPage(tenant, instances));
    }

    /// <summary>Detaches a page of finished runs. The purge continues with the rest.</summary>
    /// <param name="name">Null for the runs of events. The others go to this name; finished ones free keys.</param>
    public static SqlText DetachPage(long tenant, long[] instances, string? name = null)
    {
        long? owner = name is null ? null : OwnerOf(name);
        SqlText runs = $"{Of(Db.Hidden(tenant), instances)} AND (+event IS NULL) = {name is not null}";
        SqlText retry = SqlText.If(name is not null, $", retry = CASE WHEN {IsOpen} THEN retry ELSE -number END");
        return Change(runs, $"instance = {owner}{retry}").Page;
    }

    /// <summary>Finishes the runs of a program that has been ended without running.</summary>
    public static RowChange Closing(SqlText runs, string reason, SqlText now) =>
        Change($"{runs} AND {IsOpen}", Closed(reason, now));

    /// <summary>Selects a tenant's finished runs of calls and timers, the oldest first.</summary>
    public static SqlText OldestOfCalls(long tenant) =>
        $"""
            FROM iridium_run {Db.Index("iridium_run_event")}
            WHERE tenant = {tenant} AND event IS NULL AND ended_at IS NOT NULL AND status <> 'failed'
            ORDER BY event, number
            """;

    /// <summary>Returns when something expires; null if it has not ended, or is kept for ever.</summary>
    public static DateTimeOffset? After(DateTimeOffset? end, TimeSpan retention) =>
        DateTimeOffset.MaxValue - end > retention ? end + retention : null;

    /// <summary>Returns whether a program has a waiting run, which an event or a call may end.</summary>
    public Task<bool> HasWaitingAsync(ProgramId program) =>
        database.FindAsync<bool>(program.Tenant, HasWaiting(program.Tenant, program.Name));

    /// <summary>Returns whether an event is for an instance that has a waiting run.</summary>
    public async Task<bool> HasWaitingAsync(string tenant, StoredEvent published)
    {
        KnownSubscribers? known = await SubscriberCache.ReadAsync(database, tenant).ConfigureAwait(false);
        var targets =
            from subscriber in (known?.All ?? []).ToAsyncEnumerable()
            from route in subscriber.Route(published, salt: 0)
            where !route.IsPlain
            select new ProgramId(tenant, route.Target);
        return await targets.Distinct().AnyAsync((target, _) => new(HasWaitingAsync(target))).ConfigureAwait(false);
    }

    /// <summary>Returns the key of a program's latest open failure that is no send; null if there is none.</summary>
    public Task<long?> FindLatestFailedAsync(ProgramRecord program) =>
        database.FindAsync<long?>(
            program.Id.Tenant,
            $"""
            SELECT key {RunRepairs.FailedOf($"{program.Instance}")} AND target IS NULL
            ORDER BY ended_at DESC, number DESC LIMIT 1
            """
        );

    /// <summary>Returns those of the keys whose latest runs have ended.</summary>
    public Task<IReadOnlyList<long>> ListEndedAsync(ProgramRecord program, long[] keys) =>
        database.QueryAsync<long>(
            program.Id.Tenant,
            $"""
            SELECT key FROM iridium_run WHERE tenant = {TenantTable.IdOf(program.Id.Tenant)}
                AND program = {program.Id.Name} AND key IN {keys} AND retry = 0 AND ended_at IS NOT NULL
            """
        );

    /// <summary>Returns whether a run has been redelivered or dismissed. No replay shows that.</summary>
    public Task<bool> IsClosedAsync(ProgramRecord program, ProgramRun run) =>
        database.FindAsync<bool>(program.Id.Tenant, $"SELECT TRUE WHERE {RunRepairs.IsClosed(program, run)}");

    public Task<bool> IsRepairedAsync(ProgramRecord program, long? key) =>
        database.FindAsync<bool>(program.Id.Tenant, $"SELECT TRUE WHERE NOT {RunRepairs.NeedsRepair(program, key)}");

    public async Task<IReadOnlyList<ListedRun>> ListAsync(string tenant, RunSelection query)
    {
        string? status = query.Status is { } wanted ? StoredName.Of(wanted) : null;
        IReadOnlyList<ListedRun> runs = await ListAsync(tenant, query, status).ConfigureAwait(false);
        if (query.Status != RunStatus.Failed)
            return runs;
        // One query for both would sort all failed runs for each page.
        IReadOnlyList<ListedRun> raised = await ListAsync(tenant, query, Raised).ConfigureAwait(false);
        return [.. runs.Concat(raised).OrderByDescending(run => run.Number).Take(query.Limit)];
    }

    private Task<IReadOnlyList<ListedRun>> ListAsync(string tenant, RunSelection query, string? status)
    {
        bool isChosen = query is not { Events: null, Subject: null };
        bool isInOrder = query is { Program: null, EventNumbers: null } && !isChosen;
        // Most runs succeed, so the indexes of statuses leave those out.
        bool isByStatus = isInOrder && query.Status is not (null or RunStatus.Succeeded);
        SqlText index =
            isChosen ? Db.ByKey
            : query.EventNumbers is not null ? Db.Index("iridium_run_event")
            : SqlText.If(isByStatus, IndexOfStatuses(query.Deployment));
        SqlText number = SqlText.If(isInOrder, $"r.number", $"+r.number");
        SqlText ofEvents = $"""
            SELECT number FROM iridium_run {Db.Index("iridium_run_event")} WHERE tenant = {TenantTable.IdOf(tenant)}
                AND event IN (SELECT e.number {EventQueries.Logged(tenant, query.Events ?? new())})
            """;
        SqlText ofSubject = $"""
            SELECT number FROM iridium_run {Db.Index("iridium_run_subject")} WHERE tenant = {TenantTable.IdOf(tenant)}
                AND subject = {query.Subject} AND +event IS NULL
            """;
        SqlText chosen =
            query.Subject is null ? ofEvents
            : query.Events is null ? ofSubject
            : $"{ofEvents} UNION ALL {ofSubject}";
        SqlText ofEvent =
            $"FROM iridium_event e WHERE r.handler IS NULL AND e.tenant = r.tenant AND e.number = r.event";
        // The runs of a deleted program's calls are hidden until they are purged.
        return database.QueryAsync(
            tenant,
            $"""
            SELECT {Columns}, (SELECT e.id {ofEvent}) AS event_id, (SELECT e.type {ofEvent}) AS event_type,
                {QueuedReason.OfRun}
            FROM iridium_run r {index}
            WHERE r.tenant = {TenantTable.IdOf(tenant)} AND {number} <= {query.From ?? long.MaxValue}
                AND (r.event IS NOT NULL OR +r.instance < 0
                    OR (SELECT {CatalogTable.IsVisible} FROM iridium_program p WHERE p.instance = r.instance))
                {SqlText.If(query.Program is not null, $"AND r.program = {query.Program}")}
                {SqlText.If(query.Deployment is not null, $"AND r.deployment = {query.Deployment}")}
                {SqlText.If(status is not null, $"AND r.status = {status}")}
                {SqlText.If(isChosen, $"AND r.number IN ({chosen})")}
                {SqlText.If(query.EventNumbers is not null, $"AND r.event IN {query.EventNumbers ?? []}")}
                {SqlText.If(isByStatus, $"AND r.status <> 'succeeded'")}
                {SqlText.If(query.HasFailed, $"AND r.status IN ('failed', 'raised', 'retried', 'dismissed')")}
            ORDER BY {number} DESC LIMIT {query.Limit}
            """,
            ToListed
        );

        static ListedRun ToListed(SqlRow row)
        {
            ProgramRun run = Read(row);
            if (row.TextOrNull("event_id") is { } id)
                (run.Cause.EventId, run.Cause.EventType) = (id, row.Text("event_type"));
            return new ListedRun(row.Long("number"), row.Text("deployment"), row.Text("program"), run)
            {
                Event = row.LongOrNull("event"),
                WaitsFor = QueuedReason.Read(row),
                WaitsUntil = run.EndedAt is null ? run.DueAt : null,
            };
        }
    }

    /// <summary>Counts each deployment's queued, waiting and failed runs, among the latest of each status.</summary>
    /// <remarks>A failed call whose caller has seen the error needs no repair, and is not counted.</remarks>
    public Task<IReadOnlyList<OpenRuns>> CountOpenAsync(string tenant)
    {
        return database.QueryAsync(
            tenant,
            $"""
            SELECT deployment, status, COUNT(*) AS runs FROM (
                {Latest(RunStatus.Queued)} UNION ALL {Latest(RunStatus.Waiting)} UNION ALL {Latest(RunStatus.Failed)}
            ) o GROUP BY deployment, status
            """,
            row => new OpenRuns(row.Text("deployment"), row.Named<RunStatus>("status"), row.Long("runs"))
        );

        SqlText Latest(RunStatus status) =>
            $"""
                SELECT * FROM (SELECT deployment, status FROM iridium_run r {Db.Index("iridium_run_status")}
                    WHERE tenant = {TenantTable.IdOf(tenant)} AND status = {status} AND status <> 'succeeded'
                        ORDER BY number DESC LIMIT {MaxCounted:literal}) latest
                """;
    }

    public Task<long> CountUnfinishedAsync(string tenant, string deployment) =>
        database.FindAsync<long>(
            tenant,
            $"""
            SELECT COUNT(*) FROM iridium_run r {IndexOfStatuses(deployment)}
            WHERE tenant = {TenantTable.IdOf(tenant)} AND status IN ('queued', 'running', 'waiting')
                AND status <> 'succeeded' AND deployment = {deployment}
            """
        );

    /// <summary>Chooses the index of a query by status. The query must exclude succeeded runs.</summary>
    /// <param name="deployment">The deployment that the query selects; null for all of the tenant.</param>
    public static SqlText IndexOfStatuses(string? deployment) =>
        deployment is null ? Db.Index("iridium_run_status") : Db.Index("iridium_run_deployment_status");

    /// <summary>Returns the negative instance that stands for a name.</summary>
    public static long OwnerOf(string name) => DeletionLog.SubjectOf(name) | long.MinValue;

    public static SqlText Of(SqlText tenant, long[] instances) =>
        $"tenant = {tenant} AND instance IN {instances} AND instance IS NOT NULL";

    /// <summary>Narrows a condition to a page of its runs, and returns whether that is full.</summary>
    private static async ValueTask<(SqlText, bool)> FindPageAsync(SqlTransaction read, SqlText all)
    {
        SqlText page = Db.Paged($"number", StoreTable.BytesOf("iridium_run"), $"FROM {ByInstance} WHERE {all}");
        List<long?> found = await read.QueryAsync<long?>($"SELECT CASE WHEN fits THEN number END AS run FROM {page}");
        return ($"{all} AND +number IN {found.OfType<long>().ToArray()}", found.Contains(null));
    }

    private static RowChange Change(SqlText runs, SqlText assignments) =>
        new("iridium_run", Db.Index("iridium_run_instance"), runs, assignments);

    /// <summary>Takes the redelivered calls among some runs out of the inbox.</summary>
    public static RowChange Withdrawal(SqlText tenant, SqlText runs) =>
        new(
            "iridium_inbox",
            SqlText.Empty,
            $"""
            tenant = {tenant}
                AND key IN (SELECT call_key FROM {ByInstance} WHERE {runs} AND {Db.Unindexed("status")} = 'queued')
            """
        );

    /// <summary>Returns the assignments that cancel an unfinished run, and dismiss a failed one.</summary>
    /// <remarks>A dismissal is final, so disabling cancels a failed handler. A redelivery may want it.</remarks>
    public static SqlText Closed(string reason, SqlText now)
    {
        bool isDisabled = reason == DeploymentStates.WasDisabled;
        SqlText isCancelled = $"ended_at IS NULL OR ({isDisabled} AND status = 'failed' AND handler IS NOT NULL)";
        return $"""
            ended_at = COALESCE(ended_at, {now}),
                status = CASE WHEN {isCancelled} THEN 'cancelled' WHEN status = 'failed' THEN 'dismissed'
                    ELSE status END,
                outcome = CASE WHEN {isCancelled} THEN {reason:encoded} ELSE outcome END
            """;
    }

    public static SqlText IsOfCall(ProgramRecord program, long key) =>
        $"tenant = {TenantTable.IdOf(program.Id.Tenant)} AND program = {program.Id.Name} AND key = {key}";

    /// <summary>Records that an event has left the inbox, although its handler has not started with that.</summary>
    /// <param name="isNew">False if the program has had it before. The row is then from an import.</param>
    private static SqlText Accept(ProgramRecord program, long key, bool isNew)
    {
        SqlText change = SqlText.If(
            isNew,
            $"status = 'waiting', instance = {program.Instance}",
            $"status = 'skipped', ended_at = started_at, outcome = {HandledBefore:encoded}"
        );
        return $"UPDATE iridium_run SET {change} WHERE {IsOfCall(program, key)} AND retry = 0 AND status = 'queued'";
    }

    /// <summary>Makes room for the run that continues a call, and gives that run the call's event.</summary>
    private static void Retry(SqlTransaction transaction, ProgramRecord program, long key)
    {
        SqlText isOfCall = IsOfCall(program, key);
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = 'retried', retry = (SELECT MAX(retry) + 1 FROM iridium_run WHERE {isOfCall})
            WHERE {isOfCall} AND retry = 0 AND ended_at IS NOT NULL
            """
        );
        transaction.Add(
            $"""
            INSERT INTO iridium_run
                (tenant, deployment, program, key, status, instance, event, handler, subject, started_at, output_start,
                cause)
            SELECT tenant, deployment, program, key, 'waiting', {program.Instance}, event,
                handler, subject, ended_at, COALESCE(output_end, 0), cause
            FROM iridium_run WHERE {isOfCall} AND retry > 0 AND event IS NOT NULL ORDER BY retry DESC LIMIT 1
            ON CONFLICT (tenant, program, key, retry)
            DO UPDATE SET event = excluded.event, handler = excluded.handler, expires_at = NULL
            """
        );
    }

    private static SqlText HasWaiting(string tenant, string program) =>
        $"""
            SELECT EXISTS (SELECT 1 FROM iridium_program p {Db.ByName}
                CROSS JOIN iridium_run r {Db.Index("iridium_run_instance")}
                WHERE p.tenant = {TenantTable.IdOf(tenant)} AND p.name = {program}
                    AND r.tenant = p.tenant AND r.instance = p.instance AND {Db.Unindexed("r.status")} = 'waiting')
            """;

    private static void Prune(SqlTransaction transaction, long instance)
    {
        SqlText calls = $"FROM {ByInstance} WHERE {Owned.By(instance)} AND +event IS NULL";
        SqlText oldest = $"""
            {calls} AND ended_at IS NOT NULL AND status <> 'failed'
                AND +number <= (SELECT number {calls} ORDER BY +number DESC LIMIT 1 OFFSET {MaxPerProgram:literal})
            """;
        SqlText page = Db.Page("iridium_run", "iridium_run", oldest, MaxPerProgram);
        transaction.Add($"DELETE FROM iridium_run WHERE {page}");
    }

    private static SqlText EndSend(ProgramRecord program, ProgramRun run, TimeSpan retention) =>
        $"""
            UPDATE iridium_run SET status = {run.Status}, ended_at = {run.EndedAt}, outcome = NULL,
                expires_at = CASE WHEN event IS NULL THEN {After(run.EndedAt, retention)} END
            WHERE {IsOfCall(program, run.Key)} AND retry = 0
            """;

    /// <remarks>A task no longer has its arguments, so only the report of a run's start sets its cause.</remarks>
    private static SqlText Put(ProgramRecord program, ProgramRun run, TimeSpan retention)
    {
        string status = run.IsObserved ? Raised : StoredName.Of(run.Status);
        SqlText isStart = $"""
            (r.status = 'queued' OR {run.Cause.EventType.Length > 0} AND r.outcome IS NULL
                OR {run is { DueAt: null } or { EndedAt: null }} AND r.due_at IS NOT NULL)
            """;
        SqlText ofHandler = $"(SELECT event FROM iridium_run WHERE {IsOfCall(program, run.HandlerRun)} AND retry = 0)";
        SqlText shared = SqlText.If(run.HandlerRun != 0, ofHandler, $"CAST(NULL AS BIGINT)");
        return $"""
            INSERT INTO iridium_run AS r (tenant, deployment, program, key, instance, started_at, output_start, cause,
                status, ended_at, expires_at, output_end, outcome, traceback, event, subject, due_at, target, call,
                holds_events)
            VALUES ({TenantTable.IdOf(program.Id.Tenant)}, {program.Origin.Deployment}, {program.Id.Name}, {run.Key},
                {program.Instance}, {run.StartedAt}, {run.OutputStart}, {run.Cause.ToByteArray()}, {status},
                {run.EndedAt}, CASE WHEN {shared} IS NULL THEN {After(run.EndedAt, retention)} END, {run.OutputEnd},
                {run.Outcome:encoded}, {run.Traceback:encoded}, {shared}, {run.Subject}, {run.DueAt}, {run.Target},
                {run.Call}, {run.HoldsEvents})
            ON CONFLICT (tenant, program, key, retry) DO UPDATE SET status = excluded.status,
                holds_events = excluded.holds_events,
                ended_at = excluded.ended_at, output_end = excluded.output_end, outcome = excluded.outcome,
                traceback = excluded.traceback, due_at = excluded.due_at, target = excluded.target,
                expires_at = CASE WHEN r.event IS NULL THEN {After(run.EndedAt, retention)} END,
                call = CASE WHEN excluded.status <> 'succeeded' THEN COALESCE(excluded.call, r.call) END,
                instance = CASE WHEN r.event IS NULL OR excluded.status <> 'succeeded' THEN excluded.instance END,
                started_at = CASE WHEN {isStart} THEN excluded.started_at ELSE r.started_at END,
                output_start = CASE WHEN {isStart} THEN excluded.output_start ELSE r.output_start END,
                cause = CASE WHEN {isStart} THEN excluded.cause ELSE r.cause END
            """;
    }

    public static ProgramRun Read(SqlRow row) =>
        new(
            row.Long("key"),
            RunCause.Parser.ParseFrom(row.Bytes("cause")),
            row.Time("started_at"),
            row.Long("output_start")
        )
        {
            Status = row.Text("status") == Raised ? RunStatus.Failed : row.Named<RunStatus>("status"),
            IsObserved = row.Text("status") == Raised,
            HoldsEvents = row.Bool("holds_events"),
            EndedAt = row.TimeOrNull("ended_at"),
            OutputEnd = row.LongOrNull("output_end"),
            Outcome = row.DecodedOrNull("outcome") ?? "",
            Traceback = row.DecodedOrNull("traceback") ?? "",
            DueAt = row.TimeOrNull("due_at"),
            Target = row.TextOrNull("target"),
        };
}
