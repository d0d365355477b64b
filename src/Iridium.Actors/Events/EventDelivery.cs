using Iridium.Actors.Diagnostics;
using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Events;

/// <summary>
/// Sends stored events to their instances, as calls with idempotency keys. The node that has stored or woken one does
/// so at once, and the scheduler repeats what is left, so several nodes may try. It is thread-safe.
/// </summary>
/// <remarks>
/// An event is sent only when its instance has accepted those before it, which keeps the order. Nothing here is needed
/// after a crash, and an event that is held takes no memory. <see cref="EventTable"/> says why none is accepted twice.
/// </remarks>
internal sealed class EventDelivery(StoreSession session, Transmitter transmitter, TimeProvider time, ILogger logger)
{
    /// <summary>The events that one deployment has in flight. Its other instances take turns.</summary>
    private const int MaxInFlight = 256;

    /// <summary>The instances of one deployment that may wait for a turn. The scheduler finds the rest.</summary>
    private const int MaxLines = 4096;

    /// <summary>How many held events of a deployment are tried in a pass, unless one of them gets through.</summary>
    private const int HeldPage = 32;

    /// <summary>How many events of an instance one read returns.</summary>
    private const int LinePage = 4;

    /// <summary>The reason is stored with a held event, so a long error must not inflate its row.</summary>
    private const int MaxReasonLength = 1000;

    /// <summary>Bounds the wait for a silent instance. The event stays in the store and is sent again.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly KeyedRuns<ProgramId> _lines = new(logger);
    private readonly KeyedRuns<long> _passes = new(logger);
    private readonly KeyedRuns<string> _offers = new(logger);
    private readonly KeyedTurns _ofDeployment = new(MaxInFlight);
    private readonly KeyedTurns _ofTenant = new(4 * MaxInFlight);
    private readonly KeyedTurns _largeOfDeployment = new(1);
    private readonly KeyedTurns _largeOfNode = new(WatchDelivery.MaxLargeInFlight);

    /// <summary>Each hold is a transaction, and on SQLite the commits of all tenants queue behind those.</summary>
    private readonly KeyedTurns _holdsOfTenant = new(4);

    /// <summary>Delivers an instance's events until none is left, or one is held.</summary>
    /// <param name="known">Its only event, and the latest deletion before that was stored. It saves a read.</param>
    public void Nudge(ProgramId target, (DeliveryRow Row, long Deletion)? known = null)
    {
        // A line that has to wait for its turn must not keep an event in memory.
        if (_ofTenant.CountOf(target.Tenant) >= MaxInFlight)
            known = null;
        _ = _lines.Start(target, () => DeliverAsync(target, known, isEarly: false));
    }

    /// <summary>Starts a pass for each lane that has due rows, unless one is running.</summary>
    public async Task NudgeAllAsync()
    {
        if (session.Store is not { } store)
            return;
        foreach (DueLane lane in await store.Events.ListDueLanesAsync().ConfigureAwait(false))
            _ = _passes.Start(lane.Id, () => DeliverAsync(lane), follows: false);
    }

    /// <summary>Tries the events that wait for <c>MaxPrograms</c>, because a program of their tenant is gone.</summary>
    public void OfferRoom(string tenant) => _ = _offers.Start(tenant, async () =>
        {
            // Usually there is room for one, and each refusal costs an activation.
            for (int size = 1; session.Store is { } store; size = Math.Min(2 * size, HeldPage))
            {
                var targets = await store.Events.ListWaitingForRoomAsync(tenant, size).ConfigureAwait(false);
                if (!await WaitForProgressAsync(Start(tenant, targets, isEarly: true)).ConfigureAwait(false))
                    break;
            }
            return true;
        });

    /// <summary>Delivers the due rows of a lane, for as long as that makes progress.</summary>
    /// <inheritdoc cref="EventTable.ListDueLanesAsync" path="/param"/>
    public async Task<bool> DeliverAsync(DueLane lane, TimeSpan ahead = default)
    {
        int size = lane.IsHeld ? HeldPage : MaxLines / 4;
        while (session.Store is { } store)
        {
            (string[] targets, int followers) = await store
                .Events.TakeDueAsync(lane, size, ahead)
                .ConfigureAwait(false);
            Task<bool>[] lines = Start(lane.Tenant, targets, isEarly: false);
            bool hasProgressed = followers > 0 || await WaitForProgressAsync(lines).ConfigureAwait(false);
            if (!hasProgressed || (followers == 0 && targets.Length < size))
                return hasProgressed;
        }
        return false;
    }

    private Task<bool>[] Start(string tenant, IEnumerable<string> targets, bool isEarly) =>
        [
            .. from name in targets
            let target = new ProgramId(tenant, name)
            select _lines.Start(target, () => DeliverAsync(target, known: null, isEarly)),
        ];

