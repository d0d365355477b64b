using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.Events;

/// <summary>The deployments of a tenant that get events.</summary>
/// <param name="Generation">That of the store when they were read.</param>
internal sealed record KnownSubscribers(long Generation, List<Subscriber> All)
{
    private readonly int _handlers = All.Sum(one => one.Handlers.Length);

    /// <summary>A revision of the store at which they were current.</summary>
    public long Revision { get; set; }

    /// <summary>Whether routing an event could delay the other tenants of a shared transaction.</summary>
    public bool AreMany => _handlers > EventAppender.MaxBatchRoutes;

    public long Bytes => EventLog.RowBytes * (1L + All.Count + _handlers);
}

/// <summary>Stores and routes some events of one tenant, as a part of a transaction.</summary>
/// <remarks>
/// The constructor adds the queries, so the tenants of a transaction share their round trip. The cached subscribers
/// are checked after the tenant's lock, in a later statement, which sees the deploy that may have held the lock.
/// </remarks>
internal sealed class EventAppender
{
    /// <summary>About the handlers of one tenant in one transaction, which delays others on SQLite.</summary>
    public const int MaxBatchRoutes = 64;

    /// <summary>The handlers of one event.</summary>
    private const int MaxRoutes = 4096;

    private readonly EventLog _log;
    private readonly SqlDatabase _database;
    private readonly SqlTransaction _transaction;
    private readonly string _tenant;
    private readonly bool _isShared;
    private readonly KnownSubscribers? _cached;
    private readonly SqlQuery<long> _locked;
    private readonly Candidate[] _candidates;

    /// <param name="isShared">Whether other tenants wait for the transaction, so it must not wait for a lock.</param>
    public EventAppender(
        EventLog log,
        SqlDatabase database,
        SqlTransaction transaction,
        string tenant,
        StoredEvent[] events,
        bool isShared
    )
    {
        _log = log;
        _database = database;
        _transaction = transaction;
        _tenant = tenant;
        _isShared = isShared;
        _cached = log.Subscribers.Find(tenant);
        _locked = transaction.Add<long>(
            $"SELECT id FROM iridium_tenant WHERE name = {tenant} {SqlText.If(isShared, Db.SkipLocked, Db.Lock)}"
        );
        _candidates = [.. events.Select((published, index) => Find(published, checksRevision: index == 0))];
    }

    private sealed record Candidate(StoredEvent Event, EventIdentity Identity, List<Found> Rows);

    /// <param name="Earlier">The stored event of the same id, with one of its runs; null if there is none.</param>
    private sealed record Found(long Revision, bool IsUnchanged, Known? Earlier);

    private sealed record Known(long ContentHash, bool HasData, string? Deployment);

    private long Revision => _candidates[0].Rows[0].Revision;

    /// <summary>Adds the events. The transaction must have been flushed.</summary>
    /// <returns>Null if there is no such tenant, or if it cannot be in a shared transaction.</returns>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved, or is being imported.</exception>
    public async ValueTask<List<Publication>?> CompleteAsync(DateTimeOffset now)
    {
        if (_locked.Rows is not [long tenant])
            return null;
        KnownSubscribers? subscribers = FindCached();
        if (_isShared && subscribers is not { AreMany: false })
            return null;
        subscribers ??= await ReadSubscribersAsync(tenant);
        if (subscribers is null)
            throw new ProgramSuspendedException(
                $"Tenant {_tenant} has been moved, or is being imported, so the event was not stored. Publish it "
                    + "again where the tenant is imported, once that is complete. `iridium resume --all` calls a move "
                    + "off, if no other copy of the tenant runs."
            );
        List<Publication> publications = [];
        int routes = 0;
        foreach (Candidate candidate in _candidates)
        {
            Publication publication = Append(tenant, candidate, subscribers.All, now);
            publications.Add(publication);
            routes += publication.Routes.Length;
            if (routes >= MaxBatchRoutes || publication.Rejection is not null)
                break;
        }
        return publications;
    }

    private static Publication Reject(IridiumException rejection) =>
        new(IsDuplicate: false, [], []) { Rejection = rejection };

    /// <summary>Returns what becomes of an event whose id is known; null if it is routed.</summary>
    private static Publication? FindRepetition(Candidate candidate, Known[] earlier)
    {
        StoredEvent published = candidate.Event;
        if (earlier is [var first, ..] && first.ContentHash != candidate.Identity.ContentHash)
            return Reject(
                new IdempotencyKeyConflictException(
                    $"The source '{published.Source}' has already used the id '{published.Id}' for an event with "
                        + "another type or subject. This one was not stored. Give each event an id of its own."
                )
            );
        if (earlier is not [{ HasData: false } or { Deployment: not null }, ..])
            return null;
        IEnumerable<string> deployments = earlier.Select(one => one.Deployment).OfType<string>();
        return new(IsDuplicate: true, [.. deployments.Distinct().Order(StringComparer.Ordinal)], []);
    }

