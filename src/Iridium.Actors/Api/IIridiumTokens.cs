namespace Iridium.Actors;

/// <summary>
/// Manages access tokens for the HTTP API. They are kept in the store as hashes, and so are valid on every node of a
/// cluster.
/// </summary>
/// <remarks>
/// Every operation throws <see cref="StoreUnavailableException"/> if the store cannot be reached. A node without a
/// store has no tokens, and cannot create any.
/// </remarks>
public interface IIridiumTokens
{
    /// <summary>Creates a token.</summary>
    /// <param name="name">
    /// Who or what uses the token, for the audit log: 1 to 256 bytes of UTF-8 without control characters.
    /// </param>
    /// <param name="roles">What the token allows; at least one role.</param>
    /// <param name="tenant">
    /// The only tenant that the token can access; <see langword="null"/> for all tenants and the cluster.
    /// </param>
    /// <param name="lifetime">How long the token is valid; <see langword="null"/> for no limit.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The token with its secret, which cannot be retrieved again.</returns>
    /// <exception cref="ArgumentException">An argument breaks its rule.</exception>
    Task<IssuedToken> CreateAsync(
        string name,
        IridiumRoles roles,
        string? tenant = null,
        TimeSpan? lifetime = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Returns the token that a secret belongs to, or <see langword="null"/> if it is unknown, revoked or expired.
    /// </summary>
    /// <param name="secret">The value of <see cref="IssuedToken.Secret"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<AccessToken?> ValidateAsync(string secret, CancellationToken cancellationToken = default);

    /// <summary>Lists all tokens, including revoked and expired ones, ordered by id.</summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<AccessToken> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Makes a token invalid for good. Deleting a tenant revokes the tokens that are bound to it.</summary>
    /// <param name="id">The token's id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the token exists.</returns>
    Task<bool> RevokeAsync(string id, CancellationToken cancellationToken = default);
}

/// <summary>What a caller of the HTTP API is allowed to do. A role includes another only if it says so.</summary>
[Flags]
public enum IridiumRoles
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>List and inspect: programs with their variables and output, source code, usage and metrics.</summary>
    Read = 1,

    /// <summary>Call functions, write input lines, and retrieve results.</summary>
    Call = 2,

    /// <summary>Deploy code, and read and save drafts.</summary>
    Deploy = 4,

    /// <summary>
    /// Everything, including terminating and deleting programs and managing tenants, tokens and the cluster.
    /// </summary>
    Admin = 8,

    /// <summary>List pending calls, and complete or fail them.</summary>
    Approve = 16,

    /// <summary>
    /// Retry and cancel calls, dismiss failures and resume programs, also as batches. It cannot delete or export.
    /// </summary>
    Operate = 32,

    /// <summary>
    /// Read metrics, and check a release's host contract. It shows the names of tenants and deployments, but neither
    /// their code nor their data.
    /// </summary>
    Monitor = 64,

    /// <summary>
    /// Everything of <see cref="Read"/>, and plan, run one event and save drafts. A backtest really calls the read-only
    /// host functions, so this role can read whatever they return.
    /// </summary>
    Draft = 128,
}

/// <summary>An access token, without its secret.</summary>
public sealed record AccessToken
{
    /// <summary>Identifies the token. It is not secret.</summary>
    public required string Id { get; init; }

    /// <summary>Who or what uses the token.</summary>
    public required string Name { get; init; }

    /// <summary>What the token allows.</summary>
    public required IridiumRoles Roles { get; init; }

    /// <summary>
    /// The only tenant that the token can access; <see langword="null"/> for all tenants and the cluster.
    /// </summary>
    public required string? Tenant { get; init; }

    /// <summary>When the token was created.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>When the token expires; <see langword="null"/> if it does not.</summary>
    public required DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Whether the token was revoked.</summary>
    public required bool IsRevoked { get; init; }
}

/// <summary>A new access token with its secret.</summary>
/// <param name="token">The token.</param>
/// <param name="secret">The secret.</param>
public sealed class IssuedToken(AccessToken token, string secret)
{
    /// <summary>
    /// What every secret starts with, so that it can be told from other bearer tokens and found by secret scanners.
    /// </summary>
    public const string SecretPrefix = "irt_";

    /// <summary>The token.</summary>
    public AccessToken Token => token;

    /// <summary>What callers send as <c>Authorization: Bearer</c>.</summary>
    public string Secret => secret;
}
