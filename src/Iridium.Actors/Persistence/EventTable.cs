using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Iridium.Actors.Persistence.Sql;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Persistence;

/// <summary>The handlers of a version that keys get now.</summary>
/// <param name="CanaryPercent">The size of the deployment's canary; 0 if it has none.</param>
internal sealed record Subscriber(string Deployment, Handler[] Handlers, bool IsLatest, int CanaryPercent);

/// <summary>The first event that waits for an instance.</summary>
/// <param name="Event">Null if it is so large that it must be read in a turn of its own.</param>
/// <param name="DueAt">Changes whenever the row is woken or postponed, and so fences a postponement.</param>
internal sealed record DeliveryRow(long Number, EventRoute Route, byte[]? Event, long DueAt)
{
    /// <summary>How often it has been turned away since it was last woken.</summary>
    public int Refusals { get; init; }

    /// <summary>Whether its next attempt lies in the future.</summary>
    public bool IsPostponed { get; init; }

    public bool HasFollowers { get; init; }

    public bool IsTenantSuspended { get; init; }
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

    private const int DiscardPage = 500;

    private static readonly TimeSpan IdRetention = TimeSpan.FromDays(7);

    /// <summary>The scheduler leaves a row to the node that has written it for a second.</summary>
    private static readonly SqlText Soon = $"({Db.Now} + {TimeSpan.TicksPerSecond:literal})";

    private static readonly SqlText IsPublished = ImportTable.IsPublished("d");

