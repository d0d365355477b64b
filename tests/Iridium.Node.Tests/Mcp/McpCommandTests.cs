using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Threading.Channels;
using Iridium.Mcp;
using Iridium.Node.Options;
using Iridium.Node.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Node.Tests.Mcp;

/// <summary><c>iridium mcp</c>, and the servers that its configuration lists.</summary>
public sealed class McpCommandTests : IAsyncLifetime
{
    private readonly Daemon _tool = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _tool.DisposeAsync();

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_command_wraps_other_servers_asks_for_approvals_and_ends_with_its_input()
    {
        await using WebApplication other = await StartOtherServerAsync((string order) => $"refunded {order}");
        var shop = new { url = other.Urls.Single(), requireApproval = new[] { "refund" } };
        var servers = new { shop, gone = new { command = "/no/such/program" } };
        string config = _tool.Folder.File("mcp.json", JsonSerializer.Serialize(new { mcpServers = servers }));
        using Process process = _tool.Start(["mcp", $"--config={config}", "--http-port=0"]);
        try
        {
            Task<string> errors = process.StandardError.ReadToEndAsync();
            var streams = new StreamClientTransport(
                process.StandardInput.BaseStream,
                process.StandardOutput.BaseStream
            );
            List<string> asked = [];
            McpClientOptions options = McpClients.Options(Answer, version: "2025-11-25");
            await using McpClient client = await McpClient.CreateAsync(streams, options);

            Assert.Contains("def shop_add(", (await client.ListToolsAsync())[0].Description);
            Assert.Equal("'5'", await client.RunAsync("shop_add(a=2, b=3)"));
            Assert.Contains("out of stock", await client.RunAsync("shop_order()"));
            Assert.Equal("'refunded A1'", await client.RunAsync("shop_refund(order='A1')"));
            Assert.Matches("""Arguments: \{"order": ?"A1"\}""", Assert.Single(asked));
            await other.StopAsync();
            Assert.Contains("the MCP server shop is unavailable", await client.RunAsync("shop_add(a=2, b=3)"));

            process.StandardInput.Close();
            await process.WaitForExitAsync().WaitAsync(Daemon.Patience);
            Assert.Equal(0, process.ExitCode);
            Assert.Contains("The tools of the MCP server gone could not be listed", await errors);

            string Answer(ElicitRequestParams request)
            {
                asked.Add(request.Message);
                return "accept";
            }
        }
        finally
        {
            process.Kill();
        }
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_killed_node_keeps_a_decision_and_does_not_repeat_a_tool_that_had_started()
    {
        const string Code = """
            for order in "A1", "B2":
                try:
                    refund(order=order)
                except Exception as error:
                    print(type(error).__name__)
            """;
        var started = Channel.CreateUnbounded<string>();
        await using WebApplication other = await StartOtherServerAsync(
            async (string order, CancellationToken aborted) =>
            {
                started.Writer.TryWrite(order);
                await Task.Delay(Timeout.Infinite, aborted);
            }
        );
        _tool.Arguments = [];
        _tool.Config = $$"""mcpServers.shop { url = "{{other.Urls.Single()}}", requireApproval = true }""";
        await _tool.InitializeAsync();
        JsonElement cell = await RunAsync("notebooks", "run", "chat", Code, "--no-wait");
        string id = cell.GetProperty("callId").ToString();

        await RunAsync("pending", "fail", PendingOf(cell));
        _tool.Kill();
        await _tool.InitializeAsync();
        await RunAsync("pending", "complete", PendingOf(await RunAsync("notebooks", "result", id, "--no-wait")));
        Assert.Equal("B2", await started.Reader.ReadAsync().AsTask().WaitAsync(Daemon.Patience));
        _tool.Kill();
        await _tool.InitializeAsync();

        JsonElement ended = await RunAsync("notebooks", "result", id);
        Assert.Equal("HostRejected\nHostOutcomeUnknown\n", ended.GetProperty("output").ToString());
        Assert.Equal(0, started.Reader.Count);

        async Task<JsonElement> RunAsync(params string[] words) =>
            JsonElement.Parse((await _tool.RunAsync([.. words, "--output=json"])).Output);

        static string PendingOf(JsonElement cell) =>
            Assert.Single(cell.GetProperty("pending").EnumerateArray()).GetProperty("id").ToString();
    }

    [LinuxFact]
    public async Task A_server_behind_a_wrapper_ends_when_the_node_is_killed()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        // The server ignores its input and SIGTERM, and holds a connection for as long as it lives.
        string script = $"trap '' TERM; cat </dev/tcp/127.0.0.1/{((IPEndPoint)listener.LocalEndpoint).Port}; true";
        var servers = new { stubborn = new { command = "bash", args = new[] { "-c", script } } };
        string config = _tool.Folder.File("mcp.json", JsonSerializer.Serialize(new { mcpServers = servers }));
        using Process node = _tool.Start(["mcp", $"--config={config}", "--http-port=0"]);
        try
        {
            using TcpClient server = await listener.AcceptTcpClientAsync().WaitAsync(Daemon.Patience);

            node.Kill();

            Assert.Equal(0, await server.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(Daemon.Patience));
        }
        finally
        {
            node.Kill();
        }
    }

