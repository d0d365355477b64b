using Iridium.Palladium;
using Microsoft.AspNetCore.Authorization;

namespace Iridium.AspNetCore.Tests.Routes;

/// <summary>
/// Its own policies close everything to strangers and to other origins. Results expire at once, so only what a link
/// keeps can remember its use.
/// </summary>
public sealed class LinkApplication : TestApplication
{
    public LinkApplication()
    {
        Services = services =>
        {
            services.AddAuthentication().AddIridiumTokens();
            services.AddAuthorizationBuilder().SetFallbackPolicy(Closed);
            services.Configure<IridiumOptions>(options => options.Store.ResultRetention = TimeSpan.FromMilliseconds(1));
            services.AddCors(cors => cors.AddDefaultPolicy(policy => policy.WithOrigins("https://own.example")));
        };
        Conventions = api =>
        {
            Application.UseCors().UseAuthentication().UseAuthorization();
            api.RequireAuthorization(Closed).RequireCors();
        };
    }

    private static AuthorizationPolicy Closed => new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build();
}

public sealed class LinkTests(LinkApplication app) : IClassFixture<LinkApplication>
{
    private const string Source = """
        from dataclasses import dataclass
        from datetime import date
        from iridium import end, instance, link, me, on
        @dataclass
        class Line:
            name: str
        seen = []
        def approve(order: int, by: str = "secret default", note: str = ""): seen.append([order, by, note])
        def rate(stars: int, tags: list[str], again: bool = False, age: int | None = 0):
            seen.append([stars, tags, again, age])
        def ship(line, day, to: Line): seen.append([type(line).__name__, day.year, type(to).__name__])
        def _hidden(): pass
        @on("placed", per="subject")
        def placed(event): pass
        def make(function, *arguments, **named): return link(globals()[function], *arguments, **named)
        def make_ship(): return link(ship, Line("tea"), day=date(2030, 1, 31))
        def reply(text): pass
        def make_with_text(text, *arguments): return link(reply, *arguments, text=text)
        def make_for(key): return link(instance("order", key).approve, 1)
        def state(): return seen
        def leave(delete): end(me(), delete=delete)
        """;

    private const string Browser = "Accept: text/html,*/*";

    private readonly string _tenant = $"t{Guid.NewGuid():N}";

    private IridiumClient Client => app.Client.ForTenant(_tenant);

    private ProgramHandle Order => Client.GetProgram("order", "7");

    [Fact]
    public async Task A_post_sends_the_call_and_cannot_override_what_is_fixed()
    {
        string link = await MakeAsync("""{"0": "approve", "1": 7, "by": "ada-lovelace"}""");

        Assert.NotEmpty((await PostAsync(link, """{"note": "fine"}""")).Is(202)["callId"]);
        (await PostAsync($"{link}?utm_source=mail")).Is(202);
        foreach (string body in (string[])["""{"order": 8}""", """{"by": "eve"}""", """["eve"]""", """{"0": 8}"""])
            Assert.DoesNotMatch("ada|secret", (await PostAsync(link, body)).Is(400).Text);

        Assert.Equal("""[[7,"ada-lovelace","fine"],[7,"ada-lovelace",""]]""", await StateAsync());
        byte[] visible = System.Buffers.Text.Base64Url.DecodeFromChars(link.Split(UrlSecret.Prefix, 2)[1]);
        Assert.DoesNotMatch("lovelace|approve", System.Text.Encoding.Latin1.GetString(visible));
    }

    [Fact]
    public async Task Fixed_arguments_keep_their_classes_and_the_others_follow_the_hints()
    {
        await DeployAsync();

        (await PostAsync(PathOf(await Order.CallAsync<string>("make_ship", [])), """{"to": {"name": "a"}}""")).Is(202);

        Assert.Equal("""[["Line",2030,"Line"]]""", await StateAsync());
    }

