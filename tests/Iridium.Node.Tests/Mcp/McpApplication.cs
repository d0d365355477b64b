using System.Collections.Concurrent;
using System.Text.Json;
using System.Threading.Channels;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Mcp;
using Iridium.Palladium;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Node.Tests.Mcp;

/// <summary>
/// An application with Iridium's MCP server, and with an MCP server of its own. Its notebooks have the tool
/// <c>refund</c>, which needs an approval. It is a fixture.
/// </summary>
public sealed class McpApplication : IAsyncLifetime, INotebookToolProvider, ILoggerProvider, ILogger
{
    private const string Cart = """"
        import host
        from dataclasses import dataclass
        @dataclass
        class Price:
            cents: int
        @dataclass
        class Line:
            item: str
            price: Price
        lines = []
        def add(line: Line) -> list[Line]:
            """Adds a line."""
            lines.append(line)
            return lines
        def find(key: str): return key
        def fail(): raise ValueError("no such item")
        def pay(cents: int) -> int: return host.pay(cents)
        """";

    private readonly TemporaryFolder _folder = new();
    private WebApplication _application = null!;

    /// <summary>The orders that have been refunded.</summary>
    public ConcurrentQueue<string> Refunds { get; } = [];

    /// <summary>The calls of the tool <c>hold</c>. Each waits until a test completes it, or it is cancelled.</summary>
    public Channel<TaskCompletionSource> Held { get; } = Channel.CreateUnbounded<TaskCompletionSource>();

    /// <summary>What the SDK has logged as a warning or worse.</summary>
    public ConcurrentQueue<string> Warnings { get; } = [];

    public IServiceProvider Services => _application.Services;

    internal IridiumClient Acme => _application.Services.GetRequiredService<IridiumClient>().ForTenant("acme");

    public string Address => _application.Urls.Single();

    public async Task InitializeAsync()
    {
        await StartAsync();
        await CreateTokenAsync(IridiumRoles.Admin, tenant: null);
        await Acme.DeployAsync("cart", new ProgramSource(Cart, "cart.py"));
        await Acme.DeployAsync("vault", new ProgramSource("def open(): return 'secret'", "vault.py"));
    }

    public async Task DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }

    public async Task RestartAsync()
    {
        await StopAsync();
        await StartAsync();
    }

    public async Task<string> CreateTokenAsync(IridiumRoles roles, string? tenant = "acme") =>
        (await _application.Services.GetRequiredService<IIridiumTokens>().CreateAsync("test", roles, tenant)).Secret;

    /// <param name="answer">The user's answer to an elicitation; null for a client that has none.</param>
    /// <param name="version">The protocol's version; null for the latest.</param>
    public Task<McpClient> ConnectAsync(
        string token,
        Func<ElicitRequestParams, string>? answer = null,
        string? version = null,
        string path = "/mcp"
    )
    {
        var transport = new HttpClientTransportOptions
        {
            Endpoint = new Uri(Address + path),
            TransportMode = HttpTransportMode.StreamableHttp,
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = $"Bearer {token}" },
        };
        return McpClient.CreateAsync(new HttpClientTransport(transport), McpClients.Options(answer, version));
    }

    ValueTask<IEnumerable<NotebookTool>> INotebookToolProvider.GetToolsAsync(
        NotebookContext notebook,
        CancellationToken cancellationToken
    ) =>
        new([
            new NotebookTool("refund", RefundAsync) { RequiresApproval = true, Description = "Refunds an order." },
            new NotebookTool("hold", HoldAsync),
        ]);

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose() { }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Warnings.Enqueue(formatter(state, exception));

    private async Task<JsonElement> HoldAsync(JsonElement arguments, HostCallContext call, CancellationToken stop)
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration cancellation = stop.Register(() => held.TrySetCanceled(stop));
        Held.Writer.TryWrite(held);
        await held.Task;
        return default;
    }

    private Task<JsonElement> RefundAsync(JsonElement arguments, HostCallContext call, CancellationToken stop)
    {
        Refunds.Enqueue($"{arguments.GetProperty("order")}");
        return Task.FromResult(JsonSerializer.SerializeToElement("refunded"));
    }

    private async Task StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder
            .Logging.AddProvider(this)
            .AddFilter<McpApplication>(null, LogLevel.None)
            .AddFilter<McpApplication>("ModelContextProtocol", LogLevel.Warning);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default)
            .UseSqlite(Path.Combine(_folder.Path, "programs.db"))
            .AddHostFunctions(host =>
                host.Add("pay", (long cents) => cents, new HostFunctionOptions { RequiresApproval = true })
            );
        builder.Services.AddSingleton<INotebookToolProvider>(this).AddAuthentication().AddIridiumTokens();
        builder.Services.AddAkka("test", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium()
        );
        builder
            .Services.AddMcpServer()
            .WithHttpTransport()
            .WithTools([McpServerTool.Create((string text) => text.ToUpperInvariant(), new() { Name = "shout" })]);
        _application = builder.Build();
        _application.MapIridiumMcp(options: new IridiumMcpOptions { Deployments = ["car*"] });
        _application.MapMcp("/own");
        await _application.StartAsync();
    }

    private async Task StopAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }
}

internal static class McpClients
{
    public static McpClientOptions Options(Func<ElicitRequestParams, string>? answer = null, string? version = null)
    {
        var options = new McpClientOptions { ProtocolVersion = version, DiscoverProbeTimeout = Client.Daemon.Patience };
        if (answer is not null)
            options.Handlers.ElicitationHandler = (request, _) => new(new ElicitResult { Action = answer(request!) });
        return options;
    }

    public static CallToolRequestParams Request(string tool, object arguments) =>
        new()
        {
            Name = tool,
            Arguments = JsonSerializer.SerializeToElement(arguments).Deserialize<Dictionary<string, JsonElement>>(),
        };

    public static Task<CallToolResult> CallAsync(this McpClient client, string tool, object arguments) =>
        client.CallToolAsync(Request(tool, arguments)).AsTask().WaitAsync(Client.Daemon.Patience);

    public static async Task<string> RunAsync(this McpClient client, string code, string? notebook = null) =>
        (await client.CallAsync("python", new { code, notebook })).Text();

    public static string Text(this CallToolResult result) =>
        Assert.IsType<TextContentBlock>(Assert.Single(result.Content)).Text;
}
