using System.Diagnostics;
using System.Text.Json;
using Iridium.Mcp.Tools;
using Iridium.Node.Tests.Client;

namespace Iridium.Node.Tests.Mcp;

/// <summary><c>iridium mcp</c>.</summary>
public sealed class McpCommandTests(DaemonTenant tool) : IClassFixture<DaemonTenant>
{
    [Fact]
    public async Task Stubs_writes_the_guide_unless_the_folder_has_its_own()
    {
        string guide = Path.Combine(tool.Folder.Path, "AGENTS.md");

        (await tool.RunAsync("stubs", tool.Folder.Path)).Succeeded();
        Assert.Equal(Guide.Text, await File.ReadAllTextAsync(guide));

        await File.WriteAllTextAsync(guide, "Ours.");
        (await tool.RunAsync("stubs", tool.Folder.Path)).Succeeded();
        Assert.Equal("Ours.", await File.ReadAllTextAsync(guide));
    }

    [Fact]
    public async Task The_command_answers_the_requests_before_the_end_of_its_input_from_a_running_node()
    {
        const string Requests = """
            {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "c", "version": "1"}}}
            {"jsonrpc": "2.0", "method": "notifications/initialized"}
            {"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": "propose", "arguments": {"name": "one", "source": "x = 1"}}}
            """;
        using Process process = tool.Start(["mcp"]);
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
            Assert.Contains(
                $"/proposal?name=one&tenant={tool.Name}",
                $"{results[2].GetProperty("content")[0].GetProperty("text")}"
            );
            Assert.Equal(0, process.ExitCode);
        }
        finally
        {
            process.Kill();
        }
    }
}
