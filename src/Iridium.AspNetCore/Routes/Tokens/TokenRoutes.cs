using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="ExpiresIn">A duration such as <c>90d</c>.</param>
internal sealed record TokenRequest(string Name, string[] Roles, string? Tenant = null, string? ExpiresIn = null);

internal sealed record TokenDetails(
    string Id,
    string Name,
    IReadOnlyList<string> Roles,
    string? Tenant,
    DateTimeOffset CreatedAt,
    DateTimeOffset? ExpiresAt,
    bool IsRevoked
)
{
    public static TokenDetails From(AccessToken token) =>
        new(
            token.Id,
            token.Name,
            [.. RoleNames.Of(token.Roles)],
            token.Tenant,
            token.CreatedAt,
            token.ExpiresAt,
            token.IsRevoked
        );
}

internal sealed record NewToken(TokenDetails Token, string Secret);

/// <summary>Creates, lists and revokes access tokens.</summary>
internal sealed class TokenRoutes(IServiceProvider services)
{
    private TokenCache Cache =>
        services.GetService<TokenCache>()
        ?? throw ApiProblem.Conflict(
            "This application does not accept Iridium's tokens. Call AddAuthentication().AddIridiumTokens() in it."
        );

    public ApiRoute[] All =>
        [
            Get("listTokens", "/tokens", IridiumRoles.Admin)
                .WithSummary("Lists all tokens, without their secrets.")
                .AsClusterWide()
                .ReturnsPageOfAll(
                    request => Cache.Tokens.ListAsync(request.Cancellation).Select(TokenDetails.From),
                    token => token.Id
                ),
            Post("createToken", "/tokens", IridiumRoles.Admin)
                .WithSummary("Creates a token. Its secret cannot be retrieved again.")
                .AsClusterWide()
                .WithStatus(StatusCodes.Status201Created)
                .Returns<TokenRequest, NewToken>(CreateAsync),
            Delete("revokeToken", "/tokens/{id}", IridiumRoles.Admin)
                .WithSummary("Revokes a token.")
                .AsClusterWide()
                .Runs(RevokeAsync),
        ];

    private async Task<NewToken> CreateAsync(ApiRequest request, TokenRequest wanted)
    {
        IridiumRoles roles = wanted.Roles.Aggregate(IridiumRoles.None, (all, name) => all | ParseRole(name));
        TimeSpan? lifetime = wanted.ExpiresIn is { } text ? Duration.Parse(text, "expiresIn", Duration.Max) : null;
        if (request.Caller.IsAnonymous && (!roles.HasFlag(IridiumRoles.Admin) || wanted.Tenant is not null))
        {
            throw ApiProblem.Conflict(
                "After the first token is created, every request needs one. So that you keep your access, "
                    + "first create a token with the role admin and no tenant: iridium token create NAME --role admin"
            );
        }
        IssuedToken issued = await Cache.Tokens.CreateAsync(
            wanted.Name,
            roles,
            wanted.Tenant,
            lifetime,
            request.Cancellation
        );
        Cache.Invalidate();
        return new NewToken(TokenDetails.From(issued.Token), issued.Secret);
    }

    private static IridiumRoles ParseRole(string name) =>
        RoleNames.All.FirstOrDefault(role => role.Name == name) is { Name: not null } found
            ? found.Role
            : throw ApiProblem.BadRequest(
                $"Each of 'roles' must be one of {string.Join(", ", RoleNames.All.Select(role => role.Name))}."
            );

    private async Task RevokeAsync(ApiRequest request)
    {
        if (!await Cache.Tokens.RevokeAsync(request.Segment("id"), request.Cancellation))
            throw ApiProblem.NotFound("There is no token with this id. The list of tokens shows their ids.");
        Cache.Invalidate();
    }
}
