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
    /// <summary>Well within the minute after which proxies commonly close a silent response.</summary>
    private const int HeartbeatMilliseconds = 10_000;

    public static readonly ApiParameter LastEventId = new(
        "Last-Event-ID",
        "integer",
        "The id of the last event received. It overrides the start that the query gives.",
        IsHeader: true
    );

    /// <summary>Heartbeats fall on whole seconds, so that many streams wake a thread once.</summary>
    private static TimeSpan TimeToHeartbeat =>
        TimeSpan.FromMilliseconds(HeartbeatMilliseconds - Environment.TickCount64 % 1000);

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
        // A proxy that compresses the stream holds events back until it has a block.
        context.Response.Headers.CacheControl = "no-store, no-transform";
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        await using IAsyncEnumerator<T> items = open(reading.Token).GetAsyncEnumerator(reading.Token);
        Task<bool> next = items.MoveNextAsync().AsTask();
        try
        {
            // The client gets the headers at once.
            await SendAsync(request, ":\n\n"u8.ToArray());
            for (; await WaitAsync(request, next); next = items.MoveNextAsync().AsTask())
            {
                // One line of output can wake a thousand streams.
                await request.Ticket.TakePermitAsync().WaitAsync(request.Cancellation);
                await SendAsync(request, Message(name, items.Current, idOf?.Invoke(items.Current)));
            }
            await SendAsync(request, "event: end\ndata: {}\n\n"u8.ToArray());
        }
        catch (Exception failure)
            when (!request.Cancellation.IsCancellationRequested && ProblemOf(failure) is { } problem)
        {
            await SendAsync(request, Message("problem", problem.ToBody()));
        }
        finally
        {
            // An enumerator cannot be disposed while it is moving.
            await reading.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        ApiProblem? ProblemOf(Exception failure) =>
            stopping.IsCancellationRequested
                ? ApiProblem.Unavailable("The node is shutting down.")
                : ApiProblem.From(failure);
    }

    private static async Task<bool> WaitAsync(ApiRequest request, Task<bool> next)
    {
        request.Ticket.ReleasePermit();
        while (true)
        {
            request.RemoveDeadline();
            // WaitAsync with a timeout would capture a stack trace for each heartbeat.
            using (var due = new CancellationTokenSource(TimeToHeartbeat))
                await ((Task)next).WaitAsync(due.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            request.RenewDeadline();
            if (await HasLostAccessAsync(request))
                throw ApiProblem.InvalidToken();
            if (next.IsCompleted)
                return await next;
            await SendAsync(request, ":\n\n"u8.ToArray());
        }
    }

    private static byte[] Message<T>(string name, T value, long? id = null) =>
        [
            .. Encoding.UTF8.GetBytes($"event: {name}\n{(id is null ? "" : $"id: {id}\n")}data: "),
            .. JsonSerializer.SerializeToUtf8Bytes(value, ApiJson.Options),
            .. "\n\n"u8,
        ];

    /// <summary>A stream must not outlive its token, whether that is one of Iridium's or a JWT.</summary>
    private static async ValueTask<bool> HasLostAccessAsync(ApiRequest request)
    {
        HttpContext http = request.Context;
        if (http.RequestServices.GetService<TokenCache>() is { } tokens && TokenCache.SecretOf(http.Request) is { } key)
            return await tokens.ValidateAsync(key) is null;
        return http.Request.Headers.Authorization.Count > 0
            && long.TryParse(http.User.FindFirst("exp")?.Value, CultureInfo.InvariantCulture, out long expiry)
            && expiry < request.Now.ToUnixTimeSeconds();
    }

    /// <summary>
    /// Writes a message at once, so that one for which there is no room leaves no part in the stream.
    /// </summary>
    private static ValueTask SendAsync(ApiRequest request, byte[] message)
    {
        request.RenewDeadline();
        return request.Context.Response.Body.WriteAsync(message, request.Cancellation);
    }
}
