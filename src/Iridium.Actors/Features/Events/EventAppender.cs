using Google.Protobuf;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Events;

/// <summary>A handler that gets an event, and the version that has it.</summary>
internal sealed record Addressee(EventRoute Route, Subscriber Subscriber);

/// <summary>An event with the handlers that its tenant's known subscribers give it.</summary>
internal sealed record AddressedEvent(StoredEvent Event, Addressee[] Addressees)
{
    public EventIdentity Identity { get; } = EventIdentity.Of(Event);

    /// <summary>The serialized event.</summary>
    public byte[] Whole { get; } = Event.ToByteArray();
}

/// <summary>Stores some events of one tenant with their runs, as a part of a transaction.</summary>
/// <remarks>
/// <see cref="Begin"/> adds the first statements, so the tenants of a transaction share their round trip. A single
/// event in a shared transaction is written at once, on the condition that nothing about it is unusual. Any other waits
/// for the queries that tell what is.
/// </remarks>
internal sealed class EventAppender(
    EventLog log,
    SqlTransaction transaction,
    string tenant,
    long tenantId,
    DateTimeOffset now
)
{
    /// <summary>The most handlers of one event.</summary>
    public const int MaxHandlers = 4096;

    private Written? _attempt;
    private SqlQuery<long>? _locked;
    private (AddressedEvent Event, SqlQuery<Found> Found)[] _candidates = [];

    /// <param name="ContentHash">That of the stored event of the same id; null if there is none.</param>
    /// <param name="IsUnheard">Whether that event has its data, and no run.</param>
    private sealed record Found(long? ContentHash, bool IsUnheard, bool HasUnrouted);

    /// <param name="Insert">It has a row if the event was stored.</param>
    /// <param name="Queued">The row of the inbox for each addressee that has one so far.</param>
    private sealed record Written(AddressedEvent Event, SqlStatement Insert, List<SqlQuery<QueuedEvent>> Queued);

    /// <summary>Whether the transaction must be flushed before <see cref="Complete"/>.</summary>
    public bool NeedsResults => _attempt is null || _attempt.Queued.Count < _attempt.Event.Addressees.Length;

    /// <summary>Locks the tenant, if the subscribers that have given the events their handlers are current.</summary>
    /// <param name="isShared">Whether other tenants wait for the transaction, so it must not wait for a lock.</param>
    public void Begin(KnownSubscribers known, AddressedEvent[] events, bool isShared)
    {
        SqlText locked = known.LockIfCurrent(SqlText.If(isShared, Db.SkipLocked, Db.Lock));
        if (isShared && events is [var only])
        {
            _attempt = Write(only, $"FROM ({locked}) t WHERE NOT {EventFanout.HasUnrouted(tenantId)}");
            return;
        }
        _locked = transaction.Add<long>(locked);
        _candidates = Array.ConvertAll(events, one => (one, Find(one)));
    }

    /// <summary>Adds the remaining statements.</summary>
    /// <param name="mayQueue">Whether to log an event behind unrouted ones.</param>
    /// <returns>
    /// What has become of the first events, once the transaction is committed. It is empty if the subscribers have
    /// changed, or if the events need a transaction of their own, or must wait for unrouted ones.
    /// </returns>
    public IEnumerable<Publication> Complete(bool mayQueue)
    {
        if (_attempt is not null)
        {
            if (_attempt.Insert.Count > 0)
                QueueRest(_attempt);
            return new[] { _attempt }.Where(one => one.Insert.Count > 0).Select(Describe);
        }
        if (_locked is not { Count: > 0 } || (_candidates[0].Found.Rows[0].HasUnrouted && !mayQueue))
            return [];
        List<Publication> publications = [];
        foreach ((AddressedEvent one, SqlQuery<Found> found) in _candidates)
        {
            publications.Add(Append(one, found.Rows[0]));
            if (publications[^1] is { Rejection: not null } or { IsUnrouted: true })
                break;
        }
        return publications;
    }

    /// <summary>Adds an event whose id is new, with all its runs. The transaction holds the tenant's lock.</summary>
    public Publication Store(AddressedEvent addressed)
    {
        Written written = Write(addressed, from: null);
        QueueRest(written);
        return Describe(written);
    }

    private static Publication Reject(IridiumException rejection) =>
        new(IsDuplicate: false, [], []) { Rejection = rejection };

    private SqlQuery<Found> Find(AddressedEvent addressed) =>
        transaction.Add(
            $"""
            SELECT e.content_hash, {EventFanout.HasUnrouted(tenantId)} AS has_unrouted,
                e.data IS NOT NULL AND (SELECT 1 FROM iridium_run r {Db.Index("iridium_run_event")}
                    WHERE r.tenant = e.tenant AND r.event = e.number LIMIT 1) IS NULL AS is_unheard
            FROM (SELECT 1) one LEFT JOIN iridium_event e ON {EventLog.Is($"{tenantId}", addressed.Identity)}
            """,
            row => new Found(row.LongOrNull("content_hash"), row.Bool("is_unheard"), row.Bool("has_unrouted"))
        );

    private Publication Append(AddressedEvent addressed, Found found)
    {
        (StoredEvent published, Addressee[] addressees) = addressed;
        bool isKnown = found.ContentHash is not null;
        if (isKnown && found.ContentHash != addressed.Identity.ContentHash)
            return Reject(
                new IdempotencyKeyConflictException(
                    $"The source '{published.Source}' has already used the id '{published.Id}' for an event with "
                        + "another type, subject or deployment. This one was not stored. Give each event an id of "
                        + "its own."
                )
            );
        // The original may be among the unrouted events, and this acknowledges it.
        if (isKnown && !(found.IsUnheard && addressees.Length > 0))
            return new(IsDuplicate: true, [], []) { IsUnrouted = found.HasUnrouted };
        if (addressees.Length > MaxHandlers)
            return Reject(
                new QuotaExceededException(
                    "MaxEventHandlers",
                    $"The event has more than {MaxHandlers:N0} handlers, which is the limit. Delete some of them."
                )
            );
        if (!isKnown && !found.HasUnrouted && addressees.Length <= EventFanout.MaxRoutes)
            return Store(addressed);
        // The handlers of a repetition get the stored original, whose data can differ.
        log.Fanout.Add(transaction, tenantId, published, now);
        return new(isKnown, [], []) { IsUnrouted = true };
    }

    /// <summary>Adds an event. On PostgreSQL, the same statement adds the rows of its first handler.</summary>
    /// <param name="from">The rest of a query that has a row if the event is to be stored; null for always.</param>
    private Written Write(AddressedEvent addressed, SqlText? from)
    {
        (StoredEvent header, Addressee[] addressees) = addressed;
        SqlText insert = log.Insert(tenantId, addressed.Identity, header, addressed.Whole, now, from);
        if (addressees is not [var first, ..] || !transaction.CanChainWrites)
            return new(addressed, transaction.Add<long>($"{insert} RETURNING number"), []);
        var routed = new RoutedEvent(tenantId, $"e.number", header, now);
        SqlQuery<QueuedEvent> all = EventRouter.Add(transaction, routed, first.Route, first.Subscriber.Routing, insert);
        return new(addressed, all, [all]);
    }

    private void QueueRest(Written written)
    {
        SqlText number = EventLog.NumberOf(tenantId, written.Event.Identity);
        var routed = new RoutedEvent(tenantId, number, written.Event.Event, now);
        foreach ((EventRoute route, Subscriber subscriber) in written.Event.Addressees[written.Queued.Count..])
            written.Queued.Add(EventRouter.Add(transaction, routed, route, subscriber.Routing));
    }

    private Publication Describe(Written written)
    {
        byte[] whole = written.Event.Whole;
        EventRoute[] routes = Array.ConvertAll(written.Event.Addressees, one => one.Route);
        return new(IsDuplicate: false, [.. routes.Select(route => route.Deployment).Distinct()], routes)
        {
            Pages =
                from one in written.Event.Addressees.Zip(written.Queued)
                where one.First.Route.IsPlain && whole.Length <= InboxTable.MaxSmallBytes
                from queued in one.Second.Rows
                select PageOf(queued, one.First.Route, one.First.Subscriber, whole),
        };
    }

    private InboxPage PageOf(QueuedEvent queued, EventRoute route, Subscriber subscriber, byte[] whole)
    {
        var target = new ProgramId(tenant, route.Target);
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
