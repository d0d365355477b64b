using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Features.Schedules;
using Iridium.Palladium.Code;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>What a redelivery examines. Its bounds keep it from following new events or its own failures.</summary>
/// <param name="LastRun">The highest number of a started run that starts anew; 0 for none.</param>
internal sealed record RedeliveryScope(
    string Tenant,
    string Deployment,
    DateTimeOffset? Since,
    string? Subject,
    long LastEvent,
    long LastRun
)
{
    /// <inheritdoc cref="RedeliveryOptions.Event"/>
    public string? Event { get; init; }

    /// <inheritdoc cref="RedeliveryOptions.Run"/>
    public long? Run { get; init; }

    /// <summary>How many failed timers and sends it has found at its start.</summary>
    public long Calls { get; init; }

    /// <summary>Whether a repair of a timer or a send of its <see cref="Event"/> was unfinished then.</summary>
    public bool IsBeingRepaired { get; init; }

    /// <summary>The types that it leaves out, because an earlier version has subscribed to them.</summary>
    public string[] FormerPatterns { get; init; } = [];

    /// <summary>Whether a rollout has started it. Nobody watches such a job, or would start it again.</summary>
    public bool IsOfRollout { get; init; }
}

/// <summary>A logged event, and what a redelivery does with it.</summary>
internal sealed record ExaminedEvent(long Number, StoredEvent Header, DateTimeOffset PublishedAt, long Bytes)
{
    public Choice[] Deliveries { get; init; } = [];

    /// <summary>Whether a handler of the deployment has started for it.</summary>
    public bool WasHandled { get; init; }

    /// <inheritdoc cref="InboxRow.Routing"/>
    public long Routing { get; init; }
}

/// <summary>The jobs that take logged events, and failed timers and sends, to the inbox.</summary>
/// <remarks>
/// A step decides and writes under the tenant's lock, so two jobs never deliver one event twice. It also locks the
/// programs of the runs that it replaces; see <see cref="RunRepairs"/>.
/// </remarks>
internal sealed class Redeliveries(SqlDatabase database)
{
    private sealed record BeforeRelease(string? Handlers, DateTimeOffset InstalledAt, long LastEvent, bool IsDisabled);

    private sealed record FailedCall(long Number, long Instance);

    /// <summary>Bounds a redelivery by the events and the runs that exist now.</summary>
    public async Task<RedeliveryScope> ScopeOfAsync(string tenant, string deployment, RedeliveryOptions options)
    {
        long lastEvent = await LastAsync("iridium_event").ConfigureAwait(false);
        long lastRun = options.Again ? await LastAsync("iridium_run").ConfigureAwait(false) : 0;
        var scope = new RedeliveryScope(tenant, deployment, options.Since, options.Subject, lastEvent, lastRun)
        {
            Event = options.Event,
            Run = options.Run,
        };
        SqlText calls = $"SELECT COUNT(*) {CallsOf(scope)}";
        SqlText repairs = $"""
            SELECT TRUE FROM iridium_run r {Db.Index("iridium_run_event")}
            WHERE r.tenant = {TenantTable.IdOf(tenant)} AND {Db.Unindexed("r.deployment")} = {deployment}
                AND r.event IN (SELECT e.number {EventQueries.Logged(tenant, new() { Id = options.Event })})
                AND r.handler IS NULL AND {Db.Unindexed("r.status")} = 'retried' AND EXISTS (
                    SELECT 1 FROM iridium_run s {Db.Index("iridium_run_event")}
                    WHERE s.tenant = r.tenant AND s.event = r.event AND s.number > r.number AND s.handler IS NULL
                        AND (s.ended_at IS NULL OR {Db.Unindexed("s.status")} = 'failed'))
            LIMIT 1
            """;
        return options.Again
            ? scope with
            {
                Calls = await database.FindAsync<long>(tenant, calls).ConfigureAwait(false),
                IsBeingRepaired =
                    options.Event is not null && await database.FindAsync<bool>(tenant, repairs).ConfigureAwait(false),
            }
            : scope;

        Task<long> LastAsync(string table) =>
            database.FindAsync<long>(
                tenant,
                $"SELECT MAX(number) FROM {SqlText.Raw(table)} WHERE tenant = {TenantTable.IdOf(tenant)}"
            );
    }

    /// <returns>Null if the job has ended.</returns>
    public Task<RedeliveryScope?> FindScopeAsync(JobRecord job) =>
        database.FindAsync(
            job.Description.Tenant,
            $"SELECT definition FROM iridium_job WHERE id = {job.Id} AND definition IS NOT NULL",
            row => JsonSerializer.Deserialize<RedeliveryScope>(row.Bytes("definition"))!
        );

