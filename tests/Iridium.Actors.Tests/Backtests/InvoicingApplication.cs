using System.Collections.Concurrent;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Backtests;

/// <summary>An application with a virtual clock, whose host functions note their calls.</summary>
internal sealed class InvoicingApplication : IAsyncDisposable
{
    public const string Name = "rules";

    private const string Prelude = """
        import asyncio, random, time
        from books import charge, is_paid, mail, refund, void
        from iridium import call, end, http, instance, me, on, publish, send, until
        DAY = 86400

        """;

    private IridiumTestHost _host = null!;
    private int _receipts;

    private enum Terms
    {
        Net30,
    }

    private sealed record Order(string Email, decimal Amount, DateOnly Due, Terms Terms, List<Order> Parts);

    public IridiumClient Client => _host.Services.GetRequiredService<IridiumClient>();

    public IServiceProvider Services => _host.Services;

    public DeploymentHandle Rules => Client.GetDeploymentHandle(Name);

    /// <summary>The calls that have changed something, as a timeline shows them.</summary>
    public ConcurrentQueue<(DateTimeOffset At, string Text)> Effects { get; } = [];

    public ConcurrentQueue<string> Reads { get; } = [];

    public bool IsDown { get; set; }

    public Func<string, bool> IsPaid { get; set; } = _ => false;

    public static async Task<InvoicingApplication> StartAsync()
    {
        var application = new InvoicingApplication();
        application._host = await IridiumTestHost.StartAsync(services =>
            services
                .AddIridium(options => options.Modules.Kv = true)
                .AddEvent<Order>("ordered")
                .AddHostFunctions(application.AddFunctions)
        );
        return application;
    }

    public static ProgramSource Source(string script) => new(Prelude + script, "rules.py");

    public Task<Deployment> DeployAsync(string script, DeployOptions? options = null) =>
        Client.DeployAsync(Name, Source(script), options);

    public Task<DeploymentPlan> PlanAsync(string script) => Rules.PlanAsync(Source(script));

    public async Task<Backtest> BacktestAsync(string script) => (await PlanAsync(script)).Backtest!;

    /// <summary>Publishes an event, lets its handlers run, and returns its id.</summary>
    public async Task<string> PublishAsync(string type, string? subject, int amount = 50)
    {
        EventReceipt receipt = await Client.PublishAsync(new IridiumEvent(type, new { amount }) { Subject = subject });
        await AdvanceAsync(TimeSpan.FromSeconds(1));
        return receipt.Id;
    }

    public Task AdvanceAsync(TimeSpan time) => _host.Clock.AdvanceAsync(time);

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    private void AddFunctions(HostFunctions host) =>
        host.Add("books.mail", (string to, string text = "hello") => Note($"books.mail('{to}', '{text}')"))
            .Add("books.charge", (string invoice) =>
            {
                Note($"books.charge('{invoice}')");
                return Interlocked.Increment(ref _receipts);
            })
            .Add("books.refund", () => true, new HostFunctionOptions { RequiresApproval = true })
            .Add("books.void", async (string invoice) =>
            {
                Note($"books.void('{invoice}')");
                await Client.PublishAsync(new IridiumEvent("voided", new { amount = 0 }) { Subject = invoice });
            })
            .Add(
                "books.is_paid",
                (string invoice) =>
                {
                    Reads.Enqueue(invoice);
                    return IsPaid(invoice);
                },
                new HostFunctionOptions { IsReadOnly = true }
            );

    private void Note(string text)
    {
        if (IsDown)
            throw new IOException("The server is down.");
        Effects.Enqueue((_host.Clock.UtcNow, text));
    }
}
