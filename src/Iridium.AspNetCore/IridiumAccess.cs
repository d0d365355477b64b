using System.Collections.Immutable;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Responses;
using Microsoft.Extensions.Logging;

namespace Iridium.AspNetCore;

/// <summary>
/// Applies the API's access control and audit log to other endpoints that show or change programs, such as the
/// dashboard's.
/// </summary>
/// <param name="services">The application's services.</param>
public sealed class IridiumAccess(IServiceProvider services)
{
    private readonly AccessGate _gate = new(services);

    /// <summary>
    /// Identifies the caller, and checks its role and tenant. Unlike the API, it admits a browser that follows a link
    /// from another site.
    /// </summary>
    /// <param name="context">The request.</param>
    /// <param name="roles">The roles, of which the caller needs one.</param>
    /// <param name="tenant">
    /// The tenant to access; <see langword="null"/> for the caller's own, or the default tenant.
    /// </param>
    /// <param name="isClusterWide">Whether the operation is closed to identities that are bound to a tenant.</param>
    /// <param name="allowsFrames">
    /// Whether another site's page can load the response in a frame. The response must then name the sites that may
    /// show it, with <c>frame-ancestors</c>.
    /// </param>
    /// <exception cref="BadHttpRequestException">
    /// The request is rejected with the exception's status code. The audit log has an entry for it.
    /// </exception>
    /// <exception cref="StoreUnavailableException">Tokens cannot be checked.</exception>
    public async ValueTask<IridiumCaller> AdmitAsync(
        HttpContext context,
        IridiumRoles roles,
        string? tenant = null,
        bool isClusterWide = false,
        bool allowsFrames = false
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        try
        {
            bool isLink = RequestOrigin.IsNavigation(context.Request, allowsFrames);
            (Caller caller, tenant) = await _gate.AdmitAsync(context, roles, isClusterWide, tenant, isLink);
            return new IridiumCaller(caller.Name, caller.Roles, tenant, caller.Tenants);
        }
        catch (ApiProblem rejected)
        {
            throw new BadHttpRequestException(rejected.Message, rejected.Status);
        }
    }

    /// <summary>Writes a change to the audit log, with the request's method, path and status.</summary>
    /// <param name="context">The request.</param>
    /// <param name="caller">The result of <see cref="AdmitAsync"/>.</param>
    /// <param name="detail">What changed, if the path does not say.</param>
    public void LogChange(HttpContext context, IridiumCaller caller, string? detail = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(caller);
        _gate.Audit.Changed(
            context,
            LogLevel.Information,
            new Caller(caller.Name, caller.Roles, caller.BoundTenants),
            caller.Tenant,
            detail
        );
    }
}

/// <summary>The sender of an admitted request.</summary>
/// <param name="Name">The user's or token's name.</param>
/// <param name="Roles">Its roles. <see cref="IridiumRoles.Admin"/> includes the others.</param>
/// <param name="Tenant">The tenant that the request was admitted for.</param>
/// <param name="BoundTenants">
/// The tenants that the identity is bound to; empty if it can access all, and the cluster.
/// </param>
public sealed record IridiumCaller(string Name, IridiumRoles Roles, string Tenant, ImmutableArray<string> BoundTenants);
