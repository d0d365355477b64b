using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Text;
using Akka.Hosting;
using Iridium.AspNetCore.Http;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Iridium.AspNetCore.Tests;

public sealed record Reply(int Status, string Text, HttpResponseHeaders Headers, string? MediaType)
{
    public JsonElement Json => JsonElement.Parse(Text, new JsonDocumentOptions { MaxDepth = 200 });

    public string this[string property] => Json.GetProperty(property).ToString();

    /// <summary>Asserts the status, and that an error is problem details.</summary>
    public Reply Is(int status)
    {
        Assert.True(Status == status, $"Expected {status}, but got {Status}: {Text}");
        if (status >= 400)
            Assert.Equal(("application/problem+json", $"{status}"), (MediaType, this["status"]));
        return this;
    }
}

/// <summary>
/// An ASP.NET Core application on loopback, with a real node and an in-memory store. It is also a class fixture.
/// </summary>
public class TestApplication : IAsyncLifetime, ILoggerProvider
{
    public const string Cart = """"
        """A shopping cart."""
        from dataclasses import dataclass
        from decimal import Decimal
        from uuid import UUID
        import host

        @dataclass
        class Line:
            name: str
            price: Decimal

        items = {}

        def add(item: str, count: int = 1) -> int:
            """Adds an item, and returns how many of it there are."""
            items[item] = items.get(item, 0) + count
            print(f"<b>{item}</b>")
            return items[item]

        def total(lines: list[Line]) -> Decimal:
            return sum(line.price for line in lines)

        def remove(item: str):
            del items[item]

        def same(id: UUID) -> UUID:
            return id

        def echo(value=None):
            return value

        def wait(gate: str):
            return host.wait(gate)
        """";

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly ConcurrentDictionary<
        string,
        (TaskCompletionSource Entered, TaskCompletionSource<string> Opened)
    > _gates = new();

    public Action<IServiceCollection> Services { get; init; } = _ => { };

    public Action<AkkaConfigurationBuilder> Akka { get; init; } = _ => { };

    public Action<IEndpointConventionBuilder> Conventions { get; init; } = _ => { };

    public WebApplication Application { get; private set; } = null!;

    public HttpClient Http { get; } =
        new(new SocketsHttpHandler { UseProxy = false, Expect100ContinueTimeout = Patience }) { Timeout = Patience };

    public ConcurrentQueue<string> Audit { get; } = new();

    /// <summary>The entries of <see cref="Audit"/> above the debug level.</summary>
    public ConcurrentQueue<string> NotableAudit { get; } = new();

    internal IridiumClient Client => Application.Services.GetRequiredService<IridiumClient>();

    public string Api => $"{Application.Urls.Single()}/iridium";

    /// <summary>The routes that need a token.</summary>
    internal IEnumerable<ApiRoute> Routes => AllRoutes.Where(route => route.Identify is null);

    /// <summary>
    /// The routes that ASP.NET Core has mapped, so that a test covers every route that is ever added.
    /// </summary>
    internal IEnumerable<ApiRoute> AllRoutes =>
        ((IEndpointRouteBuilder)Application)
            .DataSources.SelectMany(source => source.Endpoints)
            .OfType<RouteEndpoint>()
            .Where(endpoint =>
                endpoint.RoutePattern.RawText!.StartsWith("/iridium/", StringComparison.Ordinal)
                && !endpoint.RoutePattern.RawText.Contains('*')
            )
            .Select(endpoint => endpoint.Metadata.GetRequiredMetadata<ApiRoute>());

    /// <summary>A place at which the cart's function <c>wait</c> waits until the test opens it.</summary>
    public (TaskCompletionSource Entered, TaskCompletionSource<string> Opened) Gate(string name) =>
        _gates.GetOrAdd(name, _ =>
            (
                new(TaskCreationOptions.RunContinuationsAsynchronously),
                new(TaskCreationOptions.RunContinuationsAsynchronously)
            )
        );

