using System.Security.Claims;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Authentication;

namespace Iridium.AspNetCore.Access;

/// <summary>Presents a token as a user with claims, so that the host's own authorization accepts it.</summary>
internal sealed class TokenHandler(TokenCache tokens, AuditLog audit, IAuthenticationSchemeProvider schemes)
    : IAuthenticationHandler
{
    private HttpContext _context = null!;
    private ApiProblem? _failure;

    public static string NameOf(AccessToken token) => $"token {token.Id} ({token.Name})";

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _context = context;
        return Task.CompletedTask;
    }

    public async Task<AuthenticateResult> AuthenticateAsync()
    {
        if (TokenCache.SecretOf(_context.Request) is not { } secret)
            return AuthenticateResult.NoResult();
        try
        {
            if (await tokens.ValidateAsync(secret) is not { } token)
                return AuthenticateResult.Fail(_failure = ApiProblem.InvalidToken());
            var identity = new ClaimsIdentity(IridiumAuthorization.TokenScheme);
            identity.AddClaim(new Claim(ClaimTypes.Name, NameOf(token)));
            foreach (string role in RoleNames.Of(token.Roles))
                identity.AddClaim(new Claim(IridiumAuthorization.RoleClaim, role));
            string tenant = token.Tenant ?? IridiumAuthorization.AllTenants;
            identity.AddClaim(new Claim(IridiumAuthorization.TenantClaim, tenant));
            return AuthenticateResult.Success(
                new AuthenticationTicket(new ClaimsPrincipal(identity), IridiumAuthorization.TokenScheme)
            );
        }
        catch (StoreUnavailableException outage)
        {
            return AuthenticateResult.Fail(_failure = ApiProblem.From(outage)!);
        }
    }

    public Task ChallengeAsync(AuthenticationProperties? properties) =>
        RejectAsync(_failure ?? ApiProblem.MissingToken());

    public Task ForbidAsync(AuthenticationProperties? properties) =>
        RejectAsync(ApiProblem.Forbidden("The application's authorization policy rejected this identity."));

    private async Task RejectAsync(ApiProblem problem)
    {
        IridiumCaller? caller = _context.User.Identity?.Name is { } name ? new(name, IridiumRoles.None, "-", []) : null;
        new RequestAudit(audit, _context, caller).Reject(problem);
        if (_context.Response.HasStarted)
            return;
        // A policy with several schemes challenges each in turn, and a body would keep the later ones from setting
        // headers.
        if ((await schemes.GetAllSchemesAsync()).Count() > 1)
            problem.WriteHeaders(_context.Response);
        else
            await problem.WriteAsync(_context.Response);
    }
}
