using System.Diagnostics;

namespace Iridium.Node.Tests.Client;

/// <summary>A class fixture that runs commands for a new tenant, on a daemon that such classes share.</summary>
public sealed class DaemonTenant : IAsyncLifetime
{
    private static readonly Lazy<Task<Daemon>> SharedDaemon = new(() => Task.Run(StartDaemonAsync));

    private static int _lastNumber;

    /// <summary>It is never started. It has this tenant's files and environment.</summary>
    private readonly Daemon _client = new();

    public string Name { get; } = $"test-{Interlocked.Increment(ref _lastNumber)}";

    internal TemporaryFolder Folder => _client.Folder;

    public async Task InitializeAsync()
    {
        _client.Variables["IRIDIUM_SERVER"] = (await SharedDaemon.Value).Address;
        _client.Variables["IRIDIUM_TENANT"] = Name;
    }

    public Task DisposeAsync() => _client.DisposeAsync();

    public Task<Outcome> RunAsync(params string[] words) => _client.RunAsync(words);

    /// <inheritdoc cref="Daemon.Start"/>
    public Process Start(string[] words) => _client.Start(words);

    private static async Task<Daemon> StartDaemonAsync()
    {
        var daemon = new Daemon();
        // xUnit 2 has no fixture for a whole assembly.
        AppDomain.CurrentDomain.ProcessExit += (_, _) => daemon.DisposeAsync();
        await daemon.InitializeAsync();
        return daemon;
    }
}
