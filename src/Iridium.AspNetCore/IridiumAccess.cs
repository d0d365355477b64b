using System.Collections.Immutable;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore;

/// <summary>Applies the API's access control, admission and audit log to the dashboard and MCP.</summary>
/// <param name="services">The application's services.</param>
internal sealed class IridiumAccess(IServiceProvider services)
{
    /// <summary>
    /// An estimate of what an endpoint keeps for a request, such as a server of MCP. Costly requests need none, because
    /// they are few.
    /// </summary>
    private const int BytesPerRequest = 128 << 10;

    private readonly AccessGate _gate = new(services, new Admission(services).ThrottleAsync);
    private readonly Admission _admission = new(services);

    /// <param name="method">The public method that the application has called.</param>
    /// <exception cref="InvalidOperationException"><c>AddIridium()</c> was not called.</exception>
    public static void RequireServices(IServiceProvider services, string method)
    {
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IridiumClient)) == false)
            throw new InvalidOperationException(
                $"{method}() needs Iridium's services. Call builder.Services.AddIridium() first."
            );
    }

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
        try
        {
            return await _gate.AuthorizeAsync(context, roles, isClusterWide, tenant, isTrustedFrame);
        }
        catch (ApiProblem rejected)
        {
            throw new BadHttpRequestException(rejected.Message, rejected.Status);
        }
    }

    /// <inheritdoc cref="IridiumWebExtensions.AdmitToIridiumAsync"/>
    public async Task AdmitAsync(
        HttpContext context,
        string? tenant,
        int maxBodyBytes,
        Func<Task> serve,
        bool isCostly = false
    )
    {
        try
        {
            await _admission.RunAsync(context, tenant, isCostly, async ticket =>
            {
                RequestBody.Reserve(ticket, isCostly ? 0 : BytesPerRequest);
                using var deadline = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
                deadline.CancelAfter(_admission.Options.RequestTimeout);
                var limit = new BodyLimit(maxBodyBytes);
                ReadOnlyMemory<byte> body = await RequestBody.ReadAsync(context, ticket, limit, deadline.Token);
                context.Request.Body = new ReadOnlyMemoryStream(body);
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
    public Task ThrottleAnonymousAsync(HttpContext context) => _admission.ThrottleAsync(context, tenant: null);

    /// <summary>Writes to the audit log that a request without an identity was forbidden.</summary>
    public void LogRefusal(HttpContext context, string reason) =>
        new RequestAudit(_gate.Audit, context, caller: null).Reject(ApiProblem.Forbidden(reason));
}

/// <summary>The sender of an admitted request.</summary>
/// <param name="Name">The user's or token's name.</param>
/// <param name="Roles">The roles that it was given, without those that they include.</param>
/// <param name="Tenant">The tenant that the request was admitted for.</param>
/// <param name="BoundTenants">The tenants that it is bound to; empty if it can access all, and the cluster.</param>
internal sealed record IridiumCaller(
    string Name,
    IridiumRoles Roles,
    string Tenant,
    ImmutableArray<string> BoundTenants
)
{
    /// <summary>Null unless it has presented one of Iridium's tokens.</summary>
    public AccessToken? Token { get; init; }

    /// <summary>Whether it has no credentials, because the API needs none yet.</summary>
    public bool IsAnonymous { get; init; }

    /// <summary>Whether its claims name neither a tenant nor all tenants. Such a caller is never admitted.</summary>
    public bool HasNoTenant { get; init; }

    public bool IsBound => !BoundTenants.IsEmpty;

    public bool HasAny(IridiumRoles roles) =>
        (Roles & (roles | IridiumRoles.Admin)) != 0
        || (Roles.HasFlag(IridiumRoles.Draft) && roles.HasFlag(IridiumRoles.Read));

    public bool CanAccess(string tenant) => !IsBound || BoundTenants.Contains(tenant);
}
