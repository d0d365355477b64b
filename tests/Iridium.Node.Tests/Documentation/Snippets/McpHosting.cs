using Iridium.Mcp;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.AI;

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

    public static Task<ChatResponse> AskAsync(IChatClient model, HttpContext context, string tenant, string wish)
    {
        // begin-snippet: mcp-functions
        var options = new ChatOptions { Tools = [.. context.RequestServices.GetIridiumTools(context.User, tenant)] };
        return model.GetResponseAsync(wish, options); // A client with UseFunctionInvocation().
        // end-snippet
    }
}
