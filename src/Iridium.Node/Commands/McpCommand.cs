using System.CommandLine;
using Iridium.Mcp.Server;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Commands;

/// <summary><c>iridium mcp</c>: serves MCP on the standard streams until its input ends.</summary>
internal static class McpCommand
{
    public static Command Create() =>
        new LocalCommand(
            "mcp",
            "Serve an MCP client on standard input and output; the server has no tools in this release",
            [],
            _ => Interruption.RunAsync(signal => ServeAsync(signal.Token))
        );

    private static async Task<ExitCode> ServeAsync(CancellationToken interrupted)
    {
        // A read of standard input cannot be cancelled, so a signal ends only the wait for the server.
        await ToolServer
            .RunAsync(StandardStreams.OpenInput(), Console.OpenStandardOutput(), interrupted)
            .WaitAsync(interrupted);
        return ExitCode.Ok;
    }
}
