using System.Collections.Concurrent;
using Iridium.Actors.Engine.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Diagnostics;

public sealed class AuditLogTests : IAsyncLifetime, ILogger
{
    private readonly ConcurrentQueue<string> _entries = [];
    private TestNode _node = null!;

    public async Task InitializeAsync() =>
        _node = await TestNode.StartAsync(":memory:", build: iridium =>
            iridium.Services.AddSingleton(new AuditLog(this, new FakeTimeProvider()))
        );

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task A_change_whose_outcome_is_unknown_is_listed_each_time_and_a_failed_one_once()
    {
        AuditLog audit = _node.Client.Context.Audit;

        foreach (int _ in Enumerable.Range(0, 3))
        {
            await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                audit.RecordAsync("acme", "deploy", Task.FromException(new StoreUnavailableException("down")))
            );
            await Assert.ThrowsAsync<ArgumentException>(() =>
                audit.RecordAsync("acme", "deploy", Task.FromException(new ArgumentException("invalid")))
            );
        }

        Assert.Equal(3, Count("deploy: outcome unknown after StoreUnavailableException"));
        Assert.Equal(1, Count("deploy: failed with ArgumentException"));
    }

    [Fact]
    public async Task A_change_without_effect_says_so_and_its_repetitions_are_only_counted()
    {
        await _node.DeployAsync("app", "def ping(): pass");

        foreach (int _ in Enumerable.Range(0, 3))
        {
            await _node.Client.Secrets.DeleteAsync("missing");
            await _node.Client.Context.Webhooks.DeleteAsync("default", "missing", default);
            await _node.Client.StartDeleteDeploymentAsync("missing");
            await _node.Client.DiscardEventsAsync(new EventQuery { Id = "missing" });
            await _node.Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);
        }

        Assert.Equal(4, Count(" missing"));
        Assert.Equal(5, Count(": nothing has changed"));
    }

    [Fact]
    public async Task The_end_of_a_prompt_is_no_change()
    {
        InteractiveSession session = await _node.Client.OpenSessionAsync();

        await session.DisposeAsync();
        await (await _node.SpawnAsync("input()")).TerminateAsync();

        Assert.Equal(1, Count(": terminate "));
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => _entries.Enqueue(formatter(state, exception));

    private int Count(string text) => _entries.Count(entry => entry.Contains(text));
}
