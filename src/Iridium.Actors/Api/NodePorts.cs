using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>
/// The ports on which this node serves its operators. No grant lets a program's HTTP request reach them, from any node.
/// </summary>
/// <remarks>
/// <c>AddIridium</c> registers this service. The cluster's port is always closed, and so are those of an application
/// that maps the HTTP API, the dashboard or MCP. Add any other port that trusts its own machine. It is thread-safe.
/// </remarks>
public sealed class NodePorts
{
    private readonly Lock _lock = new();
    private ImmutableArray<int> _ports = [];
    private Action<ImmutableArray<int>>? _publish;

    internal NodePorts() { }

    /// <summary>Closes a port of this machine to programs.</summary>
    /// <param name="port">A TCP port, from 1 to 65,535.</param>
    public void Add(int port)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(port);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(port, ushort.MaxValue);
        lock (_lock)
        {
            if (_ports.Contains(port))
                return;
            _ports = _ports.Add(port);
            _publish?.Invoke(_ports);
        }
    }

    /// <summary>Passes on the ports that there are, and again after each change.</summary>
    internal void PublishTo(Action<ImmutableArray<int>> publish)
    {
        lock (_lock)
        {
            _publish = publish;
            if (!_ports.IsEmpty)
                publish(_ports);
        }
    }
}
