using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Features.Events;

/// <summary>Performs the effects of an <see cref="InboxMachine"/>. One that fails ends in <c>OnFailed</c>.</summary>
internal interface IInboxHost
{
    /// <summary>Changes when the store has gone back in time.</summary>
    long Generation { get; }

    /// <summary>Calls <see cref="InboxMachine.OnRead"/>.</summary>
    void Read(InboxQueue queue, long from, bool isLarge);

    /// <summary>Calls <see cref="InboxMachine.OnAnswer"/>.</summary>
    void Send(InboxQueue queue, InboxRow row, InboxPage page);

    /// <summary>Calls <see cref="InboxMachine.OnWritten"/>.</summary>
    void Write(InboxQueue queue, InboxChange change);

    /// <summary>Calls <see cref="InboxMachine.OnPaused"/>.</summary>
    void Pause(InboxQueue queue, TimeSpan delay);

    /// <summary>Reports that a queue is empty, postponed or left to a later scan.</summary>
    /// <param name="hasProgressed">Whether anything has changed, apart from a further refusal.</param>
    void End(InboxQueue queue, bool hasProgressed);
}

internal abstract record InboxChange
{
    /// <inheritdoc cref="InboxTable.CompleteAsync"/>
    public sealed record Complete(InboxRow Row) : InboxChange
    {
        /// <summary>Why its program will never take it; otherwise null.</summary>
        public Failed? Refusal { get; init; }
    }

    /// <inheritdoc cref="InboxTable.PostponeAsync"/>
    public sealed record Postpone(InboxRow Row, Postponement Postponement) : InboxChange;

    /// <inheritdoc cref="InboxTable.QueueBehindAsync"/>
    public sealed record QueueBehind(InboxRow Row, long From) : InboxChange;

    /// <inheritdoc cref="EventRouter.ChooseAsync(InboxRow, Subscriber, int)"/>
    public sealed record Choose(InboxRow Row, Subscriber Subscriber, int Version) : InboxChange;
}

/// <summary>Decides which rows of the inbox one node delivers, and when. It has no I/O, clock or threads.</summary>
/// <remarks>
/// <para>
/// A queue is read, and its rows are sent one at a time until none is left or one is turned away. An event is sent
/// only when its instance has accepted those before it, which keeps the order. Nothing here is needed after a crash,
/// and several nodes can work on one queue; <see cref="InboxTable"/> says why no event is accepted twice.
/// </para>
/// <para>
/// The queues of a deployment take turns, and so do a tenant's deployments. Its notices are a group of their own, which
/// no limit on events holds up.
/// </para>
/// </remarks>
internal sealed class InboxMachine(IInboxHost host)
{
    /// <summary>The queues that a group, and all deployments of a tenant, have in flight.</summary>
    public const int MaxOfGroup = 256,
        MaxOfTenant = 4 * MaxOfGroup;

    /// <summary>The queues of a group that wait in memory. A scan finds the others.</summary>
    public const int MaxWaiting = 4096;

    /// <summary>The large payloads that the node holds. A tenant has at most one of them.</summary>
    public const int MaxLarge = 4;

    /// <summary>Beyond this many starts, all are forgotten, which costs each instance one longer read.</summary>
    private const int MaxStarts = 100_000;

    /// <summary>The group of a tenant's notices. The others have the names of their deployments.</summary>
    private const string Notices = "";

    /// <summary>A row that cannot be changed is usually locked by a commit.</summary>
    private static readonly TimeSpan ConflictPause = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<InboxQueue, Delivery> _deliveries = [];

    /// <summary>Each tenant's deliveries, by their groups.</summary>
    private readonly Dictionary<string, FairQueue<string, Delivery>> _turns = [];

    /// <summary>The deliveries with a large payload, by their tenants.</summary>
    private readonly FairQueue<string, Delivery> _large = new(maxOfParty: 1);

    private readonly Dictionary<ProgramId, Start> _starts = [];

    /// <summary>Delivers a queue, or has a delivery in flight read it again.</summary>
    /// <param name="found">The row for which a scan asks; otherwise null.</param>
    /// <returns>False if too many queues of its group wait.</returns>
    public bool Nudge(InboxQueue queue, DueRow? found = null)
    {
        if (queue.Notice is null && found?.Position < _starts.GetValueOrDefault(queue.Target).Position)
            _starts.Remove(queue.Target);
        if ((_deliveries.GetValueOrDefault(queue) ?? TryAdd(queue)) is not { } delivery)
            return false;
        delivery.IsNudged = true;
        if (found is not null && queue.Notice is null)
            delivery.FoundAt = Math.Min(found.Position, delivery.FoundAt ?? long.MaxValue);
        OnPaused(queue);
        StartNext(queue.Target.Tenant);
        return true;
    }

