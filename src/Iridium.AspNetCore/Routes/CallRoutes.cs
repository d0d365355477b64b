using System.Text.Json;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Calls, sends, results, cancellations and queries.</summary>
internal static class CallRoutes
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

    /// <summary>Bounds how long a request can occupy a connection while it waits for a result.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    public static ApiRoute[] All =>
        [
            Post("call", "/call/{deployment}[/{key}]/{function}", IridiumRoles.Call)
                .WithSummary(
                    "Calls a function and returns its result. "
                        + "The body is an object of named arguments, an array of positional ones, or empty."
                )
                .WithParameters(IdempotencyKey, Timeout, Delay)
                .AsTraffic()
                .Accepts<JsonElement>()
                .Returns(CallAsync),
            Post("send", "/send/{deployment}[/{key}]/{function}", IridiumRoles.Call)
                .WithSummary("Queues a call, and returns its id once it is committed.")
                .WithParameters(IdempotencyKey, Delay, Timeout)
                .AsTraffic()
                .Accepts<JsonElement>()
                .WithStatus(StatusCodes.Status202Accepted)
                .Returns(SendAsync),
            Get("getResult", "/calls/{id}", IridiumRoles.Call)
                .WithSummary("Returns a call's result, or 202 while the call is pending.")
                .WithParameters(Wait)
                .Writes<JsonElement>(GetResultAsync),
            Delete("cancel", "/calls/{id}", IridiumRoles.Call | IridiumRoles.Operate)
                .WithSummary("Removes a queued call, or raises CancelledError in one that has started.")
                .Returns(async request => new Cancellation(
                    await request.Client.CancelAsync(CallIdOf(request), request.Cancellation)
                )),
            Post("query", "/query/{deployment}[/{key}]", IridiumRoles.Read)
                .WithSummary("Evaluates a Python expression on a copy of the program, and returns its value.")
                .AsTraffic()
                .Returns<QueryBody, JsonElement>(QueryAsync),
        ];

    private static async Task<JsonElement> CallAsync(ApiRequest request)
    {
        (ProgramHandle program, JsonArguments arguments, CallOptions options) = await PrepareAsync(request);
        string function = request.Segment("function");
        return await program.CallAsync<JsonElement>(function, [arguments], options, request.Cancellation);
    }

    private static async Task<AcceptedCall> SendAsync(ApiRequest request)
    {
        (ProgramHandle program, JsonArguments arguments, CallOptions options) = await PrepareAsync(request);
        CallId id = await program.SendAsync(request.Segment("function"), [arguments], options, request.Cancellation);
        request.Context.Response.Headers.Location = $"{request.BasePath}/calls/{id}";
        return new AcceptedCall(id.ToString());
    }

    private static async Task<JsonElement> QueryAsync(ApiRequest request, QueryBody body)
    {
        request.RenewDeadline(DefaultWaitOf(request));
        ProgramHandle program = await ProgramRoutes.FindAsync(request);
        return await program.QueryAsync<JsonElement>(body.Expression, request.Cancellation);
    }

    private static TimeSpan DefaultWaitOf(ApiRequest request) =>
        request.Client.Context.Options.Limits.CallTimeout is var timeout && timeout < MaxWait ? timeout : MaxWait;

    private static CallId CallIdOf(ApiRequest request) =>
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

    private static async Task<(ProgramHandle, JsonArguments, CallOptions)> PrepareAsync(ApiRequest request)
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
        JsonArguments arguments = await JsonBody.ReadArgumentsAsync(request);
        request.ReleaseParsed();
        request.RenewDeadline(options.Timeout ?? DefaultWaitOf(request));
        return (program, arguments, options);
    }
}
