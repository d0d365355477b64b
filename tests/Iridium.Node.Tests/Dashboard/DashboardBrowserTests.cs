using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The dashboard in a real browser.</summary>
[Trait("Category", "Browser")]
public sealed class DashboardBrowserTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    [Fact]
    public async Task An_operator_finds_and_fixes_the_bug_of_the_demo_and_sees_a_node_fail()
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
            await tab.Page.GoToAsync($"{address}programs");
            await tab.ShowsAsync("td", "cart/");
            await tab.ReviewAsync("programs");
            await tab.Page.TypeAsync("[name=prefix]", "subscription/g");
            await tab.ShowsAsync("tr:only-child", "subscription/grace");
            await tab.FollowAsync("td a", "subscription/grace");
            await tab.ShowsAsync(".timeline", "apply_coupon('WELCOME20')");

            await tab.Page.GoToAsync($"{address}program?name=order/ada-1");
            await tab.ShowsAsync(".list", "approved.wait()");
            await tab.ReviewAsync("workflow");

            await FindBugAsync(tab, address);
            await FixBugAsync(tab, address);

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

    [Fact]
    public async Task A_user_of_one_tenant_sees_hostile_and_large_values_as_text_and_in_pages()
    {
        const string Hostile = DashboardHost.Hostile;
        IProgramHandle program = host.Acme.GetProgram("notes", Hostile);
        await program.CallAsync<object>("shout", []);
        await Assert.ThrowsAsync<UncaughtException>(() => program.CallAsync<object>("fail", [Hostile]));
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");

        await tab.Page.GoToAsync($"{host.Address}ops/ui");
        await tab.ShowsAsync(".error", Hostile);
        Assert.DoesNotMatch("rival|Nodes", await tab.Page.EvaluateExpressionAsync<string>("document.body.innerText"));
        await tab.ReviewAsync("hostile-overview");
        await tab.FollowAsync("#failures a", Hostile);
        await tab.ClickAsync("[data-function=write] summary");
        await tab.Page.TypeAsync("[data-function=write] input", $"{Hostile}\n");
        await tab.ShowsAsync("[data-function=write] .reply", "onerror");
        await tab.ShowsAsync(".output", $"line 99999\n{Hostile}");
        await tab.Page.TypeAsync("[name=expression]", "[text, len(many)]\n");
        await tab.ShowsAsync("form[action^=query] .reply", "100000");
        await tab.ClickAsync("[data-path=keyed] summary");
        await tab.ShowsAsync("[data-path=keyed] li", "onerror");
        await tab.ReviewAsync("hostile-program");

        await tab.ClickAsync("[data-path=many] summary");
        await tab.ClickAsync("[data-more]", "99,900 left");
        await tab.ShowsAsync("[data-more]", "99,800 left");
        await tab.ClickAsync("a", "Earlier");
        await tab.ShowsAsync(".output", "line 98000\n");

        await tab.FollowAsync("a", "Debug this failure");
        await tab.ShowsAsync("#notice", Hostile);
        await tab.ReviewAsync("hostile-debugger");
        await tab.FollowAsync("a", "Edit the code");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.ReviewAsync("hostile-editor");

        await tab.Page.GoToAsync($"{host.Address}ops/ui/program?name={Uri.EscapeDataString(program.Id.Name)}");
        await tab.ClickAsync("button", "Delete");
        await tab.ShowsAsync("dialog[open]", Hostile);
        await tab.FollowAsync("dialog button", "Confirm");
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => program.DescribeAsync());
        await tab.Page.GoToAsync($"{host.Address}ops/ui/program?name={Uri.EscapeDataString(program.Id.Name)}");
        await tab.ShowsAsync(".notice", Hostile);
        await tab.ReviewAsync("error");
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_new_tenant_signs_in_and_is_told_what_to_do_next()
    {
        IssuedToken issued = await host
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("newcomer", IridiumRoles.Read, "new");
        await using DashboardTab tab = await DashboardTab.OpenAsync();

        await tab.Page.GoToAsync($"{host.Address}tokens/");
        await tab.ReviewAsync("sign-in");
        await tab.Page.TypeAsync("[name=token]", issued.Secret);
        await tab.FollowAsync("button", "Sign in");
        await tab.ShowsAsync(".empty", "Nothing has failed");
        await tab.ShowsAsync(".empty", "Nothing is deployed yet");
        await tab.ReviewAsync("empty-overview");
        await tab.FollowAsync("nav a", "Programs");
        await tab.ShowsAsync(".empty", "Deploy a module");
        tab.AssertNoProblems();
    }

    private static async Task FindBugAsync(DashboardTab tab, string address)
    {
        await tab.Page.GoToAsync(address);
        await tab.FollowAsync("#failures a", "Debug");
        await tab.ShowsAsync(".current", "raise ValueError");
        await tab.ShowsAsync("#locals [data-path=cents]", "-45600");
        foreach (string line in (string[])["if cents < 0", "cents = _price()", "return round(base"])
        {
            await tab.Page.Keyboard.PressAsync("ArrowLeft");
            await tab.ShowsAsync(".current", line);
        }
        await tab.ClickAsync("#globals [data-path=discount] .rewind");
        await tab.ShowsAsync("#notice", "from 0 to 20");
        await tab.ShowsAsync("#calls [aria-current=true]", "apply_coupon('WELCOME20')");
        await tab.ClickAsync("[data-line='38'] a");
        await tab.ShowsAsync(".number.set", "38");
        await tab.ClickAsync("[data-command=continue]");
        await tab.ShowsAsync(".current", "base = PLANS[plan]");
        await tab.ClickAsync("#globals [data-path=discount] .rewind");
        await tab.ShowsAsync(".current", "discount = COUPONS[code]");
        await tab.ReviewAsync("debugger");
    }

    private static async Task FixBugAsync(DashboardTab tab, string address)
    {
        await tab.FollowAsync("a", "Edit the code");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.Page.EvaluateFunctionAsync(
            "() => { const [view] = monaco.editor.getEditors(); view.focus(); "
                + "view.setPosition(view.getModel().getPositionAt(view.getValue().indexOf('discount))') + 8)); }"
        );
        await tab.Page.Keyboard.TypeAsync("s");
        await tab.ShowsAsync("#problems", "discounts");
        await tab.Page.Keyboard.PressAsync("Backspace");
        await tab.Page.Keyboard.TypeAsync(" /");
        await tab.ShowsAsync("#problems", "SyntaxError");
        await tab.Page.Keyboard.TypeAsync(" 100");
        await tab.ShowsAsync("#problems", "No errors");
        await tab.ClickAsync("button", "Show the plan");
        await tab.ShowsAsync("#plan", "subscription/grace");
        await tab.ReviewAsync("editor");
        await tab.FollowAsync("button", "Deploy version 2");
        await tab.ShowsAsync(".added", "discount / 100");
        await tab.ClickAsync("[data-function=renew] summary");
        await tab.Page.TypeAsync("[data-function=renew] [name=key]", "grace\n");
        await tab.ShowsAsync("[data-function=renew] .reply", "1920");
        await tab.ReviewAsync("deployment");

        // The failure is still there to debug, in the old source.
        await tab.Page.GoToAsync($"{address}program?name=subscription/grace");
        await tab.ShowsAsync(".timeline", "version 1 to 2");
        await tab.ShowsAsync(".notice", "before version 2");
        await tab.ClickAsync("button", "Move");
        await tab.ClickAsync("dialog button", "Confirm");
        await tab.ShowsAsync(".timeline", "moved to node");
        await tab.ReviewAsync("program");
        await tab.FollowAsync("a", "Debug this failure");
        await tab.ShowsAsync("[data-line='39']", "(1 - discount))");
        await tab.FollowAsync("nav a", "Deployments");
        await tab.ReviewAsync("deployments");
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
        Assert.True(
            output.Contains("is open", StringComparison.Ordinal)
                && output.Contains("node3 joined", StringComparison.Ordinal),
            output
        );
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
