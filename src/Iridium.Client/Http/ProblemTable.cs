using System.Net;
using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Client.Http;

/// <summary>The one table between a client's exceptions and the API's problems.</summary>
internal static class ProblemTable
{
    private const string LimitSuffix = "Limit";

    /// <summary>
    /// The first row that fits an exception describes it. A problem whose cause this version does not know gets the
    /// last row of its status, so the most general one comes last.
    /// </summary>
    private static readonly Row[] Rows =
    [
        Row.Of(400, "invalid-arguments", one => new ArgumentMismatchException(one.Detail)),
        Row.Of(400, "invalid-source", one => new InvalidScriptException([.. one.Errors!.Select(at => at.ToError())])),
        Row.Of(400, "invalid-request", one => new ArgumentException(one.Detail)),
        Row.Of(403, "tenant-suspended", one => new TenantSuspendedException(one.Detail)),
        Row.Of(404, "function-not-found", one => new MissingFunctionException(one.Function!, one.Detail)),
        Row.Of(404, "not-found", one => new CallNotFoundException(one.Detail)),
        Row.Of(404, "not-found", one => new ProgramNotFoundException(one.Detail)),
        Row.Of(409, "idempotency-key-conflict", one => new IdempotencyKeyConflictException(one.Detail)),
        Row.Of(409, "program-ended", one => new ProgramEndedException(one.Detail)),
        Row.Of(409, "program-faulted", one => new ProgramFaultedException(one.Detail)),
        Row.Of(409, "program-suspended", one => new ProgramSuspendedException(one.Detail)),
        Row.Of(409, "store-damaged", one => new StoreDamagedException(one.Detail)),
        Row.Of(409, "rejected", one => new DeploymentRejectedException(one.Detail, one.Plan)),
        Row.Of(409, "rejected", one => new ProgramRejectedException(one.Detail)),
        Row.Of(413, "too-large", one => new PayloadTooLargeException(one.Detail) { Limit = one.Limit ?? "" }),
        Row.Of(422, "function-failed", one => new InvalidResultException(one.Detail)),
        Row.Of(422, "function-failed", one => ToLimitException(ErrorOf(one))),
        Row.Of(422, "function-failed", one => ToUncaughtException(ErrorOf(one))),
        Row.Of(429, "quota-exceeded", one => new QuotaExceededException(one.Detail, one.RetryAfter)
        {
            Limit = one.Limit,
        }),
        Row.Of(503, "unavailable", one => new StoreUnavailableException(one.Detail)),
        Row.Of(503, "unavailable", one => new NodeUnavailableException(one.Detail)),
        Row.Of(504, "timeout", one => new CallTimeoutException(one.Detail, CallId.Parse(one.CallId!))),
        Row.Of(504, "timeout", one => new IridiumTimeoutException(one.Detail)),
    ];

    /// <param name="showsState">Whether the caller may see tracebacks.</param>
    /// <returns>Null for an exception that is not in the table.</returns>
    public static Problem? ToProblem(Exception failure, bool showsState)
    {
        if (Array.Find(Rows, one => one.Type.IsInstanceOfType(failure)) is not { } row)
            return null;
        string code = failure is DeploymentRejectedException { Plan: not null } ? "upgrade-rejected" : row.Code;
        Problem problem = Problem.Of(row.Status, code, DetailOf(failure)) with { Cause = row.Cause };
        return failure switch
        {
            ArgumentMismatchException or InvalidResultException => Raised("TypeError", null),
            UncaughtException raised => Raised(raised.Type, raised.Traceback, raised.Attributes),
            LimitException limit => Raised(limit.Limit + LimitSuffix, limit.Traceback),
            InvalidScriptException invalid => problem with { Errors = [.. invalid.Errors.Select(SourceProblem.From)] },
            MissingFunctionException missing => problem with { Function = missing.Function },
            PayloadTooLargeException large => problem.WithLimit(large.Limit),
            QuotaExceededException quota => problem.WithLimit(quota.Limit) with { RetryAfter = quota.RetryAfter },
            CallTimeoutException timeout => problem with { CallId = timeout.CallId.ToString() },
            DeploymentRejectedException rejected => problem with { Plan = rejected.Plan },
            _ => problem,
        };

        Problem Raised(string type, string? traceback, IReadOnlyDictionary<string, JsonElement>? attributes = null)
        {
            var error = new ProgramError(type, problem.Detail, showsState ? traceback : null);
            return problem with
            {
                Exception = attributes is { Count: > 0 } ? error with { Attributes = attributes } : error,
            };
        }
    }

    public static Exception ToException(Problem problem)
    {
        Row? row = Array.Find(Rows, one => one.Cause == problem.Cause);
        if (row is null && problem.Status is 401 or 403)
            return new UnauthorizedAccessException(problem.Detail);
        row ??= Array.FindLast(Rows, one => one.Status == problem.Status);
        return row?.Create(problem) ?? new HttpRequestException(problem.Detail, null, (HttpStatusCode)problem.Status);
    }

    private static string DetailOf(Exception failure) =>
        failure switch
        {
            ArgumentException and not ArgumentMismatchException => failure.Message.Split(" (Parameter '")[0],
            InvalidScriptException invalid => $"The source has {invalid.Errors.Length} error(s). Nothing was changed.",
            InvalidResultException => $"The result cannot be converted to JSON. {failure.Message}",
            _ => failure.Message,
        };

    private static ProgramError ErrorOf(Problem problem) =>
        problem.Exception is { Type: not null } error ? error : throw new JsonException("The exception is missing.");

    private static LimitException ToLimitException(ProgramError error) =>
        new(error.Type[..^LimitSuffix.Length], error.Message) { Traceback = error.Traceback ?? "" };

    private static UncaughtException ToUncaughtException(ProgramError error) =>
        new(error.Type, error.Message, error.Traceback ?? "") { Attributes = error.Attributes! };

    private sealed record Row(Type Type, int Status, string Code, Func<Problem, Exception> Create)
    {
        public string Cause { get; } = Type.Name[..^nameof(Exception).Length];

        public static Row Of<T>(int status, string code, Func<Problem, T> create)
            where T : Exception => new(typeof(T), status, code, create);
    }
}
