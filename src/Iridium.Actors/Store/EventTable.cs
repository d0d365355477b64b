using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Iridium.Actors.Store.Sql;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Store;

/// <summary>The handlers of a version that keys get now.</summary>
/// <param name="CanaryPercent">The size of the deployment's canary; 0 if it has none.</param>
internal sealed record Subscriber(string Deployment, Handler[] Handlers, bool IsLatest, int CanaryPercent);

/// <summary>An event that waits for an instance.</summary>
/// <param name="Event">Null if it is so large that it must be read in a turn of its own.</param>
/// <param name="DueAt">Changes whenever the row is woken or postponed, and so fences a postponement.</param>
/// <param name="Refusals">How often it has been turned away since it was last woken.</param>
/// <param name="IsPostponed">Whether its next attempt lies in the future.</param>
internal sealed record DeliveryRow(
    long Number,
    EventRoute Route,
    byte[]? Event,
    long DueAt,
    int Refusals = 0,
    bool IsPostponed = false
);

/// <param name="Refusals">Those of the first row of its line; -1 if that is this row.</param>
internal sealed record AddedRow(DeliveryRow Row, long Bytes, long Refusals);

/// <summary>What holds an event, unless its instance wakes it. The numbers are stored.</summary>
internal enum EventObstacle
{
    None = 0,

    /// <summary>The tenant's <c>MaxPrograms</c>.</summary>
    Room = 1,

    Other = 2,
}

/// <param name="Key">A hash of the event's source and id.</param>
internal sealed record RecentEvent(string Key, DateTimeOffset ExpiresAt);

/// <summary>The rows of one deployment that are held, or those that are not.</summary>
internal sealed record DueLane(long Id, string Tenant)
{
    public bool IsHeld => (Id & 1) == 1;
}

/// <summary>The ids of recent events, and a row for each event that a handler has yet to accept.</summary>
/// <remarks>
/// <para>
/// <b>An event is accepted exactly once</b>, because the commit that accepts it also deletes its row. A copy of its
/// call that is still on its way is recognized by its idempotency key, or is older than the instance's deletion.
/// </para>
/// <para>
/// The rows of an instance form a line, in the order of their numbers. <b>The first row of a line always has a due
/// time.</b> The others can lose theirs, so that finding work does not read a backlog. Whoever takes it from them holds
/// the lock of an earlier row, and whoever deletes a row then gives the next one a time.
/// </para>
/// </remarks>
internal sealed class EventTable(SqlDatabase database)
{
    /// <summary>The largest event that is read without a turn.</summary>
    public const int MaxSmallBytes = 16 << 10;

    /// <summary>The rows that one transaction discards, deletes or wakes.</summary>
    private const int Page = 1000;

    /// <summary>Trades how late a repeated event is still recognized against the storage that ids use.</summary>
    private static readonly TimeSpan IdRetention = TimeSpan.FromDays(7);

    /// <summary>The scheduler leaves a row to the node that has written it for a second.</summary>
    private static readonly SqlText Soon = $"({Db.Ticks(Db.Now)} + {TimeSpan.TicksPerSecond:literal})";

    /// <summary>A due time in the past that the row has not had, so that no earlier refusal can postpone it.</summary>
    private static readonly SqlText Woken = $"-ABS(COALESCE(due_at, 0)) - 1";

    private static readonly SqlText Size = $"300 + length(event)";

    private static readonly SqlText IsPublished = ImportTable.IsPublished("d");

    /// <summary>Finds the first of the rows <c>f</c> that precede a row in its line.</summary>
    private static readonly SqlText Earlier = $"""
        FROM iridium_delivery f {Db.Index("iridium_delivery_line")}
        WHERE f.tenant = iridium_delivery.tenant AND f.target = iridium_delivery.target
            AND f.number < iridium_delivery.number AND {ImportTable.IsPublished("f")} ORDER BY f.number LIMIT 1
        """;

