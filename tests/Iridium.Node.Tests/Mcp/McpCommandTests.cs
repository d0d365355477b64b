using System.Diagnostics;
using System.Text.Json;
using Iridium.Node.Tests.Client;

namespace Iridium.Node.Tests.Mcp;

/// <summary><c>iridium mcp</c>.</summary>
public sealed class McpCommandTests : IAsyncLifetime
{
    private readonly Daemon _tool = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _tool.DisposeAsync();

    [Fact]
    public async Task The_command_answers_the_requests_before_the_end_of_its_input_and_lists_no_tools()
    {
        const string Requests = """
            {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "c", "version": "1"}}}
            {"jsonrpc": "2.0", "method": "notifications/initialized"}
            {"jsonrpc": "2.0", "id": 2, "method": "tools/list"}
            """;
        using Process process = _tool.Start(["mcp"]);
        try
        {
            await process.StandardInput.WriteLineAsync(Requests);
            process.StandardInput.Close();

            string output = await process.StandardOutput.ReadToEndAsync().WaitAsync(Daemon.Patience);
            await process.WaitForExitAsync().WaitAsync(Daemon.Patience);

            Dictionary<int, JsonElement> results = output
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => JsonElement.Parse(line))
                .ToDictionary(reply => reply.GetProperty("id").GetInt32(), reply => reply.GetProperty("result"));
            Assert.Equal("iridium", results[1].GetProperty("serverInfo").GetProperty("name").GetString());
            Assert.Empty(results[2].GetProperty("tools").EnumerateArray());
            Assert.Equal(0, process.ExitCode);
        }
        finally
        {
            process.Kill();
        }
    }
}
