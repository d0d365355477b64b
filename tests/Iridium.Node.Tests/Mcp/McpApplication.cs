using System.Collections.Concurrent;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Mcp;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Server;

namespace Iridium.Node.Tests.Mcp;

public sealed record Ticket(string Customer, string Title);

public sealed record Refusal(string Reason);

public sealed class Tickets
{
    public void AddComment(string ticket, string text) { }
}

/// <summary>An application with Iridium's MCP server, and with an MCP server of its own. It is a fixture.</summary>
public sealed class McpApplication : IAsyncLifetime, ILoggerProvider, ILogger
{
    private WebApplication _application = null!;

    /// <summary>What the SDK has logged as a warning or worse.</summary>
    public ConcurrentQueue<string> Warnings { get; } = [];

    public string Address => _application.Urls.Single();

    public IServiceProvider Services => _application.Services;

    public async Task<string> CreateTokenAsync(IridiumRoles roles, string? tenant = "acme") =>
        (await _application.Services.GetRequiredService<IIridiumTokens>().CreateAsync("test", roles, tenant)).Secret;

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

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder
            .Logging.AddProvider(this)
            .AddFilter<McpApplication>(null, LogLevel.None)
            .AddFilter<McpApplication>("ModelContextProtocol", LogLevel.Warning);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddIridium(options =>
            {
                options.Isolation.Default = TestIsolation.Default;
                options.Secrets.Keys = Convert.ToBase64String(new byte[32]);
                options.Modules.Http.AllowedHosts = "api.example.com";
            })
            .UseInMemoryStore()
            .AddEvent<Ticket>("ticket.created")
            .AddEvent<Ticket>("ticket.answered")
            .AddHook<Ticket, Refusal>("ticket.check")
            .AddHostModule<Tickets>("tickets");
        builder.Services.AddAuthentication().AddIridiumTokens();
        builder.Services.AddAkka("test", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium()
        );
        builder
            .Services.AddMcpServer()
            .WithHttpTransport()
            .WithTools([McpServerTool.Create((string text) => text.ToUpperInvariant(), new() { Name = "shout" })]);
        _application = builder.Build();
        _application.MapIridiumApi();
        _application.MapIridiumDashboard("/automations");
        _application.MapIridiumMcp();
        _application.MapMcp("/own");
        await _application.StartAsync();
        await CreateTokenAsync(IridiumRoles.Admin, tenant: null);
    }

    public async Task DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }
}
