using System.CommandLine;
using Iridium.Mcp.Server;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>iridium mcp</c>: serves MCP on the standard streams until its input ends.</summary>
internal static class McpCommand
{
    public static Command Create() =>
        new ClientCommand(
            "mcp",
            "Let an assistant read, try and propose automations: serve MCP on standard input and output",
            [],
            // A read of standard input cannot be cancelled, so a signal ends only the wait for the server.
            session =>
                ToolServer
                    .RunAsync(session.Api, StandardStreams.OpenInput(), Console.OpenStandardOutput())
                    .WaitAsync(session.Interrupted)
        );
}
