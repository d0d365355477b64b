using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Iridium.Actors.Features.Secrets;

/// <summary>A secret as the store keeps it.</summary>
/// <param name="Use">What <see cref="SecretUse.FromStored"/> reads, or a webhook's scheme.</param>
internal sealed record StoredSecret(string Tenant, string Name, string Host, string Use, DateTimeOffset UpdatedAt)
{
    /// <summary>Identifies the key that has encrypted it.</summary>
    public long KeyId { get; init; }

    /// <summary>The nonce, the tag and the encrypted value.</summary>
    public byte[] Ciphertext { get; init; } = [];

    public SecretDescription Describe() =>
        new()
        {
            Name = Name,
            Use = SecretUse.FromStored(Host, Use),
            UpdatedAt = UpdatedAt,
        };
}

/// <summary>Encrypts and decrypts secrets with AES-256-GCM and the keys of the node's configuration.</summary>
/// <remarks>
/// The tenant, name, host and use are authenticated with the value. So someone who can write to the database cannot
/// move a secret to another tenant, or have it sent elsewhere.
/// </remarks>
/// <param name="storeKey">
/// The key of links, from which the last key is derived. Only webhooks may rely on it: whoever can read it can already
/// call every program, but must not learn a secret.
/// </param>
internal sealed class SecretKeys(SecretOptions options, byte[]? storeKey = null)
{
    /// <summary>The 96-bit nonce that NIST SP 800-38D recommends for AES-GCM.</summary>
    private const int NonceBytes = 12;

    /// <summary>The longest tag that AES-GCM supports. The layout of stored secrets depends on it.</summary>
    private const int TagBytes = 16;
    private const int TextStart = NonceBytes + TagBytes;

    private readonly byte[][] _keys =
    [
        .. options.Keys.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Convert.FromBase64String),
        .. storeKey is null ? [] : new[] { HMACSHA256.HashData(storeKey, "webhooks"u8) },
    ];

    /// <summary>The id of the key that encrypts.</summary>
    public long CurrentId => IdOf(_keys[0]);

    /// <summary>Returns a key for links for each of these. None of them decrypts a secret.</summary>
    public byte[][] DeriveLinkKeys() => Array.ConvertAll(_keys, key => HMACSHA256.HashData(key, "links"u8));

    /// <summary>Returns keys that can encrypt.</summary>
    /// <exception cref="SecretRejectedException">There are none.</exception>
    public static SecretKeys Require(SecretOptions options) =>
        new SecretKeys(options) is { _keys.Length: > 0 } keys
            ? keys
            : throw new SecretRejectedException(
                "This node has no key to encrypt secrets with. "
                    + "An operator can make one with `openssl rand -base64 32`, "
                    + "and give it to all nodes as iridium.secrets.keys (IRIDIUM_SECRET_KEYS), "
                    + "or in an application as IridiumOptions.Secrets.Keys."
            );

    public StoredSecret Encrypt(StoredSecret secret, string value)
    {
        byte[] plain = Encoding.UTF8.GetBytes(value);
        byte[] stored = new byte[TextStart + plain.Length];
        Span<byte> nonce = stored.AsSpan(0, NonceBytes);
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(_keys[0], TagBytes);
        cipher.Encrypt(nonce, plain, stored.AsSpan(TextStart), stored.AsSpan(NonceBytes, TagBytes), BindingOf(secret));
        return secret with { KeyId = CurrentId, Ciphertext = stored };
    }

    /// <returns>Null if the node lacks the secret's key, or its row has been changed.</returns>
    public string? Decrypt(StoredSecret secret)
    {
        ReadOnlySpan<byte> stored = secret.Ciphertext;
        byte[]? key = Array.Find(_keys, one => IdOf(one) == secret.KeyId);
        if (key is null || stored.Length < TextStart)
            return null;
        byte[] plain = new byte[stored.Length - TextStart];
        using var cipher = new AesGcm(key, TagBytes);
        try
        {
            ReadOnlySpan<byte> tag = stored[NonceBytes..TextStart];
            cipher.Decrypt(stored[..NonceBytes], stored[TextStart..], tag, plain, BindingOf(secret));
            return Encoding.UTF8.GetString(plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    /// <summary>Signs a tenant's settings with each key, because two clusters can be amid a rotation.</summary>
    public byte[] Sign(byte[] settings) => [.. _keys.SelectMany(key => Sign(key, settings))];

    /// <summary>Returns whether one of the keys has made a signature. Without keys, nothing can be checked.</summary>
    public bool Verify(byte[] settings, byte[] signature) =>
        _keys.Length == 0
        || _keys
            .Select(key => Sign(key, settings))
            .Any(own => signature.Chunk(own.Length).Any(one => CryptographicOperations.FixedTimeEquals(own, one)));

    private static byte[] Sign(byte[] key, byte[] data) =>
        HMACSHA256.HashData(HMACSHA256.HashData(key, "archives"u8), data);

    private static long IdOf(byte[] key) => BinaryPrimitives.ReadInt64LittleEndian(HMACSHA256.HashData(key, "id"u8));

    /// <remarks>Only the last part can contain a space.</remarks>
    private static byte[] BindingOf(StoredSecret secret) =>
        Encoding.UTF8.GetBytes($"{secret.Tenant} {secret.Name} {secret.Host} {secret.Use}");
}
