using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.Tokens;

/// <summary>
/// Access tokens in the store. A secret is the prefix, the token's id, an underscore, and 256 random bits.
/// </summary>
/// <remarks>
/// A secret cannot be guessed, so a fast hash without a salt protects it as well as a password hash would.
/// </remarks>
/// <param name="store">Null on a node without a store.</param>
/// <param name="node">Null in a process without a node.</param>
/// <param name="audit">Likewise.</param>
internal sealed class IridiumTokens(
    ProgramStore? store,
    TimeProvider time,
    NodeAccessor? node = null,
    AuditLog? audit = null
) : IIridiumTokens
{
    /// <summary>64 random bits in hexadecimal. Changing the length invalidates all issued tokens.</summary>
    private const int IdLength = 16;

    /// <summary>256 random bits in hexadecimal, which is what makes a fast, unsalted hash safe.</summary>
    private const int KeyLength = 64;

    /// <summary>Bounds each query, however many tokens have been issued.</summary>
    private const int PageSize = 200;
    private static readonly IridiumRoles AllRoles = Enum.GetValues<IridiumRoles>().Aggregate((all, one) => all | one);

    public async Task<IssuedToken> CreateAsync(
        string name,
        IridiumRoles roles,
        string? tenant = null,
        TimeSpan? lifetime = null,
        CancellationToken cancellationToken = default
    )
    {
        Names.ValidateNonEmpty(name, nameof(name), "token's name");
        if (tenant is not null)
            Names.ValidateTenant(tenant, nameof(tenant));
        if (roles == IridiumRoles.None || (roles & ~AllRoles) != 0)
            throw new ArgumentException(
                "A token needs one of the roles read, call, draft, deploy, approve, operate, monitor and admin.",
                nameof(roles)
            );
        if (lifetime <= TimeSpan.Zero)
            throw new ArgumentException("A token's lifetime must be above zero.", nameof(lifetime));
        if (store is null)
            throw new StoreUnavailableException(
                "Tokens are kept in the store, and this node has none. Call UseSqlite() or UsePostgreSql()."
            );

        string id = RandomNumberGenerator.GetHexString(IdLength, lowercase: true);
        string secret =
            $"{IssuedToken.SecretPrefix}{id}_{RandomNumberGenerator.GetHexString(KeyLength, lowercase: true)}";
        DateTimeOffset now = time.GetUtcNow();
        var token = new AccessToken
        {
            Id = id,
            Name = name,
            Roles = roles,
            Tenant = tenant,
            CreatedAt = now,
            ExpiresAt = now + lifetime,
            IsRevoked = false,
        };
        string action =
            $"create token {id} ({name}) with the roles {$"{roles}".ToLowerInvariant()} for {tenant ?? "all tenants"}";
        await RecordAsync(token, action, store.Tokens.AddAsync(new TokenRecord(token, Hash(secret))))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        return new IssuedToken(token, secret);
    }

    public async Task<AccessToken?> ValidateAsync(string secret, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(secret);
        if (secret.Length != IssuedToken.SecretPrefix.Length + IdLength + 1 + KeyLength)
            return null;
        string id = secret.Substring(IssuedToken.SecretPrefix.Length, IdLength);
        TokenRecord? record = await FindAsync(id, cancellationToken).ConfigureAwait(false);
        if (record is not { Token: { IsRevoked: false } token } || token.ExpiresAt <= time.GetUtcNow())
            return null;
        return CryptographicOperations.FixedTimeEquals(record.SecretHash, Hash(secret)) ? token : null;
    }

    public IAsyncEnumerable<AccessToken> ListAsync(CancellationToken cancellationToken = default)
    {
        return store is null
            ? AsyncEnumerable.Empty<AccessToken>()
            : Paging.ReadAllAsync<TokenRecord>(PageSize, ReadAfter, cancellationToken).Select(record => record.Token);

        Task<IReadOnlyList<TokenRecord>> ReadAfter(TokenRecord? last) =>
            ReadAsync(one => one.Tokens.ListAsync(last?.Token.Id, PageSize), cancellationToken);
    }

    public async Task<bool> RevokeAsync(string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        if (await FindAsync(id, cancellationToken).ConfigureAwait(false) is not { Token: var token })
            return false;
        await RecordAsync(token, $"revoke token {id} ({token.Name})", store!.Tokens.RevokeAsync(id))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        return true;
    }

    /// <summary>Returns a token unless it is unknown or has been revoked. It may have expired.</summary>
    public async Task<AccessToken?> FindUnrevokedAsync(string id, CancellationToken cancellationToken) =>
        await FindAsync(id, cancellationToken).ConfigureAwait(false) is { Token: { IsRevoked: false } token }
            ? token
            : null;

    private Task RecordAsync(AccessToken token, string action, Task change) =>
        audit?.RecordAsync(token.Tenant, action, change) ?? change;

    private async Task<TokenRecord?> FindAsync(string id, CancellationToken cancellationToken) =>
        store is not null && id.All(char.IsAsciiHexDigitLower)
            ? await ReadAsync(one => one.Tokens.FindAsync(id), cancellationToken).ConfigureAwait(false)
            : null;

    /// <summary>Tokens are also checked before the node has started and opened its store.</summary>
    private Task<T> ReadAsync<T>(Func<ProgramStore, Task<T>> read, CancellationToken cancellationToken) =>
        node?.Current is { Session.Store: not null } running
            ? running.Session.ReadAsync(read, cancellationToken)
            : read(store!).WaitAsync(cancellationToken);

    private static byte[] Hash(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));
}
