using Iridium.Actors;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Billing.Tests;

public sealed class SubscriptionTests
{
    // begin-snippet: billing-year
    [Fact]
    public async Task A_year_has_thirteen_charges()
    {
        var ledger = new Ledger();
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
            services.AddSingleton(ledger).AddIridium().AddHostModule<Payments>("payments")
        );
        string source = await File.ReadAllTextAsync("Scripts/subscription.py");
        await host.Client.DeployAsync("subscription", new ProgramSource(source, "subscription.py"));
        await host.Client.GetProxy<ISubscription>("subscription", "ada").SubscribeAsync("basic");

        await host.Clock.AdvanceAsync(TimeSpan.FromDays(365));

        Assert.Equal(13, ledger.ChargesOf("default").Count);
    }

    // end-snippet
}
