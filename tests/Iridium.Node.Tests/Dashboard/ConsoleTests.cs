using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Actors.Features.Runs;
using Iridium.Dashboard.Pages;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>What an operator sees of a tenant's automations: runs, waiting events and rejections.</summary>
public sealed class ConsoleTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    private const string Rules = """
        import asyncio
        from iridium import on

        answered = asyncio.Event()

        @on("ticket.created")
        def greet(event):
            print(f"Welcome, {event.data.customer.name}")
            return {"sent": True, "to": event.data.customer.name}

        @on("ticket.created", per="subject")
        async def escalate(event):
            await answered.wait()

        @on("ticket.updated", per="subject", serial=True)
        def sync(event):
            print("Copying to the CRM")
            return event.data["priority"]

        def count(limit: int): return limit
        """;

    [Fact]
    public async Task The_overview_shows_rejections_and_waiting_events_and_activity_discards_them()
    {
        IridiumClient client = await PrepareAsync("plain");
        using var http = new HttpClient { BaseAddress = host.Address };
        http.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        await http.GetAsync("login?role=read,operate&tenant=plain");

        using var staff = new HttpClient { BaseAddress = host.Address };
        staff.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        await staff.GetAsync("login?role=read,operate&tenant=*");
        string overview = BillingHost.TextOf(await staff.GetStringAsync("product/?tenant=plain"));
        Assert.Contains("Event ticket.created: 365 times", overview);
        Assert.Contains("It was too large", overview);
        Assert.Contains("Call of rules.missing(): 1 time", overview);
        Assert.Contains("2 events wait 2 because sync() has failed", overview);
        Assert.Matches("ticket.updated ticket-1 Failed .* KeyError", await TextAsync("status=Failed"));
        Assert.Equal(HttpStatusCode.BadRequest, (await http.GetAsync("product/activity?status=Odd")).StatusCode);
        Assert.DoesNotContain("count()", await TextAsync(""));
        Assert.Contains("Call of count()", await TextAsync("show=runs"));
        Assert.DoesNotContain("ticket-2", await TextAsync("program=rules/ticket-1"));
        RunDescription call = await client.ListRunsAsync().FirstAsync(one => one.Function == "count");
        Assert.Matches("Instance rules Duration .* Arguments 3", await TextAsync($"run={call.Number}"));

        ListedRun run = (await host.Acme.Runs.ListAsync(new RunSelection(1), default))[0];
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync($"product/activity?run={run.Number}")).StatusCode);

        Assert.Contains("Queued rules because sync() has failed", await TextAsync("status=Queued"));
        await DiscardAsync(http, "event=update-1");
        Assert.Equal("update-2", (await client.ListEventsAsync(new() { Waiting = true }).SingleAsync()).Id);
        Assert.DoesNotContain("Cancel all", await TextAsync("status=Queued"));
        await DiscardAsync(staff, "status=Queued&program=rules/ticket-1&tenant=plain");
        Assert.Empty(await client.ListEventsAsync(new() { Waiting = true }).ToListAsync());

        await client.GetProgram("rules", "ticket-1").DeleteAsync();
        foreach ((string id, string text) in new[] { ("update-0", "KeyError"), ("update-1", "It was discarded") })
        {
            RunDescription left = await client.ListRunsAsync(new() { Event = id }).SingleAsync();
            Assert.Contains(text, await TextAsync($"run={left.Number}"));
        }
        RunDescription greeted = await client.ListRunsAsync().LastAsync(one => one.Function == "greet");
        Assert.Contains("Welcome, Ada", await http.GetStringAsync($"product/steps?run={greeted.Number}"));

        async Task<string> TextAsync(string query) =>
            BillingHost.TextOf(await staff.GetStringAsync($"product/activity?tenant=plain&{query}"));

        static async Task DiscardAsync(HttpClient user, string query)
        {
            string page = await user.GetStringAsync($"product/activity?{query}");
            string discard = WebUtility.HtmlDecode(Regex.Match(page, "action=\"(discard[^\"]*)").Groups[1].Value);
            (await user.PostAsync($"product/{discard}", new FormUrlEncodedContent([]))).EnsureSuccessStatusCode();
        }
    }

    [Fact]
    public async Task The_editor_runs_a_handler_with_the_data_that_was_entered()
    {
        using var http = new HttpClient { BaseAddress = host.Address };
        http.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        await http.GetAsync("login?role=admin&tenant=drafts");
        Dictionary<string, string> form = new()
        {
            ["source"] = Rules,
            ["event"] = "ticket.created",
            ["data"] = """{"customer": {"name": "<b>Ada"}, "priority": 1}""",
        };

        using HttpResponseMessage reply = await http.PostAsync("product/try", new FormUrlEncodedContent(form));

        Assert.Contains("Welcome, &lt;b&gt;Ada", await reply.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("sync() has failed; retry or dismiss that failure", true)]
    [InlineData("its top-level code has failed: KeyError: 'node'", true)]
    [InlineData("its node db-3 cannot reach the store", false)]
    public void A_customer_reads_only_the_reasons_that_are_its_own(string reason, bool isShown)
    {
        Assert.Equal(isShown, new Iridium.Dashboard.Web.Wording(isForOperator: false).OfQueued(reason) == reason);
        Assert.Equal(reason, new Iridium.Dashboard.Web.Wording(isForOperator: true).OfQueued(reason));
    }

    [Fact]
    public void A_plan_that_has_run_out_of_time_is_not_green()
    {
        var plan = new DeploymentPlan
        {
            Deployment = "rules",
            FromVersion = 1,
            ToVersion = 2,
            Instances = 284,
            Tried = 1,
        };
        var wording = new Iridium.Dashboard.Web.Wording(isForOperator: true);

        Assert.Contains("notice good", $"{PlanView.Verdict(plan, wording)}");
        Assert.Matches("notice warn.*only 1 of 284", $"{PlanView.Verdict(plan with { Untried = 19 }, wording)}");
    }

    [Fact, Trait("Category", "Browser")]
    public async Task An_operator_finds_a_failed_run_retries_it_and_discards_an_event()
    {
        IridiumClient client = await PrepareAsync("browser");
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin&tenant=*");
        await tab.Page.GoToAsync($"{host.Address}product/?tenant=browser");
        await tab.ShowsAsync("#rejected", "365 times");
        await tab.ReviewAsync("console-overview");

        await tab.FollowAsync("#waiting a");
        await tab.ReviewAsync("console-events");
        await tab.FollowAsync("#latest a", "ticket.updated ticket-1");
        await tab.ClickAsync(".run button", "Cancel");
        await tab.ClickAsync("dialog[open] button", "Confirm");
        await tab.ShowsAsync(".run .badge", "Cancelled");
        Assert.Equal("update-2", (await client.ListEventsAsync(new() { Waiting = true }).SingleAsync()).Id);

        await tab.FollowAsync("nav a", "Activity");
        await tab.FollowAsync(".chip", "All runs");
        await tab.FollowAsync("a[rel=next]");
        await tab.ShowsAsync(".pager a", "First page");
        await tab.FollowAsync(".chip", "Waiting");
        await tab.FollowAsync("#latest a", "ticket.created ticket-14");
        await tab.ShowsAsync(".run .notice", "answered");
        await tab.FollowAsync("nav a", "Activity");
        await tab.FollowAsync(".chip", "Failed");
        await tab.FollowAsync("#latest a", "ticket.updated ticket-1");
        await tab.ShowsAsync(".steps", "Copying to the CRM");
        await tab.ReviewAsync("console-run");
        await client.DeployAsync(
            "rules",
            new ProgramSource(Rules.Replace("[\"priority\"]", ".get(\"priority\")"), "rules.py")
        );
        await tab.ClickAsync("button", "Retry…");
        await tab.ClickAsync("button", "Retry on version 2");
        await tab.ShowsAsync(".run .badge", "Retried");

        await tab.ClickAsync(".run:has(a[href^='program?name=rules%2Fticket-1&']) summary", "Details");
        await tab.FollowAsync(".facts a", "rules/ticket-1");
        await tab.ShowsAsync(".notice .badge", "Retried");
        await tab.FollowAsync(".title a", "Runs");
        await tab.ShowsAsync(".chip", "Of rules/ticket-1");
        await tab.ShowsAsync("#latest .badge", "Retried");
        await tab.FollowAsync("nav a", "Failures");
        await tab.ShowsAsync(".group .badge", "Retried");
        await tab.ReviewAsync("console-failures");
        await PublishTicketAsync(client, DashboardHost.Hostile);
        await tab.FollowAsync("nav a", "Activity");
        await tab.FollowAsync("#latest a", "<img");
        await tab.ShowsAsync(".run", "'to': '");
        await tab.ReviewAsync("console-runs");
        await tab.Page.GoToAsync($"{host.Address}few/program?name=rules/ticket-1&tenant=browser");
        await tab.ReviewAsync("console-few-pages");
        tab.AssertNoProblems();
    }

    [Fact, Trait("Category", "Browser")]
    public async Task The_editor_starts_with_an_automation_and_completes_the_data_of_its_event()
    {
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");
        await tab.Page.GoToAsync($"{host.Address}product/editor?line=9");
        await tab.ShowsAsync("#problems", "No errors");

        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.Page.Keyboard.TypeAsync("event.da");
        await tab.ShowsAsync(".suggest-widget.visible .focused", "data: TicketCreated");
        await tab.Page.Keyboard.TypeAsync("ta.cus");
        await tab.ShowsAsync(".suggest-widget.visible .focused", "customer: Customer");
        await tab.Page.Keyboard.TypeAsync("tomer.");
        await tab.ShowsAsync(".suggest-widget.visible", "name: str");
        await tab.CaptureAsync("console-completion");
        tab.AssertNoProblems();
    }

    private static Task<EventReceipt> PublishTicketAsync(IridiumClient client, string subject) =>
        client.PublishAsync(
            new IridiumEvent("ticket.created", new DashboardHost.TicketCreated(new("Ada"), 2)) { Subject = subject }
        );

    /// <summary>Gives a tenant more than a page of runs, a failure that holds two events, and rejections.</summary>
    private async Task<IridiumClient> PrepareAsync(string tenant)
    {
        IridiumClient client = host.Acme.ForTenant(tenant);
        await client.DeployAsync("rules", new ProgramSource(Rules, "rules.py"));
        for (int ticket = 1; ticket <= 14; ticket++)
            await PublishTicketAsync(client, $"ticket-{ticket}");
        await Poll.UntilAsync(async () => (await client.Runs.ListAsync(new RunSelection(50), default)).Length == 28);
        for (int update = 0; update < 3; update++)
            await client.PublishAsync(
                new IridiumEvent("ticket.updated", new { }) { Subject = "ticket-1", Id = $"update-{update}" }
            );
        await Poll.UntilAsync(async () =>
            await client.ListEventsAsync(new() { Waiting = true }).CountAsync(one => one.Reason!.Contains("has failed"))
            == 2
        );
        await client.GetProgram("rules").CallAsync<int>("count", [3]);
        await Assert.ThrowsAnyAsync<Exception>(() => client.GetProgram("rules").CallAsync<int>("missing", []));
        var large = new IridiumEvent("ticket.created", new byte[17 << 20]);
        for (int attempt = 0; attempt < 365; attempt++)
            await Assert.ThrowsAsync<PayloadTooLargeException>(() => client.PublishAsync(large));
        return client;
    }
}
