using System.Collections.Immutable;
using System.Security.Claims;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Options;

namespace Iridium.AspNetCore.Access;

/// <summary>Decides whether a request may use a route, and for which tenant. Every route goes through it.</summary>
internal sealed class AccessGate
{
    public const string TenantHeader = "Iridium-Tenant";

    private readonly IridiumApiOptions _options;
    private readonly Func<HttpContext, string?, Task> _throttle;
    private readonly TokenCache? _tokens;
    private readonly Dictionary<IridiumRoles, AuthorizationPolicy> _policies = [];

    /// <param name="throttle">Has a rejection wait for a permit of its tenant, or of those without an identity.</param>
    public AccessGate(IServiceProvider services, Func<HttpContext, string?, Task> throttle)
    {
        _throttle = throttle;
        _options = services.GetRequiredService<IOptions<IridiumApiOptions>>().Value;
        _tokens = services.GetService<TokenCache>();
        Audit = services.GetRequiredService<AuditLog>();
        AuthorizationOptions authorization = services.GetRequiredService<IOptions<AuthorizationOptions>>().Value;
        foreach ((IridiumRoles role, _, string name) in RoleNames.All)
            if (authorization.GetPolicy(name) is { } policy)
                _policies[role] = policy;
    }

    public AuditLog Audit { get; }

