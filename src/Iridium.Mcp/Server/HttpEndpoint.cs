using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Tenants;
using Iridium.AspNetCore;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Routes;
using Iridium.Mcp.Tools;
using Iridium.Palladium.Errors;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.Mcp.Server;

/// <summary>Admits an HTTP request, and has the SDK serve it.</summary>
/// <remarks>
/// The SDK keeps its options in dependency injection, one set for the whole application. Here it gets a container of
/// its own, so that an application's other MCP server and this one never see each other's tools or settings.
/// </remarks>
internal sealed class HttpEndpoint
{
    /// <summary>The SDK reads a request whole, and keeps it as a tree.</summary>
    private const int MaxBodyBytes = 1 << 20;

    /// <summary>A tool holds one page of the API at a time: its bytes, its tree and its items.</summary>
    private const int BytesPerTool = 12 << 20;

    /// <summary>The code of JSON-RPC for an error that the server defines.</summary>
    private const int ServerError = -32000;

    private readonly IridiumAccess _access;
    private readonly RequestDelegate _transport;

    public HttpEndpoint(IServiceProvider application)
    {
        _access = new IridiumAccess(application);
        var lifetime = application.GetRequiredService<IHostApplicationLifetime>();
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
                    ToolServer.Configure(server, context.Features.GetRequiredFeature<Connector>());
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
            IridiumCaller caller = await _access.AuthorizeAsync(context, IridiumRoles.Read);
            ValidateTenant(caller.Tenant);
            context.Features.Set<Connector>(aborted => Connect(context, caller, aborted));
            await _access.AdmitAsync(context, caller.Tenant, MaxBodyBytes, () => ServeAdmittedAsync(context));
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

    private static ApiClient Connect(HttpContext context, IridiumCaller caller, CancellationToken aborted)
    {
        if (RequestMeter.Current is RequestTicket ticket)
            RequestBody.Reserve(ticket, BytesPerTool);
        return InProcessApi.Connect(context, caller, aborted);
    }

    /// <summary>An operator can name any tenant in a header, and admission keeps an account for each name.</summary>
    private static void ValidateTenant(string tenant)
    {
        try
        {
            Names.ValidateTenant(tenant, null!);
        }
        catch (ArgumentException invalid)
        {
            throw new BadHttpRequestException(invalid.Message);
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

    private async Task ServeAdmittedAsync(HttpContext context)
    {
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

    /// <summary>Receives the SDK's endpoint, which is not part of the application's routes.</summary>
    private sealed class PrivateRoutes(IServiceProvider services) : IEndpointRouteBuilder
    {
        public IServiceProvider ServiceProvider => services;

        public ICollection<EndpointDataSource> DataSources { get; } = [];

        public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(services);
    }
}
