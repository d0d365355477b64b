using System.Net;
using System.Net.Sockets;
using Iridium.Mcp.Client;
using Iridium.Node.Tests.Client;

namespace Iridium.Node.Tests.Mcp;

public sealed class OriginHandlerTests
{
    [Fact]
    public async Task No_request_is_sent_on_a_connection_that_an_HTTP_1_0_server_is_about_to_close()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var url = new Uri($"http://{server.LocalEndpoint}/");
        using var http = new HttpClient(new OriginHandler(url));

        using TcpClient first = await AnswerOnNewConnectionAsync().WaitAsync(Daemon.Patience);
        using TcpClient second = await AnswerOnNewConnectionAsync().WaitAsync(Daemon.Patience);
        using TcpClient third = await AnswerOnNewConnectionAsync().WaitAsync(Daemon.Patience);

        async Task<TcpClient> AnswerOnNewConnectionAsync()
        {
            Task<string> reply = http.GetStringAsync(url);
            TcpClient connection = await server.AcceptTcpClientAsync();
            await connection.GetStream().ReadExactlyAsync(new byte[1]);
            await connection.GetStream().WriteAsync("HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok"u8.ToArray());
            Assert.Equal("ok", await reply);
            return connection;
        }
    }
}
