using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Events;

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

    /// <summary>Once it is committed, the whole queues of its plain handlers, which therefore need no read.</summary>
    public IEnumerable<InboxPage> Pages { get; init; } = [];
}

/// <summary>Stores each event once, with its data, and removes it together with its runs.</summary>
internal sealed class EventLog(SqlDatabase database)
{
    /// <summary>
    /// Each webhook may keep this fraction of <see cref="StoreOptions.MaxEventIds"/>, apart from the other events, so
    /// that no sender can push out the ids of another.
    /// </summary>
    public const int WebhookDivisor = 10;

    /// <summary>A tenant that has more events at once gains little from sharing a transaction with others.</summary>
    private const int MaxSharedEvents = 4;

    /// <summary>Beyond this many handlers, the further tenants of a shared transaction get their own.</summary>
    private const int MaxSharedRoutes = 4 * EventAppender.MaxBatchRoutes;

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

    /// <summary>A condition on an event <c>e</c>: no run, move or import can still need it.</summary>
    private static readonly SqlText IsFinished = $"""
        NOT EXISTS (SELECT 1 FROM iridium_run u {Db.Index("iridium_run_event")}
            WHERE u.tenant = e.tenant AND u.event = e.number AND {SqlText.Raw(StoreTable.KeepsEvent)})
            AND NOT {PauseTable.IsFrozen($"e.tenant")}
        """;

    private static readonly SqlText RunsWithPrograms =
        $"iridium_run r {Db.Index("iridium_run_event")} CROSS JOIN iridium_program p {Db.ByName}";

    /// <summary>The condition that <c>p</c> is the instance of the plain run <c>r</c> of an event <c>e</c>.</summary>
    private static readonly SqlText IsOwnInstance = $"""
        r.tenant = e.tenant AND r.event = e.number AND r.program LIKE '%/{SqlText.Raw(EventNames.OwnKeyPrefix)}%'
            AND p.tenant = r.tenant AND p.name = r.program
        """;

    private sealed record Share(string Tenant, StoredEvent[] Events, DateTimeOffset Now);

    private sealed record Logged(DateTimeOffset PublishedAt, long Number);

    /// <param name="EndedAt">When the last of its runs has ended; null if none has.</param>
    private sealed record Aged(long Tenant, long Number, DateTimeOffset? EndedAt);

    private sealed record Surplus(string Webhook, long Ids);

    /// <summary>For how long an event is kept after its last run, if its tenant's budget for history allows.</summary>
    public TimeSpan Retention { get; init; } = IdRetention;

    /// <summary>The subscribers of each tenant, as its latest publication has read them.</summary>
    public FairCache<KnownSubscribers> Subscribers =>
        LazyInitializer.EnsureInitialized(ref field, () =>
            new(16 << 20, known => known.Bytes, database.Environment.Time)
        );

    private Batcher<Share, List<Publication>?> Shared =>
        LazyInitializer.EnsureInitialized(ref field, () => new(database, database.Lanes, AppendSharedAsync));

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
    /// <remarks>A rejected event is the last, so that the caller can hold back those that must follow it.</remarks>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved.</exception>
    /// <exception cref="ProgramNotFoundException">The tenant has been deleted recently.</exception>
    public async Task<List<Publication>> AppendAsync(
        string tenant,
        IReadOnlyList<StoredEvent> events,
        DateTimeOffset now
    )
    {
        // A repetition must see its original in the store, so it is left to the next transaction.
        HashSet<(string, string)> ids = [];
        StoredEvent[] distinct =
        [
            .. events.Take(EventAppender.MaxBatchRoutes).TakeWhile(one => ids.Add((one.Source, one.Id))),
        ];
        bool isSmall =
            distinct.Length <= MaxSharedEvents
            && distinct.Sum(one => one.CalculateSize()) <= InboxTable.MaxSmallBytes
            && Subscribers.Find(tenant) is { AreMany: false };
        if (
            isSmall
            && await Shared.RunAsync(tenant, new Share(tenant, distinct, now)).ConfigureAwait(false) is { } shared
        )
            return shared;
        return await AppendAloneAsync(tenant, distinct, now).ConfigureAwait(false);
    }

    /// <returns>Null for each tenant that needs a transaction of its own.</returns>
    private Task<List<Publication>?[]> AppendSharedAsync(SqlAccount shared, Share[] shares) =>
        database.WriteAsync(shared, "publish", async transaction =>
        {
            transaction.KeepPlans();
            EventAppender[] appenders = Array.ConvertAll(shares, share => new EventAppender(
                this,
                database,
                transaction,
                share.Tenant,
                share.Events,
                isShared: true
            ));
            await transaction.FlushAsync();
            var appended = new List<Publication>?[shares.Length];
            int routes = 0;
            // A second share of a tenant has looked for repetitions before the first was added.
            foreach ((int index, Share share) in shares.Index().DistinctBy(one => one.Item.Tenant))
            {
                appended[index] = await appenders[index].CompleteAsync(share.Now);
                routes += appended[index]?.Sum(one => one.Routes.Length) ?? 0;
                if (routes >= MaxSharedRoutes)
                    break;
            }
            return appended;
        });

