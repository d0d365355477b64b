using System.Collections.Concurrent;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>A tenant whose scripts note what their handlers get.</summary>
/// <remarks>
/// It is on the shared node. A test that needs <see cref="Host"/> or <see cref="Database"/> begins with
/// <see cref="StartNodeAsync"/> or <see cref="RestartWithClockAsync"/>, and then uses that node's default tenant.
/// </remarks>
public abstract class EventTest : IAsyncLifetime
{
    private protected static readonly string Never = TestStore.Time(seconds: 100_000_000_000);

    private protected const string Serial = ", per='subject', serial=True";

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

    private TestTenant? _tenant;
    private TestNode? _node;
    private TestStore? _store;

    private protected ConcurrentQueue<string> Notes { get; } = [];
    private protected TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private protected TestNode Host => _node ?? throw NoOwnNode();
    private protected TestStore Database => _store ?? throw NoOwnNode();

    private protected TestTenant Tenant =>
        _node is null ? _tenant! : throw new InvalidOperationException("The test has left the shared node.");

    private protected sealed record Priced(decimal UnitPrice, DateTimeOffset Due);

    private protected IridiumClient Client => _node?.Client ?? Tenant.Client;

    public virtual async Task InitializeAsync() => _tenant = await TestTenant.CreateAsync(AddFunctions);

    public async Task DisposeAsync()
    {
        Released.TrySetResult();
        if (_tenant is not null)
            await _tenant.DisposeAsync();
        await StopNodeAsync();
        _store?.Dispose();
    }

    private protected static string HandlerOf(string name, string form) =>
        $"@on('go'{form})\ndef {name}(event): note(f'{name} {{event.data}}')\n";

    /// <summary>Starts a node of the test's own, after it has stopped any earlier one.</summary>
    private protected async Task StartNodeAsync(FaultyStore? faults = null, TimeProvider? time = null)
    {
        await StopNodeAsync();
        _store ??= new TestStore();
        _node = await StartAsync(
            Database.Location,
            configure: options => options.Node.PublicUrl = "https://example.com",
            build: iridium =>
            {
                faults?.Install(iridium, Database.Location);
                if (time is not null)
                    iridium.Services.AddSingleton(time);
                iridium.AddEvent<Priced>("priced").AddHostFunctions(AddFunctions);
            }
        );
    }

    private protected async Task<FaultyStore> RestartWithFaultsAsync()
    {
        var faults = new FaultyStore();
        await StartNodeAsync(faults);
        return faults;
    }

    private protected async Task<FakeTimeProvider> RestartWithClockAsync()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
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

    private protected long Runs(string status) =>
        Database.Count($"iridium_run WHERE status = '{status}' AND handler IS NOT NULL");

    private protected Task<ProgramHandle> DeployAsync(string name, string source) =>
        _node?.DeployAsync(name, Prelude + source) ?? Tenant.DeployAsync(name, Prelude + source);

    private protected Task<ProgramHandle> DeployAsync(string name, string source, string tenant) =>
        Host.DeployAsync(name, Prelude + source, tenant);

    /// <summary>Deploys <c>app</c> without a plan.</summary>
    private protected Task ForceAsync(string source) =>
        Client.DeployAsync("app", new(Prelude + source, "app.py"), new DeployOptions { SkipPlan = true });

    private protected Task PublishAsync(string type, object? data = null, string? subject = null) =>
        Client.PublishAsync(new IridiumEvent(type, data) { Subject = subject });

    /// <summary>Lists the log without the health events, which the node's sweep can add at any time.</summary>
    private protected IAsyncEnumerable<LoggedEvent> ListPublishedAsync() =>
        Client.ListEventsAsync().Where(one => !EventNames.HealthTypes.Contains(one.Type));

    /// <summary>Announces a failure now, so that the node's sweep cannot add that event between two reads.</summary>
    /// <remarks>It also routes the event, which cannot be pruned before that.</remarks>
    private protected Task AnnounceFailureAsync() =>
        Until(async () =>
        {
            await Host.Services.Session.Store!.Sweeper.SweepAsync(Host.Services.Clock.Now);
            return await Client.ListEventsAsync(new() { Type = HealthEvent.Failing }).AnyAsync()
                && Database.Count("iridium_fanout") == 0;
        });

    private protected Task ReasonAsync(string part) =>
        Until(async () =>
            await Client.ListEventsAsync(new() { Waiting = true }).AnyAsync(waiting => waiting.Reason!.Contains(part))
        );

    private protected Task RunsAsync(RunStatus status, int count) =>
        Until(async () => await Client.ListRunsAsync(new() { Status = status }).CountAsync() == count);

    /// <summary>Redelivers the events of the failed runs of <c>app</c>.</summary>
    private protected Task StartAnewAsync() =>
        Client
            .GetDeploymentHandle("app")
            .StartRedeliveryAsync(new() { Since = DateTimeOffset.UnixEpoch, Again = true });

    /// <summary>Expects the next notes, and forgets them.</summary>
    private protected async Task NotesAsync(params string[] expected)
    {
        await Until(() => Notes.Count >= expected.Length).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Equal(expected, Notes);
        Notes.Clear();
    }

    private static InvalidOperationException NoOwnNode() => new($"Begin the test with {nameof(StartNodeAsync)}.");

    private ValueTask StopNodeAsync() => _node?.DisposeAsync() ?? ValueTask.CompletedTask;

    private void AddFunctions(HostFunctions host) =>
        host.Add("note", (string text) => Notes.Enqueue(text))
            .Add("relay", (string type) => PublishAsync(type))
            .Add("tell", async (string name) => $"{await Client.GetProgram("app", "b").SendAsync(name, [])}")
            .Add("limited", () => { }, new HostFunctionOptions { RateLimit = "api" })
            .Add("approved", () => { }, new HostFunctionOptions { RequiresApproval = true })
            .Add("wait", () => Released.Task);
}
