using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Testing;

/// <summary>The clock of a node under test. It stands still, except in <see cref="AdvanceAsync"/>.</summary>
/// <remarks>
/// The node is <i>at rest</i> when no program can run, no host function is running, no request is on its way to a
/// program, nothing in the store is due, and no outbox has an event that can be published. Only a later time, or the
/// test, can then make a program continue.
/// </remarks>
public sealed class IridiumTestClock
{
    /// <summary>Bounds the programs that are read and woken at once when many are due together.</summary>
    private const int MaxWaking = 256;

    private readonly FakeTimeProvider _time;
    private readonly ClientContext _clients;
    private readonly IEnumerable<IEventRelay> _relays;

    /// <summary>A probe compares with the previous one, so there must be one at a time.</summary>
    private readonly SemaphoreSlim _permit = new(1);

    internal IridiumTestClock(FakeTimeProvider time, ClientContext clients, IEnumerable<IEventRelay> relays)
    {
        _time = time;
        _clients = clients;
        _relays = relays;
    }

    /// <summary>The time that programs, and the application's <see cref="TimeProvider"/>, see.</summary>
    public DateTimeOffset UtcNow => _time.GetUtcNow();

    /// <summary>
    /// How long, in real time, the node may take to come to rest after each timer. The default is 20 seconds, or no
    /// limit in a debugger.
    /// </summary>
    public TimeSpan RestTimeout { get; set; } =
        Debugger.IsAttached ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(20);

    /// <summary>
    /// Moves the clock from timer to timer, and waits at each until the node is at rest. It then applies retention.
    /// </summary>
    /// <param name="time">How far to move. <see cref="TimeSpan.Zero"/> only waits for rest.</param>
    /// <param name="cancellationToken">Leaves the clock at the timer that it has reached.</param>
    /// <exception cref="TimeoutException">
    /// The node was not at rest within <see cref="RestTimeout"/>. The message names the host function or the program.
    /// </exception>
    public async Task AdvanceAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        (NodeServices node, ProgramStore store) = await _clients.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        using var permit = await SemaphorePermit.TakeAsync(_permit, cancellationToken).ConfigureAwait(false);
        DateTimeOffset end = UtcNow + time;
        while (true)
        {
            DateTimeOffset next = await WaitForRestAsync(node, store, cancellationToken).ConfigureAwait(false);
            if (UtcNow >= end)
                break;
            _time.SetUtcNow(next < end ? next : end);
        }
        // The scheduler sweeps in real time, so what a test sees of ended programs would be a matter of luck.
        while (await store.Sweeper.SweepAsync(UtcNow, node.Clock.StoreNow).ConfigureAwait(false))
            cancellationToken.ThrowIfCancellationRequested();
    }

    /// <returns>When the next timer is due.</returns>
    private async Task<DateTimeOffset> WaitForRestAsync(
        NodeServices node,
        ProgramStore store,
        CancellationToken cancellationToken
    )
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(RestTimeout);
        var probe = new RestProbe();
        string cause = "Calls of the test wait to be admitted.";
        try
        {
            foreach (CallAdmission admission in _clients.Admissions)
                await admission.WaitForSubmissionsAsync(patience.Token).ConfigureAwait(false);
            // The store is read between two probes. If the second finds no action, that reading is still current.
            await ProbeAsync().ConfigureAwait(false);
            while (true)
            {
                cause = "An outbox has not published its events.";
                foreach (IEventRelay relay in _relays)
                    await relay.FlushAsync(patience.Token).ConfigureAwait(false);
                (DateTimeOffset stored, string? due) = await StartDueAsync(node, store, patience.Token)
                    .ConfigureAwait(false);
                cause = due ?? "Programs keep calling each other or the host, and never wait for a later time.";
                await ProbeAsync().ConfigureAwait(false);
                if (due is null && !probe.HasFoundAction)
                    return stored < probe.NextWakeUp ? stored : probe.NextWakeUp;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            string work = string.Join(' ', probe.ListWork().Order().Take(5).DefaultIfEmpty(cause));
            throw new TimeoutException(
                $"The clock stays at {UtcNow:u}, because the node has not come to rest within "
                    + $"{RestTimeout.TotalSeconds:0.###} s. {work} "
                    + "No time passes while a program or a host function runs, so neither may wait for the clock. If "
                    + $"the work is only slow, raise {nameof(RestTimeout)}."
            );
        }

        Task ProbeAsync()
        {
            patience.Token.ThrowIfCancellationRequested();
            probe = new RestProbe();
            probe.Visit([.. node.Transmitter.Actors, node.Routes.LocalNode, node.Routes.LocalRateLimits]);
            return probe.Answered.WaitAsync(patience.Token);
        }
    }

    /// <summary>Does now what the scheduler would do at its next tick.</summary>
    /// <returns>When the store next has work, and a sentence about what was due, if anything was.</returns>
    private async Task<(DateTimeOffset Next, string? Due)> StartDueAsync(
        NodeServices node,
        ProgramStore store,
        CancellationToken cancellationToken
    )
    {
        await store.Database.Storage.CountNearlyFullAsync().ConfigureAwait(false);
        if (await store.Health.SweepAsync(UtcNow).ConfigureAwait(false))
            return (UtcNow, "Deployments keep failing and recovering.");
        if (await store.Events.Fanout.SweepAsync(UtcNow).ConfigureAwait(false))
            return (UtcNow, "Events are still being routed to their handlers.");
        if (await node.Schedules.PublishDueAsync(store).ConfigureAwait(false))
            return (UtcNow, "The schedules of deployments are still being published.");
        // An event that was turned away waits for an operator, or for a commit that wakes it.
        TimeSpan ever = TimeSpan.FromDays(1);
        (InboxRange[] ranges, _) = await store
            .Inbox.PollAsync(UtcNow, ahead: ever, withHealth: node.Inbox.DeliversHealth)
            .ConfigureAwait(false);
        if (ranges.FirstOrDefault(one => one.State == InboxState.Due) is { } range)
        {
            await node
                .Inbox.DeliverAsync(new InboxScan(range, Ahead: ever))
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            return range.Deployment is null
                ? (UtcNow, $"A program or the health event handler does not take a notice of tenant {range.Tenant}.")
                : (UtcNow, $"Events of tenant {range.Tenant} keep being published or delivered.");
        }
        IReadOnlyList<DueProgram> programs = await store
            .Catalog.ListDueProgramsAsync(DateTimeOffset.MaxValue, after: null, MaxWaking)
            .ConfigureAwait(false);
        IReadOnlyList<ProgramId> stalled = await store.Catalog.ListStalledAsync(null, MaxWaking).ConfigureAwait(false);
        ProgramId[] due = [.. stalled, .. programs.TakeWhile(one => one.WakeAt <= UtcNow).Select(one => one.Id)];
        if (due.Length == 0 && await store.Stalls.SweepAsync(UtcNow).ConfigureAwait(false))
            return (UtcNow, "Deployments keep stalling and recovering.");
        if (due.Length == 0)
        {
            DateTimeOffset timer = programs.Count > 0 ? programs[0].WakeAt : DateTimeOffset.MaxValue;
            DateTimeOffset? occurrence = await store.Schedules.FindNextAsync(UtcNow).ConfigureAwait(false);
            return (occurrence < timer ? occurrence.Value : timer, null);
        }
        // The transmitter repeats these until they succeed, and the next probe waits for that.
        foreach (ProgramId program in due)
            node.Transmitter.Submit(new PendingRequest(program, new Wake()));
        return (UtcNow, $"'{due[0]}' is due, but cannot run. Describe it to see why.");
    }
}
