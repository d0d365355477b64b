using System.Collections.Immutable;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore;

/// <summary>
/// Applies the API's access control, admission and audit log to other endpoints that show or change programs, such as
/// the dashboard's.
/// </summary>
/// <param name="services">The application's services.</param>
public sealed class IridiumAccess(IServiceProvider services)
{
    /// <summary>
    /// An estimate of what an endpoint keeps for a request, such as a server of MCP. Costly requests need none, because
    /// they are few.
    /// </summary>
    private const int BytesPerRequest = 128 << 10;

    private readonly AccessGate _gate = new(services, new Admission(services).ThrottleAsync);
    private readonly Admission _admission = new(services);

    /// <summary>Identifies the caller, and checks its role and tenant.</summary>
    /// <param name="context">The request.</param>
    /// <param name="roles">The roles, of which the caller needs one.</param>
    /// <param name="tenant">
    /// The tenant to access; <see langword="null"/> for the caller's own, or the default tenant.
    /// </param>
    /// <param name="isClusterWide">Whether the operation is closed to identities that are bound to a tenant.</param>
    /// <param name="isTrustedFrame">
    /// Whether a site that may show the response has loaded it in a frame. Any other request of another site's page is
    /// rejected.
    /// </param>
    /// <exception cref="BadHttpRequestException">
    /// The request is rejected with the exception's status code. The audit log has an entry for it.
    /// </exception>
    /// <exception cref="StoreUnavailableException">Tokens cannot be checked.</exception>
    public async ValueTask<IridiumCaller> AuthorizeAsync(
        HttpContext context,
        IridiumRoles roles,
        string? tenant = null,
        bool isClusterWide = false,
        bool isTrustedFrame = false
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        try
        {
            return await _gate.AuthorizeAsync(context, roles, isClusterWide, tenant, isTrustedFrame);
        }
        catch (ApiProblem rejected)
        {
            throw new BadHttpRequestException(rejected.Message, rejected.Status);
        }
    }

    /// <summary>
    /// Serves a request with a permit of its tenant, and charges the tenant for the node's CPU time, the reads of the
    /// store, the body and the response. It checks no permissions.
    /// </summary>
    /// <param name="context">The request, whose body has not been read.</param>
    /// <param name="tenant">
    /// The tenant that is charged; <see langword="null"/> for an operator's request about the cluster.
    /// </param>
    /// <param name="maxBodyBytes">The size that the body can have. It is read into memory first.</param>
    /// <param name="serve">Writes the whole response.</param>
    /// <param name="isCostly">Whether the request compiles, replays or renders, so that only a few run at once.</param>
    /// <exception cref="BadHttpRequestException">
    /// The request is rejected with the exception's status code. If it is over a limit, the response's header
    /// <c>Iridium-Limit</c> has the limit's name.
    /// </exception>
    public async Task AdmitAsync(
        HttpContext context,
        string? tenant,
        int maxBodyBytes,
        Func<Task> serve,
        bool isCostly = false
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(serve);
        try
        {
            await _admission.RunAsync(context, tenant, isCostly, async ticket =>
            {
                RequestBody.Reserve(ticket, isCostly ? 0 : BytesPerRequest);
                using var deadline = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
                deadline.CancelAfter(_admission.Options.RequestTimeout);
                const string Limit = nameof(IridiumApiOptions.MaxBodyBytes);
                ReadOnlyMemory<byte> body = await RequestBody.ReadAsync(
                    context,
                    ticket,
                    maxBodyBytes,
                    Limit,
                    deadline.Token
                );
                context.Request.Body = new MemoryStream(body.ToArray(), writable: false);
                await serve();
            });
        }
        catch (ApiProblem rejected)
        {
            if (!context.Response.HasStarted)
                rejected.WriteHeaders(context.Response);
            throw new BadHttpRequestException(rejected.Message, rejected.Status);
        }
    }

    /// <summary>
    /// Waits for a permit for a cheap request that belongs to no tenant, such as one for a static file. All such
    /// requests together count as one more tenant.
    /// </summary>
    /// <param name="context">The request. The wait ends early if its client leaves.</param>
    public Task ThrottleAnonymousAsync(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return _admission.ThrottleAsync(context, tenant: null);
    }

    /// <summary>Writes a change to the audit log, with the request's method, path and status.</summary>
    /// <remarks>Use it for your application's own changes. Iridium's operations record theirs themselves.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="caller">The result of <see cref="AuthorizeAsync"/>.</param>
    /// <param name="detail">What changed, if the path does not say.</param>
    public void LogChange(HttpContext context, IridiumCaller caller, string? detail = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(caller);
        var request = new RequestAudit(_gate.Audit, context, caller);
        _gate.Audit.Record(request.Scope, caller.Tenant, $"{context.Response.StatusCode} {detail}".TrimEnd());
    }

    /// <summary>Writes to the audit log that a request without an identity was forbidden.</summary>
    internal void LogRefusal(HttpContext context, string reason) =>
        new RequestAudit(_gate.Audit, context, caller: null).Reject(ApiProblem.Forbidden(reason));
}

/// <summary>The sender of an admitted request.</summary>
public sealed record IridiumCaller
{
    /// <summary>Creates an identity.</summary>
    public IridiumCaller(string name, IridiumRoles roles, string tenant, ImmutableArray<string> boundTenants) =>
        (Name, Roles, Tenant, BoundTenants) = (name, roles, tenant, boundTenants);

    /// <summary>The user's or token's name.</summary>
    public string Name { get; init; }

    /// <summary>Its roles. <see cref="IridiumRoles.Admin"/> includes the others.</summary>
    public IridiumRoles Roles { get; init; }

    /// <summary>The tenant that the request was admitted for.</summary>
    public string Tenant { get; init; }

    /// <summary>The tenants that the identity is bound to; empty if it can access all, and the cluster.</summary>
    public ImmutableArray<string> BoundTenants { get; init; }

    /// <summary>Null unless it has presented one of Iridium's tokens.</summary>
    internal AccessToken? Token { get; init; }

    /// <summary>Whether it has no credentials, because the API needs none yet.</summary>
    internal bool IsAnonymous { get; init; }

    /// <summary>Whether its claims name neither a tenant nor all tenants. Such a caller is never admitted.</summary>
    internal bool HasNoTenant { get; init; }

    internal bool IsBound => !BoundTenants.IsEmpty;

    internal bool HasAny(IridiumRoles roles) => (Roles & (roles | IridiumRoles.Admin)) != 0;

    internal bool CanAccess(string tenant) => !IsBound || BoundTenants.Contains(tenant);
}
