using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Iridium.Actors.Store.Sql;
using Iridium.Runtime.Programs;

namespace Iridium.Actors.Store;

/// <summary>What recognizes a repeated event. It outlives the event, so it has only hashes.</summary>
/// <param name="ContentHash">Of the type and the subject.</param>
internal sealed record EventIdentity(long IdHash, long SourceHash, long ContentHash)
{
    public static EventIdentity Of(StoredEvent published) =>
        new(
            HashOf(published.Id),
            HashOf($"{published.Source}\n{published.Id}"),
            HashOf($"{published.Type}\n{published.Subject}")
        );

    public static long HashOf(string text) =>
        BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

/// <summary>What has become of an event that was published.</summary>
/// <param name="Deployments">Those that get it, or have got it before.</param>
/// <param name="Routes">The rows that it has added to the inbox.</param>
internal sealed record Publication(bool IsDuplicate, string[] Deployments, EventRoute[] Routes)
{
    /// <summary>Why it was not stored; otherwise null.</summary>
    public IridiumException? Rejection { get; init; }
}

/// <summary>Stores each event once, with its data, and removes it together with its runs.</summary>
internal sealed class EventLog(SqlDatabase database)
{
    /// <summary>
    /// Each webhook may keep this fraction of <see cref="StoreOptions.MaxEventIds"/>, apart from the other events, so
    /// that no sender can push out the ids of another.
    /// </summary>
    public const int WebhookDivisor = 10;

    /// <summary>The handlers of one event, and about those of one transaction, which delays others on SQLite.</summary>
    private const int MaxRoutes = 4096,
        MaxBatchRoutes = 64;

    /// <summary>About what an event, a run and a row of the inbox each take besides their data.</summary>
    public const int RowBytes = 300;

    private const int RemovalPage = 500;

    /// <summary>What <see cref="ToHeader"/> needs from an event <c>e</c>.</summary>
    public static readonly SqlText HeaderColumns = $"e.id, e.type, e.source, e.subject, e.happened_at";

    /// <summary>The assignments that leave only what recognizes a repetition.</summary>
    public static readonly SqlText KeepOnlyId =
        $"id = NULL, type = NULL, source = NULL, subject = NULL, happened_at = NULL, data = NULL";

    /// <summary>For how long after its publication a repeated event is recognized.</summary>
    public static readonly TimeSpan IdRetention = TimeSpan.FromDays(7);

    /// <summary>A condition on an event <c>e</c>: neither a run nor a move can still need it.</summary>
    private static readonly SqlText IsFinished = $"""
        NOT EXISTS (SELECT 1 FROM iridium_run u {Db.Index("iridium_run_event")}
            WHERE u.tenant = e.tenant AND u.event = e.number AND {SqlText.Raw(StoreTable.KeepsEvent)})
            AND {PauseTable.MoveOf($"e.tenant")} IS NULL
        """;

    private static readonly SqlText RunsWithPrograms =
        $"iridium_run r {Db.Index("iridium_run_event")} CROSS JOIN iridium_program p {Db.ByName}";

    /// <summary>The condition that <c>p</c> is the instance of the plain run <c>r</c> of an event <c>e</c>.</summary>
    private static readonly SqlText IsOwnInstance = $"""
        r.tenant = e.tenant AND r.event = e.number AND r.program LIKE '%/{SqlText.Raw(EventNames.OwnKeyPrefix)}%'
            AND p.tenant = r.tenant AND p.name = r.program
        """;

    private sealed record Known(long ContentHash, bool HasData, string? Deployment, bool IsPublished);

    private sealed record Logged(DateTimeOffset PublishedAt, long Number);

    private sealed record Aged(long Tenant, long Number);

    private sealed record Surplus(string Webhook, long Ids);

    /// <summary>For how long a handled event is kept, if its tenant's budget for history allows.</summary>
    public TimeSpan Retention { get; init; } = IdRetention;

    public static SqlQuery<StoredEvent> ReadHeader(SqlTransaction transaction, long tenant, long number) =>
        transaction.Add(
            $"SELECT {HeaderColumns} FROM iridium_event e WHERE tenant = {tenant} AND number = {number}",
            ToHeader
        );

    /// <summary>Returns an expression for the number of an event.</summary>
    public static SqlText NumberOf(long tenant, EventIdentity identity) =>
        $"(SELECT number FROM iridium_event e WHERE {Is($"{tenant}", identity)})";

