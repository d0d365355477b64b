using System.IO.Pipelines;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Mcp;
using Iridium.Node.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Iridium.Node.Tests.Mcp;

/// <summary>A user who presses Stop, and a connection that is lost.</summary>
public sealed class McpCancellationTests(McpApplication app) : IClassFixture<McpApplication>
{
    private const string Held = "kept = 41\nhold()\nkept = 99";

    [Theory, InlineData(Held), InlineData("kept = 41\nrefund(order='stopped')")]
    public async Task A_notification_on_a_stream_cancels_a_cell_that_runs_or_asks_the_user(string code)
    {
        Pipe requests = new(),
            replies = new();
        using var stopping = new CancellationTokenSource();
        Task server = app.Services.RunIridiumMcpAsync(
            requests.Reader.AsStream(),
            replies.Writer.AsStream(),
            new IridiumCaller("ada", IridiumRoles.Admin, "acme", []),
            cancellationToken: stopping.Token
        );
        McpClientOptions options = McpClients.Options(version: "2025-11-25");
        options.Handlers.ElicitationHandler = async (_, dismissed) =>
        {
            app.Held.Writer.TryWrite(new TaskCompletionSource());
            await Task.Delay(Timeout.Infinite, dismissed);
            return new ElicitResult();
        };
        var streams = new StreamClientTransport(requests.Writer.AsStream(), replies.Reader.AsStream());
        await using McpClient client = await McpClient.CreateAsync(streams, options);
        var id = new RequestId("cell");
        Task call = client
            .SendRequestAsync<CallToolRequestParams, CallToolResult>(
                RequestMethods.ToolsCall,
                McpClients.Request("python", new { code }),
                requestId: id
            )
            .AsTask();
        await NextHeldAsync();

        await client.SendNotificationAsync(
            NotificationMethods.CancelledNotification,
            new CancelledNotificationParams { RequestId = id }
        );

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        // A cell that is queued before the cancellation has taken effect would be told about the approval.
        using var patience = new CancellationTokenSource(Daemon.Patience);
        while (await app.Acme.PendingCalls.ListAsync().AnyAsync(patience.Token))
            await Task.Yield();
        Assert.Equal("42", await client.RunAsync("kept + 1"));
        await stopping.CancelAsync();
        await server.WaitAsync(Daemon.Patience);
    }

    [Fact]
    public async Task The_end_of_the_input_cancels_no_reply()
    {
        using var requests = new MemoryStream(
            """
            {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "c", "version": "1"}}}
            {"jsonrpc": "2.0", "method": "notifications/initialized"}
            {"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": "python", "arguments": {"code": "6 * 7"}}}
            """u8.ToArray()
        );
        using var replies = new MemoryStream();
        var caller = new IridiumCaller("piped", IridiumRoles.Admin, "acme", []);

        await app.Services.RunIridiumMcpAsync(requests, replies, caller).WaitAsync(Daemon.Patience);

        Assert.Contains("\"text\":\"42\"", Encoding.UTF8.GetString(replies.ToArray()));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_end_of_the_input_leaves_an_approval_pending_and_stops_the_server(bool awaitsQuestion)
    {
        Pipe requests = new(),
            replies = new();
        var caller = new IridiumCaller("ada", IridiumRoles.Admin, awaitsQuestion ? "asked" : "unasked", []);
        Task server = app.Services.RunIridiumMcpAsync(requests.Reader.AsStream(), replies.Writer.AsStream(), caller);
        using var lines = new StreamReader(replies.Reader.AsStream());
        await SendAsync(
            """{"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-06-18", "capabilities": {"elicitation": {}}, "clientInfo": {"name": "c", "version": "1"}}}"""
        );
        await lines.ReadLineAsync().WaitAsync(Daemon.Patience);
        await SendAsync(
            """{"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": "python", "arguments": {"code": "refund(order='left')"}}}"""
        );
        if (awaitsQuestion)
            Assert.Contains("elicitation/create", await lines.ReadLineAsync().WaitAsync(Daemon.Patience));

        await requests.Writer.CompleteAsync();

        await server.WaitAsync(Daemon.Patience);
        Assert.Contains("approv", await lines.ReadToEndAsync());
        Assert.Equal(1, await app.Acme.ForTenant(caller.Tenant).PendingCalls.ListAsync().CountAsync());

        async Task SendAsync(string line) => await requests.Writer.WriteAsync(Encoding.UTF8.GetBytes($"{line}\n"));
    }

    [Fact]
    public async Task Over_http_a_notification_cancels_only_the_cell_of_its_own_session()
    {
        string token = await app.CreateTokenAsync(IridiumRoles.Call);
        using HttpClient ada = await InitializeAsync(token),
            other = await InitializeAsync(token);
        Task<string> stopped = RunAsync(ada, 1, Held, "first");
        TaskCompletionSource tool = await NextHeldAsync();
        Task<string> continued = RunAsync(other, 1, $"{Held}\nkept", "second");
        TaskCompletionSource otherTool = await NextHeldAsync();

        await CancelAsync(ada, 1);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => tool.Task.WaitAsync(Daemon.Patience));
        Assert.Contains("CancelledError", await stopped);
        otherTool.SetResult();
        Assert.Contains("\"99\"", await continued);
        Assert.Contains("\"42\"", await RunAsync(ada, 2, "kept + 1", "first"));
    }

