using System.Diagnostics.CodeAnalysis;
using Iridium.AspNetCore;
using Iridium.Mcp.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Iridium.Mcp;

/// <summary>Serves the Model Context Protocol.</summary>
public static class IridiumMcpExtensions
{
    /// <summary>
    /// Maps an MCP server with the Streamable HTTP transport. It keeps no sessions, so any node can serve.
    /// </summary>
    /// <remarks>
    /// Access follows the rules of <see cref="IridiumWebExtensions.MapIridiumApi"/>: until it is configured, only
    /// loopback requests are served. A client needs the role <c>call</c>. The server has no tools in this release, and
    /// is independent of any other MCP server of the application.
    /// </remarks>
    /// <param name="endpoints">The application.</param>
    /// <param name="pattern">The path at which it is served.</param>
    /// <returns>A builder for conventions, such as <c>RequireAuthorization()</c>.</returns>
    /// <exception cref="InvalidOperationException"><c>AddIridium()</c> was not called.</exception>
    public static IEndpointConventionBuilder MapIridiumMcp(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string pattern = "/mcp"
    )
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(pattern);
        IServiceProvider services = endpoints.ServiceProvider;
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IridiumClient)) == false)
            throw new InvalidOperationException(
                "MapIridiumMcp() needs Iridium's services. Call builder.Services.AddIridium() first."
            );
        ServerPorts.CloseToPrograms(services);
        // The SDK is loaded by the first request, so that the host starts as fast as without it.
        var endpoint = new Lazy<HttpEndpoint>(() => new HttpEndpoint(services));
        return endpoints.MapPost(pattern, context => endpoint.Value.ServeAsync(context)).ExcludeFromDescription();
    }
}