    /// <summary>Stores and routes the first of some events, in their order.</summary>
    /// <returns>What has become of those that fit into one transaction, which is at least one.</returns>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved.</exception>
    /// <exception cref="ProgramNotFoundException">The tenant has been deleted recently.</exception>
    public Task<List<Publication>> AppendAsync(string tenant, IReadOnlyList<StoredEvent> events, DateTimeOffset now) =>
        database.WriteAsync("publish", async transaction =>
        {
            // A repetition must see its original in the store, so it is left to the next transaction.
            HashSet<(string, string)> ids = [];
            StoredEvent[] distinct = [.. events.TakeWhile(one => ids.Add((one.Source, one.Id)))];
            if (await TryAppendAsync(transaction, tenant, distinct, now) is { } appended)
                return appended;
            // A late event must not bring back a tenant that has been deleted.
            if (!await DeletionLog.IsTenantDeletedAsync(transaction, tenant))
                TenantTable.Create(transaction, tenant);
            return await TryAppendAsync(transaction, tenant, distinct, now)
                ?? throw new ProgramNotFoundException(
                    $"Tenant {tenant} has been deleted, so the event was not stored. If it has moved, publish it "
                        + "where it is now. To use its name again, deploy something or set its limits."
                );
        });

    /// <summary>Adds an event unless its id is known.</summary>
    /// <param name="whole">The serialized event.</param>
    /// <param name="import">The import that stages it; otherwise null.</param>
    public void Insert(
        SqlTransaction transaction,
        long tenant,
        EventIdentity identity,
        StoredEvent header,
        byte[] whole,
        DateTimeOffset publishedAt,
        long? import = null
    )
    {
        bool isOfWebhook = header.Source.StartsWith(EventNames.WebhookSourcePrefix, StringComparison.Ordinal);

        (string, SqlValue)[] columns =
        [
            ("tenant", tenant),
            ("id_hash", identity.IdHash),
            ("source_hash", identity.SourceHash),
            ("content_hash", identity.ContentHash),
            ("webhook", isOfWebhook ? header.Source[EventNames.WebhookSourcePrefix.Length..] : null),
            ("published_at", publishedAt),
            ("expires_at", RunTable.After(publishedAt, Retention)),
            ("imported_by", import),
            ("id", header.Id),
            ("type", header.Type),
            ("source", header.Source),
            ("subject", header.Subject is [_, ..] subject ? subject : null),
            ("happened_at", header.At),
            ("data", whole),
        ];
        transaction.Add(
            $"""
            INSERT INTO iridium_event ({columns:names}) VALUES ({columns:values})
            ON CONFLICT (tenant, id_hash, source_hash) DO NOTHING
            """
        );
    }

    /// <summary>Removes a tenant's handled events and finished runs from before a time, in pages.</summary>
    public async Task PruneAsync(long tenant, DateTimeOffset before)
    {
        SqlText calls = $"{RunTable.OldestOfCalls(tenant)} LIMIT {RemovalPage}";
        SqlText deletion = $"DELETE FROM iridium_run WHERE {Db.Rows(calls)} AND started_at < {before}";
        while (await database.DeleteAsync(deletion).ConfigureAwait(false) > 0)
            continue;
        IAsyncEnumerable<Logged> oldest = Paging.ReadAllAsync<Logged>(RemovalPage, ReadAfter, CancellationToken.None);
        await foreach (long[] page in oldest.Select(one => one.Number).Chunk(RemovalPage).ConfigureAwait(false))
            await database.DeleteAsync(transaction => RemoveAsync(transaction, tenant, page)).ConfigureAwait(false);

        Task<IReadOnlyList<Logged>> ReadAfter(Logged? last) =>
            database.QueryAsync<Logged>(
                $"""
                SELECT e.published_at, e.number FROM iridium_event e {Db.Index("iridium_event_log")}
                WHERE e.tenant = {tenant} AND e.data IS NOT NULL AND e.published_at < {before} AND {IsFinished}
                    {SqlText.If(
                    last is not null,
                    $"AND (published_at, number) > ({last?.PublishedAt}, {last?.Number})"
                )}
                ORDER BY e.published_at, e.number LIMIT {RemovalPage}
                """
            );
    }

    /// <summary>Removes a page of the events and the ids that have passed their age limits.</summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        SqlText aged = $"FROM iridium_event WHERE expires_at <= {now} ORDER BY expires_at LIMIT {RemovalPage}";
        IReadOnlyList<Aged> page = await database
            .QueryAsync<Aged>($"SELECT tenant, number {aged}")
            .ConfigureAwait(false);
        foreach (IGrouping<long, long> ofTenant in page.GroupBy(one => one.Tenant, one => one.Number))
            await database
                .DeleteAsync(transaction => ExpireAsync(transaction, ofTenant.Key, [.. ofTenant]))
                .ConfigureAwait(false);
        return page.Count == RemovalPage;

