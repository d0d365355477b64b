using Microsoft.Extensions.Logging;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Client;

/// <summary>The connection to another MCP server, which is made again when it has ended. It is thread-safe.</summary>
/// <param name="toolsChanged">Is called when the server says that its tools have changed.</param>
/// <param name="stopping">Ends an attempt to connect.</param>
internal sealed class ServerConnection(
    McpServerDefinition server,
    ILoggerFactory loggers,
    Action toolsChanged,
    CancellationToken stopping
)
{
    private readonly Lock _lock = new();
    private Task<McpClient>? _client;

    /// <summary>How Iridium names itself, as a client and as a server.</summary>
    public static Implementation Identity =>
        new() { Name = "iridium", Version = typeof(ServerConnection).Assembly.GetName().Version!.ToString(3) };

    /// <summary>Returns the client. All callers share one attempt to connect.</summary>
    public Task<McpClient> GetAsync()
    {
        lock (_lock)
        {
            stopping.ThrowIfCancellationRequested();
            bool isUsable =
                _client is { IsCompleted: false }
                || (_client is { IsCompletedSuccessfully: true } && !_client.Result.Completion.IsCompleted);
            if (!isUsable)
                _client = ReconnectAsync(_client);
            return _client!;
        }
    }

    /// <summary>Closes a connection that no longer works, unless it has been replaced already.</summary>
    /// <param name="broken">Null for the current one.</param>
    public Task CloseAsync(McpClient? broken = null)
    {
        Task<McpClient>? closed;
        lock (_lock)
        {
            bool isCurrent = _client is { IsCompletedSuccessfully: true } && _client.Result == broken;
            if (broken is not null && !isCurrent)
                return Task.CompletedTask;
            closed = _client;
            _client = null;
        }
        return DisposeAsync(closed);
    }

    private static async Task DisposeAsync(Task<McpClient>? client)
    {
        if (client is null)
            return;
        await ((Task)client).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (client.IsCompletedSuccessfully)
            await (await client.ConfigureAwait(false))
                .DisposeAsync()
                .AsTask()
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<McpClient> ReconnectAsync(Task<McpClient>? ended)
    {
        // Starting a process must not happen under the lock.
        await DisposeAsync(ended).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var options = new McpClientOptions
        {
            ClientInfo = Identity,
            Handlers = { NotificationHandlers = [new(NotificationMethods.ToolListChangedNotification, (_, _) =>
                    {
                        toolsChanged();
                        return ValueTask.CompletedTask;
                    })] },
        };
        return await McpClient.CreateAsync(CreateTransport(), options, loggers, stopping).ConfigureAwait(false);
    }

    private IClientTransport CreateTransport()
    {
        if (server.Url is { } url)
        {
            var http = new HttpClientTransportOptions
            {
                Name = server.Name,
                Endpoint = url,
                AdditionalHeaders = server.Headers.ToDictionary(),
            };
            return new HttpClientTransport(http, loggers);
        }
        // The node's own environment can have the store's password and the keys of secrets.
        Dictionary<string, string?> environment = StdioClientTransportOptions.GetDefaultEnvironmentVariables();
        foreach ((string name, string value) in server.Environment)
            environment[name] = value;
        ILogger logger = loggers.CreateLogger(McpLog.Category);
        var process = new StdioClientTransportOptions
        {
            Name = server.Name,
            Command = server.Command!,
            Arguments = [.. server.Arguments],
            WorkingDirectory = server.WorkingDirectory,
            InheritEnvironmentVariables = false,
            EnvironmentVariables = environment,
            ShutdownTimeout = TimeSpan.FromSeconds(1),
            StandardErrorLines = line => logger.ServerWrote(server.Name, line),
        };
        return new StdioClientTransport(process, loggers);
    }
}
