using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>What recognizes a repeated event. It outlives the event, so it has only hashes.</summary>
/// <param name="ContentHash">Of the type, the subject and the deployment.</param>
internal sealed record EventIdentity(long IdHash, long SourceHash, long ContentHash)
{
    public static EventIdentity Of(StoredEvent published) =>
        new(
            HashOf(published.Id),
            HashOf($"{published.Source}\n{published.Id}"),
            HashOf($"{published.Type}\n{published.Subject}" + (published.Deployment is [_, ..] one ? $"\0{one}" : ""))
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

    /// <summary>Whether it must not be acknowledged before <see cref="EventFanout"/> has finished.</summary>
    public bool IsUnrouted { get; init; }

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

    /// <summary>A tenant that adds more events or runs at once gains little from sharing a transaction.</summary>
    private const int MaxShared = 8;

    /// <summary>About what an event, a run and a row of the inbox each take besides their data.</summary>
    public const int RowBytes = 300;

    private const int RemovalPage = 500;

    /// <summary>
    /// Asks count as a webhook of this name, which no other can have, so their ids push out no others.
    /// </summary>
    private const string Asks = "/";

    /// <summary>The condition that an event <c>e</c> is the ask of a hook. It is never null.</summary>
    public static readonly SqlText IsAsk = $"(COALESCE(e.webhook, '') = '{SqlText.Raw(Asks)}')";

    /// <summary>Likewise marks the events that a deployment is enabled, because an id outlives its type.</summary>
    private const string Enablings = "/enabled";

    /// <summary>The condition that an event <c>e</c> is neither an ask nor an enabling.</summary>
    public static readonly SqlText IsData = $"(COALESCE(e.webhook, '') NOT IN ({Asks}, {Enablings}))";

    /// <summary>What <see cref="ToHeader"/> needs from an event <c>e</c>.</summary>
    public static readonly SqlText HeaderColumns = $"e.id, e.type, e.source, e.subject, e.addressee, e.happened_at";

    /// <summary>The assignments that leave only what recognizes a repetition.</summary>
    public static readonly SqlText KeepOnlyId =
        $"id = NULL, type = NULL, source = NULL, subject = NULL, addressee = NULL, happened_at = NULL, data = NULL";

    /// <summary>For how long after its publication a repeated event is recognized.</summary>
    public static readonly TimeSpan IdRetention = TimeSpan.FromDays(7);

    /// <summary>A condition on an event <c>e</c>: no run, move or import can still need it.</summary>
    private static readonly SqlText IsFinished = $"""
        NOT EXISTS (SELECT 1 FROM iridium_run u {Db.Index("iridium_run_event")}
            WHERE u.tenant = e.tenant AND u.event = e.number AND {SqlText.Raw(StoreTable.KeepsEvent)})
            AND NOT EXISTS (SELECT 1 FROM iridium_fanout f WHERE f.tenant = e.tenant AND f.event = e.number)
            AND NOT {PauseTable.IsFrozen($"e.tenant")}
        """;

    private static readonly SqlText RunsWithPrograms =
        $"iridium_run r {Db.Index("iridium_run_event")} CROSS JOIN iridium_program p {Db.ByName}";

    /// <summary>The condition that <c>p</c> is the instance of the plain run <c>r</c> of an event <c>e</c>.</summary>
    private static readonly SqlText IsOwnInstance = $"""
        r.tenant = e.tenant AND r.event = e.number AND r.program LIKE '%/{SqlText.Raw(EventNames.OwnKeyPrefix)}%'
            AND p.tenant = r.tenant AND p.name = r.program
        """;

    /// <param name="MayQueue">See <see cref="EventAppender.Complete"/>.</param>
    private sealed record Share(KnownSubscribers Known, AddressedEvent[] Events, DateTimeOffset Now, bool MayQueue)
    {
        public int Routes => Events.Sum(one => one.Addressees.Length);

        public bool IsSmall =>
            Math.Max(Events.Length, Routes) <= MaxShared
            && Events.Sum(one => one.Whole.Length) <= InboxTable.MaxSmallBytes;
    }

    private sealed record Logged(DateTimeOffset PublishedAt, long Number);

    /// <param name="EndedAt">When the last of its runs has ended; null if none has.</param>
    private sealed record Aged(long Tenant, long Number, DateTimeOffset? EndedAt);

    private sealed record Measured(DateTimeOffset PublishedAt, long Number, long Bytes);

    private sealed record Surplus(string Webhook, long Ids);

    /// <summary>For how long an event is kept after its last run, if its tenant's budget for history allows.</summary>
    public TimeSpan Retention { get; init; } = IdRetention;

    public SubscriberCache Subscribers => LazyInitializer.EnsureInitialized(ref field, () => new(database));

    public EventFanout Fanout => new(database, this);

    private Batcher<Share, IEnumerable<Publication>> Shared =>
        LazyInitializer.EnsureInitialized(ref field, () =>
            new(database, database.Lanes, (account, shares) => WriteAsync(account, shares, isShared: true))
            {
                BytesOf = share => FairQueue.CostOf(rows: 2 * share.Routes, bytes: 0),
                MaxCost = FairQueue.CostOf(rows: 16 * EventFanout.MaxRoutes, bytes: 0),
            }
        );

    public static SqlQuery<StoredEvent> ReadHeader(SqlTransaction transaction, long tenant, long number) =>
        transaction.Add(
            $"SELECT {HeaderColumns} FROM iridium_event e WHERE tenant = {tenant} AND number = {number}",
            ToHeader
        );

    /// <summary>Returns an expression for the number of an event.</summary>
    public static SqlText NumberOf(long tenant, EventIdentity identity) =>
        $"(SELECT number FROM iridium_event e WHERE {Is($"{tenant}", identity)})";

    /// <summary>Selects the deployments after a name that have a run of an event.</summary>
    public static SqlText DeploymentsOf(long tenant, SqlText number, string after = "") =>
        $"""
            SELECT DISTINCT {Db.Unindexed("deployment")} FROM iridium_run {Db.Index("iridium_run_event")}
            WHERE tenant = {tenant} AND event = {number} AND {Db.Unindexed("deployment")} > {after}
            LIMIT {EventAppender.MaxHandlers:literal}
            """;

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
        List<EventRoute> ofEarlier = [];
        for (int attempt = 0; ; attempt++)
        {
            KnownSubscribers known = await RequireSubscribersAsync(tenant).ConfigureAwait(false);
            // If each event queued at once, a few nodes would never let the queue end. If none did, a node that keeps
            // publishing wide events would keep the others out.
            var share = new Share(known, [.. Address(known, events)], now, MayQueue: attempt >= 2);
            List<Publication> stored = share.IsSmall
                ? [.. await Shared.RunAsync(tenant, share).ConfigureAwait(false)]
                : [];
            if (stored.Count == 0)
                stored = [.. (await WriteAsync(tenant, [share], isShared: false).ConfigureAwait(false))[0]];
            for (int index = 0; index < stored.Count; index++)
                stored[index] = await FinishAsync(share, share.Events[index], stored[index]).ConfigureAwait(false);
            if (stored is [var first, .. var rest])
                return [first with { Routes = [.. ofEarlier, .. first.Routes] }, .. rest];
            Subscribers.Forget(tenant);
            ofEarlier.AddRange(await Fanout.FinishAsync(tenant, now).ConfigureAwait(false));
        }
    }

