using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Mcp;
using Iridium.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.Wishes;

/// <summary>The helpdesk that a model works with. Its clock stands still at the end of the seeded week.</summary>
public sealed class Server : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentDictionary<string, string> _tenantsByHeader = new();
    private readonly ConcurrentDictionary<(string Tenant, string Name), Script> _firstDrafts = new();

    private Server(WebApplication app) => _app = app;

    public string Url => _app.Urls.Single();

    /// <summary>For the person who runs the trial, to sign in to the console.</summary>
    public string AdminToken { get; private set; } = "";

    /// <summary>For each wish, a token of its tenant with the role <c>draft</c>.</summary>
    public Dictionary<string, string> Tokens { get; } = [];

    public static async Task<Server> StartAsync(string url, IReadOnlyList<Wish> wishes)
    {
        DateTimeOffset now = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls(url);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddHelpdesk(wishes);
        builder.Services.AddIridium(options => options.Node.PublicUrl = url);
        builder.Services.AddIridiumTesting(now.AddDays(-Week.Days));
        builder.Services.AddAuthentication().AddIridiumTokens();
        var server = new Server(builder.Build());
        server.Map(wishes);
        await server._app.StartAsync();
        await server.SeedAsync(now);
        return server;
    }

    /// <summary>Asks a server for the first draft of each of a wish's deployments.</summary>
    public static async Task<Script[]> GetFirstDraftsAsync(string url, Wish wish)
    {
        using var http = new HttpClient();
        return (await http.GetFromJsonAsync<Script[]>($"{url}/wishes/{wish.Id}/drafts"))!;
    }

    public Task WaitForShutdownAsync() => _app.WaitForShutdownAsync();

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    private void Map(IReadOnlyList<Wish> wishes)
    {
        // A draft is kept before its tenant's next request can replace it, and before a person can deploy it.
        _app.Use(
            async (HttpContext context, RequestDelegate next) =>
            {
                _tenantsByHeader.TryGetValue(context.Request.Headers.Authorization.ToString(), out string? tenant);
                await KeepDraftsAsync(tenant);
                await next(context);
                await KeepDraftsAsync(tenant);
            }
        );
        _app.MapIridiumApi();
        _app.MapIridiumDashboard(options: new() { AllowsTokenSignIn = true });
        _app.MapIridiumMcp("/mcp");
        foreach (Wish wish in wishes)
        {
            _app.MapGet($"/wishes/{wish.Id}", () => wish.Prompt);
            _app.MapGet($"/wishes/{wish.Id}/drafts", async () =>
            {
                await KeepDraftsAsync(wish.Id);
                return _firstDrafts
                    .Where(one => one.Key.Tenant == wish.Id)
                    .Select(one => one.Value)
                    .OrderBy(one => one.Name);
            });
        }
    }

    private async Task SeedAsync(DateTimeOffset now)
    {
        var tokens = _app.Services.GetRequiredService<IIridiumTokens>();
        var clock = _app.Services.GetRequiredService<IridiumTestClock>();
        clock.RestTimeout = TimeSpan.FromMinutes(2);
        Dictionary<string, Desk> desks = _app.Services.GetDesks();
        foreach (Desk desk in desks.Values)
            await desk.SetUpAsync();
        await Week.PlayAsync(desks.Values, clock, now);
        AdminToken = (await tokens.CreateAsync("trial", IridiumRoles.Admin)).Secret;
        foreach (string tenant in desks.Keys)
        {
            Tokens[tenant] = (await tokens.CreateAsync("customer", IridiumRoles.Draft, tenant)).Secret;
            _tenantsByHeader[$"Bearer {Tokens[tenant]}"] = tenant;
        }
    }

    private async Task KeepDraftsAsync(string? tenant)
    {
        if (tenant is null)
            return;
        var client = (IridiumClient)_app.Services.GetDesks()[tenant].Tenant;
        await foreach (var summary in client.ListDraftsAsync(null, default))
        {
            if (await client.GetDraftHandle(summary.Name).GetAsync(default) is not { } draft)
                continue;
            string settings = JsonSerializer.Serialize(draft.Settings ?? []);
            _firstDrafts.TryAdd((tenant, summary.Name), new(summary.Name, draft.Source, settings));
        }
    }
}
