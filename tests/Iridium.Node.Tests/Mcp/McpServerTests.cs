using System.Net;
using Iridium.Actors;
using Iridium.Node.Tests.Client;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Iridium.Node.Tests.Mcp;

/// <summary>The MCP server over HTTP, with the official C# client.</summary>
public sealed class McpServerTests(McpApplication app) : IClassFixture<McpApplication>
{
    [Theory, InlineData(null), InlineData("2025-06-18")]
    public async Task A_client_finds_five_tools_of_which_only_one_writes(string? version)
    {
        await using McpClient client = await ConnectAsync("/mcp", version);

        Assert.Equal("iridium", client.ServerInfo?.Name);
        IList<McpClientTool> tools = await client.ListToolsAsync();
        Assert.Equal(
            ["describe", "find_events", "get_automation", "propose", "try_draft"],
            tools.Select(tool => tool.Name).Order()
        );
        Assert.Equal("propose", Assert.Single(tools, tool => tool.ProtocolTool.Annotations?.ReadOnlyHint != true).Name);
    }

    [Fact]
    public async Task A_tool_acts_as_the_caller_and_reports_a_mistake_as_an_error()
    {
        await using McpClient author = await ConnectAsync("/mcp");
        await using McpClient reader = await ConnectAsync("/mcp", roles: IridiumRoles.Read);
        Dictionary<string, object?> arguments = new() { ["name"] = "greet", ["source"] = "def greet(): return 1" };

        CallToolResult forbidden = await reader.CallToolAsync("propose", arguments);
        CallToolResult saved = await author.CallToolAsync("propose", arguments);

        Assert.True(forbidden.IsError);
        Assert.Contains("needs the role", TextOf(forbidden));
        Assert.EndsWith("this permission.", TextOf(forbidden));
        Assert.NotEqual(true, saved.IsError);
        Assert.Contains($"{app.Address}/automations/proposal?name=greet&tenant=acme", TextOf(saved));

        static string TextOf(CallToolResult result) => Assert.IsType<TextContentBlock>(result.Content.Single()).Text;
    }

    [Fact]
    public async Task A_clients_mistakes_do_not_reach_the_log()
    {
        await using McpClient client = await ConnectAsync("/mcp");

        await Assert.ThrowsAsync<McpProtocolException>(() => client.CallToolAsync("missing").AsTask());

        Assert.Empty(app.Warnings);
    }

    [Fact]
    public async Task The_applications_own_server_stays_apart()
    {
        await using McpClient own = await ConnectAsync("/own");

        Assert.Equal("shout", Assert.Single(await own.ListToolsAsync()).Name);
    }

    [Fact]
    public async Task A_request_needs_the_role_read_in_its_tenant()
    {
        string caller = await app.CreateTokenAsync(IridiumRoles.Draft);

        Assert.Equal(HttpStatusCode.OK, await PostAsync(caller));
        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(null));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(await app.CreateTokenAsync(IridiumRoles.Call)));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(await app.CreateTokenAsync(IridiumRoles.Operate)));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(caller, tenant: "rival"));
    }

    [Fact]
    public async Task An_invalid_message_or_tenant_is_a_bad_request()
    {
        const string Initialize = """{"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": 7}""";
        string admin = await app.CreateTokenAsync(IridiumRoles.Admin, tenant: null);

        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(admin, "{"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(admin, Initialize));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(admin, tenant: "a/b"));
    }

    /// <param name="version">The protocol's version; null for the latest.</param>
    private async Task<McpClient> ConnectAsync(
        string path,
        string? version = null,
        IridiumRoles roles = IridiumRoles.Draft
    )
    {
        string token = await app.CreateTokenAsync(roles);
        var transport = new HttpClientTransportOptions
        {
            Endpoint = new Uri(app.Address + path),
            TransportMode = HttpTransportMode.StreamableHttp,
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = $"Bearer {token}" },
        };
        var options = new McpClientOptions { ProtocolVersion = version, DiscoverProbeTimeout = Daemon.Patience };
        return await McpClient.CreateAsync(new HttpClientTransport(transport), options);
    }

    private async Task<HttpStatusCode> PostAsync(
        string? token,
        string body = """{"jsonrpc": "2.0", "id": 1, "method": "tools/list"}""",
        string tenant = "acme"
    )
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        http.DefaultRequestHeaders.Add("Iridium-Tenant", tenant);
        http.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
        using var content = new StringContent(body, null, "application/json");
        return (await http.PostAsync($"{app.Address}/mcp", content)).StatusCode;
    }
}
