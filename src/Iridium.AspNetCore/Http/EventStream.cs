using System.Globalization;
using System.Text.Json;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Hosting;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// Writes server-sent events. A stream ends with an <c>end</c> or a <c>problem</c> event; any other end is a broken
/// connection.
/// </summary>
/// <remarks>
/// <c>TypedResults.ServerSentEvents</c> has no heartbeats, which keep proxies from closing a quiet stream.
/// </remarks>
internal static class EventStream
{
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(10);

    /// <param name="name">The type of the events.</param>
    /// <param name="idOf">Gives what a client sends as <c>Last-Event-ID</c> to continue after an item.</param>
    public static async Task WriteAsync<T>(
        ApiRequest request,
        string name,
        Func<CancellationToken, IAsyncEnumerable<T>> open,
        Func<T, long>? idOf = null
    )
    {
        HttpContext context = request.Context;
        CancellationToken stopping = context
            .RequestServices.GetRequiredService<IHostApplicationLifetime>()
            .ApplicationStopping;
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation, stopping);
        context.Response.ContentType = "text/event-stream";
        context.Response.Headers["X-Accel-Buffering"] = "no";
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        await using IAsyncEnumerator<T> items = open(reading.Token).GetAsyncEnumerator(reading.Token);
        Task<bool> next = items.MoveNextAsync().AsTask();
        try
        {
            await SendAsync(request, ":");
            for (; await WaitAsync(request, next); next = items.MoveNextAsync().AsTask())
                await SendAsync(
                    request,
                    $"event: {name}\n{(idOf is null ? "" : $"id: {idOf(items.Current)}\n")}data: "
                        + $"{ToJson(items.Current)}"
                );
            await SendAsync(request, "event: end\ndata: {}");
        }
        catch (Exception failure)
            when (!request.Cancellation.IsCancellationRequested
                && (
                    stopping.IsCancellationRequested
                        ? ApiProblem.Unavailable("The node is shutting down.")
                        : ApiProblem.From(failure)
                )
                    is { } problem
            )
        {
            await SendAsync(request, $"event: problem\ndata: {ToJson(problem.ToBody())}");
        }
        finally
        {
            // An enumerator cannot be disposed while it is moving.
            await reading.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<bool> WaitAsync(ApiRequest request, Task<bool> next)
    {
        while (true)
        {
            request.RenewDeadline(Heartbeat);
            await ((Task)next).WaitAsync(Heartbeat).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (await HasLostAccessAsync(request.Context))
                throw ApiProblem.InvalidToken();
            if (next.IsCompleted)
                return await next;
            await SendAsync(request, ":");
        }
    }

    /// <summary>A stream must not outlive its token, whether that is one of Iridium's or a JWT.</summary>
    private static async ValueTask<bool> HasLostAccessAsync(HttpContext context) =>
        context.RequestServices.GetService<TokenCache>() is { } tokens
        && TokenCache.SecretOf(context.Request) is { } secret
            ? await tokens.ValidateAsync(secret) is null
            : context.Request.Headers.Authorization.Count > 0
                && long.TryParse(context.User.FindFirst("exp")?.Value, CultureInfo.InvariantCulture, out long expiry)
                && expiry
                    < (context.RequestServices.GetService<TimeProvider>() ?? TimeProvider.System)
                        .GetUtcNow()
                        .ToUnixTimeSeconds();

    private static string ToJson<T>(T value) => JsonSerializer.Serialize(value, ApiJson.Options);

    private static Task SendAsync(ApiRequest request, string message)
    {
        request.RenewDeadline();
        return request.Context.Response.WriteAsync($"{message}\n\n", request.Cancellation);
    }
}
