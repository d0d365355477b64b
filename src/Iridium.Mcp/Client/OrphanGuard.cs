using System.ComponentModel;
using System.Diagnostics;

namespace Iridium.Mcp.Client;

/// <summary>A shell that ends a server's processes if the node dies without stopping them. It needs Linux.</summary>
/// <remarks>
/// The parent-death signal that ends workers is not inherited, so it would miss a server behind a wrapper such as
/// <c>npx</c>. An environment variable is inherited, and a random one marks the processes of exactly one server.
/// </remarks>
internal sealed class OrphanGuard(Process shell, string marker) : IDisposable
{
    /// <summary>Only the node has the other end of the shell's input, so the read ends when the node does.</summary>
    private const string Script = """
        trap '' HUP INT TERM
        exec >/dev/null 2>&1
        read -r line
        for signal in TERM KILL; do
            for file in $(grep -lF "$1=" /proc/[0-9]*/environ); do
                folder=${file%/environ}
                kill -s $signal "${folder#/proc/}"
            done
            sleep 1
        done
        """;

    /// <summary>The name of the environment variable that the server must be started with.</summary>
    public string Marker => marker;

    /// <returns>Null on another system, or in an image without a shell.</returns>
    public static OrphanGuard? TryStart()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        string marker = $"MCP_OWNER_{Guid.NewGuid():N}";
        string[] arguments = ["-c", Script.ReplaceLineEndings("\n"), "iridium-mcp-guard", marker];
        var start = new ProcessStartInfo("/bin/sh", arguments) { RedirectStandardInput = true };
        start.Environment.Clear();
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        try
        {
            return new OrphanGuard(Process.Start(start)!, marker);
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    /// <summary>Ends only the shell. Call it once, when the server has been stopped.</summary>
    public void Dispose()
    {
        shell.Kill();
        shell.Dispose();
    }
}
