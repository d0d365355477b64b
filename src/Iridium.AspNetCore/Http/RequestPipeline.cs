using System.Threading.RateLimiting;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Responses;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// What happens around every route: access control, limits, errors as problem details, and the audit log.
/// </summary>
internal sealed partial class RequestPipeline
{
    /// <summary>
    /// Compiling and replaying are queued for the whole node. With this limit, no caller can fill those queues.
    /// </summary>
    private const int MaxCostlyPerCaller = 4;

    private const int MaxCostlyQueuedPerCaller = 200;

    private readonly PartitionedRateLimiter<string> _costly = Limit(
        caller => caller,
        MaxCostlyPerCaller,
        MaxCostlyQueuedPerCaller
    );
    private readonly IServiceProvider _services;
    private readonly IridiumApiOptions _options;
    private readonly AccessGate _gate;
    private readonly MemoryBudget _budget;
    private readonly PartitionedRateLimiter<string> _limiter;
    private readonly ILogger _logger;

    public RequestPipeline(IServiceProvider services)
    {
        _services = services;
        _options = Validate(services.GetRequiredService<IOptions<IridiumApiOptions>>().Value);
        _gate = new AccessGate(services);
        _budget = new MemoryBudget(_options.MaxBufferedBytes);
        _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("Iridium.Api");
        _limiter = PartitionedRateLimiter.CreateChained(
            Limit(caller => caller, _options.MaxConcurrentRequestsPerCaller),
            Limit(_ => "", _options.MaxConcurrentRequests)
        );
    }

    // Resolved on first use, because resolving it while routes are mapped could start the actor system too early.
    private IIridiumClient Client => field ??= _services.GetRequiredService<IIridiumClient>();

    public async Task RunAsync(HttpContext context, ApiRoute route)
    {
        Caller? caller = null;
        string tenant = "";
        ApiRequest? request = null;
        try
        {
            ApiJson.ProtectResponse(context.Response);
            (caller, tenant) = await _gate.AdmitAsync(
                context,
                route.Roles,
                route.IsClusterWide,
                context.Request.RouteValues["tenant"] as string
            );
            string account = caller.IsBound ? $"tenant {tenant}" : $"user {caller.Name}";
            using RateLimitLease lease = _limiter.AttemptAcquire(account);
            if (!lease.IsAcquired)
                throw ApiProblem.Overloaded(
                    "Too many requests are in flight (IridiumApiOptions.MaxConcurrentRequests and "
                        + "MaxConcurrentRequestsPerCaller). Retry later."
                );
            CheckQuery(context.Request, route);
            request = new ApiRequest(context, route, caller, Client.ForTenant(tenant), _options, _budget.For(account));
            using RateLimitLease? turn = route.IsCostly ? await WaitForTurnAsync(request, account) : null;
            context.Response.StatusCode = route.Handler.Status;
            await route.Handler.RunAsync(request);
        }
        // An archive that fails midway ends with its reason. The server delivers that before it breaks the connection,
        // which aborting the request would not.
        catch (Exception failure)
            when (!(failure is IridiumException && route.Handler.IsBinary && context.Response.HasStarted))
        {
            await FailAsync(context, failure, caller);
        }
        finally
        {
            request?.Dispose();
            if (caller is not null && route.Method != HttpMethods.Get)
                _gate.Audit.Changed(
                    context,
                    route.IsTraffic ? LogLevel.Debug : LogLevel.Information,
                    caller,
                    tenant,
                    request?.AuditDetail
                );
        }
    }

    private async Task<RateLimitLease> WaitForTurnAsync(ApiRequest request, string account)
    {
        try
        {
            RateLimitLease turn = await _costly.AcquireAsync(account, 1, request.Cancellation);
            request.RenewDeadline();
            if (turn.IsAcquired)
                return turn;
        }
        catch (OperationCanceledException)
        {
            // The request has had no effect, which a timeout would not tell.
        }
        throw ApiProblem.Overloaded(
            $"Too many deploys, plans or replays of this caller are waiting. Send at most {MaxCostlyPerCaller} at once."
        );
    }

    private static void CheckQuery(HttpRequest request, ApiRoute route)
    {
        if (!request.QueryString.HasValue || route.Pattern.Contains('*'))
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

    private async Task FailAsync(HttpContext context, Exception failure, Caller? caller)
    {
        if (context.Response.HasStarted)
            context.Abort();
        else if (context.RequestAborted.IsCancellationRequested)
            context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
        else
            await ProblemOf(context, failure, caller).WriteAsync(context.Response);
    }

    private ApiProblem ProblemOf(HttpContext context, Exception failure, Caller? caller)
    {
        if (ApiProblem.From(failure, showsState: caller?.HasAny(IridiumRoles.Read) == true) is { } problem)
            return problem;
        if (failure is OperationCanceledException or ObjectDisposedException)
        {
            return _services.GetRequiredService<IIridiumCluster>().Status is { IsReady: false } status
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

    private static PartitionedRateLimiter<string> Limit(Func<string, string> partition, int permits, int queued = 0) =>
        PartitionedRateLimiter.Create<string, string>(caller =>
            RateLimitPartition.GetConcurrencyLimiter(partition(caller), _ => new ConcurrencyLimiterOptions
            {
                PermitLimit = permits,
                QueueLimit = queued,
            })
        );

    private static IridiumApiOptions Validate(IridiumApiOptions options) =>
        options
            is {
                    MaxBodyBytes: > 0,
                    MaxSourceBytes: > 0,
                    MaxDeployBytes: > 0,
                    MaxJsonValues: > 0,
                    MaxBufferedBytes: > 0,
                    MaxConcurrentRequests: > 0
                }
                and { MaxConcurrentRequestsPerCaller: > 0, RequestTimeout: { Ticks: > 0, TotalDays: <= 1 } }
            ? options
            : throw new OptionsValidationException(
                Options.DefaultName,
                typeof(IridiumApiOptions),
                ["Every limit of IridiumApiOptions must be above zero, and RequestTimeout at most a day."]
            );

    [LoggerMessage(1, LogLevel.Error, "{Route} failed (request {Request}).")]
    private static partial void LogFailure(ILogger logger, Exception failure, string? route, string request);
}
