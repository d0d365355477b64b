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
internal sealed record ApiRoute(string Name, string Method, string Pattern, IridiumRoles Roles)
{
    /// <summary>The media type of a body or result whose type is <see cref="Stream"/>.</summary>
    public const string BinaryType = "application/octet-stream";

    public const IridiumRoles AnyTenantRole =
        IridiumRoles.Read | IridiumRoles.Call | IridiumRoles.Deploy | IridiumRoles.Approve | IridiumRoles.Operate;

    private const string OptionalKey = "[/{key}]";

    public string Summary { get; private init; } = "";

    public Func<ApiRequest, Task> Handler { get; private init; } = _ => Task.CompletedTask;

    /// <summary>The type of the request's body; null if it has none.</summary>
    public Type? Body { get; private init; }

    /// <summary>The type of the response or of each event; null if there is no content.</summary>
    public Type? Result { get; private init; }

    /// <summary>The status of a success, unless the handler sets another.</summary>
    public int Status { get; private init; } = StatusCodes.Status200OK;

    public bool IsStream { get; private init; }

    /// <summary>
    /// Not null if the route needs no token, and is open to every origin and every query parameter. It checks the
    /// <see cref="UrlSecret"/> in the path without reading the body, and throws an <c>ApiProblem</c> if that is wrong.
    /// Anyone can have it run, so it must bound its reads of the store, and not cache what it does not find.
    /// </summary>
    public Func<HttpContext, Task<Guest>>? Identify { get; init; }

    /// <summary>Writes the route's errors; null for plain problem details.</summary>
    public Func<HttpContext, ApiProblem, Task>? WriteProblem { get; init; }

    /// <summary>Whether the route is closed to identities that are bound to a tenant.</summary>
    public bool IsClusterWide { get; private init; }

    /// <summary>Whether the route is a program's ordinary traffic, which its own tenant sends unaudited.</summary>
    public bool IsTraffic { get; private init; }

    /// <summary>Whether the route compiles or replays, so that only a few of a tenant's run at once.</summary>
    public bool IsCostly { get; private init; }

    /// <summary>Whether the route responds with 202 and a job if the caller does not wait.</summary>
    public bool StartsJob { get; private init; }

    /// <summary>The query parameters and headers that the route reads. Other query parameters are rejected.</summary>
    public ImmutableArray<ApiParameter> Parameters { get; private init; } = [];

    public static ApiRoute Get(string name, string pattern, IridiumRoles roles) => new(name, "GET", pattern, roles);

    public static ApiRoute Post(string name, string pattern, IridiumRoles roles) => new(name, "POST", pattern, roles);

    public static ApiRoute Put(string name, string pattern, IridiumRoles roles) => new(name, "PUT", pattern, roles);

    public static ApiRoute Delete(string name, string pattern, IridiumRoles roles) =>
        new(name, "DELETE", pattern, roles);

    public ApiRoute WithSummary(string summary) => this with { Summary = summary };

    public ApiRoute WithParameters(params ImmutableArray<ApiParameter> all) => this with { Parameters = all };

    public ApiRoute WithStatus(int status) => this with { Status = status };

    public ApiRoute AsClusterWide() => this with { IsClusterWide = true };

    public ApiRoute AsTraffic() => this with { IsTraffic = true };

    public ApiRoute AsCostly() => this with { IsCostly = true };

    public ApiRoute AsStartOfJob() => this with { StartsJob = true };

    /// <summary>Documents a body that the handler reads itself.</summary>
    public ApiRoute Accepts<TBody>() => this with { Body = typeof(TBody) };

    public ApiRoute Produces<TResult>() => this with { Result = typeof(TResult) };

    /// <summary>Sets a handler that writes its response itself.</summary>
    public ApiRoute Writes(Func<ApiRequest, Task> handle) => this with { Handler = handle };

    public ApiRoute Writes<T>(Func<ApiRequest, Task> handle) => Writes(handle).Produces<T>();

    /// <summary>Sets a handler that writes server-sent events.</summary>
    public ApiRoute Streams<TEvent>(Func<ApiRequest, Task> handle) => Writes<TEvent>(handle) with { IsStream = true };

    /// <summary>Sets a handler whose result is sent as JSON.</summary>
    public ApiRoute Returns<TResult>(Func<ApiRequest, Task<TResult>> handle) =>
        Writes<TResult>(async request => await request.WriteAsync(await handle(request)));

    public ApiRoute Returns<TBody, TResult>(Func<ApiRequest, TBody, Task<TResult>> handle) =>
        Accepts<TBody>().Returns(async request => await handle(request, await request.ReadAsync<TBody>()));

    /// <summary>Sets a handler whose list is sent in pages, and adds the parameters that choose one.</summary>
    /// <param name="list">Returns the items that come after <see cref="Page.After"/>.</param>
    public ApiRoute ReturnsPage<T>(Func<ApiRequest, IAsyncEnumerable<T>> list, Func<T, string> keyOf) =>
        WithParameters([.. Parameters, Page.After, Page.Limit])
            .Returns(request => Page.TakeAsync(request, list(request), keyOf));

    /// <summary>As <see cref="ReturnsPage"/>, for a handler that returns the whole list, ordered by key.</summary>
    public ApiRoute ReturnsPageOfAll<T>(Func<ApiRequest, IAsyncEnumerable<T>> list, Func<T, string> keyOf) =>
        ReturnsPage(request => list(request).SkipWhile(item => !Page.Follows(request, keyOf(item))), keyOf);

    /// <summary>Sets a handler whose response has no content.</summary>
    public ApiRoute Runs(Func<ApiRequest, Task> handle) => Writes(handle).WithStatus(StatusCodes.Status204NoContent);

    public ApiRoute Runs<TBody>(Func<ApiRequest, TBody, Task> handle) =>
        Accepts<TBody>().Runs(async request => await handle(request, await request.ReadAsync<TBody>()));

    public ApiRoute[] Expand()
    {
        ApiRoute keyed = this with { Pattern = Pattern.Replace(OptionalKey, "/{key}") };
        ApiRoute singleton = this with { Name = $"{Name}Singleton", Pattern = Pattern.Replace(OptionalKey, "") };
        return Pattern.Contains(OptionalKey, StringComparison.Ordinal) ? [keyed, singleton] : [this];
    }
}

/// <summary>The sender of a request without a token. A route derives from it to pass on what it has found.</summary>
/// <param name="Tenant">The tenant that the URL belongs to, which is charged.</param>
/// <param name="Name">What the audit log calls the sender.</param>
/// <param name="IsAudited">Whether the audit log has the requests that are not refused too.</param>
/// <param name="Detail">What the audit log says in place of the URL's secret; null if it has nothing to add.</param>
internal record Guest(string Tenant, string Name, bool IsAudited = false, string? Detail = null);

/// <param name="Type">Its type in JSON Schema.</param>
internal sealed record ApiParameter(string Name, string Type, string Description, bool IsHeader = false);
