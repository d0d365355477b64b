using System.Collections.Concurrent;
using System.Security.Claims;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>
/// An application behind a path base, with Blazor's services and endpoints and a login of its own. It mounts the
/// dashboard five times: under its login, read-only, with Iridium's tokens, with few pages, and as a part of a product.
/// It is a fixture.
/// </summary>
public sealed class DashboardHost : IAsyncLifetime
{
    /// <summary>
    /// Breaks out of text, attributes and the editor, and runs a script if it is ever taken for markup.
    /// </summary>
    public const string Hostile = """'"></textarea></title><img src=x onerror=window.hacked=1 class=hostile>""";

    private const string Notes = $$""""
        """{{Hostile}} """
        text = None
        many = list(range(100_000))
        keyed = {}

        def write(value: str):
            """{{Hostile}} """
            global text
            text = keyed[value] = value
            print(value)
            return value

        def fail(value: str):
            raise ValueError(value)

        def shout():
            print("\n".join(f"line {number}" for number in range(100_000)))
        """";

    private WebApplication _application = null!;

    public sealed record Customer(string Name);

    public sealed record TicketCreated(Customer Customer, int Priority);

    public Uri Address { get; private set; } = null!;

    public IEndpointRouteBuilder Endpoints => _application;

    public IServiceProvider Services => _application.Services;

    /// <summary>
    /// The dashboard's routes that ASP.NET Core has mapped under a prefix, so that a test covers every route that is
    /// ever added.
    /// </summary>
    public IEnumerable<(HttpMethod Method, string Path)> RoutesUnder(string prefix) =>
        from endpoint in ((IEndpointRouteBuilder)_application)
            .DataSources.SelectMany(source => source.Endpoints)
            .OfType<RouteEndpoint>()
        where endpoint.RoutePattern.RawText!.StartsWith($"/{prefix}", StringComparison.Ordinal)
        select (
            new HttpMethod(endpoint.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods.Single()),
            endpoint.RoutePattern.RawText![1..]
        );

    public IIridiumTenants Tenants => Services.GetRequiredService<IIridiumTenants>();

    internal IridiumClient Acme => Services.GetRequiredService<IridiumClient>().ForTenant("acme");

    /// <summary>The connection to the store, for a test that starts its own host to hold transactions.</summary>
    internal FaultyStore? Faults { get; init; }

    /// <summary>Registers the application's events and host functions.</summary>
    internal Action<IIridiumBuilder> AddProduct { get; init; } = AddHelpdesk;

    /// <summary>The entries of the audit log.</summary>
    internal ConcurrentQueue<string> Audit { get; } = [];

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.Logging.AddProvider(new AuditSink(Audit)).AddFilter<AuditSink>(AuditLog.Category, LogLevel.Information);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        IIridiumBuilder iridium = builder
            .Services.AddIridium(options =>
            {
                options.Vm.Output.Rate = options.Vm.Output.Burst = int.MaxValue;
                options.Isolation.Default = TestIsolation.Default;
                options.Secrets.Keys = Convert.ToBase64String(new byte[32]);
                options.Modules.Http.AllowedHosts = "api.example.com hooks.slack.com";
            })
            .UseInMemoryStore();
        AddProduct(iridium);
        Faults?.Install(iridium, ":memory:");
        builder.Services.AddAkka("host", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithIridium()
        );
        builder.Services.AddAuthorization().AddAuthentication("Cookies").AddCookie().AddIridiumTokens();
        builder.Services.AddRazorComponents().AddInteractiveServerComponents();
        _application = builder.Build();
        _application.UsePathBase("/base").UseRouting().UseAuthentication().UseAuthorization().UseAntiforgery();
        _application
            .MapRazorComponents<Microsoft.AspNetCore.Components.Web.HeadOutlet>()
            .AddInteractiveServerRenderMode();
        _application.MapGet("/login", (string role, string tenant = "acme") =>
            Results.SignIn(
                new ClaimsPrincipal(
                    new ClaimsIdentity(
                        [
                            new(ClaimTypes.Name, "ada"),
                            .. role.Split(',').Select(one => new Claim(IridiumAuthorization.RoleClaim, one)),
                            new(IridiumAuthorization.TenantClaim, tenant),
                        ],
                        "Cookies"
                    )
                )
            )
        );
        _application.MapIridiumDashboard("/ops/ui").RequireAuthorization();
        _application
            .MapIridiumDashboard("/view", new IridiumDashboardOptions { IsReadOnly = true })
            .RequireAuthorization();
        _application.MapIridiumDashboard("/tokens", new IridiumDashboardOptions { AllowsTokenSignIn = true });
        const DashboardPages Few = DashboardPages.Failures | DashboardPages.Programs;
        _application.MapIridiumDashboard("/few", new IridiumDashboardOptions { Pages = Few }).RequireAuthorization();
        _application.MapIridiumApi("/api").RequireAuthorization();
        MapProduct();
        await _application.StartAsync();
        Address = new Uri($"{_application.Urls.Single()}/base/");

        foreach (IridiumClient client in new[] { Acme, Acme.ForTenant("rival") })
        {
            await client.DeployAsync("notes", new ProgramSource(Notes, "notes.py"));
            await client
                .GetProgram("notes", $"of-{client.Tenant}")
                .CallAsync<string>("write", [$"secret of {client.Tenant}"]);
        }
    }

    public async Task DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }

    private static void AddHelpdesk(IIridiumBuilder iridium) =>
        iridium
            .AddEvent<TicketCreated>("ticket.created")
            .AddEvent<Dictionary<string, int>>("ticket.updated")
            .AddHostFunctions(host =>
                host.Add(
                    "publish",
                    (string text) => text.Length,
                    new Palladium.HostFunctionOptions { RequiresApproval = true }
                )
            );

    /// <summary>The color is too light for text, so the dashboard has to darken it.</summary>
    private void MapProduct()
    {
        var options = new IridiumDashboardOptions
        {
            FrameOrigins = [IridiumDashboardOptions.OwnOrigin, "https://app.example.com"],
            ProductName = "Acme rules",
            Logo = new Uri("/base/logo.svg", UriKind.Relative),
            AccentColor = "#2fd6a0",
        };
        _application.MapIridiumDashboard("/product", options).RequireAuthorization();
        const string Logo = """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle cx="1" cy="1" r="1" fill="#2fd6a0"/></svg>
            """;
        _application.MapGet("/logo.svg", () => Results.Content(Logo, "image/svg+xml"));
        _application.MapGet("/portal", () =>
            Results.Content("""<iframe src="product/"></iframe><iframe src="ops/ui/"></iframe>""", "text/html")
        );
    }

    private sealed class AuditSink(ConcurrentQueue<string> entries) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) =>
            categoryName == AuditLog.Category ? this : NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => entries.Enqueue(formatter(state, exception));

        public void Dispose() { }
    }
}

[CollectionDefinition(nameof(DashboardHost))]
public sealed class DashboardCollection : ICollectionFixture<DashboardHost>;