    private async ValueTask<KnownSubscribers> RequireSubscribersAsync(string tenant)
    {
        KnownSubscribers? known;
        while ((known = await Subscribers.FindAsync(tenant).ConfigureAwait(false)) is null)
            await database.WriteAsync(tenant, "tenant", CreateAsync).ConfigureAwait(false);
        return !known.IsFrozen
            ? known
            : throw new ProgramSuspendedException(
                $"Tenant {tenant} has been moved, or is being imported, so the event was not stored. Publish it "
                    + "again where the tenant is imported, once that is complete. `iridium resume --all` calls a move "
                    + "off, if no other copy of the tenant runs."
            );

        async ValueTask<bool> CreateAsync(SqlTransaction transaction)
        {
            // A late event must not bring back a tenant that has been deleted.
            if (await DeletionLog.IsTenantDeletedAsync(transaction, tenant))
                throw new ProgramNotFoundException(
                    $"Tenant {tenant} has been deleted, so the event was not stored. If it has moved, publish it "
                        + "where it is now. To use its name again, deploy something or set its limits."
                );
            TenantTable.Create(transaction, tenant);
            return true;
        }
    }

    /// <summary>Chooses the handlers of those events that fit into one transaction.</summary>
    private IEnumerable<AddressedEvent> Address(KnownSubscribers known, IEnumerable<StoredEvent> events)
    {
        // A repetition must see its original in the store, so it is left to the next transaction.
        HashSet<(string, string)> ids = [];
        int routes = 0;
        foreach (StoredEvent published in events.TakeWhile(one => ids.Add((one.Source, one.Id))))
        {
            long salt = database.Environment.NewAscendingId();
            var all = known.All.SelectMany(
                one => one.Route(published, salt),
                (one, route) => new Addressee(route, one)
            );
            var addressed = new AddressedEvent(published, [.. all.Take(EventAppender.MaxHandlers + 1)]);
            yield return addressed;
            routes += Math.Max(addressed.Addressees.Length, 1);
            if (routes >= EventFanout.MaxRoutes)
                break;
        }
    }

