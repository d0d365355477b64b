using System.Text;
using Iridium.AspNetCore;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Routes;
using Iridium.Palladium;
using Microsoft.Extensions.Options;

namespace Iridium.Dashboard.Web;

/// <param name="Role">The role that a caller needs.</param>
internal sealed record DashboardRoute(
    string Path,
    IridiumRoles Role,
    Func<Visit, Task<Html>> Render,
    bool IsClusterWide = false,
    bool IsAudited = false
)
{
    /// <summary>
    /// Whether it only waits for a program. Every other page and action compiles, replays or renders.
    /// </summary>
    public bool IsTraffic => Path is "call" or "query" or "input";
}

/// <summary>Renders the response to a request that has failed. The response's status code is already set.</summary>
/// <param name="visit">Null if the caller was not admitted.</param>
internal delegate Html ErrorRenderer(
    HttpContext context,
    IridiumDashboardOptions options,
    DashboardRoute route,
    Visit? visit,
    Exception failure
);

/// <summary>What happens around every page and action: access control, admission, errors and the audit log.</summary>
/// <param name="renderLink">Renders what a link from another site shows in place of its page.</param>
internal sealed class Pipeline(
    IServiceProvider services,
    IridiumDashboardOptions options,
    ErrorRenderer renderError,
    Func<HttpContext, IridiumDashboardOptions, DashboardRoute, Html> renderLink
)
{
    private readonly IridiumAccess _access = new(services);
    private readonly IridiumApiOptions _limits = services.GetRequiredService<IOptions<IridiumApiOptions>>().Value;
    private readonly RequestPipeline _streams = new(services);
    private readonly HistoryCache _histories = new();
    private readonly BackgroundReads _reads = new();
    private readonly ActivityCache _activity = new();

    public async Task RunAsync(HttpContext context, DashboardRoute route)
    {
        HttpRequest request = context.Request;
        // A site that has opened the dashboard in a window loses its handle, with which it could time the pages.
        context.Response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        context.Response.Headers["Referrer-Policy"] = "same-origin";
        if (route.Path.Length == 0 && (request.PathBase + request.Path).ToUriComponent() is [.., not '/'] path)
        {
            context.Response.Redirect($"./{path[(path.LastIndexOf('/') + 1)..]}/{request.QueryString}");
            return;
        }
        if (route.Path.Length == 0 && SiteMap.SectionsOf(options).First().Page is [_, ..] first)
        {
            context.Response.Redirect($"./{first}{request.QueryString}");
            return;
        }
        if (ForeignLink.NeedsConfirmation(request, options))
        {
            // A browser discards a prefetched error, and loads the page when the user asks for it.
            if (ForeignLink.IsPrefetch(request))
                context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await WriteAsync(context, route, renderLink(context, options, route));
            return;
        }
        try
        {
            IridiumCaller caller = await AuthorizeAsync(context, route);
            if (route.Path == "program" && request.Headers.Accept == "text/event-stream")
            {
                await FollowAsync(context, caller);
                return;
            }
            await _access.AdmitAsync(
                context,
                route.IsClusterWide ? null : caller.Tenant,
                _limits.MaxSourceBytes,
                async () => await WriteAsync(context, route, await RenderAsync(context, route, caller)),
                isCostly: !route.IsTraffic
            );
        }
        catch (Exception failure) when (StatusOf(failure) is { } status)
        {
            context.Response.StatusCode = status;
            await WriteAsync(context, route, renderError(context, options, route, null, failure));
        }
    }

    /// <summary>Serves a route that needs no identity.</summary>
    public async Task RunAnonymousAsync(HttpContext context, Func<HttpContext, IridiumDashboardOptions, Task> serve)
    {
        await _access.ThrottleAnonymousAsync(context);
        await serve(context, options);
    }

    /// <summary>Tells a program's page when to load again. It evaluates nothing, and so activates nothing.</summary>
    private Task FollowAsync(HttpContext context, IridiumCaller caller)
    {
        ProgramId program = ProgramId.Parse(caller.Tenant, $"{context.Request.Query["name"]}");
        ApiRoute changes = LiveRoutes.Follow with
        {
            Identify = _ => Task.FromResult(new Guest(caller.Tenant, caller.Name)),
        };
        return _streams.RunAsync(
            context,
            changes.Writes(request => LiveRoutes.WriteAsync(request, program, expression: null))
        );
    }

    private async Task<IridiumCaller> AuthorizeAsync(HttpContext context, DashboardRoute route)
    {
        if (options.AllowsTokenSignIn)
            await TokenSignIn.ApplyAsync(context);
        string? tenant = context.Request.Query["tenant"].FirstOrDefault() is { Length: > 0 } named ? named : null;
        bool isTrustedFrame = ForeignLink.IsTrustedFrame(context.Request, options);
        return await _access.AuthorizeAsync(context, route.Role, tenant, route.IsClusterWide, isTrustedFrame);
    }

    private async Task<Html> RenderAsync(HttpContext context, DashboardRoute route, IridiumCaller caller)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        deadline.CancelAfter(_limits.RequestTimeout);
        var visit = new Visit(context, caller, options, _histories, _reads, _activity, deadline.Token);
        Html body;
        try
        {
            if (HttpMethods.IsPost(context.Request.Method))
                await ReadFormAsync(context, route, deadline.Token);
            body = await route.Render(visit);
        }
        catch (Exception failure) when (StatusOf(failure) is { } status)
        {
            context.Response.StatusCode = status;
            if (
                ((failure as QuotaExceededException)?.Limit ?? (failure as PayloadTooLargeException)?.Limit) is
                { } limit
            )
                context.Response.Headers["Iridium-Limit"] = limit;
            body = renderError(context, options, route, visit, failure);
        }
        if (route.IsAudited)
            _access.LogChange(context, caller, visit.AuditDetail);
        return body;
    }

    private async Task WriteAsync(HttpContext context, DashboardRoute route, Html body)
    {
        HttpResponse response = context.Response;
        response.Headers.ContentSecurityPolicy = ContentPolicy.Of(options, isEditor: route.Path == "editor");
        response.ContentType = "text/html; charset=utf-8";
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.CacheControl = "no-store";
        using var writing = new CancellationTokenSource(_limits.RequestTimeout);
        try
        {
            // In one write, so that the whole page is charged while it waits.
            await response.Body.WriteAsync(Encoding.UTF8.GetBytes(SiteMap.Unlink(body.ToString())), writing.Token);
        }
        catch (OperationCanceledException)
        {
            context.Abort();
        }
    }

    private Task ReadFormAsync(HttpContext context, DashboardRoute route, CancellationToken cancellationToken)
    {
        if (options.IsReadOnly && route.Role != IridiumRoles.Read)
            throw new BadHttpRequestException("This dashboard is read-only.", StatusCodes.Status403Forbidden);
        return PostedForm.ReadAsync(context, _limits.MaxSourceBytes, cancellationToken);
    }

    /// <returns>Null for an exception that is a bug, which the host then handles.</returns>
    private static int? StatusOf(Exception failure) =>
        failure switch
        {
            BadHttpRequestException rejected => rejected.StatusCode,
            ArgumentException or InvalidDataException => StatusCodes.Status400BadRequest,
            ProgramNotFoundException or PendingCallNotFoundException => StatusCodes.Status404NotFound,
            PayloadTooLargeException => StatusCodes.Status413PayloadTooLarge,
            QuotaExceededException => StatusCodes.Status429TooManyRequests,
            PythonException => StatusCodes.Status422UnprocessableEntity,
            NodeUnavailableException or StoreUnavailableException => StatusCodes.Status503ServiceUnavailable,
            IridiumTimeoutException or OperationCanceledException => StatusCodes.Status504GatewayTimeout,
            IridiumException => StatusCodes.Status409Conflict,
            _ => null,
        };
}
