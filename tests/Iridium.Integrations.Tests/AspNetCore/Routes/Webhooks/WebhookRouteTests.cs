using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.AspNetCore.Tests.Routes;

/// <summary>The application mounts the API behind its own authorization, which no sender can pass.</summary>
[Trait("Category", "Core")]
public sealed class WebhookRouteTests : IAsyncLifetime
{
    private const string Key = "a-signing-key";

    private const string Source = """
        from iridium import on, until
        seen = []
        @on("webhook.*", per="subject")
        def note(event):
            data = event.data
            seen.append(dict(id=event.id, type=event.type, method=data.method, headers=data.headers, query=data.query, json=data.json()))
        async def until_last():
            await until(lambda: seen and seen[-1]["json"] == "last")
            return seen
        """;

    private readonly TestApplication _app = new()
    {
        Services = services =>
        {
            services.AddAuthentication().AddIridiumTokens();
            services
                .AddAuthorization()
                .Configure<IridiumApiOptions>(options =>
                    (options.MaxConcurrentRequestsPerTenant, options.MaxBodyBytes) = (8, 100_000)
                );
            services.Configure<IridiumOptions>(options => options.Secrets.Keys = $"{new string('A', 43)}=");
        },
        Conventions = api =>
            api.RequireAuthorization(policy =>
                policy.AddAuthenticationSchemes(IridiumAuthorization.TokenScheme).RequireAuthenticatedUser()
            ),
    };

    private string _owner = "";

    private RequestAccount Account => _app.Client.Context.RequestsOf("acme");

    public async Task InitializeAsync()
    {
        await _app.InitializeAsync();
        _owner = await TokenAsync(IridiumRoles.Deploy, "acme");
    }

    public Task DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Only_a_verified_delivery_becomes_an_event_once_and_without_credentials()
    {
        await _app.Client.ForTenant("acme").DeployAsync("inbox", new ProgramSource(Source, "inbox.py"));
        string path = await CreateAsync();
        string[] headers =
        [
            Sign("[1]"),
            "X-Kind: a",
            "Authorization: Bearer irt_private",
            "Cookie: session=private",
            $"X-Original-URL: {path}",
            "Origin: https://elsewhere.example",
            "Iridium-Tenant: default",
        ];
        long requests = Account.Usage.Count;

        string forged = (await _app.SendAsync($"POST {path}", "[2]", headers)).Is(401).Text;
        Assert.Equal(forged, (await _app.SendAsync($"POST {path}", "[2]", _owner)).Is(401).Text);
        (await _app.SendAsync($"POST {path}", new string('1', 100_001), headers)).Is(413);
        (await _app.SendAsync($"POST {path[..^1]}", "[1]", headers)).Is(404);
        string id = (await _app.SendAsync($"PUT {path}?a=1&a=%26&b", "[1]", headers)).Is(202)["id"];
        Assert.Equal(id, (await _app.SendAsync($"POST {path}", "[1]", Sign("[1]"))).Is(202)["id"]);
        (await _app.SendAsync($"POST {path}", "\"last\"", Sign("\"last\""))).Is(202);

        Assert.Equal(6, Account.Usage.Count - requests);
        JsonElement seen = await _app
            .Client.ForTenant("acme")
            .GetProgram("inbox")
            .CallAsync<JsonElement>("until_last", []);
        Assert.Equal(2, seen.GetArrayLength());
        Assert.Matches(
            $$"""^\{"id":"{{id}}","type":"webhook.code","method":"PUT",.*"x-kind":"a".*"json":\[1]}$""",
            $"{seen[0]}"
        );
        Assert.Equal("&", $"{seen[0].GetProperty("query").GetProperty("a")[1]}");
        Assert.DoesNotMatch("private|iru_|sha256", $"{seen}");
        JsonElement activity = (await _app.SendAsync("GET /webhooks/code", null, _owner)).Json.GetProperty("activity");
        Assert.StartsWith(
            """{"accepted":2,"duplicates":1,"rejected":3,"lastRejection":"The body is larger""",
            $"{activity}"
        );
        Assert.Equal(id, $"{activity.GetProperty("recent")[2].GetProperty("id")}");
        Assert.DoesNotContain(_app.Audit, line => line.Contains(path) || line.Contains(Key));
    }

    [Fact]
    public async Task A_url_that_is_a_credential_is_shown_only_to_those_who_could_create_it()
    {
        string path = await CreateAsync("""{"verify": "none"}""");
        string reader = await TokenAsync(IridiumRoles.Read, "acme");
        string stranger = await TokenAsync(IridiumRoles.Deploy, "other");

        Assert.NotEqual(await DeliverAsync(), await DeliverAsync());
        Assert.Equal("7", await DeliverAsync("webhook-id: 7"));
        Assert.Contains(path, (await _app.SendAsync("GET /webhooks", null, _owner)).Is(200).Text);
        Assert.Equal("", (await _app.SendAsync("GET /webhooks/code", null, reader)).Is(200)["url"]);
        (await _app.SendAsync("DELETE /webhooks/code", null, stranger)).Is(404);
        Assert.Equal(path, await CreateAsync());
        Assert.DoesNotContain(Key, (await _app.SendAsync("GET /webhooks", null, _owner)).Is(200).Text);
        (await _app.SendAsync($"POST {path}", "1")).Is(401);
        (await _app.SendAsync("DELETE /webhooks/code", null, _owner)).Is(204);
        (await _app.SendAsync($"POST {path}", "1", Sign("1"))).Is(404);

        async Task<string> DeliverAsync(params string[] headers) =>
            (await _app.SendAsync($"POST {path}", "1", headers)).Is(202)["id"];
    }

