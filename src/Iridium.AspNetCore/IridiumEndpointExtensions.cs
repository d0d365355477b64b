using System.Diagnostics.CodeAnalysis;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.AspNetCore.Routes;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Routing;

namespace Iridium.AspNetCore;

/// <summary>Maps Iridium's HTTP API, and adds the services that go with it.</summary>
public static partial class IridiumWebExtensions
{
    /// <summary>
    /// Maps the routes for calls, programs, deployments, tenants, tokens and the cluster, and their OpenAPI documents.
    /// </summary>
    /// <remarks>
    /// Until access is configured, the API serves only loopback requests, which may do everything. Configure access
    /// with <c>RequireAuthorization()</c> on the result, with a policy of <see cref="IridiumAuthorization"/>, or with
    /// <see cref="IridiumWebExtensions.AddIridiumTokens"/>. <c>AllowAnonymous()</c> lifts the restriction to
    /// loopback instead. Links and webhooks carry their own proof, and no policy applies to them.
    /// </remarks>
    /// <param name="endpoints">The application.</param>
    /// <param name="prefix">The path under which the API is served.</param>
    /// <returns>A builder for conventions that apply to all routes of the API.</returns>
    /// <exception cref="InvalidOperationException"><c>AddIridium()</c> was not called.</exception>
    public static IEndpointConventionBuilder MapIridiumApi(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string prefix = "/api"
    )
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        IServiceProvider services = endpoints.ServiceProvider;
        IridiumAccess.RequireServices(services, nameof(MapIridiumApi));
        ServerPorts.CloseToPrograms(services);
        ServerPorts.PublishAddress(services, prefix);

        var pipeline = new RequestPipeline(services);
        var table = new RouteTable(services);
        RouteGroupBuilder group = endpoints.MapGroup(prefix);
        foreach (ApiRoute route in table.Routes)
        {
            IEndpointConventionBuilder endpoint = group
                .MapMethods(route.Pattern, [route.Method], context => pipeline.RunAsync(context, route))
                .WithMetadata(route);
            if (route.Identify is not null)
                OpenToAnyone(endpoint, route);
        }
        // At the root, a catch-all would take over the host's own 404 responses.
        if (prefix.Trim('/').Length > 0)
            group.Map(table.Unmatched.Pattern, context => pipeline.RunAsync(context, table.Unmatched));
        return group;
    }

    /// <summary>
    /// Protects other endpoints, such as one for metrics, as the API's cluster routes are: by a role that is not bound
    /// to a tenant.
    /// </summary>
    /// <typeparam name="TBuilder">The type of the builder.</typeparam>
    /// <param name="builder">The endpoints.</param>
    /// <param name="roles">The roles, of which a caller needs one.</param>
    /// <returns>The same builder.</returns>
    public static TBuilder RequireIridiumRole<TBuilder>(this TBuilder builder, IridiumRoles roles)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Finally(endpoint =>
        {
            if (endpoint.RequestDelegate is not { } next)
                return;
            var gate = new AccessGate(
                endpoint.ApplicationServices,
                new Admission(endpoint.ApplicationServices).ThrottleAsync
            );
            endpoint.RequestDelegate = async context =>
            {
                try
                {
                    await gate.AuthorizeAsync(context, roles, isClusterWide: true);
                    context.Features.Get<ConnectionTable.Entry>()?.AssignTo(tenant: "");
                }
                catch (Exception failure) when (ApiProblem.From(failure) is { } problem)
                {
                    await problem.WriteAsync(context.Response);
                    return;
                }
                await next(context);
            };
        });
        return builder;
    }

    /// <summary>
    /// Serves a request with a permit of its tenant, and charges the tenant for the node's CPU time, the reads of the
    /// store, the body and the response. It checks no permissions.
    /// </summary>
    /// <param name="context">The request, whose body has not been read.</param>
    /// <param name="tenant">
    /// The tenant that is charged; <see langword="null"/> for an operator's request about the cluster.
    /// </param>
    /// <param name="maxBodyBytes">The size that the body can have. It is read into memory first.</param>
    /// <param name="serve">Writes the whole response.</param>
    /// <param name="isCostly">Whether the request compiles, replays or renders, so that only a few run at once.</param>
    /// <exception cref="BadHttpRequestException">
    /// The request is rejected with the exception's status code. If it is over a limit, the response's header
    /// <c>Iridium-Limit</c> has the limit's name.
    /// </exception>
    public static Task AdmitToIridiumAsync(
        this HttpContext context,
        string? tenant,
        int maxBodyBytes,
        Func<Task> serve,
        bool isCostly = false
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(serve);
        return new IridiumAccess(context.RequestServices).AdmitAsync(context, tenant, maxBodyBytes, serve, isCostly);
    }

    /// <summary>Exempts a route without a token from the application's policies for authorization and CORS.</summary>
    private static void OpenToAnyone(IEndpointConventionBuilder endpoint, ApiRoute route)
    {
        endpoint.AllowAnonymous();
        // The middleware for CORS would answer a preflight request itself, by the application's default policy.
        if (route.Method == HttpMethods.Options)
            endpoint.ShortCircuit();
        endpoint.Finally(built =>
        {
            foreach (object policy in built.Metadata.Where(IsPolicy).ToArray())
                built.Metadata.Remove(policy);
        });

        // ASP.NET Core fails every request to a short-circuited endpoint that has any of these.
        static bool IsPolicy(object metadata) =>
            metadata is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData or ICorsMetadata;
    }
}
