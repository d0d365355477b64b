using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Client.Http;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>Stored drafts in the console.</summary>
public sealed class ProposalTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    private const string Current = """
        from iridium import on, setting
        GREETING = setting("Hello", "Greeting")
        DAYS = setting(3, "Days to wait")

        @on("ticket.updated")
        def greet(event):
            print(GREETING)
        """;

    private const string Proposed = """
        import host, requests
        from iridium import on, setting
        GREETING = setting("Hello", "Greeting")
        DAYS = setting(5, "Days to wait")

        @on("ticket.updated")
        def greet(event):
            host.publish(f"{GREETING}, {event.subject}")

        @on("ticket.created")
        def tell(event):
            requests.post("https://crm.example.com/tickets", secret="crm")
            requests.post(event.data.customer.name)
        """;

    [Fact]
    public async Task A_proposal_shows_what_was_measured_and_only_deploy_deploys_the_revision_that_it_shows()
    {
        DeploymentDraft draft = await ProposeAsync("measured");
        using HttpClient person = await LogInAsync("read,deploy", "measured"),
            drafter = await LogInAsync("draft", "measured"),
            reader = await LogInAsync("read", "measured");

        string page = await person.GetStringAsync("product/proposal?name=greet");

        string text = WebUtility.HtmlDecode(Regex.Replace(Regex.Replace(page, "<[^>]*>", " "), @"\s+", " "));
        string[] expected =
        [
            "Hi, ticket-7",
            "may not reach crm.example.com",
            "Call host.publish",
            "Send requests to crm.example.com",
            "Send requests to any granted host",
            "Use the secret crm",
            "New On ticket.created",
            "(GREETING) Hello → Hi",
            "(DAYS) 3 → 5",
            "Forgets its variables after Never → ",
            "May end other scripts No → Yes",
            "assistant of ada",
            $"{DashboardHost.Hostile} These are the author's own words",
            "− print(GREETING)",
            "rates.csv",
        ];
        Assert.All(expected, one => Assert.Contains(one, text));
        Assert.DoesNotContain("New On ticket.updated", text);
        Assert.DoesNotContain(DashboardHost.Hostile, page);
        string deploy = $"deploy-draft?name=greet&revision={draft.Revision}";
        Assert.Contains(WebUtility.HtmlEncode(deploy), page);
        Assert.DoesNotContain("deploy-draft", await drafter.GetStringAsync("product/proposal?name=greet"));
        Assert.DoesNotContain("ticket-7", await reader.GetStringAsync("product/proposal?name=greet"));
        await PostAsync(drafter, deploy, HttpStatusCode.Forbidden);
        Assert.Contains("has changed since you", await person.GetStringAsync("product/proposal?name=greet&revision=1"));
        await PostAsync(person, "deploy-draft?name=greet&revision=1", HttpStatusCode.Conflict);
        await PostAsync(person, deploy, HttpStatusCode.OK);
        Assert.Equal(2, (await host.Acme.ForTenant("measured").GetDeploymentAsync("greet"))!.Version);
    }

    [Fact]
    public async Task A_draft_that_is_broken_or_behind_is_shown_and_cannot_be_deployed()
    {
        await ProposeAsync("behind");
        IridiumClient client = host.Acme.ForTenant("behind");
        await client.DeployAsync("greet", new ProgramSource($"{Current}\n# Later", "greet.py"));
        await client.GetDraftHandle("fresh").SaveAsync(new("def broken(", "fresh.py"), new(), null, default);
        using HttpClient person = await LogInAsync("admin", "behind");

        string behind = await person.GetStringAsync("product/proposal?name=greet");
        string broken = await person.GetStringAsync("product/proposal?name=fresh");

        Assert.Contains("proposal?name=fresh", await person.GetStringAsync("product/automations"));
        Assert.Matches("(?s)Version 2 was deployed after.*# Later", behind);
        Assert.Matches("(?s)cannot be deployed.*SyntaxError", broken);
        Assert.DoesNotContain("deploy-draft", behind + broken);
    }

    [Fact]
    public async Task The_editor_opens_and_replaces_only_a_draft_that_its_user_has_seen()
    {
        IridiumClient client = host.Acme.ForTenant("editing");
        var assistant = new DeployOptions { Author = "ada", IsByAssistant = true };
        DeploymentDraft draft = await client
            .GetDraftHandle("a")
            .SaveAsync(new("steered = 1", "a.py"), assistant, null, default);
        using HttpClient person = await LogInAsync("draft", "editing");

        Assert.DoesNotContain("steered", await person.GetStringAsync("product/editor?name=a"));
        Assert.Contains("steered", await person.GetStringAsync($"product/editor?name=a&revision={draft.Revision}"));
        await PostAsync(person, "save-draft?name=a&version=0", HttpStatusCode.Conflict);
        await PostAsync(person, $"save-draft?name=b&version=0&saved=a&revision={draft.Revision}", HttpStatusCode.OK);

        Assert.Equal(["b"], await client.ListDraftsAsync(null, default).Select(one => one.Name).ToListAsync());
        Assert.Contains("mine = 1", await person.GetStringAsync("product/editor?name=b"));
    }

    /// <summary>The forms come from the host, so that one that is added later is covered too.</summary>
    [Fact]
    public async Task The_role_draft_can_post_only_the_forms_that_change_nothing_but_drafts()
    {
        using HttpClient client = await LogInAsync("draft", "confined");
        List<string> allowed = [];

        foreach ((_, string path) in host.RoutesUnder("product").Where(route => route.Method == HttpMethod.Post))
        {
            using HttpResponseMessage reply = await client.PostAsync($"{path}?name=a", new FormUrlEncodedContent([]));
            if (reply.StatusCode != HttpStatusCode.Forbidden)
                allowed.Add(path["product/".Length..]);
        }

        Assert.Equal(["check", "discard-draft", "plan", "query", "save-draft", "test", "try"], allowed.Order());
    }

    [Fact, Trait("Category", "Browser")]
    public async Task A_person_finds_a_proposal_and_deploys_it()
    {
        await ProposeAsync("browsing");
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=read,deploy&tenant=browsing");
        await tab.Page.GoToAsync($"{host.Address}product/");
        await tab.ReviewAsync("proposals");

        await tab.FollowAsync("#drafts a", "greet");
        await tab.ShowsAsync("#abilities", "any granted host");
        await tab.ReviewAsync("proposal");
        await tab.FollowAsync("button", "Deploy version 2");

        await tab.ShowsAsync("#versions", "v2");
        tab.AssertNoProblems();
    }

    private static async Task PostAsync(HttpClient client, string action, HttpStatusCode expected)
    {
        using var form = new FormUrlEncodedContent([new("source", "mine = 1")]);
        using HttpResponseMessage reply = await client.PostAsync($"product/{action}", form);
        Assert.True(reply.StatusCode == expected, await reply.Content.ReadAsStringAsync());
    }

    private async Task<DeploymentDraft> ProposeAsync(string tenant)
    {
        IridiumClient client = host.Acme.ForTenant(tenant);
        await client.PublishAsync(new IridiumEvent("ticket.updated", new { }) { Subject = "ticket-7" });
        await client.DeployAsync("greet", new(Current, "greet.py"), new() { Grants = new() { EndPrograms = false } });
        var options = new DeployOptions
        {
            Author = "ada",
            IsByAssistant = true,
            Note = DashboardHost.Hostile,
            Settings = new Dictionary<string, object?> { ["GREETING"] = "Hi" },
            Grants = new(),
            ExpireAfter = TimeSpan.FromDays(30),
        };
        var files = new Dictionary<string, ReadOnlyMemory<byte>> { ["rates.csv"] = "a,1"u8.ToArray() };
        return await client
            .GetDraftHandle("greet")
            .SaveAsync(new(Proposed, "greet.py") { Files = files }, options, null, default);
    }

    private async Task<HttpClient> LogInAsync(string role, string tenant)
    {
        var client = new HttpClient { BaseAddress = host.Address };
        client.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        await client.GetAsync($"login?role={role}&tenant={tenant}");
        return client;
    }
}
