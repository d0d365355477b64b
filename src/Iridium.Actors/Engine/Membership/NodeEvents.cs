using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// Delivers a node's events to its subscribers, and remembers the conditions that currently hold. Thread-safe.
/// </summary>
internal sealed class NodeEvents
{
    /// <summary>A slow subscriber loses its oldest events instead of blocking the node or filling its memory.</summary>
    private const int MaxBufferedEvents = 1000;

    private readonly Lock _lock = new();
    private readonly HashSet<Channel<NodeEvent>> _subscribers = [];
    private readonly Dictionary<Type, NodeEvent> _conditions = [];
    private bool _isComplete;

    public void Publish(NodeEvent nodeEvent)
    {
        lock (_lock)
            foreach (Channel<NodeEvent> subscriber in _subscribers)
                subscriber.Writer.TryWrite(nodeEvent);
    }

    /// <summary>Sets or clears a condition, and publishes it if it is new.</summary>
    public void SetCondition<T>(T? condition)
        where T : NodeEvent
    {
        lock (_lock)
        {
            if (condition is null)
                _conditions.Remove(typeof(T));
            else if (!condition.Equals(_conditions.GetValueOrDefault(typeof(T))))
                Publish(_conditions[typeof(T)] = condition);
        }
    }

    /// <summary>Ends all enumerations after their buffered events.</summary>
    public void Complete()
    {
        lock (_lock)
        {
            _isComplete = true;
            foreach (Channel<NodeEvent> subscriber in _subscribers)
                subscriber.Writer.TryComplete();
        }
    }

    /// <summary>Subscribes to events; see <c>IridiumCluster.SubscribeAsync</c>.</summary>
    public IAsyncEnumerable<NodeEvent> SubscribeAsync(CancellationToken cancellationToken)
    {
        var channel = Channel.CreateBounded<NodeEvent>(
            new BoundedChannelOptions(MaxBufferedEvents) { FullMode = BoundedChannelFullMode.DropOldest }
        );
        lock (_lock)
        {
            foreach (NodeEvent condition in _conditions.Values)
                channel.Writer.TryWrite(condition);
            if (_isComplete)
                channel.Writer.Complete();
            _subscribers.Add(channel);
        }
        return ReadAsync(channel, cancellationToken.Register(() => Unsubscribe(channel)), cancellationToken);
    }

    private async IAsyncEnumerable<NodeEvent> ReadAsync(
        Channel<NodeEvent> channel,
        CancellationTokenRegistration registration,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        try
        {
            await foreach (NodeEvent nodeEvent in channel.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
                yield return nodeEvent;
        }
        finally
        {
            registration.Unregister();
            Unsubscribe(channel);
        }
    }

    private void Unsubscribe(Channel<NodeEvent> channel)
    {
        lock (_lock)
            _subscribers.Remove(channel);
    }
}