    private async Task<bool> WaitForProgressAsync(Task<bool>[] lines)
    {
        Task all = Task.WhenAll(lines);
        await all.WaitAsync(WatchDelivery.PageTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return lines.Any(line => line is { IsCompleted: true, Result: true });
    }

    /// <param name="isEarly">Whether it tries an event whose next attempt lies in the future.</param>
    /// <returns>Whether anything has changed, apart from a further refusal of a held event.</returns>
    private async Task<bool> DeliverAsync(ProgramId target, (DeliveryRow Row, long Deletion)? known, bool isEarly)
    {
        string deployment = $"{target.Tenant}/{target.Deployment}";
        if (_ofDeployment.CountOf(deployment) >= MaxLines)
            return false;
        bool hasProgressed = false;
        for (int attempts = 1; session.Store is { Events: var events }; attempts++, known = null)
        {
            using KeyedTurns.Turn own = await _ofDeployment.TakeAsync(deployment).ConfigureAwait(false);
            using KeyedTurns.Turn shared = await _ofTenant.TakeAsync(target.Tenant).ConfigureAwait(false);
            // The number comes first. If an event is accepted after the read, and its instance is deleted, this copy is
            // older than that deletion, and does not run in a successor.
            long deletion = known?.Deletion ?? transmitter.LatestDeletion.Value ?? 0;
            IReadOnlyList<DeliveryRow> rows = known is { Row: var only }
                ? [only]
                : await events.ReadLineAsync(target, LinePage, EventTable.MaxSmallBytes).ConfigureAwait(false);
            if (rows is not [var first, ..] || (first.IsPostponed && !isEarly))
                break;
            (int accepted, IResponse? refusal) = await SendAsync(target, rows, deletion, events).ConfigureAwait(false);
            hasProgressed |= accepted > 0;
            if (refusal is null && accepted < LinePage)
                break;
            // Only a row that was read as the first can be held. The due times of the others have changed since.
            if (accepted > 0)
                attempts = 0;
            else if (EventPolicy.FindPause(refusal!, first, attempts) is { } pause)
                await Task.Delay(pause, time).ConfigureAwait(false);
            else if (await HoldAsync(target, first, refusal!, events).ConfigureAwait(false))
                return hasProgressed || first.Refusals == 0;
        }
        return hasProgressed;
    }

    private async Task<bool> HoldAsync(ProgramId target, DeliveryRow row, IResponse refusal, EventTable events)
    {
        Coverage.Reach(RareBranch.EventHeld);
        (EventObstacle obstacle, string reason, TimeSpan delay) = EventPolicy.Hold(refusal, row);
        using KeyedTurns.Turn turn = await _holdsOfTenant.TakeAsync(target.Tenant).ConfigureAwait(false);
        return await events.HoldAsync(row, obstacle, Excerpt.Of(reason, MaxReasonLength), delay).ConfigureAwait(false);
    }

    /// <summary>Sends one event after the other, until one is turned away.</summary>
    private async Task<(int Accepted, IResponse? Refusal)> SendAsync(
        ProgramId target,
        IReadOnlyList<DeliveryRow> rows,
        long deletion,
        EventTable events
    )
    {
        foreach ((int index, DeliveryRow row) in rows.Index())
        {
            IResponse response = row.Event is null
                ? await SendLargeAsync(target, row, deletion, events).ConfigureAwait(false)
                : await SendAsync(target, row, deletion).ConfigureAwait(false);
            if (response is not Accepted)
                return (index, response);
        }
        return (rows.Count, null);
    }

    /// <summary>Reads a large event in a turn of its deployment and of the node, which bounds their memory.</summary>
    private async Task<IResponse> SendLargeAsync(ProgramId target, DeliveryRow large, long deletion, EventTable events)
    {
        string deployment = $"{target.Tenant}/{target.Deployment}";
        using KeyedTurns.Turn own = await _largeOfDeployment.TakeAsync(deployment).ConfigureAwait(false);
        using KeyedTurns.Turn shared = await _largeOfNode.TakeAsync("").ConfigureAwait(false);
        IReadOnlyList<DeliveryRow> rows = await events.ReadLineAsync(target, 1, int.MaxValue).ConfigureAwait(false);
        return rows is [var row] && row.Route == large.Route
            ? await SendAsync(target, row, deletion).ConfigureAwait(false)
            : new Busy("its events have changed");
    }

    private async Task<IResponse> SendAsync(ProgramId target, DeliveryRow row, long deletion)
    {
        Invoke call = StoredEvent.Parser.ParseFrom(row.Event).ToCall(row.Route, row.Number, row.Event!);
        var request = new PendingRequest(target, call) { FailsWhenBusy = true, LatestDeletion = deletion };
        try
        {
            return await transmitter.SendAsync(request, Timeout, CancellationToken.None).ConfigureAwait(false);
        }
        catch (IridiumTimeoutException late)
        {
            return new Failed(FailureKind.NodeUnavailable, late.Message);
        }
    }
}
