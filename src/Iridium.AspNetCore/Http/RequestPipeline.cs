using Iridium.Actors.Engine.Tenants;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// What happens around every route: access control, admission, errors as problem details, and the audit log.
/// </summary>
internal sealed partial class RequestPipeline(IServiceProvider services)
{
    private readonly AccessGate _gate = new(services, new Admission(services).ThrottleAsync);
    private readonly Admission _admission = new(services);
    private readonly ILogger _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("Iridium.Api");

    // Resolved on first use, because resolving it while routes are mapped could start the actor system too early.
    private IridiumClient Client => field ??= services.GetRequiredService<IridiumClient>();

    public async Task RunAsync(HttpContext context, ApiRoute route)
    {
        IridiumCaller? caller = null;
        Guest? guest = null;
        ApiRequest? request = null;
        RequestAudit? audit = null;
        try
        {
            ApiJson.ProtectResponse(context.Response);
            string? named = context.Request.RouteValues["tenant"] as string;
            RedactTrace(context);
            if (route.Identify is { } identify)
            {
                guest = await _admission.IdentifyAsync(context, identify);
                caller = CallerOf(guest);
                context.Features.Set(AuditOf(context, guest));
            }
            else
                caller = await _gate.AuthorizeAsync(context, route.Roles, route.IsClusterWide, named);
            audit = context.Features.GetRequiredFeature<RequestAudit>();
            audit.IsNotable |= guest?.IsAudited ?? (route.Method != HttpMethods.Get && !route.IsTraffic);
            // An operator must be able to inspect and suspend a tenant whose own requests fill its account.
            bool isOperating = route.IsClusterWide || (named is not null && !caller.IsBound);
            await _admission.RunAsync(context, isOperating ? null : caller.Tenant, route.IsCostly, ServeAsync);
        }
        catch (Exception failure) when (!BreaksArchive(failure))
        {
            // The gate records its own refusals. This is a URL that is forged or no longer valid.
            if (route.Identify is not null && guest is null && failure is ApiProblem { Status: < 500 } refusal)
                AuditOf(context, context.Features.Get<Guest>()).Reject(refusal);
            // A forger waits among those without an identity, and leaves the tenant's places to genuine senders.
            if (IsForged(failure))
                await _admission.ThrottleAsync(context, tenant: null);
            await FailAsync(context, route, failure, caller, ticket: null);
        }
        finally
        {
            request?.Dispose();
            audit?.Complete();
        }

        // A problem can be as large as a result, so it is written while the request is still charged. Nothing may
        // wait before that write, because no budget counts the failure meanwhile.
        async Task ServeAsync(RequestTicket ticket)
        {
            try
            {
                CheckQuery(context.Request, route);
                IridiumClient client = Client.ForTenant(caller.Tenant);
                request = new ApiRequest(context, route, caller, guest, client, _admission.Options, ticket);
                request.RenewDeadline();
                context.Response.StatusCode = route.Status;
                await route.Handler(request);
            }
            catch (Exception failure) when (!BreaksArchive(failure) && !IsForged(failure))
            {
                await FailAsync(context, route, failure, caller, ticket);
            }
        }

        bool IsForged(Exception failure) => guest is not null && failure is ApiProblem { Status: 401 };

        // An archive that fails midway ends with its reason. The server delivers that before it breaks the connection,
        // which aborting the request would not.
        bool BreaksArchive(Exception failure) =>
            failure is IridiumException && route.Result == typeof(Stream) && context.Response.HasStarted;
    }

    private static IridiumCaller CallerOf(Guest guest) =>
        new(guest.Name, IridiumRoles.None, guest.Tenant, [guest.Tenant]);

    /// <summary>OpenTelemetry has put the path into the request's span.</summary>
    private static void RedactTrace(HttpContext context)
    {
        const string Tag = "url.path";
        if (context.Features.Get<IHttpActivityFeature>()?.Activity is { } span && span.GetTagItem(Tag) is string path)
            span.SetTag(Tag, UrlSecret.Redact(path));
    }

    private static void CheckQuery(HttpRequest request, ApiRoute route)
    {
        if (!request.QueryString.HasValue || route.Pattern.Contains('*') || route.Identify is not null)
            return;
        string[] known =
        [
            .. route.Parameters.Where(parameter => !parameter.IsHeader).Select(parameter => parameter.Name),
        ];
        if (request.Query.Keys.Except(known).FirstOrDefault() is not { } unknown)
            return;
        throw ApiProblem.BadRequest(
            $"'{ApiRequest.Shorten(unknown)}' is not a query parameter of this route, which has "
                + $"{(known.Length == 0 ? "none" : string.Join(", ", known))}."
        );
    }

    /// <remarks>A tenant can make any number of links, so all its guests have one share of the log.</remarks>
    /// <param name="guest">Null if the URL is forged.</param>
    private RequestAudit AuditOf(HttpContext context, Guest? guest) =>
        guest is null
            ? new(_gate.Audit, context, caller: null)
            : new(_gate.Audit, context, CallerOf(guest))
            {
                Source = $"guests of {guest.Tenant}",
                Detail = guest.Detail,
            };

    /// <param name="ticket">Null if the request was not admitted.</param>
    private async Task FailAsync(
        HttpContext context,
        ApiRoute route,
        Exception failure,
        IridiumCaller? caller,
        RequestTicket? ticket
    )
    {
        if (context.Response.HasStarted)
            context.Abort();
        else if (context.RequestAborted.IsCancellationRequested)
            context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
        else
        {
            ApiProblem problem = ProblemOf(context, failure, caller);
            if (caller is not null && problem.Status is 401 or 403 or 410)
                context.Features.Get<RequestAudit>()?.Reject(problem);
            if (ticket is not null && problem.Limit is { } limit)
            {
                ticket.ReleasePermit();
                await _admission.RejectAsync(context, ticket.Account, limit);
            }
            await (route.WriteProblem?.Invoke(context, problem) ?? problem.WriteAsync(context.Response));
        }
    }

    private ApiProblem ProblemOf(HttpContext context, Exception failure, IridiumCaller? caller)
    {
        if (ApiProblem.From(failure, showsState: caller?.HasAny(IridiumRoles.Read) == true) is { } problem)
            return problem;
        if (failure is OperationCanceledException or ObjectDisposedException)
        {
            return services.GetRequiredService<IridiumCluster>().Status is { IsReady: false } status
                ? ApiProblem.Unavailable($"The node is not ready: {status.Reason}")
                : new ApiProblem(504, "timeout", "The request did not complete in time. It may still take effect.");
        }
        LogFailure(_logger, failure, context.GetEndpoint()?.DisplayName, context.TraceIdentifier);
        return new ApiProblem(
            500,
            "internal-error",
            $"The request failed because of a bug. The node's log has the details, under {context.TraceIdentifier}."
        );
    }

    [LoggerMessage(1, LogLevel.Error, "{Route} failed (request {Request}).")]
    private static partial void LogFailure(ILogger logger, Exception failure, string? route, string request);
}
