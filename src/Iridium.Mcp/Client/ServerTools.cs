using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors.HostModules;
using Iridium.Palladium;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;
using static Iridium.Actors.HostModules.ToolSchema;

namespace Iridium.Mcp.Client;

/// <summary>The tools of one other MCP server, as the functions of notebooks. It is thread-safe.</summary>
/// <remarks>
/// Only the first listing is waited for. Afterward cells use the last list that is known, so a server that is down
/// delays only the calls of its own tools.
/// </remarks>
internal sealed class ServerTools : INotebookToolProvider, IToolServer, IHostedService, IDisposable
{
    /// <summary>
    /// How long after the start a cell that may need the server waits for it. It may first have to be downloaded.
    /// </summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The same for everything else, which goes on without the server's tools.</summary>
    private static readonly TimeSpan FirstListTimeout = TimeSpan.FromSeconds(7);

    /// <summary>What a tool without a schema for its result returns, so that its stub says so.</summary>
    private static readonly JsonElement Text = JsonElement.Parse("""{"type": "string"}""");

    /// <summary>Keeps a server that does not answer from blocking the cells that await its first listing.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Picks up changed tools from a server that does not announce its changes.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    /// <summary>Keeps each cell from contacting a server that is down, yet notices its recovery soon.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly McpServerDefinition _server;
    private readonly string _prefix;
    private readonly ILogger _logger;
    private readonly ServerConnection _connection;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private volatile NotebookTool[] _tools = [];
    private volatile Exception? _outage = new TimeoutException(
        "it has not answered yet; search_tools() finds its tools when it has"
    );
    private HashSet<string> _warnings = [];
    private Task? _firstList;
    private Task? _start;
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

    public void Dispose()
    {
        _connection.Dispose();
        _stopping.Dispose();
    }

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

    public string? FindOutage(string tenant) =>
        _outage is { } cause && NamePattern.Matches(_server.Tenants, tenant)
            ? $"The MCP server {_server.Name} is unavailable, and so are its tools: {_connection.Explain(cause)}"
            : null;

    public Task WaitIfNeededAsync(string tenant, IEnumerable<string> tools)
    {
        _ = RefreshIfStale();
        bool isNeeded = tools.Any(tool => Fold(tool).StartsWith(Fold(_prefix), StringComparison.Ordinal));
        return isNeeded && NamePattern.Matches(_server.Tenants, tenant) ? _start! : Task.CompletedTask;
    }

    private static string Fold(string name) =>
        string.Concat(name.Select(letter => char.IsLetterOrDigit(letter) || letter == '*' ? letter : '_'));