    public Task<int> CountHandlersAsync(RedeliveryScope scope) =>
        database.FindAsync(
            scope.Tenant,
            $"""
            SELECT handlers FROM iridium_deployment
            WHERE tenant = {TenantTable.IdOf(scope.Tenant)} AND name = {scope.Deployment} ORDER BY version DESC LIMIT 1
            """,
            row => Handler.Parse(row.TextOrNull("handlers") ?? "").Count()
        );

    public Task<long> CountAsync(RedeliveryScope scope) =>
        database.FindAsync<long>(scope.Tenant, $"SELECT COUNT(*) {EventsOf(scope, after: 0)}");

    /// <exception cref="QuotaExceededException">The tenant has <paramref name="maxRunning"/> jobs.</exception>
    public Task StartAsync(JobRecord job, RedeliveryScope scope, int? maxRunning) =>
        database.WriteAsync(job.Description.Tenant, "job", async transaction =>
        {
            await TenantTable.LockAsync(transaction, scope.Tenant);
            await PauseTable.RequireNoTransferAsync(transaction, scope.Tenant);
            await JobTable.RequireRoomAsync(transaction, job, maxRunning);
            return Insert(transaction, job, scope);
        });

    /// <summary>
    /// Starts a job for the events that a version's new subscriptions have missed, if there can be any. The transaction
    /// must hold the tenant's lock and add that version, so that each event is either routed to it or examined.
    /// </summary>
    public async ValueTask CatchUpAsync(SqlTransaction transaction, long tenant, DeploymentRecord added)
    {
        if (added.CatchUpSince is not { } releasedAt)
            return;
        SqlText versions = $"FROM iridium_deployment WHERE tenant = {tenant} AND name = {added.Name}";
        SqlText query = $"""
            SELECT handlers, (SELECT MIN(deployed_at) {versions}) AS installed_at,
                COALESCE((SELECT MAX(number) FROM iridium_event WHERE tenant = {tenant}), 0) AS last_event,
                {DeploymentStates.Of($"{tenant}", $"{added.Name}")} IS NOT DISTINCT FROM 'disabled' AS is_disabled
            {versions} AND version = {added.Version - 1}
            """;
        (string? handlers, DateTimeOffset installedAt, long lastEvent, bool isDisabled) = (
            await transaction.FindAsync<BeforeRelease>(query)
        )!;
        string[] former = PatternsOf(handlers);
        if (isDisabled || !PatternsOf(added.Handlers).Except(former).Any())
            return;
        DateTimeOffset since = releasedAt > installedAt ? releasedAt : installedAt;
        var scope = new RedeliveryScope(added.Tenant, added.Name, since, Subject: null, lastEvent, LastRun: 0)
        {
            FormerPatterns = former,
            IsOfRollout = true,
        };
        long total = await transaction.FindAsync<long>($"SELECT COUNT(*) {EventsOf(scope, after: 0)}");
        if (total == 0)
            return;
        long id = database.Environment.NewAscendingId();
        var job = JobRecord.New(id, JobAction.Redeliver, added.Tenant, added.Name, rate: null, total, added.DeployedAt);
        Insert(transaction, job, scope);

        static string[] PatternsOf(string? handlers) =>
            [.. from one in Handler.Parse(handlers ?? "") where one.Times is null select one.Pattern];
    }

    /// <summary>Returns the events that follow one, and changes nothing.</summary>
    public Task<List<ExaminedEvent>> ExamineAsync(RedeliveryScope scope, long after, int limit) =>
        database.ReadAsync(scope.Tenant, transaction => ExamineAsync(transaction, scope, after, limit));

    /// <summary>Returns the number of the last event that a job has examined.</summary>
    public static long PositionOf(JobRecord job) => JobRecord.ParseId(job.After ?? "") ?? 0;

