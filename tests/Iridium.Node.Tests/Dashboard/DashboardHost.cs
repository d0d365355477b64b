using System.Security.Claims;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>
/// An application behind a path base, with Blazor's services and endpoints and a login of its own. It mounts the
/// dashboard three times: under its login, read-only, and with Iridium's tokens. It is a fixture.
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

    public Uri Address { get; private set; } = null!;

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

    public IIridiumClient Acme => Services.GetRequiredService<IIridiumClient>().ForTenant("acme");

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddIridium(options =>
            {
                options.Vm.Output.Rate = options.Vm.Output.Burst = int.MaxValue;
                options.Isolation.Default = TestIsolation.Default;
            })
            .UseInMemoryStore()
            .AddHostFunctions(host =>
                host.Add(
                    "publish",
                    (string text) => text.Length,
                    new Palladium.HostFunctionOptions { RequiresApproval = true }
                )
            );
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
        _application.MapGet("/login", (string role) =>
            Results.SignIn(
                new ClaimsPrincipal(
                    new ClaimsIdentity(
                        [
                            new(ClaimTypes.Name, "ada"),
                            new(IridiumAuthorization.RoleClaim, role),
                            new(IridiumAuthorization.TenantClaim, "acme"),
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
        await _application.StartAsync();
        Address = new Uri($"{_application.Urls.Single()}/base/");

        foreach (IIridiumClient client in new[] { Acme, Acme.ForTenant("rival") })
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
}

[CollectionDefinition(nameof(DashboardHost))]
public sealed class DashboardCollection : ICollectionFixture<DashboardHost>;
