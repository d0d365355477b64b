using System.Net;
using System.Net.Sockets;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.HttpRequests;

public sealed class HttpDurabilityTests : IAsyncLifetime
{
    private const string Source = """
        import asyncio, httpx, requests
        from urllib.request import urlopen
        from iridium import call, http
        session = requests.Session()

        def status(method, url, options):
            try:
                return requests.request(method, url, **options).status_code
            except requests.ConnectionError:
                return 0

        def failure(library, url, retries):
            try:
                {"requests": requests, "httpx": httpx, "http": http}[library].post(url, timeout=0.3, retries=retries)
            except Exception as error:
                return type(error).__name__

        def impatient(url): requests.get(url, timeout=0.5)

        def twice(url): return [list(requests.post(url).headers) for _ in range(2)]

        def cookies(url, lines):
            for line in lines:
                session.post(url + "/cookie", line)
            return [pair.partition("=")[0] for pair in session.get(url + "/flaky").text.split("; ")]

        def adapted(url):
            own = requests.Session()
            own.mount("https://", requests.adapters.HTTPAdapter(max_retries=requests.adapters.Retry(1, status_forcelist=[500])))
            return own.get(url).status_code

        def login(url): session.get(url + "/echo")
        async def order(url): return (await call(session.post, url, retries=1)).text

        def checked(url):
            http.post(url + "/charge")
            requests.post(url + "/flaky", "1").raise_for_status()

        def wrapped(url):
            try:
                urlopen(url + "/flaky", b"1")
            except OSError:
                raise RuntimeError("the shop is down") from None

        async def gathered(url):
            async with httpx.AsyncClient(base_url=url, timeout=60) as client:
                for response in await asyncio.gather(*[client.post("/flaky", json=n) for n in range(3)]):
                    response.raise_for_status()

        async def grouped(url):
            async def send(): (await call(http.post, url + "/flaky")).raise_for_status()
            async with asyncio.TaskGroup() as group:
                group.create_task(send())
        """;

    private readonly TestStore _store = new();
    private WebServer _server = null!;

    private string Flaky => $"{_server.Url}/flaky?after=0";

    public async Task InitializeAsync() => _server = await WebServer.StartAsync();

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task A_request_is_repeated_under_one_key_unless_the_server_may_have_acted_on_a_post()
    {
        int lookups = 0;
        HttpNetwork network = WebServer.PublicNetwork with
        {
            Resolve = host => host == "other.test" && lookups++ == 0 ? [] : [IPAddress.Loopback],
        };
        await using TestNode node = await StartAsync(network);
        ProgramHandle app = await node.DeployAsync("app", Source);
        (string Method, bool Idempotent, int[] Statuses, int Result)[] cases =
        [
            ("PUT", false, [503, 429, 200], 200),
            ("GET", false, [500, 502, 504], 504),
            ("GET", false, [404], 404),
            ("POST", false, [429, 503], 503),
            ("PATCH", false, [WebServer.Abort], 0),
            ("POST", true, [WebServer.Abort, 503, 201], 201),
        ];

        Expect(WebServer.Abort);
        Assert.Equal(0, await app.Call<int>("status", "POST", Flaky, new { Retries = 2 }));
        foreach ((string method, bool idempotent, int[] statuses, int result) in cases)
        {
            Expect(statuses);
            Assert.Equal(
                result,
                await app.Call<int>(
                    "status",
                    method,
                    Flaky,
                    new
                    {
                        Retries = 2,
                        idempotent,
                        Data = "1",
                    }
                )
            );
            Assert.Equal(statuses.Length, _server.Keys.Count);
            Assert.Single(_server.Keys.Distinct());
        }
        Assert.Equal(
            200,
            await app.Call<int>("status", "POST", $"https://other.test:{_server.Port}", new { Retries = 1 })
        );
        Expect(500);
        Assert.Equal(200, await app.Call<int>("adapted", Flaky));
    }

