using System.Collections.Immutable;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// One row of the route table, from which routing, access control, the audit log and the OpenAPI document all follow.
/// </summary>
/// <param name="Name">The operation's id in the OpenAPI document.</param>
/// <param name="Pattern">
/// The path below the prefix. <c>[/{key}]</c> stands for two routes, with and without that segment.
/// </param>
/// <param name="Roles">A caller needs one of them.</param>
internal sealed record ApiRoute(
    string Name,
    string Method,
    string Pattern,
    IridiumRoles Roles,
    string Summary,
    ApiHandler Handler
)
{
    public const IridiumRoles AnyRole =
        IridiumRoles.Read | IridiumRoles.Call | IridiumRoles.Deploy | IridiumRoles.Approve | IridiumRoles.Operate;

    private const string OptionalKey = "[/{key}]";

    /// <summary>
    /// Not null if the route needs no token, and is open to every origin and every query parameter. It checks the
    /// <see cref="UrlSecret"/> in the path without reading the body, and throws an <c>ApiProblem</c> if that is wrong.
    /// Anyone can have it run, so it must bound its reads of the store, and not cache what it does not find.
    /// </summary>
    public Func<HttpContext, Task<Guest>>? Identify { get; init; }

    /// <summary>Writes the route's errors; null for plain problem details.</summary>
    public Func<HttpContext, ApiProblem, Task>? WriteProblem { get; init; }

    /// <summary>Whether the route is closed to identities that are bound to a tenant.</summary>
    public bool IsClusterWide { get; init; }

    /// <summary>Whether the route is a program's ordinary traffic, which is audited only at the debug level.</summary>
    public bool IsTraffic { get; init; }

    /// <summary>Whether the route compiles or replays, so that only a few of a tenant's run at once.</summary>
    public bool IsCostly { get; init; }

    /// <summary>Whether the route responds with 202 and a job if the caller does not wait.</summary>
    public bool StartsJob { get; init; }

    /// <summary>The query parameters and headers that the route reads. Other query parameters are rejected.</summary>
    public ImmutableArray<ApiParameter> Parameters { get; init; } = [];

    public IEnumerable<ApiRoute> Expand() =>
        Pattern.Contains(OptionalKey, StringComparison.Ordinal)
            ?
            [
                this with
                {
                    Pattern = Pattern.Replace(OptionalKey, "/{key}"),
                },
                this with
                {
                    Name = $"{Name}Singleton",
                    Pattern = Pattern.Replace(OptionalKey, ""),
                },
            ]
            : [this];
}

/// <summary>The sender of a request without a token. A route derives from it to pass on what it has found.</summary>
/// <param name="Tenant">The tenant that the URL belongs to, which is charged.</param>
/// <param name="Name">What the audit log calls the sender.</param>
internal record Guest(string Tenant, string Name)
{
    /// <summary>Throws an <c>ApiProblem</c> if its URL is no longer valid. A stream asks again and again.</summary>
    public virtual ValueTask RequireValidAsync() => ValueTask.CompletedTask;

    /// <summary>Returns what the sender may learn of an error in a stream.</summary>
    public virtual ApiProblem Conceal(ApiProblem problem) => problem;
}

/// <param name="Type">Its type in JSON Schema.</param>
internal sealed record ApiParameter(string Name, string Type, string Description, bool IsHeader = false);

/// <summary>The code of a route, with the types of its request and response.</summary>
/// <param name="Result">The type of the response or of each event; null if there is no content.</param>
internal sealed record ApiHandler(
    Func<ApiRequest, Task> RunAsync,
    Type? Body,
    Type? Result,
    int Status = StatusCodes.Status200OK
)
{
    /// <summary>The media type of a body or result whose type is <see cref="System.IO.Stream"/>.</summary>
    public const string BinaryType = "application/octet-stream";

    public bool IsBinary => Result == typeof(System.IO.Stream);

    public bool IsStream { get; private init; }

    public static ApiHandler Json<TResult>(Func<ApiRequest, Task<TResult>> handle) =>
        new(async request => await request.WriteAsync(await handle(request)), null, typeof(TResult));

    public static ApiHandler Json<TBody, TResult>(Func<ApiRequest, TBody, Task<TResult>> handle) =>
        Json(async request => await handle(request, await request.ReadAsync<TBody>())) with
        {
            Body = typeof(TBody),
        };

    public static ApiHandler NoContent(Func<ApiRequest, Task> handle) =>
        new(handle, null, null, StatusCodes.Status204NoContent);

    public static ApiHandler NoContent<TBody>(Func<ApiRequest, TBody, Task> handle) =>
        NoContent(async request => await handle(request, await request.ReadAsync<TBody>())) with
        {
            Body = typeof(TBody),
        };

    public static ApiHandler Stream<TEvent>(Func<ApiRequest, Task> handle) =>
        new(handle, null, typeof(TEvent)) { IsStream = true };
}
