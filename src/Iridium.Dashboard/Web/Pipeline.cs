using System.Threading.RateLimiting;
using Iridium.AspNetCore;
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
);

/// <summary>Renders the response to a request that has failed. The response's status code is already set.</summary>
/// <param name="visit">Null if the caller was not admitted.</param>
internal delegate Html ErrorRenderer(
    HttpContext context,
    IridiumDashboardOptions options,
    DashboardRoute route,
    Visit? visit,
    Exception failure
);

/// <summary>What happens around every page and action: access control, limits, errors and the audit log.</summary>
internal sealed class Pipeline(IServiceProvider services, IridiumDashboardOptions options, ErrorRenderer renderError)
{
    /// <summary>Replaying and compiling take a core each, and one tenant must not take them all.</summary>
    private const int MaxRequestsPerTenant = 4;

    private const int MaxQueuedPerTenant = 100;

    private readonly IridiumAccess _access = new(services);
    private readonly IridiumApiOptions _limits = services.GetRequiredService<IOptions<IridiumApiOptions>>().Value;
    private readonly HistoryCache _histories = new();
    private readonly BackgroundReads _reads = new();
    private readonly ActivityCache _activity = new();
    private readonly PartitionedRateLimiter<string> _limiter = PartitionedRateLimiter.Create<string, string>(tenant =>
        RateLimitPartition.GetConcurrencyLimiter(tenant, _ => new ConcurrencyLimiterOptions
        {
            PermitLimit = MaxRequestsPerTenant,
            QueueLimit = MaxQueuedPerTenant,
        })
    );

    public async Task RunAsync(HttpContext context, DashboardRoute route)
    {
        HttpRequest request = context.Request;
        if (route.Path.Length == 0 && (request.PathBase + request.Path).ToUriComponent() is [.., not '/'] path)
        {
            context.Response.Redirect($"./{path[(path.LastIndexOf('/') + 1)..]}/{request.QueryString}");
            return;
        }
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        deadline.CancelAfter(_limits.RequestTimeout);
        Visit? visit = null;
        bool isPost = HttpMethods.IsPost(request.Method);
        Html body;
        // The permit also covers the form and the response, which stay in memory for as long as the client takes.
        RateLimitLease? lease = null;
        context.Response.OnCompleted(() =>
        {
            lease?.Dispose();
            return Task.CompletedTask;
        });
        try
        {
            if (options.AllowsTokenSignIn)
                await TokenSignIn.ApplyAsync(context);
            string? tenant = request.Query["tenant"].FirstOrDefault() is { Length: > 0 } named ? named : null;
            IridiumCaller caller = await _access.AdmitAsync(
                context,
                route.Role,
                tenant,
                route.IsClusterWide,
                allowsFrames: options.FrameOrigins.Count > 0
            );
            visit = new Visit(context, caller, options, _histories, _reads, _activity, deadline.Token);
            lease = await _limiter.AcquireAsync(caller.Tenant, 1, deadline.Token);
            if (!lease.IsAcquired)
                throw new BadHttpRequestException(
                    "Too many pages of this tenant are loading. Try again.",
                    StatusCodes.Status429TooManyRequests
                );
            if (isPost)
                await ReadFormAsync(context, route, deadline.Token);
            body = await route.Render(visit);
        }
        catch (Exception failure) when (StatusOf(failure) is { } status)
        {
            context.Response.StatusCode = status;
            body = renderError(context, options, route, visit, failure);
        }
        if (visit is not null && route.IsAudited)
            _access.LogChange(context, visit.Caller, visit.AuditDetail);
        context.Response.Headers.ContentSecurityPolicy = ContentPolicy.Of(options, isEditor: route.Path == "editor");
        using var writing = new CancellationTokenSource(_limits.RequestTimeout);
        await WriteAsync(context.Response, body, writing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static Task WriteAsync(HttpResponse response, Html body, CancellationToken cancellationToken)
    {
        response.ContentType = "text/html; charset=utf-8";
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.CacheControl = "no-store";
        return response.WriteAsync(body.ToString(), cancellationToken);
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
            PythonException => StatusCodes.Status422UnprocessableEntity,
            NodeUnavailableException or StoreUnavailableException => StatusCodes.Status503ServiceUnavailable,
            IridiumTimeoutException or OperationCanceledException => StatusCodes.Status504GatewayTimeout,
            IridiumException => StatusCodes.Status409Conflict,
            _ => null,
        };
}
