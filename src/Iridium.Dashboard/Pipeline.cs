using System.Text;
using Iridium.AspNetCore;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.Dashboard.Pages;
using Iridium.Palladium;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;

namespace Iridium.Dashboard;

/// <summary>What happens around every page and action: access control, admission and errors.</summary>
internal sealed class Pipeline(IServiceProvider services, Site site)
{
    private readonly IridiumAccess _access = new(services);
    private readonly IridiumApiOptions _limits = services.GetRequiredService<IOptions<IridiumApiOptions>>().Value;

    public async Task RunAsync(HttpContext context, DashboardRoute route)
    {
        HttpRequest request = context.Request;
        Words.Use(context);
        // A site that has opened the dashboard in a window loses its handle, with which it could time the pages.
        context.Response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        context.Response.Headers["Referrer-Policy"] = "same-origin";
        if (route.Path.Length == 0 && (request.PathBase + request.Path).ToUriComponent() is [.., not '/'] path)
        {
            context.Response.Redirect($"./{path[(path.LastIndexOf('/') + 1)..]}/{request.QueryString}");
            return;
        }
        if (ForeignLink.NeedsConfirmation(request, site.Options))
        {
            // A browser discards a prefetched error, and loads the page when the user asks for it.
            if (ForeignLink.IsPrefetch(request))
                context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await WriteAsync(context, route, Pages.LinkPage.Render(context, site.Options, route));
            return;
        }
        try
        {
            IridiumCaller caller = await AuthorizeAsync(context, route);
            if (route.Path.Length == 0 && site.HomeOf(caller) is { Path: [_, ..] } home)
            {
                if (home.Audience != Audience.Customers)
                {
                    context.Response.Redirect($"./{home.Path}{request.QueryString}");
                    return;
                }
                // A product's frame loads this address each time, so the console saves it a redirect.
                route = home;
            }
            await _access.AdmitAsync(
                context,
                route.IsClusterWide ? null : caller.Tenant,
                _limits.MaxSourceBytes,
                async () => await WriteAsync(context, route, await RenderAsync(context, route, caller)),
                route.IsCostly
            );
        }
        catch (Exception failure) when (StatusOf(failure) is { } status)
        {
            context.Response.StatusCode = status;
            await WriteAsync(context, route, ErrorPage.Render(context, site.Options, route, null, failure));
        }
    }

    /// <summary>Serves a route that needs no identity.</summary>
    public async Task RunAnonymousAsync(HttpContext context, Func<HttpContext, IridiumDashboardOptions, Task> serve)
    {
        await _access.ThrottleAnonymousAsync(context);
        await serve(context, site.Options);
    }

    /// <summary>Keeps a token in the browser, and records whose it is. The next page shows any rejection.</summary>
    public async Task SignInAsync(HttpContext context)
    {
        await _access.ThrottleAnonymousAsync(context);
        string token;
        try
        {
            token = await TokenSignIn.SubmitAsync(context, site.Options);
        }
        catch (BadHttpRequestException rejected)
        {
            context.Response.StatusCode = rejected.StatusCode;
            if (rejected.StatusCode == StatusCodes.Status403Forbidden)
                _access.LogRefusal(context, rejected.Message);
            return;
        }
        if (token.Length == 0)
            return;
        try
        {
            await TokenSignIn.ApplyAsync(context, token);
            await _access.AuthorizeAsync(context, ApiRoute.AnyTenantRole);
        }
        catch (Exception refusal) when (refusal is BadHttpRequestException or StoreUnavailableException)
        {
            return;
        }
        RequestAudit audit = context.Features.GetRequiredFeature<RequestAudit>();
        audit.IsNotable = true;
        audit.Detail = "signed in";
        audit.Complete();
    }

    private async Task<IridiumCaller> AuthorizeAsync(HttpContext context, DashboardRoute route)
    {
        if (site.Options.AllowsTokenSignIn)
            await TokenSignIn.ApplyAsync(context);
        string? tenant = context.Request.Query["tenant"].FirstOrDefault() is { Length: > 0 } named ? named : null;
        bool isTrustedFrame = ForeignLink.IsTrustedFrame(context.Request, site.Options);
        return await _access.AuthorizeAsync(context, route.Role, tenant, route.IsClusterWide, isTrustedFrame);
    }

    private async Task<Html> RenderAsync(HttpContext context, DashboardRoute route, IridiumCaller caller)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        deadline.CancelAfter(_limits.RequestTimeout);
        var visit = new Visit(context, caller, site, route.Path, deadline.Token);
        // Only the parts that an operator's page shares with the console could be translated.
        if (!visit.IsConsole)
            Words.UseEnglish();
        try
        {
            if (HttpMethods.IsPost(context.Request.Method))
                await ReadFormAsync(context, route, deadline.Token);
            SetHeaders(context.Response, route);
            return await route.Render(visit);
        }
        catch (Exception failure) when (StatusOf(failure) is { } status)
        {
            string? limit = (failure as QuotaExceededException)?.Limit ?? (failure as PayloadTooLargeException)?.Limit;
            // The progress of a plan precedes its failure.
            if (!context.Response.HasStarted)
            {
                context.Response.StatusCode = status;
                context.Response.Headers["Iridium-Limit"] = limit;
            }
            return ErrorPage.Render(context, site.Options, route, visit, failure);
        }
    }

    private void SetHeaders(HttpResponse response, DashboardRoute route)
    {
        response.Headers.ContentSecurityPolicy = ContentPolicy.Of(site.Options, isEditor: route.Path == "editor");
        response.ContentType = "text/html; charset=utf-8";
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.CacheControl = "no-store";
    }

    private async Task WriteAsync(HttpContext context, DashboardRoute route, Html body)
    {
        HttpResponse response = context.Response;
        if (!response.HasStarted)
            SetHeaders(response, route);
        using var writing = new CancellationTokenSource(_limits.RequestTimeout);
        try
        {
            // In one write, so that the whole page is charged while it waits.
            await response.Body.WriteAsync(Encoding.UTF8.GetBytes(Site.Unlink(body.ToString())), writing.Token);
        }
        catch (OperationCanceledException)
        {
            context.Abort();
        }
    }

    private Task ReadFormAsync(HttpContext context, DashboardRoute route, CancellationToken cancellationToken)
    {
        if (site.Options.IsReadOnly && route.Role != IridiumRoles.Read)
            throw new BadHttpRequestException(T("This dashboard is read-only."), StatusCodes.Status403Forbidden);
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