    [Fact]
    public void The_servers_are_read_in_the_usual_form()
    {
        const string Text = """
            { "mcpServers": {
                "files.local": { "command": "npx", "args": ["-y", "a b"], "env": { "KEY": ${KEY} }, "requireApproval": true },
                "crm": { "type": "http", "url": "https://example.com/mcp", "headers": { "X-Key": "1" }, "tenants": ["*"] },
                "old": { "command": "old", "disabled": true } } }
            """;

        IReadOnlyList<McpServerDefinition> servers = ConfigFile
            .Open(_tool.Folder.File("mcp.json", Text), _ => "7")
            .McpServers;

        Assert.Equal(["crm", "files.local"], servers.Select(server => server.Name));
        Assert.Equal(["*"], servers[0].Tenants);
        Assert.Equal(["-y", "a b"], servers[1].Arguments);
        Assert.Equal("7", servers[1].Environment["KEY"]);
        Assert.Equal(["*"], servers[1].RequireApproval);
        Assert.Equal(["default"], servers[1].Tenants);
    }

    [Fact]
    public void The_file_of_another_client_is_read_as_that_client_means_it()
    {
        string variables = _tool.Folder.File("crm.env", "# A=0\nexport A='1'\nB=2");
        string text = $$$"""
            { "globalShortcut": "", "inputs": [], "servers": {
                "crm": { "command": "npx -y crm", "args": ["${env:KEY}", "${NONE:-x}"], "cwd": null, "autoApprove": [],
                         "env": { "B": "Bearer ${KEY}", "C": "${NONE}" }, "envFile": {{{JsonSerializer.Serialize(
                variables
            )}}},
                         "disabledTools": ["erase"] },
                "web": { "serverUrl": "https://example.com/${KEY}" },
                "unset": { "url": "${NONE}/mcp" },
                "off": { "command": "off", "enabled": false } } }
            """;

        var file = ConfigFile.Open(_tool.Folder.File("mcp.json", text), name => name == "KEY" ? "7" : null);

        Assert.Equal(["crm", "web"], file.McpServers.Select(server => server.Name));
        McpServerDefinition crm = file.McpServers[0];
        Assert.Equal(("npx", null), (crm.Command, crm.WorkingDirectory));
        Assert.Equal(["-y", "crm", "7", "x"], crm.Arguments);
        Assert.Equal(["[A, 1]", "[B, Bearer 7]", "[C, ${NONE}]"], crm.Environment.Select(one => $"{one}"));
        Assert.Equal(["erase"], crm.ExcludedTools);
        Assert.Equal("https://example.com/7", $"{file.McpServers[1].Url}");
        Assert.Equal(
            ["servers.crm.autoApprove", "servers.crm.env.C", "servers.unset.url"],
            file.Warnings.Select(warning => warning.Split('`')[1])
        );
    }

    [Theory]
    [InlineData("""{ command = a, needs_approval = true }""", "did you mean requireApproval?")]
    [InlineData("""{ command = a, requiresApproval = true }""", "did you mean requireApproval?")]
    [InlineData("""{ command = a, requireApproval = refund }""", "`mcpServers.a.requireApproval` must be a list")]
    [InlineData("""{ command = a, url = "https://example.com" }""", "either a command or a url")]
    [InlineData("""{ url = "ftp://example.com" }""", "not an HTTP URL")]
    [InlineData("[]", "`mcpServers.a` must be an object")]
    public void An_invalid_server_is_an_error_with_its_line(string entry, string expected)
    {
        string file = _tool.Folder.File("bad.conf", $"\nmcpServers.a = {entry}");

        string error = Assert.Throws<UserErrorException>(() => ConfigFile.Open(file, _ => null)).Errors[0].ToText();

        Assert.Contains(expected, error);
        Assert.Contains("line 2", error);
    }

    private static async Task<WebApplication> StartOtherServerAsync(Delegate refund)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddMcpServer()
            .WithHttpTransport()
            .WithTools([
                McpServerTool.Create((int a, int b) => a + b, new() { Name = "add" }),
                McpServerTool.Create(refund, new() { Name = "refund" }),
                McpServerTool.Create(string () => throw new McpException("out of stock"), new() { Name = "order" }),
            ]);
        WebApplication application = builder.Build();
        application.MapMcp();
        await application.StartAsync();
        return application;
    }

    private sealed class LinuxFactAttribute : FactAttribute
    {
        public LinuxFactAttribute() => Skip = OperatingSystem.IsLinux() ? null : "Orphans are found through /proc.";
    }
}
