using System.Text.Json;
using Iridium.Actors.HostModules;
using Iridium.Palladium;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Client;

/// <summary>The tools of one other MCP server, as the functions of notebooks. It is thread-safe.</summary>
/// <remarks>
/// Only the first listing is waited for. Afterward cells use the last list that is known, so a server that is down
/// delays only the calls of its own tools.
/// </remarks>
internal sealed class ServerTools : INotebookToolProvider, IHostedService, IDisposable
{
    /// <summary>
    /// How long after the start cells wait for the first list. A server may first have to be downloaded.
    /// </summary>
    private static readonly TimeSpan FirstListTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly McpServerDefinition _server;
    private readonly string _prefix;
    private readonly ILogger _logger;
    private readonly ServerConnection _connection;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private volatile NotebookTool[] _tools = [];
    private Task? _firstList;
    private Task _listing = Task.CompletedTask;
    private long _staleAt;

    /// <summary>The SDK numbers its own requests from one.</summary>
    private long _latestRequest = 1 << 30;

    /// <param name="prefix">Starts the name of each tool.</param>
    public ServerTools(McpServerDefinition server, string prefix, ILoggerFactory loggers)
    {
        _server = server;
        _prefix = prefix;
        _logger = loggers.CreateLogger(McpLog.Category);
        _connection = new ServerConnection(server, loggers, () => StaleAfter(TimeSpan.Zero), _stopping.Token);
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = RefreshIfStale();
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _connection
            .CloseAsync()
            .WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stopping.Dispose();

    public async ValueTask<IEnumerable<NotebookTool>> GetToolsAsync(
        NotebookContext notebook,
        CancellationToken cancellationToken
    )
    {
        if (!NamePattern.Matches(_server.Tenants, notebook.Tenant))
            return [];
        await RefreshIfStale().WaitAsync(cancellationToken).ConfigureAwait(false);
        return _tools;
    }

    /// <remarks>The SDK means to send this, but the end of its wait removes the callback before that has run.</remarks>
    private static async Task TellCancelledAsync(McpClient client, RequestId request)
    {
        using var patience = new CancellationTokenSource(ListTimeout);
        await client
            .SendNotificationAsync(
                NotificationMethods.CancelledNotification,
                new CancelledNotificationParams { RequestId = request },
                cancellationToken: patience.Token
            )
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <returns>A task that completes when the first list has been read or given up. It never fails.</returns>
    private Task RefreshIfStale()
    {
        lock (_lock)
        {
            if (_listing.IsCompleted && Environment.TickCount64 >= Volatile.Read(ref _staleAt))
                _listing = ListAsync();
            return _firstList ??= Task.WhenAny(_listing, Task.Delay(FirstListTimeout));
        }
    }

    private void StaleAfter(TimeSpan time) =>
        Volatile.Write(ref _staleAt, Environment.TickCount64 + (long)time.TotalMilliseconds);

    private async Task ListAsync()
    {
        McpClient? client = null;
        StaleAfter(MaxAge);
        try
        {
            client = await _connection.GetAsync().ConfigureAwait(false);
            using var patience = new CancellationTokenSource(ListTimeout);
            IList<McpClientTool> listed = await client
                .ListToolsAsync(cancellationToken: patience.Token)
                .AsTask()
                .WaitAsync(patience.Token)
                .ConfigureAwait(false);
            _tools = [.. listed.Select(tool => Adapt(tool.ProtocolTool))];
            foreach (
                string pattern in _server.RequireApproval.Where(one => !listed.Any(tool => Selects(one, tool.Name)))
            )
                _logger.ApprovalUnmatched(_server.Name, pattern);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            if (!_stopping.IsCancellationRequested)
                _logger.ServerUnavailable(_server.Name, failure.Message);
            StaleAfter(RetryDelay);
            // A server that does not even list its tools is started again.
            if (client is not null)
                await _connection.CloseAsync(client).ConfigureAwait(false);
        }
    }

    /// <summary>Whether a pattern names a tool as its server does, or as cells do.</summary>
    private bool Selects(string pattern, string tool)
    {
        string[] patterns = [Fold(pattern)];
        return NamePattern.Matches(patterns, Fold(tool)) || NamePattern.Matches(patterns, Fold(_prefix + tool));

        static string Fold(string name) =>
            string.Concat(name.Select(letter => char.IsLetterOrDigit(letter) || letter == '*' ? letter : '_'));
    }

    private NotebookTool Adapt(Tool tool) =>
        new(_prefix + tool.Name, (arguments, _, cancellationToken) =>
            CallAsync(tool.Name, arguments, cancellationToken)
        )
        {
            Description = tool.Description ?? "",
            ParameterSchema = tool.InputSchema,
            ResultSchema = tool.OutputSchema ?? default,
            RequiresApproval = _server.RequireApproval.Any(pattern => Selects(pattern, tool.Name)),
            IsIdempotent = tool.Annotations is { ReadOnlyHint: true } or { IdempotentHint: true },
        };

    private async Task<JsonElement> CallAsync(string tool, JsonElement arguments, CancellationToken cancellationToken)
    {
        var request = new CallToolRequestParams
        {
            Name = tool,
            Arguments = arguments.EnumerateObject().ToDictionary(argument => argument.Name, argument => argument.Value),
        };
        var id = new RequestId(Interlocked.Increment(ref _latestRequest));
        McpClient? client = null;
        try
        {
            client = await _connection.GetAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            // A write to a server that no longer reads cannot be cancelled, and must not keep the tenant's host call.
            Task<CallToolResult> call = client
                .SendRequestAsync<CallToolRequestParams, CallToolResult>(
                    RequestMethods.ToolsCall,
                    request,
                    null,
                    id,
                    cancellationToken
                )
                .AsTask();
            CallToolResult result = await call.WaitAsync(cancellationToken).ConfigureAwait(false);
            return McpResults.Unwrap(JsonSerializer.SerializeToElement(result, McpJsonUtilities.DefaultOptions));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            if (client is not null)
                _ = TellCancelledAsync(client, id);
            // The server may hang. The next listing finds that out, and starts it again.
            StaleAfter(TimeSpan.Zero);
            throw;
        }
        catch (McpProtocolException rejected) when (client is not null)
        {
            throw new HostException(rejected.Message, rejected);
        }
        catch (Exception failure) when (failure is not HostException && !cancellationToken.IsCancellationRequested)
        {
            // The next listing finds out whether the connection still works.
            StaleAfter(TimeSpan.Zero);
            string outcome = client is null ? "was not called" : "may or may not have taken effect";
            throw new HostException($"the MCP server {_server.Name} is unavailable, and {tool}() {outcome}", failure);
        }
    }
}
