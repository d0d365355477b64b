using Iridium.Actors;
using Iridium.Mcp;
using Microsoft.AspNetCore.Builder;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>Snippets about Iridium.Mcp. The compiler checks them.</summary>
internal static class McpHosting
{
    public static void Map(WebApplication app)
    {
        // begin-snippet: mcp-map
        app.MapIridiumMcp("/mcp", new IridiumMcpOptions { Deployments = ["cart", "tool-*"] });
        // end-snippet
    }

    public static void AddServers(WebApplicationBuilder builder)
    {
        // begin-snippet: mcp-servers
        builder
            .Services.AddIridium()
            .AddMcpServers(
                new McpServerDefinition("crm")
                {
                    Url = new("https://crm.example.com/mcp"),
                    RequireApproval = ["delete_*"],
                }
            );
        // end-snippet
    }
}
