using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The story of the README, with the script and the host module of the template.</summary>
[Trait("Category", "Core")]
public sealed class Readme
{
    private static string Script =>
        File.ReadAllText(Path.Combine(Page.Root, "src/Iridium.Templates/App/Scripts/rules.py"));

    /// <summary>A test host could supply a registration that the README has left out.</summary>
    [Fact]
    public async Task The_registrations_are_all_that_an_ordinary_host_needs()
    {
        using var folder = new TemporaryFolder();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        Register(builder.Services);
        builder.Services.Configure<IridiumOptions>(options =>
        {
            options.Store.Location = folder.File(options.Store.Location);
            options.Isolation.Default = TestIsolation.Default;
        });
        var sender = new FakeSender();
        builder.Services.AddSingleton<IMessageSender>(sender);
        using IHost host = builder.Build();
        await host.StartAsync();

        await PublishAsync(host.Services.GetRequiredService<IIridiumClient>(), Script);

        Assert.Equal("Thank you for order number 1.", await sender.First.Task.WaitAsync(TimeSpan.FromMinutes(1)));
        await host.StopAsync();
    }

    [Fact]
    public async Task An_event_reaches_a_customers_script_and_a_new_version_keeps_its_state()
    {
        var sender = new FakeSender();
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            Register(services);
            services.AddSingleton<IMessageSender>(sender);
        });

        IIridiumClient acme = await PublishAsync(host.Client, Script);
        await host.Clock.AdvanceAsync(TimeSpan.Zero);
        await acme.DeployAsync("rules", new ProgramSource(Script.Replace("Thank you", "Thanks"), "rules.py"));
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        await acme.PublishAsync(new IridiumEvent("order.placed", new OrderPlaced("mug")) { Subject = "ada" });
        await host.Clock.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(
            ["Thank you for order number 1.", "How do you like your tea?", "Thanks for order number 2."],
            sender.Sent
        );
    }

    private static void Register(IServiceCollection services)
    {
        // begin-snippet: readme-register
        services.AddSingleton<IMessageSender, LogMessageSender>(); // Your own service, which Buyers uses.
        services
            .AddIridium()
            .UseSqlite("iridium.db")
            .AddEvent<OrderPlaced>("order.placed") // Your own record OrderPlaced(string Item).
            .AddHostModule<Buyers>("buyers");
        // end-snippet
    }

    private static async Task<IIridiumClient> PublishAsync(IIridiumClient iridium, string script)
    {
        // begin-snippet: readme-publish
        IIridiumClient acme = iridium.ForTenant("acme");
        await acme.DeployAsync("rules", new ProgramSource(script, "rules.py"));
        await acme.PublishAsync(new IridiumEvent("order.placed", new OrderPlaced("tea")) { Subject = "ada" });
        // end-snippet
        return acme;
    }

    private sealed class FakeSender : IMessageSender
    {
        public TaskCompletionSource<string> First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<string> Sent { get; } = new();

        public Task SendAsync(string buyer, string text, string idempotencyKey)
        {
            Sent.Enqueue(text);
            First.TrySetResult(text);
            return Task.CompletedTask;
        }
    }
}