    private Task<List<Publication>> AppendAloneAsync(string tenant, StoredEvent[] distinct, DateTimeOffset now) =>
        database.WriteAsync(tenant, "publish", async transaction =>
        {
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
    /// <param name="isImported">Whether it keeps its time, although the log has later events.</param>
    public void Insert(
        SqlTransaction transaction,
        long tenant,
        EventIdentity identity,
        StoredEvent header,
        byte[] whole,
        DateTimeOffset publishedAt,
        bool isImported = false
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
            ("expires_at", RunTable.After(publishedAt, Retention)),
            ("id", header.Id),
            ("type", header.Type),
            ("source", header.Source),
            ("subject", header.Subject is [_, ..] subject ? subject : null),
            ("happened_at", header.At),
            ("data", whole),
        ];
        // The log is ordered by this time. If a clock that is behind could place an event before an earlier one, a
        // redelivery would reverse them. The upper bound keeps one absurd reading from dating all later events.
        SqlText latest = $"""
            SELECT published_at FROM iridium_event {Db.Index("iridium_event_log")}
            WHERE tenant = {tenant} AND data IS NOT NULL
                AND published_at > {publishedAt} AND published_at < {RunTable.After(publishedAt, TimeSpan.FromDays(1))}
            ORDER BY published_at DESC LIMIT 1
            """;
        SqlText at = SqlText.If(!isImported, $"COALESCE(({latest}), {publishedAt})", $"{publishedAt}");
        transaction.Add(
            $"""
            INSERT INTO iridium_event ({columns:names}, published_at) VALUES ({columns:values}, {at})
            ON CONFLICT (tenant, id_hash, source_hash) DO NOTHING
            """
        );
    }

    /// <summary>Removes a tenant's handled events and finished runs from before a time, in pages.</summary>
    public async Task PruneAsync(long tenant, DateTimeOffset before)
    {
        await database
            .DeleteAsync(
                NodeTask.Housekeeping,
                $"""
                UPDATE iridium_tenant SET pruned_before = {before}
                WHERE id = {tenant} AND (pruned_before IS NULL OR pruned_before < {before})
                """
            )
            .ConfigureAwait(false);
        SqlText calls = $"{RunTable.OldestOfCalls(tenant)} LIMIT {RemovalPage}";
        SqlText deletion = $"DELETE FROM iridium_run WHERE {Db.Rows(calls)} AND started_at < {before}";
        while (await database.DeleteAsync(NodeTask.Housekeeping, deletion).ConfigureAwait(false) > 0)
            continue;
        IAsyncEnumerable<Logged> oldest = Paging.ReadAllAsync<Logged>(RemovalPage, ReadAfter, CancellationToken.None);
        await foreach (long[] page in oldest.Select(one => one.Number).Chunk(RemovalPage).ConfigureAwait(false))
            await database
                .DeleteAsync(NodeTask.Housekeeping, transaction =>
                    RemoveAsync(transaction, tenant, page, endedBy: null)
                )
                .ConfigureAwait(false);

        Task<IReadOnlyList<Logged>> ReadAfter(Logged? last) =>
            database.QueryAsync<Logged>(
                NodeTask.Housekeeping,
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

    /// <summary>Returns the time before which a tenant's events may have been removed.</summary>
    /// <remarks>The oldest event does not show that, because a timer can keep one for years.</remarks>
    public async Task<DateTimeOffset> FindReachAsync(string tenant, DateTimeOffset now)
    {
        DateTimeOffset aged = HistoryRetention.Cutoff(now, Retention);
        SqlText pruned = $"SELECT pruned_before FROM iridium_tenant WHERE name = {tenant} AND pruned_before > {aged}";
        return await database.FindAsync<DateTimeOffset?>(tenant, pruned).ConfigureAwait(false) ?? aged;
    }

    /// <summary>Removes a page of the events and the ids that have passed their age limits.</summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        SqlText aged = $"""
            SELECT tenant, number, (SELECT MAX(u.ended_at) FROM iridium_run u {Db.Index("iridium_run_event")}
                WHERE u.tenant = e.tenant AND u.event = e.number) AS ended_at
            FROM iridium_event e WHERE expires_at <= {now} ORDER BY expires_at LIMIT {RemovalPage}
            """;
        IReadOnlyList<Aged> page = await database.QueryAsync<Aged>(NodeTask.Housekeeping, aged).ConfigureAwait(false);
        foreach (IGrouping<long, Aged> ofTenant in page.GroupBy(one => one.Tenant))
            await database
                .DeleteAsync(NodeTask.Housekeeping, transaction =>
                    ExpireAsync(transaction, ofTenant.Key, [.. ofTenant])
                )
                .ConfigureAwait(false);
        return page.Count == RemovalPage;

        async ValueTask<bool> ExpireAsync(SqlTransaction transaction, long tenant, Aged[] events)
        {
            DateTimeOffset cutoff = HistoryRetention.Cutoff(now, Retention);
            long[] numbers = [.. events.Where(one => !(one.EndedAt > cutoff)).Select(one => one.Number)];
            await RemoveAsync(transaction, tenant, numbers, endedBy: cutoff);
            // A clock that was ahead must not keep the sweep from an event for good, so it waits a day at most.
            DateTimeOffset tomorrow = now.AddDays(1);
            foreach (Aged recent in events.Where(one => one.EndedAt > cutoff))
            {
                DateTimeOffset next =
                    RunTable.After(recent.EndedAt, Retention) is { } end && end < tomorrow ? end : tomorrow;
                transaction.Add(
                    $"UPDATE iridium_event SET expires_at = {next} WHERE tenant = {tenant} AND number = {recent.Number}"
                );
            }
            SqlText isInPage = $"tenant = {Db.Hidden(tenant)} AND number IN {numbers}";
            transaction.Add(
                $"DELETE FROM iridium_event WHERE {isInPage} AND data IS NULL AND published_at <= {now - IdRetention}"
            );
            // What remains is a recent id, or an event that a run still needs.
            DateTimeOffset soonest = now.AddMinutes(Math.Clamp(Retention.TotalMinutes, 1, TimeSpan.MinutesPerDay));
            transaction.Add(
                $"""
                UPDATE iridium_event SET expires_at = CASE WHEN data IS NULL THEN {tomorrow} ELSE {soonest} END
                WHERE {isInPage}
                """
            );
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

    public static SqlText Is(SqlText tenant, EventIdentity identity) =>
        $"e.tenant = {tenant} AND e.id_hash = {identity.IdHash} AND e.source_hash = {identity.SourceHash}";

    /// <summary>Leaves only the ids of those of some events that are finished.</summary>
    /// <param name="endedBy">An event stays if one of its runs has ended later; null if that does not matter.</param>
    private static async ValueTask<int> RemoveAsync(
        SqlTransaction transaction,
        long tenant,
        long[] numbers,
        DateTimeOffset? endedBy
    )
    {
        SqlText isDone = $"""
            {IsFinished} AND NOT EXISTS (SELECT 1 FROM iridium_run u {Db.Index("iridium_run_event")}
                WHERE u.tenant = e.tenant AND u.event = e.number AND u.ended_at > {endedBy})
            """;
        // An event's own instances have copies of it, and only its runs lead an erasure to them.
        List<long> own = await transaction.QueryAsync<long>(
            $"""
            SELECT p.instance FROM iridium_event e CROSS JOIN {RunsWithPrograms}
            WHERE e.tenant = {Db.Hidden(tenant)} AND e.number IN {numbers} AND {isDone} AND {IsOwnInstance}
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
            WHERE tenant = {Db.Hidden(tenant)} AND number IN {numbers} AND {isDone}
                AND NOT EXISTS (SELECT 1 FROM {RunsWithPrograms} WHERE {IsOwnInstance})
            RETURNING number
            """
        );
        RunTable.DeleteOfEvents(transaction, tenant, [.. finished]);
        return finished.Count;
    }

    /// <summary>Does what <see cref="AppendAsync"/> does, as a part of a transaction.</summary>
    /// <returns>Null if there is no such tenant.</returns>
    public async ValueTask<List<Publication>?> TryAppendAsync(
        SqlTransaction transaction,
        string name,
        StoredEvent[] events,
        DateTimeOffset now
    )
    {
        var appender = new EventAppender(this, database, transaction, name, events, isShared: false);
        await transaction.FlushAsync();
        return await appender.CompleteAsync(now);
    }

    /// <summary>Deletes the oldest ids of each webhook, and of the other events, that exceed their limits.</summary>
    public async Task TrimIdsAsync(long tenant)
    {
        SqlText ids = $"FROM iridium_event WHERE tenant = {tenant} AND data IS NULL";
        int most = database.Storage.MaxEventIds;
        SqlText surplus = $"COUNT(*) - CASE WHEN webhook IS NULL THEN {most} ELSE {most / WebhookDivisor} END";
        SqlText query =
            $"SELECT COALESCE(webhook, '') AS webhook, {surplus} AS ids {ids} GROUP BY iridium_event.webhook";
        foreach (
            (string webhook, long count) in await database
                .QueryAsync<Surplus>(NodeTask.Housekeeping, query)
                .ConfigureAwait(false)
        )
        {
            for (long left = count; left > 0; left -= 10 * RemovalPage)
            {
                long limit = Math.Min(left, 10 * RemovalPage);
                SqlText oldest = $"{ids} AND COALESCE(webhook, '') = {webhook} ORDER BY number LIMIT {limit}";
                await database
                    .DeleteAsync(NodeTask.Housekeeping, $"DELETE FROM iridium_event WHERE {Db.Rows(oldest)}")
                    .ConfigureAwait(false);
            }
        }
    }
}
