using Iridium.Mcp;
using Microsoft.AspNetCore.Builder;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>Snippets about Iridium.Mcp. The compiler checks them.</summary>
internal static class McpHosting
{
    public static void Map(WebApplication app)
    {
        // begin-snippet: mcp-map
        app.MapIridiumMcp("/mcp");
        // end-snippet
    }
}
