using System.Buffers.Text;
using System.Security.Cryptography;
using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Links;

/// <summary>Makes and checks links. It is thread-safe.</summary>
/// <remarks>
/// Nothing is stored for a link. Its URL has all of its content, encrypted and authenticated with one key for all
/// tenants. So a forged link costs no read, and cannot name a tenant that would be looked up or charged.
/// </remarks>
internal sealed class LinkIssuer(
    StoreSession session,
    TenantRegistry tenants,
    ProgramCatalog catalog,
    ClusterClock clock,
    ApiAddress api,
    IridiumOptions options
)
{
    /// <summary>All links use the same nonce, so the salt that derives a link's key must not repeat.</summary>
    private const int SaltBytes = 16;

    /// <summary>The longest tag that AES-GCM supports, which is the hardest to forge.</summary>
    private const int TagBytes = 16;

    /// <summary>Each link has a key of its own, so the nonce can be the same for all.</summary>
    private static readonly byte[] Nonce = new byte[12];

    /// <summary>The first seals links, and all open them. The store's key is used only if there are none.</summary>
    private readonly byte[][] _configuredKeys = new SecretKeys(options.Secrets).DeriveLinkKeys();

    private volatile Tuple<long, byte[]>? _keyOfGeneration;

    /// <summary>Binds a link to the instance that has a name now, and returns its URL.</summary>
    /// <param name="link">It has its function and its arguments, and gets the rest here.</param>
    /// <param name="apiUrl">The API's URL; null for the one that the node knows.</param>
    /// <exception cref="ArgumentException">The link cannot be made.</exception>
    /// <exception cref="ProgramNotFoundException">There is no such instance.</exception>
    /// <exception cref="ProgramEndedException">It has ended.</exception>
    public async Task<string> IssueAsync(
        ProgramId id,
        LinkContent link,
        TimeSpan? lifetime,
        string? apiUrl,
        CancellationToken cancellationToken
    )
    {
        link.Begin(clock.Now, lifetime);
        if (Names.FindInternalUse(id.Name) is { } reserved)
            throw new ArgumentException(reserved);
        apiUrl ??= await api.FindAsync(cancellationToken).ConfigureAwait(false)
            ?? throw new ProgramRejectedException(
                "This node does not know the URL of its HTTP API, which a link begins with. An operator can set it "
                    + "with --public-url, or with NodeOptions.PublicUrl."
            );
        ProgramRecord record = await FindAsync(id, cancellationToken).ConfigureAwait(false)
            ?? throw new ProgramNotFoundException($"There is no program '{id}'. A link does not create its instance.");
        if (record.Origin.Kind != ProgramKind.Service)
            throw new ArgumentException(
                $"'{id}' is a one-shot program, and has no functions to call. Deploy it as a service."
            );
        if (record.State.Status.IsFinal)
            throw new ProgramEndedException(Failed.Ended(id, record.State.Status).Message);
        var template = await catalog.GetTemplateAsync(id.Tenant, record.Origin.Template.Hex).ConfigureAwait(false);
        if (template.ParsedHandlers.Any(handler => handler.Function == link.Function))
            throw new ArgumentException(
                $"A link cannot call {link.Function}(), because only an event can start a handler. "
                    + "Link to an ordinary function."
            );
        link.Tenant = id.Tenant;
        link.Program = id.Name;
        link.Instance = record.Instance;
        link.Restarts = record.State.Restarts;
        link.Epoch = (await tenants.GetAsync(id.Tenant).ConfigureAwait(false)).LinkEpoch;
        byte[] key = _configuredKeys.FirstOrDefault() ?? await GetKeyAsync(cancellationToken).ConfigureAwait(false);
        // Unlike its instance id, a program's sender id survives an import.
        var portable = new LinkContent(link) { Instance = record.Sender };
        return $"{apiUrl}/links/{Seal(portable, key)}";
    }

    /// <param name="secret">The last segment of a URL.</param>
    /// <returns>Null if the link is forged.</returns>
    public async Task<LinkContent?> OpenAsync(string secret, CancellationToken cancellationToken)
    {
        if (!secret.StartsWith(UrlSecret.Prefix, StringComparison.Ordinal))
            return null;
        string text = secret[UrlSecret.Prefix.Length..];
        byte[] data = Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : [];
        // The decoder accepts padding and spaces, which would give one link many URLs.
        if (data.Length < SaltBytes + TagBytes || Base64Url.EncodeToString(data) != text)
            return null;
        // Whoever has a copy of the store has its key too.
        if (_configuredKeys.Length > 0)
            return _configuredKeys.Select(key => Open(data, key)).FirstOrDefault(link => link is not null);
        return Open(data, await GetKeyAsync(cancellationToken).ConfigureAwait(false));
    }

    private static LinkContent? Open(byte[] data, byte[] key)
    {
        using AesGcm cipher = CipherOf(key, data);
        byte[] plain = new byte[data.Length - SaltBytes - TagBytes];
        try
        {
            cipher.Decrypt(Nonce, data.AsSpan(SaltBytes + TagBytes), data.AsSpan(SaltBytes, TagBytes), plain);
            return LinkContent.Parser.ParseFrom(plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    /// <summary>Returns whether a link has neither expired nor been revoked. This rarely reads the store.</summary>
    public async ValueTask<bool> IsCurrentAsync(LinkContent link) =>
        !link.HasExpired(clock.Now)
        && link.Epoch >= (await tenants.GetAsync(link.Tenant).ConfigureAwait(false)).LinkEpoch;

    /// <summary>Gives an opened link the id that its instance has in this store.</summary>
    /// <returns>Null if the instance is gone, or has ended.</returns>
    public async Task<LinkContent?> BindAsync(LinkContent link, CancellationToken cancellationToken) =>
        await FindAsync(link.ProgramId, cancellationToken).ConfigureAwait(false) is { } record
        && link.Opens(record.Sender, record.State.Restarts)
        && !record.State.Status.IsFinal
            ? new LinkContent(link) { Instance = record.Instance }
            : null;

    /// <summary>Returns the store's key.</summary>
    /// <remarks>A store that has gone back in time may have lost the key, and then gets another.</remarks>
    public async ValueTask<byte[]> GetKeyAsync(CancellationToken cancellationToken)
    {
        long generation = session.Generation;
        if (_keyOfGeneration is { } known && known.Item1 == generation)
            return known.Item2;
        byte[] key = await session.ReadAsync(store => store.GetLinkKeyAsync(), cancellationToken).ConfigureAwait(false);
        _keyOfGeneration = new(generation, key);
        return key;
    }

    /// <remarks>The salt derives the key, because random nonces are safe for only some billions of messages.</remarks>
    private static AesGcm CipherOf(byte[] key, byte[] data) =>
        new(HMACSHA256.HashData(key, data.AsSpan(0, SaltBytes)), TagBytes);

    private string Seal(LinkContent link, byte[] key)
    {
        byte[] plain = link.ToByteArray();
        byte[] data = [.. clock.Environment.NewSecret(SaltBytes), .. new byte[TagBytes + plain.Length]];
        using AesGcm cipher = CipherOf(key, data);
        cipher.Encrypt(Nonce, plain, data.AsSpan(SaltBytes + TagBytes), data.AsSpan(SaltBytes, TagBytes));
        return UrlSecret.Prefix + Base64Url.EncodeToString(data);
    }

    private Task<ProgramRecord?> FindAsync(ProgramId id, CancellationToken cancellationToken) =>
        session.ReadAsync(store => store.FindProgramAsync(id), cancellationToken);
}
