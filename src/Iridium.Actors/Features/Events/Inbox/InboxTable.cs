using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Schedules;
using Iridium.Runtime.Events;

namespace Iridium.Actors.Features.Events;

/// <summary>
/// The one queue of what programs have yet to receive. This class reads rows for their delivery, and records what has
/// become of them. <see cref="EventRouter"/>, <see cref="Notices"/> and <see cref="RateLimitTable"/> add them.
/// </summary>
/// <remarks>
/// <para>
/// <b>An event starts its handler exactly once</b>, because the commit that starts it deletes its row, and fails if
/// the row is gone.
/// </para>
/// <para>
/// <b>The first event of an instance always has a due time.</b> The others can lose theirs, so that finding work does
/// not read a backlog. Whoever takes it from them holds the lock of an earlier row, and whoever deletes a row then
/// gives the next one a time.
/// </para>
/// <para>
/// Frequent statements start at a position or a time. While a snapshot is open, PostgreSQL keeps all deleted rows, and
/// a statement that started at the beginning would read them each time.
/// </para>
/// </remarks>
internal sealed class InboxTable(SqlDatabase database)
{
    /// <summary>The largest payload that is read without a permit.</summary>
    public const int MaxSmallBytes = 16 << 10;

    /// <summary>How many events of an instance one read returns.</summary>
    public const int PageRows = 4;

    /// <summary>The events that one statement wakes or takes the due time from.</summary>
    private const int MaxChangedRows = 2000;

    /// <summary>The scheduler leaves an event to the node that has written it for this long.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>The assignments that make a row due now.</summary>
    public static readonly SqlText MakeDue =
        $"state = 'due', due_at = {Db.Now}, attempts = 0, reason = NULL, revision = revision + 1";

    private readonly Batcher<Reading, Func<InboxPage>> _reads = new(database, database.Lanes, (shared, readings) =>
        database.ReadEachAsync(shared, "inbox", readings, Read)
    )
    {
        BytesOf = reading => reading.IsLarge ? TransactionSize.Page : PageRows * MaxSmallBytes,
    };

    // On SQLite, the commits of all tenants would queue behind a transaction for each refusal.
    private readonly Batcher<(SqlText Change, long Cost), SqlStatement> _writes = new(
        database,
        lanes: 1,
        (shared, all) =>
            database.WriteAsync(shared, "inbox", write =>
                ValueTask.FromResult(Array.ConvertAll(all, one => write.Add(one.Change)))
            )
    )
    {
        BytesOf = one => one.Cost,
    };

    /// <param name="IsForTimer">Whether to read <see cref="InboxPage.Unrouted"/> too.</param>
    /// <param name="Routing">The current one, if an earlier read has found it.</param>
    private sealed record Reading(InboxQueue Queue, long From, bool IsLarge, bool IsForTimer, long? Routing = null);

    /// <summary>Selects the events <c>n</c> of an instance from a position on, in their order.</summary>
    /// <remarks>It starts one earlier, because a failed serial event returns just before those that it holds.</remarks>
    public static SqlText EventsOf(SqlText tenant, string target, long from = 0) =>
        $"""
            FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE n.tenant = {tenant} AND n.target = {target} AND n.kind = 'event' AND n.position >= {from - 1}
            ORDER BY n.position, n.number
            """;

    /// <inheritdoc cref="Db.Page"/>
    public static SqlText PageOf(SqlText from, int rows = TransactionSize.PageRows) =>
        Db.Page("iridium_inbox", "iridium_inbox", from, rows);

    /// <summary>Locks the rows that a commit must delete, and returns a query for each.</summary>
    public static SqlStatement[] LockAccepted(SqlTransaction transaction, ProgramCommit commit)
    {
        if (!commit.AcceptedEvents.Any(accepted => accepted.IsNew))
            return [];
        // A deletion also locks the program before its events.
        transaction.Add<long>($"SELECT 1 FROM iridium_program WHERE instance = {commit.Program.Instance} {Db.Lock}");
        return
        [
            .. from accepted in commit.AcceptedEvents
            where accepted.IsNew
            select transaction.Add<long>($"SELECT 1 {RowOf(commit.Program.Id, accepted)} {Db.Exclusive}"),
        ];
    }

