using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Iridium.Node.Tests.Dashboard;

/// <summary><c>iridium dev --demo</c> in a real browser. The README's picture comes from here.</summary>
[Trait("Category", "Browser")]
public sealed class DemoBrowserTests : IAsyncLifetime
{
    private const string Shipping = "[data-path=shipping]";

    private Process _demo = null!;
    private DashboardTab _tab = null!;

    public async Task InitializeAsync()
    {
        _tab = await DashboardTab.OpenAsync();
        _demo = Process.Start(
            new ProcessStartInfo(
                Path.Combine(AppContext.BaseDirectory, "iridium"),
                "dev --demo --http-port 0 --server-bind-port 0"
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
    }

    public async Task DisposeAsync()
    {
        _demo.StandardInput.Close();
        if (!_demo.WaitForExit(TimeSpan.FromSeconds(30)))
            _demo.Kill(entireProcessTree: true);
        _demo.Dispose();
        await _tab.DisposeAsync();
    }

    /// <summary>As docs/get-started/demo.md tells it.</summary>
    [Fact]
    public async Task A_visitor_changes_a_rule_sees_its_backtest_repairs_the_orders_and_kills_a_node()
    {
        Uri address = await ReadAddressAsync().WaitAsync(TimeSpan.FromMinutes(2));
        await _tab.Page.GoToAsync($"{address}");
        // The demo has said that it is open, so the first page that loads has all the failures.
        Assert.Contains("20 runs failed", await _tab.Page.GetContentAsync());
        await ReadUntilPromptAsync().WaitAsync(TimeSpan.FromMinutes(2));
        await _tab.ReviewAsync("demo-automations");

        await ChangeRuleAsync();
        await _tab.FollowAsync("nav a", "Automations");
        await TrySettingAsync("checkout", "MAXIMUM", "95");
        await _tab.ShowsAsync("#sheet .backtest", "Please call us for an order above 95 euros.");
        await _tab.CaptureAsync("demo-checkout");
        await _tab.FollowAsync("nav a", "Automations");
        await _tab.FollowAsync($"{Shipping} .failures a", "Debug");
        await FindBugAsync();
        await _tab.ReviewAsync("demo-debugger");
        await FixBugAsync("would have been handled differently");
        await RepairAsync(address);
        await KillNodeAsync(address);
        _tab.AssertNoProblems();
    }

    [Fact]
    public async Task The_address_says_that_the_shop_is_starting_and_then_shows_it_without_a_reload()
    {
        string output = await ReadUntilAsync("The dashboard is at").WaitAsync(TimeSpan.FromMinutes(2));
        Task<string> opening = ReadUntilAsync("The demo shop is open");

        await _tab.Page.GoToAsync($"{AddressIn(output)}");
        // The first orders must be handled before the shop opens, but nothing rules out that they are first.
        Assert.Matches("The demo shop is starting|vouchers", await _tab.Page.GetContentAsync());
        await _tab.CaptureAsync("demo-starting");
        await opening.WaitAsync(TimeSpan.FromMinutes(2));

        await _tab.ShowsAsync(Shipping, "order.placed");
        _tab.AssertNoProblems();
    }

    /// <summary>As docs/operate/dashboard.md tells it.</summary>
    [Fact]
    public async Task An_operator_fixes_the_bug_retries_the_orders_moves_a_program_and_sees_a_node_fail()
    {
        var root = new Uri(await ReadAddressAsync().WaitAsync(TimeSpan.FromMinutes(2)), "./");
        await ReadUntilPromptAsync().WaitAsync(TimeSpan.FromMinutes(2));
        await _tab.Page.GoToAsync($"{root}");
        await _tab.ShowsAsync("#failures", "KeyError at shipping.py:14");
        await _tab.FollowAsync("nav a", "Failures");
        await _tab.ShowsAsync(".group", "20 open");
        await _tab.ReviewAsync("operator-failures");
        await _tab.FollowAsync(".group a", "Debug");
        await FindBugAsync();
        await _tab.ReviewAsync("operator-debugger");
        await FixBugAsync("with other effects");
        await _tab.ShowsAsync(".added", "[-1]");
        await _tab.ReviewAsync("operator-deployment");

        await _tab.FollowAsync("nav a", "Failures");
        await _tab.FollowAsync(".group a", "Retry all");
        await _tab.FollowAsync("button", "Retry 20 programs");
        await _tab.ShowsAsync(".title", "Completed");
        await _tab.ShowsAsync(".facts div", "Succeeded20");
        await _tab.ReviewAsync("operator-job");
        await _tab.FollowAsync("nav a", "Failures");
        await _tab.ShowsAsync(".group", "None open");
        await MoveAndCallAsync(root);

        await _tab.Page.GoToAsync($"{root}?since=5m");
        await _tab.ShowsAsync("[data-node=node3]", "Up");
        await _tab.ShowsAsync("#failures", "Before v2");
        await _tab.ReviewAsync("overview");
        int calls = await CountCallsAsync();
        await KillAsync("node3");
        Assert.InRange(await CountCallsAsync(), calls, int.MaxValue);
        _demo.StandardInput.Close();
        await _tab.ShowsAsync("#offline:not([hidden])", "does not reply");
        _tab.AssertNoProblems();
    }

    private async Task TrySettingAsync(string automation, string setting, string value)
    {
        await _tab.FollowAsync($"[data-path={automation}] a", "Settings");
        await _tab.Page.EvaluateExpressionAsync($"document.querySelector('[name=\"setting:{setting}\"]').select()");
        await _tab.Page.TypeAsync($"[name='setting:{setting}']", value);
        await _tab.ClickAsync("button", "Try on recent events");
    }

    private async Task ChangeRuleAsync()
    {
        await TrySettingAsync("vouchers", "MINIMUM", "50");
        await _tab.ShowsAsync("#sheet .backtest tr:has(.differs)", "shop.send_voucher");
        await _tab.ShowsAsync("#sheet .subjects mark", "send_voucher");
        // The list has the focus, whose ring would be in the README's picture.
        await _tab.Page.EvaluateExpressionAsync("document.activeElement.blur()");
        await _tab.ReviewAsync("demo-backtest");
        await _tab.ClickAsync("#sheet button", "Save");
        await _tab.ShowsAsync("#versions", "v2");
        await _tab.CaptureAsync("demo-saved");
    }

    private async Task FindBugAsync()
    {
        await _tab.ShowsAsync(".current", "CARRIERS[country]");
        await _tab.Page.Keyboard.PressAsync("ArrowUp");
        await _tab.ShowsAsync(".current", "charge(");
        await _tab.Page.Keyboard.PressAsync("ArrowUp");
        await _tab.ShowsAsync(".current", "address.split");
        await _tab.ClickAsync("[data-line='13'] a");
        await _tab.ShowsAsync(".number.set", "13");
        await _tab.ClickAsync("[data-command=continue]");
        await _tab.ShowsAsync(".current", "charge(");
        await _tab.ClickAsync("#locals [data-path=country] .rewind");
        await _tab.ShowsAsync(".current", "address.split");
        await _tab.ShowsAsync("#locals [data-path=address]", "Flat");
    }

    private async Task FixBugAsync(string difference)
    {
        await _tab.FollowAsync("a", "Edit the code");
        await _tab.ShowsAsync("#problems", "No errors");
        // The cursor is at the end of the line that the debugger was on.
        await _tab.Page.Keyboard.PressAsync("ArrowLeft");
        await _tab.Page.Keyboard.PressAsync("Backspace");
        await _tab.Page.Keyboard.TypeAsync("-");
        await _tab.ShowsAsync("#problems", "SyntaxError");
        await _tab.Page.Keyboard.TypeAsync("1");
        await _tab.ShowsAsync("#problems", "No errors");
        await _tab.ClickAsync("button", "Run the tests");
        await _tab.ShowsAsync("#tests", "2 passed, 0 failed");
        await _tab.ClickAsync("#show-plan");
        await _tab.ShowsAsync("#plan", "Version 2 can be deployed");
        await _tab.ShowsAsync("#plan .backtest", $"20 subjects {difference}");
        await _tab.ReviewAsync("demo-editor");
        await _tab.FollowAsync("button", "Deploy version 2");
    }

    private async Task RepairAsync(Uri address)
    {
        await _tab.ClickAsync("button", "Retry all");
        await _tab.ShowsAsync("#sheet", "none fails again");
        await _tab.CaptureAsync("demo-retry");
        await _tab.ClickAsync("#sheet button", "Retry 20 runs");
        await _tab.ShowsAsync($"{Shipping}:not(:has(.failures))", "Succeeded");
        await _tab.Page.GoToAsync($"{new Uri(address, "activity?subject=order-1006")}");
        await _tab.ShowsAsync(".steps", "DHL");
        await _tab.ReviewAsync("demo-order");
    }

    /// <summary>Orders keep arriving, and the runs that wait on any node still end.</summary>
    private async Task KillNodeAsync(Uri address)
    {
        await _tab.Page.GoToAsync($"{address}");
        await _tab.FollowAsync("nav a", "Overview");
        await _tab.ShowsAsync("[data-node=node3]", "Up");
        using var http = new HttpClient { BaseAddress = new Uri(address, "api/") };
        HashSet<string> waiting = await ListReviewsAsync(http, "waiting");
        await KillAsync("node3");
        await _tab.CaptureAsync("demo-killed");
        await _tab.FollowAsync("nav a", "Activity");
        await _tab.ShowsAsync("#latest .what", "order-");
        int latest = await _tab.Page.EvaluateExpressionAsync<int>(
            "parseInt(document.querySelector('#latest .what').textContent.split('order-')[1])"
        );
        foreach (int order in Enumerable.Range(latest + 1, 3))
            await _tab.ShowsAsync("#latest li:has(.badge.good)", $"order-{order}");
        await _tab.ReviewAsync("demo-activity");

        Assert.NotEmpty(waiting);
        await Poll.UntilAsync(async () => !waiting.Overlaps(await ListReviewsAsync(http, "waiting")));
        await Poll.UntilAsync(async () => waiting.IsSubsetOf(await ListReviewsAsync(http, "succeeded")));
    }

    /// <summary>Returns the subjects of the runs of <c>reviews</c> that have a status.</summary>
    private static async Task<HashSet<string>> ListReviewsAsync(HttpClient http, string status)
    {
        var page = await http.GetFromJsonAsync<JsonElement>($"runs?deployment=reviews&status={status}&limit=500");
        return [.. page.GetProperty("items").EnumerateArray().Select(run => $"{run.GetProperty("subject")}")];
    }

    private async Task MoveAndCallAsync(Uri root)
    {
        using var http = new HttpClient { BaseAddress = new Uri(root, "api/") };
        const string Source = "status = 'new'\ndef approve():\n    global status\n    status = 'approved'";
        (await http.PutAsJsonAsync("deployments/refund", new { source = Source })).EnsureSuccessStatusCode();
        (await http.PostAsync("programs/refund/-/start", content: null)).EnsureSuccessStatusCode();
        await _tab.Page.GoToAsync($"{root}program?name=refund");
        // The program may be passivated, and the first node that is offered may be the one that it last ran on.
        await MoveAsync();
        await _tab.Page.ReloadAsync();
        // If it has been passivated again, the same node is offered first, but never last.
        await _tab.Page.EvaluateExpressionAsync(
            "document.querySelector('select[name=to] option:last-of-type').selected = true"
        );
        await MoveAsync();
        await _tab.ShowsAsync(".timeline", "moved to node");
        await _tab.ClickAsync("[data-function=approve] button");
        await _tab.ShowsAsync("[data-path=status]", "'approved'");
    }

    /// <summary>Kills a node, and waits until the overview shows that.</summary>
    private async Task KillAsync(string alias)
    {
        ChildOf(_demo, alias).Kill();
        await _tab.Page.WaitForFunctionAsync($"() => !document.querySelector('[data-node={alias}] .good')");
    }

    private async Task MoveAsync()
    {
        await _tab.ClickAsync("button", "Move");
        await _tab.ClickAsync("dialog button", "Confirm");
        await _tab.ShowsAsync("#result", "The program runs on");
    }

    private Task<int> CountCallsAsync() =>
        _tab.Page.EvaluateExpressionAsync<int>(
            "parseInt(document.querySelector('.chart strong').textContent.replace(',', ''))"
        );

    private async Task<Uri> ReadAddressAsync()
    {
        string output = await ReadUntilAsync("The demo shop");
        // Assert.Matches would cut off the reason why the shop could not open.
        Assert.True(Regex.IsMatch(output, @"\nOpening the shop\.\.\.\nThe demo shop is open"), output);
        return AddressIn(output);
    }

    private async Task ReadUntilPromptAsync()
    {
        Assert.Equal(
            "Waiting for 3 nodes...\nWelcome to Iridium! Let's be productive!\n",
            await ReadUntilAsync("Welcome to Iridium")
        );
        _ = _demo.StandardOutput.ReadToEndAsync();
    }

    private async Task<string> ReadUntilAsync(string text)
    {
        string output = "";
        while (!output.Contains(text, StringComparison.Ordinal))
            output += $"{await _demo.StandardOutput.ReadLineAsync() ?? throw new EndOfStreamException(output)}\n";
        return output;
    }

    private static Uri AddressIn(string output) =>
        new(Regex.Match(output, @"The dashboard is at (\S+)").Groups[1].Value);

    private static Process ChildOf(Process parent, string alias) =>
        Process.GetProcessById(
            int.Parse(
                Directory
                    .GetDirectories($"/proc/{parent.Id}/task")
                    .SelectMany(thread =>
                        File.ReadAllText($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    )
                    .Single(child =>
                        File.ReadAllText($"/proc/{child}/cmdline")
                            .Contains($"--node-alias={alias}", StringComparison.Ordinal)
                    ),
                CultureInfo.InvariantCulture
            )
        );
}
