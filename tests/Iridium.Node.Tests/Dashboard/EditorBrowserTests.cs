using Iridium.Actors;
using PuppeteerSharp;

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

        """";

    [Fact]
    public async Task A_draft_is_completed_run_tested_kept_compared_deployed_and_rolled_back()
    {
        await host.Acme.DeployAsync("blog", new ProgramSource(Blog, "blog.py"));
        await host.Acme.GetProgram("blog", "ada").CallAsync<int>("post", ["Hello"]);
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");
        await tab.Page.GoToAsync($"{host.Address}ops/ui/editor?name=blog&line=9");
        await tab.ShowsAsync("#problems", "No errors");

        await WriteAndRunAsync(tab);
        await TestAsync(tab);

        // Leaving asks first, and the draft is still there afterward.
        var asked = new TaskCompletionSource<DialogType>();
        tab.Page.Dialog += async (_, shown) =>
        {
            await shown.Dialog.Accept();
            asked.SetResult(shown.Dialog.DialogType);
        };
        await tab.Page.ReloadAsync();
        Assert.Equal(DialogType.BeforeUnload, await asked.Task.WaitAsync(Client.Daemon.Patience));
        await tab.ShowsAsync("#restored:not([hidden])", "the draft that you left");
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
        await tab.ShowsAsync("#restored[hidden]", "");
        tab.AssertNoProblems();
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
        Assert.EndsWith("return len(posts) + int()\n", source);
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
        await tab.ShowsAsync(".function", "handle(event");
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

        await tab.Page.TypeAsync("[name=key]", "ada");
        await tab.Page.TypeAsync("[name=arguments]", "\"Again\"\n");
        await tab.ShowsAsync("#trial", "host.publish('Again')");
        await tab.ShowsAsync("#trial", "['Hello'] → ['Hello', 'Again']");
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
