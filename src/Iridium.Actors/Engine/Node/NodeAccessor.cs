using Akka.Actor;
using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Lets services that are created before the actor system, such as a client in a hosted service, wait for the node.
/// </summary>
internal sealed class NodeAccessor(IridiumOptions options, NodeEnvironment environment)
{
    private const string NotStarted = "Iridium has not started. Start the host before you await a call.";

    private readonly TaskCompletionSource<NodeServices> _started = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public NodeEnvironment Environment => environment;

    /// <summary>The node's events. A subscription can begin before the node has started.</summary>
    public NodeEvents Events { get; } = new();

    /// <summary>The node; null if it has not started.</summary>
    public NodeServices? Current => _started.Task.IsCompletedSuccessfully ? _started.Task.Result : null;

    /// <summary>The node's actor system. It is among the application's services only if they have created it.</summary>
    /// <exception cref="NodeUnavailableException">The host has not started.</exception>
    public ActorSystem System
    {
        get => field ?? throw new NodeUnavailableException(NotStarted);
        set;
    }

    public Task<NodeServices> Started => _started.Task;

    public void Set(NodeServices node) => _started.TrySetResult(node);

    /// <exception cref="NodeUnavailableException">The node did not start in time, or has stopped.</exception>
    public async ValueTask<NodeServices> GetAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            NodeServices node = Current
                ?? await _started
                    .Task.WaitAsync(options.Limits.CallTimeout, environment.Time, cancellationToken)
                    .ConfigureAwait(false);
            return node.HasStopped ? throw new NodeUnavailableException("This node has shut down.") : node;
        }
        catch (TimeoutException)
        {
            throw new NodeUnavailableException(NotStarted);
        }
    }
}
