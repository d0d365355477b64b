using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Actors.Engine.Tenants;
using Iridium.Dashboard.Web;
using static Iridium.Node.Tests.Dashboard.BillingHost;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The three pages of a customer as the server renders them, and the APIs that have the same facts.</summary>
public sealed class AutomationsTests(BillingHost host) : IClassFixture<BillingHost>
{
    [Fact]
    public async Task A_customer_has_three_tabs_and_an_operator_has_them_among_others()
    {
        await host.PrepareAsync("tabs");
        using HttpClient customer = await host.LogInAsync("tabs");
        using HttpClient staff = await host.LogInAsync("*");

        string console = await staff.GetStringAsync("automations?tenant=tabs");
        string editor = await staff.GetStringAsync(
            AddressesIn(console, "href").First(link => link.StartsWith("editor", StringComparison.Ordinal))
        );

        Assert.Equal(" Automations Activity Connections ", TabsOf(await customer.GetStringAsync("./")));
        Assert.StartsWith(" Overview Automations Activity Connections Failures Programs ", TabsOf(console));
        Assert.Contains("automations?tenant=tabs", AddressesIn(await staff.GetStringAsync("./?tenant=tabs"), "href"));
        Assert.Equal(TabsOf(console), TabsOf(editor));
        Assert.Contains("deployment?name=receipts&tenant=tabs", AddressesIn(console, "href"));
        Assert.Matches(
            "receipts .* On invoice.paid Last run Failed .* 1 run failed .* reminders .* Waiting 2 runs",
            TextOf(console)
        );

        static string TabsOf(string page) => TextOf(Regex.Match(page, "(?s)<nav.*</nav>").Value);
    }

    [Fact]
    public async Task A_timeline_says_what_each_run_did_and_why_nothing_happened()
    {
        IridiumClient client = await host.PrepareAsync("story");
        using HttpClient http = await host.LogInAsync("story");
        await client.GetDeploymentHandle("receipts").SetStateAsync(DeploymentState.Paused);
        await PublishAsync(client, "invoice.paid", 10);

        Assert.Matches(
            @"invoice.created .* reminders .* Waits until .* await asyncio.sleep.* invoice.paid .* KeyError: 'AT'.*"
                + @"Did billing.send_mail\('story7@example.com', 'Your invoice'\).* Read billing.is_paid\('invoice-7'\) → True",
            await ReadAsync("invoice-7")
        );
        Assert.Matches(
            "No automation handles this event.* It sent nothing.* 18 if event.data.amount < MINIMUM: 19 return $",
            await ReadAsync("invoice-8")
        );
        Assert.Contains("Printed Booked invoice-9", await ReadAsync("invoice-9"));
        Assert.Contains("“reminders” was added after this event. Deliver now", await ReadAsync("invoice-6"));
        Assert.Contains("It has not started, because the automation is paused.", await ReadAsync("invoice-10"));
        Assert.Contains("Did you mean: invoice-7", await ReadAsync("invoice 7"));

        await client.GetDeploymentHandle("receipts").SetStateAsync(DeploymentState.Disabled);
        await PublishAsync(client, "invoice.paid", 11);
        Assert.Contains("The automation was turned off.", await ReadAsync("invoice-10"));
        Assert.Contains("“receipts” is turned off.", await ReadAsync("invoice-11"));
        await client.GetDeploymentHandle("receipts").SetStateAsync(DeploymentState.Active);
        Assert.Contains("“receipts” was turned off at the time.", await ReadAsync("invoice-11"));

        // The page, followed by the parts that its script loads.
        async Task<string> ReadAsync(string subject)
        {
            string html = await http.GetStringAsync($"activity?subject={subject}");
            foreach (string part in AddressesIn(html, "data-part"))
                html += await http.GetStringAsync(part);
            return TextOf(html);
        }
    }

