using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Mcp;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Protocol;

namespace Iridium.Node.Tests.Endpoints;

/// <summary>
/// An application that mounts the API, the dashboard and MCP, in which the accounts of the default tenant and of the
/// operators are full. The routes come from the application, so that one that is added later is covered too.
/// </summary>
public sealed class AdmissionTests : IAsyncLifetime
{
    private const string Limit = nameof(IridiumApiOptions.MaxConcurrentRequestsPerTenant);

    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WebApplication _application = null!;
    private Task _occupants = null!;

    private Uri Address => new(_application.Urls.Single());

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default).UseInMemoryStore();
        builder.Services.AddAkka("test", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium()
        );
        builder.Services.Configure<IridiumApiOptions>(options => options.MaxConcurrentRequestsPerTenant = 1);
        _application = builder.Build();
        _application.MapIridiumApi();
        _application.MapIridiumDashboard("/ui", new IridiumDashboardOptions { AllowsTokenSignIn = true });
        _application.MapIridiumMcp();
        await _application.StartAsync();
        await _application
            .Services.GetRequiredService<IridiumCluster>()
            .WaitUntilReadyAsync()
            .WaitAsync(Client.Daemon.Patience);
        var access = new IridiumAccess(_application.Services);
        _occupants = Task.WhenAll(
            access.AdmitAsync(new DefaultHttpContext(), ProgramId.DefaultTenant, 1, () => _finished.Task),
            access.AdmitAsync(new DefaultHttpContext(), tenant: null, 1, () => _finished.Task)
        );
    }

    public async Task DisposeAsync()
    {
        _finished.SetResult();
        await _occupants;
        await _application.StopAsync();
        await _application.DisposeAsync();
    }

    [Fact]
    public async Task Every_route_and_page_is_admitted_before_its_body_is_read()
    {
        RouteEndpoint[] endpoints =
        [
            .. ((IEndpointRouteBuilder)_application)
                .DataSources.SelectMany(source => source.Endpoints)
                .Cast<RouteEndpoint>(),
        ];
        List<string> bypassing = [];

        foreach (RouteEndpoint endpoint in endpoints)
        {
            string pattern = endpoint.RoutePattern.RawText!;
            foreach (string method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["GET"])
            {
                string head = await AnnounceBodyAsync(method, Regex.Replace(pattern, @"\{[*\w]+\}", "nobody"));
                // A forged URL belongs to no tenant. The tests of links and webhooks try genuine ones.
                bool isForged = endpoint.Metadata.GetMetadata<AspNetCore.Http.ApiRoute>()?.Identify is not null;
                if (!Regex.IsMatch(head, isForged ? @"\AHTTP/1.1 404" : $@"(?s)\AHTTP/1.1 429.*Iridium-Limit: {Limit}"))
                    bypassing.Add($"{method} {pattern}");
            }
        }

        Assert.True(endpoints.Length > 100);
        // These two belong to no tenant. They have only the share of anonymous connections.
        Assert.Equal(["GET /ui/assets/{version}/{**file}", "POST /ui/sign-in"], bypassing);
    }

    [Theory]
    [InlineData("2025-06-18")]
    [InlineData("2026-07-28")]
    public async Task Every_method_of_MCP_is_admitted(string version)
    {
        string[] methods =
        [
            .. from type in (Type[])[typeof(RequestMethods), typeof(NotificationMethods)]
            from constant in type.GetFields(BindingFlags.Public | BindingFlags.Static)
            where constant.IsLiteral
            select $"{constant.GetRawConstantValue()}",
        ];
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = Address };
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        http.DefaultRequestHeaders.Add("MCP-Protocol-Version", version);

        Assert.Contains(RequestMethods.ToolsCall, methods);
        foreach (string method in methods)
        {
            string message = $$"""{"jsonrpc": "2.0", "id": 1, "method": "{{method}}"}""";
            HttpResponseMessage response = await http.PostAsync(
                "mcp",
                new StringContent(message, null, "application/json")
            );
            Assert.Equal((method, HttpStatusCode.TooManyRequests), (method, response.StatusCode));
            JsonElement error = JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("error");
            Assert.Equal(Limit, error.GetProperty("data").GetProperty("limit").GetString());
            Assert.Contains(Limit, error.GetProperty("message").GetString());
        }
    }

    /// <summary>
    /// Returns the head of the first response, which is 100 Continue if the server asks for the body.
    /// </summary>
    private async Task<string> AnnounceBodyAsync(string method, string path)
    {
        using var client = new TcpClient("127.0.0.1", Address.Port);
        await client
            .GetStream()
            .WriteAsync(
                Encoding.ASCII.GetBytes(
                    $"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n"
                )
            );
        using var patience = new CancellationTokenSource(Client.Daemon.Patience);
        using var reader = new StreamReader(client.GetStream());
        var head = new StringBuilder();
        while (await reader.ReadLineAsync(patience.Token) is { Length: > 0 } line)
            head.AppendLine(line);
        return head.ToString();
    }
}