    /// <summary>Returns a tenant's id, and the versions that subscribe; null if there is no such tenant.</summary>
    public Task<(long Tenant, List<Subscriber> Subscribers)?> ReadSubscribersAsync(string tenant) =>
        database.ReadAsync<(long, List<Subscriber>)?>(async transaction =>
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
            return id is null ? null : (id.Value, versions.Rows);
        });

    /// <summary>Stores those of some events whose ids are new, in their order.</summary>
    /// <returns>Each new row, with the first of its line if that is another.</returns>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    public Task<List<(DeliveryRow Row, DeliveryRow? First)>> AddAsync(
        (long Id, string Name) tenant,
        IReadOnlyList<(StoredEvent Event, EventRoute[] Routes)> events,
        DateTimeOffset now,
        long? maxStoredBytes
    ) => database.WriteAsync("publish", async transaction =>
        {
            // Two nodes that get the same ids lock them in the same order.
            var claims = new SqlStatement[events.Count];
            IEnumerable<(int Index, string Key)> keys = events.Select(one => KeyOf(one.Event)).Index();
            foreach ((int index, string key) in keys.OrderBy(one => one.Key, StringComparer.Ordinal))
                claims[index] = transaction.Add(
                    $"""
                    INSERT INTO iridium_event (tenant, key, expires_at)
                    SELECT id, {key}, {now + IdRetention} FROM iridium_tenant
                    WHERE id = {tenant.Id} AND name = {tenant.Name} {Db.Share}
                    ON CONFLICT (tenant, key) DO UPDATE SET expires_at = excluded.expires_at
                    WHERE iridium_event.expires_at <= {now}
                    """
                );
            await transaction.FlushAsync().ConfigureAwait(false);

            List<(SqlQuery<DeliveryRow> First, SqlQuery<DeliveryRow> Row)> rows = [];
            foreach ((StoredEvent added, EventRoute[] routes) in events.Where((_, index) => claims[index].Changes > 0))
            {
                byte[] whole = added.ToByteArray();
                foreach (EventRoute route in routes)
                {
                    SqlQuery<DeliveryRow> first = FindFirst(transaction, $"{tenant.Id}", route.Target, maxBytes: 0);
                    rows.Add((first, Insert(transaction, tenant.Id, added, whole, route)));
                }
            }
            if (claims.Any(claim => claim.Changes > 0))
                await TenantTable
                    .RequireRoomAsync(transaction, tenant.Name, maxStoredBytes, "The event")
                    .ConfigureAwait(false);
            await transaction.FlushAsync().ConfigureAwait(false);
            return rows.Where(one => one.Row.Count > 0)
                .Select(one => (one.Row.Rows[0], one.First.Rows.FirstOrDefault()))
                .ToList();
        });

    /// <summary>Adds a row, unless its deployment is gone. A deletion waits for it, and then removes it.</summary>
    /// <param name="import">The import that stages it; null for a new event.</param>
    public static SqlQuery<DeliveryRow> Insert(
        SqlTransaction transaction,
        long tenant,
        StoredEvent added,
        byte[] whole,
        EventRoute route,
        long? import = null
    )
    {
        string deployment = route.Target.Split('/')[0];
        long hash = (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(deployment), seed: tenant);
        byte[]? small = whole.Length <= MaxSmallBytes ? whole : null;
        (string, SqlValue)[] columns =
        [
            ("tenant", tenant),
            ("deployment", deployment),
            ("target", route.Target),
            ("function", route.Function),
            ("is_serial", route.IsSerial),
            ("key", route.Key),
            ("lane", hash & (long.MaxValue - 1)),
            ("suspension", import),
            ("id", added.Id),
            ("header", added.ToHeader().ToByteArray()),
            ("event", whole),
        ];
        return transaction.Add(
            $"""
            INSERT INTO iridium_delivery ({columns:names}, due_at)
            SELECT {columns:values}, {Soon} FROM iridium_deployment WHERE tenant = {tenant} AND name = {deployment}
            ORDER BY version DESC LIMIT 1 {Db.Share}
            RETURNING number, due_at
            """,
            row => new DeliveryRow(row.Long("number"), route, small, row.Long("due_at"))
        );
    }

    /// <summary>Adds an imported id, which stays staged like the import's other rows.</summary>
    public static void InsertId(SqlTransaction transaction, long tenant, RecentEvent id, long import) =>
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

    /// <summary>Makes an instance's first event due now. Each call leaves a due time that it has not had.</summary>
    /// <param name="tenant">An expression for the id of the tenant.</param>
    public static void Wake(SqlTransaction transaction, SqlText tenant, string target) =>
        transaction.Add(
            $"""
            UPDATE iridium_delivery SET due_at = CASE WHEN due_at <= 0 THEN due_at - 1 ELSE 0 END,
                refusals = 0, lane = lane & -2
            WHERE number = {First(tenant, target)}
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

    /// <param name="maxBytes">The size up to which the event itself is read.</param>
    public Task<DeliveryRow?> FindFirstAsync(ProgramId target, int maxBytes) =>
        database.ReadAsync(async transaction =>
        {
            var first = FindFirst(transaction, TenantTable.IdOf(target.Tenant), target.Name, maxBytes);
            await transaction.FlushAsync().ConfigureAwait(false);
            return first.Rows.FirstOrDefault();
        });

    /// <summary>Takes the due times from the rows behind one, and postpones that if there is a reason.</summary>
    /// <returns>False if the row has been woken, postponed or deleted since it was read.</returns>
    public Task<bool> HoldAsync(ProgramId target, DeliveryRow first, string? reason, TimeSpan delay) =>
        database.WriteAsync("hold", async transaction =>
        {
            SqlText postpone = $"{Db.Now} + {delay.Ticks}, refusals = refusals + 1, lane = lane | 1";
            SqlText update = $"""
                UPDATE iridium_delivery
                SET due_at = {SqlText.If(reason is null, $"{first.DueAt}", $"{postpone}, reason = {reason:encoded}")}
                WHERE number = {first.Number} AND key = {first.Route.Key} AND COALESCE(due_at, 0) = {first.DueAt}
                """;
            if (await transaction.ExecuteAsync(update).ConfigureAwait(false) == 0)
                return false;
            transaction.Add(
                $"""
                UPDATE iridium_delivery {Db.Index("iridium_delivery_timed")} SET due_at = NULL
                WHERE tenant = {TenantTable.IdOf(target.Tenant)} AND target = {target.Name}
                    AND due_at IS NOT NULL AND number > {first.Number}
                """
            );
            return true;
        });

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
                SELECT d.tenant {timed} AND d.lane = lanes.id AND d.due_at <= {Db.Now} + {ahead.Ticks}
                ORDER BY d.due_at LIMIT 1)
            WHERE t.name NOT LIKE '#%'
            """,
            row => new DueLane(row.Long("id"), row.Text("name"))
        );
    }

    /// <summary>Returns the instances of the rows of a lane that have been due longest.</summary>
    /// <inheritdoc cref="ListDueLanesAsync" path="/param"/>
    public Task<IReadOnlyList<string>> ListDueAsync(DueLane lane, int limit, TimeSpan ahead) =>
        database.QueryAsync<string>(
            $"""
            SELECT target FROM iridium_delivery {Db.Index("iridium_delivery_due")}
            WHERE lane = {lane.Id} AND due_at <= (SELECT {Db.Now} + {ahead.Ticks}) ORDER BY due_at LIMIT {limit}
            """
        );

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
            SqlText page = $"SELECT d.number {Matching(tenant, query)} ORDER BY d.number LIMIT {DiscardPage}";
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

    /// <summary>Deletes the events of an instance, or those of all instances of a deployment.</summary>
    public static void Delete(SqlTransaction transaction, long tenant, string name, bool isDeployment)
    {
        SqlText delete = $"DELETE FROM iridium_delivery WHERE tenant = {tenant}";
        transaction.Add($"{delete} AND target = {name}");
        if (isDeployment)
            transaction.Add($"{delete} AND target > {name + "/"} AND target < {name + "0"}");
    }

    /// <summary>Reads the next events for an export: a page of small ones, or one that is large.</summary>
    public async Task<IReadOnlyList<(long Number, EventRoute Route, byte[]? Event)>> ExportAsync(
        string tenant,
        EventQuery query
    )
    {
        IReadOnlyList<(long Number, EventRoute Route, byte[]? Event)> page = await ReadAsync(MaxSmallBytes, 200)
            .ConfigureAwait(false);
        return page is [{ Event: null }, ..]
            ? await ReadAsync(int.MaxValue, 1).ConfigureAwait(false)
            : [.. page.TakeWhile(row => row.Event is not null)];

        Task<IReadOnlyList<(long, EventRoute, byte[]?)>> ReadAsync(int maxBytes, int limit) =>
            database.QueryAsync(
                $"SELECT {Columns(maxBytes)} {Matching(tenant, query)} ORDER BY d.number LIMIT {limit}",
                row => (row.Long("number"), RouteOf(row), row.BytesOrNull("event"))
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

    private static string KeyOf(StoredEvent added) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{added.Source}\n{added.Id}")), 0, 16);

    private static SqlText First(SqlText tenant, string target) =>
        $"(SELECT MIN(number) FROM iridium_delivery WHERE tenant = {tenant} AND target = {target})";

    private static SqlText Columns(int maxBytes) =>
        $"""
            d.number, d.target, d.function, d.is_serial, d.key,
            CASE WHEN length(d.event) <= {maxBytes} THEN d.event END AS event
            """;

    private static EventRoute RouteOf(SqlRow row) =>
        new(row.Text("target"), row.Text("function"), row.Bool("is_serial"), row.Text("key"));

    private static SqlText Matching(string tenant, EventQuery query) =>
        $"""
            FROM iridium_delivery d WHERE d.tenant = {TenantTable.IdOf(tenant)} AND d.number > {query.After}
                AND {IsPublished} {SqlText.If(query.Id is not null, $"AND d.id = {query.Id}")}
                {SqlText.If(query.Deployment is not null, $"AND d.deployment = {query.Deployment}")}
                {SqlText.If(query.Program is not null, $"AND d.target = {query.Program}")}
            """;

    private static SqlQuery<DeliveryRow> FindFirst(
        SqlTransaction transaction,
        SqlText tenant,
        string target,
        int maxBytes
    ) =>
        transaction.Add(
            $"""
            SELECT {Columns(maxBytes)}, COALESCE(d.due_at, 0) AS due_at, d.refusals, t.is_suspended,
                CASE WHEN d.refusals > 0 AND d.due_at > {Db.Now} THEN 1 ELSE 0 END AS is_postponed,
                (SELECT MAX(f.number) FROM iridium_delivery f WHERE f.tenant = d.tenant AND f.target = d.target) AS last
            FROM iridium_delivery d JOIN iridium_tenant t ON t.id = d.tenant
            WHERE d.number = {First(tenant, target)} AND {IsPublished}
            """,
            row => new DeliveryRow(row.Long("number"), RouteOf(row), row.BytesOrNull("event"), row.Long("due_at"))
            {
                Refusals = row.Int("refusals"),
                IsPostponed = row.Bool("is_postponed"),
                HasFollowers = row.Long("last") > row.Long("number"),
                IsTenantSuspended = row.Bool("is_suspended"),
            }
        );
}