        async ValueTask<bool> ExpireAsync(SqlTransaction transaction, long tenant, long[] numbers)
        {
            await RemoveAsync(transaction, tenant, numbers);
            SqlText isInPage = $"tenant = {tenant} AND number IN {numbers}";
            transaction.Add(
                $"DELETE FROM iridium_event WHERE {isInPage} AND data IS NULL AND published_at <= {now - IdRetention}"
            );
            // What remains is a recent id, or an event that a run still needs.
            transaction.Add($"UPDATE iridium_event SET expires_at = {now.AddDays(1)} WHERE {isInPage}");
            return true;
        }
    }

    public static StoredEvent ToHeader(SqlRow row) =>
        new()
        {
            Id = row.Text("id"),
            Type = row.Text("type"),
            Source = row.Text("source"),
            Subject = row.TextOrNull("subject") ?? "",
            At = row.Time("happened_at"),
        };

    private static SqlText Is(SqlText tenant, EventIdentity identity) =>
        $"e.tenant = {tenant} AND e.id_hash = {identity.IdHash} AND e.source_hash = {identity.SourceHash}";

    /// <summary>Leaves only the ids of those of some events that are finished.</summary>
    private static async ValueTask<int> RemoveAsync(SqlTransaction transaction, long tenant, long[] numbers)
    {
        // An event's own instances have copies of it, and only its runs lead an erasure to them.
        List<long> own = await transaction.QueryAsync<long>(
            $"""
            SELECT p.instance FROM iridium_event e CROSS JOIN {RunsWithPrograms}
            WHERE e.tenant = {tenant} AND e.number IN {numbers} AND {IsFinished} AND {IsOwnInstance}
            """
        );
        List<LockedProgram> ended = await Deletions.LockAsync(transaction, own);
        // An instance that has ended can still have messages to deliver.
        ended.RemoveAll(one =>
            one.Record is not { Suspension: null, State: { EndedAt: not null, Owner: null, WakeAt: null } }
        );
        // The lock keeps an event from being routed again meanwhile.
        TenantTable.Lock(transaction, tenant);
        Deletions.Delete(transaction, ended);
        numbers = [.. numbers.Except(await SubjectEraser.FindNeededAsync(transaction, tenant, numbers))];
        List<long> finished = await transaction.QueryAsync<long>(
            $"""
            UPDATE iridium_event AS e
            SET {KeepOnlyId}
            WHERE tenant = {tenant} AND number IN {numbers} AND {IsFinished} AND {ImportTable.IsPublished("e")}
                AND NOT EXISTS (SELECT 1 FROM {RunsWithPrograms} WHERE {IsOwnInstance})
            RETURNING number
            """
        );
        RunTable.DeleteOfEvents(transaction, tenant, [.. finished]);
        return finished.Count;
    }

    private static Publication Reject(IridiumException rejection) =>
        new(IsDuplicate: false, [], []) { Rejection = rejection };

    private static SqlQuery<Known> Find(SqlTransaction transaction, SqlText tenant, EventIdentity identity) =>
        transaction.Add(
            $"""
            SELECT e.content_hash, e.data IS NOT NULL AS has_data, r.deployment,
                {ImportTable.IsPublished("e")} AS is_published
            FROM iridium_event e
            LEFT JOIN iridium_run r {Db.Index("iridium_run_event")} ON r.tenant = e.tenant AND r.event = e.number
            WHERE {Is(tenant, identity)}
            """,
            row => new Known(
                row.Long("content_hash"),
                row.Bool("has_data"),
                row.TextOrNull("deployment"),
                row.Bool("is_published")
            )
        );

