using System.Text.Json;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;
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
) : IDisposable
{
    /// <summary>Keeps the end of a server's output to explain a failure, without flooding the message.</summary>
    private const int MaxShownCharacters = 400;

    /// <summary>A shorter setting, such as <c>true</c>, is no credential, and occurs in ordinary text.</summary>
    private const int MinSecretLength = 8;

    /// <summary>How long the other requests of an expired session have to get their own rejections.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The protocol's versions, as they are tried. With null, the SDK first asks which ones the server has, and some
    /// older servers exit on that question. With any other, it accepts only that version.
    /// </summary>
    private static readonly string?[] Versions = [null, "2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"];

    private readonly Lock _lock = new();
    private Task<McpClient>? _client;
    private OrphanGuard? _guard;

    /// <summary>The end of standard error, from the latest process that has written to it.</summary>
    /// <remarks>It is read on another thread, and can arrive after the failure that it explains.</remarks>
    private volatile string _lastWords = "";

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
    /// <param name="hasExpired">Whether requests that are in flight can still learn that they have not run.</param>
    public Task CloseAsync(McpClient? broken = null, bool hasExpired = false)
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
        return hasExpired
            ? Task.Delay(Grace, stopping).ContinueWith(_ => DisposeAsync(closed), TaskScheduler.Default)
            : DisposeAsync(closed);
    }

    /// <summary>Says why a request has failed, for a model, which must not get the server's credentials.</summary>
    public string Explain(Exception failure)
    {
        Exception cause = failure is HttpRequestException { StatusCode: not null }
            ? failure
            : failure.GetBaseException();
        string text = cause is OperationCanceledException ? "it has not answered in time" : cause.Message;
        if (server.Url is null && _lastWords.Length > 0)
            text = $"{text.Split('\n')[0].Trim()}; it wrote: {_lastWords.Trim()}";
        return Excerpt.Of(Redact(text), 2 * MaxShownCharacters);
    }

    public void Dispose() => Interlocked.Exchange(ref _guard, null)?.Dispose();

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
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                options.ProtocolVersion = Versions[attempt];
                return await McpClient.CreateAsync(CreateTransport(), options, loggers, stopping).ConfigureAwait(false);
            }
            catch (Exception failure)
                when (attempt == 0 && failure is IOException or HttpRequestException or JsonException) { }
            catch (McpException mismatch) when (attempt + 1 < Versions.Length && mismatch is not McpProtocolException)
            { }
        }
    }

    private string Redact(string text) =>
        server
            .Environment.Values.Concat(server.Headers.Values.Select(value => value.Split(' ')[^1]))
            .Concat(server.Url?.Query.Split('&', '=') ?? [])
            .Where(secret => secret.Length >= MinSecretLength)
            .Aggregate(text, (shown, secret) => shown.Replace(secret, "***", StringComparison.Ordinal));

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
            // The host call's own timeout ends a request.
            var client = new HttpClient(new SessionHandler(http.Endpoint)) { Timeout = Timeout.InfiniteTimeSpan };
            return new HttpClientTransport(http, client, loggers, ownsHttpClient: true);
        }
        // The node's own environment can have the store's password and the keys of secrets.
        Dictionary<string, string?> environment = StdioClientTransportOptions.GetDefaultEnvironmentVariables();
        foreach ((string name, string value) in server.Environment)
            environment[name] = value;
        _guard ??= OrphanGuard.TryStart();
        if (_guard is { } guard)
            environment[guard.Marker] = "1";
        ILogger logger = loggers.CreateLogger(McpLog.Category);
        string words = "";
        var process = new StdioClientTransportOptions
        {
            Name = server.Name,
            Command = server.Command!,
            Arguments = [.. server.Arguments],
            WorkingDirectory = server.WorkingDirectory,
            InheritEnvironmentVariables = false,
            EnvironmentVariables = environment,
            ShutdownTimeout = TimeSpan.FromSeconds(1),
            StandardErrorLines = line =>
            {
                logger.ServerWrote(server.Name, line);
                words = string.Concat($"{words} {Redact(line)}".EnumerateRunes().TakeLast(MaxShownCharacters));
                _lastWords = words;
            },
        };
        return new StdioClientTransport(process, loggers);
    }
}
