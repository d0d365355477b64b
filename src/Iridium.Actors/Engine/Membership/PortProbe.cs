using System.Net;
using System.Net.Sockets;
using Akka.Actor;

namespace Iridium.Actors.Engine.Membership;

/// <summary>The outcome of connecting to a node's port.</summary>
internal enum PortStatus
{
    /// <summary>There was no reply: the network may be partitioned, or the machine may be down.</summary>
    Unknown,

    /// <summary>A process listens. It may be paused.</summary>
    Open,

    /// <summary>Another machine, or a firewall in its place, refused the connection.</summary>
    Refused,

    /// <summary>This machine refused the connection on its loopback address.</summary>
    RefusedLocally,
}

/// <summary>Asks a node's host whether the node's process exists.</summary>
internal static class PortProbe
{
    /// <summary>A reply takes one round trip, and a probe that times out is repeated.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(250);

    public static bool IsRefusal(this PortStatus status) => status is PortStatus.Refused or PortStatus.RefusedLocally;

    public static async Task<PortStatus> ProbeAsync(Address node, TimeSpan? patience = null)
    {
        using var socket = new TcpClient();
        using var timeout = new CancellationTokenSource(patience ?? Timeout);
        try
        {
            await socket.ConnectAsync(node.Host!, node.Port!.Value, timeout.Token).ConfigureAwait(false);
            return PortStatus.Open;
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.ConnectionRefused)
        {
            bool isLocal = IPAddress.TryParse(node.Host, out IPAddress? address) && IPAddress.IsLoopback(address);
            return isLocal ? PortStatus.RefusedLocally : PortStatus.Refused;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return PortStatus.Unknown;
        }
    }
}
