using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Http;

public sealed class BadInputTests(TestApplication app) : IClassFixture<TestApplication>
{
    [Theory]
    [InlineData("POST /call/cart/x/add", """{"item": """, 400, "not valid JSON at line 1")]
    [InlineData("POST /call/cart/x/add", """{"item": "a", "item": "b"}""", 400, "Duplicate")]
    [InlineData("POST /call/cart/x/add", """{"item": 5}""", 400, "'item' must be a string, not 5")]
    [InlineData("POST /call/cart/x/add", "{}", 400, "add(item: str, count: int = 1) -> int")]
    [InlineData("POST /call/cart/x/add", "5", 400, "an array of positional ones")]
    [InlineData("POST /call/cart/x/echo", """["\udc00"]""", 400, "cannot be passed")]
    [InlineData("POST /call/cart/x/ad", null, 404, "Did you mean 'add'?")]
    [InlineData("POST /call/carts/x/add", null, 404, "carts")]
    [InlineData("POST /call/cart/a/b/add", null, 404, "%2F")]
    [InlineData("POST /call/cart/%01/add", null, 400, "control characters")]
    [InlineData("GET /call/cart/x/add", null, 405, "accepts POST")]
    [InlineData("POST /send/cart/x/echo?dealy=5s", null, 400, "which has delay")]
    [InlineData("POST /send/cart/x/echo?delay=-5s", null, 400, "a duration such as")]
    [InlineData("POST /call/cart/x/echo?timeout=99999999999d", null, 400, "at most 60m")]
    [InlineData("POST /call/cart/x/echo?timeout=0", null, 400, "use /send")]
    [InlineData("GET /calls/17", null, 400, "not a call id")]
    [InlineData("GET /programs?status=3", null, 400, "one of running")]
    [InlineData("GET /programs?limit=0", null, 400, "from 1 to 1000")]
    [InlineData(
        "PUT /tenants/x/limits",
        """{"maxStored": 1}""",
        400,
        "at $.maxStored. Its properties are maxStoredBytes"
    )]
    [InlineData("PUT /deployments/x", """{"source": "", "isDurable": false}""", 400, "Remove isDurable")]
    [InlineData("PUT /deployments/x", "{}", 400, "source (required)")]
    [InlineData(
        "PUT /deployments/x",
        """{"source": "import pay", "modules": {"pay.pyi": "def take(): ..."}}""",
        400,
        "must end in .py"
    )]
    [InlineData("POST /tokens", """{"name": "a", "roles": ["admin"]}""", 409, "AddIridiumTokens")]
    public async Task The_message_says_what_to_change(string line, string? body, int status, string message) =>
        Assert.Contains(message, (await app.SendAsync(line, body)).Is(status)["detail"]);

