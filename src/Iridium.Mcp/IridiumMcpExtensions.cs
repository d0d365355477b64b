using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Iridium.AspNetCore;
using Iridium.AspNetCore.Routes;
using Iridium.Mcp.Server;
using Iridium.Mcp.Tools;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.AI;

namespace Iridium.Mcp;

/// <summary>
/// Offers the tools with which an assistant reads a tenant's automations, tries a script, and proposes it as a draft.
/// No tool deploys.
/// </summary>
public static class IridiumMcpExtensions
{
    /// <summary>
    /// Maps an MCP server with the Streamable HTTP transport. It keeps no sessions, so any node can serve.
    /// </summary>
    /// <remarks>
    /// Access follows the rules of <see cref="IridiumWebExtensions.MapIridiumApi"/>: until it is configured, only
    /// loopback requests are served. A client needs the role <c>draft</c>, or <c>read</c> for the tools that only
    /// read. The server is independent of any other MCP server of the application.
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
        IridiumAccess.RequireServices(services, nameof(MapIridiumMcp));
        ServerPorts.CloseToPrograms(services);
        // The SDK is loaded by the first request, so that the host starts as fast as without it.
        var endpoint = new Lazy<HttpEndpoint>(() => new HttpEndpoint(services));
        return endpoints.MapPost(pattern, context => endpoint.Value.ServeAsync(context)).ExcludeFromDescription();
    }

    /// <summary>Returns the tools of the MCP server, for the <c>ChatOptions.Tools</c> of your own assistant.</summary>
    /// <remarks>
    /// Each call has the roles, the limits and the audit log of the user's requests to the HTTP API. A tool returns a
    /// string, or an <see cref="ErrorContent"/> that tells the model what to correct.
    /// </remarks>
    /// <param name="services">The services of the user's request, or the application's.</param>
    /// <param name="user">The signed-in user, with the claims of <see cref="IridiumAuthorization"/>.</param>
    /// <param name="tenant">The tenant for which the assistant works. The user must have access to it.</param>
    /// <exception cref="ArgumentException">The tenant's name is invalid.</exception>
    /// <exception cref="InvalidOperationException"><c>AddIridium()</c> was not called.</exception>
    public static IReadOnlyList<AIFunction> GetIridiumTools(
        this IServiceProvider services,
        ClaimsPrincipal user,
        string tenant
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(user);
        Names.ValidateTenant(tenant, nameof(tenant));
        IridiumAccess.RequireServices(services, nameof(GetIridiumTools));
        return AssistantTool.CreateAll(aborted =>
            InProcessApi.Connect(services, user, aborted) with
            {
                Tenant = tenant,
            }
        );
    }
}