    /// <summary>Delivers a queue that has just been written. It needs no read, unless it must wait.</summary>
    public void OnPublished(InboxPage page)
    {
        var queue = new InboxQueue(page.Rows[0].Target);
        if (_deliveries.ContainsKey(queue) || TryAdd(queue) is null)
            return;
        // No other delivery of the tenant can start, or it would have done so already.
        if (TakeTurn(queue.Target.Tenant) is not null)
            OnRead(queue, page);
    }

    public void OnRead(InboxQueue queue, InboxPage page)
    {
        Delivery delivery = _deliveries[queue];
        (delivery.Page, delivery.Index) = (page, 0);
        if (delivery.Start.Position > 0 && delivery.Start.Version != page.Subscriber?.Version)
        {
            _starts.Remove(queue.Target);
            Repeat(delivery);
        }
        else if (page.Rows is not [var first, ..] || (queue.Notice is null && page.Subscriber is null))
            Finish(delivery);
        else if (!first.IsEarly)
            SendNext(delivery);
        else if (delivery.FoundAt is { } position && page.Rows.Count > 1)
            host.Write(queue, new InboxChange.QueueBehind(first, position));
        else
            Finish(delivery);
    }

    public void OnAnswer(InboxQueue queue, IResponse response)
    {
        Delivery delivery = _deliveries[queue];
        InboxRow row = delivery.Page!.Rows[delivery.Index];
        delivery.Attempts++;
        if (InboxPolicy.IsDelivered(row, response))
            OnDelivered(delivery, row, response as Failed);
        else if (
            delivery.Page.Subscriber is { } subscriber
            && delivery.ChosenEvent != row.Event
            && InboxPolicy.FindVersion(row, response, subscriber) is { } version
        )
            host.Write(queue, new InboxChange.Choose(row, subscriber, version));
        else if (InboxPolicy.FindPause(row, response, delivery.Attempts) is { } pause)
            Pause(delivery, pause);
        else
            host.Write(queue, new InboxChange.Postpone(row, InboxPolicy.Postpone(row, response)));
    }

    /// <param name="isApplied">False if the row has changed since it was read.</param>
    public void OnWritten(InboxQueue queue, InboxChange change, bool isApplied)
    {
        Delivery delivery = _deliveries[queue];
        switch (change)
        {
            case InboxChange.Choose choice:
                delivery.ChosenEvent = isApplied ? choice.Row.Event : null;
                delivery.HasProgressed = true;
                Repeat(delivery);
                break;
            case InboxChange.QueueBehind:
                delivery.HasProgressed |= isApplied;
                delivery.FoundAt = null;
                Finish(delivery);
                break;
            case var _ when !isApplied:
                Pause(delivery, ConflictPause);
                break;
            case InboxChange.Postpone(var row, _):
                Coverage.Reach(RareBranch.EventHeld);
                delivery.HasProgressed |= row.Attempts == 0;
                Finish(delivery);
                break;
            default:
                Finish(delivery);
                break;
        }
    }

    public void OnPaused(InboxQueue queue)
    {
        if (_deliveries.GetValueOrDefault(queue) is { IsPaused: true } delivery)
            Repeat(delivery);
    }

    /// <summary>The store has failed. The queue's first row stays due, and a scan finds it.</summary>
    public void OnFailed(InboxQueue queue)
    {
        _deliveries[queue].IsNudged = false;
        Finish(_deliveries[queue]);
    }

    private Delivery? TryAdd(InboxQueue queue)
    {
        var delivery = new Delivery(queue);
        if (!_turns.TryGetValue(queue.Target.Tenant, out FairQueue<string, Delivery>? turns))
            _turns[queue.Target.Tenant] = turns = new(MaxOfGroup);
        if (turns.WaitingOf(delivery.Group) + turns.InFlightOf(delivery.Group) >= MaxWaiting)
            return null;
        turns.Add(delivery.Group, delivery);
        return _deliveries[queue] = delivery;
    }

    private Delivery? TakeTurn(string tenant) =>
        _turns.GetValueOrDefault(tenant) is { } turns
            ? turns
                .Take((group, _) => group == Notices || turns.InFlight - turns.InFlightOf(Notices) < MaxOfTenant)
                ?.Item
            : null;

    private void StartNext(string tenant)
    {
        while (_large.InFlight < MaxLarge && _large.Take()?.Item is { } large)
        {
            large.IsLarge = true;
            Read(large);
        }
        while (TakeTurn(tenant) is { } next)
            Read(next);
    }

