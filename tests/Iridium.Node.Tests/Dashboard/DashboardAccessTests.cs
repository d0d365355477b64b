using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Dashboard;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>Who can see and do what in a mounted dashboard.</summary>
[Collection(nameof(DashboardHost))]
public sealed class DashboardAccessTests(DashboardHost host)
{
    [Theory]
    [InlineData("programs")]
    [InlineData("program?name=notes/of-{0}")]
    [InlineData("variables?name=notes/of-{0}&path=keyed")]
    [InlineData("debug?name=notes/of-{0}&do=back")]
    [InlineData("deployment?name=notes")]
    [InlineData("editor?name=notes")]
    [InlineData("pending")]
    [InlineData("activity?program=notes/of-{0}")]
    [InlineData("activity?status=Queued")]
    [InlineData("failures")]
    [InlineData("jobs")]
    [InlineData("tenant")]
    [InlineData("automations")]
    [InlineData("automation?name=notes")]
    [InlineData("activity?automation=notes")]
    [InlineData("connections")]
    public async Task A_page_needs_a_login_with_the_role_read_and_stays_in_its_tenant(string page)
    {
        using HttpClient anonymous = Client(),
            reader = await LogInAsync("read"),
            caller = await LogInAsync("call");
        string own = $"ops/ui/{string.Format(null, page, "acme")}";

        Assert.Equal(HttpStatusCode.Redirect, (await anonymous.GetAsync(own)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await caller.GetAsync(own)).StatusCode);
        Assert.DoesNotContain("rival", await reader.GetStringAsync(own));
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (
                await reader.GetAsync(
                    $"ops/ui/{string.Format(null, page, "rival")}{(page.Contains('?') ? '&' : '?')}tenant=rival"
                )
            ).StatusCode
        );
    }

    [Theory]
    [InlineData("ops/ui/call?name=notes/new&function=write", "call", HttpStatusCode.OK)]
    [InlineData("ops/ui/call?name=notes/new&function=write", "read", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/deploy?name=other", "call", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/delete?name=notes/of-acme", "deploy", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/delete?name=notes/of-rival&tenant=rival", "admin", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/move?name=notes/of-acme", "admin", HttpStatusCode.Forbidden)]
    [InlineData("view/call?name=notes/new&function=write", "admin", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/terminate?name=notes/missing", "admin", HttpStatusCode.NotFound)]
    [InlineData("ops/ui/dismiss?name=notes/of-acme", "operate", HttpStatusCode.OK)]
    [InlineData("ops/ui/resume?name=notes/missing", "operate", HttpStatusCode.NotFound)]
    [InlineData("ops/ui/retry?name=notes/missing", "operate", HttpStatusCode.NotFound)]
    [InlineData("ops/ui/discard?automation=notes", "operate", HttpStatusCode.OK)]
    [InlineData("ops/ui/discard?automation=notes", "call", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/send-test?name=notes", "read,call,operate,draft", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/run-now?name=notes", "read,call,operate,draft", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/signing-key?name=notes", "read,call,operate,draft", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/cancel?call=nonsense", "operate", HttpStatusCode.BadRequest)]
    [InlineData("ops/ui/delete?name=notes/of-acme", "operate", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/terminate?name=notes/of-acme", "operate", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/restore?name=notes/of-acme", "operate", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/start-batch?do=Delete&deployment=notes", "operate", HttpStatusCode.Forbidden)]
    [InlineData("ops/ui/start-batch?do=Dismiss&deployment=notes&where=False", "operate", HttpStatusCode.BadRequest)]
    public async Task A_change_needs_its_role(string action, string role, HttpStatusCode expected)
    {
        using HttpClient client = await LogInAsync(role);

        Assert.Equal(expected, (await client.PostAsync(action, Form("argument:value", "x"))).StatusCode);
    }

    [Fact]
    public async Task A_page_that_the_host_has_hidden_is_unreachable_and_nothing_links_to_it()
    {
        using HttpClient client = await LogInAsync("admin");
        string[] shown = [.. host.RoutesUnder("few").Select(route => route.Path["few/".Length..])];
        (HttpMethod Method, string Path)[] hidden =
        [
            .. host.RoutesUnder("view")
                .Select(route => (route.Method, Path: route.Path["view/".Length..]))
                .Where(route => !shown.Contains(route.Path)),
        ];
        string[] expected = ["debug", "deploy", "editor", "deployment", "start-batch", "complete", "tenant"];

        Assert.Empty(expected.Except(hidden.Select(route => route.Path)));
        foreach ((HttpMethod method, string path) in hidden)
        {
            using var request = new HttpRequestMessage(method, $"few/{path}?name=notes") { Content = Form("", "") };
            Assert.Equal(HttpStatusCode.NotFound, (await client.SendAsync(request)).StatusCode);
        }
        Assert.Equal("./failures?since=1h", $"{(await client.GetAsync("few/?since=1h")).Headers.Location}");
        foreach (string page in (string[])["failures", "programs?deployment=notes", "program?name=notes/of-acme"])
        {
            MatchCollection links = Regex.Matches(
                await client.GetStringAsync($"few/{page}"),
                "(?:href|action)=\"(?!assets/|#main|\\./)([^?\"]*)"
            );
            Assert.NotEmpty(links);
            Assert.Empty(links.Select(link => link.Groups[1].Value).Except(shown));
        }
        Assert.Throws<ArgumentException>(() =>
            host.Endpoints.MapIridiumDashboard("/none", new() { Pages = DashboardPages.Debugger })
        );
    }

    [Fact]
    public async Task An_operator_sees_only_the_buttons_of_its_role()
    {
        using HttpClient client = await LogInAsync("read,operate");
        await host.Acme.DeployAsync("fragile", new ProgramSource("def f(): 1 / 0", "fragile.py"));
        CallId call = await host.Acme.GetProgram("fragile").SendAsync("f", []);
        await Assert.ThrowsAsync<Palladium.UncaughtException>(() => host.Acme.GetResultAsync<int>(call));

        string program = await client.GetStringAsync("ops/ui/program?name=fragile");
        string list = await client.GetStringAsync("ops/ui/programs?deployment=fragile");

        Assert.Equal(["try-retry", "dismiss"], Find(program, "action=\"(try-retry|dismiss|terminate|delete)\\?"));
        Assert.Equal(["Move", "Retry", "Dismiss", "Cancel", "Resume"], Find(list, "name=\"do\" value=\"(\\w+)"));
        Assert.Contains("start-batch", await client.GetStringAsync("ops/ui/batch?do=Dismiss&deployment=fragile"));

        static IEnumerable<string> Find(string page, string pattern) =>
            Regex.Matches(page, pattern).Select(match => match.Groups[1].Value);
    }

    [Fact]
    public async Task An_operator_moves_a_waiting_call_and_is_asked_before_a_step_is_repeated()
    {
        const string Source = """
            import asyncio
            from iridium import call, instance
            tries = 0
            def book():
                global tries
                tries += 1
                return 1 / (tries - 1)
            async def place():
                await asyncio.Event().wait()
                return await call(instance("stuck", "carrier").book)
            def idle(): pass
            """;
        using HttpClient client = await LogInAsync("read,operate");
        await host.Acme.DeployAsync("stuck", new ProgramSource(Source, "stuck.py"));
        CallId call = await host.Acme.GetProgram("stuck").SendAsync("place", []);
        string fix = Source.Replace("await asyncio.Event().wait()", "pass");
        await host.Acme.DeployAsync("stuck", new ProgramSource(fix, "stuck.py"), new() { SkipPlan = true });

        Assert.Contains("Move 1 program", await client.GetStringAsync("ops/ui/batch?do=Move&deployment=stuck"));
        await ConfirmAsync("&move=1", "Continue on version 2");
        await Assert.ThrowsAsync<Palladium.UncaughtException>(() => host.Acme.GetResultAsync<double>(call));
        await host.Acme.GetProgram("stuck", "carrier").CallAsync<object>("idle", []);
        await ConfirmAsync("", "changed tries");

        Assert.Equal(1, await host.Acme.GetResultAsync<double>(call));

        async Task ConfirmAsync(string query, string shown)
        {
            HttpResponseMessage trial = await client.PostAsync($"ops/ui/try-retry?name=stuck{query}", Form("x", ""));
            string page = await trial.Content.ReadAsStringAsync();
            Assert.Contains(shown, page);
            string action = WebUtility.HtmlDecode(Regex.Match(page, "action=\"(retry[^\"]*)").Groups[1].Value);
            (await client.PostAsync($"ops/ui/{action}", Form("x", ""))).EnsureSuccessStatusCode();
        }
    }

    [Fact]
    public async Task A_deployment_is_planned_deployed_compared_and_rolled_back()
    {
        using HttpClient client = await LogInAsync("admin");
        await client.PostAsync("ops/ui/deploy?name=rates&version=0", Form("source", "VAT = 19\nFEE = 1"));

        HttpResponseMessage plan = await client.PostAsync(
            "ops/ui/plan?name=rates&file=rates.py&version=1",
            Form("source", "VAT = 20\nFEE = 1")
        );
        Assert.Contains("Deploy version 2", await plan.Content.ReadAsStringAsync());
        string failing = await (
            await client.PostAsync("ops/ui/plan?name=rates&file=rates.py&version=1", Form("source", "VAT = 1 / 0"))
        ).Content.ReadAsStringAsync();
        Assert.Equal(
            (true, false),
            (
                failing.Contains("ZeroDivisionError", StringComparison.Ordinal),
                failing.Contains("Deploy version", StringComparison.Ordinal)
            )
        );
        foreach (HttpStatusCode expected in new[] { HttpStatusCode.OK, HttpStatusCode.Conflict })
            Assert.Equal(
                expected,
                (
                    await client.PostAsync(
                        "ops/ui/deploy?name=rates&file=rates.py&version=1",
                        Form("source", $"VAT = 20\nFEE = 1 # {expected}")
                    )
                ).StatusCode
            );
        Assert.Matches(
            "(?s)removed.*VAT = 19.*added.*VAT = 20",
            await client.GetStringAsync("ops/ui/deployment?name=rates")
        );
        await client.PostAsync("ops/ui/rollback?name=rates&version=2", Form("", ""));
        Assert.Contains("rollback to v1", await client.GetStringAsync("ops/ui/deployment?name=rates"));
    }

    [Fact]
    public async Task A_deploy_or_rollback_that_breaks_a_call_must_be_confirmed()
    {
        const string Edit = "name=gated&file=gated.py&version=1";
        using HttpClient client = await LogInAsync("admin");
        await client.PostAsync("ops/ui/deploy?name=gated&version=0", Form("source", "def old(): pass"));
        ProgramHandle program = host.Acme.GetProgram("gated");
        await program.CallAsync<object>("old", []);

        Assert.Matches(
            "(?s)0 fixed, 1 newly failing, 0 changed.*allow-failures=true",
            await PostAsync($"plan?{Edit}", HttpStatusCode.OK)
        );
        await PostAsync($"deploy?{Edit}", HttpStatusCode.Conflict);
        await PostAsync($"deploy?{Edit}&allow-failures=true", HttpStatusCode.OK);
        await program.CallAsync<object>("new", []);
        Assert.Matches(
            "(?s)1 newly failing.*allow-failures=true",
            await PostAsync("rollback?name=gated&version=2", HttpStatusCode.Conflict)
        );
        await PostAsync("rollback?name=gated&version=2&allow-failures=true", HttpStatusCode.OK);

        async Task<string> PostAsync(string action, HttpStatusCode expected)
        {
            HttpResponseMessage response = await client.PostAsync(
                $"ops/ui/{action}",
                Form("source", "def new(): pass")
            );
            Assert.Equal(expected, response.StatusCode);
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Theory, InlineData("plan"), InlineData("deploy")]
    public async Task A_new_deployment_cannot_take_a_name_that_exists(string action)
    {
        using HttpClient client = await LogInAsync("admin");
        using var form = new FormUrlEncodedContent([new("deployment", "notes"), new("source", "total = 0")]);

        HttpResponseMessage response = await client.PostAsync($"ops/ui/{action}?version=0", form);

        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
        Assert.Contains("Choose another name", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_program_is_restored_to_an_entry_of_its_timeline_which_keeps_what_followed()
    {
        using HttpClient client = await LogInAsync("admin");
        ProgramHandle notes = host.Acme.GetProgram("notes", "restored");
        foreach (string text in new[] { "first", "second" })
            await notes.CallAsync<string>("write", [text]);
        long? first = (await notes.OpenHistoryAsync()).GetTimeline().Last(entry => entry.Name == "write").SequenceNr;

        (
            await client.PostAsync("ops/ui/restore?name=notes/restored", Form("to", $"{first}"))
        ).EnsureSuccessStatusCode();

        Assert.Equal("first", await notes.QueryAsync<string>("text"));
        await notes.CallAsync<string>("write", ["third"]);
        Assert.Equal(
            ["'third'", "'second'", "'first'"],
            (await notes.OpenHistoryAsync())
                .GetTimeline()
                .Where(entry => entry.Name == "write")
                .Select(entry => entry.Arguments)
        );
    }

    [Fact]
    public async Task An_approver_sees_a_pending_call_as_text_and_decides_it_once()
    {
        using HttpClient approver = await LogInAsync("approve");
        using HttpClient reader = await LogInAsync("read");
        const string Source = "import host\ndef post(text): return host.publish(text)";
        await host.Acme.DeployAsync("blog", new ProgramSource(Source, "blog.py"));
        CallId call = await host.Acme.GetProgram("blog").SendAsync("post", [DashboardHost.Hostile]);
        string id = (await host.Acme.PendingCalls.WaitAsync("blog").WaitAsync(Tests.Client.Daemon.Patience))[0].Id;

        string page = await approver.GetStringAsync("ops/ui/pending");

        Assert.Contains($"complete?id={id}", page);
        Assert.Contains("&lt;img", page);
        Assert.DoesNotContain("<img src=x", page);
        Assert.DoesNotContain("complete?id=", await reader.GetStringAsync("ops/ui/pending"));
        (await approver.PostAsync($"ops/ui/complete?id={id}", Form("", ""))).EnsureSuccessStatusCode();
        HttpResponseMessage repeated = await approver.PostAsync($"ops/ui/fail?id={id}", Form("message", "no"));
        Assert.Equal(HttpStatusCode.Conflict, repeated.StatusCode);
        Assert.Contains("completed by ada", await repeated.Content.ReadAsStringAsync());
        Assert.Equal(DashboardHost.Hostile.Length, await host.Acme.GetResultAsync<int>(call));
    }

    [Fact]
    public async Task Another_site_can_link_to_a_page_but_not_send_a_form()
    {
        using HttpClient client = await LogInAsync("admin");
        client.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        client.DefaultRequestHeaders.Add("Sec-Fetch-Dest", "document");

        Assert.Equal("./ui/", (await client.GetAsync("ops/ui")).Headers.Location?.OriginalString);
        Assert.Equal(HttpStatusCode.OK, (await client.GetAsync("ops/ui/")).StatusCode);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await client.PostAsync("ops/ui/delete?name=notes/of-acme", Form("", ""))).StatusCode
        );
    }

    [Theory]
    [InlineData("Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document")]
    [InlineData("Sec-Fetch-Site: same-site", "Sec-Fetch-Dest: document", "Referer: https://app.example.com/")]
    [InlineData("Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: iframe", "Referer: https://evil.example/")]
    [InlineData("Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: iframe")]
    [InlineData("Sec-Fetch-Site: none", "Sec-Fetch-Dest: document", "Sec-Purpose: prefetch")]
    [InlineData("User-Agent: Mozilla/5.0", "Upgrade-Insecure-Requests: 1")]
    [InlineData("User-Agent: Mozilla/5.0", "Accept: image/*")]
    public async Task A_link_from_another_site_to_any_page_only_fills_in_a_form(params string[] headers)
    {
        using HttpClient client = await LogInAsync("admin");
        foreach (string[] header in headers.Select(header => header.Split(": ")))
            client.DefaultRequestHeaders.Add(header[0], header[1]);
        string[] pages =
        [
            .. from route in host.RoutesUnder("product")
            where route.Method == HttpMethod.Get && !route.Path.Contains("assets", StringComparison.Ordinal)
            select route.Path,
        ];
        IIridiumTenants tenants = host.Services.GetRequiredService<IIridiumTenants>();
        long before = (await tenants.GetAsync("acme"))!.Requests.Count;

        Assert.Contains("product/programs", pages);
        foreach (string page in pages)
        {
            HttpResponseMessage response = await client.GetAsync($"{page}?name=notes/of-acme&prefix=notes");
            string html = await response.Content.ReadAsStringAsync();
            Assert.Equal("same-origin", response.Headers.GetValues("Cross-Origin-Opener-Policy").Single());
            Assert.Contains("name=\"prefix\" value=\"notes\"", html);
            Assert.DoesNotContain("<script", html);
        }
        Assert.Equal(before, (await tenants.GetAsync("acme"))!.Requests.Count);
    }

    [Fact]
    public async Task A_site_that_may_frame_the_dashboard_needs_no_confirmation()
    {
        using HttpClient client = await LogInAsync("read");
        client.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        client.DefaultRequestHeaders.Add("Sec-Fetch-Dest", "iframe");
        client.DefaultRequestHeaders.Add("Referer", "https://app.example.com/");

        Assert.Contains("notes/of-acme", await client.GetStringAsync("product/programs"));
    }

    /// <summary>The routes come from the host, so that one that is added later is covered too.</summary>
    [Fact]
    public async Task Every_form_rejects_forged_requests_other_tenants_and_identities_without_its_role()
    {
        string[] forms =
        [
            .. host
                .Services.GetRequiredService<EndpointDataSource>()
                .Endpoints.OfType<RouteEndpoint>()
                .Where(endpoint => endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods is ["POST"])
                .Select(endpoint => endpoint.RoutePattern.RawText!)
                .Where(route => route.StartsWith("/ops/ui/", StringComparison.Ordinal))
                .Select(route => route["/ops/ui/".Length..]),
        ];
        using HttpClient admin = await LogInAsync("admin"),
            reader = await LogInAsync("read"),
            plainForm = await LogInAsync("admin"),
            otherSite = await LogInAsync("admin");
        plainForm.DefaultRequestHeaders.Clear();
        otherSite.DefaultRequestHeaders.Add("Origin", "http://127.0.0.1:1");

        Assert.Contains("delete", forms);
        foreach (string form in forms)
        {
            (HttpClient Client, string Address)[] attempts =
            [
                (plainForm, $"ops/ui/{form}?name=notes"),
                (otherSite, $"ops/ui/{form}?name=notes"),
                (admin, $"ops/ui/{form}?name=notes&tenant=rival"),
                .. form == "query"
                    ? []
                    : new[] { (reader, $"ops/ui/{form}?name=notes"), (admin, $"view/{form}?name=notes") },
            ];
            foreach ((HttpClient client, string address) in attempts)
                Assert.Equal(
                    (address, HttpStatusCode.Forbidden),
                    (address, (await client.PostAsync(address, Form("to", "1"))).StatusCode)
                );
        }
    }

    [Fact]
    public async Task Malformed_addresses_are_client_errors_and_never_become_markup()
    {
        using HttpClient client = await LogInAsync("admin");
        (string Page, string Parameters)[] pages =
        [
            ("programs?", "tenant prefix after deployment version status waiting label failure since"),
            ("?", "since scope"),
            ("failures?", "since deployment skip"),
            ("failure?", "id"),
            ("job?", "id"),
            ("batch?do=Call&deployment=notes&function=write&", "do deployment function arguments program"),
            ("program?name=notes/of-acme&", "name node skip output"),
            ("variables?name=notes/of-acme&", "path frame offset at"),
            ("debug?name=notes/of-acme&do=change&path=text&", "path frame at end break"),
            ("deployment?name=notes&", "name version file"),
            ("editor?name=notes&", "name file line"),
            ("editor?", "event view"),
            ("automation?", "name"),
            ("activity?", "subject event run automation program show status after from"),
            ("activity?status=Queued&", "automation program after"),
            ("steps?", "run"),
            ("event-data?", "number"),
            ("connections?", "secret webhook"),
        ];

        foreach (
            string address in from page in pages
            from parameter in page.Parameters.Split(' ')
            from value in (string[])[DashboardHost.Hostile, "\0\n/../", $"{long.MaxValue}"]
            select $"ops/ui/{page.Page.Replace("?", $"?{parameter}={Uri.EscapeDataString(value)}&")}"
        )
        {
            HttpResponseMessage response = await client.GetAsync(address);
            string html = await response.Content.ReadAsStringAsync();
            Assert.True(
                (int)response.StatusCode < 500 && !html.Contains("<img src=x", StringComparison.Ordinal),
                $"{address}: {response.StatusCode}"
            );
        }
    }

    [Fact]
    public async Task A_token_signs_in_and_the_audit_log_says_whose_it_is()
    {
        IssuedToken issued = await host
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("visitor", IridiumRoles.Read, "acme");
        using HttpClient client = Client();

        await client.PostAsync("tokens/sign-in", Form("token", $"{issued.Secret}x"));
        Assert.Contains(
            "The token is invalid",
            await (await client.GetAsync("tokens/programs")).Content.ReadAsStringAsync()
        );
        await client.PostAsync("tokens/sign-in", Form("token", issued.Secret));
        Assert.Contains("notes/of-acme", await client.GetStringAsync("tokens/programs"));
        Assert.Single(host.Audit, entry =>
            Regex.IsMatch(entry, @"visitor.* tenant acme: POST /base/tokens/sign-in -> \d+ signed in$")
        );
        Assert.DoesNotContain(host.Audit, entry => entry.Contains(issued.Secret));
    }

    [Theory]
    [InlineData("X-Forwarded-Proto", "https", true)]
    [InlineData("Forwarded", "for=192.0.2.1;proto=https", true)]
    [InlineData("Origin", "https://dashboard.example", true)]
    [InlineData("X-Forwarded-Proto", "http", false)]
    public async Task The_cookie_is_secure_behind_a_proxy_that_ends_tls(string header, string value, bool isSecure)
    {
        using HttpClient client = Client();
        client.DefaultRequestHeaders.Add(header, value);

        using HttpResponseMessage response = await client.PostAsync("tokens/sign-in", Form("token", "any"));

        Assert.Equal(isSecure, response.Headers.GetValues("Set-Cookie").Single().Contains("; secure"));
    }

    [Fact]
    public async Task The_editor_has_the_versions_that_the_audit_of_dependencies_checks()
    {
        string manifest = Path.Combine(Documentation.Page.Root, "src/Iridium.Dashboard/package.json");
        var pinned = System
            .Text.Json.JsonElement.Parse(await File.ReadAllTextAsync(manifest))
            .GetProperty("dependencies");
        using HttpClient client = Client();
        string api = Iridium.Dashboard.Web.Assets.MonacoModule("editor.api");

        string monaco = await client.GetStringAsync($"tokens/assets/any/monaco/{api}.js");
        string sanitizer = await client.GetStringAsync("tokens/assets/any/purify.min.js");

        Assert.DoesNotContain("@license DOMPurify", monaco);
        // Monaco's files do not state their version, but this name has a hash of the content. Update both together.
        Assert.Equal(("0.55.1", "editor.api-CalNCsUg"), ($"{pinned.GetProperty("monaco-editor")}", api));
        Assert.StartsWith($"/*! @license DOMPurify {pinned.GetProperty("dompurify")} ", sanitizer);
    }

    [Fact]
    public async Task Every_route_rejects_no_token_another_tenants_token_too_weak_a_role_and_other_sites()
    {
        IIridiumTokens tokens = host.Services.GetRequiredService<IIridiumTokens>();
        string admin = (await tokens.CreateAsync("admin", IridiumRoles.Admin, "acme")).Secret,
            reader = (await tokens.CreateAsync("reader", IridiumRoles.Read, "acme")).Secret;
        string caller = (await tokens.CreateAsync("caller", IridiumRoles.Call, "acme")).Secret;
        (HttpMethod Method, string Path)[] routes =
        [
            .. host.RoutesUnder("tokens")
                .Where(route => route.Path is not ("tokens/sign-in" or "tokens/assets/{version}/{**file}")),
        ];
        Assert.True(routes.Length > 20);
        using HttpClient client = Client();
        foreach ((HttpMethod method, string path) in routes)
        {
            async Task<int> StatusAsync(string token, string query = "", string? origin = null, string form = "")
            {
                using var request = new HttpRequestMessage(
                    method,
                    $"{path.TrimEnd('/')}{(path.TrimEnd('/') == "tokens" ? "/" : "")}?{query}"
                );
                if (method == HttpMethod.Post)
                    request.Content = new StringContent(form, null, "application/x-www-form-urlencoded");
                request.Headers.Authorization = new("Bearer", token);
                if (origin is not null)
                    request.Headers.Add("Origin", origin);
                return (int)(await client.SendAsync(request)).StatusCode;
            }

            Assert.Equal((path, 401), (path, await StatusAsync($"{IssuedToken.SecretPrefix}wrong")));
            Assert.Equal((path, 403), (path, await StatusAsync(admin, "tenant=rival&name=notes/of-rival")));
            Assert.Equal((path, 403), (path, await StatusAsync(admin, origin: "https://evil.example")));
            Assert.Equal(
                (path, 403),
                (path, await StatusAsync(method == HttpMethod.Get || path == "tokens/query" ? caller : reader))
            );
            foreach (
                string name in new[]
                {
                    "",
                    "nobody",
                    "%0A",
                    "notes/%00",
                    new string('x', 300),
                    "x/0&node=%20",
                    "notes/of-nobody&version=99999999999&skip=99999999999",
                }
            )
                Assert.InRange(
                    await StatusAsync(admin, $"name={name}", form: "source=%00&to=%FF&expression=%"),
                    200,
                    499
                );
        }
    }

    [Fact]
    public async Task The_anonymous_sign_in_reads_only_a_small_form()
    {
        using HttpClient client = Client();

        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            (await client.PostAsync("tokens/sign-in", Form("token", new string('x', 10_000)))).StatusCode
        );
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await client.PostAsync("tokens/sign-in", Form(new string('x', 3000), ""))).StatusCode
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await client.PostAsync("tokens/sign-in", new MultipartFormDataContent())).StatusCode
        );
    }

    private static FormUrlEncodedContent Form(string name, string value) => new([KeyValuePair.Create(name, value)]);

    private HttpClient Client() =>
        new(new HttpClientHandler { AllowAutoRedirect = false })
        {
            BaseAddress = host.Address,
            DefaultRequestHeaders = { { "Iridium-Dashboard", "1" } },
        };

    private async Task<HttpClient> LogInAsync(string role)
    {
        HttpClient client = Client();
        await client.GetAsync($"login?role={role}");
        return client;
    }
}
