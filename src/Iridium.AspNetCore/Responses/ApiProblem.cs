using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Palladium;
using Iridium.Palladium.Errors;

namespace Iridium.AspNetCore.Responses;

/// <summary>The body of an error response (RFC 9457).</summary>
internal sealed record Problem(string Type, string Title, int Status, string Detail)
{
    /// <summary>The name of the limit that the request has exceeded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Limit { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProgramError? Exception { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CallId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SourceProblem>? Errors { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DeploymentPlan? Plan { get; init; }

    /// <summary>Why a retry was rejected.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RetryRejection? Reason { get; init; }

    /// <summary>The first difference between a failed attempt and its retry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Difference { get; init; }
}

/// <param name="Traceback">
/// Null for a caller without the role <c>read</c>, because it shows source code and the values of variables.
/// </param>
internal sealed record ProgramError(string Type, string Message, string? Traceback)
{
    /// <summary>The public attributes of a Python exception; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, JsonElement>? Attributes { get; init; }
}

/// <param name="Text">The error as a compiler prints it, with its source line.</param>
internal sealed record SourceProblem(string File, int Line, int Column, string Kind, string Message, string Text)
{
    public static SourceProblem From(SourceError error) =>
        new(error.File, error.Line, error.Column, $"{error.Kind}", error.Message, error.ToText());
}

/// <summary>
/// Ends a request with an error response. <see cref="From"/> is the one table from exceptions to status codes.
/// </summary>
/// <param name="code">The last part of the problem's type, on which clients can rely.</param>
/// <param name="detail">What happened, and what to change.</param>
internal sealed class ApiProblem(int status, string code, string detail) : Exception(detail)
{
    public int Status => status;

    public TimeSpan? RetryAfter { get; init; }

    /// <inheritdoc cref="Problem.Limit"/>
    public string? Limit { get; private init; }

    private ProgramError? Error { get; init; }

    private CallId? CallId { get; init; }

    private IReadOnlyList<SourceProblem>? Errors { get; init; }

    private DeploymentPlan? Plan { get; init; }

    private RetryRejectedException? Retry { get; init; }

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

    public static ApiProblem TooLarge(string limit, string detail) => OverLimit(413, "too-large", limit, detail, null);

    public static ApiProblem Overloaded(string limit, string detail) =>
        OverLimit(429, "overloaded", limit, detail, TimeSpan.FromSeconds(1));

    /// <param name="hasHadEffect">Whether the request may have changed something, which 429 would deny.</param>
    public static ApiProblem NoRoomForResponse(bool hasHadEffect)
    {
        const string Limit = nameof(IridiumApiOptions.MaxBufferedBytes);
        if (!hasHadEffect)
            return Overloaded(Limit, "Too many responses wait for their clients. Read or close them, and retry.");
        return OverLimit(
            503,
            "unavailable",
            Limit,
            "The request was carried out, but too many responses wait for their clients. "
                + "Retry later; repeat a call only if it had an Idempotency-Key.",
            TimeSpan.FromSeconds(1)
        );
    }

    public static ApiProblem Unavailable(string detail) =>
        new(503, "unavailable", detail) { RetryAfter = TimeSpan.FromSeconds(1) };