    /// <summary>Deletes the events that a commit accepts.</summary>
    public static void Accept(SqlTransaction transaction, ProgramCommit commit)
    {
        ProgramId program = commit.Program.Id;
        foreach (AcceptedEvent accepted in commit.AcceptedEvents)
        {
            SqlStatement deletion = transaction.AddIndependent($"DELETE {RowOf(program, accepted)}");
            if (accepted.IsNew)
                transaction.Require(deletion);
        }
        Advance(transaction, TenantTable.IdOf(program.Tenant), program.Name, commit.EventPosition);
    }

    /// <summary>Gives an instance's first event a due time, after the transaction has deleted earlier ones.</summary>
    /// <remarks>The lock passes over a row that another transaction is deleting.</remarks>
    public static void Advance(SqlTransaction transaction, SqlText tenant, string target, long from = 0)
    {
        if (EventNames.IsOwnName(target))
            return;
        transaction.Add(
            $"""
            UPDATE iridium_inbox SET state = 'due', due_at = {Db.NowPlus(Grace)}
            WHERE tenant = {tenant} AND key = (SELECT n.key {EventsOf(tenant, target, from)} LIMIT 1 {Db.Lock})
                AND due_at IS NULL
            """
        );
    }

    /// <summary>Makes an instance's first event due now.</summary>
    public static void Wake(SqlTransaction transaction, ProgramId program, long from = 0)
    {
        SqlText tenant = TenantTable.IdOf(program.Tenant);
        transaction.Add(
            $"""
            UPDATE iridium_inbox SET {MakeDue}
            WHERE tenant = {tenant} AND key = (SELECT n.key {EventsOf(tenant, program.Name, from)} LIMIT 1)
            """
        );
    }

    /// <summary>Ends the pauses of a tenant's rows, because a change may have removed their obstacles.</summary>
    /// <remarks>It includes the rows that have just become due, whose attempts may have missed the change.</remarks>
    public static void WakeAll(SqlTransaction transaction, string tenant)
    {
        SqlText paused = $"""
            FROM iridium_inbox {Db.Index("iridium_inbox_range")}
            WHERE tenant = {TenantTable.IdOf(tenant)} AND state IN ('blocked', 'postponed')
                AND due_at > (SELECT {Db.NowPlus(-5 * Grace)})
            ORDER BY state DESC {Db.SkipLocked}
            """;
        transaction.Add(
            $"UPDATE iridium_inbox SET due_at = {Db.Now}, attempts = 1, revision = revision + 1 WHERE {PageOf(paused)}"
        );
    }

    /// <summary>Makes a page of all tenants' blocked events due, because the store has gone back in time.</summary>
    /// <remarks>
    /// The commit that has woken an event can be among the lost ones, and nothing would repeat it. A crash cannot lose
    /// it: the notice of a dismissal is answered, and then deleted, only after that commit.
    /// </remarks>
    public static void WakeBlocked(SqlTransaction transaction)
    {
        // The others follow within InboxPolicy.UnlessWoken.
        SqlText blocked = $"FROM iridium_inbox WHERE state = 'blocked' {Db.SkipLocked}";
        transaction.Add($"UPDATE iridium_inbox SET due_at = {Db.Now} WHERE {PageOf(blocked, MaxChangedRows)}");
    }

    /// <summary>Reads the first rows of a queue.</summary>
    /// <param name="from">A position before which the instance is known to have no event.</param>
    /// <param name="isLarge">Whether to read only one row, with a payload of any size.</param>
    public Task<InboxPage> ReadAsync(InboxQueue queue, long from = 0, bool isLarge = false) =>
        ReadAsync(new Reading(queue, from, isLarge, IsForTimer: false));

    /// <summary>Returns the first event that is or may be for an instance, as of a time that has passed.</summary>
    public async Task<NextEvent> FindNextEventAsync(ProgramId program, long from, DateTimeOffset now)
    {
        var reading = new Reading(new InboxQueue(program), from, IsLarge: false, IsForTimer: true);
        InboxPage page = await ReadAsync(reading).ConfigureAwait(false);
        return page.Rows.Concat(page.Unrouted).MinBy(row => row.Position) is { } first && first.PublishedAt < now
            ? new NextEvent(first.PublishedAt, first.Function, first.Key, page.Subscriber?.MarkOf(first))
            : new NextEvent(now);
    }