    [Fact]
    public async Task A_handshake_is_no_delivery_and_its_challenge_cannot_become_a_page()
    {
        const string Challenge = "<script>alert(1)</script> é";
        string escaped = Uri.EscapeDataString(Challenge);
        string path = await CreateAsync("""{"verify": "none"}""");
        (await _app.SendAsync($"GET {path}")).Is(405);

        await CreateAsync($$"""{"verify": "microsoft-graph", "keys": ["{{Key}}"]}""");
        await AssertEchoAsync($"POST {path}?validationToken={escaped}");

        await CreateAsync($$"""{"verify": "meta", "keys": ["{{Key}}"], "verifyToken": "private"}""");
        string handshake = $"GET {path}?hub.mode=subscribe&hub.challenge={escaped}";
        await AssertEchoAsync($"{handshake}&hub.verify_token=private");
        (await _app.SendAsync($"{handshake}&hub.verify_token={Key}")).Is(401);
        (await _app.SendAsync(handshake, "1", Sign("1"))).Is(401);
        (await _app.SendAsync($"POST {path}", "1", Sign("1"))).Is(200);

        string described = (await _app.SendAsync("GET /webhooks/code", null, _owner)).Is(200).Text;
        Assert.Contains("""{"accepted":1,"duplicates":0,"rejected":2,""", described);
        Assert.DoesNotContain("private", described);

        async Task AssertEchoAsync(string line)
        {
            Reply reply = (await _app.SendAsync(line, null, "Accept: text/html")).Is(200);
            Assert.Equal((Challenge, "text/plain"), (reply.Text, reply.MediaType));
            Assert.Equal(["nosniff"], reply.Headers.GetValues("X-Content-Type-Options"));
        }
    }

    [Fact]
    public async Task Asana_Trello_and_monday_can_register_a_url_and_gain_nothing_by_it()
    {
        string path = await CreateAsync($$"""{"verify": "asana", "keys": ["another"]}""");
        Reply echo = (await _app.SendAsync($"POST {path}", "", $"X-Hook-Secret: {Key}")).Is(200);
        Assert.Equal([Key], echo.Headers.GetValues("X-Hook-Secret"));
        string signature = Sign("1").Replace("X-Hub-Signature-256: sha256=", "X-Hook-Signature: ");
        (await _app.SendAsync($"POST {path}", "1", signature)).Is(401);
        Assert.Equal(405, (await _app.SendAsync($"HEAD {path}")).Status);

        await CreateAsync($$"""{"verify": "trello", "keys": ["{{Key}}"]}""");
        (await _app.SendAsync($"HEAD {path}")).Is(200);
        (await _app.SendAsync($"GET {path}")).Is(405);

        await CreateAsync("""{"verify": "monday-board"}""");
        Assert.Equal("<a>", (await _app.SendAsync($"POST {path}", """{"challenge": "<a>"}""")).Is(200)["challenge"]);
        (await _app.SendAsync($"POST {path}", """{"event": {"challenge": "b"}}""")).Is(200);

        Reply described = await _app.SendAsync("GET /webhooks/code", null, await TokenAsync(IridiumRoles.Read, "acme"));
        Assert.Contains("""{"accepted":1,"duplicates":0,"rejected":1,""", described.Text);
        Assert.Equal("", described["url"]);
    }

    [Fact]
    public async Task Settings_that_would_not_verify_are_rejected()
    {
        (string Body, string Detail)[] cases =
        [
            ("""{"keys": ["a"]}""", "required"),
            ("""{"verify": "pigeon", "keys": ["a"]}""", "one of standard"),
            ("""{"verify": "meta", "keys": ["a"]}""", "needs 'verifyToken'"),
            ("""{"verify": "meta", "keys": ["a"], "verifyToken": ""}""", "'verifyToken' must be"),
            ("""{"verify": "slack", "keys": ["a"], "verifyToken": "t"}""", "No other scheme"),
            ("""{"verify": "github"}""", "one signing key"),
            ("""{"verify": "github", "keys": [""]}""", "characters"),
            ("""{"verify": "github", "keys": [null]}""", "characters"),
            ("""{"verify": "github", "keys": ["a\n"]}""", "line break"),
            ("""{"verify": "github", "keys": ["a"], "header": "X-Other"}""", "Only the scheme hmac"),
            ("""{"verify": "none", "keys": ["a"]}""", "takes no key"),
            ("""{"verify": "standard", "keys": ["whsec_"]}""", "Base64"),
            ("""{"verify": "standard", "keys": ["whsec_!!!!"]}""", "Base64"),
            ("""{"verify": "hmac", "keys": ["a"], "algorithm": "md5"}""", "sha256"),
            ("""{"verify": "hmac", "keys": ["a"], "header": "a b"}""", "name of a header"),
        ];
        foreach ((string body, string detail) in cases)
            Assert.Contains(detail, (await _app.SendAsync("PUT /webhooks/code", body, _owner)).Is(400)["detail"]);
    }

