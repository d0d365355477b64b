using System.Globalization;
using System.Text;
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
        // Once the stream has begun, it can no longer be a 429.
        if (request.Ticket.Account.IsFull)
            throw ApiProblem.NoRoomForResponse(hasHadEffect: false);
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
            {
                // One line of output can wake a thousand streams.
                await request.Ticket.TakeTurnAsync().WaitAsync(request.Cancellation);
                string id = idOf is null ? "" : $"id: {idOf(items.Current)}\n";
                await SendAsync(request, $"event: {name}\n{id}data: ", ToJson(items.Current));
                request.Ticket.EndTurn();
            }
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
            await SendAsync(request, "event: problem\ndata: ", ToJson(problem.ToBody()));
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

    private static byte[] ToJson<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, ApiJson.Options);

    /// <summary>
    /// Writes a message at once, so that one for which there is no room leaves no part in the stream.
    /// </summary>
    private static ValueTask SendAsync(ApiRequest request, string start, ReadOnlySpan<byte> json = default)
    {
        request.RenewDeadline();
        byte[] message = [.. Encoding.UTF8.GetBytes(start), .. json, .. "\n\n"u8];
        return request.Context.Response.Body.WriteAsync(message, request.Cancellation);
    }
}
