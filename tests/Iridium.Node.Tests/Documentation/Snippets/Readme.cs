using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The story of the README, with the script and the host module of the template.</summary>
[Trait("Category", "Core")]
public sealed class Readme
{
    [Fact]
    public async Task An_event_reaches_a_customers_script_and_a_new_version_keeps_its_state()
    {
        string script = File.ReadAllText(Path.Combine(Page.Root, "src/Iridium.Templates/App/Scripts/rules.py"));
        var sender = new FakeSender();
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            services.AddSingleton<IMessageSender>(sender);
            // begin-snippet: readme-register
            services
                .AddIridium()
                .UseSqlite("iridium.db")
                .AddEvent<OrderPlaced>("order.placed")
                .AddHostModule<Buyers>("buyers");
            // end-snippet
        });
        IIridiumClient iridium = host.Client;

        // begin-snippet: readme-publish
        IIridiumClient acme = iridium.ForTenant("acme");
        await acme.DeployAsync("rules", new ProgramSource(script, "rules.py"));
        await acme.PublishAsync(new IridiumEvent("order.placed", new OrderPlaced("tea")) { Subject = "ada" });
        // end-snippet
        await host.Clock.AdvanceAsync(TimeSpan.Zero);
        await acme.DeployAsync("rules", new ProgramSource(script.Replace("Thank you", "Thanks"), "rules.py"));
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        await acme.PublishAsync(new IridiumEvent("order.placed", new OrderPlaced("mug")) { Subject = "ada" });
        await host.Clock.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(
            ["Thank you for order number 1.", "How do you like your tea?", "Thanks for order number 2."],
            sender.Sent
        );
    }

    private sealed class FakeSender : IMessageSender
    {
        public ConcurrentQueue<string> Sent { get; } = new();

        public Task SendAsync(string buyer, string text, string idempotencyKey)
        {
            Sent.Enqueue(text);
            return Task.CompletedTask;
        }
    }
}