    /// <summary>Returns a tenant's id, and its subscribers by deployment; null if there is no such tenant.</summary>
    public Task<(long Tenant, ILookup<string, Subscriber> Subscribers)?> ReadSubscribersAsync(string tenant) =>
        database.ReadAsync<(long, ILookup<string, Subscriber>)?>(async transaction =>
        {
            SqlQuery<Subscriber> versions = transaction.Add(
                $"""
                SELECT d.name, d.handlers, latest.version - d.version AS behind, latest.canary_percent
                FROM iridium_deployment d {Db.Index("iridium_deployment_handlers")}
                JOIN iridium_deployment latest ON latest.tenant = d.tenant AND latest.name = d.name AND latest.version =
                    (SELECT MAX(v.version) FROM iridium_deployment v WHERE v.tenant = d.tenant AND v.name = d.name)
                WHERE d.tenant = {TenantTable.IdOf(tenant)} AND d.handlers IS NOT NULL AND {IsPublished}
                    AND (d.version = latest.version
                        OR (latest.canary_percent > 0 AND d.version = latest.stable_version))
                """,
                row => new Subscriber(
                    row.Text("name"),
                    [.. Handler.Parse(row.Text("handlers"))],
                    row.Long("behind") == 0,
                    row.Int("canary_percent")
                )
            );
            long? id = await transaction
                .FindAsync<long?>($"SELECT {TenantTable.IdOf(tenant)} AS id")
                .ConfigureAwait(false);
            return id is null ? null : (id.Value, versions.Rows.ToLookup(version => version.Deployment));
        });

