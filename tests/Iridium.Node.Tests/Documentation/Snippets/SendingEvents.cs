using Iridium.Actors;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The examples of docs/embed/sending-events-to-a-url.md.</summary>
public sealed class SendingEvents
{
    [Fact]
    public async Task A_new_automation_alone_gets_the_bookings_that_exist_at_each_enabling_unless_its_tenant_is_full()
    {
        var all = new Bookings();
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            IIridiumBuilder iridium = services.AddSingleton(all).AddIridium();
            // begin-snippet: url-recipe
            iridium.AddUrlRecipe(version: 1, "booking.created", "booking.cancelled");
            services.Configure<IridiumOptions>(options => options.Modules.Http.AllowedHosts = "*");
            // end-snippet
            // begin-snippet: url-catch-up
            iridium.AddHealthEventHandler<IServiceProvider>(
                async (health, scope, cancellation) =>
                {
                    if (health.Type != HealthEvent.Enabled)
                        return;
                    IIridiumClient tenant = scope.GetRequiredService<IIridiumClient>().ForTenant(health.Tenant);
                    Bookings bookings = scope.GetRequiredService<Bookings>();
                    try
                    {
                        foreach (Booking booking in bookings.Upcoming(health.Tenant))
                        {
                            var known = new IridiumEvent("booking.created", booking)
                            {
                                Id = $"{health.Id}/{booking.Id}", // The same if this handler is called again.
                                Subject = booking.Id,
                                Deployment = health.Deployment,
                            };
                            await tenant.PublishAsync(known, cancellation);
                        }
                    }
                    catch (QuotaExceededException full) when (full.RetryAfter is null)
                    {
                        // The tenant is full. Throwing would hold up this deployment's later health events.
                        bookings.CatchUpLater(health.Tenant, health.Deployment);
                    }
                }
            );
            // end-snippet
        });
        IIridiumAdmin acme = host.Client.ForTenant("acme");
        await host.Clock.AdvanceAsync(TimeSpan.Zero);

        foreach (string name in (string[])["first", "second"])
        {
            const string Source = "from iridium import on\n@on('booking.created')\ndef note(event): pass";
            await acme.DeployAsync(name, new ProgramSource(Source, $"{name}.py"));
            await host.Clock.AdvanceAsync(TimeSpan.Zero);
        }

        await SwitchAsync();

        Assert.Equal(
            ["first", "second", "first"],
            await acme.ListRunsAsync().Select(run => run.Deployment).ToArrayAsync()
        );
        Assert.Equal("Send events to a URL", Assert.Single(await acme.ListRecipesAsync()).Title);
        await host
            .Services.GetRequiredService<IIridiumTenants>()
            .SetLimitsAsync("acme", new TenantLimits { MaxStoredBytes = 1 });
        await SwitchAsync();
        Assert.Equal(["acme first"], all.Postponed);

        async Task SwitchAsync()
        {
            await acme.GetDeploymentHandle("first").SetStateAsync(DeploymentState.Disabled);
            await acme.GetDeploymentHandle("first").SetStateAsync(DeploymentState.Active);
            await host.Clock.AdvanceAsync(TimeSpan.Zero);
        }
    }

    private sealed record Booking(string Id);

    private sealed class Bookings
    {
        private readonly Dictionary<string, Booking[]> _all = new() { ["acme"] = [new("booking-7")] };

        public Booking[] Upcoming(string tenant) => _all[tenant];

        public List<string> Postponed { get; } = [];

        public void CatchUpLater(string tenant, string? deployment) => Postponed.Add($"{tenant} {deployment}");
    }
}
