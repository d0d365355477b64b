using System.Collections.Concurrent;
using Iridium.Actors.Store;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>A node whose scripts note what their handlers get.</summary>
public abstract class EventTest : IAsyncLifetime
{
    private protected static readonly string Never = TestStore.Time(seconds: 100_000_000_000);

    private protected const string Prelude = """
        import asyncio
        from host import note, relay, tell, wait
        from iridium import Event, call, end, info, instance, me, on, publish, send, until

        """;

    private protected const string Sync = """
        @on("sync", per="subject", serial=True)
        async def sync(event):
            note(f"begin {event.data}")
            if event.data == "bad":
                raise ValueError("no")
            if event.data == "slow":
                await until(lambda: is_open)
            note(f"end {event.data}")

        is_open = False

        @on("open", per="subject")
        def open_up(event):
            global is_open
            is_open = True
            note("open")
        """;

    private protected TestStore Database { get; } = new();
    private protected ConcurrentQueue<string> Notes { get; } = [];
    private protected TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private protected TestNode Host { get; private set; } = null!;

    private protected sealed record Priced(decimal UnitPrice, DateTimeOffset Due);

    private protected IridiumClient Client => Host.Client;

    public Task InitializeAsync() => StartNodeAsync(faults: null);

    public async Task DisposeAsync()
    {
        Released.TrySetResult();
        await Host.DisposeAsync();
        Database.Dispose();
    }

    private protected async Task StartNodeAsync(FaultyStore? faults, TimeProvider? time = null) =>
        Host = await StartAsync(
            Database.Location,
            configure: options => options.Node.PublicUrl = "https://example.com",
            build: iridium =>
            {
                faults?.Install(iridium, Database.Location);
                if (time is not null)
                    iridium.Services.AddSingleton(time);
                iridium
                    .AddEvent<Priced>("priced")
                    .AddHostFunctions(host =>
                        host.Add("note", (string text) => Notes.Enqueue(text))
                            .Add("relay", (string type) => PublishAsync(type))
                            .Add("tell", async (string name) =>
                                $"{await Client.GetProgram("app", "b").SendAsync(name, [])}"
                            )
                            .Add("wait", () => Released.Task)
                    );
            }
        );

    private protected async Task<FaultyStore> RestartWithFaultsAsync()
    {
        var faults = new FaultyStore();
        await Host.DisposeAsync();
        await StartNodeAsync(faults);
        return faults;
    }

    private protected async Task<FakeTimeProvider> RestartWithClockAsync()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await Host.DisposeAsync();
        await StartNodeAsync(faults: null, time);
        return time;
    }

    /// <summary>Waits until an event is held, and then lets only a wake-up deliver it.</summary>
    private protected async Task PauseForGoodAsync(string reason)
    {
        await ReasonAsync(reason);
        await Until(() => Database.Execute($"UPDATE iridium_inbox SET due_at = {Never} WHERE attempts > 0") > 0);
    }

    private protected long Alive() => Database.Scalar("SELECT COUNT(*) FROM iridium_program WHERE ended_at IS NULL");

    private protected Task<ProgramHandle> DeployAsync(
        string name,
        string source,
        string tenant = ProgramId.DefaultTenant
    ) => Host.DeployAsync(name, Prelude + source, tenant);

    private protected Task PublishAsync(string type, object? data = null, string? subject = null) =>
        Client.PublishAsync(new IridiumEvent(type, data) { Subject = subject });

    private protected Task ReasonAsync(string part) =>
        Until(async () =>
            await Client.ListEventsAsync(new() { Waiting = true }).AnyAsync(waiting => waiting.Reason!.Contains(part))
        );

    private protected Task RunsAsync(RunStatus status, int count) =>
        Until(async () => await Client.ListRunsAsync(new() { Status = status }).CountAsync() == count);

    /// <summary>Expects the next notes, and forgets them.</summary>
    private protected async Task NotesAsync(params string[] expected)
    {
        await Until(() => Notes.Count >= expected.Length).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Equal(expected, Notes);
        Notes.Clear();
    }
}
