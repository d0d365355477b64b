using System.Net;
using System.Net.Sockets;
using System.Text;
using Iridium.Actors.Features.HttpRequests;

namespace Iridium.Actors.Tests.HttpRequests;

public sealed class LenientStreamTests
{
    private const string Closes = "Connection: close\r\nIridium-Closes: 1\r\n";

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\nA : b\r\n c\r\n\r\nno header\r\n\r\n", null)]
    [InlineData("SSH-2.0\nno header\n\n", null)]
    [InlineData("HTTP/1.1 200 OK\r\nno end", null)]
    [InlineData("HTTP/1.0 200 OK\r\n\r\n", $"HTTP/1.0 200 OK\r\n{Closes}\r\n")]
    [InlineData("HTTP/1.1  200 OK\n a\nB c: d\n e\nF: g\n\nh\n", $"HTTP/1.1 200 OK\n{Closes}F: g\n\nh\n")]
    [InlineData("HTTP/1.1 103 A\n\nHTTP/1.1 200 B\n: c\n\n", $"HTTP/1.1 103 A\n\nHTTP/1.1 200 B\n{Closes}\n")]
    [InlineData("HTTP/1.1 200 A\nContent-Encoding: x-gzip\n\n", $"HTTP/1.1 200 A\n{Closes}Content-Encoding: gzip\n\n")]
    public async Task A_head_is_repaired_however_it_arrives_and_a_body_never(string sent, string? repaired)
    {
        foreach (int size in (int[])[1, 7, 4096])
        {
            await using var stream = new LenientStream(new MemoryStream(Encoding.Latin1.GetBytes($"?{sent}")));
            await stream.WriteAsync(new byte[1].AsMemory());
            var read = new StringBuilder();
            byte[] buffer = new byte[size];
            while (await stream.ReadAsync(buffer.AsMemory()) is > 0 and var count)
                read.Append(Encoding.Latin1.GetString(buffer, 0, count));

            Assert.Equal(repaired ?? sent, $"{read}");
        }
    }

    [Fact]
    public async Task A_reused_connection_is_read_leniently_and_a_GET_has_no_length()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.SetGrantsAsync(new Grants { PrivateHosts = ["127.0.0.1"] });
        ProgramHandle app = await tenant.DeployAsync(
            "app",
            """
            import requests
            def get(url):
                return [dict(requests.get(url, headers={"Content-Type": "text/x"}).headers) for _ in "ab"][1]
            """
        );

        var calling = app.Call<Dictionary<string, string>>("get", $"http://{listener.LocalEndpoint}");
        using TcpClient client = await listener.AcceptTcpClientAsync().WaitAsync(TestNode.Patience);
        using var reader = new StreamReader(client.GetStream());
        List<string> sent = [];
        foreach (string more in (string[])["", "PHP Warning: undefined\r\nA: b\r\n"])
        {
            while (await reader.ReadLineAsync().WaitAsync(TestNode.Patience) is [_, ..] line)
                sent.Add(line);
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 204 OK\r\n{more}\r\n"));
        }

        Assert.Equal(new() { ["A"] = "b" }, await calling);
        Assert.Contains("Content-Type: text/x", sent);
        Assert.DoesNotMatch("Content-Length|Transfer-Encoding", string.Concat(sent));
    }

    [Theory]
    [InlineData("https://a.test/%761/a%7E?b=|#c", null, "/%761/a%7E?b=|")]
    [InlineData("https://a.test/%761/a%7E", "/v1", "/v1/a~")]
    [InlineData("https://a.test/a/%2E%2E/b%7E", null, "/b~")]
    [InlineData("https://a.test/%7E b\r\nHost: c", null, "/~%20b%0D%0AHost:%20c")]
    public void Escapes_are_sent_as_written_unless_that_could_be_another_path(string url, string? path, string sent)
    {
        var request = OutgoingRequest.Parse("GET", url, [], []);
        var use = new SecretUse
        {
            Host = "a.test",
            Header = "X-Key",
            Paths = path is null ? null : [path],
        };

        Assert.Equal(sent, CheckedRequest.Create(request, new(request.Url, []), [new("k", use, "value")], true).Target);
    }
}