    /// <param name="roles">The caller needs one of them.</param>
    /// <param name="isClusterWide">
    /// Whether the route affects or shows more than one tenant, so that a bound identity cannot use it.
    /// </param>
    /// <param name="routeTenant">The tenant that the path names, if it does.</param>
    /// <param name="isTrustedFrame">Whether a site that may show the page has loaded it in a frame.</param>
    /// <exception cref="ApiProblem">The request is rejected, and the audit log has an entry for it.</exception>
    public async ValueTask<IridiumCaller> AuthorizeAsync(
        HttpContext context,
        IridiumRoles roles,
        bool isClusterWide,
        string? routeTenant = null,
        bool isTrustedFrame = false
    )
    {
        IridiumCaller? caller = null;
        try
        {
            if (RequestOrigin.IsCrossSite(context.Request, _options.AllowedOrigins) && !isTrustedFrame)
                throw ApiProblem.Forbidden(
                    "Requests from other sites' pages are rejected. "
                        + "Add the origin to IridiumApiOptions.AllowedOrigins to allow it."
                );
            caller = await IdentifyAsync(context);
            string? header = context.Request.Headers[TenantHeader];
            caller = caller with { Tenant = routeTenant ?? header ?? caller.Tenant };
            if (caller is { HasNoTenant: true, Roles: not IridiumRoles.None })
                throw ApiProblem.Forbidden(
                    $"The identity has no '{IridiumAuthorization.TenantClaim}' claim, so it can access no tenant. "
                        + "Have your login or identity provider set that claim to the name of its tenant, or to "
                        + $"'{IridiumAuthorization.AllTenants}' for all tenants and the cluster."
                );
            if (!caller.HasAny(roles))
                throw ApiProblem.Forbidden(MissingRole(caller, roles));
            if (caller.IsBound && isClusterWide)
                throw ApiProblem.Forbidden("This route needs an identity that is not bound to a tenant.");
            if (!caller.CanAccess(caller.Tenant) || !caller.CanAccess(header ?? caller.Tenant))
                throw ApiProblem.Forbidden(
                    $"This identity is bound to the tenant {string.Join(", ", caller.BoundTenants)}, and cannot "
                        + $"access another."
                );
            // The default tenant is the operators' own.
            bool isOutsider = !caller.IsBound && !isClusterWide && caller.Tenant != ProgramId.DefaultTenant;
            context.Features.Set(new RequestAudit(Audit, context, caller) { IsNotable = isOutsider });
            return caller;
        }
        catch (ApiProblem problem)
        {
            new RequestAudit(Audit, context, caller).Reject(problem);
            // It is forbidden also if its claim is not the name of a tenant.
            if (caller is null or { IsBound: true } or { HasNoTenant: true })
                await _throttle(context, caller?.BoundTenants.FirstOrDefault())
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private static IridiumCaller NewCaller(string name, IridiumRoles roles, ImmutableArray<string> tenants) =>
        new(name, roles, tenants.FirstOrDefault(ProgramId.DefaultTenant), tenants);

    private static string MissingRole(IridiumCaller caller, IridiumRoles roles) =>
        $"This route needs the role {string.Join(" or ", RoleNames.Of(roles))}. "
        + (
            caller.Roles == IridiumRoles.None
                ? $"The identity has no role: give it an '{IridiumAuthorization.RoleClaim}' claim, or define a "
                    + $"policy such as '{IridiumAuthorization.AdminPolicy}'."
                : $"The identity has {string.Join(", ", RoleNames.Of(caller.Roles))}."
        );

    private async ValueTask<IridiumCaller> IdentifyAsync(HttpContext context)
    {
        if (context.Features.Get<IridiumCaller>() is { } admitted)
            return admitted;

        // Tokens are checked here too, because their scheme need not be the host's default.
        if (_tokens is not null && TokenCache.SecretOf(context.Request) is { } secret)
        {
            AccessToken token = await _tokens.ValidateAsync(secret) ?? throw ApiProblem.InvalidToken();
            return NewCaller(TokenHandler.NameOf(token), token.Roles, token.Tenant is null ? [] : [token.Tenant]) with
            {
                Token = token,
            };
        }

        Endpoint? endpoint = context.GetEndpoint();
        bool isConfigured =
            _options.RequireAuthentication
            || _policies.Count > 0
            || endpoint?.Metadata.GetMetadata<IAuthorizeData>() is not null
            || endpoint?.Metadata.GetMetadata<AuthorizationPolicy>() is not null;
        ClaimsPrincipal user = context.User;
        bool isAuthenticated = user.Identities.Any(identity => identity.IsAuthenticated);
        bool hasOwnClaim = user.HasClaim(claim =>
            claim.Type is IridiumAuthorization.RoleClaim or IridiumAuthorization.TenantClaim
        );
        if (isAuthenticated && (isConfigured || hasOwnClaim))
            return await CallerOfAsync(context, user);
        if (isConfigured || (_tokens is not null && await _tokens.AnyAsync()))
            throw context.Request.Headers.Authorization.Count > 0
                ? ApiProblem.InvalidToken()
                : ApiProblem.MissingToken();
        return
            endpoint?.Metadata.GetMetadata<IAllowAnonymous>() is null
            && RequestOrigin.WhyNotLoopback(context) is { } reason
            ? throw ApiProblem.Forbidden(
                $"Until authorization is configured or a token is created, only loopback requests are served. "
                    + $"This one is not: {reason}."
            )
            : NewCaller("anonymous", IridiumRoles.Admin, []) with
            {
                IsAnonymous = true,
            };
    }

    private async ValueTask<IridiumCaller> CallerOfAsync(HttpContext context, ClaimsPrincipal user)
    {
        IridiumRoles roles = IridiumRoles.None;
        foreach ((IridiumRoles role, string name, _) in RoleNames.All)
        {
            bool hasRole = _policies.TryGetValue(role, out AuthorizationPolicy? policy)
                ? (
                    await context
                        .RequestServices.GetRequiredService<IAuthorizationService>()
                        .AuthorizeAsync(user, context, policy)
                ).Succeeded
                : user.HasClaim(IridiumAuthorization.RoleClaim, name);
            if (hasRole)
                roles |= role;
        }
        string who = user.Identity?.Name
            ?? (user.FindFirst("sub") ?? user.FindFirst(ClaimTypes.NameIdentifier))?.Value
            ?? "unnamed user";
        // For an empty attribute, identity providers omit the claim, or send null, an empty text or an empty list.
        ImmutableArray<string> tenants =
        [
            .. user.FindAll(IridiumAuthorization.TenantClaim).Select(claim => claim.Value).Except([""]),
        ];
        if (tenants.Contains(IridiumAuthorization.AllTenants))
            return NewCaller(who, roles, []);
        return NewCaller(who, roles, tenants) with { HasNoTenant = tenants.IsEmpty };
    }
}