    /// <summary>Stores those of some events whose ids are new, in their order.</summary>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved.</exception>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    public async Task<List<AddedRow>> AddAsync(
        (long Id, string Name) tenant,
        IReadOnlyList<(StoredEvent Event, EventRoute[] Routes)> events,
        DateTimeOffset now,
        long? maxStoredBytes
    )
    {
        long bytes = events.Sum(one => 150 + one.Routes.Length * (500L + one.Event.CalculateSize()));
        await database.Storage.RequireRoomAsync(tenant.Name, bytes, maxStoredBytes, "The event").ConfigureAwait(false);
        List<AddedRow> rows = await InsertAsync(tenant, events, now).ConfigureAwait(false);
        database.Storage.Add(tenant.Name, bytes);
        return rows;
    }

    /// <summary>Deletes a page of a tenant's history from before a time.</summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> PruneAsync(long tenant, DateTimeOffset before) =>
        await database
            .DeleteAsync(Db.DeletePage("iridium_run", $"tenant = {tenant} AND ended_at < {before}", Page))
            .ConfigureAwait(false) == Page;

    private Task<List<AddedRow>> InsertAsync(
        (long Id, string Name) tenant,
        IReadOnlyList<(StoredEvent Event, EventRoute[] Routes)> events,
        DateTimeOffset now
    ) => database.WriteAsync("publish", async transaction =>
        {
            HashSet<string> deployments = await HoldDeploymentsAsync(transaction, tenant, events).ConfigureAwait(false);
            // Two nodes that get the same ids lock them in the same order.
            var claims = new SqlStatement[events.Count];
            IEnumerable<(int Index, string Key)> keys = events.Select(one => KeyOf(one.Event)).Index();
            foreach ((int index, string key) in keys.OrderBy(one => one.Key, StringComparer.Ordinal))
                claims[index] = InsertId(transaction, tenant.Id, new RecentEvent(key, now + IdRetention), import: null);
            long before = await transaction
                .FindAsync<long>($"SELECT COALESCE(MAX(number), 0) FROM iridium_delivery WHERE tenant = {tenant.Id}")
                .ConfigureAwait(false);

            Dictionary<EventRoute, byte[]> added = [];
            foreach ((StoredEvent stored, EventRoute[] routes) in events.Where((_, index) => claims[index].Changes > 0))
            {
                byte[] whole = stored.ToByteArray();
                foreach (EventRoute route in routes.Where(route => deployments.Contains(route.Deployment)))
                {
                    added.Add(route, whole);
                    Insert(transaction, tenant.Id, stored, whole, route, import: null);
                }
            }
            // On SQLite, RETURNING and a trigger would each cost more than the insert (benchmark `events`).
            SqlText later = $"""
                SELECT number, target, function, is_serial, key, COALESCE(due_at, 0) AS due_at, {Size} AS bytes,
                    COALESCE((SELECT f.refusals {Earlier}), -1) AS ahead
                FROM iridium_delivery WHERE tenant = {tenant.Id} AND number > {before} ORDER BY number
                """;
            List<AddedRow> rows = await transaction.QueryAsync(later, ReadAdded).ConfigureAwait(false);
            rows.RemoveAll(one => !added.ContainsKey(one.Row.Route));
            return rows;

            AddedRow ReadAdded(SqlRow row)
            {
                EventRoute route = RouteOf(row);
                byte[]? small = added.GetValueOrDefault(route) is { Length: <= MaxSmallBytes } whole ? whole : null;
                var delivery = new DeliveryRow(row.Long("number"), route, small, row.Long("due_at"));
                return new AddedRow(delivery, row.Long("bytes"), row.Long("ahead"));
            }
        });

    /// <param name="import">The import that stages it. Without one, the caller bills the row.</param>
    public static void Insert(
        SqlTransaction transaction,
        long tenant,
        StoredEvent added,
        byte[] whole,
        EventRoute route,
        long? import
    )
    {
        long lane = (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(route.Deployment), tenant) & (long.MaxValue - 1);
        transaction.Add(
            $"""
            INSERT INTO iridium_delivery
                (tenant, deployment, target, function, is_serial, key, lane, due_at, suspension, id, header, event)
            VALUES ({tenant}, {route.Deployment}, {route.Target}, {route.Function}, {route.IsSerial}, {route.Key},
                {lane}, {Soon}, {import}, {added.Id}, {added.ToHeader().ToByteArray()}, {whole})
            """
        );
    }

    /// <summary>Adds an id, unless it is known. An expired one counts until the sweep has removed it.</summary>
    /// <inheritdoc cref="Insert" path="/param"/>
    public static SqlStatement InsertId(SqlTransaction transaction, long tenant, RecentEvent id, long? import) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_event (tenant, key, expires_at, suspension)
            VALUES ({tenant}, {id.Key}, {id.ExpiresAt}, {import}) ON CONFLICT DO NOTHING
            """
        );

    /// <summary>Deletes the events that a commit accepts.</summary>
    public static void Accept(SqlTransaction transaction, ProgramId program, IReadOnlyList<AcceptedEvent> events)
    {
        SqlText tenant = TenantTable.IdOf(program.Tenant);
        foreach ((long number, string key) in events)
            transaction.Add(
                $"""
                DELETE FROM iridium_delivery {Db.ByKey}
                WHERE number = {number} AND 'event-' || key = {key} AND tenant = {tenant} AND target = {program.Name}
                """
            );
        SqlText next = First(tenant, program.Name);
        transaction.Add($"UPDATE iridium_delivery SET due_at = {Soon} WHERE number = {next} AND due_at IS NULL");
    }

    /// <summary>Makes an instance's first event due now.</summary>
    public static void Wake(SqlTransaction transaction, ProgramId program) =>
        transaction.Add(
            $"""
            UPDATE iridium_delivery SET due_at = {Woken}, refusals = 0, obstacle = 0, lane = lane & -2
            WHERE number = {First(TenantTable.IdOf(program.Tenant), program.Name)}
            """
        );

    /// <summary>Ends the pauses of a tenant's events, because a change may have removed their obstacles.</summary>
    /// <remarks>
    /// It includes the rows that have just become due, whose attempts may have missed the change. No page can miss
    /// many, because a pass postpones only a few rows, and the others stay due.
    /// </remarks>
    public static void WakeAll(SqlTransaction transaction, string tenant) =>
        transaction.Add(
            $"""
            UPDATE iridium_delivery SET due_at = {Woken}, refusals = 1 WHERE number IN (
                SELECT number FROM iridium_delivery {Db.Index("iridium_delivery_obstacle")}
                WHERE tenant = {TenantTable.IdOf(tenant)} AND obstacle > 0 AND obstacle IN (1, 2)
                    AND due_at > (SELECT {Db.Ticks(Db.Now)} - {5 * TimeSpan.TicksPerSecond:literal})
                LIMIT {2 * Page} {Db.SkipLocked})
            """
        );

    /// <summary>
    /// Has a program told that its failures were closed, if that can release its events or end it. No activation takes
    /// part in a dismissal, so a watch carries the news.
    /// </summary>
    /// <param name="occasion">Differs for each dismissal, because the previous watch may be about to go.</param>
    public static void AnnounceClosedFailures(SqlTransaction transaction, ProgramRecord program, long occasion)
    {
        SqlText usesEvents = $"""
            EXISTS (SELECT 1 FROM iridium_deployment d
                WHERE d.tenant = iridium_tenant.id AND d.name = {program.Origin.Deployment} AND d.handlers IS NOT NULL)
            """;
        WatchTable.Put(transaction, WatchRecord.OfClosedFailures(program, occasion), isDue: true, $"AND {usesEvents}");
    }

    /// <summary>Reads the first events of an instance.</summary>
    /// <param name="maxBytes">The size up to which an event itself is read.</param>
    public Task<IReadOnlyList<DeliveryRow>> ReadLineAsync(ProgramId target, int limit, int maxBytes) =>
        database.QueryAsync(
            $"""
            SELECT {Columns(maxBytes)} FROM iridium_delivery d {Db.Index("iridium_delivery_line")}
            WHERE d.tenant = {TenantTable.IdOf(target.Tenant)} AND d.target = {target.Name} AND {IsPublished}
            ORDER BY d.target, d.number LIMIT {limit}
            """,
            Read
        );

    /// <summary>Postpones the first event of an instance.</summary>
    /// <returns>False if the row has been woken, postponed or deleted since it was read.</returns>
    public async Task<bool> HoldAsync(DeliveryRow first, EventObstacle obstacle, string reason, TimeSpan delay)
    {
        SqlText update = $"""
            UPDATE iridium_delivery SET due_at = {Db.Ticks(
                Db.Now
            )} + {delay.Ticks}, refusals = refusals + 1, lane = lane | 1,
                obstacle = {(int)obstacle}, reason = {reason:encoded}
            WHERE number = {first.Number} AND key = {first.Route.Key} AND COALESCE(due_at, 0) = {first.DueAt}
            """;
        return await database.ExecuteAsync("hold", update).ConfigureAwait(false) > 0;
    }

    /// <summary>Returns the instances whose events have waited longest for room among a tenant's programs.</summary>
    public Task<IReadOnlyList<string>> ListWaitingForRoomAsync(string tenant, int limit) =>
        database.QueryAsync<string>(
            $"""
            SELECT target FROM iridium_delivery {Db.Index("iridium_delivery_obstacle")}
            WHERE tenant = {TenantTable.IdOf(tenant)} AND obstacle > 0 AND obstacle = {(int)EventObstacle.Room:literal}
                AND due_at IS NOT NULL ORDER BY due_at LIMIT {limit}
            """
        );

    /// <summary>Returns the lanes that have due rows. It steps from one to the next in the index.</summary>
    /// <param name="ahead">How far in the future a row may be due.</param>
    public Task<IReadOnlyList<DueLane>> ListDueLanesAsync(TimeSpan ahead = default)
    {
        SqlText timed = $"FROM iridium_delivery d {Db.Index("iridium_delivery_due")} WHERE d.due_at IS NOT NULL";
        return database.QueryAsync(
            $"""
            WITH RECURSIVE lanes (id) AS (
                SELECT (SELECT MIN(d.lane) {timed})
                UNION ALL
                SELECT (SELECT MIN(d.lane) {timed} AND d.lane > lanes.id) FROM lanes WHERE lanes.id IS NOT NULL)
            SELECT lanes.id, t.name FROM lanes JOIN iridium_tenant t ON t.id = (
                SELECT d.tenant {timed} AND d.lane = lanes.id AND d.due_at <= {Db.Ticks(Db.Now)} + {ahead.Ticks}
                ORDER BY d.due_at LIMIT 1)
            WHERE t.deleted_by IS NULL
            """,
            row => new DueLane(row.Long("id"), row.Text("name"))
        );
    }

    /// <summary>Reads the rows of a lane that have been due longest.</summary>
    /// <remarks>Those that follow another lose their due times, or a long line would fill each page.</remarks>
    /// <returns>The instances of those that are first in their lines, and how many others have left the lane.</returns>
    /// <inheritdoc cref="ListDueLanesAsync" path="/param"/>
    public async Task<(string[] Targets, int Followers)> TakeDueAsync(DueLane lane, int limit, TimeSpan ahead)
    {
        IReadOnlyList<(long Number, string Target, bool Follows)> page = await database
            .QueryAsync(
                $"""
                SELECT number, target, COALESCE((SELECT 1 {Earlier}), 0) AS follows
                FROM iridium_delivery {Db.Index("iridium_delivery_due")}
                WHERE lane = {lane.Id} AND due_at <= (SELECT {Db.Ticks(
                    Db.Now
                )} + {ahead.Ticks}) ORDER BY due_at LIMIT {limit}
                """,
                row => (row.Long("number"), row.Text("target"), row.Bool("follows"))
            )
            .ConfigureAwait(false);
        string[] targets = [.. page.Where(row => !row.Follows).Select(row => row.Target)];
        long[] followers = [.. page.Where(row => row.Follows).Select(row => row.Number)];
        if (followers.Length == 0)
            return (targets, 0);
        SqlText update = $"""
            UPDATE iridium_delivery SET due_at = NULL
            WHERE number IN {followers} AND EXISTS (SELECT 1 {Earlier} {Db.SkipLocked})
            """;
        return (targets, await database.ExecuteAsync("hold", update).ConfigureAwait(false));
    }

    public Task<IReadOnlyList<WaitingEvent>> ListAsync(string tenant, EventQuery query, int limit) =>
        database.QueryAsync(
            $"""
            SELECT d.number, d.target, d.function, d.header, (SELECT f.reason FROM iridium_delivery f
                WHERE f.tenant = d.tenant AND f.target = d.target ORDER BY f.number LIMIT 1) AS reason
            {Matching(tenant, query)} ORDER BY d.number LIMIT {limit}
            """,
            row =>
            {
                StoredEvent header = StoredEvent.Parser.ParseFrom(row.Bytes("header"));
                return new WaitingEvent
                {
                    Number = row.Long("number"),
                    Id = header.Id,
                    Type = header.Type,
                    Source = header.Source,
                    Subject = header.Subject.Length > 0 ? header.Subject : null,
                    Time = header.At,
                    Program = row.Text("target"),
                    Handler = row.Text("function"),
                    Reason = row.DecodedOrNull("reason") ?? WaitingEvent.OnItsWay,
                };
            }
        );

    /// <summary>Deletes a page of the events that match.</summary>
    /// <returns>The number and the instance of each.</returns>
    public Task<List<(long Number, string Target)>> DiscardAsync(string tenant, EventQuery query) =>
        database.DeleteAsync(async transaction =>
        {
            SqlText page = $"SELECT d.number {Matching(tenant, query)} ORDER BY d.number LIMIT {Page}";
            SqlText delete = $"DELETE FROM iridium_delivery WHERE number IN ({page}) RETURNING number, target";
            List<(long Number, string Target)> rows = await transaction
                .QueryAsync(delete, row => (row.Long("number"), row.Text("target")))
                .ConfigureAwait(false);
            // The lock skips a row that a commit is deleting. That commit may take a discarded row for the next one.
            foreach (string target in rows.Select(row => row.Target).Distinct())
                transaction.Add(
                    $"""
                    UPDATE iridium_delivery SET due_at = 0 WHERE due_at IS NULL AND number = (
                        SELECT number FROM iridium_delivery WHERE tenant = {TenantTable.IdOf(tenant)}
                            AND target = {target} ORDER BY number LIMIT 1 {Db.Lock})
                    """
                );
            return rows;
        });

    /// <summary>Deletes the events of programs that the transaction has locked, or a page of them.</summary>
    /// <returns>False if there may be more. The caller must then leave the programs to another transaction.</returns>
    public static ValueTask<bool> TryDeleteAsync(SqlTransaction transaction, List<LockedProgram> programs)
    {
        long[] instances = [.. programs.Select(program => program.Instance)];
        SqlText names = $"SELECT p.tenant, p.name FROM iridium_program p WHERE p.instance IN {instances}";
        return TryDeleteAsync(transaction, (SqlText)$"(tenant, target) IN ({names})");
    }

    /// <summary>The same for all instances of a deployment.</summary>
    public static ValueTask<bool> TryDeleteAsync(SqlTransaction transaction, long tenant, string name)
    {
        // This waits for the publications in flight, and keeps out later ones.
        transaction.Add<long>(
            $"SELECT version FROM iridium_deployment WHERE tenant = {tenant} AND name = {name} {Db.Exclusive}"
        );
        SqlText isInRange = $"tenant = {tenant} AND target >= {name} AND target < {name + "0"}";
        return TryDeleteAsync(transaction, (SqlText)$"{isInRange} AND deployment = {name}");
    }

    /// <summary>Reads the next events for an export: a page of small ones, or one that is large.</summary>
    public async Task<IReadOnlyList<DeliveryRow>> ExportAsync(string tenant, EventQuery query)
    {
        IReadOnlyList<DeliveryRow> page = await ReadAsync(MaxSmallBytes, 200).ConfigureAwait(false);
        return page is [{ Event: null }, ..]
            ? await ReadAsync(int.MaxValue, 1).ConfigureAwait(false)
            : [.. page.TakeWhile(row => row.Event is not null)];

        Task<IReadOnlyList<DeliveryRow>> ReadAsync(int maxBytes, int limit) =>
            database.QueryAsync(
                $"SELECT {Columns(maxBytes)} {Matching(tenant, query)} ORDER BY d.number LIMIT {limit}",
                Read
            );
    }

    /// <summary>Reads the next page of a tenant's ids, in the order of their keys.</summary>
    public Task<IReadOnlyList<RecentEvent>> ExportIdsAsync(string tenant, string after, int limit) =>
        database.QueryAsync(
            $"""
            SELECT key, expires_at FROM iridium_event d
            WHERE tenant = {TenantTable.IdOf(tenant)} AND key > {after} AND {IsPublished} ORDER BY key LIMIT {limit}
            """,
            row => new RecentEvent(row.Text("key"), row.Time("expires_at"))
        );

    /// <summary>Keeps a deletion or a move waiting until it can see the new rows.</summary>
    /// <returns>The deployments of the routes that still exist.</returns>
    private static async ValueTask<HashSet<string>> HoldDeploymentsAsync(
        SqlTransaction transaction,
        (long Id, string Name) tenant,
        IEnumerable<(StoredEvent Event, EventRoute[] Routes)> events
    )
    {
        SqlText ofTenant = $"FROM iridium_tenant WHERE id = {tenant.Id} AND name = {tenant.Name}";
        SqlQuery<long> held = transaction.Add<long>($"SELECT id {ofTenant} {Db.Share}");
        SqlText versions = $"SELECT name FROM iridium_deployment WHERE tenant = {tenant.Id}";
        SqlQuery<string>[] found =
        [
            .. from name in events.SelectMany(one => one.Routes).Select(route => route.Deployment).Distinct()
            select transaction.Add<string>($"{versions} AND name = {name} ORDER BY version DESC LIMIT 1 {Db.Share}"),
        ];
        if (await transaction.FindAsync<bool>($"SELECT 1 {ofTenant} AND moved_by IS NOT NULL").ConfigureAwait(false))
            throw new ProgramSuspendedException(
                $"Tenant {tenant.Name} has been moved, so the event was not stored. Publish it where the tenant is "
                    + "now. If no other copy of the tenant runs, `iridium resume` lets this one continue."
            );
        return held.Count > 0
            ? [.. found.SelectMany(query => query.Rows)]
            : throw new StoreUnavailableException($"Tenant {tenant.Name} was deleted meanwhile. Try again.");
    }

    /// <remarks>
    /// The latest go first, so a line has no gap if its deletion is given up. The last statement finds nothing, because
    /// one that has waited for a lock does not see a row that has lost its due time meanwhile.
    /// </remarks>
    private static async ValueTask<bool> TryDeleteAsync(SqlTransaction transaction, SqlText condition)
    {
        for (int left = Page; left > 0; )
        {
            SqlText delete = $"""
                DELETE FROM iridium_delivery WHERE number IN (
                    SELECT number FROM iridium_delivery {Db.Index("iridium_delivery_line")}
                    WHERE {condition} ORDER BY tenant DESC, target DESC, number DESC LIMIT {left})
                """;
            int deleted = await transaction.ExecuteAsync(delete).ConfigureAwait(false);
            if (deleted == 0)
                return true;
            left -= deleted;
        }
        return false;
    }

    private static string KeyOf(StoredEvent added) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{added.Source}\n{added.Id}")), 0, 16);

    private static SqlText First(SqlText tenant, string target) =>
        $"(SELECT MIN(number) FROM iridium_delivery WHERE tenant = {tenant} AND target = {target})";

    private static SqlText Columns(int maxBytes) =>
        $"""
            d.number, d.target, d.function, d.is_serial, d.key, COALESCE(d.due_at, 0) AS due_at, d.refusals,
            CASE WHEN d.refusals > 0 AND d.due_at > {Db.Ticks(Db.Now)} THEN 1 ELSE 0 END AS is_postponed,
            CASE WHEN length(d.event) <= {maxBytes} THEN d.event END AS event
            """;

    private static EventRoute RouteOf(SqlRow row) =>
        new(row.Text("target"), row.Text("function"), row.Bool("is_serial"), row.Text("key"));

    private static DeliveryRow Read(SqlRow row) =>
        new(
            row.Long("number"),
            RouteOf(row),
            row.BytesOrNull("event"),
            row.Long("due_at"),
            row.Int("refusals"),
            row.Bool("is_postponed")
        );

    private static SqlText Matching(string tenant, EventQuery query) =>
        $"""
            FROM iridium_delivery d WHERE d.tenant = {TenantTable.IdOf(tenant)} AND d.number > {query.After}
                AND {IsPublished} {SqlText.If(query.Id is not null, $"AND d.id = {query.Id}")}
                {SqlText.If(query.Deployment is not null, $"AND d.deployment = {query.Deployment}")}
                {SqlText.If(query.Program is not null, $"AND d.target = {query.Program}")}
            """;
}
