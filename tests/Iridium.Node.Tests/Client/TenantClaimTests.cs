using System.Net;
using System.Net.Http.Json;
using System.Security.Claims;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Mcp;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Client;

/// <summary>Which tenants a user of the application's own login can access, on every surface.</summary>
public sealed class TenantClaimTests(TenantClaimTests.Application app) : IClassFixture<TenantClaimTests.Application>
{
    [Theory]
    [InlineData("/api/deployments"), InlineData("/api/cluster"), InlineData("/metrics")]
    [InlineData("/dashboard/"), InlineData("/product/"), InlineData("/mcp")]
    public async Task Roles_without_a_tenant_give_no_access_and_the_response_says_why(string path)
    {
        foreach (string claims in (string[])["iridium_role=admin", "team=support", "team=support iridium_tenant="])
        {
            (HttpStatusCode status, string text) = await app.SendAsync(path, claims);

            Assert.Equal(HttpStatusCode.Forbidden, status);
            Assert.Contains("iridium_tenant", text);
        }
        Assert.Equal(HttpStatusCode.OK, (await app.SendAsync(path, "iridium_role=admin iridium_tenant=*")).Status);
    }

    [Theory]
    [InlineData("*", true, true), InlineData("globex *", true, true), InlineData("globex acme", true, false)]
    [InlineData("globex", false, false), InlineData("a*", false, false), InlineData("globex,*", false, false)]
    public async Task Only_a_claim_that_is_exactly_a_star_opens_all_tenants(string tenants, bool acme, bool cluster)
    {
        string claims = "team=support" + string.Concat(tenants.Split(' ').Select(one => $" iridium_tenant={one}"));

        Assert.Equal(StatusOf(acme), (await app.SendAsync("/api/deployments", claims)).Status);
        Assert.Equal(StatusOf(cluster), (await app.SendAsync("/api/cluster", claims)).Status);

        static HttpStatusCode StatusOf(bool isAllowed) => isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
    }

    /// <summary>Its login takes the user's claims from a header.</summary>
    public sealed class Application : IAsyncLifetime
    {
        private WebApplication _web = null!;

        public async Task InitializeAsync()
        {
            WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.Logging.ClearProviders();
            builder.Services.AddIridium(node => node.Isolation.Default = TestIsolation.Default).UseInMemoryStore();
            builder.Services.AddAkka("test", akka => akka.ConfigureLoggers(log => log.ClearLoggers()).WithIridium());
            builder.Services.AddAuthorization(options =>
                options.AddPolicy(IridiumAuthorization.ReadPolicy, policy => policy.RequireClaim("team", "support"))
            );
            _web = builder.Build();
            _web.Use(
                (context, next) =>
                {
                    var pairs = $"{context.Request.Headers["Claims"]}".Split(' ').Select(pair => pair.Split('='));
                    context.User = new(new ClaimsIdentity(pairs.Select(pair => new Claim(pair[0], pair[1])), "header"));
                    return next(context);
                }
            );
            _web.MapIridiumApi("/api");
            _web.MapIridiumMcp("/mcp");
            _web.MapIridiumDashboard("/dashboard");
            _web.MapIridiumDashboard("/product", new IridiumDashboardOptions { ProductName = "Shop" });
            _web.MapGet("/metrics", () => "up 1").RequireIridiumRole(IridiumRoles.Read);
            await _web.StartAsync();
            await _web.Services.GetRequiredService<IridiumCluster>().WaitUntilReadyAsync().WaitAsync(Daemon.Patience);
            await _web.Services.GetRequiredService<IIridiumTenants>().SetGrantsAsync("acme", new Grants());
        }

        public async Task DisposeAsync()
        {
            await _web.StopAsync();
            await _web.DisposeAsync();
        }

        /// <summary>Sends a request for the tenant <c>acme</c>.</summary>
        public async Task<(HttpStatusCode Status, string Text)> SendAsync(string path, string claims)
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            http.BaseAddress = new Uri(_web.Urls.Single());
            http.DefaultRequestHeaders.Add("Claims", claims);
            http.DefaultRequestHeaders.Add("Iridium-Tenant", "acme");
            http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
            using HttpResponseMessage response =
                path == "/mcp"
                    ? await http.PostAsJsonAsync(
                        path,
                        new
                        {
                            jsonrpc = "2.0",
                            id = 1,
                            method = "ping",
                        }
                    )
                    : await http.GetAsync(path);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }
}