    [Fact]
    public async Task Deep_nesting_long_numbers_and_other_encodings_are_rejected()
    {
        static string Nested(int depth) => new string('[', depth) + new string(']', depth);
        Assert.Equal(Nested(47), (await app.SendAsync("POST /call/cart/x/echo", Nested(48))).Is(200).Text);
        Assert.Contains(
            "depth of 48",
            (await app.SendAsync("POST /call/cart/x/echo", Nested(100_000))).Is(400)["detail"]
        );
        Assert.Contains(
            "digits",
            (await app.SendAsync("POST /call/cart/x/echo", $"[{new string('9', 5000)}]")).Is(400)["detail"]
        );

        using HttpRequestMessage latin1 = app.Request("POST /call/cart/x/echo"),
            form = app.Request("POST /call/cart/x/echo");
        latin1.Content = new ByteArrayContent(Encoding.Latin1.GetBytes("[\"é\"]"));
        form.Content = new StringContent("[1]");
        Assert.Contains("UTF-8", (await app.SendAsync(latin1)).Is(400)["detail"]);
        (await app.SendAsync(form)).Is(415);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task No_route_fails_with_500()
    {
        string[] segments = ["nobody", "%0A", "%FF%25", new string('x', 300), "test"];
        string?[] bodies =
        [
            null,
            "null",
            "[",
            "[null]",
            """{"\ud800": 1}""",
            """{"node": "", "address": ""}""",
            """{"node": "\u0000"}""",
            """{"address": "h:99999"}""",
            """{"line": "\ud800"}""",
            """{"source": "\u0000", "modules": {"a.py": null}}""",
            """{"source": "", "arguments": [null]}""",
            """{"name": "", "roles": [null]}""",
            """{"maxStoredBytes": -1}""",
            """{"maxCallsPerSecond": 1e40}""",
        ];
        foreach (ApiRoute route in app.AllRoutes)
        {
            string LineWith(string segment) => $"{route.Method} {Regex.Replace(route.Pattern, @"\{\w+\}", segment)}";
            List<Reply> replies = [];
            foreach (string segment in segments)
                replies.Add(await app.ProbeAsync(LineWith(segment)));
            foreach (string? body in route.Body is null ? [] : bodies)
                replies.Add(await app.ProbeAsync(LineWith("nobody"), body));
            foreach (ApiParameter parameter in route.Parameters)
            {
                foreach (string value in new[] { "", "0", "%00", "NaN", "99999999999999999999", new string('x', 300) })
                {
                    replies.Add(
                        await (
                            parameter.IsHeader
                                ? app.ProbeAsync(LineWith("nobody"), null, $"{parameter.Name}: {value}")
                                : app.ProbeAsync($"{LineWith("nobody")}?{parameter.Name}={value}")
                        )
                    );
                }
            }
            replies.Add(await app.ProbeAsync(LineWith("nobody"), null, "Iridium-Tenant: a b"));
            Assert.All(replies, reply => Assert.True(reply.Status < 500, $"{route.Name}: {reply.Text}"));
        }
    }

    [Fact]
    public Task Bodies_and_requests_in_flight_are_bounded() =>
        new TestApplication
        {
            Services = services =>
                services.Configure<IridiumApiOptions>(options =>
                    (
                        options.MaxBodyBytes,
                        options.MaxJsonValues,
                        options.MaxBufferedBytes,
                        options.MaxConcurrentRequestsPerTenant
                    ) = (100_000, 1000, 500_000, 2)
                ),
        }.RunAsync(async small =>
        {
            string large = $"[\"{new string('x', 60_000)}\"]";
            (await small.SendAsync("POST /call/cart/echo", large + new string(' ', 50_000), "Expect: 100-continue")).Is(
                413
            );
            (
                await small.SendAsync(
                    "POST /call/cart/echo",
                    large + new string(' ', 50_000),
                    "Transfer-Encoding: chunked"
                )
            ).Is(413);
            (await small.SendAsync("POST /call/cart/echo", $"[[{string.Join(',', Enumerable.Repeat(0, 1000))}]]")).Is(
                413
            );

            Task<Reply> first = small.SendAsync("POST /call/cart/1/wait", "[\"first\"]" + new string(' ', 60_000));
            await small.Gate("first").Entered.Task.WaitAsync(TestApplication.Patience);
            Assert.Contains(
                "MaxBufferedBytes",
                (await small.SendAsync("POST /call/cart/echo", large)).Is(429)["detail"]
            );

            Task<Reply> second = small.SendAsync("POST /call/cart/2/wait", "[\"second\"]");
            await small.Gate("second").Entered.Task.WaitAsync(TestApplication.Patience);
            Reply rejected = (await small.SendAsync("POST /call/cart/add", "[\"tea\"]")).Is(429);
            Assert.NotNull(rejected.Headers.RetryAfter);
            Assert.Equal("MaxConcurrentRequestsPerTenant", rejected["limit"]);
            Assert.Contains(rejected["limit"], rejected["detail"]);
            Reply tenant = (await small.SendAsync("GET /tenants/default")).Is(200);
            Assert.Equal(5, tenant.Json.GetProperty("requests").GetProperty("rejected").GetInt32());

            small.Gate("first").Opened.SetResult("");
            small.Gate("second").Opened.SetResult("");
            Assert.All(await Task.WhenAll(first, second), reply => reply.Is(200));
            (await small.SendAsync("POST /call/cart/echo", large)).Is(200);
            Assert.Equal("1", (await small.SendAsync("POST /call/cart/add", "[\"tea\"]")).Text);
        });

    [Fact]
    public async Task A_call_that_waits_no_longer_holds_what_parsing_its_body_took() =>
        await new TestApplication
        {
            Services = services =>
                services.Configure<IridiumApiOptions>(options => options.MaxBufferedBytes = 2_000_000),
        }.RunAsync(async small =>
        {
            string padding = new(' ', 150_000);
            Task<Reply> waiting = small.SendAsync("POST /call/cart/1/wait", $"[\"first\"]{padding}");
            await small.Gate("first").Entered.Task.WaitAsync(TestApplication.Patience);

            (await small.SendAsync("POST /call/cart/echo", $"[1]{padding[..70_000]}")).Is(200);

            small.Gate("first").Opened.SetResult("");
            (await waiting).Is(200);
        });

    [Fact]
    public async Task A_tenants_stalled_deploys_hold_up_only_its_own()
    {
        var secured = new SecuredApplication();
        await secured.RunAsync(async _ =>
        {
            string noisy = await secured.CreateTokenAsync(IridiumRoles.Deploy, "noisy"),
                quiet = await secured.CreateTokenAsync(IridiumRoles.Deploy, "quiet");
            TcpClient[] stalled =
            [
                .. Enumerable.Range(0, 209).Select(_ => new TcpClient("127.0.0.1", new Uri(secured.Api).Port)),
            ];
            foreach (TcpClient client in stalled)
                await client
                    .GetStream()
                    .WriteAsync(
                        Encoding.ASCII.GetBytes(
                            $"PUT /iridium/deployments/x HTTP/1.1\r\nHost: localhost\r\n{noisy}\r\n"
                                + $"Content-Length: 10\r\n\r\n{{"
                        )
                    );

            Task<string?> first = await Task.WhenAny(
                    stalled.Select(client => new StreamReader(client.GetStream()).ReadLineAsync())
                )
                .WaitAsync(TestApplication.Patience);
            Assert.StartsWith("HTTP/1.1 429", await first);
            (await secured.SendAsync("PUT /deployments/x", """{"source": "x = 1"}""", quiet)).Is(201);
            Array.ForEach(stalled, client => client.Dispose());
        });
    }

    [Fact]
    public Task A_body_that_never_arrives_gets_408() =>
        new TestApplication
        {
            Services = services =>
                services.Configure<IridiumApiOptions>(options =>
                    options.RequestTimeout = TimeSpan.FromMilliseconds(100)
                ),
        }.RunAsync(async impatient =>
        {
            using var client = new TcpClient("127.0.0.1", new Uri(impatient.Api).Port);
            await client
                .GetStream()
                .WriteAsync(
                    "POST /iridium/call/cart/echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n["u8.ToArray()
                );
            Assert.StartsWith(
                "HTTP/1.1 408",
                await new StreamReader(client.GetStream())
                    .ReadLineAsync(CancellationToken.None)
                    .AsTask()
                    .WaitAsync(TestApplication.Patience)
            );
        });
}