    public virtual async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(this);
        builder
            .Services.AddIridium(iridium => iridium.Isolation.Default = TestIsolation.Default)
            .UseInMemoryStore()
            .AddHostFunctions(host =>
                host.Add("refund", (long cents) => cents, new Palladium.HostFunctionOptions { RequiresApproval = true })
                    .Add("sign", (string text) => true, new Palladium.HostFunctionOptions { RequiresApproval = true })
                    .Add("quote", (Palladium.HostCallContext call) => call.DeferAsync<decimal>())
            )
            .AddHostFunctions(host => host.Add("wait", (string gate) =>
                {
                    Gate(gate).Entered.TrySetResult();
                    return Gate(gate).Opened.Task;
                }));
        builder.Services.AddAkka("test", akka =>
            Akka(akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithIridium())
        );
        builder.Services.AddHealthChecks().AddIridium();
        Services(builder.Services);
        Application = builder.Build();
        Conventions(Application.MapIridiumApi("/iridium"));
        Application.MapHealthChecks("/ready");
        Application.MapGet("/metrics", () => "up 1").RequireIridiumRole(IridiumRoles.Read);
        await Application.StartAsync();
        await Application.Services.GetRequiredService<IridiumCluster>().WaitUntilReadyAsync().WaitAsync(Patience);
        await Client.DeployAsync("cart", new ProgramSource(Cart, "cart.py"));
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await Application.StopAsync().WaitAsync(Patience);
        await Application.DisposeAsync();
    }

    /// <summary>Starts the application for one test.</summary>
    public async Task RunAsync(Func<TestApplication, Task> test)
    {
        await InitializeAsync();
        try
        {
            await test(this);
        }
        finally
        {
            await DisposeAsync();
        }
    }

    /// <param name="line">The method and the path below the API's prefix.</param>
    /// <param name="headers">Each as <c>Name: value</c>.</param>
    public async Task<Reply> SendAsync(string line, string? json = null, params string[] headers)
    {
        using HttpRequestMessage request = Request(line, json, headers);
        return await SendAsync(request);
    }

    public async Task<Reply> SendAsync(HttpRequestMessage request)
    {
        using HttpResponseMessage response = await Http.SendAsync(request);
        return await ReplyOf(response);
    }

    /// <summary>Sends a request to any route. A stream need not end, so its reply has no text.</summary>
    public async Task<Reply> ProbeAsync(string line, string? json = null, params string[] headers)
    {
        using HttpRequestMessage request = Request(line, json, headers);
        using HttpResponseMessage response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        string? mediaType = response.Content.Headers.ContentType?.MediaType;
        return mediaType == "text/event-stream"
            ? new Reply((int)response.StatusCode, "", response.Headers, mediaType)
            : await ReplyOf(response);
    }

    private static async Task<Reply> ReplyOf(HttpResponseMessage response)
    {
        return new Reply(
            (int)response.StatusCode,
            await response.Content.ReadAsStringAsync(),
            response.Headers,
            response.Content.Headers.ContentType?.MediaType
        );
    }

    public HttpRequestMessage Request(string line, string? json = null, params string[] headers)
    {
        var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), Api + line.Split(' ')[1]);
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        foreach (string[] header in headers.Select(header => header.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        return request;
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) =>
        new Logger(categoryName == IridiumAuthorization.AuditCategory ? Audit : null, NotableAudit);

    void IDisposable.Dispose() => GC.SuppressFinalize(this);

    private sealed class Logger(ConcurrentQueue<string>? audit, ConcurrentQueue<string> notable) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => audit is not null || logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (audit is not null && logLevel > LogLevel.Debug)
                notable.Enqueue(formatter(state, exception));
            if (audit is not null)
                audit.Enqueue(formatter(state, exception));
            else if (IsEnabled(logLevel))
                Console.Error.WriteLine($"{formatter(state, exception)} {exception}");
        }
    }
}
