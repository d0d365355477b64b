using System.Net;
using System.Net.Http.Json;
using Iridium.Actors;
using Iridium.Testing;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Billing.Tests;

// begin-snippet: billing-factory
/// <summary>The real application, with an in-memory store and a clock that tests advance.</summary>
public sealed class BillingApplication : WebApplicationFactory<Program>
{
    public IridiumTestClock Clock => Services.GetRequiredService<IridiumTestClock>();

    protected override void ConfigureWebHost(IWebHostBuilder builder) =>
        builder.ConfigureServices(services => services.AddIridiumTesting());
}

// end-snippet

public sealed class BillingTests(BillingApplication application) : IClassFixture<BillingApplication>
{
    // begin-snippet: billing-test
    [Fact]
    public async Task A_renewal_charges_the_price_that_the_merchant_deployed_meanwhile()
    {
        using HttpClient merchant = await SignUpAsync("acme");
        (await merchant.PostAsync("/subscriptions/ada?plan=basic", null)).EnsureSuccessStatusCode();
        string source = (await File.ReadAllTextAsync("Scripts/subscription.py")).Replace("\"9.00\"", "\"12.00\"");
        (await merchant.PutAsJsonAsync("/iridium/deployments/subscription", new { source })).EnsureSuccessStatusCode();

        await application.Clock.AdvanceAsync(TimeSpan.FromDays(60));

        Charge[]? charges = await merchant.GetFromJsonAsync<Charge[]>("/charges");
        Assert.Equal([9m, 12m, 12m], charges!.Select(charge => charge.Amount).Order());
    }

    // end-snippet

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_merchant_reaches_only_its_own_tenant()
    {
        using HttpClient first = await SignUpAsync("first"),
            second = await SignUpAsync("second");
        (await first.PostAsync("/subscriptions/ada?plan=pro", null)).EnsureSuccessStatusCode();

        Assert.Contains("subscription/ada", await first.GetStringAsync("/dashboard/programs"));
        Assert.Empty((await second.GetFromJsonAsync<Charge[]>("/charges"))!);
        Assert.Equal(HttpStatusCode.Forbidden, (await second.GetAsync("/dashboard/programs?tenant=first")).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await second.PostAsync("/merchants/third", null)).StatusCode);
        Assert.Equal(
            HttpStatusCode.UnprocessableEntity,
            (await second.PostAsync("/subscriptions/ada?plan=gold", null)).StatusCode
        );
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_call_that_takes_too_long_is_reported_as_accepted()
    {
        using HttpClient merchant = await SignUpAsync("slow");
        const string source = "import asyncio\nasync def subscribe(name): await asyncio.Event().wait()";
        (await merchant.PutAsJsonAsync("/iridium/deployments/subscription", new { source })).EnsureSuccessStatusCode();

        HttpResponseMessage reply = await merchant.PostAsync("/subscriptions/ada?plan=basic", null);

        Assert.Equal(HttpStatusCode.Accepted, reply.StatusCode);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_merchant_whose_script_loops_is_not_given_an_operators_command()
    {
        using HttpClient merchant = await SignUpAsync("looping");
        const string source = "def subscribe(name):\n    while True: pass";
        (await merchant.PutAsJsonAsync("/iridium/deployments/subscription", new { source })).EnsureSuccessStatusCode();

        HttpResponseMessage reply = await merchant.PostAsync("/subscriptions/ada?plan=basic", null);

        Assert.Contains("The script exceeded its limit: Fuel.", await reply.Content.ReadAsStringAsync());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_portal_embeds_the_dashboard_under_the_name_of_the_product()
    {
        using HttpClient merchant = await SignUpAsync("portal");

        HttpResponseMessage console = await merchant.GetAsync("/console/deployments");

        Assert.Contains("""<iframe src="/console/" """, await merchant.GetStringAsync("/"));
        Assert.EndsWith("frame-ancestors 'self'", console.Headers.GetValues("Content-Security-Policy").Single());
        Assert.Matches("(?s)Billing rules</title>.*subscription", await console.Content.ReadAsStringAsync());
    }

    private async Task<HttpClient> SignUpAsync(string name)
    {
        IssuedToken admin = await application
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync("test", IridiumRoles.Admin);
        HttpClient client = application.CreateClient();
        client.DefaultRequestHeaders.Authorization = new("Bearer", admin.Secret);
        HttpResponseMessage signedUp = (await client.PostAsync($"/merchants/{name}", null)).EnsureSuccessStatusCode();
        client.DefaultRequestHeaders.Authorization = new("Bearer", await signedUp.Content.ReadAsStringAsync());
        return client;
    }
}