    [Fact]
    public async Task Over_http_a_lost_connection_cancels_nothing()
    {
        using HttpClient client = await InitializeAsync(await app.CreateTokenAsync(IridiumRoles.Call));
        Task<string> lost = RunAsync(client, 1, Held);
        TaskCompletionSource tool = await NextHeldAsync();

        client.CancelPendingRequests();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => lost);
        await RunAsync(client, 2, "1", "elsewhere");
        tool.SetResult();

        Assert.Contains("\"100\"", await RunAsync(client, 3, "kept + 1"));
    }

    [Fact]
    public async Task In_the_latest_protocol_a_client_cancels_by_closing_the_response()
    {
        await using McpClient client = await app.ConnectAsync(await app.CreateTokenAsync(IridiumRoles.Call));
        using var stop = new CancellationTokenSource();
        Task call = client.CallToolAsync(McpClients.Request("python", new { code = Held }), stop.Token).AsTask();
        await NextHeldAsync();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal("42", await client.RunAsync("kept + 1"));
    }

    [Fact]
    public async Task Another_server_is_told_when_a_call_of_its_tool_is_cancelled()
    {
        var received = Channel.CreateUnbounded<JsonElement>();
        await using WebApplication other = await StartSlowServerAsync(received.Writer);
        IServiceCollection services = new ServiceCollection().AddLogging();
        services.AddIridium().AddMcpServers(new McpServerDefinition("slow") { Url = new Uri(other.Urls.Single()) });
        await using ServiceProvider provider = services.BuildServiceProvider();
        var tools = provider.GetRequiredService<INotebookToolProvider>();
        NotebookTool tool = (
            await tools.GetToolsAsync(new() { Tenant = "default", Notebook = "n" }, CancellationToken.None)
        ).Single();
        using var stop = new CancellationTokenSource();
        Task call = tool.Handler(JsonElement.Parse("{}"), default!, stop.Token);
        JsonElement request = await NextAsync();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        JsonElement cancelled = (await NextAsync()).GetProperty("params");
        Assert.Equal($"{request.GetProperty("id")}", $"{cancelled.GetProperty("requestId")}");
        await ((IHostedService)tools).StopAsync(CancellationToken.None);

        Task<JsonElement> NextAsync() => received.Reader.ReadAsync().AsTask().WaitAsync(Daemon.Patience);
    }

    /// <summary>Starts a server of an older protocol. It reports calls and cancellations, and answers none.</summary>
    private static async Task<WebApplication> StartSlowServerAsync(ChannelWriter<JsonElement> received)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        WebApplication server = builder.Build();
        server.MapPost("/", async ([FromBody] JsonElement message, CancellationToken aborted) =>
        {
            string method = $"{message.GetProperty("method")}";
            if (method is RequestMethods.ToolsCall or NotificationMethods.CancelledNotification)
                received.TryWrite(message);
            if (method == RequestMethods.ToolsCall)
                await Task.Delay(Timeout.Infinite, aborted);
            string outcome = method switch
            {
                RequestMethods.Initialize => """
                    "result": {"protocolVersion": "2025-06-18", "capabilities": {},
                    "serverInfo": {"name": "s", "version": "1"}}
                    """,
                RequestMethods.ToolsList => """
                    "result": {"tools": [{"name": "slow", "inputSchema": {"type": "object"}}]}
                    """,
                _ => """ "error": {"code": -32601, "message": "unknown"}""",
            };
            return message.TryGetProperty("id", out JsonElement id)
                ? Results.Text($$"""{"jsonrpc": "2.0", "id": {{id.GetRawText()}}, {{outcome}}}""", "application/json")
                : Results.Accepted();
        });
        await server.StartAsync();
        return server;
    }

    private static async Task<string> RunAsync(HttpClient client, int id, string code, string? notebook = null)
    {
        var call = new { name = "python", arguments = new { code, notebook } };
        using HttpResponseMessage response = await client.PostAsJsonAsync(
            "mcp",
            new
            {
                jsonrpc = "2.0",
                id,
                method = "tools/call",
                @params = call,
            }
        );
        return await response.Content.ReadAsStringAsync();
    }

    private static async Task CancelAsync(HttpClient client, int requestId)
    {
        var notification = new
        {
            jsonrpc = "2.0",
            method = "notifications/cancelled",
            @params = new { requestId },
        };
        (await client.PostAsJsonAsync("mcp", notification)).EnsureSuccessStatusCode();
    }

    private Task<TaskCompletionSource> NextHeldAsync() =>
        app.Held.Reader.ReadAsync().AsTask().WaitAsync(Daemon.Patience);

    /// <summary>Returns a client of a protocol that has sessions.</summary>
    private async Task<HttpClient> InitializeAsync(string token)
    {
        const string Version = "2025-06-18";
        var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(app.Address) };
        client.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        var hello = new
        {
            protocolVersion = Version,
            capabilities = new { },
            clientInfo = new { name = "test", version = "1" },
        };
        using HttpResponseMessage response = await client.PostAsJsonAsync(
            "mcp",
            new
            {
                jsonrpc = "2.0",
                id = 0,
                method = "initialize",
                @params = hello,
            }
        );
        client.DefaultRequestHeaders.Add("MCP-Protocol-Version", Version);
        client.DefaultRequestHeaders.Add("Mcp-Session-Id", response.Headers.GetValues("Mcp-Session-Id"));
        return client;
    }
}
