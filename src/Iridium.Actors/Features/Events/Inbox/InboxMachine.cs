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

    /// <inheritdoc cref="EventRouter.PinAsync"/>
    public sealed record Pin(InboxRow Row, Subscriber Subscriber, int Version) : InboxChange;

    /// <inheritdoc cref="EventRouter.RerouteAsync(string, Subscriber)"/>
    public sealed record Reroute(Subscriber Subscriber, long Generation) : InboxChange;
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

    /// <summary>Beyond this many positions, all are forgotten, which costs each instance one longer read.</summary>
    private const int MaxPositions = 100_000;

    /// <summary>A row that cannot be changed is usually locked by a commit.</summary>
    private static readonly TimeSpan ConflictPause = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<InboxQueue, Delivery> _deliveries = [];
    private readonly Dictionary<string, List<Group>> _groups = [];

    /// <summary>Each tenant's deliveries with a large payload. Only the first can be reading or sending it.</summary>
    private readonly Dictionary<string, Queue<Delivery>> _largeOfTenant = [];
    private readonly Queue<string> _waitingForLarge = [];

    /// <summary>The state of each deployment for which all its rows are known to be routed.</summary>
    private readonly Dictionary<(string Tenant, string Deployment), Routing> _routed = [];

    /// <summary>Each instance has no event before its position, until its deployment is routed again.</summary>
    private readonly Dictionary<ProgramId, (Routing Routing, long Position)> _positions = [];
    private int _large;

    /// <summary>Delivers a queue, or has a delivery in flight read it again.</summary>
    /// <param name="found">The row for which a scan asks; otherwise null.</param>
    /// <returns>False if too many queues of its group wait.</returns>
    public bool Nudge(InboxQueue queue, DueRow? found = null)
    {
        if (queue.Notice is null && found?.Position < _positions.GetValueOrDefault(queue.Target).Position)
            _positions.Remove(queue.Target);
        if (!_deliveries.TryGetValue(queue, out Delivery? delivery))
        {
            Group group = GroupOf(queue);
            if (group.Members >= MaxWaiting)
                return false;
            _deliveries[queue] = delivery = new Delivery(queue, group);
            group.Members++;
            group.Waiting.Enqueue(delivery);
        }
        delivery.IsNudged = true;
        if (found is not null)
            delivery.FoundAt = Math.Min(found.Position, delivery.FoundAt ?? long.MaxValue);
        OnPaused(queue);
        StartNext(queue.Target.Tenant);
        return true;
    }

    /// <summary>Delivers a queue that has just been written. It needs no read, unless it must wait.</summary>
    public void OnPublished(InboxPage page)
    {
        var queue = new InboxQueue(page.Rows[0].Target);
        Group group = GroupOf(queue);
        Routing? routing = _routed.GetValueOrDefault((queue.Target.Tenant, queue.Target.Deployment));
        bool isNext = group is { IsOpen: true, Waiting.Count: 0 } && HasRoom(_groups[queue.Target.Tenant]);
        if (!isNext || _deliveries.ContainsKey(queue) || routing != Routing.Of(page.Subscriber!, host.Generation))
        {
            Nudge(queue);
            return;
        }
        _deliveries[queue] = new Delivery(queue, group) { Routing = routing };
        group.Members++;
        group.InFlight++;
        OnRead(queue, page);
    }

    public void OnRead(InboxQueue queue, InboxPage page)
    {
        Delivery delivery = _deliveries[queue];
        (delivery.Page, delivery.Index) = (page, 0);
        if (page.Subscriber is { } subscriber && !IsRouted(delivery, subscriber))
            Reroute(delivery, subscriber);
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
            && delivery.PinnedEvent != row.Event
            && InboxPolicy.FindVersion(row, response, subscriber) is { } version
        )
            host.Write(queue, new InboxChange.Pin(row, subscriber, version));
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
            case InboxChange.Reroute(var subscriber, long generation):
                if (_routed.Count >= MaxPositions)
                    _routed.Clear();
                _routed[(queue.Target.Tenant, subscriber.Deployment)] = Routing.Of(subscriber, generation);
                Repeat(delivery);
                break;
            case InboxChange.Pin pin:
                delivery.PinnedEvent = pin.Row.Event;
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

    private static bool HasRoom(List<Group> groups) =>
        groups.Sum(group => group.Deployment is null ? 0 : group.InFlight) < MaxOfTenant;

    private Group GroupOf(InboxQueue queue)
    {
        string? deployment = queue.Notice is null ? queue.Target.Deployment : null;
        _groups.TryAdd(queue.Target.Tenant, []);
        List<Group> groups = _groups[queue.Target.Tenant];
        if (groups.Find(group => group.Deployment == deployment) is { } known)
            return known;
        groups.Add(new Group(deployment));
        return groups[^1];
    }

    private void StartNext(string tenant)
    {
        while (_groups.GetValueOrDefault(tenant) is { } groups)
        {
            bool hasRoom = HasRoom(groups);
            if (groups.Find(group => group.CanStart && (hasRoom || group.Deployment is null)) is not { } next)
                return;
            groups.Remove(next);
            groups.Add(next);
            next.InFlight++;
            Read(next.Waiting.Dequeue());
        }
    }

    private void Read(Delivery delivery)
    {
        ProgramId target = delivery.Queue.Target;
        delivery.IsNudged = false;
        delivery.Routing = _routed.GetValueOrDefault((target.Tenant, target.Deployment));
        (Routing routing, long position) = _positions.GetValueOrDefault(target);
        host.Read(delivery.Queue, ReferenceEquals(routing, delivery.Routing) ? position : 0, delivery.IsLarge);
    }

    /// <remarks>
    /// It is not enough that the queue's own rows are current. An earlier event can still wait for a plain handler that
    /// has since become one of this instance.
    /// </remarks>
    private bool IsRouted(Delivery delivery, Subscriber subscriber) =>
        delivery.Routing == Routing.Of(subscriber, host.Generation)
        && delivery.Page!.Rows.All(row => row.Routing == subscriber.Routing);

    private void Reroute(Delivery delivery, Subscriber subscriber)
    {
        Routing? latest = _routed.GetValueOrDefault((delivery.Queue.Target.Tenant, subscriber.Deployment));
        if (delivery.Group.Rerouting is not null || !ReferenceEquals(latest, delivery.Routing))
        {
            Repeat(delivery);
            return;
        }
        delivery.Group.Rerouting = delivery;
        host.Write(delivery.Queue, new InboxChange.Reroute(subscriber, host.Generation));
    }

    private void SendNext(Delivery delivery)
    {
        InboxRow row = delivery.Page!.Rows[delivery.Index];
        if (row.Kind == InboxKind.Event && !EventNames.IsOwnName(row.Target.Name))
        {
            if (_positions.Count >= MaxPositions)
                _positions.Clear();
            _positions[row.Target] = (delivery.Routing!, row.Position);
        }
        if (row.Payload is not null)
            host.Send(delivery.Queue, row, delivery.Page);
        else if (delivery.IsLarge)
            OnAnswer(delivery.Queue, new Failed(FailureKind.StoreUnavailable, "its data is missing from the store"));
        else
            WaitForLarge(delivery);
    }

    private void OnDelivered(Delivery delivery, InboxRow row, Failed? refusal)
    {
        delivery.HasProgressed = true;
        delivery.PinnedEvent = null;
        delivery.Attempts = 0;
        delivery.Index++;
        if (row.Kind != InboxKind.Event)
            host.Write(delivery.Queue, new InboxChange.Complete(row) { Refusal = refusal });
        else if (delivery.Index < delivery.Page!.Rows.Count)
            SendNext(delivery);
        else if (delivery.IsLarge || delivery.Index == InboxTable.PageRows)
            Repeat(delivery);
        else
            Finish(delivery);
    }

    private void WaitForLarge(Delivery delivery)
    {
        string tenant = delivery.Queue.Target.Tenant;
        if (_largeOfTenant.TryAdd(tenant, []))
            _waitingForLarge.Enqueue(tenant);
        _largeOfTenant[tenant].Enqueue(delivery);
        StartLarge();
    }

    private void StartLarge()
    {
        while (_large < MaxLarge && _waitingForLarge.TryDequeue(out string? tenant))
        {
            _large++;
            Delivery first = _largeOfTenant[tenant].Peek();
            first.IsLarge = true;
            Read(first);
        }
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
        (Group group, string tenant) = (delivery.Group, delivery.Queue.Target.Tenant);
        group.InFlight--;
        if (group.Rerouting == delivery)
            group.Rerouting = null;
        if (delivery.IsLarge)
        {
            _large--;
            _largeOfTenant[tenant].Dequeue();
            if (_largeOfTenant[tenant].Count > 0)
                _waitingForLarge.Enqueue(tenant);
            else
                _largeOfTenant.Remove(tenant);
        }
        (delivery.Page, delivery.IsLarge, delivery.IsPaused) = (null, false, false);
        if (delivery.IsNudged)
            group.Waiting.Enqueue(delivery);
        else
            Remove(delivery);
        StartLarge();
        StartNext(tenant);
    }

    private void Remove(Delivery delivery)
    {
        string tenant = delivery.Queue.Target.Tenant;
        _deliveries.Remove(delivery.Queue);
        delivery.Group.Members--;
        if (delivery.Group.Members == 0)
            _groups[tenant].Remove(delivery.Group);
        if (_groups[tenant].Count == 0)
            _groups.Remove(tenant);
        host.End(delivery.Queue, delivery.HasProgressed);
    }

    /// <remarks>It has the version, because other nodes can route rows between a deploy and its rollback.</remarks>
    private sealed record Routing(long Generation, int Version, long Handlers)
    {
        public static Routing Of(Subscriber subscriber, long generation) =>
            new(generation, subscriber.Version, subscriber.Routing);
    }

    /// <param name="deployment">Null for a tenant's notices.</param>
    private sealed class Group(string? deployment)
    {
        public string? Deployment => deployment;

        public Queue<Delivery> Waiting { get; } = [];

        public int Members { get; set; }

        public int InFlight { get; set; }

        /// <summary>The delivery that has the deployment's rows routed again, while the others wait.</summary>
        public Delivery? Rerouting { get; set; }

        public bool IsOpen => InFlight < MaxOfGroup && Rerouting is null;

        public bool CanStart => Waiting.Count > 0 && IsOpen;
    }

    private sealed class Delivery(InboxQueue queue, Group group)
    {
        public InboxQueue Queue => queue;

        public Group Group => group;

        /// <summary>For what its deployment was known to be routed when the page was asked for.</summary>
        public Routing? Routing { get; set; }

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

        /// <summary>A worker that lies about its version must not have a row routed again without a pause.</summary>
        public long? PinnedEvent { get; set; }

        public bool HasProgressed { get; set; }
    }
}