    private Candidate Find(StoredEvent published, bool checksRevision)
    {
        var identity = EventIdentity.Of(published);
        SqlText revision = SqlText.If(
            checksRevision,
            $"{Revisions.Current} AS revision, {Revisions.IsUnchanged(_tenant, _cached?.Revision)} AS is_unchanged",
            $"0 AS revision, FALSE AS is_unchanged"
        );
        SqlText query = $"""
            SELECT {revision}, e.content_hash, e.data IS NOT NULL AS has_data, r.deployment
            FROM (SELECT 1) one LEFT JOIN iridium_event e ON {EventLog.Is(TenantTable.IdOf(_tenant), identity)}
            LEFT JOIN iridium_run r {Db.Index("iridium_run_event")} ON r.tenant = e.tenant AND r.event = e.number
            """;
        SqlQuery<Found> found = _transaction.Add(query, row => new Found(
            row.Long("revision"),
            row.Bool("is_unchanged"),
            ToKnown(row)
        ));
        return new Candidate(published, identity, found.Rows);

        static Known? ToKnown(SqlRow row) =>
            row.LongOrNull("content_hash") is { } hash
                ? new(hash, row.Bool("has_data"), row.TextOrNull("deployment"))
                : null;
    }

    private KnownSubscribers? FindCached()
    {
        if (!_candidates[0].Rows[0].IsUnchanged || _cached!.Generation != _database.Generation)
            return null;
        _cached.Revision = Revision;
        return _cached;
    }

    /// <returns>Null if the tenant has been moved, or is being imported.</returns>
    private async ValueTask<KnownSubscribers?> ReadSubscribersAsync(long tenant)
    {
        SqlQuery<Subscriber> subscribers = EventRouter.ReadSubscribers(_transaction, $"{tenant}");
        if (await _transaction.FindAsync<bool>($"SELECT {PauseTable.IsFrozen($"{tenant}")}"))
            return null;
        var known = new KnownSubscribers(_database.Generation, subscribers.Rows) { Revision = Revision };
        _log.Subscribers.Set(_tenant, _tenant, known);
        return known;
    }

    private Publication Append(long tenant, Candidate candidate, List<Subscriber> subscribers, DateTimeOffset now)
    {
        (StoredEvent published, EventIdentity identity, List<Found> rows) = candidate;
        Known[] earlier = [.. rows.Select(row => row.Earlier).OfType<Known>()];
        if (FindRepetition(candidate, earlier) is { } repetition)
            return repetition;
        long salt = _database.Environment.NewAscendingId();
        (EventRoute Route, Subscriber Subscriber)[] all =
        [
            .. subscribers.SelectMany(one => one.Route(published, salt), (one, route) => (route, one)),
        ];
        if (all.Length > MaxRoutes)
            return Reject(
                new QuotaExceededException(
                    "MaxEventHandlers",
                    $"The event has {all.Length:N0} handlers, and the limit is {MaxRoutes:N0}. Delete some of them."
                )
            );
        // The handlers of a repetition get the stored original, whose data can differ.
        byte[]? whole = earlier.Length == 0 ? published.ToByteArray() : null;
        if (whole is not null)
            _log.Insert(_transaction, tenant, identity, published, whole, now);
        var routed = new RoutedEvent(tenant, EventLog.NumberOf(tenant, identity), published, now);
        List<IEnumerable<InboxPage>> pages = [];
        foreach ((EventRoute route, Subscriber subscriber) in all)
        {
            List<QueuedEvent> queued = EventRouter.Add(_transaction, routed, route, subscriber.Routing).Rows;
            if (whole?.Length <= InboxTable.MaxSmallBytes && route.IsPlain)
                pages.Add(queued.Select(row => PageOf(row, route, subscriber, whole)));
        }
        EventRoute[] added = [.. all.Select(one => one.Route)];
        string[] deployments = [.. added.Select(route => route.Deployment).Distinct()];
        return new(IsDuplicate: earlier.Length > 0, deployments, added) { Pages = pages.SelectMany(page => page) };
    }

    private InboxPage PageOf(QueuedEvent queued, EventRoute route, Subscriber subscriber, byte[] whole)
    {
        var target = new ProgramId(_tenant, route.Target);
        var row = new InboxRow(target, route.IdempotencyKey, InboxKind.Event, queued.Number, Revision: 0)
        {
            Function = route.Function,
            Payload = whole,
            Position = queued.Position,
            Event = queued.Event,
            PublishedAt = queued.PublishedAt,
            IsSerial = route.IsSerial,
            Routing = subscriber.Routing,
            IsFirstAttempt = true,
        };
        return new InboxPage([row], subscriber);
    }
}