    private void Read(Delivery delivery)
    {
        Start known = delivery.Queue.Notice is null ? _starts.GetValueOrDefault(delivery.Queue.Target) : default;
        delivery.Start = known.Generation == host.Generation ? known : new(host.Generation, Version: 0, Position: 0);
        delivery.IsNudged = false;
        host.Read(delivery.Queue, delivery.Start.Position, delivery.IsLarge);
    }

    private void SendNext(Delivery delivery)
    {
        (InboxQueue queue, InboxPage page) = (delivery.Queue, delivery.Page!);
        InboxRow row = page.Rows[delivery.Index];
        // That event's handler may have become one of this instance. Even to ask for a turn would fire its timers.
        if (row.FollowsOtherRouting)
        {
            OnAnswer(queue, new Busy("an earlier event of its subject has yet to get the deployed handlers"));
            return;
        }
        if (row.Routing == page.Subscriber?.Routing && !EventNames.IsOwnName(row.Target.Name))
        {
            if (_starts.Count >= MaxStarts)
                _starts.Clear();
            _starts[row.Target] = delivery.Start with { Version = page.Subscriber.Version, Position = page.Start };
        }
        if (row.Payload is not null)
            host.Send(queue, row, page);
        else if (delivery.IsLarge)
            OnAnswer(queue, new Failed(FailureKind.StoreUnavailable, "its data is missing from the store"));
        else
        {
            _large.Add(queue.Target.Tenant, delivery);
            StartNext(queue.Target.Tenant);
        }
    }

    private void OnDelivered(Delivery delivery, InboxRow row, Failed? refusal)
    {
        delivery.HasProgressed = true;
        delivery.ChosenEvent = null;
        delivery.Attempts = 0;
        delivery.Index++;
        delivery.IsNudged |= row.Kind == InboxKind.Call && refusal is not null;
        // The commit that accepts an event or a call has deleted its row.
        if (row.Kind is not (InboxKind.Event or InboxKind.Call) || refusal is not null)
            host.Write(delivery.Queue, new InboxChange.Complete(row) { Refusal = refusal });
        // Only another node can have chosen this event's handlers, and the page lacks those that it has added.
        else if (row.Kind == InboxKind.Event && row.Routing != delivery.Page!.Subscriber!.Routing)
            Repeat(delivery);
        else if (delivery.Index < delivery.Page!.Rows.Count)
            SendNext(delivery);
        else if (delivery.IsLarge || delivery.Index == InboxTable.PageRows)
            Repeat(delivery);
        else
            Finish(delivery);
    }

    private void Pause(Delivery delivery, TimeSpan delay)
    {
        delivery.IsPaused = true;
        host.Pause(delivery.Queue, delay);
    }

    /// <summary>Has a queue read again, after the others of its group have had their turns.</summary>
    private void Repeat(Delivery delivery)
    {
        delivery.IsNudged = true;
        Finish(delivery);
    }

    private void Finish(Delivery delivery)
    {
        string tenant = delivery.Queue.Target.Tenant;
        FairQueue<string, Delivery> turns = _turns[tenant];
        turns.Complete(delivery.Group);
        if (delivery.IsLarge)
            _large.Complete(tenant);
        (delivery.Page, delivery.IsLarge, delivery.IsPaused) = (null, false, false);
        if (delivery.IsNudged)
            turns.Add(delivery.Group, delivery);
        else
        {
            _deliveries.Remove(delivery.Queue);
            if (turns is { Count: 0, InFlight: 0 })
                _turns.Remove(tenant);
            host.End(delivery.Queue, delivery.HasProgressed);
        }
        StartNext(tenant);
    }

    /// <summary>An instance has no event before this position, until a deploy moves one there.</summary>
    private readonly record struct Start(long Generation, int Version, long Position);

    private sealed class Delivery(InboxQueue queue)
    {
        public InboxQueue Queue => queue;

        public string Group { get; } = queue.Notice is null ? queue.Target.Deployment : Notices;

        /// <summary>From where the page was asked for.</summary>
        public Start Start { get; set; }

        public InboxPage? Page { get; set; }

        /// <summary>The row of the page that is being delivered.</summary>
        public int Index { get; set; }

        public int Attempts { get; set; }

        /// <summary>Whether its rows may have changed since they were asked for.</summary>
        public bool IsNudged { get; set; }

        /// <summary>The first position at which a scan has found a row due, and would do so again.</summary>
        public long? FoundAt { get; set; }

        public bool IsLarge { get; set; }

        public bool IsPaused { get; set; }

        /// <summary>A worker that lies about its version must not have handlers chosen again without a pause.</summary>
        public long? ChosenEvent { get; set; }

        public bool HasProgressed { get; set; }
    }
}
