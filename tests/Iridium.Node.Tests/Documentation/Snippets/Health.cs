using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

public sealed class Health
{
    private readonly Mailer _mailer = new();

    [Fact]
    public async Task The_clock_waits_for_the_handler_of_all_tenants()
    {
        await using IridiumTestHost host = await StartAsync();
        IIridiumAdmin acme = host.Client.ForTenant("acme");
        IIridiumAdmin globex = host.Client.ForTenant("globex");
        await acme.DeployAsync("sync", new ProgramSource("def fail(): 1 / 0", "sync.py"));
        await acme.GetProgram("sync").SendAsync("fail", []);
        await host.Clock.AdvanceAsync(TimeSpan.Zero);
        Assert.Equal(["acme: sync has failed."], _mailer.Sent);

        await acme.GetProgram("sync").DismissFailuresAsync();
        await host.Clock.AdvanceAsync(TimeSpan.Zero);
        await globex.DeployAsync("big", new ProgramSource("def run(): pass", "big.py"));
        await host
            .Services.GetRequiredService<IIridiumTenants>()
            .SetLimitsAsync("globex", new() { MaxStoredBytes = 1000 });
        await host.Clock.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(["acme: sync works again.", "globex: Your storage is nearly full."], _mailer.Sent.Skip(1));
    }

    [Theory]
    [InlineData("_fail()", 2)]
    [InlineData("send(_fail, after=1); send(_leave, after=2)", 2 * 2 * 20)]
    public async Task Deployments_that_fail_on_each_other_come_to_rest(string reaction, int maxEvents)
    {
        // The end of an instance closes its timer's failure, so the next one opens the group again.
        string source = $"""
            from iridium import end, me, on, send
            def _leave(): end(me())
            def _fail(): raise ValueError()
            @on("start")
            @on("iridium.*")
            def react(event): {reaction}
            """;
        await using IridiumTestHost host = await StartAsync();
        await host.Client.DeployAsync("a", new ProgramSource(source, "a.py"));
        await host.Client.DeployAsync("b", new ProgramSource(source, "b.py"));
        await host.Client.PublishAsync(new("start"));

        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(3));

        Assert.InRange(_mailer.Sent.Count, 2, maxEvents);
    }

    private Task<IridiumTestHost> StartAsync() =>
        IridiumTestHost.StartAsync(services =>
        {
            services.AddSingleton(_mailer);
            IIridiumBuilder iridium = services.AddIridium();
            // begin-snippet: health-registration
            iridium.AddHealthEventHandler<Mailer>(
                (health, mailer, _) =>
                    health.Type switch
                    {
                        HealthEvent.Failing => mailer.SendAsync(health.Tenant, $"{health.Deployment} has failed."),
                        HealthEvent.Stalled => mailer.SendAsync(health.Tenant, $"{health.Deployment} is stuck."),
                        HealthEvent.Recovered => mailer.SendAsync(health.Tenant, $"{health.Deployment} works again."),
                        HealthEvent.NearlyFull => mailer.SendAsync(health.Tenant, "Your storage is nearly full."),
                        _ => Task.CompletedTask,
                    }
            );
            // end-snippet
        });

    public sealed class Mailer
    {
        public ConcurrentQueue<string> Sent { get; } = [];

        public Task SendAsync(string tenant, string text)
        {
            Sent.Enqueue($"{tenant}: {text}");
            return Task.CompletedTask;
        }
    }
}
