using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Node;

/// <summary>
/// Sends stored events to their instances, as calls with idempotency keys. The node that has stored or woken one does
/// so at once, and the scheduler repeats what is left, so several nodes may try. It is thread-safe.
/// </summary>
/// <remarks>
/// Only the first event of an instance is ever sent, which keeps the order. Nothing here is needed after a crash, and
/// an event that is held takes no memory. <see cref="EventTable"/> says why none is accepted twice.
/// </remarks>
internal sealed class EventDelivery(StoreSession session, Transmitter transmitter, TimeProvider time, ILogger logger)
{
    /// <summary>The events that one deployment has in flight. Its other instances take turns.</summary>
    private const int MaxInFlight = 256;

    /// <summary>The instances of one deployment that may wait for a turn. The scheduler finds the rest.</summary>
    private const int MaxLines = 4096;

    /// <summary>How many held events of a deployment are tried in a pass, unless one of them gets through.</summary>
    private const int HeldPage = 32;

    private const int MaxLargeInFlight = 4;
    private const int MaxReasonLength = 1000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a pass waits for a page before it leaves the rest to the next pass.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(string Tenant, string Deployment), Group> _groups = [];
    private readonly HashSet<long> _passes = [];
    private readonly SemaphoreSlim _largeTurns = new(MaxLargeInFlight);

    /// <summary>Delivers an instance's events until none is left, or one is held.</summary>
    /// <param name="known">Its only event, and the latest deletion before that was stored. It saves a read.</param>
    public void Nudge(ProgramId target, (DeliveryRow Row, long Deletion)? known = null) =>
        _ = Start(target, known, isOverdue: false);

    /// <summary>Starts a pass for each lane that has due rows, unless one is running.</summary>
    public async Task NudgeAllAsync()
    {
        foreach (
            DueLane lane in session.Store is { } store
                ? await store.Events.ListDueLanesAsync().ConfigureAwait(false)
                : []
        )
        {
            lock (_passes)
            {
                if (_passes.Add(lane.Id))
                    _ = Task.Run(() => RunPassAsync(lane));
            }
        }
    }

    /// <summary>Delivers the due rows of a lane, for as long as that makes progress.</summary>
    /// <inheritdoc cref="EventTable.ListDueLanesAsync" path="/param"/>
    public async Task DeliverAsync(DueLane lane, TimeSpan ahead = default)
    {
        int size = lane.IsHeld ? HeldPage : MaxLines / 4;
        while (session.Store is { } store)
        {
            IReadOnlyList<string> page = await store.Events.ListDueAsync(lane, size, ahead).ConfigureAwait(false);
            Task<bool>[] lines =
            [
                .. page.Distinct().Select(name => Start(new ProgramId(lane.Tenant, name), null, isOverdue: true)),
            ];
            await ((Task)Task.WhenAll(lines))
                .WaitAsync(Patience, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (page.Count < size || !lines.Any(line => line is { IsCompletedSuccessfully: true, Result: true }))
                return;
        }
    }

    private async Task RunPassAsync(DueLane lane)
    {
        await DeliverAsync(lane).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_passes)
            _passes.Remove(lane.Id);
    }

    /// <returns>Whether anything has changed, apart from a further refusal of a held event.</returns>
    private Task<bool> Start(ProgramId target, (DeliveryRow, long)? known, bool isOverdue)
    {
        lock (_groups)
        {
            if (!_groups.TryGetValue((target.Tenant, target.Deployment), out Group? group))
                _groups.Add((target.Tenant, target.Deployment), group = new Group());
            if (group.Lines.TryGetValue(target.Name, out Line? line))
            {
                line.IsNudged = true;
                line.IsOverdue |= isOverdue;
                return line.Run;
            }
            if (group.Lines.Count == MaxLines)
                return Task.FromResult(false);
            // A line that has to wait for its turn must not keep an event in memory.
            group.Lines.Add(
                target.Name,
                line = new Line(target)
                {
                    Known = group.Lines.Count < MaxInFlight ? known : null,
                    IsOverdue = isOverdue,
                }
            );
            return line.Run = Task.Run(() => RunAsync(group, line));
        }
    }

    private async Task<bool> RunAsync(Group group, Line line)
    {
        RequestMeter.Exempt();
        for (bool hasMore = true; Continues(group, line, hasMore); )
        {
            await group.Turns.WaitAsync().ConfigureAwait(false);
            try
            {
                hasMore =
                    session.Store is { } store && await AdvanceAsync(group, line, store.Events).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                // The row stays due. The store's session reports outages.
                hasMore = false;
                if (failure is not (StoreUnavailableException or ObjectDisposedException))
                    logger.OperationFailed(failure, $"Delivering an event to {line.Target}");
            }
            finally
            {
                group.Turns.Release();
            }
        }
        return line.HasProgressed;
    }