    [Fact]
    public async Task A_post_that_times_out_is_repeated_only_if_it_was_not_sent()
    {
        // It never answers the TLS handshake.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        int port = ((IPEndPoint)silent.LocalEndpoint).Port;
        int lookups = 0;
        var repeated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestNode node = await StartAsync(WebServer.PublicNetwork with { Resolve = Resolve });
        ProgramHandle app = await node.DeployAsync("app", Source);

        Assert.Equal("ReadTimeout", await app.Call<string>("failure", "requests", $"{_server.Url}/silence", 100));
        Assert.InRange(_server.Requests.Count, 0, 1);
        await node.Client.GetProgram("app", "2").SendAsync("failure", ["requests", $"https://other.test:{port}", 100]);
        await repeated.Task.WaitAsync(TestNode.Patience);
        Assert.Equal("ConnectTimeout", await app.Call<string>("failure", "requests", $"https://api.test:{port}", 0));
        Assert.Equal("ConnectTimeout", await app.Call<string>("failure", "httpx", $"https://api.test:{port}", 0));
        Assert.Equal("Timeout", await app.Call<string>("failure", "http", $"https://api.test:{port}", 0));

        IPAddress[] Resolve(string host)
        {
            if (host == "other.test" && Interlocked.Increment(ref lookups) == 2)
                repeated.SetResult();
            return [IPAddress.Loopback];
        }
    }

    [Fact]
    public async Task A_connection_is_not_reused_after_a_response_in_HTTP_1_0()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using TestNode node = await StartAsync();
        ProgramHandle app = await node.DeployAsync("app", Source);
        Task answers = Task.WhenAll(AnswerOnceAsync(), AnswerOnceAsync());

        var headers = await app.Call<string[][]>("twice", $"http://api.test:{((IPEndPoint)server.LocalEndpoint).Port}");

        Assert.Equal(
            [
                ["Content-Length"],
                ["Content-Length"],
            ],
            headers
        );
        await answers.WaitAsync(TestNode.Patience);

        async Task AnswerOnceAsync()
        {
            using TcpClient client = await server.AcceptTcpClientAsync();
            using var reader = new StreamReader(client.GetStream());
            while (await reader.ReadLineAsync() is { Length: > 0 }) { }
            await client.GetStream().WriteAsync("HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
            // It closes as late as it can, so that a second request on this connection always fails.
            await reader.ReadLineAsync();
        }
    }

    [Fact]
    public async Task Only_the_response_of_the_last_attempt_is_stored()
    {
        await using TestNode node = await StartAsync();
        ProgramHandle app = await node.DeployAsync("app", Source);
        Expect(505, 507);

        Assert.Equal(507, await app.Call<int>("status", "GET", Flaky, new { Retries = 1 }));

        Assert.NotEmpty(_store.Search("attempt with 507"));
        Assert.Empty(_store.Search("attempt with 505"));
    }

    [Fact]
    public async Task A_session_keeps_no_more_cookies_than_a_request_can_carry()
    {
        await using TestNode node = await StartAsync();
        ProgramHandle app = await node.DeployAsync("app", Source);
        string[] lines = [.. "abcdefghij".Select(name => $"{name}={new string('x', 3900)}")];
        string[] oversized = [$"k={new string('x', 4096)}"];

        Assert.Equal("cdefghij", string.Concat(await app.Call<string[]>("cookies", _server.Url, lines)));
        Assert.Equal("cdefghij", string.Concat(await app.Call<string[]>("cookies", _server.Url, oversized)));
    }

    [Fact]
    public async Task A_session_and_its_wait_for_a_retry_survive_a_crash()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        DateTimeOffset due = time.GetUtcNow().AddHours(2);
        await using TestNode first = await StartAsync(time: time);
        ProgramHandle app = await first.DeployAsync("app", Source);
        await app.Call("login", _server.Url);
        Expect(429);
        CallId order = await app.SendAsync("order", [$"{_server.Url}/flaky?after=7200"]);
        await TestNode.Until(app, program => (program.NextWakeUp - due)?.Duration() < TimeSpan.FromMinutes(1));
        // Its reply follows the commit of the wait.
        await app.Call("login", _server.Url);

        await first.CrashAsync();
        await using TestNode second = await StartAsync(time: time);
        app = second.Client.GetProgram("app");
        await app.Call("status", "GET", _server.Url, new { });
        Assert.Single(_server.Keys);
        time.SetUtcNow(due.AddMinutes(1));