    /// <summary>Postpones the first row of a queue.</summary>
    /// <remarks>
    /// Only an instance that is still in the store can wake a blocked event. An activation that has yet to learn of its
    /// deletion also turns events away, and those must not wait for it.
    /// </remarks>
    /// <returns>False if the row has changed since it was read, or is being changed.</returns>
    public Task<bool> PostponeAsync(InboxRow row, Postponement postponement)
    {
        SqlText due = Db.NowPlus(postponement.Delay);
        if (postponement.State == InboxState.Blocked)
        {
            due = $"""
                CASE WHEN EXISTS (
                    SELECT 1 FROM iridium_program p {Db.ByName}
                    WHERE p.tenant = iridium_inbox.tenant AND p.name = iridium_inbox.target
                        AND {CatalogTable.IsVisible})
                THEN {due} ELSE {Db.NowPlus(Grace)} END
                """;
        }
        return WriteAsync(
            row,
            $"""
            UPDATE iridium_inbox SET state = {postponement.State}, due_at = {due},
                attempts = attempts + 1, revision = revision + 1, reason = {postponement.Reason}
            WHERE {Db.Rows(Unchanged(row))}
            """
        );
    }

    /// <summary>Takes the due times from a page of the events that follow a postponed one.</summary>
    /// <param name="from">The position of the first that is known to be due.</param>
    public Task<bool> QueueBehindAsync(InboxRow first, long from)
    {
        SqlText followers = $"""
            FROM iridium_inbox {Db.Index("iridium_inbox_target")}
            WHERE tenant = {TenantTable.IdOf(first.Target.Tenant)} AND target = {first.Target.Name} AND kind = 'event'
                AND position >= {Math.Max(from, first.Position)} AND number <> {first.Number} AND state = 'due'
            LIMIT {MaxChangedRows:literal} {Db.SkipLocked}
            """;
        return WriteAsync(
            first,
            $"""
            UPDATE iridium_inbox SET state = 'queued', due_at = NULL
            WHERE EXISTS (SELECT 1 {Unchanged(first)}) AND {Db.Rows(followers)}
            """,
            MaxChangedRows
        );
    }

    /// <summary>Records that a notice has been delivered.</summary>
    /// <inheritdoc cref="PostponeAsync" path="/returns"/>
    public Task<bool> CompleteAsync(InboxRow notice)
    {
        SqlText change = SqlText.If(
            notice.Kind == InboxKind.Permit,
            $"UPDATE iridium_inbox SET state = 'delivered', due_at = NULL",
            $"DELETE FROM iridium_inbox"
        );
        return WriteAsync(notice, $"{change} WHERE {Db.Rows(Unchanged(notice))}");
    }