    [Fact]
    public async Task A_run_has_only_its_own_steps_although_it_shares_its_variables_and_a_timer_joins_the_timeline()
    {
        const string Source = """
            import asyncio
            from billing import send_mail
            from iridium import on, send
            paid = asyncio.Event()
            @on("invoice.created", per="subject")
            async def watch(event):
                await paid.wait()
                send_mail("a", "watched")
            @on("invoice.paid", per="subject")
            def note(event):
                print("Paid")
                send_mail("b", "noted")
                paid.set()
                send(close, after=0.01)
            def close():
                send_mail("c", "closed")
            """;
        IridiumClient client = host.Application.Acme.ForTenant("shared");
        using HttpClient http = await host.LogInAsync("shared");
        await client.DeployAsync("watch", new ProgramSource(Source, "watch.py"));
        await PublishAsync(client, "invoice.created", 1);
        await PublishAsync(client, "invoice.paid", 1);
        await UntilAsync(client, RunStatus.Succeeded, 3);

        Assert.Contains("Output Paid", await StepsOfAsync("note"));
        Assert.Equal(
            [
                "Line     await paid.wait()",
                "Wait await paid.wait()",
                "Line     send_mail(\"a\", \"watched\")",
                "Effect billing.send_mail('a', 'watched')",
            ],
            (await StepsOfAsync("watch")).Except(["Output Paid"])
        );
        Assert.Equal(
            ["Line     send_mail(\"c\", \"closed\")", "Effect billing.send_mail('c', 'closed')"],
            await StepsOfAsync("close")
        );
        Assert.Matches(
            @"invoice.paid .* Timer close\(\)",
            TextOf(await http.GetStringAsync("activity?subject=invoice-1"))
        );

        async Task<IEnumerable<string>> StepsOfAsync(string function)
        {
            RunDescription run = await client
                .ListRunsAsync(new() { Program = "watch/invoice-1" })
                .SingleAsync(one => one.Function == function);
            return (await client.ListRunStepsAsync(run.Number)).Select(step => $"{step.Kind} {step.Text}");
        }
    }

    [Fact]
    public async Task Reading_the_clock_or_drawing_a_number_is_no_effect_and_publishing_is_one()
    {
        const string Source = """
            import datetime, random, time, uuid
            from iridium import info, on, publish
            @on("invoice.paid")
            def draw(event):
                values = datetime.datetime.now(), random.random(), uuid.uuid4(), time.time(), info().key
                publish("ticket.drawn", 1)
            """;
        IridiumClient client = host.Application.Acme.ForTenant("pure");
        await client.DeployAsync("draw", new ProgramSource(Source, "draw.py"));
        await PublishAsync(client, "invoice.paid", 1);
        await UntilAsync(client, RunStatus.Succeeded, 1);

        IReadOnlyList<RunStep> steps = await client.ListRunStepsAsync(
            (await client.ListRunsAsync().SingleAsync()).Number
        );

        Assert.Contains("ticket.drawn", Assert.Single(steps, step => step.Kind == RunStepKind.Effect).Text);
    }

    [Fact]
    public async Task A_reminder_is_in_the_timeline_and_in_the_dialog_of_the_switch_before_it_is_due()
    {
        IridiumClient client = await host.PrepareAsync("timer");
        using HttpClient http = await host.LogInAsync("timer");
        const string Source = """
            from datetime import datetime
            from iridium import on, send

            @on("invoice.created")
            def plan(event): send(remind, at=datetime(2141, 6, 15, 12))

            def remind(): pass
            """;
        await client.DeployAsync("later", new ProgramSource(Source, "later.py"));
        await PublishAsync(client, "invoice.created", 20);
        await Poll.UntilAsync(async () =>
            await client.ListRunsAsync(new() { Deployment = "later", Status = RunStatus.Succeeded }).AnyAsync()
        );

        string html = await http.GetStringAsync("activity?subject=invoice-20");
        foreach (string part in AddressesIn(html, "data-part"))
            html += await http.GetStringAsync(part);
        HttpResponseMessage dialog = await http.PostAsync("try-switch?name=later", Form());
        string unknown = TextOf(await http.GetStringAsync("activity?subject=invoice-99"));

        Assert.Matches(@"Timer remind\(\) .* Waits until Jun 15, 12:00.* Set a timer for Jun 15, 12:00", TextOf(html));
        Assert.Contains("1 run is waiting", TextOf(await dialog.Content.ReadAsStringAsync()));
        Assert.Contains("The log reaches back to", unknown);
        Assert.DoesNotContain("no automation has run", unknown);
    }

