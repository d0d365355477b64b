using Iridium.Actors;
using PuppeteerSharp;
using static Iridium.Node.Tests.Dashboard.BillingHost;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>A customer's first hour in a real browser. The pictures in the page for customers come from here.</summary>
[Trait("Category", "Browser")]
public sealed class AutomationsBrowserTests(BillingHost host) : IClassFixture<BillingHost>
{
    [Fact]
    public async Task Three_clicks_lead_from_an_empty_account_to_a_running_recipe_with_a_changed_setting()
    {
        await using DashboardTab tab = await OpenAsync("newco");
        await tab.ReviewAsync("automations-empty");
        const string CountClicks =
            "addEventListener('mousedown', () => { sessionStorage.clicks = +(sessionStorage.clicks ?? 0) + 1; }, true)";
        await tab.Page.EvaluateExpressionAsync(CountClicks);
        await tab.Page.EvaluateExpressionOnNewDocumentAsync(CountClicks);

        await Task.WhenAll(tab.Page.WaitForNavigationAsync(), tab.Page.ClickAsync(".recipe[data-path=dunning]"));
        await tab.Page.ClickAsync("[name='setting:DAYS']");
        await tab.Page.Keyboard.PressAsync("Backspace");
        await tab.Page.Keyboard.TypeAsync("3");
        await tab.ReviewAsync("recipe");
        await Task.WhenAll(tab.Page.WaitForNavigationAsync(), tab.Page.ClickAsync("button.primary"));
        await tab.ShowsAsync(".automation:has([aria-checked=true])", "Days until the reminder: 3");

        Assert.Equal(3, await tab.Page.EvaluateExpressionAsync<int>("+sessionStorage.clicks"));
        IridiumClient client = host.Application.Acme.ForTenant("newco");
        await PublishAsync(client, "invoice.created", 1);
        await tab.FollowAsync("nav a", "Activity");
        await tab.FollowAsync("#latest a", "invoice-1");
        await tab.ShowsAsync(".run .notice", "in 3d");

        await tab.FollowAsync("nav a", "Automations");
        await tab.FollowAsync(".recipe", "digest");
        await tab.Page.TypeAsync("textarea", "ada@example.com\n");
        await tab.ReviewAsync("recipe-list");
        await tab.FollowAsync("button", "Turn on");
        await tab.ShowsAsync("[data-path=digest]", "Monday to Friday at 09:00, Berlin time");
        await tab.ReviewAsync("automations-recipes");
        await tab.FollowAsync("[data-path=digest] a", "Edit the code");
        await tab.ShowsAsync(".notice", "no longer gets the recipe's updates");
        Assert.Equal("dunning", (await client.GetDeploymentAsync("dunning"))!.Recipe);
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_customer_finds_out_what_happened_to_an_invoice_and_repairs_it()
    {
        IridiumClient client = await host.PrepareAsync("northwind");
        await using DashboardTab tab = await OpenAsync("northwind");
        await tab.ShowsAsync(".failures", "KeyError: 'AT'");
        await tab.ReviewAsync("automations");

        await tab.FollowAsync("nav a", "Activity");
        await tab.ReviewAsync("activity");
        await FindAsync(tab, "invoice-8");
        await tab.ShowsAsync(".lines[open]", "if event.data.amount < MINIMUM");
        await tab.ReviewAsync("activity-nothing");
        await FindAsync(tab, "invoice-6");
        await tab.ClickAsync("button", "Deliver now…");
        await tab.ClickAsync("#sheet button", "Deliver 1 event");
        await tab.ShowsAsync(".steps", "northwind6@example.com");
        await FindAsync(tab, "invoice-7");
        await tab.ShowsAsync(".steps", "Thank you");
        await tab.ShowsAsync(".steps", "Your invoice");
        await tab.ReviewAsync("activity-subject");
        await tab.ClickAsync(".data summary");
        await tab.ShowsAsync(".data pre", "\"country\": \"AT\"");
        await tab.ClickAsync("button", "Retry…");
        await tab.ShowsAsync("#sheet", "It would fail again");
        await tab.ReviewAsync("activity-retry");
        await tab.Page.Keyboard.PressAsync("Escape");

        await tab.FollowAsync(".run:has(.badge.bad) a", "Debug");
        await tab.ShowsAsync(".line.current", "VAT[event.data.country]");
        await tab.ReviewAsync("activity-debugger");
        await tab.FollowAsync("a", "Edit the code");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.Page.EvaluateFunctionAsync(
            "text => monaco.editor.getEditors()[0].setValue(text)",
            Receipts.Replace("\"DE\": 19", "\"AT\": 20, \"DE\": 19")
        );
        await tab.ClickAsync("#show-plan");
        await tab.ShowsAsync("#plan", "Version 2 can be deployed");
        await tab.ReviewAsync("automation-plan");
        await tab.FollowAsync("button", "Deploy version 2");
        await tab.ClickAsync("button", "Retry all…");
        await tab.ShowsAsync("#sheet", "none fails again");
        await tab.CaptureAsync("automation-retry-all");
        await tab.ClickAsync("#sheet button", "Retry 1 run");
        await tab.ShowsAsync(".automation:not(:has(.failures))", "Succeeded");
        await tab.FollowAsync(".list a", "invoice-7");
        await tab.ShowsAsync(".steps", "invoice-7 at 20 % VAT");
        await tab.CaptureAsync("activity-repaired");
        await client.PublishAsync(
            new IridiumEvent("note.added", new { text = DashboardHost.Hostile }) { Subject = DashboardHost.Hostile }
        );
        await tab.FollowAsync("nav a", "Activity");
        await tab.FollowAsync("#latest a", DashboardHost.Hostile);
        await tab.ClickAsync(".data summary");
        await tab.ShowsAsync(".data pre", "onerror");
        await tab.ReviewAsync("activity-hostile");

        Assert.Single(host.Mails, "northwind7@example.com: Thank you");
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task The_keyboard_alone_pauses_an_automation_resumes_it_and_changes_a_setting()
    {
        IridiumClient client = await host.PrepareAsync("contoso");
        await using DashboardTab tab = await OpenAsync("contoso");

        await PressAsync(tab, "[data-path=reminders] [role=switch]", key: "Space");
        await tab.ShowsAsync("#sheet", "2 runs are waiting");
        await tab.ReviewAsync("automations-switch");
        await PressAsync(tab, "#sheet button", "Pause");
        await tab.ShowsAsync("[data-path=reminders] .badge", "Paused");
        await tab.CaptureAsync("automations-paused");
        // The focus has come back to the switch.
        await tab.Page.Keyboard.PressAsync("Space");
        await PressAsync(tab, "#sheet button", "Resume and release 2 runs");
        await tab.ShowsAsync("[data-path=reminders] [aria-checked=true]", "");

        await Task.WhenAll(tab.Page.WaitForNavigationAsync(), PressAsync(tab, "a", "Settings"));
        await PressAsync(tab, "[name='setting:MINIMUM']", key: "1");
        await tab.ShowsAsync("#about-waiting", "Waiting now: 2 runs");
        await tab.ReviewAsync("automation");
        await PressAsync(tab, "button", "Try on recent events…");
        await tab.ShowsAsync("#sheet .backtest", "invoice-8");
        await tab.ReviewAsync("automation-try-settings");
        await PressAsync(tab, "#sheet button", "Save");
        await tab.ShowsAsync("#versions", "Changed: Smallest amount to chase");

        Assert.Equal(
            ["7", "1", "friendly"],
            (await client.GetDeploymentAsync("reminders"))!.Settings.Select(one => $"{one.Value}")
        );
        await PressAsync(tab, "button", "Roll back…");
        await tab.ShowsAsync("#sheet", "as version 3");
        await tab.CaptureAsync("automation-rollback");
        await PressAsync(tab, "#sheet button", "Roll back to version 1");
        await tab.ShowsAsync("[name='setting:MINIMUM'][value='20']", "");
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_comma_that_is_typed_into_a_number_is_its_decimal_mark()
    {
        IridiumClient client = host.Application.Acme.ForTenant("fabrikam");
        await client.DeployAsync("fees", new ProgramSource(EachControl, "fees.py"));
        await using DashboardTab tab = await OpenAsync("fabrikam");
        await tab.FollowAsync("a", "Settings");

        await tab.Page.EvaluateExpressionAsync("document.querySelector('[name=\"setting:FEE\"]').select()");
        await tab.Page.TypeAsync("[name='setting:FEE']", "2,75");
        await tab.ReviewAsync("automation-controls");
        await PressAsync(tab, "#settings button", "Save");
        await tab.ShowsAsync("#versions", "Changed: Fee");

        Assert.Equal(
            ["Ada", "", "7", "2.75", "0.5", "09:00", "US/Eastern"],
            (await client.GetDeploymentAsync("fees"))!.Settings.Select(one => $"{one.Value}")
        );
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_customer_installs_an_update_that_was_held_back_and_returns_to_the_recipe_after_an_edit()
    {
        IridiumClient client = host.Application.Acme.ForTenant("litware");
        var earlier = new ProgramSource(Reminders.Replace("\"firm\"]", "\"firm\", \"curt\"]"), "dunning.py");
        var settings = new Dictionary<string, object?> { ["DAYS"] = 3, ["TONE"] = "curt" };
        await client.DeployAsync("dunning", earlier, new() { RecipeVersion = 1, Settings = settings });
        await using DashboardTab tab = await OpenAsync("litware");

        await tab.ShowsAsync(".notice.warn", "The setting “Tone of the mail” is \"curt\"");
        await tab.ReviewAsync("automations-behind");
        await tab.FollowAsync("a", "Update…");
        await tab.ShowsAsync(".notice.warn", "Yours is curt");
        await tab.ReviewAsync("recipe-update");
        await tab.Page.TypeAsync("[name='setting:TONE']", "fi");
        await tab.FollowAsync("button", "Update");
        await tab.ShowsAsync(".automation:not(:has(.notice))", "Tone of the mail: firm");

        await client.DeployAsync("dunning", new ProgramSource(Reminders + "\n# Edited", "dunning.py"));
        await tab.Page.ReloadAsync();
        await tab.FollowAsync(".automation h2 a", "Remind late payers");
        await tab.ReviewAsync("automation-edited");
        await tab.FollowAsync("a", "Use the recipe…");
        await tab.ShowsAsync("form", "This replaces your own code");
        await tab.ReviewAsync("recipe-return");
        await tab.FollowAsync("button", "Use the recipe");
        await tab.ShowsAsync(".automation h2", "Remind late payers");

        Deployment restored = (await client.GetDeploymentAsync("dunning"))!;
        Assert.Equal(2, restored.RecipeVersion);
        Assert.Equal(["3", "20", "firm"], restored.Settings.Select(one => $"{one.Value}"));
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_customer_starts_a_failed_run_anew_that_can_no_longer_continue()
    {
        IridiumClient client = await host.OvertakeAsync("adatum");
        await using DashboardTab tab = await OpenAsync("adatum");
        await tab.FollowAsync("nav a", "Activity");
        await tab.ShowsAsync("#latest", "ledger started to fail");
        await tab.ReviewAsync("activity-health");
        await FindAsync(tab, "invoice-0");
        await tab.ShowsAsync(".run button", "Start anew…");
        await tab.ReviewAsync("activity-overtaken");
        ProgramSource source = (await client.GetDeploymentHandle("ledger").GetSourceAsync())!;
        await client.DeployAsync("ledger", source with { Text = source.Text.Replace("DIVISOR = 0", "DIVISOR = 1") });

        await tab.FollowAsync(".run a", "ledger");
        await PressAsync(tab, "[name=again]", key: "Space");
        await tab.ReviewAsync("automation-anew");
        await tab.ClickAsync("button", "Deliver…");
        await tab.ShowsAsync("#sheet", "A failed run repeats what it had already done");
        await tab.ReviewAsync("automation-anew-question");
        await tab.ClickAsync("#sheet button", "Deliver 1 event");

        await UntilAsync(client, RunStatus.Succeeded, 2);
        await tab.ShowsAsync(".automation:not(:has(.failures))", "Succeeded");
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_customer_adds_a_secret_and_a_webhook()
    {
        await using DashboardTab tab = await OpenAsync("fabrikam");
        await tab.FollowAsync("nav a", "Connections");
        await tab.ReviewAsync("connections-empty");

        await PressAsync(tab, "summary", "Add a secret");
        await FillAsync(tab, "crm", "0123456789", "https://api.example.com/", "In a h", "X-Token");
        await tab.ReviewAsync("connections-secret");
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.ShowsAsync("#secrets li", "In a header, to api.example.com");
        await PressAsync(tab, "summary", "Add a webhook");
        await FillAsync(tab, "payments", "Str", "\n");
        await tab.ShowsAsync("#webhooks .notice.bad", "needs one signing secret");
        await tab.Page.Keyboard.TypeAsync("whsec_1\n");
        await tab.ShowsAsync(".address", "/hooks/");
        await tab.Page.ReloadAsync();
        await tab.ReviewAsync("connections");

        IridiumClient client = host.Application.Acme.ForTenant("fabrikam");
        Assert.Equal("header X-Token", Assert.Single(await client.Secrets.ListAsync()).Use.Place);
        Assert.Equal("stripe", Assert.Single(await client.ListWebhooksAsync()).Verify);
        await tab.ClickAsync("#secrets button", "Delete");
        await tab.ClickAsync("dialog[open] button", "Confirm");
        await tab.ShowsAsync("#secrets", "You have no secrets");
        await tab.FollowAsync("a", "Start a script");
        await tab.ShowsAsync("#problems", "No errors");
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task The_editor_documents_and_imports_functions_and_a_draft_survives_closing_the_tab()
    {
        const string Read = "monaco.editor.getEditors()[0].getValue()";
        await using DashboardTab tab = await OpenAsync("tailspin");
        await tab.FollowAsync("#first-scripts a", "invoice.paid");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.ClickAsync("#reference summary", "invoice.paid");
        await tab.ShowsAsync("#reference [open]", "event.data.amount: Decimal");
        await tab.ShowsAsync("#functions", "Sends a mail in your company's name.");

        await tab.Page.EvaluateExpressionAsync(
            "(editor => { editor.setPosition({ lineNumber: 10, column: 99 }); editor.focus(); })(monaco.editor.getEditors()[0])"
        );
        await tab.Page.Keyboard.TypeAsync("\nsend_m");
        await tab.ShowsAsync(".suggest-widget.visible .focused", "send_mail");
        await tab.Page.Keyboard.PressAsync("Tab");
        await tab.Page.Keyboard.TypeAsync("(event.data.email, event.subject)\n");
        await tab.ClickAsync("#functions details:has(summary) button", "Insert");
        await tab.Page.Keyboard.TypeAsync("event.subject");
        await tab.ClickAsync("[data-event='invoice.voided'] button");
        await tab.ReviewAsync("automation-editor");
        string draft = await tab.Page.EvaluateExpressionAsync<string>(Read);
        Assert.StartsWith("from iridium import on\nfrom billing import send_mail, is_paid\n", draft);
        Assert.Contains("    is_paid(event.subject)\n\n\n@on(\"invoice.voided\")", draft);

        await tab.Page.TypeAsync("[name=deployment]", "thanks");
        await tab.ShowsAsync("#saved[data-name=thanks]", "The draft is saved");
        string address = tab.Page.Url;
        IPage next = await tab.Page.Browser.NewPageAsync();
        await tab.Page.CloseAsync();
        await next.GoToAsync(address);
        await next.WaitForSelectorAsync("#restored");
        await next.WaitForSelectorAsync("#problems .good");
        Assert.Equal(draft, await next.EvaluateExpressionAsync<string>(Read));
        tab.AssertNoProblems();
    }

    /// <summary>Presses Tab until an element has the focus, and then another key.</summary>
    private static async Task PressAsync(DashboardTab tab, string selector, string text = "", string key = "Enter")
    {
        const string HasFocus =
            "(selector, text) => document.activeElement.matches(selector) && document.activeElement.textContent.includes(text)";
        await tab.ShowsAsync(selector, text);
        for (int presses = 0; !await tab.Page.EvaluateFunctionAsync<bool>(HasFocus, selector, text); presses++)
        {
            Assert.True(presses < 60, $"The Tab key does not reach {selector} {text}.");
            await tab.Page.Keyboard.PressAsync("Tab");
        }
        await tab.Page.Keyboard.PressAsync(key);
    }

    /// <summary>Types into the fields that follow the focus.</summary>
    private static async Task FillAsync(DashboardTab tab, params string[] texts)
    {
        foreach (string text in texts)
        {
            await tab.Page.Keyboard.PressAsync("Tab");
            await tab.Page.Keyboard.TypeAsync(text);
        }
    }

    private static async Task FindAsync(DashboardTab tab, string subject)
    {
        await tab.Page.EvaluateExpressionAsync("document.querySelector('[name=subject]').select()");
        await Task.WhenAll(tab.Page.WaitForNavigationAsync(), tab.Page.TypeAsync("[name=subject]", $"{subject}\n"));
    }

    private async Task<DashboardTab> OpenAsync(string tenant)
    {
        DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Application.Address}login?role=read,deploy,operate&tenant={tenant}");
        await tab.Page.GoToAsync($"{host.Application.Address}product/");
        return tab;
    }
}