    /// <summary>Queues a job's next calls or else events, unless this step is taken or the job has ended.</summary>
    /// <returns>What it has examined.</returns>
    public Task<(int Calls, List<ExaminedEvent> Events)> StepAsync(
        JobRecord job,
        RedeliveryScope scope,
        int limit,
        DateTimeOffset now
    ) => database.WriteAsync<(int, List<ExaminedEvent>)>(scope.Tenant, "job", async transaction =>
        {
            SqlText first = Db.Page("iridium_run", "r", $"{CallsOf(scope)} ORDER BY +r.number", limit);
            SqlText next = $"SELECT r.number, r.instance FROM iridium_run r WHERE {first} ORDER BY r.number";
            List<FailedCall> calls = scope.Calls > 0 ? await transaction.QueryAsync<FailedCall>(next) : [];
            // A deletion also locks programs before their tenant.
            Dictionary<long, ProgramRecord> programs = await LockProgramsAsync(transaction, scope, job, limit, calls);
            long? owner = await TenantTable.LockAsync(transaction, scope.Tenant);
            await PauseTable.RequireNoTransferAsync(transaction, scope.Tenant);
            SqlText take = $"""
                UPDATE iridium_job SET step = step + 1 WHERE id = {job.Id} AND step = {job.Step} AND status = 'running'
                """;
            if (owner is not { } tenant || await transaction.ExecuteAsync(take) == 0)
                return (0, []);
            if (calls.Count > 0)
            {
                long[] numbers = [.. calls.Select(call => call.Number)];
                JobTable.Count(transaction, job, JobCounts.Of(await QueueAsync(transaction, tenant, numbers, now)));
                foreach (ProgramRecord program in programs.Values)
                    RunRepairs.Release(transaction, program);
                return (calls.Count, []);
            }
            List<ExaminedEvent> page = await ExamineAsync(transaction, scope, PositionOf(job), limit);
            // A run that has ended since the step began is left alone, because its program is not locked.
            page = page.ConvertAll(logged => logged with { Deliveries = Array.FindAll(logged.Deliveries, IsLocked) });
            Queue(transaction, tenant, page, programs, now);
            JobTable.Count(
                transaction,
                job,
                JobCounts.Of([.. page.Select(one => OutcomeOf(one.Deliveries is not []))])
            );
            if (page.Count < limit)
                JobTable.End(transaction, job, JobStatus.Completed, error: null, now);
            else
                transaction.Add(
                    $"UPDATE iridium_job SET after_name = {JobRecord.FormatId(page[^1].Number)} WHERE id = {job.Id}"
                );
            return (0, page);

            bool IsLocked(Choice delivery) =>
                delivery.Replaced is not { Instance: long instance and > 0 } run
                || run is { HasStarted: false, Status: not RunStatus.Failed }
                || programs.ContainsKey(instance);
        });

