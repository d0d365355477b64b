using Iridium.Actors;
using Iridium.Node.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The questions of an engineer on call, answered in a real browser.</summary>
[Trait("Category", "Browser")]
public sealed class FleetBrowserTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    [Fact]
    public async Task An_operator_finds_what_fails_what_waits_and_what_it_costs()
    {
        IridiumClient shop = host.Acme.ForTenant("shop");
        await Fleet.CreateAsync(shop);
        await using DashboardTab tab = await SignInAsync();

        await tab.Page.GoToAsync($"{host.Address}tokens/?scope=all");
        await tab.ShowsAsync("#failures", "KeyError at order.py:21");
        await tab.ReviewAsync("fleet-tenants");
        await tab.FollowAsync("td a", "shop");
        await tab.ShowsAsync(".chip", "Failed 12");
        await tab.ShowsAsync(".chart:first-child strong", $"{3 * (Fleet.Failed + Fleet.Shipped) + 2 * Fleet.Waiting}");
        await tab.ReviewAsync("fleet-overview");

        await FindFailuresAsync(tab);
        await FindWaitingAsync(tab);
        await ApproveAsync(tab, shop);

        await tab.FollowAsync("nav a", "Usage");
        await tab.ShowsAsync("td", $"{DateTime.UtcNow:yyyy}");
        await tab.ShowsAsync("td", "ledger");
        await tab.ShowsAsync("li", "26, no limit");
        await tab.ReviewAsync("fleet-usage");
        await tab.Page.GoToAsync($"{host.Address}tokens/?tenant=shpo");
        await tab.ShowsAsync("h1", "There is no tenant shpo");
        await tab.ReviewAsync("fleet-mistyped");
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task A_failed_program_is_retried_from_its_page_after_a_dry_run()
    {
        const string Source = """
            from iridium import call, instance
            async def pay(key: str):
                await call(instance("till").book, key)
                return {"DE": "DHL"}["AT"]
            """;
        IridiumClient client = host.Acme.ForTenant("single");
        await client.DeployAsync("till", new ProgramSource("keys = []\ndef book(key): keys.append(key)", "till.py"));
        await DeployAsync(Source);
        await client.GetProgram("sale").SendAsync("pay", ["tea"]);
        await using DashboardTab tab = await SignInAsync();
        await tab.Page.GoToAsync($"{host.Address}tokens/program?name=sale&tenant=single");

        await tab.ClickAsync(".title button", "Retry");
        await tab.ShowsAsync("#result", "It would fail again: KeyError");

        await DeployAsync(Source.Replace("book, key", "book, 'coffee'"));
        await tab.ClickAsync(".title button", "Retry");
        await tab.ShowsAsync("#result .bad", "the new code would");
        await tab.ReviewAsync("retry-rejected");

        await DeployAsync(Source.Replace("DE", "AT"));
        await tab.ClickAsync(".title button", "Retry");
        await tab.ShowsAsync("#result", "It would return 'DHL'");
        await tab.ShowsAsync("#result li", "book('tea')");
        await tab.ShowsAsync(".title .badge", "Failed");
        await tab.ReviewAsync("retry-preview");
        await tab.ClickAsync("#result button", "Retry on version 3");
        await tab.ShowsAsync(".timeline .is-retry", "retried pay()");
        await tab.ShowsAsync(".title .badge", "Idle");
        await tab.ReviewAsync("retry-done");
        Assert.Equal(["tea"], await client.GetProgram("till").QueryAsync<string[]>("keys"));

        await tab.Page.EvaluateExpressionAsync("navigator.clipboard.writeText = async text => window.copied = text; 0");
        await tab.ClickAsync(".is-call:not(.failed) [data-copy]");
        Assert.Equal("pay('tea') → 'DHL'", await tab.Page.EvaluateExpressionAsync<string>("window.copied"));
        tab.AssertNoProblems();

        Task DeployAsync(string source) => client.DeployAsync("sale", new ProgramSource(source, "sale.py"));
    }

    [Fact]
    public async Task An_approver_approves_a_pending_call()
    {
        await host.Acme.DeployAsync(
            "blog",
            new ProgramSource("import host\ndef post(text): return host.publish(text)", "blog.py")
        );
        CallId call = await host.Acme.GetProgram("blog").SendAsync("post", ["Our prices fall on Monday."]);
        await host.Acme.PendingCalls.WaitAsync("blog").WaitAsync(Daemon.Patience);
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");

        await tab.Page.GoToAsync($"{host.Address}ops/ui/program?name=blog");
        await tab.FollowAsync("a", "Review");
        await tab.ReviewAsync("pending");
        await tab.ClickAsync("button", "Approve");
        await tab.ShowsAsync(".notice", "approved");
        Assert.Equal(26, await host.Acme.GetResultAsync<int>(call).WaitAsync(Daemon.Patience));
        tab.AssertNoProblems();
    }

    private static async Task FindFailuresAsync(DashboardTab tab)
    {
        await tab.FollowAsync("nav a", "Failures");
        await tab.Page.EvaluateExpressionAsync(
            "document.querySelector('[type=time]').value = new Date(Date.now() - 7200e3).toTimeString().slice(0, 5)"
        );
        await tab.FollowAsync("button", "Since");
        await tab.ShowsAsync(".lead", "12 failures since");
        await tab.ShowsAsync(".group", "12 open");
        await tab.ReviewAsync("fleet-failures");
        await tab.FollowAsync(".group a", "KeyError");
        await tab.ShowsAsync(".line.wrong", "CARRIERS[country]");
        await tab.ShowsAsync(".title", "12 open");
        await tab.ReviewAsync("fleet-failure");
        await tab.FollowAsync("dd a", "order/at-");
        await tab.ShowsAsync(".timeline .failed", "KeyError");
        await tab.ReviewAsync("fleet-failed-program");
    }

    private static async Task FindWaitingAsync(DashboardTab tab)
    {
        await tab.FollowAsync("dd a", "order");
        await tab.ShowsAsync(".line:has(.badge.bad)", "12 failed21");
        await tab.ReviewAsync("fleet-map");
        await tab.FollowAsync(".marks a", "6 waiting");
        await tab.ShowsAsync(".chip", "All 6");
        await tab.FollowAsync("nav a", "Programs");
        await tab.Page.SelectAsync("[name=deployment]", "order");
        await tab.ShowsAsync(".chip", "All 24");
        await tab.ShowsAsync(".lines", "await approved.wait()");
        await tab.ReviewAsync("fleet-programs");

        // The filter is set with the keyboard alone.
        await tab.Page.TypeAsync("[name=prefix]", "order/big");
        await Task.WhenAll(tab.Page.WaitForNavigationAsync(), tab.Page.Keyboard.PressAsync("Enter"));
        await tab.ShowsAsync(".chip", "All 6");

        await tab.FollowAsync("td a", "order/big-5");
        await tab.ShowsAsync(".timeline .nested.is-wait.open", "await approved.wait()");
        await tab.ShowsAsync(".timeline .nested.is-wait:not(.open)", "asyncio.sleep(0.2)");
        await tab.ShowsAsync(".nested.is-program .callee[href*='ledger%2Fbank']", "book('big-5')");
        await tab.ShowsAsync(".log[data-level=WARNING]", "must approve");
        await tab.ReviewAsync("fleet-waterfall");
        await tab.FollowAsync(".is-wait.open .bar");
        await tab.ShowsAsync(".current", "await approved.wait()");
        await tab.FollowAsync("h1 a");
        await tab.ClickAsync(".task button", "Cancel");
        await tab.ClickAsync("dialog button", "Confirm");
        await tab.ShowsAsync(".timeline .failed", "CancelledError");
    }

    /// <summary>Approves two selected orders, and then cancels all that still wait.</summary>
    private static async Task ApproveAsync(DashboardTab tab, IridiumClient shop)
    {
        await tab.FollowAsync("nav a", "Overview");
        await tab.FollowAsync(".lines a", "await approved.wait()");
        foreach (string order in (string[])["order/big-0", "order/big-1"])
        {
            await tab.Page.FocusAsync($"[value='{order}']");
            await tab.Page.Keyboard.PressAsync("Space");
        }
        await tab.ReviewAsync("fleet-selection");
        await tab.FollowAsync("#batch button", "Call");
        await tab.Page.SelectAsync("[name=function]", "approve");
        await tab.FollowAsync("button", "Preview");
        await tab.ClickAsync("button", "Try on copies");
        await tab.ShowsAsync("#result", "Succeeded: 2");
        await tab.ReviewAsync("fleet-batch");
        await tab.FollowAsync("button", "Call 2 programs");
        await tab.ShowsAsync(".chip", "Succeeded 2");
        await tab.ReviewAsync("fleet-job");
        await Fleet.UntilAsync(shop, summary => summary.Lines is [{ Count: 3 }]);
        Assert.Equal("shipped", await shop.GetProgram("order", "big-1").QueryAsync<string>("status"));

        await tab.FollowAsync("nav a", "Overview");
        await tab.FollowAsync(".chip", "Waiting");
        await tab.FollowAsync("#batch button", "Cancel");
        await tab.FollowAsync("button", "Cancel 3 programs");
        await tab.ShowsAsync(".chip", "Succeeded 3");
        await tab.FollowAsync("nav a", "Jobs");
        await tab.ShowsAsync("td", "Call approve() in programs of order");
        await tab.ReviewAsync("fleet-jobs");
    }

    private async Task<DashboardTab> SignInAsync()
    {
        IssuedToken issued = await host
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("operator", IridiumRoles.Admin);
        DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}tokens/");
        await tab.Page.TypeAsync("[name=token]", issued.Secret);
        await tab.FollowAsync("button", "Sign in");
        return tab;
    }
}
