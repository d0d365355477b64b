using Iridium.Actors;
using Iridium.Actors.Engine.Store;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The dashboard in a real browser.</summary>
[Trait("Category", "Browser")]
public sealed class DashboardBrowserTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    [Fact]
    public async Task Another_site_runs_no_filter_and_loses_the_window_that_it_has_opened()
    {
        IIridiumTenants tenants = host.Services.GetRequiredService<IIridiumTenants>();
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");
        // For a browser, localhost and 127.0.0.1 are different sites.
        await tab.Page.GoToAsync($"http://localhost:{host.Address.Port}/base/logo.svg");
        long before = (await tenants.GetAsync("acme"))!.Requests.Count;
        string link = $"{host.Address}ops/ui/programs?prefix=notes";

        await tab.Page.EvaluateFunctionAsync("link => { window.opened = open(link); }", link);
        await tab.Page.WaitForExpressionAsync("window.opened.closed", new() { PollingInterval = 50 });
        await tab.Page.BringToFrontAsync();
        await tab.Page.EvaluateFunctionAsync("link => { setTimeout(() => location.assign(link)); }", link);
        await tab.ShowsAsync("form", "another site");
        await tab.ReviewAsync("link");
        Assert.Equal(before, (await tenants.GetAsync("acme"))!.Requests.Count);

        await tab.FollowAsync("button", "Open");
        await tab.ShowsAsync("#programs", "notes/of-acme");
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task The_page_of_a_program_shows_each_change()
    {
        ProgramHandle program = host.Acme.GetProgram("notes", "followed");
        await program.CallAsync<object>("write", ["first"]);
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");
        await tab.Page.GoToAsync($"{host.Address}ops/ui/program?name=notes/followed");

        foreach (string text in (string[])["second", "third"])
        {
            await program.CallAsync<object>("write", [text]);
            await tab.ShowsAsync("[data-path=text]", text);
        }
        tab.AssertNoProblems();
    }

    [Fact]
    public async Task The_page_of_a_program_collects_a_replay_that_outlasts_its_request()
    {
        var slow = new DashboardHost { Faults = new FaultyStore() };
        var released = new TaskCompletionSource();
        await slow.InitializeAsync();
        try
        {
            await using DashboardTab tab = await DashboardTab.OpenAsync();
            // The forms for calls would wait behind the held replay, for the tenant's worker.
            await tab.Page.GoToAsync($"{slow.Address}login?role=read");
            await tab.Page.GoToAsync($"{slow.Address}ops/ui/program?name=notes/of-acme");
            ProgramHandle program = slow.Acme.GetProgram("notes", "of-acme");
            await program.CallAsync<object>("write", ["second"]);
            await tab.ShowsAsync("[data-path=text]", "second");

            slow.Faults.Before = read =>
                read.Name == nameof(HistoryReader.LoadAllAsync) ? released.Task : Task.CompletedTask;
            await program.CallAsync<object>("write", ["third"]);
            await tab.ShowsAsync("dl", "Calls3");
            await tab.ShowsAsync("[data-path=text]", "second");

            released.SetResult();
            await tab.ShowsAsync("[data-path=text]", "third");
            tab.AssertNoProblems();
        }
        finally
        {
            released.TrySetResult();
            await slow.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_user_of_one_tenant_sees_hostile_and_large_values_as_text_and_in_pages()
    {
        const string Hostile = DashboardHost.Hostile;
        ProgramHandle program = host.Acme.GetProgram("notes", Hostile);
        await program.CallAsync<object>("shout", []);
        await Assert.ThrowsAsync<UncaughtException>(() => program.CallAsync<object>("fail", [Hostile]));
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{host.Address}login?role=admin");

        await tab.Page.GoToAsync($"{host.Address}ops/ui");
        await tab.FollowAsync("[data-path=notes] a", "Activity");
        await tab.FollowAsync("#latest a", Hostile);
        await tab.ShowsAsync(".steps", "raise ValueError");
        await tab.ReviewAsync("hostile-activity");
        await tab.Page.GoToAsync($"{host.Address}ops/ui/failures");
        await tab.ShowsAsync(".error", Hostile);
        Assert.DoesNotMatch("rival|Nodes", await tab.Page.EvaluateExpressionAsync<string>("document.body.innerText"));
        await tab.ReviewAsync("hostile-failures");
        await tab.FollowAsync(".group .muted a", Hostile);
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
        await tab.ShowsAsync(".lead", "You have no automations yet");
        await tab.ReviewAsync("empty-automations");
        await tab.FollowAsync("nav a", "Activity");
        await tab.ShowsAsync(".empty", "There are no events");
        tab.AssertNoProblems();
    }
}
