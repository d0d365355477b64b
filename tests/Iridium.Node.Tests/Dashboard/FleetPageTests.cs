using System.Net;
using Iridium.Actors;
using Iridium.Dashboard.Pages;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The pages for many programs, as the server renders them.</summary>
[Collection(nameof(DashboardHost))]
public sealed class FleetPageTests(DashboardHost host) : IAsyncLifetime
{
    private readonly HttpClient _http = new()
    {
        BaseAddress = new Uri(host.Address, "tokens/"),
        DefaultRequestHeaders = { { "Iridium-Dashboard", "1" } },
    };

    public async Task InitializeAsync()
    {
        IssuedToken issued = await host
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("operator", IridiumRoles.Admin);
        _http.DefaultRequestHeaders.Authorization = new("Bearer", issued.Secret);
    }

    public Task DisposeAsync()
    {
        _http.Dispose();
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("./")]
    [InlineData("failures")]
    [InlineData("programs")]
    [InlineData("tenant")]
    public async Task A_mistyped_tenant_is_not_shown_as_one_without_failures(string page)
    {
        HttpResponseMessage response = await _http.GetAsync($"{page}?tenant=acne");

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Contains("There is no tenant acne", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Only_an_operator_sees_the_failures_of_all_tenants()
    {
        IridiumClient other = host.Acme.ForTenant("neighbor");
        await other.DeployAsync("app", new ProgramSource("def fail(): 1 / 0", "app.py"));
        await other.GetProgram("app").SendAsync("fail", []);
        await Poll.UntilAsync(async () => await other.Failures.ListAsync() is not []);
        IssuedToken bound = await host
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("ada", IridiumRoles.Admin, "acme");

        Assert.Matches(
            "tenant=neighbor\">ZeroDivisionError at app.py:1",
            await _http.GetStringAsync("./?scope=all&since=30d")
        );
        _http.DefaultRequestHeaders.Authorization = new("Bearer", bound.Secret);
        Assert.DoesNotContain("neighbor", await _http.GetStringAsync("./?scope=all"));
    }

    [Fact]
    public async Task A_customer_reads_why_a_call_failed_and_only_an_operator_reads_the_command_that_helps()
    {
        IridiumClient client = host.Acme.ForTenant("customer");
        var limits = new TenantLimits { MaxFuelPerCall = 100_000 };
        await host.Services.GetRequiredService<IIridiumTenants>().SetLimitsAsync("customer", limits);
        await client.DeployAsync("app", new ProgramSource("def spin():\n    while True: pass", "app.py"));
        await client.GetProgram("app").SendAsync("spin", []);
        await Poll.UntilAsync(async () => await client.Failures.ListAsync() is not []);
        FailureGroup group = Assert.Single(await client.Failures.ListAsync());
        IssuedToken bound = await host
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("customer", IridiumRoles.Admin, "customer");
        using var customer = new HttpClient { BaseAddress = _http.BaseAddress };
        customer.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        customer.DefaultRequestHeaders.Authorization = new("Bearer", bound.Secret);

        foreach (string page in (string[])["failures?", $"failure?id={group.Id}&", "programs?", "program?name=app&"])
        {
            Assert.Contains("iridium tenants limits", await _http.GetStringAsync($"{page}tenant=customer"));
            string shown = await customer.GetStringAsync(page);
            Assert.Contains("it needs more than 100,000 fuel", shown);
            Assert.DoesNotContain("iridium tenants", shown);
        }
        Assert.Contains("it needs more than 100,000 steps. Make it do less.", await customer.GetStringAsync("./"));
        Assert.Contains("Make it do less.", await SpinAsync());
        await client.ExportAsync(Stream.Null, new ExportOptions { Move = true });
        Assert.Contains("is suspended. Contact support.", await SpinAsync());

        async Task<string> SpinAsync()
        {
            using var form = new FormUrlEncodedContent([]);
            using HttpResponseMessage reply = await customer.PostAsync("call?name=app&function=spin", form);
            return await reply.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public void A_wait_of_a_day_leaves_room_for_the_steps_before_it()
    {
        DateTimeOffset[] times =
        [
            .. new[] { 0, 250, 500, 86_400_000 }.Select(ms => DateTimeOffset.UnixEpoch.AddMilliseconds(ms)),
        ];

        var axis = new TimeAxis(times);

        Assert.Equal([0, 14, 29, 100], times.Select(time => Math.Round(axis.PlaceOf(time))));
        Assert.True(axis.IsShortened);
        Assert.Equal(0, new TimeAxis(times[..1]).PlaceOf(times[0]));
    }
}