    private Task<IEnumerable<Publication>[]> WriteAsync(SqlAccount account, Share[] shares, bool isShared) =>
        database.WriteAsync(account, "publish", async transaction =>
        {
            transaction.KeepPlans();
            List<EventAppender> appenders = [];
            HashSet<string> tenants = [];
            foreach (Share share in shares)
            {
                appenders.Add(
                    new EventAppender(this, transaction, share.Known.Tenant, share.Known.TenantId, share.Now)
                );
                // A second share of a tenant would look for repetitions before the first is added.
                if (tenants.Add(share.Known.Tenant))
                    appenders[^1].Begin(share.Known, share.Events, isShared);
            }
            if (appenders.Exists(appender => appender.NeedsResults))
                await transaction.FlushAsync();
            return appenders.Zip(shares, (appender, share) => appender.Complete(share.MayQueue)).ToArray();
        });

    /// <summary>Creates the runs that an event's transaction has left, and finds who has got a repeated one.</summary>
    private async ValueTask<Publication> FinishAsync(Share share, AddressedEvent addressed, Publication publication)
    {
        if (publication is { IsUnrouted: false, IsDuplicate: false })
            return publication;
        (string tenant, long id) = (share.Known.Tenant, share.Known.TenantId);
        EventRoute[] added = publication.IsUnrouted
            ? await Fanout.FinishAsync(tenant, share.Now).ConfigureAwait(false)
            : [];
        SqlText served = DeploymentsOf(id, NumberOf(id, addressed.Identity));
        IReadOnlyList<string> deployments = await database.QueryAsync<string>(tenant, served).ConfigureAwait(false);
        return new(publication.IsDuplicate, [.. deployments.Order(StringComparer.Ordinal)], added);
    }