    /// <summary>Does what <see cref="AppendAsync"/> does, as a part of a transaction.</summary>
    /// <returns>Null if there is no such tenant.</returns>
    public async ValueTask<List<Publication>?> TryAppendAsync(
        SqlTransaction transaction,
        string name,
        StoredEvent[] events,
        DateTimeOffset now
    )
    {
        SqlQuery<long> locked = transaction.Add<long>($"SELECT id FROM iridium_tenant WHERE name = {name} {Db.Lock}");
        // A statement that has waited for the lock would not see the pause of the move that held it.
        SqlQuery<long?> move = transaction.Add<long?>($"SELECT {PauseTable.MoveOf(TenantTable.IdOf(name))}");
        SqlQuery<Subscriber> subscribers = EventRouter.ReadSubscribers(transaction, TenantTable.IdOf(name));
        EventIdentity[] identities = Array.ConvertAll(events, EventIdentity.Of);
        SqlQuery<Known>[] known = Array.ConvertAll(identities, one => Find(transaction, TenantTable.IdOf(name), one));
        await transaction.FlushAsync();
        if (locked.Rows is not [long tenant])
            return null;
        if (move.Rows[0] is not null)
            throw new ProgramSuspendedException(
                $"Tenant {name} has been moved, so the event was not stored. Publish it where the tenant is "
                    + "now. If no other copy of the tenant runs, `iridium resume --all` lets this one continue."
            );
        List<Publication> publications = [];
        for (int index = 0, routes = 0; index < events.Length && routes < MaxBatchRoutes; index++)
        {
            publications.Add(Append(events[index], identities[index], known[index].Rows));
            routes += publications[^1].Routes.Length;
        }
        return publications;

        Publication Append(StoredEvent published, EventIdentity identity, List<Known> earlier)
        {
            // If the import failed, the row that has acknowledged this event would be removed.
            if (earlier is [{ IsPublished: false }, ..])
                return Reject(
                    new StoreUnavailableException($"An import is adding the event '{published.Id}'. Publish it again.")
                );
            if (earlier is [var first, ..] && first.ContentHash != identity.ContentHash)
                return Reject(
                    new IdempotencyKeyConflictException(
                        $"The source '{published.Source}' has already used the id '{published.Id}' for an event with "
                            + "another type or subject. This one was not stored. Give each event an id of its own."
                    )
                );
            if (earlier is [{ HasData: false } or { Deployment: not null }, ..])
                return new(
                    IsDuplicate: true,
                    [
                        .. earlier
                            .Select(one => one.Deployment)
                            .OfType<string>()
                            .Distinct()
                            .Order(StringComparer.Ordinal),
                    ],
                    []
                );
            long salt = database.Environment.NewAscendingId();
            (EventRoute Route, long Routing)[] all =
            [
                .. subscribers.Rows.SelectMany(one => one.Route(published, salt), (one, route) => (route, one.Routing)),
            ];
            if (all.Length > MaxRoutes)
                return Reject(
                    new QuotaExceededException(
                        "MaxEventHandlers",
                        $"The event has {all.Length:N0} handlers, and the limit is {MaxRoutes:N0}. Delete some of them."
                    )
                );
            if (earlier.Count == 0)
                Insert(transaction, tenant, identity, published, published.ToByteArray(), now);
            var routed = new RoutedEvent(tenant, NumberOf(tenant, identity), published, now);
            foreach ((EventRoute route, long routing) in all)
                EventRouter.Add(transaction, routed, route, routing);
            EventRoute[] added = [.. all.Select(one => one.Route)];
            return new(IsDuplicate: earlier.Count > 0, [.. added.Select(route => route.Deployment).Distinct()], added);
        }
    }

    /// <summary>Deletes the oldest ids of each webhook, and of the other events, that exceed their limits.</summary>
    public async Task TrimIdsAsync(long tenant)
    {
        // The ids of an import that can still fail must not push out the tenant's own.
        SqlText isPublished = ImportTable.IsPublished("iridium_event");
        SqlText ids = $"FROM iridium_event WHERE tenant = {tenant} AND data IS NULL AND {isPublished}";
        int most = database.Storage.MaxEventIds;
        SqlText surplus = $"COUNT(*) - CASE WHEN webhook IS NULL THEN {most} ELSE {most / WebhookDivisor} END";
        SqlText query =
            $"SELECT COALESCE(webhook, '') AS webhook, {surplus} AS ids {ids} GROUP BY iridium_event.webhook";
        foreach ((string webhook, long count) in await database.QueryAsync<Surplus>(query).ConfigureAwait(false))
        {
            for (long left = count; left > 0; left -= 10 * RemovalPage)
            {
                long limit = Math.Min(left, 10 * RemovalPage);
                SqlText oldest = $"{ids} AND COALESCE(webhook, '') = {webhook} ORDER BY number LIMIT {limit}";
                await database.DeleteAsync($"DELETE FROM iridium_event WHERE {Db.Rows(oldest)}").ConfigureAwait(false);
            }
        }
    }
}
