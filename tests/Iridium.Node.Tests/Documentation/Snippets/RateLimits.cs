using System.Net;
using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The snippets of rate-limits.md, and a test that runs them.</summary>
public sealed class RateLimits
{
    [Fact]
    public async Task Twenty_contacts_take_a_tenant_three_seconds()
    {
        const string Source = """
            import crm
            done = 0
            def sync(count):
                global done
                for n in range(count):
                    crm.update(f"contact-{n}")
                    done += 1
            """;
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            services.AddSingleton(_ => new HttpClient(new Accepting()) { BaseAddress = new Uri("https://crm.test") });
            // begin-snippet: rate-limits-declare
            services
                .AddIridium()
                .AddHostModule<Crm>("crm", _ => new HostFunctionOptions { RateLimit = "crm" })
                .AddRateLimit(
                    "crm",
                    new()
                    {
                        PerSecond = 50,
                        Concurrency = 10,
                        PerTenant = new() { PerSecond = 5 },
                    }
                );
            // end-snippet
        });
        await host.Client.DeployAsync("contacts", new ProgramSource(Source, "contacts.py"));
        IProgramAdmin contacts = host.Client.GetProgram("contacts");

        // begin-snippet: rate-limits-test
        CallId sync = await contacts.SendAsync("sync", [20]);
        await host.Clock.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.False(await host.Client.IsCompletedAsync(sync));

        await host.Clock.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.True(await host.Client.IsCompletedAsync(sync));
        // end-snippet
        Assert.Equal(20, await contacts.QueryAsync<int>("done"));
    }

    // begin-snippet: rate-limits-pause
    public sealed class Crm(HttpClient http)
    {
        public async Task UpdateAsync(string contact, HostCallContext call)
        {
            using HttpResponseMessage response = await http.PostAsync("/updates", new StringContent(contact));
            if (response.StatusCode == HttpStatusCode.TooManyRequests)
                await call.PauseRateLimitAsync(response.Headers.RetryAfter?.Delta ?? TimeSpan.FromSeconds(10));
            response.EnsureSuccessStatusCode();
        }
    }

    // end-snippet

    private sealed class Accepting : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        ) => Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
    }
}