    /// <summary>Lets the run of a redelivered call fail, because its target will never take it.</summary>
    /// <returns>False if its row is gone.</returns>
    public static async ValueTask<bool> RefuseAsync(
        SqlTransaction transaction,
        InboxRow call,
        Failed refusal,
        DateTimeOffset now,
        StoreOptions options
    )
    {
        SqlText tenant = TenantTable.IdOf(call.Target.Tenant);
        long key = ProgramRun.KeyOf(call.Key);
        SqlText isRun = $"tenant = {tenant} AND program = {call.Sender} AND key = {key} AND retry = 0";
        List<long> owner = await transaction.QueryAsync<long>(
            $"SELECT instance FROM iridium_run WHERE {isRun} AND +instance IS NOT NULL"
        );
        // A commit also locks the program before its row in the inbox.
        List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, owner);
        if (
            await transaction.ExecuteAsync($"DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key = {call.Key}")
            == 0
        )
            return false;
        string outcome = RunLog.OutcomeOfSend(refusal);
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = 'failed', ended_at = {now}, outcome = {outcome:encoded},
                expires_at = CASE WHEN event IS NULL THEN {RunTable.After(now, options.HistoryRetention)} END
            WHERE {isRun}
            """
        );
        if (locked is not [{ Record: var program }])
            return true;
        ProgramFailure failure = RunLog.FailureOfSend(Call.Parser.ParseFrom(call.Payload).Function, outcome, now);
        var occurrence = FailureOccurrence.Of(failure, program.Origin.Version, now);
        FailureInbox.Append(transaction, program.Instance, occurrence with { Open = new OpenFailure(key, 0) });
        RunRepairs.MarkFailing(transaction, $"instance = {program.Instance}");
        return true;
    }

    private static SqlStatement Insert(SqlTransaction transaction, JobRecord job, RedeliveryScope scope)
    {
        JobTable.Insert(transaction, job);
        // A redelivered run can keep the time of its event, and has not waited since then.
        transaction.Add(
            PauseTable.RestartWaits(TenantTable.IdOf(scope.Tenant), scope.Deployment, job.Description.CreatedAt)
        );
        byte[] definition = JsonSerializer.SerializeToUtf8Bytes(scope);
        return transaction.Add($"UPDATE iridium_job SET definition = {definition} WHERE id = {job.Id}");
    }

    /// <summary>Locks the programs whose runs a job's next step can replace.</summary>
    private static async ValueTask<Dictionary<long, ProgramRecord>> LockProgramsAsync(
        SqlTransaction transaction,
        RedeliveryScope scope,
        JobRecord job,
        int limit,
        List<FailedCall> calls
    )
    {
        if (scope.LastRun == 0)
            return [];
        SqlText ofEvents = $"""
            SELECT DISTINCT r.instance
            FROM (SELECT e.tenant, e.number {EventsOf(scope, PositionOf(job))} {EventQueries.InOrder} LIMIT {limit}) e
            CROSS JOIN iridium_run r {Db.Index("iridium_run_event")}
            WHERE r.tenant = e.tenant AND r.event = e.number AND {Db.Unindexed("r.deployment")} = {scope.Deployment}
                AND +r.instance IS NOT NULL AND {Db.Unindexed("r.status")} IN ('failed', 'cancelled', 'dismissed')
            """;
        List<long> instances =
            calls.Count > 0 ? calls.ConvertAll(call => call.Instance) : await transaction.QueryAsync<long>(ofEvents);
        List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, instances);
        return locked.ToDictionary(program => program.Instance, program => program.Record);
    }

    /// <summary>Adds a page's deliveries to the inbox, and closes the runs that they replace.</summary>
    private static void Queue(
        SqlTransaction transaction,
        long tenant,
        List<ExaminedEvent> page,
        Dictionary<long, ProgramRecord> programs,
        DateTimeOffset now
    )
    {
        PastRun[] replaced = [.. page.SelectMany(one => one.Deliveries).Select(one => one.Replaced).OfType<PastRun>()];
        long[] numbers = [.. replaced.Where(run => run.Status != RunStatus.Succeeded).Select(run => run.Number)];
        transaction.Add(
            $"UPDATE iridium_run SET status = 'retried' WHERE tenant = {Db.Hidden(tenant)} AND number IN {numbers}"
        );
        foreach (
            PastRun failed in replaced.Where(run => run.Status == RunStatus.Failed).DistinctBy(run => run.Instance)
        )
        {
            if (!programs.TryGetValue(failed.Instance!.Value, out ProgramRecord? program))
                continue;
            RunRepairs.Release(transaction, program);
            // The event that has been first is about to be second, where no commit would end its long pause.
            if (program.Failures.Holder is not null && !EventNames.IsOwnName(failed.Program))
                InboxTable.Wake(transaction, program.Id);
        }
        foreach (ExaminedEvent logged in page)
        {
            Choice? holder = logged.Deliveries.FirstOrDefault(one => one.KeepsPlace);
            DateTimeOffset at = holder is null ? now : logged.PublishedAt;
            foreach (Choice delivery in logged.Deliveries)
            {
                // At the end of the queue, another handler of that event would hold the timers behind all later events.
                bool keepsTime = delivery.Route.Target == holder?.Route.Target;
                var routed = new RoutedEvent(tenant, $"{logged.Number}", logged.Header, at)
                {
                    Position = keepsTime ? holder!.Replaced!.NextPosition - 1 : null,
                    IsRedelivered = delivery.Replaced is not null,
                    KeepsTime = keepsTime,
                };
                EventRouter.Rename(transaction, routed, delivery);
                EventRouter.Add(transaction, routed, delivery.Route, logged.Routing);
            }
        }
    }

    /// <summary>Closes failed timers and sends, and adds a queued run and a row in the inbox for each.</summary>
    private async ValueTask<JobOutcomeStatus?[]> QueueAsync(
        SqlTransaction transaction,
        long tenant,
        long[] calls,
        DateTimeOffset now
    )
    {
        List<long> won = await transaction.QueryAsync<long>(
            $"""
            UPDATE iridium_run SET status = 'retried' WHERE tenant = {Db.Hidden(tenant)} AND number IN {calls}
                AND {Db.Unindexed("status")} = 'failed' RETURNING number
            """
        );
        foreach (long number in won.Order())
        {
            // Numbers repeat after an import, and the target must not take this call for an earlier one.
            string key = $"{InboxQueue.Calls}{database.Environment.NewAscendingId():x}-{number:x}";
            SqlText failed = $"FROM iridium_run WHERE tenant = {tenant} AND number = {number}";
            transaction.Add(
                $"""
                INSERT INTO iridium_run (tenant, deployment, program, key, status, instance, event, call_key, subject,
                    target, call, started_at, cause)
                SELECT tenant, deployment, program, {ProgramRun.KeyOf(key)}, 'queued', instance, event, {key}, subject,
                    target, call, {now}, cause {failed}
                """
            );
            transaction.Add(
                $"""
                INSERT INTO iridium_inbox (tenant, key, kind, target, state, due_at, awaits, arguments, run)
                SELECT tenant, {key}, 'call', COALESCE(target, program), 'due', {Db.Now}, program, call, number
                FROM iridium_run WHERE tenant = {tenant} AND program = (SELECT program {failed})
                    AND key = {ProgramRun.KeyOf(key)} AND retry = 0
                """
            );
        }
        return [.. calls.Select(number => OutcomeOf(won.Contains(number)))];
    }

    private static JobOutcomeStatus? OutcomeOf(bool isQueued) =>
        isQueued ? JobOutcomeStatus.Succeeded : JobOutcomeStatus.Skipped;

    /// <summary>Selects the failed runs <c>r</c> of timers and sends that a redelivery starts anew.</summary>
    private static SqlText CallsOf(RedeliveryScope scope)
    {
        SqlText events = $"SELECT e.number {EventQueries.Logged(scope.Tenant, new() { Id = scope.Event })}";
        return $"""
            FROM iridium_run r {Db.Index("iridium_run_group")}
            WHERE r.tenant = {TenantTable.IdOf(scope.Tenant)} AND r.deployment = {scope.Deployment}
                AND r.status = 'failed' AND r.call IS NOT NULL AND +r.number <= {scope.LastRun}
                {SqlText.If(scope.Since is not null, $"AND r.ended_at >= {scope.Since}")}
                {SqlText.If(scope.Subject is not null, $"AND r.subject = {scope.Subject}")}
                {SqlText.If(scope.Event is not null, $"AND r.event IN ({events})")}
                {SqlText.If(scope.Run is not null, $"AND r.number = {scope.Run}")}
            """;
    }

    private static SqlText EventsOf(RedeliveryScope scope, long after)
    {
        var query = new EventQuery
        {
            Since = scope.Since,
            Subject = scope.Subject,
            Id = scope.Event,
            After = after,
        };
        SqlText ofRun = $"""
            AND e.number = (SELECT event FROM iridium_run
                WHERE tenant = {TenantTable.IdOf(scope.Tenant)} AND number = {scope.Run})
            """;
        return $"""
            {EventQueries.Logged(scope.Tenant, query)} AND +e.number <= {scope.LastEvent} AND NOT {EventLog.IsAsk}
                {SqlText.If(scope.Run is not null, ofRun)}
            """;
    }

    private async ValueTask<List<ExaminedEvent>> ExamineAsync(
        SqlTransaction transaction,
        RedeliveryScope scope,
        long after,
        int limit
    )
    {
        SqlText tenant = TenantTable.IdOf(scope.Tenant);
        SqlQuery<Subscriber> found = EventRouter.ReadSubscribers(transaction, tenant, scope.Deployment);
        List<ExaminedEvent> page = await transaction.QueryAsync(
            $"""
            SELECT e.number, {EventLog.HeaderColumns}, e.published_at, CAST(length(e.data) AS BIGINT) AS bytes
            {EventsOf(scope, after)} {EventQueries.InOrder} LIMIT {limit}
            """,
            row => new ExaminedEvent(
                row.Long("number"),
                EventLog.ToHeader(row),
                row.Time("published_at"),
                row.Long("bytes")
            )
        );
        if (found.Rows is not [var subscriber])
            throw new ProgramSuspendedException($"The deployment '{scope.Deployment}' has been disabled or deleted.");
        long[] numbers = [.. page.Select(logged => logged.Number)];
        Func<long, PastRun[]> runsOf = await EventRouter.ReadRunsAsync(transaction, tenant, scope.Deployment, numbers);
        ScheduleState[] schedules = page.Exists(logged => logged.Header.IsOccurrence)
            ? await ScheduleTable.ReadStoredAsync(transaction, tenant, scope.Deployment)
            : [];
        long salt = database.Environment.NewAscendingId();
        return page.ConvertAll(logged =>
            logged with
            {
                Deliveries = Recipients.Redeliver(Route(logged.Header), runsOf(logged.Number), scope),
                WasHandled = runsOf(logged.Number).Any(run => run.HasStarted),
                Routing = subscriber.Routing,
            }
        );

        EventRoute[] Route(StoredEvent logged) =>
            scope.FormerPatterns.Any(pattern => EventNames.Matches(pattern, logged.Type))
                ? []
                : subscriber.Route(ScheduleState.Readdress(schedules, scope.Deployment, logged), salt);
    }
}