    [Fact]
    public async Task The_fields_of_a_form_follow_the_hints()
    {
        string link = await MakeAsync("""["rate"]""");
        var parts = new MultipartFormDataContent
        {
            { new StringContent("3"), "stars" },
            { new StringContent("1"), "tags" },
        };
        var file = new MultipartFormDataContent { { new StringContent("3"), "stars", "stars.txt" } };

        (await PostAsync(link, Form("stars=5&tags=a&tags=b+c&again=on&age="))).Is(202);
        (await PostAsync(link, parts)).Is(202);
        Assert.Contains("integer", (await PostAsync(link, Form("stars=many&tags=a"))).Is(400)["detail"]);
        (await PostAsync(link, file)).Is(400);
        (await PostAsync(link, new StringContent("x", null, "multipart/form-data"))).Is(400);

        Assert.Equal("""[[5,["a","b c"],true,null],[3,["1"],false,0]]""", await StateAsync());
    }

    [Fact]
    public async Task A_link_for_one_use_outlasts_fetches_and_rejections_and_then_runs_once()
    {
        string link = await MakeAsync("""{"0": "approve", "1": 7, "once": true}""");

        Reply page = (await app.SendAsync($"GET {link}")).Is(200);
        (await app.SendAsync($"HEAD {link}")).Is(200);
        (await PostAsync(link, """{"by": 5}""")).Is(400);
        Assert.Equal("[]", await StateAsync());
        Reply[] uses = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => PostAsync(link)));

        Assert.Equal([202, 409, 409, 409, 409, 409, 409, 409], uses.Select(use => use.Status).Order());
        Assert.Equal("""[[7,"secret default",""]]""", await StateAsync());
        await Order.CallAsync<object?>("state", []);
        (await PostAsync(link, """{"by": "eve"}""")).Is(409);
        Assert.Contains("""<form method="post"><button>Approve</button>""", page.Text);
        Assert.Equal("no-referrer", page.Headers.GetValues("Referrer-Policy").Single());
        Assert.Contains("frame-ancestors 'none'", page.Headers.GetValues("Content-Security-Policy").Single());
        Assert.True(page.Headers.CacheControl!.NoStore);
        Reply again = await app.SendAsync($"POST {link}", null, Browser);
        Assert.Equal((409, "text/html"), (again.Status, again.MediaType));
        Assert.Contains("already been used", again.Text);
    }

    [Fact]
    public async Task A_page_shows_the_texts_of_its_maker_as_text_and_confirms_the_choice()
    {
        string ofScript = await MakeAsync(
            """{"0": "approve", "1": 7, "title": "<i>7", "text": "<b>Tea", "button": "<u>Yes"}"""
        );
        var texts = new LinkOptions
        {
            Title = "<i>7",
            Text = "<b>Tea",
            Button = "<u>Yes",
        };
        string ofClient = PathOf($"{await Order.CreateLinkAsync("approve", [8], texts)}");

        foreach (string link in (string[])[ofScript, ofClient])
        {
            string question = (await app.SendAsync($"GET {link}")).Is(200).Text;
            string receipt = (await app.SendAsync($"POST {link}", null, Browser)).Is(202).Text;

            Assert.Matches("&lt;i&gt;7</h1>.*&lt;b&gt;Tea</p>.*<button>&lt;u&gt;Yes</button>", question);
            Assert.Matches("&lt;i&gt;7</h1>.*“&lt;u&gt;Yes” has been received", receipt);
            Assert.DoesNotMatch("<[ibu]>|<form", receipt);
        }
        Assert.Equal("""[[7,"secret default",""],[8,"secret default",""]]""", await StateAsync());
    }

    [Fact]
    public async Task A_text_of_the_page_is_bounded_and_is_not_mistaken_for_a_fixed_argument()
    {
        await DeployAsync();
        Task<string> MakeWithAsync(object?[] arguments, string text) =>
            Order.CallAsync<string>("make_with_text", [text, .. arguments]);

        var unfixed = await Assert.ThrowsAsync<UncaughtException>(() => MakeWithAsync([], "Hello"));
        var tooLong = await Assert.ThrowsAsync<UncaughtException>(() =>
            MakeWithAsync(["fixed"], new string('x', 2001))
        );

        Assert.Contains("pass the function's text by position", unfixed.Message);
        Assert.Contains("2,000 characters", tooLong.Message);
        Assert.Contains("Hello", (await app.SendAsync($"GET {PathOf(await MakeWithAsync(["fixed"], "Hello"))}")).Text);
    }

    [Fact]
    public async Task A_sender_can_repeat_its_own_use()
    {
        string link = await MakeAsync("""{"0": "approve", "1": 7, "once": true}""");

        string id = (await app.SendAsync($"POST {link}", null, "Idempotency-Key: a")).Is(202)["callId"];

        Assert.Equal(id, (await app.SendAsync($"POST {link}", null, "Idempotency-Key: a")).Is(202)["callId"]);
        (await app.SendAsync($"POST {link}", null, "Idempotency-Key: b")).Is(409);
    }

    [Fact]
    public async Task Any_origin_can_use_a_link_and_read_its_errors()
    {
        string link = await MakeAsync("""["approve", 7]""");
        const string Origin = "Origin: https://other.example";

        Reply[] replies =
        [
            (await app.SendAsync($"OPTIONS {link}", null, Origin, "Access-Control-Request-Method: POST")).Is(204),
            (await app.SendAsync($"POST {link}", "{}", Origin, "Authorization: Bearer irt_wrong")).Is(202),
            (await app.SendAsync($"POST {link}", "[", Origin)).Is(400),
            (await app.SendAsync($"POST {link}x", "{}", Origin)).Is(404),
            (await app.SendAsync($"POST {link}", null, Origin, Browser)).Is(202),
        ];

        Assert.All(replies, reply => Assert.Equal(["*"], reply.Headers.GetValues("Access-Control-Allow-Origin")));
        Assert.Contains("Content-Type", replies[0].Headers.GetValues("Access-Control-Allow-Headers").Single());
        Assert.Equal("text/html", replies[^1].MediaType);
    }

    [Fact]
    public async Task Only_a_genuine_link_is_charged_to_its_tenant_and_no_log_has_it()
    {
        string link = await MakeAsync("""["approve", 7]""");
        int start = link.IndexOf(UrlSecret.Prefix, StringComparison.Ordinal) + UrlSecret.Prefix.Length;
        string[] forged =
        [
            .. new[] { start, start + 25, link.Length - 1 }.Select(at =>
                link[..at] + (link[at] == 'A' ? 'B' : 'A') + link[(at + 1)..]
            ),
            link[..^4],
            link[..start],
            $"{link}=",
            $"{link}%20",
        ];

        foreach (string path in forged)
            (await PostAsync(path)).Is(404);
        Assert.Equal(0, Client.Context.RequestsOf(_tenant).Usage.Count);
        (await PostAsync(link)).Is(202);
        Assert.Equal(1, Client.Context.RequestsOf(_tenant).Usage.Count);

        (await app.SendAsync($"PUT {link}")).Is(401);
        Assert.Contains(app.Audit, entry => entry.Contains("PUT /iridium/links/iru_..."));
        Assert.DoesNotContain(app.Audit, entry => entry.Contains(link[start..(start + 20)]));
    }

    [Theory]
    [InlineData("delete"), InlineData("end"), InlineData("end and delete"), InlineData("revoke")]
    public async Task A_link_dies_and_does_not_open_a_successor(string how)
    {
        string link = await MakeAsync("""["approve", 7]""");

        if (how == "delete")
            await Order.DeleteAsync();
        else if (how == "revoke")
            (await app.SendAsync("DELETE /links", null, await TokenAsync(IridiumRoles.Operate))).Is(204);
        else
            await Order.CallAsync<object?>("leave", [how != "end"]);
        (await PostAsync(link)).Is(410);
        if (how == "end")
            return;
        string next = await MakeAsync("""["approve", 8]""");

        Assert.DoesNotContain("order", (await PostAsync(link)).Is(410).Text);
        (await app.SendAsync($"GET {link}")).Is(410);
        (await PostAsync(next)).Is(202);
        Assert.Equal("""[[8,"secret default",""]]""", await StateAsync());
    }

    [Fact]
    public async Task A_link_expires()
    {
        string link = await MakeAsync("""{"0": "approve", "1": 7, "expires": 0.001}""");
        using var patience = new CancellationTokenSource(TestApplication.Patience);

        while ((await app.SendAsync($"GET {link}")).Status == 200)
            patience.Token.ThrowIfCancellationRequested();

        (await PostAsync(link)).Is(410);
        (await app.SendAsync($"OPTIONS {link}")).Is(204);
    }

    [Theory]
    [InlineData("make", """["_hidden"]""", "ValueError")]
    [InlineData("make", """["placed"]""", "ValueError")]
    [InlineData("make", """{"0": "approve", "expires": 0}""", "ValueError")]
    [InlineData("make", """{"0": "approve", "expires": 1e9}""", "ValueError")]
    [InlineData("make_for", """["nobody"]""", "Ended")]
    public async Task A_link_that_could_not_work_is_not_made(string function, string arguments, string error)
    {
        await DeployAsync();

        Task making = Order.CallAsync<string>(function, [new JsonArguments(JsonElement.Parse(arguments))]);

        Assert.Equal(error, (await Assert.ThrowsAsync<Palladium.UncaughtException>(() => making)).Type);
    }

    [Fact]
    public async Task A_link_survives_an_upgrade_and_a_retry()
    {
        const string First = """
            from iridium import link
            seen = []
            def approve(): seen.append(1)
            URL = link(approve)
            def ask():
                print(link(approve))
                raise KeyError
            """;
        await Client.DeployAsync("order", new ProgramSource(First, "order.py"));
        await Order.SendAsync("ask", []);
        using var patience = new CancellationTokenSource(TestApplication.Patience);
        while ((await Order.DescribeAsync(patience.Token)).LastFailure is null)
            continue;
        string url = await Order.QueryAsync<string>("URL");
        string printed = (await Order.ReadOutputAsync(follow: true).FirstAsync(patience.Token)).Text.Trim();

        string fix = First
            .Replace("print(link(approve))", "seen.append(link(approve))")
            .Replace("raise KeyError", "link(approve, 7, by='ada')");
        await Client.DeployAsync("order", new ProgramSource(fix, "order.py"));
        RetryResult plan = await Order.RetryAsync(new RetryOptions { DryRun = true });
        await Order.RetryAsync();

        Assert.Contains("iridium.link(approve(7, by='ada'))", plan.Next.AsEnumerable());
        Assert.Equal(url, await Order.QueryAsync<string>("URL"));
        Assert.Contains(printed, await Order.QueryAsync<string>("str(seen)"));
        (await PostAsync(PathOf(url))).Is(202);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task An_application_makes_links(bool isOverHttp)
    {
        await DeployAsync();
        string token = await TokenAsync(IridiumRoles.Call | IridiumRoles.Read);
        var services = new ServiceCollection();
        services.AddIridiumClient(options =>
        {
            options.Addresses.Add(new Uri(app.Api));
            options.Token = token.Split(' ')[^1];
        });
        IIridiumClient client = isOverHttp
            ? services.BuildServiceProvider().GetRequiredService<IIridiumClient>()
            : Client;
        IProgramHandle order = client.ForTenant(_tenant).GetProgram("order", "7");
        var options = new LinkOptions
        {
            NamedArguments = new Dictionary<string, object?> { ["by"] = "ada" },
            ExpiresIn = TimeSpan.FromHours(1),
            Once = true,
        };
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => order.CreateLinkAsync("approve", [7]));
        await Order.StartAsync();

        string link = PathOf($"{await order.CreateLinkAsync("approve", [7], options)}");
        string wrong = PathOf($"{await order.CreateLinkAsync("approve", ["private"])}");

        (await PostAsync(link, """{"by": "eve"}""")).Is(400);
        (await PostAsync(link, """{"note": "a"}""")).Is(202);
        (await PostAsync(link)).Is(409);
        Assert.DoesNotContain("private", (await PostAsync(wrong)).Is(400).Text);
        Assert.Equal("""[[7,"ada","a"]]""", await StateAsync());
    }

    [Theory]
    [InlineData(IridiumRoles.Call, """ "function": "approve", "expiresIn": "1h" """, 200)]
    [InlineData(IridiumRoles.Call, """ "function": "approve", "expiresIn": 60 """, 200)]
    [InlineData(IridiumRoles.Read, """ "function": "approve" """, 403)]
    [InlineData(IridiumRoles.Admin, """ "expression": "seen" """, 400)]
    [InlineData(IridiumRoles.Admin, """ "expression": "seen", "function": "approve" """, 400)]
    [InlineData(IridiumRoles.Admin, """ "function": "" """, 400)]
    [InlineData(IridiumRoles.Admin, """ "function": null """, 400)]
    [InlineData(IridiumRoles.Call, """ "function": "approve" """, 200)]
    [InlineData(IridiumRoles.Call, """ "function": "aprove" """, 400)]
    [InlineData(IridiumRoles.Call, """ "function": "x\"] if 0 else seen[\"" """, 400)]
    [InlineData(IridiumRoles.Admin, """ "function": "approve", "arguments": 5 """, 400)]
    public async Task A_link_gives_no_more_than_its_maker_may_do(IridiumRoles role, string what, int status)
    {
        await DeployAsync();
        await Order.StartAsync();

        (await app.SendAsync("POST /links", $$"""{"program": "order/7", {{what}}}""", await TokenAsync(role))).Is(
            status
        );
    }

    [Fact]
    public async Task A_link_ends_with_the_token_that_has_made_it()
    {
        await DeployAsync();
        await Order.StartAsync();
        var tokens = app.Application.Services.GetRequiredService<IIridiumTokens>();
        IssuedToken maker = await tokens.CreateAsync("maker", IridiumRoles.Admin, _tenant, TimeSpan.FromHours(1));
        IssuedToken root = await tokens.CreateAsync("root", IridiumRoles.Admin);
        string header = $"Authorization: Bearer {maker.Secret}";
        const string Request = """{"program": "order/7", "function": "approve", "arguments": [1]""";
        string link = PathOf((await app.SendAsync("POST /links", $"{Request}}}", header)).Is(200)["url"]);
        string ofProgram = await MakeAsync("""["approve", 2]""");

        Reply tooLong = await app.SendAsync("POST /links", $$"""{{Request}}, "expiresIn": "2h"}""", header);
        Assert.Contains("would outlast its token", tooLong.Is(400)["detail"]);
        (await PostAsync(link)).Is(202);
        (await app.SendAsync($"DELETE /tokens/{maker.Token.Id}", null, $"Authorization: Bearer {root.Secret}")).Is(204);

        (await PostAsync(link)).Is(410);
        (await PostAsync(ofProgram)).Is(202);
    }

    [Fact]
    public async Task A_link_takes_only_small_bodies_and_has_a_rate_of_its_own()
    {
        string link = await MakeAsync("""["approve", 1]""");
        string other = await MakeAsync("""["approve", 2]""");
        string note = new('x', 40_000);

        Assert.Equal("MaxLinkBodyBytes", (await PostAsync(link, $$"""{"note": "{{note}}"}""")).Is(413)["limit"]);
        (await PostAsync(link, Form($"note={note}"))).Is(413);
        Reply[] replies = await Task.WhenAll(Enumerable.Range(0, 400).Select(_ => PostAsync(link)));

        Assert.Contains(replies, reply => reply.Status == 429 && reply["limit"] == "MaxLinkUsesPerMinute");
        (await PostAsync(other)).Is(202);
    }

    private static StringContent Form(string fields) => new(fields, null, "application/x-www-form-urlencoded");

    private Task DeployAsync() => Client.DeployAsync("order", new ProgramSource(Source, "order.py"));

    private async Task<string> TokenAsync(IridiumRoles roles)
    {
        var tokens = app.Application.Services.GetRequiredService<IIridiumTokens>();
        await tokens.CreateAsync("root", IridiumRoles.Admin);
        return $"Authorization: Bearer {(await tokens.CreateAsync("test", roles, _tenant)).Secret}";
    }

    /// <returns>The link's path below the API.</returns>
    private async Task<string> MakeAsync(string arguments)
    {
        await DeployAsync();
        return PathOf(await Order.CallAsync<string>("make", [new JsonArguments(JsonElement.Parse(arguments))]));
    }

    private string PathOf(string url)
    {
        Assert.StartsWith($"{app.Api}/links/", url);
        return url[app.Api.Length..];
    }

    private Task<Reply> PostAsync(string path, string? json = null) => app.SendAsync($"POST {path}", json);

    private Task<Reply> PostAsync(string path, HttpContent content) =>
        app.SendAsync(new HttpRequestMessage(HttpMethod.Post, app.Api + path) { Content = content });

    private async Task<string> StateAsync() => (await Order.CallAsync<JsonElement>("state", [])).GetRawText();
}
