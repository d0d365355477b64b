using System.Text.Json;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using Microsoft.Extensions.Options;

namespace Iridium.AspNetCore.Routes;

/// <summary>Calls, sends, results, cancellations and queries.</summary>
internal sealed class CallRoutes(IServiceProvider services)
{
    public static readonly ApiParameter IdempotencyKey = new(
        "Idempotency-Key",
        "string",
        "Up to 256 bytes. Requests with the same key run the function once and get the same result.",
        IsHeader: true
    );

    public static readonly ApiParameter Timeout = new(
        "timeout",
        "string",
        "How long to wait, such as 10s, up to 60m. It never aborts the call."
    );

    public static readonly ApiParameter Delay = new(
        "delay",
        "string",
        "How long after it is committed the call runs, such as 90s or 7d."
    );

    private static readonly ApiParameter Wait = new(
        "wait",
        "string",
        "How long to wait for the result, such as 30s, up to 60m. The default is not to wait."
    );

    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    private IridiumOptions Runtime => field ??= services.GetRequiredService<IOptions<IridiumOptions>>().Value;

    public ApiRoute[] All =>
        [
            new(
                "call",
                "POST",
                "/call/{deployment}[/{key}]/{function}",
                IridiumRoles.Call,
                "Calls a function and returns its result. "
                    + "The body is an object of named arguments, an array of positional ones, or empty.",
                ApiHandler.Json(CallAsync) with
                {
                    Body = typeof(JsonElement),
                }
            )
            {
                Parameters = [IdempotencyKey, Timeout, Delay],
                IsTraffic = true,
            },
            new(
                "send",
                "POST",
                "/send/{deployment}[/{key}]/{function}",
                IridiumRoles.Call,
                "Queues a call, and returns its id once it is committed.",
                ApiHandler.Json(SendAsync) with
                {
                    Body = typeof(JsonElement),
                    Status = 202,
                }
            )
            {
                Parameters = [IdempotencyKey, Delay, Timeout],
                IsTraffic = true,
            },
            new(
                "getResult",
                "GET",
                "/calls/{id}",
                IridiumRoles.Call,
                "Returns a call's result, or 202 while the call is pending.",
                new ApiHandler(GetResultAsync, null, typeof(JsonElement))
            )
            {
                Parameters = [Wait],
            },
            new(
                "cancel",
                "DELETE",
                "/calls/{id}",
                IridiumRoles.Call | IridiumRoles.Operate,
                "Removes a queued call, or raises CancelledError in one that has started.",
                ApiHandler.Json(async request => new Cancellation(
                    await request.Client.CancelAsync(CallIdOf(request), request.Cancellation)
                ))
            ),
            new(
                "query",
                "POST",
                "/query/{deployment}[/{key}]",
                IridiumRoles.Read,
                "Evaluates a Python expression on a copy of the program, and returns its value.",
                ApiHandler.Json<QueryBody, JsonElement>(QueryAsync)
            )
            {
                IsTraffic = true,
            },
        ];

    private async Task<JsonElement> CallAsync(ApiRequest request)
    {
        (ProgramHandle program, JsonArguments arguments, CallOptions options) = await PrepareAsync(request);
        return await program.CallAsync<JsonElement>(
            request.Segment("function"),
            [arguments],
            options,
            request.Cancellation
        );
    }

    private async Task<AcceptedCall> SendAsync(ApiRequest request)
    {
        (ProgramHandle program, JsonArguments arguments, CallOptions options) = await PrepareAsync(request);
        CallId id = await program.SendAsync(request.Segment("function"), [arguments], options, request.Cancellation);
        request.Context.Response.Headers.Location = $"{request.BasePath}/calls/{id}";
        return new AcceptedCall(id.ToString());
    }

    private async Task<JsonElement> QueryAsync(ApiRequest request, QueryBody body)
    {
        request.RenewDeadline(Runtime.Limits.CallTimeout < MaxWait ? Runtime.Limits.CallTimeout : MaxWait);
        ProgramHandle program = await ProgramRoutes.FindAsync(request);
        return await program.QueryAsync<JsonElement>(body.Expression, request.Cancellation);
    }

    public static CallId CallIdOf(ApiRequest request) =>
        CallId.TryParse(request.Segment("id"), out CallId? id)
            ? id
            : throw ApiProblem.BadRequest("This is not a call id. Pass the whole id that a send returned.");

    private static async Task GetResultAsync(ApiRequest request)
    {
        CallId id = CallIdOf(request);
        TimeSpan wait = request.Time(Wait, MaxWait) ?? TimeSpan.Zero;
        request.RenewDeadline(wait);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation);
        try
        {
            // A result that exists is returned however short the wait is.
            bool isCompleted = await request.Client.IsCompletedAsync(id, request.Cancellation);
            if (!isCompleted)
                waiting.CancelAfter(wait);
            if (isCompleted || wait > TimeSpan.Zero)
            {
                await request.WriteAsync(await request.Client.GetResultAsync<JsonElement>(id, waiting.Token));
                return;
            }
        }
        catch (OperationCanceledException)
            when (waiting.IsCancellationRequested && !request.Cancellation.IsCancellationRequested)
        {
            // The call is still pending.
        }
        request.Context.Response.StatusCode = StatusCodes.Status202Accepted;
        await request.WriteAsync(new AcceptedCall(id.ToString()));
    }

    private async Task<(ProgramHandle, JsonArguments, CallOptions)> PrepareAsync(ApiRequest request)
    {
        var options = new CallOptions
        {
            IdempotencyKey = request.Text(IdempotencyKey),
            Timeout = request.Time(Timeout, MaxWait),
            Delay = request.Time(Delay, Duration.Max) ?? TimeSpan.Zero,
        };
        if (options.Timeout == TimeSpan.Zero)
            throw ApiProblem.BadRequest("'timeout' must be above zero. To make a call without waiting, use /send.");
        ProgramHandle program = request.Client.GetProgram(request.Segment("deployment"), request.Segment("key"));
        JsonArguments arguments;
        using (JsonDocument? body = await JsonBody.ReadAsync(request, request.Options.MaxBodyBytes))
            arguments = new JsonArguments(body?.RootElement ?? default);
        request.ReleaseParsed();
        request.RenewDeadline(
            options.Timeout ?? (Runtime.Limits.CallTimeout < MaxWait ? Runtime.Limits.CallTimeout : MaxWait)
        );
        return (program, arguments, options);
    }
}
