using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Mcp.Server;

/// <summary>What the server offers on each transport. It has no tools.</summary>
internal static class ToolServer
{
    private const string Name = "iridium";

    public static void Configure(McpServerOptions server)
    {
        string version = typeof(ToolServer).Assembly.GetName().Version!.ToString(3);
        server.ServerInfo = new Implementation { Name = Name, Version = version };
        server.ToolCollection = [];
    }

    /// <summary>Serves one client, until its input has ended and its requests are answered.</summary>
    /// <param name="input">The client's messages, one on each line.</param>
    /// <param name="output">The server's messages. Nothing else may write to it.</param>
    public static async Task RunAsync(Stream input, Stream output, CancellationToken cancellationToken)
    {
        var options = new McpServerOptions();
        Configure(options);
        await using var transport = new StreamTransport(input, output, Name);
        await using var server = McpServer.Create(transport, options);
        await server.RunAsync(cancellationToken);
    }
}