    public static ApiProblem InvalidFilter(InvalidScriptException invalid) =>
        new(400, "invalid-source", "The filter is not a valid Python expression.")
        {
            Errors = [.. invalid.Errors.Select(SourceProblem.From)],
        };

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
            ArgumentMismatchException => new(400, "invalid-arguments", failure.Message)
            {
                Error = new("TypeError", failure.Message, null),
            },
            ArgumentException invalid => BadRequest(invalid.Message.Split(" (Parameter '")[0]),
            InvalidScriptException invalid => new(
                400,
                "invalid-source",
                $"The source has {invalid.Errors.Length} error(s). Nothing was changed."
            )
            {
                Errors = [.. invalid.Errors.Select(SourceProblem.From)],
            },
            SecretRejectedException => Conflict(failure.Message),
            TenantSuspendedException => new(403, "tenant-suspended", failure.Message),
            ProgramNotFoundException or CallNotFoundException or JobNotFoundException => NotFound(failure.Message),
            PendingCallNotFoundException => new(404, "pending-call-not-found", failure.Message),
            PendingCallClosedException => new(409, "pending-call-closed", failure.Message),
            MissingFunctionException => new(404, "function-not-found", failure.Message),
            IdempotencyKeyConflictException => new(409, "idempotency-key-conflict", failure.Message),
            ProgramEndedException => new(409, "program-ended", failure.Message),
            ProgramFaultedException => new(409, "program-faulted", failure.Message),
            ProgramSuspendedException => new(409, "program-suspended", failure.Message),
            StoreDamagedException or InvalidDataException => new(409, "store-damaged", failure.Message),
            InvalidArchiveException => new(400, "invalid-archive", failure.Message),
            PayloadTooLargeException large => TooLarge(large.Limit, failure.Message),
            UncaughtException raised => Failed(
                raised.Type,
                raised.Message,
                showsState ? raised.Traceback : null,
                raised.Attributes
            ),
            LimitException limit => Failed($"{limit.Limit}Limit", limit.Message, showsState ? limit.Traceback : null),
            InvalidResultException => Failed(
                "TypeError",
                $"The result cannot be converted to JSON. {failure.Message}",
                null
            ),
            PythonException => Failed(failure.GetType().Name, failure.Message, null),
            QuotaExceededException quota => OverLimit(
                429,
                "quota-exceeded",
                quota.Limit,
                failure.Message,
                quota.RetryAfter ?? TimeSpan.FromMinutes(1)
            ),
            NodeUnavailableException or StoreUnavailableException => Unavailable(failure.Message),
            CallTimeoutException timeout => new(504, "timeout", failure.Message) { CallId = timeout.CallId },
            IridiumTimeoutException => new(504, "timeout", failure.Message),
            DeploymentRejectedException { Plan: { } plan } => new(409, "upgrade-rejected", failure.Message)
            {
                Plan = plan,
            },
            RetryRejectedException retry => new(409, "retry-rejected", failure.Message) { Retry = retry },
            IridiumException => Conflict(failure.Message),
            _ => null,
        };

    /// <summary>Returns a problem that has a limit's name, both as a property and in its text.</summary>
    private static ApiProblem OverLimit(int status, string code, string? limit, string detail, TimeSpan? retryAfter)
    {
        bool isNamed = limit is null || detail.Contains(limit, StringComparison.Ordinal);
        return new(status, code, isNamed ? detail : $"{detail} The limit is {limit}.")
        {
            Limit = limit,
            RetryAfter = retryAfter,
        };
    }

    private static ApiProblem Failed(
        string type,
        string message,
        string? traceback,
        IReadOnlyDictionary<string, JsonElement>? attributes = null
    ) =>
        new(422, "function-failed", message)
        {
            Error = new(type, message, traceback) { Attributes = attributes is { Count: > 0 } ? attributes : null },
        };

    public Problem ToBody() =>
        new(
            $"urn:iridium:problem:{code}",
            char.ToUpperInvariant(code[0]) + code[1..].Replace('-', ' '),
            status,
            Message
        )
        {
            Limit = Limit,
            Exception = Error,
            CallId = CallId?.ToString(),
            Errors = Errors,
            Plan = Plan,
            Reason = Retry?.Reason,
            Difference = Retry?.Difference,
        };

    public void WriteHeaders(HttpResponse response)
    {
        ApiJson.ProtectResponse(response);
        response.StatusCode = status;
        if (status == StatusCodes.Status401Unauthorized)
            response.Headers.WWWAuthenticate = "Bearer";
        if (Limit is not null)
            response.Headers["Iridium-Limit"] = Limit;
        if (RetryAfter is { } delay)
            response.Headers.RetryAfter = Math.Max(1, Math.Ceiling(delay.TotalSeconds))
                .ToString(CultureInfo.InvariantCulture);
    }

    public async Task WriteAsync(HttpResponse response)
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(ToBody(), ApiJson.Options);
        WriteHeaders(response);
        response.ContentType = "application/problem+json";
        response.ContentLength = body.Length;
        await response.Body.WriteAsync(body);
    }
}
