using System.Net;
using System.Net.Sockets;
using System.Text;
using Iridium.Actors.HostModules;
using Iridium.Palladium;

namespace Iridium.Actors.Tests;

public sealed class HttpModuleTests
{
    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("10.1.2.3", true)]
    [InlineData("172.31.0.1", true)]
    [InlineData("172.32.0.1", false)]
    [InlineData("192.168.1.1", true)]
    [InlineData("169.254.169.254", true)]
    [InlineData("100.64.0.1", true)]
    [InlineData("0.0.0.0", true)]
    [InlineData("224.0.0.1", true)]
    [InlineData("255.255.255.255", true)]
    [InlineData("8.8.8.8", false)]
    [InlineData("::1", true)]
    [InlineData("::", true)]
    [InlineData("::ffff:10.0.0.1", true)]
    [InlineData("::ffff:8.8.8.8", false)]
    [InlineData("64:ff9b::a00:1", true)]
    [InlineData("2002:a00:1::", true)]
    [InlineData("fd00::1", true)]
    [InlineData("fe80::1", true)]
    [InlineData("2606:4700::1111", false)]
    public void Private_addresses_are_recognized(string address, bool isPrivate) =>
        Assert.Equal(isPrivate, PrivateAddress.Is(IPAddress.Parse(address)));

    [Fact]
    public async Task Requests_and_redirects_stay_within_the_limits()
    {
        using var server = new Server();
        using var elsewhere = new Server();
        string allowed = $"127.0.0.1:{server.Port} localhost:{server.Port} 127.0.0.2:{server.Port}";
        // In this test, only 127.0.0.2 counts as private.
        var host = new HostFunctions();
        new HttpModule(
            new HttpOptions
            {
                AllowedHosts = allowed,
                MaxBytes = 1000,
                Timeout = TimeSpan.FromSeconds(20),
            },
            secrets: null,
            new HttpModule.Network(address => $"{address}" == "127.0.0.2")
        ).AddTo(host);
        PythonProgram program = await PythonScript
            .Compile(
                """
                import http

                def get(url):
                    response = http.get(url, {"X-Shop": "tea"})
                    return f"{response.status} {response.headers['x-result']} {response.text}"

                def send(name, value): return http.request("put", ADDRESS, "body", {name: value}).text
                """.Replace("ADDRESS", $"'http://127.0.0.1:{server.Port}/echo'"),
                host: host
            )
            .StartAsync();

        Assert.StartsWith("200 yes GET /echo", await Get("/echo"));
        Assert.Contains("X-Shop: tea", await Get("/echo"));
        Assert.StartsWith("404 yes", await Get("/nothing"));
        Assert.StartsWith("200 yes GET /echo", await Get($"/to?http://localhost:{server.Port}/echo"));
        string sent = await program.CallAsync<string>("send", "Content-Type", "text/tea");
        Assert.StartsWith("PUT /echo", sent);
        Assert.Contains("Content-Type: text/tea", sent);
        Assert.Contains("Idempotency-Key: ", sent);

        Assert.Contains("exceeds 1000 bytes", await ErrorOf("/long"));
        Assert.Contains(
            $"may not reach 127.0.0.1:{elsewhere.Port}",
            await ErrorOf($"/to?http://127.0.0.1:{elsewhere.Port}/echo")
        );
        Assert.Contains("127.0.0.2 has a private address", await ErrorOf($"/to?http://127.0.0.2:{server.Port}/echo"));
        Assert.Contains(
            "is not a URL",
            (
                await Assert.ThrowsAsync<UncaughtException>(() =>
                    program.CallAsync<string>("get", "file:///etc/passwd")
                )
            ).Message
        );
        Assert.Contains(
            "is set by the host",
            (
                await Assert.ThrowsAsync<UncaughtException>(() => program.CallAsync<string>("send", "host", "inside"))
            ).Message
        );
        Assert.Contains(
            "contains a line break",
            (
                await Assert.ThrowsAsync<UncaughtException>(() =>
                    program.CallAsync<string>("send", "X-A", "b\r\nHost: inside")
                )
            ).Message
        );
        Assert.Equal(0, elsewhere.Connections);

        Task<string> Get(string path) => program.CallAsync<string>("get", $"http://127.0.0.1:{server.Port}{path}");
        async Task<string> ErrorOf(string path) =>
            (await Assert.ThrowsAsync<UncaughtException>(() => Get(path))).Message;
    }

    [Fact]
    public async Task A_silent_server_times_out()
    {
        using var server = new Server();
        var host = new HostFunctions();
        new HttpModule(
            new HttpOptions { AllowedHosts = $"127.0.0.1:{server.Port}", Timeout = TimeSpan.FromMilliseconds(200) },
            secrets: null,
            new HttpModule.Network(_ => false)
        ).AddTo(host);
        PythonProgram program = await PythonScript
            .Compile("import http\ndef get(url): return http.get(url).status", host: host)
            .StartAsync();
        var late = await Assert.ThrowsAsync<UncaughtException>(() =>
            program.CallAsync<int>("get", $"http://127.0.0.1:{server.Port}/silence")
        );
        Assert.Contains("did not respond within 0.2 s", late.Message);
    }

    /// <summary>Responds once per connection: with the request, a redirect, an oversized body, or not at all.</summary>
    private sealed class Server : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

        public Server()
        {
            _listener.Start();
            _ = Accept();
        }

        public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        public int Connections { get; private set; }

        public void Dispose() => _listener.Dispose();

        private async Task Accept()
        {
            try
            {
                for (; ; Connections++)
                    _ = Respond(await _listener.AcceptTcpClientAsync());
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                // The test has disposed the listener.
            }
        }

        private static async Task Respond(TcpClient client)
        {
            using TcpClient own = client;
            var reader = new StreamReader(client.GetStream(), Encoding.Latin1);
            var request = new StringBuilder();
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
                request.Append(line).Append('\n');
            string path = request.ToString().Split(' ')[1];
            if (path == "/silence")
                await reader.ReadToEndAsync();
            string text = path == "/long" ? new string('x', 1001) : $"{request}";
            string status =
                path.StartsWith("/to?") ? $"302 Found\r\nLocation: {path[4..]}"
                : path == "/nothing" ? "404 Not Found"
                : "200 OK";
            await client
                .GetStream()
                .WriteAsync(
                    Encoding.Latin1.GetBytes(
                        $"HTTP/1.1 {status}\r\nX-Result: yes\r\nConnection: close\r\n"
                            + $"Content-Length: {text.Length}\r\n\r\n{text}"
                    )
                );
        }
    }
}
