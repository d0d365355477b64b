using Microsoft.Extensions.Logging;

namespace Iridium.Mcp;

/// <summary>The log messages of this package.</summary>
internal static partial class McpLog
{
    public const string Category = "Iridium.Mcp";

    [LoggerMessage(
        11,
        LogLevel.Warning,
        "The tools of the MCP server {Server} could not be listed, and will be tried again: {Reason}"
    )]
    public static partial void ServerUnavailable(this ILogger logger, string server, string reason);

    [LoggerMessage(14, LogLevel.Warning, "In the MCP server {Server}, the tool {Problem}")]
    public static partial void ToolIsOdd(this ILogger logger, string server, string problem);

    [LoggerMessage(12, LogLevel.Information, "The MCP server {Server} wrote: {Line}")]
    public static partial void ServerWrote(this ILogger logger, string server, string line);

    [LoggerMessage(
        13,
        LogLevel.Warning,
        "The MCP server {Server} has no tool that matches '{Pattern}' of requireApproval. If the name is misspelled, "
            + "the tool runs without approval."
    )]
    public static partial void ApprovalUnmatched(this ILogger logger, string server, string pattern);
}
