using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.AspNetCore;
using Iridium.Palladium.Errors;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Server;

/// <summary>Admits an HTTP request, and has the SDK serve it with a <see cref="ToolServer"/> for its caller.</summary>
/// <remarks>
/// The SDK keeps its options in dependency injection, one set for the whole application. Here it gets a container of
/// its own, so that an application's other MCP server and this one never see each other's tools or settings.
/// </remarks>
internal sealed class HttpEndpoint
{
    /// <summary>The SDK reads a request whole, and keeps it as a tree.</summary>
    private const int MaxBodyBytes = 1 << 20;

    /// <summary>The code of JSON-RPC for an error that the server defines.</summary>
    private const int ServerError = -32000;

    private const string SessionHeader = "Mcp-Session-Id";
    private const string VersionHeader = "MCP-Protocol-Version";

    /// <summary>From this version on, a client has no session, and cancels a request by closing its response.</summary>
    private const string SessionlessVersion = "2026-07-28";

    private readonly IServiceProvider _application;
    private readonly CancellationToken _stopping;
    private readonly IridiumMcpOptions _options;
    private readonly IridiumAccess _access;
    private readonly DeploymentTools _deployments;
    private readonly RequestDelegate _transport;

    public HttpEndpoint(IServiceProvider application, IridiumMcpOptions options)
    {
        _application = application;
        _options = options;
        _access = new IridiumAccess(application);
        _deployments = new DeploymentTools(options.Deployments);
        var lifetime = application.GetRequiredService<IHostApplicationLifetime>();
        _stopping = lifetime.ApplicationStopping;
        IServiceCollection services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(new SdkLog(application.GetRequiredService<ILoggerFactory>()))
            .AddSingleton(lifetime)
            .AddLogging()
            .AddRoutingCore();
        services
            .AddMcpServer()
            .WithHttpTransport(transport =>
            {
                transport.Stateless = true;
                transport.ConfigureSessionOptions = (context, server, _) =>
                {
                    context.Features.GetRequiredFeature<ToolServer>().Configure(server);
                    return Task.CompletedTask;
                };
            });
        ServiceProvider container = services.BuildServiceProvider();
        var routes = new PrivateRoutes(container);
        routes.MapMcp();
        _transport = routes.DataSources.SelectMany(source => source.Endpoints).Single().RequestDelegate!;
        lifetime.ApplicationStopped.Register(container.Dispose);
    }

    public async Task ServeAsync(HttpContext context)
    {
        try
        {
            IridiumCaller caller = await _access.AuthorizeAsync(context, IridiumRoles.Call);
            var calls = new CallerCalls(ClientOf(caller), caller, IdentityOf(caller, context.User), _options);
            await _access.AdmitAsync(context, caller.Tenant, MaxBodyBytes, () => ServeAsync(context, calls));
        }
        catch (BadHttpRequestException rejected)
        {
            if (context.Response.HasStarted)
                context.Abort();
            else
                await RejectAsync(context.Response, rejected.StatusCode, rejected.Message);
        }
        catch (StoreUnavailableException outage) when (!context.Response.HasStarted)
        {
            await RejectAsync(context.Response, StatusCodes.Status503ServiceUnavailable, outage.Message);
        }
    }

    /// <summary>An identity provider gives several users the same name, but never the same subject.</summary>
    private static string IdentityOf(IridiumCaller caller, ClaimsPrincipal user) =>
        (user.FindFirst("sub") ?? user.FindFirst(ClaimTypes.NameIdentifier)) is { } subject
            ? $"{subject.Issuer}\n{subject.Value}"
            : caller.Name;

    /// <summary>Reads a request's message, and leaves it for the SDK, which also reports an invalid one.</summary>
    private static async Task<JsonRpcMessage?> PeekAsync(HttpRequest request)
    {
        try
        {
            return await JsonSerializer.DeserializeAsync<JsonRpcMessage>(
                request.Body,
                McpJsonUtilities.DefaultOptions,
                request.HttpContext.RequestAborted
            );
        }
        catch (JsonException)
        {
            return null;
        }
        finally
        {
            request.Body.Position = 0;
        }
    }

    private static Task RejectAsync(HttpResponse response, int status, string message)
    {
        response.StatusCode = status;
        if (status == StatusCodes.Status401Unauthorized)
            response.Headers.WWWAuthenticate = "Bearer";
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
            response.Headers.RetryAfter = "1";
        var error = new JsonObject { ["code"] = ServerError, ["message"] = message };
        if (response.Headers["Iridium-Limit"] is [var limit])
            error["data"] = new JsonObject { ["limit"] = limit };
        var reply = new JsonObject
        {
            ["jsonrpc"] = "2.0",
            ["id"] = null,
            ["error"] = error,
        };
        response.ContentType = "application/json";
        return response.WriteAsync(reply.ToJsonString());
    }

    private async Task ServeAsync(HttpContext context, CallerCalls calls)
    {
        bool isSessionless = string.CompareOrdinal(context.Request.Headers[VersionHeader], SessionlessVersion) >= 0;
        context.Features.Set(isSessionless ? ServeAlone(context, calls) : await ServeInSessionAsync(context, calls));
        try
        {
            await _transport(context);
        }
        // The SDK reads the parameters of initialize before any handler has them.
        catch (JsonException invalid)
        {
            throw new BadHttpRequestException($"The parameters are invalid: {Excerpt.Of(invalid.Message, 300)}");
        }
    }

    private ToolServer ServeAlone(HttpContext context, CallerCalls calls)
    {
        CancellationToken closed = context.RequestAborted;
        return new ToolServer(calls, _deployments, _options, session: Guid.NewGuid().ToString("N"))
        {
            HasClosedResponse = () => closed.IsCancellationRequested && !_stopping.IsCancellationRequested,
        };
    }

    /// <remarks>
    /// A session is only a random text that tells the request ids of two clients apart, so the SDK does not see it. A
    /// cancellation is applied here, because the SDK ends a stateless request without waiting for its handlers.
    /// </remarks>
    private async Task<ToolServer> ServeInSessionAsync(HttpContext context, CallerCalls calls)
    {
        var server = new ToolServer(calls, _deployments, _options, $"{context.Request.Headers[SessionHeader]}");
        context.Request.Headers.Remove(SessionHeader);
        switch (await PeekAsync(context.Request))
        {
            case JsonRpcRequest { Method: RequestMethods.Initialize }:
                context.Response.Headers[SessionHeader] = Guid.NewGuid().ToString("N");
                break;
            case JsonRpcNotification { Method: NotificationMethods.CancelledNotification } cancelled:
                await server.OnCancelledAsync(cancelled, _stopping);
                break;
        }
        return server;
    }

    private IridiumClient ClientOf(IridiumCaller caller)
    {
        try
        {
            return _application.GetRequiredService<IridiumClient>().ForTenant(caller.Tenant);
        }
        catch (ArgumentException invalid)
        {
            throw new BadHttpRequestException(Replies.MessageOf(invalid));
        }
    }

    /// <summary>Receives the SDK's endpoint, which is not part of the application's routes.</summary>
    private sealed class PrivateRoutes(IServiceProvider services) : IEndpointRouteBuilder
    {
        public IServiceProvider ServiceProvider => services;

        public ICollection<EndpointDataSource> DataSources { get; } = [];

        public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(services);
    }
}