    [Fact]
    public async Task Forgeries_use_no_quota_and_a_sender_learns_nothing_of_it()
    {
        string path = await CreateAsync();
        var tenants = _app.Application.Services.GetRequiredService<IIridiumTenants>();
        await tenants.SetLimitsAsync("acme", new TenantLimits { MaxCallsPerSecond = 1, MaxStoredBytes = 1 });

        for (int count = 0; count < 3; count++)
            (await _app.SendAsync($"POST {path}", "1", Sign("2"))).Is(401);
        Reply full = (await _app.SendAsync($"POST {path}", "1", Sign("1"))).Is(429);

        Assert.Equal("MaxStoredBytes", full["limit"]);
        Assert.DoesNotContain("acme", full.Text);
        Assert.Contains("would store", (await _app.SendAsync("GET /webhooks/code", null, _owner)).Text);
    }

    [Fact]
    public async Task Guessed_urls_that_wait_for_the_store_keep_out_no_genuine_one()
    {
        (string hook, string link) = (await CreateAsync(), await CreateLinkAsync());
        (await _app.SendAsync($"POST {hook}", "1", Sign("1"))).Is(202);
        await CreateAsync();
        RequestBudget budget = _app.Client.Context.Requests;

        for (int count = 0; count < 2000; count++)
            Assert.True(budget.TryEnter(budget.Anonymous, int.MaxValue, int.MaxValue));

        (await _app.SendAsync($"POST {hook}", "2", Sign("2"))).Is(202);
        (await _app.SendAsync($"POST {link}")).Is(202);
        (await _app.SendAsync($"POST {hook[..^1]}")).Is(503);
    }

    [Fact]
    public async Task Bodies_that_never_end_give_way_to_a_delivery()
    {
        string hook = await CreateAsync();
        Uri[] urls = [new(_app.Api + hook), new(_app.Api + await CreateLinkAsync())];
        List<(TcpClient Socket, Task<string?> Reply)> slow = [];
        for (int count = 0; count < 12; count++)
        {
            Uri url = urls[count % urls.Length];
            var socket = new TcpClient(url.Host, url.Port);
            const string Head = "HTTP/1.1\r\nHost: a\r\nContent-Length: 9999\r\nExpect: 100-continue\r\n\r\n";
            await socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"POST {url.AbsolutePath} {Head}"));
            var reader = new StreamReader(socket.GetStream());
            Assert.Equal("HTTP/1.1 100 Continue", await reader.ReadLineAsync());
            await reader.ReadLineAsync();
            slow.Add((socket, reader.ReadLineAsync()));
            if (count >= 5)
                Assert.Contains("408", await slow[count - 5].Reply.WaitAsync(TestApplication.Patience));
        }

        Assert.Equal(0, Account.Bytes);
        (await _app.SendAsync($"POST {hook}", "1", Sign("1"))).Is(202);
        slow.ForEach(one => one.Socket.Dispose());
    }

    private static string Sign(string body)
    {
        byte[] hash = HMACSHA256.HashData(Encoding.UTF8.GetBytes(Key), Encoding.UTF8.GetBytes(body));
        return $"X-Hub-Signature-256: sha256={Convert.ToHexStringLower(hash)}";
    }

    private async Task<string> TokenAsync(IridiumRoles roles, string tenant)
    {
        var tokens = _app.Application.Services.GetRequiredService<IIridiumTokens>();
        return $"Authorization: Bearer {(await tokens.CreateAsync("test", roles, tenant)).Secret}";
    }

    private async Task<string> CreateLinkAsync()
    {
        IridiumClient client = _app.Client.ForTenant("acme");
        await client.DeployAsync("bell", new ProgramSource("def ring(): pass", "bell.py"));
        await client.GetProgram("bell").StartAsync();
        return $"{await client.GetProgram("bell").CreateLinkAsync("ring", [])}"[_app.Api.Length..];
    }

    /// <returns>The path below the API's prefix.</returns>
    private async Task<string> CreateAsync(string body = $$"""{"verify": "github", "keys": ["{{Key}}"]}""")
    {
        string url = (await _app.SendAsync("PUT /webhooks/code", body, _owner)).Is(200)["url"];
        Assert.StartsWith(_app.Api, url);
        return url[_app.Api.Length..];
    }
}
