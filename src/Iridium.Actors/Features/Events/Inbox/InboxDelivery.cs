using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Events;

/// <summary>Tells the node's <see cref="InboxActor"/> where there is work. It is thread-safe.</summary>
/// <remarks>The node that has made a row due delivers it at once. The scheduler polls for what is left.</remarks>
internal sealed class InboxDelivery(StoreSession session, ClusterMembership membership, NodeEnvironment environment)
{
    /// <summary>A row is due from before its commit. Only a sweep finds one whose commit has taken longer.</summary>
    private static readonly TimeSpan CommitTime = TimeSpan.FromSeconds(3);

    /// <summary>How often a poll reads all due rows, and not only those since the previous poll.</summary>
    private const long SweepMilliseconds = 15_000;

    private long _polledAt;
    private long _sweepAt = long.MinValue;

    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <inheritdoc cref="ClusterView.DeliversHealth"/>
    public bool DeliversHealth => membership.View.DeliversHealth;

    /// <summary>Delivers an instance's events until none is left, or one is turned away.</summary>
    public void NudgeEvents(ProgramId target) => Actor.Tell(new InboxQueue(target), ActorRefs.NoSender);

    /// <summary>Delivers an event that has just been committed.</summary>
    /// <param name="latestDeletion">See <see cref="InboxPage.LatestDeletion"/>.</param>
    public void Deliver(string tenant, Publication publication, long latestDeletion)
    {
        InboxPage[] pages = [.. publication.Pages];
        foreach (InboxPage page in pages)
            Actor.Tell(page with { LatestDeletion = latestDeletion }, ActorRefs.NoSender);
        IEnumerable<string> targets = publication.Routes.Select(route => route.Target);
        foreach (string target in targets.Except(pages.Select(page => page.Rows[0].Target.Name)))
            NudgeEvents(new ProgramId(tenant, target));
    }

    /// <summary>Delivers the notices of a tenant that have just become due.</summary>
    public void NudgeNotices(string tenant) =>
        Start(new InboxScan(new InboxRange(tenant, Deployment: null), CommitTime));

    /// <summary>Like <see cref="NudgeNotices"/>, and waits for the programs that answer promptly.</summary>
    public Task DeliverNoticesAsync(string tenant) =>
        DeliverAsync(new InboxScan(new InboxRange(tenant, Deployment: null), CommitTime));

    /// <summary>Waits for a scan, but only for a few seconds, because the actor may have stopped.</summary>
    public async Task DeliverAsync(InboxScan scan)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Start(scan, done);
        await done
            .Task.WaitAsync(2 * CommitTime, environment.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Has the next poll read all due rows, because one has been left as it was.</summary>
    public void SweepNext() => Volatile.Write(ref _sweepAt, long.MinValue);

    /// <summary>Scans each range that has due rows. Only the scheduler calls it, one call at a time.</summary>
    /// <returns>What else is due by <paramref name="horizon"/>.</returns>
    public async Task<DueWork> PollAsync(DateTimeOffset horizon, IEnumerable<SqlText>? housekeeping)
    {
        if (session.Store is not { } store)
            return DueWork.None;
        long now = environment.Milliseconds;
        TimeSpan? window = TimeSpan.FromMilliseconds(now - _polledAt) + CommitTime;
        if (now >= Volatile.Read(ref _sweepAt))
        {
            window = null;
            Volatile.Write(ref _sweepAt, now + SweepMilliseconds);
        }
        (IEnumerable<InboxRange> ranges, DueWork work) = await store
            .Inbox.PollAsync(horizon, window, withHealth: DeliversHealth, housekeeping: housekeeping)
            .ConfigureAwait(false);
        // A node that polls only for its handler of health events leaves the events of programs to the coordinator.
        if (membership.View is { DeliversHealth: true } view && view.Coordinator?.Profile.Id != view.Self.Profile.Id)
            ranges = ranges.Where(range => range.Deployment is null);
        // A scan of rows that have been turned away can stop early, so the next one starts with the oldest.
        foreach (InboxRange range in ranges)
            Start(new InboxScan(range, range.State == InboxState.Due ? window : null));
        _polledAt = now;
        if (DeliversHealth)
            await store.HealthNotices.RegisterAsync().ConfigureAwait(false);
        return work;
    }

    private void Start(InboxScan scan, TaskCompletionSource? done = null) =>
        Actor.Tell(new InboxActor.Scan(scan, done), ActorRefs.NoSender);
}
