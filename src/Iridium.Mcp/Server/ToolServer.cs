using Iridium.Mcp.Tools;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Mcp.Server;

/// <summary>What the server offers on each transport.</summary>
internal static class ToolServer
{
    private const string Name = "iridium";

    public static void Configure(McpServerOptions server, Connector connect)
    {
        string version = typeof(ToolServer).Assembly.GetName().Version!.ToString(3);
        server.ServerInfo = new Implementation { Name = Name, Version = version };
        server.ServerInstructions =
            "Write automations for the user's account in Python. Call describe first, check your script with "
            + "try_draft, and then propose it. Only a person can deploy it.";
        server.ToolCollection =
        [
            .. AssistantTool
                .CreateAll(connect, text => new CallToolResult
                {
                    IsError = true,
                    Content = [new TextContentBlock { Text = text }],
                })
                .Select(tool => McpServerTool.Create(tool, new() { ReadOnly = tool.Name != AutomationTools.Propose })),
        ];
    }

    /// <summary>Serves one client, until its input has ended and its requests are answered.</summary>
    /// <param name="api">The node on which the tools work.</param>
    /// <param name="input">The client's messages, one on each line.</param>
    /// <param name="output">The server's messages. Nothing else may write to it.</param>
    public static async Task RunAsync(ApiClient api, Stream input, Stream output)
    {
        var options = new McpServerOptions();
        Configure(options, aborted => api with { Cancellation = aborted });
        await using var transport = new StreamTransport(input, output, Name);
        await using var server = McpServer.Create(transport, options);
        await server.RunAsync(api.Cancellation);
    }
}