        Assert.Equal("a=1; b=2", await second.Client.GetResultAsync<string>(order).WaitAsync(TestNode.Patience));
        Assert.Equal(2, _server.Keys.Count);
        Assert.Single(_server.Keys.Distinct());
    }

    [Fact]
    public async Task A_retry_sends_the_failed_requests_again_and_no_others()
    {
        await using TestNode node = await StartAsync();
        await node.DeployAsync("app", Source);
        (string Function, int[] Statuses, int Requests)[] cases =
        [
            ("checked", [503], 3),
            ("checked", [WebServer.Abort], 3),
            ("wrapped", [503], 2),
            ("gathered", [503, 200, 503], 5),
            ("grouped", [503], 2),
        ];

        foreach ((int index, (string function, int[] statuses, int requests)) in cases.Index())
        {
            ProgramHandle app = node.Client.GetProgram("app", $"{index}");
            Expect(statuses);
            CallId call = await app.SendAsync(function, [_server.Url]);
            await TestNode.Until(app, program => program.OpenFailures == 1);

            await app.RetryAsync();

            await node.Client.GetResultAsync<object>(call).WaitAsync(TestNode.Patience);
            Assert.Equal((function, requests), (function, _server.Requests.Count));
            Assert.Equal(statuses.Length, _server.Keys.Distinct().Count());
        }
    }

    [Fact]
    public async Task A_request_can_take_longer_than_other_host_calls()
    {
        await using TestNode node = await StartAsync(hostCallTimeout: TimeSpan.FromMilliseconds(100));
        ProgramHandle app = await node.DeployAsync("app", Source);

        // On a busy machine, the time can end during the handshake. The message is the same.
        var late = await Assert.ThrowsAsync<UncaughtException>(() => app.Call("impatient", $"{_server.Url}/silence"));

        Assert.EndsWith("did not respond within 0.5 s", late.Message);
    }

    [Fact]
    public async Task A_caller_does_not_receive_the_headers_of_a_failed_request()
    {
        await using TestNode node = await StartAsync();
        ProgramHandle app = await node.DeployAsync("app", Source);

        foreach (string function in (string[])["checked", "gathered"])
        {
            Expect(503);
            var failure = await Assert.ThrowsAsync<UncaughtException>(() => app.Call(function, _server.Url));
            string attributes = string.Concat(failure.Attributes.Values);
            Assert.Contains("503", attributes);
            Assert.DoesNotContain("user-agent", attributes, StringComparison.OrdinalIgnoreCase);
        }
    }

    [Theory]
    [InlineData("my.example/hook", true)]
    [InlineData("http://169.254.169.254/hook", true)]
    [InlineData("http://unknown.test/hook", true)]
    [InlineData("FLAKY", false)]
    public async Task A_retry_may_change_a_request_only_if_the_node_has_refused_to_send_it(string url, bool isRefused)
    {
        const string Posting = "from iridium import http\ndef post(): http.post('URL').raise_for_status()";
        await using TestNode node = await StartAsync(
            WebServer.PublicNetwork with
            {
                Resolve = host =>
                    host == "unknown.test" ? []
                    : IPAddress.TryParse(host, out IPAddress? given) ? [given]
                    : [IPAddress.Loopback],
            }
        );
        Expect(503);
        ProgramHandle app = await node.DeployAsync("app", Posting.Replace("URL", url.Replace("FLAKY", Flaky)));
        CallId call = await app.SendAsync("post", []);
        await TestNode.Until(app, program => program.OpenFailures == 1);
        if (isRefused)
        {
            // A retry without a fix must not make the request count as sent.
            await app.RetryAsync();
            await TestNode.Until(app, program => program.OpenFailures == 1);
        }
        _server.Statuses.Clear();
        Expect(200);
        await node.DeployAsync("app", Posting.Replace("URL", $"{Flaky}&fixed"));

        Exception? rejected = await Record.ExceptionAsync(() => app.RetryAsync());

        Assert.Equal(isRefused ? null : RetryRejection.ArgumentsChanged, (rejected as RetryRejectedException)?.Reason);
        if (isRefused)
            await node.Client.GetResultAsync<object?>(call);
        Assert.Equal(isRefused ? 1 : 0, _server.Keys.Count);
    }

    private void Expect(params int[] statuses)
    {
        _server.Keys.Clear();
        _server.Requests.Clear();
        Array.ForEach(statuses, _server.Statuses.Enqueue);
    }

    private Task<TestNode> StartAsync(
        HttpNetwork? network = null,
        TimeProvider? time = null,
        TimeSpan? hostCallTimeout = null
    ) =>
        TestNode.StartAsync(
            _store.Location,
            configure: options =>
            {
                options.Modules.Http.AllowedHosts = "*";
                options.Modules.Http.Timeout = TestNode.Patience;
                options.Limits.HostCallTimeout = hostCallTimeout ?? TestNode.Patience;
            },
            build: iridium => iridium.Services.AddSingleton(network ?? WebServer.PublicNetwork),
            time: time
        );
}