    /// <summary>Returns the statement that adds an event unless its id is known.</summary>
    /// <param name="whole">The serialized event.</param>
    /// <param name="from">The rest of a query that has a row if the event is to be stored; null for always.</param>
    /// <param name="isImported">Whether it keeps its time, although the log has later events.</param>
    public SqlText Insert(
        long tenant,
        EventIdentity identity,
        StoredEvent header,
        byte[] whole,
        DateTimeOffset publishedAt,
        SqlText? from = null,
        bool isImported = false
    )
    {
        bool isOfWebhook = header.Source.StartsWith(EventNames.WebhookSourcePrefix, StringComparison.Ordinal);
        string? sender =
            EventNames.IsAsk(header.Type) ? Asks
            : header.Type == EventNames.Enabled ? Enablings
            : isOfWebhook ? header.Source[EventNames.WebhookSourcePrefix.Length..]
            : null;
        (string, SqlValue)[] columns =
        [
            ("tenant", tenant),
            ("id_hash", identity.IdHash),
            ("source_hash", identity.SourceHash),
            ("content_hash", identity.ContentHash),
            ("webhook", sender),
            ("expires_at", RunTable.After(publishedAt, Retention)),
            ("id", header.Id),
            ("type", header.Type),
            ("source", header.Source),
            ("subject", header.Subject is [_, ..] subject ? subject : null),
            ("addressee", header.Deployment is [_, ..] addressee ? addressee : null),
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
        return $"""
            INSERT INTO iridium_event ({columns:names}, published_at) SELECT {columns:values}, {at} {from ?? Db.Once}
            ON CONFLICT (tenant, id_hash, source_hash) DO NOTHING
            """;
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
        SqlText calls = Db.Page("iridium_run", "iridium_run", RunTable.OldestOfCalls(tenant));
        SqlText deletion = $"DELETE FROM iridium_run WHERE {calls} AND started_at < {before}";
        while (await database.DeleteAsync(NodeTask.Housekeeping, deletion).ConfigureAwait(false) > 0)
            continue;
        SqlText logged =
            $"FROM iridium_event e {Db.Index("iridium_event_log")} WHERE e.tenant = {tenant} AND e.data IS NOT NULL";
        await RemoveAsync(tenant, before, logged).ConfigureAwait(false);
    }

    /// <summary>Removes a tenant's oldest asks, as far as they take more than some bytes with their runs.</summary>
    public async Task PruneAsksAsync(long tenant, long maxBytes)
    {
        SqlText asks = AsksOf($"{tenant}");
        SqlText ofRun = $"{2 * RowBytes:literal} + COALESCE(length(r.packed_instance), 0)";
        var newest = database.EnumerateAsync<Measured>(NodeTask.Housekeeping, Before, rows: RemovalPage);
        await foreach (Measured ask in newest.ConfigureAwait(false))
        {
            maxBytes -= ask.Bytes;
            if (maxBytes >= 0)
                continue;
            await RemoveAsync(tenant, ask.PublishedAt.AddTicks(TimeSpan.TicksPerMicrosecond), asks)
                .ConfigureAwait(false);
            return;
        }

        SqlText Before(Measured? last) =>
            $"""
                SELECT e.published_at, e.number, {RowBytes:literal} + length(e.data) + (
                    SELECT CAST(COALESCE(SUM({ofRun}), 0) AS BIGINT)
                    FROM iridium_run r {Db.Index("iridium_run_event")}
                    WHERE r.tenant = e.tenant AND r.event = e.number) AS bytes
                {asks}
                    {SqlText.If(
                    last is not null,
                    $"AND (published_at, number) < ({last?.PublishedAt}, {last?.Number})"
                )}
                ORDER BY e.published_at DESC, e.number DESC
                """;
    }

    private async Task RemoveAsync(long tenant, DateTimeOffset before, SqlText events)
    {
        var oldest = database.EnumerateAsync<Logged>(NodeTask.Housekeeping, After, rows: RemovalPage);
        await foreach (long[] page in oldest.Select(one => one.Number).Chunk(RemovalPage).ConfigureAwait(false))
        {
            for (long[] left = page; left.Length > 0; )
                left = await database
                    .DeleteAsync(NodeTask.Housekeeping, write => RemovePageAsync(write, tenant, left, endedBy: null))
                    .ConfigureAwait(false);
        }

        SqlText After(Logged? last) =>
            $"""
                SELECT e.published_at, e.number {events} AND e.published_at < {before} AND {IsFinished}
                    {SqlText.If(
                    last is not null,
                    $"AND (published_at, number) > ({last?.PublishedAt}, {last?.Number})"
                )}
                ORDER BY e.published_at, e.number
                """;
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
        SqlText oldest = $"FROM iridium_event e WHERE expires_at <= {now} ORDER BY expires_at";
        SqlText aged = $"""
            SELECT tenant, number, (SELECT MAX(u.ended_at) FROM iridium_run u {Db.Index("iridium_run_event")}
                WHERE u.tenant = e.tenant AND u.event = e.number AND e.data IS NOT NULL) AS ended_at
            FROM iridium_event e WHERE {Db.Page("iridium_event", "e", oldest, RemovalPage)} ORDER BY expires_at
            """;
        IReadOnlyList<Aged> page = await database.QueryAsync<Aged>(NodeTask.Housekeeping, aged).ConfigureAwait(false);
        DateTimeOffset cutoff = HistoryRetention.Cutoff(now, Retention);
        // Each tenant gets one transaction, because the sweep's other steps wait. What is left stays due.
        foreach (IGrouping<long, Aged> ofTenant in page.GroupBy(one => one.Tenant))
            await database
                .DeleteAsync(NodeTask.Housekeeping, write => ExpireAsync(write, ofTenant.Key, [.. ofTenant]))
                .ConfigureAwait(false);
        return page.Count > 0;

        async ValueTask<bool> ExpireAsync(SqlTransaction transaction, long tenant, Aged[] events)
        {
            long[] due = [.. events.Where(one => !(one.EndedAt > cutoff)).Select(one => one.Number)];
            long[] numbers = [.. due.Except(await RemovePageAsync(transaction, tenant, due, cutoff))];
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

    /// <summary>Selects a tenant's asks <c>e</c>, without reading its other events.</summary>
    public static SqlText AsksOf(SqlText tenant) =>
        $"""
            FROM iridium_event e {Db.Index("iridium_event_ask")}
            WHERE e.tenant = {tenant} AND e.data IS NOT NULL AND e.webhook = '{SqlText.Raw(Asks)}'
            """;

    public static StoredEvent ToHeader(SqlRow row) =>
        new()
        {
            Id = row.Text("id"),
            Type = row.Text("type"),
            Source = row.Text("source"),
            Subject = row.TextOrNull("subject") ?? "",
            Deployment = row.TextOrNull("addressee") ?? "",
            At = row.Time("happened_at"),
        };

    public static SqlText Is(SqlText tenant, EventIdentity identity) =>
        $"e.tenant = {tenant} AND e.id_hash = {identity.IdHash} AND e.source_hash = {identity.SourceHash}";

    /// <summary>Leaves only the ids of those of some events that are finished.</summary>
    /// <param name="endedBy">An event stays if one of its runs has ended later; null if that does not matter.</param>
    /// <returns>The events that are left for another transaction.</returns>
    private static async ValueTask<long[]> RemovePageAsync(
        SqlTransaction transaction,
        long tenant,
        long[] all,
        DateTimeOffset? endedBy
    )
    {
        RunPage page = await RunPage.FindAsync(transaction, Db.Hidden(tenant), all);
        long[] numbers = page.Events;
        SqlText isDone = $"""
            {IsFinished} AND NOT EXISTS (SELECT 1 FROM iridium_run u {Db.Index("iridium_run_event")}
                WHERE u.tenant = e.tenant AND u.event = e.number AND u.ended_at > {endedBy} AND e.data IS NOT NULL)
            """;
        // An event's own instances have copies of it, and only its runs lead an erasure to them.
        List<long> own = await transaction.QueryAsync<long>(
            $"""
            SELECT p.instance FROM iridium_event e CROSS JOIN {RunsWithPrograms}
            WHERE e.tenant = {Db.Hidden(tenant)} AND e.number IN {numbers} AND {isDone} AND {IsOwnInstance}
            LIMIT {RunPage.MaxRuns:literal}
            """
        );
        List<LockedProgram> ended = await Deletions.LockAsync(transaction, own);
        // An instance that has ended can still have messages to deliver.
        ended.RemoveAll(one =>
            one.Record is not { Suspension: null, State: { EndedAt: not null, Owner: null, WakeAt: null } }
        );
        // The lock keeps an event from being routed again meanwhile.
        TenantTable.Lock(transaction, tenant);
        List<LockedProgram> first = await Deletions.TakePageAsync(transaction, ended);
        Deletions.Delete(transaction, first);
        if (first.Count < ended.Count)
            return all;
        numbers = [.. numbers.Except(await SubjectEraser.FindNeededAsync(transaction, tenant, numbers))];
        // An event goes before its runs, or a redelivery would repeat them.
        List<long> finished = await transaction.QueryAsync<long>(
            $"""
            UPDATE iridium_event AS e
            SET {KeepOnlyId} {page.StaysDue}
            WHERE tenant = {Db.Hidden(tenant)} AND number IN {numbers} AND {isDone}
                AND NOT EXISTS (SELECT 1 FROM {RunsWithPrograms} WHERE {IsOwnInstance})
            RETURNING number
            """
        );
        transaction.Add($"DELETE {(page with { Events = [.. finished] }).From}");
        return page.End is not null && ended.Count + finished.Count > 0 ? all : [.. all.Except(page.Events)];
    }

    /// <summary>Deletes the oldest ids of each webhook, and of the other events, that exceed their limits.</summary>
    public async Task TrimIdsAsync(long tenant)
    {
        SqlText ids = $"""
            FROM iridium_event
            WHERE tenant = {tenant} AND data IS NULL AND COALESCE(expires_at > {DateTimeOffset.UnixEpoch}, TRUE)
            """;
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
