using System.Net;
using System.Net.Sockets;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Endpoints;

public sealed class PortCheckTests : IDisposable
{
    private readonly TcpListener _taken = new(IPAddress.Loopback, 0);

    public PortCheckTests() => _taken.Start();

    private int TakenPort => ((IPEndPoint)_taken.LocalEndpoint).Port;

    public void Dispose() => _taken.Dispose();

    private ListenOptions At(bool asked) => new(new("127.0.0.1", TakenPort), asked, "default", "option --http-port");

    [Fact]
    public void A_default_port_that_is_in_use_is_replaced_and_reported()
    {
        (Socket socket, string? note) = PortCheck.Open(At(asked: false), "the HTTP endpoint");
        using (socket)
        {
            int port = ((IPEndPoint)socket.LocalEndPoint!).Port;
            Assert.NotEqual(TakenPort, port);
            Assert.Equal($"Port {TakenPort} is in use; the HTTP endpoint is at 127.0.0.1:{port}.", note);
        }
        Assert.Equal(0, PortCheck.FreePort(At(asked: false), "the cluster's endpoint"));
    }

    [Fact]
    public void A_taken_port_that_is_explicit_is_an_error()
    {
        UserErrorException error = Assert.Throws<UserErrorException>(() =>
            PortCheck.Open(At(asked: true), "the HTTP endpoint")
        );
        Assert.Equal(
            $"""
            iridium: port {TakenPort} is in use by another process, so the HTTP endpoint cannot open
              where: option --http-port
              next:  choose another port, or 0 for any free one

            """,
            error.Errors[0].ToText()
        );
        Assert.Equal(ExitCode.NotStarted, error.Code);
        Assert.Throws<UserErrorException>(() => PortCheck.FreePort(At(asked: true), "the cluster's endpoint"));
    }

    [Theory]
    [InlineData("192.0.2.1")]
    [InlineData("no-such-host.invalid")]
    public void An_address_of_another_machine_is_an_error(string host)
    {
        UserErrorException error = Assert.Throws<UserErrorException>(() =>
            PortCheck.Open(new(new(host, 0), false, "option --http-host", "default"), "the HTTP endpoint")
        );
        Assert.StartsWith($"the HTTP endpoint cannot listen at {host}:0:", error.Errors[0].What);
    }
}