    [Fact]
    public async Task The_http_api_has_what_the_pages_show()
    {
        await host.PrepareAsync("api");
        using HttpClient http = await host.LogInAsync("api", "read");

        JsonElement waiting = (await GetAsync("runs?subject=invoice-7&status=waiting")).GetProperty("items")[0];
        JsonElement steps = await GetAsync($"runs/{waiting.GetProperty("number")}/steps");
        JsonElement newest = await GetAsync("events?type=invoice.paid&newestFirst=true&limit=1");
        JsonElement older = await GetAsync(
            $"events?type=invoice.paid&newestFirst=true&limit=1&after={newest.GetProperty("next")}"
        );
        JsonElement declared = (await GetAsync("event-types")).GetProperty("items")[0];

        TimeSpan wait =
            waiting.GetProperty("waitsUntil").GetDateTimeOffset()
            - waiting.GetProperty("startedAt").GetDateTimeOffset();
        Assert.Equal(7, Math.Round(wait.TotalDays));
        Assert.StartsWith("await asyncio.sleep", waiting.GetProperty("waitingLine").GetString());
        Assert.Contains(
            "billing.send_mail('api7@example.com', 'Your invoice')",
            steps.EnumerateArray().Select(step => $"{step.GetProperty("text")}")
        );
        Assert.Equal(
            ["invoice-7", "invoice-9"],
            new[] { newest, older }.Select(page => $"{page.GetProperty("items")[0].GetProperty("subject")}")
        );
        Assert.Contains("event.data.amount", declared.GetProperty("firstScript").GetString());
        Assert.Equal("api.example.com", $"{(await GetAsync("grants")).GetProperty("httpHosts")[0]}");
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("../api/runs/0/steps")).StatusCode);
        using HttpClient rival = await host.LogInAsync("rival", "read");
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await rival.GetAsync($"../api/runs/{waiting.GetProperty("number")}/steps")).StatusCode
        );

        Task<JsonElement> GetAsync(string path) => http.GetFromJsonAsync<JsonElement>($"../api/{path}");
    }

    [Fact]
    public async Task Each_first_script_deploys_without_a_warning_and_handles_its_event()
    {
        IridiumClient client = host.Application.Acme.ForTenant("first");

        foreach (EventDeclaration declared in client.ListEventTypes())
        {
            Deployment deployed = await client.DeployAsync(
                declared.Type.Replace('.', '-'),
                new ProgramSource(declared.FirstScript, "first.py")
            );
            Assert.Empty(deployed.Warnings);
            await PublishAsync(client, declared.Type, 1);
        }

        await UntilAsync(client, RunStatus.Succeeded, 3);
    }

    [Theory]
    [InlineData("Its instance has ended.", "Its automation has ended.")]
    [InlineData("The deployment 'program' has no program.py", "The automation 'program' has no program.py")]
    [InlineData("2 instances are waiting in instance()", "2 runs are waiting in instance()")]
    public void The_console_translates_the_words_of_the_service_and_not_those_of_the_customer(string text, string plain)
    {
        var wording = new Wording(isForOperator: false, isForConsole: true);

        Assert.Equal((plain, text), (wording.OfService(text), wording.Of(text)));
    }

    [Fact]
    public async Task The_pages_load_while_the_worker_is_busy_and_requests_wait_for_it()
    {
        IridiumClient client = await host.PrepareAsync("busy");
        using HttpClient http = await host.LogInAsync("busy");
        Tenant tenant = client.Context.Node.Current!.Tenants["busy"];
        string steps = AddressesIn(await http.GetStringAsync("activity?subject=invoice-7"), "data-part")[0];
        int turns = tenant.ToolRequests.CurrentCount;
        for (int turn = 0; turn < turns; turn++)
            await tenant.ToolRequests.WaitAsync();
        // These take all of the tenant's places for costly requests, and keep them.
        Task<string>[] replays =
        [
            .. Enumerable.Range(0, RequestAccount.MaxCostly).Select(_ => http.GetStringAsync(steps)),
        ];
        await Poll.UntilAsync(() =>
            Task.FromResult(tenant.Requests.Costly.GetStatistics()!.CurrentAvailablePermits == 0)
        );

        foreach (
            string page in (string[])
                [
                    "automations",
                    "automation?name=reminders",
                    "recipe?name=digest",
                    "activity",
                    "activity?subject=invoice-7",
                    "activity?status=Waiting",
                    "connections",
                ]
        )
            await http.GetStringAsync(page);

        Assert.DoesNotContain(replays, replay => replay.IsCompleted);
        tenant.ToolRequests.Release(turns);
        Assert.All(await Task.WhenAll(replays), html => Assert.Contains("Your invoice", html));
    }

    [Fact]
    public async Task The_switch_says_what_it_cancels_or_releases_and_follows_the_roles()
    {
        IridiumClient client = await host.PrepareAsync("switch");
        using HttpClient owner = await host.LogInAsync("switch"),
            staff = await host.LogInAsync("switch", "read,operate"),
            author = await host.LogInAsync("switch", "read,deploy");

        Assert.EndsWith("Cancel Turn off and cancel 2 runs Pause ", await AskAsync(owner, "reminders"));
        Assert.EndsWith("Cancel Turn off ", await AskAsync(owner, "receipts"));
        Assert.EndsWith("Cancel Pause ", await AskAsync(staff, "reminders"));
        Assert.EndsWith("Cancel Turn off and cancel 2 runs ", await AskAsync(author, "reminders"));
        Assert.Equal(HttpStatusCode.Forbidden, await SwitchAsync(staff, "Disabled"));
        Assert.Equal(HttpStatusCode.Forbidden, await SwitchAsync(author, "Paused"));
        Assert.Equal(HttpStatusCode.OK, await SwitchAsync(staff, "Paused"));
        await PublishAsync(client, "invoice.created", 10);
        Assert.EndsWith("Turn off and cancel 3 runs Resume and release 3 runs ", await AskAsync(owner, "reminders"));
        Assert.Equal(HttpStatusCode.OK, await SwitchAsync(author, "Disabled"));
        await UntilAsync(client, RunStatus.Cancelled, 3);
        Assert.Equal(HttpStatusCode.Forbidden, await SwitchAsync(staff, "Active"));

        static async Task<string> AskAsync(HttpClient http, string name) =>
            TextOf(await (await http.PostAsync($"try-switch?name={name}", Form())).Content.ReadAsStringAsync());

        static async Task<HttpStatusCode> SwitchAsync(HttpClient http, string state) =>
            (await http.PostAsync($"switch?name=reminders&to={state}", Form())).StatusCode;
    }

    [Fact]
    public async Task A_reader_sees_no_form_that_changes_anything_and_no_address_that_is_a_credential()
    {
        IridiumClient client = await host.PrepareAsync("reader");
        WebhookDescription open = await client.SetWebhookAsync("open", new WebhookOptions { Verify = "none" });
        await client.Secrets.SetAsync("crm", "0123456789", new SecretUse { Host = "api.example.com", Query = "token" });
        using HttpClient reader = await host.LogInAsync("reader", "read");
        using HttpClient owner = await host.LogInAsync("reader");

        foreach (
            string page in (string[])
                [
                    "automations",
                    "automation?name=reminders",
                    "recipe?name=digest",
                    "activity?subject=invoice-7",
                    "activity?subject=invoice-6",
                    "activity?automation=receipts&status=Failed",
                    "connections",
                ]
        )
        {
            Assert.Contains("method=\"post\"", await owner.GetStringAsync(page));
            Assert.DoesNotMatch(
                "method=\"post\"|New automation|Start a script|/hooks/",
                await reader.GetStringAsync(page)
            );
        }
        Assert.Contains(open.Url!, await owner.GetStringAsync("connections"));
    }

    [Fact]
    public async Task The_form_saves_each_type_of_setting_and_names_a_wrong_value()
    {
        const string Source = """
            from decimal import Decimal
            from typing import Literal
            from iridium import setting
            TEXT: str = setting("a", "Text")
            COUNT: int = setting(1, "How many")
            RATE: float = setting(0.5, "Rate")
            FEE: Decimal = setting(Decimal("1.50"), "Fee")
            LOUD: bool = setting(True, "Loud")
            SIZE: Literal[1, 2] = setting(1, "Size")
            DAYS: list[int] = setting([1], "Days")
            WAYS: list[Literal["mail", "sms"]] = setting(["sms"], "Ways")
            def read(): return repr([TEXT, COUNT, RATE, FEE, LOUD, SIZE, DAYS, WAYS])
            """;
        IridiumClient client = host.Application.Acme.ForTenant("types");
        using HttpClient http = await host.LogInAsync("types");
        await client.DeployAsync("all", new ProgramSource(Source, "all.py"));
        (string, string)[] fields =
        [
            ("setting:TEXT", DashboardHost.Hostile[..3]),
            ("setting:RATE", ".25"),
            ("setting:FEE", "2.10"),
            ("setting:LOUD", ""),
            ("setting:SIZE", "2"),
            ("setting:DAYS", "3\r\n\r\n14"),
            ("setting:WAYS", "\"mail\""),
            ("setting:WAYS", "\"sms\""),
        ];

        using HttpResponseMessage wrong = await http.PostAsync(
            "settings?name=all&version=1",
            Form([.. fields, ("setting:COUNT", "1.5")])
        );
        (
            await http.PostAsync("settings?name=all&version=1", Form([.. fields, ("setting:COUNT", "1")]))
        ).EnsureSuccessStatusCode();

        Assert.Contains("“How many” needs a whole number", TextOf(await wrong.Content.ReadAsStringAsync()));
        Assert.Equal(
            """['\'">', 1, 0.25, Decimal('2.10'), False, 2, [3, 14], ['sms', 'mail']]""",
            await client.GetProgram("all").CallAsync<string>("read", [])
        );
        Assert.Contains(
            "keeps the deadline of the wait that it has begun",
            TextOf(await http.GetStringAsync("automation?name=all"))
        );
        Assert.Equal(
            HttpStatusCode.Conflict,
            (await http.PostAsync("settings?name=all&version=1", Form(("setting:COUNT", "2")))).StatusCode
        );
    }

    [Fact]
    public async Task An_automation_that_only_has_the_name_of_a_recipe_does_not_get_its_title()
    {
        using HttpClient http = await host.LogInAsync("namesake");
        await host.Application.Acme.ForTenant("namesake").DeployAsync("dunning", new ProgramSource("x = 1", "own.py"));

        Assert.Contains("<title>dunning", await http.GetStringAsync("automation?name=dunning"));
    }

    [Theory]
    [InlineData("FEE", "2,75", "2.75")]
    [InlineData("RATE", " 2,75", "2.75")]
    [InlineData("FEE", "2.750", "2.750")]
    [InlineData("FEE", "2,750", "“Fee” needs a number")]
    [InlineData("FEE", "1,234.5", "“Fee” needs a number")]
    [InlineData("DAYS", "2,75", "“Days” needs a whole number")]
    [InlineData("DAYS", "91", "“Days” is out of range. From 1 to 90. You entered “91”")]
    [InlineData("AT", "07:15", "07:15")]
    [InlineData("ZONE", "Europe/Berlin", "Europe/Berlin")]
    [InlineData("NAME", " ", "The setting “Name” is required.")]
    [InlineData("URL", "http://10.1.2.3", "The setting “Address” leads to 10.1.2.3, which scripts may not reach")]
    public async Task The_form_saves_a_value_as_it_was_meant_or_names_its_field(
        string name,
        string typed,
        string result
    )
    {
        string tenant = $"t{Guid.NewGuid():N}";
        IridiumClient client = host.Application.Acme.ForTenant(tenant);
        using HttpClient http = await host.LogInAsync(tenant);
        await client.DeployAsync("all", new ProgramSource(EachControl, "all.py"));

        using HttpResponseMessage reply = await http.PostAsync(
            "settings?name=all&version=1",
            Form(($"setting:{name}", typed))
        );

        Deployment saved = (await client.GetDeploymentAsync("all"))!;
        if (saved.Version > 1)
            Assert.Equal(result, $"{saved.Settings.Single(one => one.Name == name).Value}");
        else
            Assert.Contains(result, TextOf(await reply.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task The_switch_offers_a_pause_if_only_a_timer_waits()
    {
        const string Source = """
            from iridium import on, send
            @on("invoice.created")
            def plan(event): send(remind, after=604800)
            def remind(): pass
            """;
        IridiumClient client = host.Application.Acme.ForTenant("timed");
        using HttpClient http = await host.LogInAsync("timed");
        await client.DeployAsync("later", new ProgramSource(Source, "later.py"));
        await PublishAsync(client, "invoice.created", 1);
        await UntilAsync(client, RunStatus.Succeeded, 1);

        Assert.Matches(
            "A pause loses nothing.* forgets its variables and timers",
            await PostAsync(http, "try-switch?name=later")
        );
    }

    [Fact]
    public async Task A_plan_says_what_differs_if_nothing_else_happens()
    {
        const string Source = """
            from iridium import on, publish, send
            @on("invoice.created")
            def plan(event): send(remind, after=86400)
            def remind(): publish("reminded", 1)
            """;
        IridiumClient client = host.Application.Acme.ForTenant("ahead");
        using HttpClient http = await host.LogInAsync("ahead");
        await client.DeployAsync("later", new ProgramSource(Source, "later.py"));
        await PublishAsync(client, "invoice.created", 1);
        await UntilAsync(client, RunStatus.Succeeded, 1);

        string plan = await PostAsync(http, "plan?name=later&version=1", ("source", Source.Replace("86400", "3600")));

        Assert.Contains("If nothing else happens, 1 call of publish would be made 23 hours earlier.", plan);
        Assert.Matches(@"If nothing else happens\W+publish\W+1\W+1", plan);
        Assert.Contains("after 1 hour, if nothing else happens", plan);
    }

    [Fact]
    public async Task Saving_one_setting_keeps_a_list_that_its_field_cannot_express()
    {
        const string Source = """
            from iridium import setting
            PREFIXES = setting(["Re: ", "", "Fwd: "], "Prefixes")
            DAYS = setting(7, "Days")
            """;
        IridiumClient client = host.Application.Acme.ForTenant("spaces");
        using HttpClient http = await host.LogInAsync("spaces");
        await client.DeployAsync("mail", new ProgramSource(Source, "mail.py"));

        await PostAsync(
            http,
            "settings?name=mail&version=1",
            ("setting:PREFIXES", "Re: \r\n\r\nFwd: "),
            ("setting:DAYS", "3")
        );

        Deployment saved = (await client.GetDeploymentAsync("mail"))!;
        Assert.Equal(["""["Re: ","","Fwd: "]""", "3"], saved.Settings.Select(one => one.Value.GetRawText()));
    }

    [Fact]
    public async Task Retrying_all_says_how_many_failed_runs_it_leaves()
    {
        const string Source = """
            from iridium import on
            @on("invoice.*", per="subject")
            def fail(event): 1 / 0
            """;
        IridiumClient client = host.Application.Acme.ForTenant("twice");
        using HttpClient http = await host.LogInAsync("twice");
        await client.DeployAsync("broken", new ProgramSource(Source, "broken.py"));
        await PublishAsync(client, "invoice.created", 1);
        await PublishAsync(client, "invoice.paid", 1);
        await UntilAsync(client, RunStatus.Failed, 2);

        Assert.Matches("1 run stays failed.* Retry 1 run", await PostAsync(http, "try-repair?name=broken"));
        Assert.Contains("Nothing to deliver", await PostAsync(http, "try-redeliver?name=broken", ("since", "24h")));
        using HttpResponseMessage anew = await http.PostAsync(
            "try-redeliver?name=broken",
            Form(("since", "24h"), ("again", "true"))
        );
        string question = await anew.Content.ReadAsStringAsync();
        Assert.Matches("repeats what it had already done.* Deliver 2 events", TextOf(question));
        await PostAsync(
            http,
            AddressesIn(question, "action").Single(link => link.StartsWith("redeliver?", StringComparison.Ordinal))
        );
        await UntilAsync(client, RunStatus.Retried, 2);
    }

    [Fact]
    public async Task Retrying_all_is_not_offered_when_later_events_have_overtaken_every_failure()
    {
        const string Source = """
            from iridium import on
            @on("invoice.*", per="subject")
            def take(event): assert event.type == "invoice.paid"
            """;
        IridiumClient client = host.Application.Acme.ForTenant("bypassed");
        using HttpClient http = await host.LogInAsync("bypassed");
        await client.DeployAsync("broken", new ProgramSource(Source, "broken.py"));
        await PublishAsync(client, "invoice.created", 1);
        await UntilAsync(client, RunStatus.Failed, 1);
        Assert.Contains("Retry all", await http.GetStringAsync("automation?name=broken"));

        await PublishAsync(client, "invoice.paid", 1);
        await UntilAsync(client, RunStatus.Succeeded, 1);

        string page = await http.GetStringAsync("automation?name=broken");
        Assert.Contains("Dismiss all", page);
        Assert.DoesNotContain("Retry all", page);
    }

    [Fact]
    public async Task A_customer_who_has_edited_a_recipe_twice_returns_to_it_with_the_settings()
    {
        IridiumClient client = host.Application.Acme.ForTenant("prodigal");
        using HttpClient http = await host.LogInAsync("prodigal");
        Recipe recipe = (await client.ListRecipesAsync()).First(one =>
            one.Settings.Any(setting => setting.Type == "int")
        );
        string days = recipe.Settings.First(setting => setting.Type == "int").Name;
        await client.InstallRecipeAsync(
            recipe.Name,
            new() { Settings = new Dictionary<string, object?> { [days] = 23 } }
        );
        ProgramSource source = (await client.GetDeploymentHandle(recipe.Name).GetSourceAsync())!;
        foreach (string edit in (string[])["\n# One", "\n# Two"])
            await client.DeployAsync(recipe.Name, source with { Text = source.Text + edit });

        string page = await http.GetStringAsync($"automation?name={recipe.Name}");
        string form = await http.GetStringAsync(
            AddressesIn(page, "href").Single(link => link.StartsWith("recipe?", StringComparison.Ordinal))
        );
        string install = AddressesIn(form, "action")
            .Single(link => link.StartsWith("install?", StringComparison.Ordinal));
        Assert.Contains($"<title>{recipe.Title}", page);
        Assert.Contains("value=\"23\"", form);
        Assert.Contains("your own automation", await PostAsync(http, $"install?name={recipe.Name}"));
        await PostAsync(http, install, ($"setting:{days}", "23"));

        Deployment restored = (await client.GetDeploymentAsync(recipe.Name))!;
        Assert.Equal(
            (recipe.Name, 23),
            (restored.Recipe, restored.Settings.Single(one => one.Name == days).Value.GetInt32())
        );
    }

    [Fact]
    public async Task A_run_that_a_later_event_has_overtaken_can_be_started_anew_and_not_retried()
    {
        IridiumClient client = await host.OvertakeAsync("overtaken");
        using HttpClient http = await host.LogInAsync("overtaken");
        RunDescription failed = await client.ListRunsAsync(new() { Status = RunStatus.Failed }).SingleAsync();

        string timeline = TextOf(await http.GetStringAsync("activity?subject=invoice-0"));
        Assert.Matches("Start anew.* cannot continue", timeline);
        Assert.DoesNotContain("Retry", timeline);

        // The page of one run does not know of the later event.
        string retry = AddressesIn(await http.GetStringAsync($"activity?run={failed.Number}"), "action")
            .Single(link => link.StartsWith("try-retry?", StringComparison.Ordinal));
        using HttpResponseMessage reply = await http.PostAsync(retry, Form());
        string question = await reply.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        Assert.Contains("Deliver 1 event", await PostAsync(http, AddressesIn(question, "action").Single()));
    }

    [Fact]
    public async Task A_run_of_a_renamed_handler_can_be_started_anew_and_not_retried()
    {
        const string Source = "from iridium import on\n@on('invoice.created')\ndef book(event): 1 / 0";
        IridiumClient client = host.Application.Acme.ForTenant("renamed");
        using HttpClient http = await host.LogInAsync("renamed");
        await client.DeployAsync("ledger", new ProgramSource(Source, "ledger.py"));
        await PublishAsync(client, "invoice.created", 0);
        await UntilAsync(client, RunStatus.Failed, 1);
        Assert.Contains("Retry all", await http.GetStringAsync("automation?name=ledger"));

        await client.DeployAsync("ledger", new ProgramSource(Source.Replace("book", "enter"), "ledger.py"));

        string timeline = TextOf(await http.GetStringAsync("activity?subject=invoice-0"));
        Assert.Matches("Start anew.* no longer has its handler", timeline);
        Assert.DoesNotContain("Retry", timeline);
        Assert.DoesNotContain("Retry all", await http.GetStringAsync("automation?name=ledger"));

        string removed = Source.Replace("book", "pay").Replace("created", "paid");
        await client.DeployAsync("ledger", new ProgramSource(removed, "ledger.py"));

        timeline = TextOf(await http.GetStringAsync("activity?subject=invoice-0"));
        Assert.DoesNotContain("Start anew", timeline);
        Assert.Contains("can only be dismissed", timeline);
    }

    [Fact]
    public async Task A_run_of_a_removed_handler_is_not_offered_to_one_that_has_had_its_event()
    {
        const string Kept = "from iridium import on\n@on('invoice.created')\ndef count(event): pass\n";
        const string Removed = "@on('invoice.created')\ndef book(event): 1 / 0";
        IridiumClient client = host.Application.Acme.ForTenant("removed");
        using HttpClient http = await host.LogInAsync("removed");
        await client.DeployAsync("ledger", new ProgramSource(Kept + Removed, "ledger.py"));
        await PublishAsync(client, "invoice.created", 0);
        await UntilAsync(client, RunStatus.Failed, 1);
        await UntilAsync(client, RunStatus.Succeeded, 1);
        RunDescription failed = await client.ListRunsAsync(new() { Status = RunStatus.Failed }).SingleAsync();

        await client.DeployAsync("ledger", new ProgramSource(Kept, "ledger.py"));

        string page = TextOf(await http.GetStringAsync($"activity?run={failed.Number}"));
        Assert.DoesNotContain("Start anew", page);
        Assert.Contains("can only be dismissed", page);
    }

    [Fact]
    public async Task The_failed_timer_of_a_child_that_has_ended_can_only_be_dismissed()
    {
        const string Child = "from iridium import send\ndef ring(): 1 / 0\ndef arm(): send(ring, after=0.01)";
        const string Parent = """
            from iridium import on, start
            import child
            @on('invoice.created', per='subject')
            def book(event): start(child, name='kid').arm()
            """;
        IridiumClient client = host.Application.Acme.ForTenant("orphan");
        using HttpClient http = await host.LogInAsync("orphan");
        var modules = new Dictionary<string, Palladium.PythonModule> { ["child"] = new(Child, "child.py") };
        await client.DeployAsync("ledger", new ProgramSource(Parent, "ledger.py") { Modules = modules });
        await PublishAsync(client, "invoice.created", 0);
        await UntilAsync(client, RunStatus.Failed, 1);
        RunDescription failed = await client.ListRunsAsync(new() { Status = RunStatus.Failed }).SingleAsync();
        Assert.Contains("Retry", TextOf(await http.GetStringAsync($"activity?run={failed.Number}")));

        await client.GetProgram(failed.Program).TerminateAsync();

        string page = TextOf(await http.GetStringAsync($"activity?run={failed.Number}"));
        Assert.DoesNotMatch("Retry|Start anew", page);
        Assert.Matches("Dismiss .* can only be dismissed", page);
        var error = await Assert.ThrowsAsync<RetryRejectedException>(() =>
            client.GetProgram(failed.Program).RetryAsync()
        );
        Assert.Contains("can only be dismissed", error.Message);
    }

    [Fact]
    public async Task Every_page_calls_a_recipe_by_its_title()
    {
        IridiumClient client = host.Application.Acme.ForTenant("titles");
        using HttpClient http = await host.LogInAsync("titles");
        await PublishAsync(client, "invoice.created", 1);
        await client.InstallRecipeAsync("dunning");
        await PublishAsync(client, "invoice.created", 2);
        await UntilAsync(client, RunStatus.Waiting, 1);

        List<string> texts =
        [
            await PostAsync(http, "try-switch?name=dunning"),
            await PostAsync(http, "try-redeliver?name=dunning", ("since", "24h")),
        ];
        string[] pages = ["automations", "activity", "activity?subject=invoice-1", "activity?subject=invoice-2"];
        foreach (string page in pages)
            texts.Add(TextOf(await http.GetStringAsync(page)));

        Assert.All(texts, text => Assert.Contains("Remind late payers", text));
        Assert.All(texts, text => Assert.DoesNotContain("dunning", text));
    }

    private static async Task<string> PostAsync(HttpClient http, string path, params (string, string)[] fields) =>
        TextOf(await (await http.PostAsync(path, Form(fields))).Content.ReadAsStringAsync());

    private static FormUrlEncodedContent Form(params (string Name, string Value)[] fields) =>
        new(fields.Select(field => KeyValuePair.Create(field.Name, field.Value)));
}
