using Iridium.Actors;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The editor and an embedded dashboard in a real browser.</summary>
[Trait("Category", "Browser")]
public sealed class EditorBrowserTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    private const string Blog = """"
        """A blog."""
        import host

        posts = []


        def post(text: str) -> int:
            """Keeps a post, and returns its number."""
            posts.append(text)
            return len(posts)


        from iridium import on
        @on("webhook.blog")
        def written(event): post(event.data.json())

        """";

    [Fact]
    public async Task A_draft_is_completed_run_tested_kept_compared_deployed_and_rolled_back()
    {
        await host.Acme.DeployAsync("blog", new ProgramSource(Blog, "blog.py"));
        await host.Acme.GetProgram("blog", "ada").CallAsync<int>("post", ["Hello"]);
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");
        await tab.Page.GoToAsync($"{host.Address}ops/ui/editor?name=blog&line=9&view=operator");
        await tab.ShowsAsync("#problems", "No errors");

        await WriteAndRunAsync(tab);
        await TestAsync(tab);

        await tab.ShowsAsync("#saved:not([data-pending])", "The draft is saved");
        await tab.Page.ReloadAsync();
        await tab.ShowsAsync("#restored", "This is the saved draft");
        await tab.ShowsAsync("#tabs .changed", "test_blog.py");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.ClickAsync("#show-changes");
        await tab.ShowsAsync("#changes .line-insert", "");
        await tab.Page.TypeAsync("[name=note]", "Publishes each post");
        await tab.ClickAsync("#show-plan");
        await tab.ShowsAsync("#plan", "calls publish");
        await tab.ReviewAsync("editor-changes");
        await tab.FollowAsync("button", "Deploy version 2");

        await tab.ShowsAsync(".note", "Publishes each post by ada");
        await tab.ClickAsync("button", "Roll back…");
        await tab.ShowsAsync("#result", "source of version 1 as version 3");
        await tab.ReviewAsync("rollback");
        await tab.ClickAsync("button", "Roll back to version 1");
        await tab.ShowsAsync(".list", "rollback to v1");
        await tab.FollowAsync("a", "Edit");
        await tab.ShowsAsync("#problems", "No errors");
        Assert.Null(await host.Acme.GetDraftHandle("blog").GetAsync(default));
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_draft_is_saved_under_its_name_and_the_browser_keeps_nothing()
    {
        IssuedToken issued = await host
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("author", IridiumRoles.Draft, "leaving");
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}tokens/");
        await tab.Page.TypeAsync("[name=token]", issued.Secret);
        await tab.FollowAsync("button", "Sign in");
        await tab.Page.GoToAsync($"{host.Address}tokens/editor");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.Page.EvaluateExpressionAsync("monaco.editor.getModels()[0].setValue('private = 1')");
        await tab.ShowsAsync("#unsaved", "Give it a name");
        await tab.Page.TypeAsync("[name=deployment]", "first");
        await tab.ShowsAsync("#saved[data-name=first]", "");
        await tab.Page.TypeAsync("[name=deployment]", "-rule");
        await tab.ShowsAsync("#saved[data-name=first-rule]", "");

        await tab.FollowAsync("button", "Sign out");

        await tab.ShowsAsync("button", "Sign in");
        Assert.Equal(0, await tab.Page.EvaluateExpressionAsync<int>("localStorage.length"));
        Assert.Equal(
            "first-rule",
            (await host.Acme.ForTenant("leaving").ListDraftsAsync(null, default).SingleAsync()).Name
        );
    }

    [Fact]
    public async Task A_backtest_shows_both_timelines_can_be_cancelled_and_opens_the_debugger()
    {
        const string Dunning = """
            import asyncio, host
            from iridium import on

            @on("ticket.updated")
            async def remind(event):
                amount = event.data["amount"]
                host.publish(f"Please pay {amount}")
                await asyncio.sleep(7 * 86400)
                host.publish("A fee is due")
            """;
        const string Edit = "text => monaco.editor.getEditors()[0].setValue(text)";
        foreach (int amount in (int[])[0, 50, 120])
            await host.Acme.PublishAsync(
                new IridiumEvent("ticket.updated", new { amount }) { Subject = $"invoice-{amount}", Id = $"e{amount}" }
            );
        await host.Acme.DeployAsync("dunning", new ProgramSource(Dunning, "dunning.py"));
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");
        await tab.Page.GoToAsync($"{host.Address}ops/ui/editor?name=dunning");
        await tab.ShowsAsync("#problems", "No errors");

        await tab.Page.EvaluateFunctionAsync(Edit, Dunning.Replace("{amount}", "{6000 // amount}"));
        await tab.ClickAsync("#show-plan");
        await tab.ShowsAsync("#plan", "fails on recent events");
        await tab.ShowsAsync("#plan [open] .versions > :first-child mark", "Please pay 120");
        await tab.ShowsAsync("#plan [open] .versions > :last-child mark", "Please pay 50");
        await tab.ShowsAsync("#planning progress[value='1']", "");
        await tab.Page.TypeAsync("[name=event]", "e50\n");
        await tab.ShowsAsync("#trial", "after 7 days");
        await tab.ReviewAsync("editor-backtest");
        string debugger = await tab.Page.EvaluateExpressionAsync<string>("document.querySelector('.backtest a').href");
        tab.AssertNoProblems();

        await tab.Page.EvaluateFunctionAsync(Edit, Dunning.Replace("amount = ", "while True: amount = "));
        await tab.ClickAsync("#show-plan");
        await tab.ClickAsync("#planning:not([hidden]) button");
        await tab.ShowsAsync("#planning[hidden] + #plan:empty", "");

        await tab.Page.EvaluateFunctionAsync(Edit, Dunning);
        await tab.Page.GoToAsync(debugger);
        await tab.ShowsAsync(".line.current", "6000 // amount");
        await tab.ClickAsync("[data-command=back]");
        await tab.ShowsAsync("#locals", "event");
        await tab.ClickAsync("#locals summary", "event");
        await tab.ShowsAsync("#locals details[open] li", "invoice-0");
        await tab.CaptureAsync("editor-backtest-debugger");
    }

    [Fact]
    public async Task A_bracket_is_closed_although_the_browser_is_never_idle()
    {
        await host.Acme.DeployAsync("busy", new ProgramSource(Blog, "busy.py"));
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.EvaluateExpressionOnNewDocumentAsync("window.requestIdleCallback = () => 0");
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");
        await tab.Page.GoToAsync($"{host.Address}ops/ui/editor?name=busy&line=9");
        await tab.ShowsAsync("#problems", "No errors");

        await tab.Page.Keyboard.TypeAsync(" ");
        await tab.Page.Keyboard.PressAsync("ArrowDown");
        await tab.Page.Keyboard.TypeAsync(" + int(");

        string source = await tab.Page.EvaluateExpressionAsync<string>("monaco.editor.getEditors()[0].getValue()");
        Assert.Contains("return len(posts) + int()\n", source);
    }

    [Fact]
    public async Task A_product_shows_the_dashboard_in_a_frame_with_its_own_name_and_color()
    {
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");

        await tab.Page.GoToAsync($"{host.Address}portal");

        Assert.Equal(
            ["Acme rules", "blocked"],
            await tab.Page.EvaluateExpressionAsync<string[]>(
                "[...document.querySelectorAll('iframe')].map(frame => "
                    + "frame.contentDocument?.querySelector('.brand').textContent ?? 'blocked')"
            )
        );
        await tab.Page.GoToAsync($"{host.Address}product/editor");
        await tab.ShowsAsync("#problems", "No errors");
        Assert.StartsWith(
            "oklch(0.5 ",
            await tab.Page.EvaluateExpressionAsync<string>(
                "getComputedStyle(document.getElementById('show-plan')).backgroundColor"
            )
        );
        await tab.ReviewAsync("embedded-editor");
        await tab.Page.TypeAsync("[name=deployment]", "tally");
        await tab.ShowsAsync("#tabs", "tally.py");
        await tab.ClickAsync("#show-plan");
        await tab.FollowAsync("button", "Deploy version 1");
        await tab.ShowsAsync(".automation", "On ticket.created");
        await tab.ReviewAsync("embedded-deployment");
        tab.AssertNoProblems();
    }

    private static async Task WriteAndRunAsync(DashboardTab tab)
    {
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.Page.Keyboard.TypeAsync("host.pu");
        await tab.ShowsAsync(".suggest-widget.visible .focused", "publish");
        await tab.CaptureAsync("editor-completion");
        await tab.Page.Keyboard.PressAsync("Tab");
        await tab.Page.Keyboard.TypeAsync("(");
        await tab.ShowsAsync(".parameter-hints-widget .parameter.active", "text: str");
        await tab.ShowsAsync("#problems", "TypeError");
        await tab.ShowsAsync(".squiggly-error", "");
        await tab.CaptureAsync("editor-signature");
        await tab.Page.Keyboard.TypeAsync("text)");
        await tab.ShowsAsync("#problems", "No errors");

        await tab.Page.TypeAsync("[name=data]", "\"Again\"\n");
        await tab.ShowsAsync("#trial", "host.publish('Again')");

        await tab.CaptureAsync("editor-trial");
    }

    private static async Task TestAsync(DashboardTab tab)
    {
        await tab.ClickAsync("#new-file");
        await tab.Page.Keyboard.TypeAsync("test_blog.py\n");
        await tab.ShowsAsync("#tabs [aria-current=true]", "test_blog.py");
        await tab.Page.EvaluateFunctionAsync(
            "text => monaco.editor.getEditors()[0].setValue(text)",
            "import blog, host\ndef test_first():\n    host.publish = len\n    assert blog.post('a') == 1\n"
                + "def test_second():\n    assert blog.posts == ['a']\n"
        );
        await tab.ClickAsync("button", "Run the tests");
        await tab.ShowsAsync("#tests", "1 passed, 1 failed");
        await tab.ReviewAsync("editor-tests");
    }
}
