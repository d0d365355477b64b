using System.Collections.Concurrent;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Hooks;

/// <summary>A booking application with its own node, whose asks have time enough on a busy machine.</summary>
public abstract class HookTest : IAsyncLifetime
{
    private protected const string Hook = "booking.check";

    private protected const string Prelude = """
        import asyncio, time
        from host import Refusal, is_member, notify, wait
        from iridium import hook, on, publish, setting

        """;

    private protected const string Notice = """
        HOURS: int = setting(2, "Hours of notice")
        @hook("booking.check")
        def check(request):
            if request.hours_ahead < HOURS:
                return Refusal(reason=f"Book {HOURS} hours ahead.")
        """;

    private protected static readonly TimeSpan Ample = TimeSpan.FromSeconds(30);

    private protected TestStore Database { get; } = new();

    private protected FaultyStore Faults { get; } = new();

    private protected FakeTimeProvider Clock { get; } = new(DateTimeOffset.UtcNow);

    private protected ConcurrentQueue<string> Calls { get; } = [];

    private protected ConcurrentDictionary<string, bool> Members { get; } = new() { ["ada"] = true };

    private protected TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private protected TestNode Host { get; private set; } = null!;

    private protected IridiumClient Client => Host.Client.ForTenant("studio");

    private protected sealed record Booking(string Customer, int HoursAhead);

    private protected sealed record Refusal(string Reason, int Code = 7);

    public async Task InitializeAsync() => Host = await StartNodeAsync(Faults);

    public async Task DisposeAsync()
    {
        Released.TrySetResult();
        Faults.Before = FaultyStore.Pass;
        await Host.DisposeAsync();
        Database.Dispose();
    }

    private protected static string Rule(string body) => $"@hook('booking.check')\ndef check(request):\n    {body}";

    private protected static ProgramSource SourceOf(string script) => new(Prelude + script, "rule.py");

    private protected async Task RestartAsync()
    {
        await Host.DisposeAsync();
        Host = await StartNodeAsync(Faults);
    }

    private protected Task<Deployment> DeployAsync(string script, string name = "rule") =>
        Client.DeployAsync(name, SourceOf(script));

    private protected Task<HookResult<Refusal>> AskAsync(
        int hours = 1,
        string customer = "ada",
        TimeSpan? timeout = null
    ) => Client.AskAsync<Refusal>(Hook, new Booking(customer, hours), subject: customer, timeout);

    /// <summary>Returns the runs, the latest first, once the log has some number of them.</summary>
    private protected async Task<RunDescription[]> RunsAsync(int count)
    {
        RunDescription[] runs = [];
        await Until(async () =>
        {
            await Host.Services.Asks.FlushAsync();
            return (runs = await Client.ListRunsAsync().ToArrayAsync()).Length >= count;
        });
        return runs;
    }

    private protected async Task<LoggedEvent[]> EventsAsync(string? type = "hook.booking.check")
    {
        await Host.Services.Asks.FlushAsync();
        return await Client
            .ListEventsAsync(new EventQuery { Type = type })
            .Where(one => one.Type != HealthEvent.Enabled)
            .ToArrayAsync();
    }

    private Task<TestNode> StartNodeAsync(FaultyStore faults) =>
        StartAsync(Database.Location, time: Clock, build: iridium =>
        {
            faults.Install(iridium, Database.Location);
            var reads = new HostFunctionOptions { IsReadOnly = true };
            iridium
                .AddHook<Booking, Refusal>(Hook, new HookOptions { Timeout = Ample })
                .AddHook<Booking, Refusal>("sign.in", new HookOptions { Timeout = Ample, LogsData = false })
                .AddHook<Booking, Refusal>("quiet", new HookOptions { LogsWithoutFunction = false })
                .AddHostFunctions(host =>
                    host.Add("is_member", IsMember, reads)
                        .Add("wait", Wait, reads)
                        .Add("notify", (string text) => Calls.Enqueue($"notify {text}"))
                );
        });

    private bool IsMember(string customer)
    {
        Calls.Enqueue($"is_member {customer}");
        return Members.GetValueOrDefault(customer);
    }

    private Task Wait()
    {
        Calls.Enqueue("wait");
        return Released.Task;
    }
}
