using Iridium.Actors;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The examples of docs/embed/sending-events-to-a-url.md.</summary>
public sealed class SendingEvents
{
    [Fact]
    public async Task A_new_automation_alone_gets_the_bookings_that_exist()
    {
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            IIridiumBuilder iridium = services.AddSingleton<Bookings>().AddIridium();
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
                    foreach (Booking booking in scope.GetRequiredService<Bookings>().Upcoming(health.Tenant))
                    {
                        // The handler can be called again, so the id is the same each time.
                        var known = new IridiumEvent("booking.created", booking)
                        {
                            Id = $"{health.Id}/{booking.Id}",
                            Subject = booking.Id,
                            Deployment = health.Deployment,
                        };
                        await tenant.PublishAsync(known, cancellation);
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

        Assert.Equal(["second", "first"], await acme.ListRunsAsync().Select(run => run.Deployment).ToArrayAsync());
        Assert.Equal("Send events to a URL", Assert.Single(await acme.ListRecipesAsync()).Title);
    }

    private sealed record Booking(string Id);

    private sealed class Bookings
    {
        private readonly Dictionary<string, Booking[]> _all = new() { ["acme"] = [new("booking-7")] };

        public Booking[] Upcoming(string tenant) => _all[tenant];
    }
}