    /// <summary>Returns the ranges that have due rows, and in the same statement what else is due.</summary>
    /// <param name="horizon">Until when a timer or an occurrence counts as due, on the programs' clock.</param>
    /// <param name="window">For how long a row may have been due; null for any time.</param>
    /// <param name="ahead">How far in the future a row may be due.</param>
    /// <param name="withHealth">Whether to include the rows for the application's handler.</param>
    /// <param name="housekeeping">The <see cref="Sweeper.Queries"/>; null to leave them out.</param>
    public async Task<(InboxRange[] Ranges, DueWork Work)> PollAsync(
        DateTimeOffset horizon,
        TimeSpan? window = null,
        TimeSpan ahead = default,
        bool withHealth = false,
        IEnumerable<SqlText>? housekeeping = null
    )
    {
        SqlText query = $"""
            SELECT t.name, due.deployment, due.state, 0 AS work FROM (
                SELECT DISTINCT tenant, deployment, state FROM iridium_inbox n {Db.Index("iridium_inbox_due")}
                WHERE {IsDue(window, ahead, withHealth)}) due
            JOIN iridium_tenant t ON t.id = due.tenant WHERE t.name IS NOT NULL AND NOT t.is_importing
            {Or(DueWork.Programs, CatalogQueries.FirstDue(horizon))}
            {Or(DueWork.StalledPrograms, $"SELECT 1 {CatalogQueries.Stalled}")}
            {Or(DueWork.Occurrences, $"SELECT 1 WHERE {ScheduleTable.Earliest(horizon)} IS NOT NULL")}
            {Or(DueWork.Jobs, $"SELECT 1 FROM iridium_job {JobTable.WhereRunning}")}
            """;
        foreach (SqlText rows in housekeeping ?? [])
            query = $"{query} {Or(DueWork.Housekeeping, rows)}";
        IReadOnlyList<(InboxRange? Range, DueWork Work)> found = await database
            .QueryByKeysAsync(NodeTask.Polling, query, row => (ToRange(row), (DueWork)row.Int("work")))
            .ConfigureAwait(false);
        InboxRange[] ranges = [.. found.Select(one => one.Range).OfType<InboxRange>()];
        return (ranges, found.Aggregate(DueWork.None, (all, one) => all | one.Work));

        // EXISTS would drop a query's order, and with it the reason to search its index.
        static SqlText Or(DueWork work, SqlText rows) =>
            $"UNION ALL SELECT NULL, NULL, NULL, {(long)work:literal} FROM (SELECT 1 FROM ({rows}) r LIMIT 1) one";

        static InboxRange? ToRange(SqlRow row) =>
            row.TextOrNull("name") is { } tenant
                ? new InboxRange(tenant, row.TextOrNull("deployment"), row.Named<InboxState>("state"))
                : null;
    }

    /// <summary>Makes all rows of a tenant due that a pause may have postponed.</summary>
    /// <param name="deployment">The one whose events are meant; null for all.</param>
    public async Task ReleaseAsync(string tenant, string? deployment)
    {
        SqlText postponed = $"""
            FROM iridium_inbox {Db.Index("iridium_inbox_range")}
            WHERE tenant = {TenantTable.IdOf(tenant)} AND state = 'postponed' AND due_at IS NOT NULL
                AND COALESCE(deployment = {deployment}, TRUE) {Db.SkipLocked}
            """;
        SqlText wake = $"UPDATE iridium_inbox SET {MakeDue} WHERE {PageOf(postponed)}";
        while (await database.WriteAsync(tenant, "resume", write => write.ChangePageAsync(wake)).ConfigureAwait(false))
            continue;
    }

    /// <summary>Reads the rows of a range that have been due longest.</summary>
    /// <inheritdoc cref="PollAsync" path="/param"/>
    public Task<IReadOnlyList<DueRow>> ScanAsync(
        InboxRange range,
        TimeSpan? window,
        TimeSpan ahead,
        DueRow? after,
        int limit,
        bool withHealth = false
    ) =>
        database.QueryAsync(
            range.Tenant,
            $"""
            SELECT target, key, position, due_at, number FROM iridium_inbox n {Db.Index("iridium_inbox_range")}
            WHERE tenant = {TenantTable.IdOf(range.Tenant)} AND state = {range.State}
                AND {SqlText.If(range.Deployment is null, $"deployment IS NULL", $"deployment = {range.Deployment}")}
                AND {IsDue(after is null ? window : null, ahead, withHealth)}
                {SqlText.If(after is not null, $"AND (due_at, number) > ({after?.DueAt}, {after?.Number})")}
            ORDER BY deployment, due_at, number LIMIT {limit}
            """,
            row => ReadDue(row, range.Tenant)
        );

    private static SqlText IsDue(TimeSpan? window, TimeSpan ahead, bool withHealth) =>
        $"""
            due_at <= (SELECT {Db.NowPlus(ahead)})
            {SqlText.If(!withHealth, $"AND kind <> 'health'")}
            {SqlText.If(window is not null, $"AND due_at >= (SELECT {Db.NowPlus(-window ?? default)})")}
            """;

    private static DueRow ReadDue(SqlRow row, string tenant)
    {
        long? position = row.LongOrNull("position");
        string key = row.Text("key");
        string notice = key.StartsWith(InboxQueue.Calls, StringComparison.Ordinal) ? InboxQueue.Calls : key;
        var queue = new InboxQueue(new ProgramId(tenant, row.Text("target")), position is null ? notice : null);
        return new DueRow(queue, position ?? 0, row.Time("due_at"), row.Long("number"));
    }