    /// <summary>Whether a server cannot have begun to run a request that has failed.</summary>
    private static bool WasRefused(Exception failure) =>
        failure
            is HttpRequestException { StatusCode: < HttpStatusCode.InternalServerError }
                or HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError
                        or HttpRequestError.NameResolutionError
                        or HttpRequestError.SecureConnectionError
                };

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
            _start ??= Task.WhenAny(_listing, Task.Delay(StartTimeout));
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
            OrderedDictionary<string, NotebookTool> tools = [];
            HashSet<string> warnings = [];
            HashSet<string> cursors = [""];
            for (JsonObject? page = []; page is not null; )
            {
                JsonNode? listed = await SendAsync(RequestMethods.ToolsList, page, _ => { }, patience.Token)
                    .ConfigureAwait(false);
                foreach (JsonNode? tool in listed?["tools"]?.AsArray() ?? [])
                    Add(tool, tools, warnings);
                // Some servers end with an empty cursor, or repeat their last one.
                JsonNode? cursor = listed?["nextCursor"];
                page = cursors.Add($"{cursor}") ? new() { ["cursor"] = cursor!.DeepClone() } : null;
            }
            _tools = [.. tools.Where(tool => IsOffered(tool.Key)).Select(tool => tool.Value)];
            _outage = null;
            foreach (string warning in warnings.Except(_warnings))
                _logger.ToolIsOdd(_server.Name, warning);
            _warnings = warnings;
            foreach (
                string pattern in _server.RequireApproval.Where(one => !tools.Keys.Any(tool => Selects(one, tool)))
            )
                _logger.ApprovalUnmatched(_server.Name, pattern);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            _outage = failure;
            if (!_stopping.IsCancellationRequested)
                _logger.ServerUnavailable(_server.Name, _connection.Explain(failure));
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
    }

    private bool IsOffered(string tool) =>
        _server.IncludedTools?.Any(one => Selects(one, tool)) != false
        && !_server.ExcludedTools.Any(one => Selects(one, tool));

    /// <summary>Adds a tool of a list. One that cannot be used is left out, and costs the others nothing.</summary>
    private void Add(JsonNode? listed, OrderedDictionary<string, NotebookTool> tools, HashSet<string> warnings)
    {
        string name = "without a name";
        try
        {
            JsonElement tool = ServerJson.Read(listed);
            name = Member(tool, "name").GetString() ?? throw new JsonException("Its name is null.");
            JsonElement schema = Member(tool, "inputSchema");
            if (!Of(schema).Types.Contains("object"))
                warnings.Add($"{name} has an inputSchema that is not an object's, so it may get any keywords");
            if (Of(schema).AllowedTypes is [_, ..] types && !types.Contains("object"))
                schema = default;
            var hints = new ToolSchema(Member(tool, "annotations"), default);
            var adapted = new NotebookTool(_prefix + name, (arguments, _, stop) =>
                CallAsync(name, schema, arguments, stop)
            )
            {
                Description = new ToolSchema(tool, default).Description,
                ParameterSchema = schema,
                ResultSchema = Member(tool, "outputSchema") is { ValueKind: JsonValueKind.Object } result
                    ? result
                    : Text,
                RequiresApproval = _server.RequireApproval.Any(pattern => Selects(pattern, name)),
                IsIdempotent =
                    hints["readOnlyHint"].ValueKind == JsonValueKind.True
                    || hints["idempotentHint"].ValueKind == JsonValueKind.True,
            };
            // The stubs of all tools are one text, so one that cannot be written must fail here.
            ToolStubs.Write(NamedTool.Of([adapted]));
            tools.TryAdd(name, adapted);
        }
        catch (Exception odd) when (odd is not OutOfMemoryException)
        {
            warnings.Add($"{name} is left out, because it cannot be read: {odd.Message}");
        }
    }

    /// <summary>Sends a request, and once more in a new session if its session has expired.</summary>
    /// <param name="sending">Gets the client just before an attempt leaves, and null if that has not run.</param>
    private async Task<JsonNode?> SendAsync(
        string method,
        JsonObject parameters,
        Action<McpClient?> sending,
        CancellationToken cancellationToken
    )
    {
        for (bool isRepeated = false; ; isRepeated = true)
        {
            McpClient client = await _connection.GetAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            var id = new RequestId(Interlocked.Increment(ref _latestRequest));
            var request = new JsonRpcRequest
            {
                Id = id,
                Method = method,
                Params = parameters.DeepClone(),
            };
            try
            {
                sending(client);
                // A write to a server that no longer reads cannot be cancelled, and must not keep the host call.
                Task<JsonRpcResponse> sent = client.SendRequestAsync(request, cancellationToken);
                return (await sent.WaitAsync(cancellationToken).ConfigureAwait(false)).Result;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                _ = TellCancelledAsync(client, id);
                throw;
            }
            catch (SessionExpiredException) when (!isRepeated)
            {
                sending(null);
                _ = _connection.CloseAsync(client, hasExpired: true);
            }
        }
    }

    private async Task<JsonElement> CallAsync(
        string tool,
        JsonElement schema,
        JsonElement arguments,
        CancellationToken cancellationToken
    )
    {
        var request = new JsonObject { ["name"] = tool, ["arguments"] = JsonObject.Create(arguments) };
        McpClient? used = null;
        JsonNode? result;
        try
        {
            result = await SendAsync(RequestMethods.ToolsCall, request, Sending, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The server may hang. The next listing finds that out, and starts it again.
            StaleAfter(TimeSpan.Zero);
            throw;
        }
        catch (McpProtocolException rejected) when (used is not null)
        {
            throw new HostException(rejected.Message, rejected);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // The next listing finds out whether the connection still works.
            StaleAfter(TimeSpan.Zero);
            string outcome =
                used is null || WasRefused(failure) ? "was not called" : "may or may not have taken effect";
            string cause = _connection.Explain(failure);
            throw new HostException(
                $"the MCP server {_server.Name} is unavailable, and {tool}() {outcome}: {cause}",
                failure
            );
        }
        try
        {
            return McpResults.Unwrap(ServerJson.Read(result));
        }
        catch (Exception odd) when (odd is not HostException)
        {
            throw new HostException($"{tool}() has run, but its result cannot be read: {odd.Message}", odd);
        }

        // The SDK copies arguments into headers where the schema asks for that, if it has been told of the tool.
        void Sending(McpClient? client)
        {
            if ($"{schema}".Contains("x-mcp-header", StringComparison.Ordinal))
                client?.AddKnownTools([new Tool { Name = tool, InputSchema = schema }]);
            used = client;
        }
    }
}
