using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Iridium.Client.Http;
using Iridium.Palladium;

namespace Iridium.AspNetCore.Responses;

/// <summary>
/// Ends a request with an error response. <see cref="From"/> adds the exceptions of operators to
/// <see cref="ProblemTable"/>.
/// </summary>
internal sealed class ApiProblem(Problem body) : Exception(body.Detail)
{
    /// <inheritdoc cref="Problem.Of"/>
    public ApiProblem(int status, string code, string detail)
        : this(Problem.Of(status, code, detail)) { }

    public int Status => body.Status;

    /// <inheritdoc cref="Problem.Limit"/>
    public string? Limit => body.Limit;

    /// <summary>A quota for which waiting does not help gets a long pause, for clients that always retry.</summary>
    private TimeSpan? RetryAfter =>
        body.RetryAfter
        ?? Status switch
        {
            429 => TimeSpan.FromMinutes(1),
            503 => Soon,
            _ => null,
        };

    private static TimeSpan Soon => TimeSpan.FromSeconds(1);

    public static ApiProblem BadRequest(string detail) => new(400, "invalid-request", detail);

    public static ApiProblem MissingToken() =>
        new(
            401,
            "unauthenticated",
            "This API needs credentials. Send 'Authorization: Bearer TOKEN'; the iridium command reads IRIDIUM_TOKEN."
        );

    public static ApiProblem InvalidToken() =>
        new(401, "unauthenticated", "The token is invalid, revoked or expired. Ask an administrator for a new one.");

    public static ApiProblem Forbidden(string detail) => new(403, "forbidden", detail);

    public static ApiProblem NotFound(string detail) => new(404, "not-found", detail);

    public static ApiProblem Conflict(string detail) => new(409, "rejected", detail);

    public static ApiProblem TooLarge(string limit, string detail) =>
        new(Problem.Of(413, "too-large", detail).WithLimit(limit));

    public static ApiProblem Overloaded(string limit, string detail) =>
        new(Problem.Of(429, "overloaded", detail).WithLimit(limit) with { RetryAfter = Soon });

    /// <param name="hasHadEffect">Whether the request may have changed something, which 429 would deny.</param>
    public static ApiProblem NoRoomForResponse(bool hasHadEffect)
    {
        const string Limit = nameof(IridiumApiOptions.MaxBufferedBytes);
        if (!hasHadEffect)
            return Overloaded(Limit, "Too many responses wait for their clients. Read or close them, and retry.");
        const string Detail =
            "The request was carried out, but too many responses wait for their clients. "
            + "Retry later; repeat a call only if it had an Idempotency-Key.";
        return new(Problem.Of(503, "unavailable", Detail).WithLimit(Limit));
    }

    public static ApiProblem Unavailable(string detail) => new(503, "unavailable", detail);

    /// <returns>Null for an exception that is a bug.</returns>
    public static ApiProblem? From(Exception failure, bool showsState = false) =>
        failure switch
        {
            ApiProblem problem => problem,
            BadHttpRequestException { StatusCode: 408 } => new(
                408,
                "request-timeout",
                "The body arrived too slowly. Send it without pauses."
            ),
            BadHttpRequestException { StatusCode: 413 } => TooLarge(
                nameof(IridiumApiOptions.MaxBodyBytes),
                failure.Message
            ),
            BadHttpRequestException => BadRequest(failure.Message),
            _ when ProblemTable.ToProblem(failure, showsState) is { } known => new(known),
            JobNotFoundException => NotFound(failure.Message),
            PendingCallNotFoundException => new(404, "pending-call-not-found", failure.Message),
            PendingCallClosedException => new(409, "pending-call-closed", failure.Message),
            InvalidDataException => From(new StoreDamagedException(failure.Message)),
            InvalidArchiveException => new(400, "invalid-archive", failure.Message),
            PythonException => From(new UncaughtException(failure.GetType().Name, failure.Message, "")),
            RetryRejectedException retry => new(
                Problem.Of(409, "retry-rejected", failure.Message) with
                {
                    Reason = retry.Reason,
                    Difference = retry.Difference,
                }
            ),
            IridiumException => Conflict(failure.Message),
            _ => null,
        };

    public Problem ToBody() => body;

    public void WriteHeaders(HttpResponse response)
    {
        ApiJson.ProtectResponse(response);
        response.StatusCode = Status;
        if (Status == StatusCodes.Status401Unauthorized)
            response.Headers.WWWAuthenticate = "Bearer";
        if (Limit is not null)
            response.Headers["Iridium-Limit"] = Limit;
        if (RetryAfter is { } delay)
            response.Headers.RetryAfter = Math.Max(1, Math.Ceiling(delay.TotalSeconds))
                .ToString(CultureInfo.InvariantCulture);
    }

    public async Task WriteAsync(HttpResponse response)
    {
        ReadOnlyMemory<byte> json = Serialize();
        WriteHeaders(response);
        response.ContentType = "application/problem+json";
        response.ContentLength = json.Length;
        await response.Body.WriteAsync(json);
    }

    /// <remarks>
    /// The serializer's own buffer would double until megabytes of attributes fit, and the array pool would keep one of
    /// each size for each thread.
    /// </remarks>
    private ReadOnlyMemory<byte> Serialize()
    {
        int attributes = body.Exception?.Attributes?.Values.Sum(one => JsonMarshal.GetRawUtf8Value(one).Length) ?? 0;
        var buffer = new ArrayBufferWriter<byte>(attributes + attributes / 16 + 1024);
        var format = new JsonWriterOptions { Encoder = ApiJson.Options.Encoder, MaxDepth = ApiJson.Options.MaxDepth };
        using (var writer = new Utf8JsonWriter(buffer, format))
            JsonSerializer.Serialize(writer, body, ApiJson.Options);
        return buffer.WrittenMemory;
    }
}
