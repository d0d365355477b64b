using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Dashboard;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The forms of the editor, and a dashboard that is embedded in a product.</summary>
[Collection(nameof(DashboardHost))]
public sealed class EditorTests(DashboardHost host)
{
    [Fact]
    public async Task A_draft_of_several_files_is_run_tested_and_deployed_with_its_tests_and_its_note()
    {
        using HttpClient client = await LogInAsync("admin");
        const string Handler = "from iridium import on\n@on('sold')\ndef sell(event): print(total(event.data))";
        (string, string)[] draft =
        [
            ("source", "from prices import TEA\ndef total(count: int): return TEA * count\n" + Handler),
            ("file:prices.py", "TEA = 450"),
            ("file:tests/test_till.py", "import till\ndef test_two(): assert till.total(2) == 900"),
        ];

        Assert.Contains("1350", await PostAsync("try", 0, [.. draft, ("data", "3")]));
        Assert.Contains("1 passed, 0 failed", await PostAsync("test", 0, draft));
        await PostAsync("deploy", 0, [.. draft, ("note", "Opens the till")]);

        Assert.Matches("Opens the till.*by ada", await client.GetStringAsync("ops/ui/deployment?name=till"));
        Assert.Contains("def test_two", await client.GetStringAsync("ops/ui/editor?name=till"));
        Assert.Contains("0 passed, 1 failed", await PostAsync("test", 1, ("file:prices.py", "TEA = 500")));
        Assert.Contains("No module named &#39;prices&#39;", await PostAsync("check", 1, ("removed", "prices.py")));
        Assert.Contains("Deploy version 2", await PostAsync("plan", 1, ("removed", "tests/test_till.py")));
        await PostAsync("deploy", 1, ("file:prices.py", "TEA = 500"));
        Assert.Equal(500, await host.Acme.GetProgram("till").CallAsync<int>("total", [1]));
        Assert.Matches("(?s)total\\(1\\).*500.*450.*Roll back to version 1", await PostAsync("rollback-plan", 2));
        Assert.Equal(2, (await host.Acme.GetDeploymentAsync("till"))!.Version);

        async Task<string> PostAsync(string action, int version, params (string, string)[] fields)
        {
            HttpResponseMessage response = await client.PostAsync(
                $"ops/ui/{action}?name=till&version={version}",
                Form(fields)
            );
            string html = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, html);
            return html;
        }
    }

    [Theory]
    [InlineData("check", "file:payments.pyi", "def charge(): ...")]
    [InlineData("check", "file:../up.py", "")]
    [InlineData("check", "file:notes.py", "")]
    [InlineData("try", "data", "'single quotes'")]
    public async Task A_malformed_draft_is_a_client_error(string action, string field, string value)
    {
        using HttpClient client = await LogInAsync("admin");

        HttpResponseMessage response = await client.PostAsync($"ops/ui/{action}?name=notes", Form((field, value)));

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Theory, InlineData("try"), InlineData("test"), InlineData("rollback-plan")]
    public async Task What_shows_state_or_source_needs_the_role_read_too(string action)
    {
        using HttpClient client = await LogInAsync("deploy");

        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await client.PostAsync($"ops/ui/{action}?name=notes", Form())).StatusCode
        );
    }

    [Fact]
    public async Task Only_a_dashboard_that_names_origins_can_be_framed()
    {
        using HttpClient client = await LogInAsync("read");
        client.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        client.DefaultRequestHeaders.Add("Sec-Fetch-Dest", "iframe");

        HttpResponseMessage plain = await client.GetAsync("ops/ui/");
        HttpResponseMessage embedded = await client.GetAsync("product/");

        Assert.Equal((HttpStatusCode.Forbidden, HttpStatusCode.OK), (plain.StatusCode, embedded.StatusCode));
        Assert.EndsWith("frame-ancestors 'none'", PolicyOf(plain));
        Assert.EndsWith("frame-ancestors 'self' https://app.example.com", PolicyOf(embedded));
        Assert.DoesNotContain("unsafe", PolicyOf(embedded));
        Assert.Equal(HttpStatusCode.Forbidden, (await client.PostAsync("product/query?name=notes", Form())).StatusCode);

        static string PolicyOf(HttpResponseMessage page) => page.Headers.GetValues("Content-Security-Policy").Single();
    }

    /// <summary>The pages come from the host, so that one that is added later is covered too.</summary>
    [Theory, InlineData("acme"), InlineData("empty")]
    public async Task The_user_of_one_tenant_sees_no_command_and_no_word_of_the_cluster(string tenant)
    {
        using HttpClient client = await LogInAsync($"admin&tenant={tenant}");
        string[] queries = ["", "?name=notes", "?name=notes/of-acme", "?deployment=notes"];
        IEnumerable<string> addresses =
            from route in host.RoutesUnder("product")
            where route.Method == HttpMethod.Get && !route.Path.Contains('{')
            from query in queries
            select route.Path + query;
        HashSet<string> found = [];

        foreach (string address in addresses)
        {
            string html = await (await client.GetAsync(address)).Content.ReadAsStringAsync();
            string text = Regex.Replace(html, "(?s)<textarea.*?</textarea>|<[^>]*>", " ");
            const string Jargon = @"(?i).{0,30}\b(iridium|nodes?|cluster|shard|akka|passivat\w+|activat\w+)\b.{0,30}";
            found.UnionWith(Regex.Matches(text, Jargon).Select(match => $"{address}: {match.Value}"));
        }

        Assert.True(found.Count == 0, string.Join('\n', found));
        Assert.Contains("Automations · Acme rules</title>", await client.GetStringAsync("product/"));
    }

    [Fact]
    public async Task A_warning_is_shown_in_the_editor_in_the_plan_and_with_its_version()
    {
        const string Warning = "this script may not reach crm.example.com";
        using HttpClient client = await LogInAsync("admin");

        Assert.Contains(Warning, await PostAsync("check"));
        Assert.Contains(Warning, await PostAsync("plan"));
        await PostAsync("deploy");
        await host.Acme.DeployAsync("warned", new ProgramSource("def sync(): pass", "warned.py"));

        string page = await client.GetStringAsync("product/deployment?name=warned&version=1");
        Assert.Matches($"(?s){Warning}.*ask your administrator to allow it</span>", page);
        Assert.DoesNotContain(Warning, await client.GetStringAsync("product/deployment?name=warned"));

        async Task<string> PostAsync(string action)
        {
            using var form = Form(
                ("source", "from iridium import http\ndef sync(): http.get('https://crm.example.com')")
            );
            using HttpResponseMessage response = await client.PostAsync(
                $"product/{action}?name=warned&version=0",
                form
            );
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public void Settings_that_could_change_a_policy_or_a_style_sheet_are_rejected()
    {
        IridiumDashboardOptions[] invalid =
        [
            new() { FrameOrigins = ["*"] },
            new() { FrameOrigins = ["https://a.example; script-src *"] },
            new() { FrameOrigins = ["https://a.example/path"] },
            new() { AccentColor = "red; display: none" },
            new() { Logo = new Uri("javascript:alert(1)") },
            new() { ProductName = " " },
        ];

        Assert.All(invalid, options =>
            Assert.Throws<ArgumentException>(() => host.Endpoints.MapIridiumDashboard("/invalid", options))
        );
    }

    private static FormUrlEncodedContent Form(params (string Name, string Value)[] fields) =>
        new(fields.Select(field => KeyValuePair.Create(field.Name, field.Value)));

    private async Task<HttpClient> LogInAsync(string role)
    {
        var client = new HttpClient { BaseAddress = host.Address };
        client.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        await client.GetAsync($"login?role={role}");
        return client;
    }
}