    /// <remarks>
    /// An event can be on its way while the failed one before it is redelivered, and must not pass that one when its
    /// instance is no longer held.
    /// </remarks>
    private static SqlText RowOf(ProgramId program, AcceptedEvent accepted)
    {
        SqlText isFirst = $"""
            AND (SELECT 1 FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
                WHERE n.tenant = iridium_inbox.tenant AND n.target = iridium_inbox.target AND n.kind = 'event'
                    AND n.position = iridium_inbox.position - 1 AND n.is_redelivered LIMIT 1) IS NULL
            """;
        return $"""
            FROM iridium_inbox WHERE tenant = {TenantTable.IdOf(program.Tenant)} AND key = {accepted.Key}
                AND {Db.Unindexed("target")} = {program.Name}
                {SqlText.If(accepted.IsNew && !EventNames.IsOwnName(program.Name), isFirst)}
            """;
    }

    /// <remarks>It does not wait for a lock, because the changes of all tenants share a transaction.</remarks>
    private static SqlText Unchanged(InboxRow row) =>
        $"""
            FROM iridium_inbox WHERE tenant = {TenantTable.IdOf(row.Target.Tenant)} AND key = {row.Key}
                AND number = {row.Number} AND revision = {row.Revision} {Db.SkipLocked}
            """;

    /// <remarks>
    /// The store does not know which routing is current. A read takes that of the instance's own rows for it, and is
    /// repeated if they do not have it, or if a timer has found a plain row.
    /// </remarks>
    private async Task<InboxPage> ReadAsync(Reading reading)
    {
        InboxPage page = (await _reads.RunAsync(reading.Queue.Target.Tenant, reading).ConfigureAwait(false))();
        if (page.Subscriber?.Routing is not { } current || EventNames.IsOwnName(reading.Queue.Target.Name))
            return page;
        bool isRight = reading.Routing is null
            ? page.Unrouted.Count == 0 && page.Rows.All(row => row.Routing == current)
            : reading.Routing == current;
        return isRight ? page : await ReadAsync(reading with { Routing = current }).ConfigureAwait(false);
    }

    private static Func<InboxPage> Read(SqlTransaction transaction, Reading reading)
    {
        (ProgramId target, string? notice) = reading.Queue;
        SqlText tenant = TenantTable.IdOf(target.Tenant);
        // If a limit is a parameter, SQLite compiles the statement at each run (benchmark `events`).
        int limit = reading.IsLarge ? 1 : PageRows;
        SqlText first = notice switch
        {
            null => (SqlText)$"{EventsOf(tenant, target.Name, reading.From)} LIMIT {limit:literal}",
            InboxQueue.Calls => (SqlText)
                $"""
                    FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
                    WHERE n.tenant = {tenant} AND n.target = {target.Name} AND n.kind = 'call'
                    ORDER BY n.position, n.number LIMIT {limit:literal}
                    """,
            // A watch that its target's closure is about to drop would otherwise reach a successor.
            _ => (SqlText)
                $"""
                    FROM iridium_inbox n WHERE n.tenant = {tenant} AND n.key = {notice} AND (n.kind <> 'watch'
                        OR ({Closure.Stored($"tenant = n.tenant AND name = n.target")}) IS NULL)
                    """,
        };
        int maxBytes = reading.IsLarge ? int.MaxValue : MaxSmallBytes;
        SqlText followsOther = $"""
            (SELECT 1 FROM iridium_inbox o {Db.Index("iridium_inbox_subject")}
                WHERE o.tenant = n.tenant AND o.subject_target = n.target AND o.position >= {reading.From}
                    AND o.position < n.position AND o.event <> n.event
                    AND o.routing <> COALESCE({reading.Routing}, n.routing) ORDER BY o.position LIMIT 1) IS NOT NULL
            """;
        // This comes first, so that an event which moves to the instance meanwhile is found by the next statement.
        SqlQuery<InboxRow>? unrouted = reading.IsForTimer
            ? transaction.Add(
                $"""
                SELECT {Columns(maxBytes: 0)} FROM iridium_inbox n {Db.Index("iridium_inbox_subject")}
                WHERE n.tenant = {tenant} AND n.subject_target = {target.Name} AND n.position >= {reading.From}
                    AND COALESCE(n.routing <> {reading.Routing}, TRUE) ORDER BY n.position LIMIT 1
                """,
                row => Read(row, target)
            )
            : null;
        SqlQuery<InboxRow> rows = transaction.Add(
            $"SELECT {Columns(maxBytes)}, {followsOther} AS follows_other {first}",
            row => Read(row, target) with { FollowsOtherRouting = row.Bool("follows_other") }
        );
        SqlQuery<Subscriber>? subscriber = notice is null
            ? EventRouter.ReadSubscribers(transaction, tenant, target.Deployment)
            : null;
        return () =>
            new InboxPage(
                rows.Rows.FindAll(row => row.State is not (InboxState.Waiting or InboxState.Delivered)),
                subscriber?.Rows.SingleOrDefault()
            )
            {
                Unrouted = unrouted?.Rows ?? [],
            };
    }

