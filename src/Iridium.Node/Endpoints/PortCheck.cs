using System.Net;
using System.Net.Sockets;
using Iridium.Node.Options;

namespace Iridium.Node.Endpoints;

/// <summary>
/// Opens a node's listening ports. A default port that is in use is replaced by a free one; an explicit port that is in
/// use is an error.
/// </summary>
public static class PortCheck
{
    /// <summary>Lets clients queue between the opening of a port and the start of its server.</summary>
    private const int Backlog = 128;

    /// <summary>Returns a listening socket, with a message if another port had to be used.</summary>
    /// <param name="what">Names the endpoint in errors and notes, such as <c>the HTTP endpoint</c>.</param>
    /// <exception cref="UserErrorException">The endpoint cannot be opened.</exception>
    public static (Socket Socket, string? Note) Open(ListenOptions at, string what)
    {
        try
        {
            return (Listen(at.Endpoint), null);
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse && !at.IsExplicit)
        {
            Socket socket = Listen(at.Endpoint with { Port = 0 });
            int port = ((IPEndPoint)socket.LocalEndPoint!).Port;
            return (socket, Moved(at.Endpoint, what, port));
        }
        catch (SocketException error)
        {
            throw new UserErrorException(ErrorOf(at, what, error) with { Code = ExitCode.NotStarted });
        }
    }

    /// <summary>
    /// Returns the port for a listener that opens later: the configured port, or 0 if that is in use and may be
    /// replaced.
    /// </summary>
    /// <exception cref="UserErrorException">The endpoint cannot be opened.</exception>
    public static int FreePort(ListenOptions at, string what)
    {
        (Socket socket, string? note) = Open(at, what);
        socket.Dispose();
        return note is null ? at.Endpoint.Port : 0;
    }

    public static string Moved(Endpoint wanted, string what, int port) =>
        $"Port {wanted.Port} is in use; {what} is at {wanted with { Port = port }}.";

    private static UserError ErrorOf(ListenOptions at, string what, SocketException error) =>
        error.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => new(
                $"port {at.Endpoint.Port} is in use by another process, so {what} cannot open",
                at.PortWhere,
                "choose another port, or 0 for any free one"
            ),
            SocketError.AccessDenied => new(
                $"port {at.Endpoint.Port} cannot be opened by this user, so {what} cannot open",
                at.PortWhere,
                "choose a port from 1024 up"
            ),
            _ => new(
                $"{what} cannot listen at {at.Endpoint}: {error.Message}",
                at.HostWhere,
                "use an address of this machine, such as 127.0.0.1"
            ),
        };

    /// <summary>Returns whether a host resolves to a loopback address.</summary>
    public static bool IsLoopback(string host)
    {
        try
        {
            return IPAddress.IsLoopback(Resolve(host));
        }
        catch (SocketException)
        {
            // The name resolves only on other machines.
            return false;
        }
    }

    private static IPAddress Resolve(string host) =>
        IPAddress.TryParse(host, out IPAddress? literal) ? literal : Dns.GetHostAddresses(host)[0];

    private static Socket Listen(Endpoint endpoint)
    {
        IPAddress address = Resolve(endpoint.Host);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, endpoint.Port));
            socket.Listen(Backlog);
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }
}
