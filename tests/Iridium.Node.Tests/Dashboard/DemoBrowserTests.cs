using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The story of <c>iridium dev --demo</c> in a real browser, as docs/operate/dashboard.md tells it.</summary>
[Trait("Category", "Browser")]
public sealed class DemoBrowserTests
{
    [Fact]
    public async Task A_visitor_finds_and_fixes_the_bug_retries_the_orders_and_sees_a_node_fail()
    {
        using Process demo = Process.Start(
            new ProcessStartInfo(
                Path.Combine(AppContext.BaseDirectory, "iridium"),
                "dev --demo --http-port 0 --server-bind-port 0"
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        try
        {
            string address = await ReadAddressAsync(demo).WaitAsync(TimeSpan.FromMinutes(2));
            await using DashboardTab tab = await DashboardTab.OpenAsync();

            await FindBugAsync(tab, address);
            await FixBugAsync(tab);
            await RetryAsync(tab, address);
            await ApproveAsync(tab, address);

            await tab.Page.GoToAsync($"{address}?since=5m");
            await tab.ShowsAsync("[data-node=node3]", "Up");
            await tab.ShowsAsync("#failures", "Before v2");
            await tab.ReviewAsync("overview");
            int calls = await CountCallsAsync(tab);
            ChildOf(demo, "node3").Kill();
            await tab.Page.WaitForFunctionAsync("() => !document.querySelector('[data-node=node3] .good')");
            Assert.InRange(await CountCallsAsync(tab), calls, int.MaxValue);
            demo.StandardInput.Close();
            await tab.ShowsAsync("#offline:not([hidden])", "does not reply");
            tab.AssertNoProblems();
        }
        finally
        {
            demo.StandardInput.Close();
            if (!demo.WaitForExit(TimeSpan.FromSeconds(30)))
                demo.Kill(entireProcessTree: true);
        }
    }

    private static async Task FindBugAsync(DashboardTab tab, string address)
    {
        await tab.Page.GoToAsync(address);
        await tab.ShowsAsync("#failures", "KeyError at order.py:27");
        await tab.FollowAsync("nav a", "Failures");
        await tab.ShowsAsync(".group", "40 open");
        await tab.ReviewAsync("demo-failures");
        await tab.FollowAsync(".group a", "Debug");
        await tab.ShowsAsync(".current", "CARRIERS[country]");
        await tab.Page.Keyboard.PressAsync("ArrowUp");
        await tab.ShowsAsync(".current", "status = \"paid\"");
        await tab.ClickAsync("#globals [data-path=country] .rewind");
        await tab.ShowsAsync(".current", "address.split");
        await tab.ClickAsync("[data-line='26'] a");
        await tab.ShowsAsync(".number.set", "26");
        await tab.ClickAsync("[data-command=continue]");
        await tab.ShowsAsync(".current", "status = \"paid\"");
        await tab.ClickAsync("#globals [data-path=country] .rewind");
        await tab.ShowsAsync("#notice", "from None to");
        await tab.ShowsAsync("#locals [data-path=address]", "Flat");
        await tab.ReviewAsync("demo-debugger");
    }

    private static async Task FixBugAsync(DashboardTab tab)
    {
        await tab.FollowAsync("a", "Edit the code");
        await tab.ShowsAsync("#problems", "No errors");
        // The cursor is at the end of the line that the debugger was on.
        await tab.Page.Keyboard.PressAsync("ArrowLeft");
        await tab.Page.Keyboard.PressAsync("Backspace");
        await tab.Page.Keyboard.TypeAsync("-");
        await tab.ShowsAsync("#problems", "SyntaxError");
        await tab.Page.Keyboard.TypeAsync("1");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.ClickAsync("button", "Run the tests");
        await tab.ShowsAsync("#tests", "2 passed, 0 failed");
        await tab.ClickAsync("button", "Show the plan");
        await tab.ShowsAsync("#plan", "Version 2 can be deployed");
        await tab.ShowsAsync("#plan .badge", "Fixed");
        await tab.ReviewAsync("demo-editor");
        await tab.FollowAsync("button", "Deploy version 2");
        await tab.ShowsAsync(".added", "[-1]");
        await tab.ReviewAsync("demo-deployment");
    }

    private static async Task RetryAsync(DashboardTab tab, string address)
    {
        await tab.FollowAsync("nav a", "Failures");
        await tab.FollowAsync(".group a", "Retry all");
        await tab.FollowAsync("button", "Retry 40 programs");
        await tab.ShowsAsync(".title", "Completed");
        await tab.ShowsAsync(".facts div", "Succeeded40");
        await tab.ReviewAsync("demo-job");
        await tab.FollowAsync("td a", "order/1006");
        await tab.ShowsAsync("[data-path=status]", "'shipped'");
        await tab.ReviewAsync("demo-order");
        await tab.FollowAsync(".timeline a[href*='name=bank']");
        await tab.ShowsAsync("[data-path=charged_twice]", "[]");
        await tab.ReviewAsync("demo-bank");
        await tab.Page.GoToAsync($"{address}failures");
        await tab.ShowsAsync(".group", "None open");
    }

    private static async Task ApproveAsync(DashboardTab tab, string address)
    {
        await tab.Page.GoToAsync($"{address}program?name=order/1003");
        await tab.ShowsAsync("main", "approved.wait()");
        // The order may be passivated, and the first node that is offered may be the one that it last ran on.
        await MoveAsync(tab);
        await tab.Page.ReloadAsync();
        // If it has been passivated again, the same node is offered first, but never last.
        await tab.Page.EvaluateExpressionAsync(
            "document.querySelector('select[name=to] option:last-of-type').selected = true"
        );
        await MoveAsync(tab);
        await tab.ShowsAsync(".timeline", "moved to node");
        await tab.ClickAsync("[data-function=approve] button");
        await tab.ShowsAsync("[data-path=status]", "'shipped'");
    }

    private static async Task MoveAsync(DashboardTab tab)
    {
        await tab.ClickAsync("button", "Move");
        await tab.ClickAsync("dialog button", "Confirm");
        await tab.ShowsAsync("#result", "The program runs on");
    }

    private static Task<int> CountCallsAsync(DashboardTab tab) =>
        tab.Page.EvaluateExpressionAsync<int>(
            "parseInt(document.querySelector('.chart strong').textContent.replace(',', ''))"
        );

    private static async Task<string> ReadAddressAsync(Process demo)
    {
        string output = "";
        while (!output.Contains("The demo shop", StringComparison.Ordinal))
            output += $"{await demo.StandardOutput.ReadLineAsync() ?? throw new EndOfStreamException(output)}\n";
        Assert.Matches(@"(?s)Waiting for 3 nodes.*Welcome to Iridium.*is open", output);
        _ = demo.StandardOutput.ReadToEndAsync();
        return Regex.Match(output, @"The dashboard is at (\S+)").Groups[1].Value;
    }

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