    /// <summary>Returns the columns of a row <c>n</c> for an <see cref="InboxRow"/>.</summary>
    public static SqlText Columns(int maxBytes)
    {
        SqlText ofEvent = $"FROM iridium_event e WHERE e.tenant = n.tenant AND e.number = n.event";
        // A timer sees only the first row, and must wait for all of them. Few rows keep their time, so this reads few.
        SqlText earliest = $"""
            SELECT MIN(k.published_at) FROM iridium_inbox k {Db.Index("iridium_inbox_kept")}
            WHERE k.tenant = n.tenant AND k.target = COALESCE(n.subject_target, n.target) AND k.keeps_time
                AND k.position >= n.position AND k.published_at < n.published_at
            """;
        return $"""
            n.key, n.kind, n.number, n.revision, n.state, n.attempts, n.function, n.call_number, n.position,
                n.event, n.is_serial, n.is_redelivered, n.awaits, n.routing, n.pinned_version,
                COALESCE(({earliest}), n.published_at) AS published_at,
                (n.attempts > 0 AND n.due_at IS NOT NULL AND n.due_at > {Db.Now}) AS is_early,
                CASE WHEN n.kind = 'event' THEN (SELECT e.data {ofEvent} AND length(e.data) <= {maxBytes})
                    WHEN length(n.arguments) <= {maxBytes} THEN n.arguments END AS payload
            """;
    }

    public static InboxRow Read(SqlRow row, ProgramId target)
    {
        InboxKind kind = row.Named<InboxKind>("kind");
        return new InboxRow(target, row.Text("key"), kind, row.Long("number"), row.Long("revision"))
        {
            State = row.Named<InboxState>("state"),
            Attempts = row.Int("attempts"),
            IsEarly = row.Bool("is_early"),
            Function = row.TextOrNull("function") ?? "",
            Payload = kind is InboxKind.Event or InboxKind.Watch or InboxKind.Health or InboxKind.Call
                ? row.BytesOrNull("payload")
                : [],
            Sender = kind == InboxKind.Call ? row.Text("awaits") : null,
            Call = row.LongOrNull("call_number") ?? 0,
            Position = row.LongOrNull("position") ?? 0,
            Event = row.LongOrNull("event") ?? 0,
            PublishedAt = row.TimeOrNull("published_at") ?? default,
            IsSerial = row.Bool("is_serial"),
            IsRedelivered = row.Bool("is_redelivered"),
            Routing = row.LongOrNull("routing") ?? 0,
            PinnedVersion = (int?)row.LongOrNull("pinned_version"),
        };
    }

    /// <remarks>A notice has its payload in its row. One that was read without it is large.</remarks>
    private async Task<bool> WriteAsync(InboxRow row, SqlText change, int maxRows = 1)
    {
        long bytes = row.Kind == InboxKind.Event ? 0 : row.Payload?.Length ?? TransactionSize.Page;
        long cost = FairQueue.CostOf(maxRows, bytes);
        return (await _writes.RunAsync(row.Target.Tenant, (change, cost)).ConfigureAwait(false)).Changes > 0;
    }
}