    /// <summary>Returns whether a line needs another look, and otherwise removes it.</summary>
    private bool Continues(Group group, Line line, bool hasMore)
    {
        lock (_groups)
        {
            if (hasMore || line.IsNudged)
            {
                line.IsNudged = false;
                return true;
            }
            group.Lines.Remove(line.Target.Name);
            if (group.Lines.Count == 0)
                _groups.Remove((line.Target.Tenant, line.Target.Deployment));
            return false;
        }
    }

    /// <summary>Makes one attempt with the first event of a line.</summary>
    /// <returns>Whether the line must be read again.</returns>
    private async Task<bool> AdvanceAsync(Group group, Line line, EventTable events)
    {
        // The number comes first. If the event is accepted after the read, and its instance is deleted, this copy is
        // older than that deletion, and does not run in a successor.
        long deletion = line.Known?.Deletion ?? transmitter.LatestDeletion.Value ?? 0;
        DeliveryRow? row = line.Known?.Row
            ?? await events.FindFirstAsync(line.Target, EventTable.MaxSmallBytes).ConfigureAwait(false);
        line.Known = null;
        if (row is null)
            return false;
        // A long line would otherwise fill each page of its lane, and keep the other lines from their turns.
        if (line.IsOverdue && row.HasFollowers)
        {
            line.IsOverdue = false;
            bool isHeld = await events.HoldAsync(line.Target, row, reason: null, TimeSpan.Zero).ConfigureAwait(false);
            line.HasProgressed |= isHeld && (row.Refusals == 0 || row.IsPostponed);
        }
        if (row.IsPostponed)
            return false;

        IResponse response =
            row.IsTenantSuspended ? new Busy($"tenant {line.Target.Tenant} is suspended") { IsSuspended = true }
            : row.Event is null ? await SendLargeAsync(group, line.Target, row, events).ConfigureAwait(false)
            : await SendAsync(line.Target, row, deletion).ConfigureAwait(false);
        DeliveryOutcome outcome = EventPolicy.Decide(response, row, line.Attempts + 1);
        line.Attempts = outcome is DeliveryOutcome.Repeat ? line.Attempts + 1 : 0;
        switch (outcome)
        {
            case DeliveryOutcome.Repeat repeat:
                await Task.Delay(repeat.Pause, time).ConfigureAwait(false);
                return true;
            case DeliveryOutcome.Hold hold:
                Coverage.Reach(RareBranch.EventHeld);
                line.HasProgressed |= row.Refusals == 0;
                return !await events
                    .HoldAsync(line.Target, row, Excerpt.Of(hold.Reason, MaxReasonLength), hold.Delay)
                    .ConfigureAwait(false);
            default:
                line.HasProgressed = true;
                return row.HasFollowers;
        }
    }

    /// <summary>Reads a large event in a turn of its deployment and of the node, which bounds their memory.</summary>
    private async Task<IResponse> SendLargeAsync(Group group, ProgramId target, DeliveryRow expected, EventTable events)
    {
        await group.LargeTurn.WaitAsync().ConfigureAwait(false);
        await _largeTurns.WaitAsync().ConfigureAwait(false);
        try
        {
            long deletion = transmitter.LatestDeletion.Value ?? 0;
            DeliveryRow? row = await events.FindFirstAsync(target, int.MaxValue).ConfigureAwait(false);
            return row?.Route == expected.Route
                ? await SendAsync(target, row, deletion).ConfigureAwait(false)
                : new Busy("its events have changed");
        }
        finally
        {
            _largeTurns.Release();
            group.LargeTurn.Release();
        }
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

    /// <summary>The instances of one deployment whose events this node is delivering.</summary>
    private sealed class Group
    {
        public Dictionary<string, Line> Lines { get; } = [];

        public SemaphoreSlim Turns { get; } = new(MaxInFlight);

        public SemaphoreSlim LargeTurn { get; } = new(1);
    }

    private sealed class Line(ProgramId target)
    {
        public ProgramId Target => target;

        public Task<bool> Run { get; set; } = null!;

        public (DeliveryRow Row, long Deletion)? Known { get; set; }

        /// <summary>Whether its rows may have changed since its latest read began.</summary>
        public bool IsNudged { get; set; }

        /// <summary>Whether the scheduler has found one of its rows.</summary>
        public bool IsOverdue { get; set; }

        public bool HasProgressed { get; set; }

        public int Attempts { get; set; }
    }
}
