using Iridium.Actors.Diagnostics;
using Iridium.Actors.Membership;
using Iridium.Actors.Protocol;
using Iridium.Actors.Routing;

namespace Iridium.Actors.Activations;

/// <summary>
/// Tells the nodes that have live queries when a program changes. A subscription goes to every node, because any may
/// activate the program next. So it survives passivation and moves, and holds no program. It is thread-safe.
/// </summary>
/// <remarks>
/// Notices only save time. One can be lost, so subscribers also read the store.
/// </remarks>
internal sealed class ChangeNotices(ClusterMembership membership, Transmitter transmitter, NodeEnvironment environment)
{
    /// <summary>The programs of one message, or of one read of the store.</summary>
    public const int Page = 500;

    /// <summary>How often a subscriber renews its subscriptions, and reads the store.</summary>
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(2);

    /// <summary>A subscription expires unless it is renewed, so a lost node leaves none behind.</summary>
    private const long LifetimeMilliseconds = 10_000;

    /// <summary>A busy program commits thousands of times a second, and must not send as many messages.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<string, Subscriber> _subscribers = [];
    private long _prunedAt;

    /// <summary>A program of this node has changed, or one that this node has subscribed to.</summary>
    public event Action<ProgramChange>? Changed;

    /// <summary>The versions of a tenant's deployment have changed.</summary>
    public event Action<string, string>? Deployed;

    /// <summary>Subscribes this node to a page of instances, for a few renewal intervals.</summary>
    public void Subscribe(long[] instances)
    {
        ClusterView view = membership.View;
        var request = new FollowPrograms(view.Self.UniqueName, [.. instances]);
        IEnumerable<Peer> members = view.Nodes.Where(peer => peer.Profile.Alias != membership.Alias);
        foreach (Peer peer in members.Concat(view.Relayed.Where(view.HasLease)))
            _ = TellAsync(peer.Name, request);
    }

    public void OnSubscribed(FollowPrograms request)
    {
        lock (_subscribers)
        {
            Prune();
            if (!_subscribers.TryGetValue(request.Node, out Subscriber? subscriber))
                _subscribers.Add(request.Node, subscriber = new Subscriber(request.Node));
            foreach (long instance in request.Instances)
                subscriber.Expiries[instance] = environment.Milliseconds + LifetimeMilliseconds;
        }
    }

    public void OnChanged(ProgramChange change) => Changed?.Invoke(change);

    public void OnDeployed(string tenant, string deployment) => Deployed?.Invoke(tenant, deployment);

    /// <summary>Tells all subscribers about a program of this node. It never waits for them.</summary>
    public void Announce(ProgramChange change)
    {
        OnChanged(change);
        // Most nodes have no subscribers, and their commits share no lock.
        if (_subscribers.Count == 0)
            return;
        lock (_subscribers)
        {
            Prune();
            foreach (Subscriber subscriber in _subscribers.Values)
            {
                if (!subscriber.Expiries.ContainsKey(change.Instance))
                    continue;
                subscriber.Unsent[change.Instance] = change.Merge(subscriber.Unsent.GetValueOrDefault(change.Instance));
                subscriber.Sending ??= Task.Run(() => SendAsync(subscriber));
            }
        }
    }

    private async Task SendAsync(Subscriber subscriber)
    {
        while (TakeUnsent(subscriber) is { Length: > 0 } changes)
        {
            foreach (ProgramChange[] page in changes.Chunk(Page))
                await TellAsync(subscriber.Node, new ProgramsChanged([.. page])).ConfigureAwait(false);
            await Task.Delay(Pause, environment.Time).ConfigureAwait(false);
        }
    }

    private ProgramChange[] TakeUnsent(Subscriber subscriber)
    {
        lock (_subscribers)
        {
            ProgramChange[] changes = [.. subscriber.Unsent.Values];
            subscriber.Unsent.Clear();
            if (changes.Length == 0)
                subscriber.Sending = null;
            return changes;
        }
    }

    private async Task TellAsync(string node, INodeRequest request)
    {
        // No client waits for this, so it takes no permit of the request that has subscribed.
        RequestMeter.Exempt();
        Task sending = transmitter.SendToNodeAsync(node, ProgramId.DefaultTenant, request, RenewalInterval, default);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Prune()
    {
        long now = environment.Milliseconds;
        if (now - _prunedAt < LifetimeMilliseconds)
            return;
        _prunedAt = now;
        foreach (Subscriber subscriber in _subscribers.Values)
        {
            foreach ((long instance, _) in subscriber.Expiries.Where(one => one.Value < now))
                subscriber.Expiries.Remove(instance);
            if (subscriber.Expiries.Count == 0)
                _subscribers.Remove(subscriber.Node);
        }
    }

    private sealed record Subscriber(string Node)
    {
        /// <summary>When its subscription to each instance ends.</summary>
        public Dictionary<long, long> Expiries { get; } = [];

        public Dictionary<long, ProgramChange> Unsent { get; } = [];

        public Task? Sending { get; set; }
    }
}
