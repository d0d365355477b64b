using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Mcp;
using Iridium.Node.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Mcp;

/// <summary>A node that uses a server with the flaws of real ones, and two that do not start.</summary>
public sealed class FlawedServers : IAsyncLifetime
{
    private const string Tools = """
        {"nextCursor": "", "tools": [
            {"name": "reply", "inputSchema": {"type": "object", "properties": {"raw": {"type": "str"}}}},
            {"name": "union", "description": "cut \ud83d", "inputSchema": {"anyOf": [{"type": "object"}]}},
            {"name": "scalar", "inputSchema": {"type": "string"}, "outputSchema": 5, "annotations": []},
            {"name": "bare", "description": null}, {"name": "bare"}, {"name": "erase"}, {"name": 7}, null]}
        """;

    private WebApplication _server = null!;
    private WebApplication _node = null!;

    public ConcurrentDictionary<string, bool> Sessions { get; } = [];

    public ConcurrentQueue<string> Calls { get; } = [];

    /// <summary>The status for a call in a session that the server does not know.</summary>
    public int Rejection { get; set; }

    public INotebook Notebook => _node.Services.GetRequiredService<IIridiumAdmin>().Notebooks.Get("n");

    public async Task InitializeAsync()
    {
        _server = NewBuilder().Build();
        _server.MapPost("/", Answer);
        _server.MapGet("/", () => Results.NotFound());
        await _server.StartAsync();
        WebApplicationBuilder builder = NewBuilder();
        builder
            .Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default)
            .UseInMemoryStore()
            .AddMcpServers(
                new McpServerDefinition("odd") { Url = new Uri(_server.Urls.Single()), ExcludedTools = ["erase"] },
                new McpServerDefinition("typo") { Command = "no-such-command" },
                new McpServerDefinition("keyless")
                {
                    Command = "sh",
                    Arguments = ["-c", "echo the key $KEY is wrong >&2; exit 3"],
                    Environment = new Dictionary<string, string> { ["KEY"] = "made-up-value" },
                }
            );
        builder.Services.AddAkka("test", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium()
        );
        _node = builder.Build();
        await _node.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _node.StopAsync();
        await _node.DisposeAsync();
        await _server.DisposeAsync();
    }

    /// <returns>What the model gets.</returns>
    public async Task<string> RunAsync(string code) =>
        (await Notebook.RunAsync(code).WaitAsync(Daemon.Patience)).ToText();

    private static WebApplicationBuilder NewBuilder()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        return builder;
    }

    private IResult Answer([FromBody] JsonElement message, HttpContext context)
    {
        string method = $"{message.GetProperty("method")}";
        if (method == "initialize")
        {
            string session = $"{Guid.NewGuid()}";
            Sessions[session] = true;
            context.Response.Headers["Mcp-Session-Id"] = session;
            return Reply(
                """{"protocolVersion": "2025-06-18", "capabilities": {}, "serverInfo": {"name": "", "version": ""}}"""
            );
        }
        if (method == "server/discover")
            return Results.StatusCode(500);
        if (!Sessions.ContainsKey($"{context.Request.Headers["Mcp-Session-Id"]}"))
            return Results.Text("No valid session ID", statusCode: Rejection);
        if (method != "tools/call")
            return method == "tools/list" ? Reply(Tools) : Results.Accepted();
        JsonElement arguments = message.GetProperty("params").GetProperty("arguments");
        string raw = arguments.TryGetProperty("raw", out JsonElement given) ? $"{given}" : """{"content": "ran"}""";
        Calls.Enqueue(raw);
        return int.TryParse(raw, out int status) ? Results.Text("out of credit", statusCode: status) : Reply(raw);

        IResult Reply(string result) =>
            Results.Text(
                $$"""{"jsonrpc": "2.0", "id": {{message.GetProperty("id")}}, "result": {{result}}}""",
                "application/json"
            );
    }
}

public sealed class McpClientTests(FlawedServers servers) : IClassFixture<FlawedServers>
{
    [Fact]
    public async Task An_odd_tool_costs_only_itself()
    {
        Assert.Contains("ran ran ran", await servers.RunAsync("print(odd_union(id=1), odd_scalar(a=1), odd_bare())"));

        string description = await servers.Notebook.DescribeAsync();
        Assert.Contains("def odd_reply(raw: Any = ...) -> str", description);
        Assert.DoesNotMatch("odd_erase|odd_bare_2", description);
    }

    [Theory]
    [InlineData("""{"content": [{"type": "text", "text": "cut \ud83d \\ud83d"}]}""", "'cut \ufffd \\\\ud83d'")]
    [InlineData("""{"content": [{"type": "json", "json": 1}]}""", "[{'type': 'json', 'json': 1}]")]
    [InlineData("""{"toolResult": 1}""", "{'toolResult': 1}")]
    [InlineData("""{"structuredContent": {"a": 1}}""", "{'a': 1}")]
    [InlineData("""{"structuredContent": {"a": 1}, "content": [{"text": "{\n  \"a\": 1\n}"}]}""", "{'a': 1}")]
    [InlineData("""{"structuredContent": {}, "content": [{"text": "the page"}]}""", "{'_content': 'the page'}")]
    [InlineData("""{"structuredContent": {}, "content": [{"data": "AA=="}]}""", "{'_content': [{'data': 'AA=='}]}")]
    [InlineData("""{"isError": true, "structuredContent": {"why": "late"}}""", """HostError: {"why":"late"}""")]
    [InlineData("""{"content": [], "structuredContent": {"a": 1, "a": 2}}""", "has run, but its result cannot be read")]
    [InlineData("402", "was not called: Response status code does not indicate success: 402")]
    [InlineData("502", "may or may not have taken effect: Response status code does not indicate success: 502")]
    public async Task The_model_gets_what_the_server_has_said(string raw, string expected) =>
        Assert.Contains(expected, await servers.RunAsync($"odd_reply(raw=r'''{raw}''')"));

    [Theory, InlineData(404), InlineData(400)]
    public async Task Calls_in_an_expired_session_run_once_in_a_new_one(int status)
    {
        await servers.RunAsync("odd_bare()");
        servers.Rejection = status;
        servers.Sessions.Clear();
        servers.Calls.Clear();

        string said = await servers.RunAsync("print(*await asyncio.gather(odd_bare(), odd_bare(), odd_bare()))");

        Assert.Contains("ran ran ran", said);
        Assert.Equal(3, servers.Calls.Count);
    }

    [Fact]
    public async Task The_model_is_told_why_a_server_has_not_started_but_not_its_key()
    {
        string[] causes = OperatingSystem.IsWindows()
            ? ["typo is unavailable.*no-such-command"]
            : ["typo is unavailable.*no-such-command", @"keyless is unavailable.*the key \*\*\* is wrong"];

        // What a process has written can arrive after its exit.
        using var patience = new CancellationTokenSource(Daemon.Patience);
        string description;
        do description = await servers.Notebook.DescribeAsync(cancellationToken: patience.Token);
        while (!causes.All(cause => Regex.IsMatch(description, cause)) && !patience.IsCancellationRequested);

        string error = await servers.RunAsync("typo_search('x'), keyless_search('x')");
        Assert.All(causes, cause => Assert.Matches(cause, description));
        Assert.All(causes, cause => Assert.Matches(cause, error));
    }
}
