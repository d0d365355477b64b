using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Secrets;
using Iridium.Actors.Features.Tokens;
using static Iridium.Actors.Features.Archives.ArchiveFormat;

namespace Iridium.Actors.Features.Archives;

/// <summary>Converts between a tenant's settings and their record. Nothing is decrypted for an export.</summary>
internal sealed partial class ArchivedSettings
{
    /// <summary>Returns what the signature covers.</summary>
    public byte[] ToSigned(string tenant) =>
        [
            .. Encoding.UTF8.GetBytes($"{tenant}\n"),
            .. new ArchivedSettings(this) { Signature = ByteString.Empty }.ToByteArray(),
        ];

    public static ArchivedSettings Of(TenantSettings settings) =>
        new()
        {
            Limits = JsonSerializer.Serialize(settings.Limits),
            Grants = settings.Grants.ToStored(),
            RateLimits =
            {
                settings.RateLimits.ToDictionary(one => one.Name, one => JsonSerializer.Serialize(one.Limit)),
            },
            Tokens = { settings.Tokens.Select(RecordOf) },
            Secrets = { settings.Secrets.Select(RecordOf) },
            Webhooks = { settings.Webhooks.Select(RecordOf) },
        };

    /// <inheritdoc cref="ArchiveRules.Check" path="/exception"/>
    public void Check()
    {
        ArchiveRules.RequireName("a setting", () =>
        {
            Parse<TenantLimits>(Limits).Validate("");
            foreach ((string name, string limit) in RateLimits)
            {
                Names.ValidateNonEmpty(name, "", "rate limit's name");
                Parse<RateLimit>(limit);
            }
            foreach (ArchivedToken token in Tokens)
            {
                Names.ValidateLabel(token.Id, "", "A token's id");
                Names.ValidateNonEmpty(token.Name, "", "token's name");
                ArchiveRules.RequireTime(token.CreatedAt);
                ArchiveRules.RequireTime(token.ExpiresAt);
            }
            foreach (ArchivedSecret secret in Secrets.Concat(Webhooks))
            {
                Names.ValidateLabel(secret.Name, "", "The name of a secret or a webhook");
                ArchiveRules.RequireTime(secret.UpdatedAt);
            }
        });
        foreach (ArchivedSecret webhook in Webhooks)
        {
            ArchiveRules.Require(webhook.Host is ['/', .. var label] && Names.IsLabel(label), "a webhook has no URL");
            Parse<JsonElement?>(webhook.Use);
        }
    }

    /// <summary>Returns the settings for a tenant. Whatever the record says, its tokens reach no other.</summary>
    /// <param name="source">The tenant's name at the export, to which its secrets are bound.</param>
    /// <param name="omissions">Gets a sentence for each secret or webhook that the keys cannot decrypt.</param>
    public TenantSettings ToSettings(string source, string tenant, SecretKeys keys, List<string> omissions)
    {
        return new TenantSettings(
            Parse<TenantLimits>(Limits),
            global::Iridium.Actors.Grants.FromStored(Grants),
            [.. RateLimits.Select(one => new StoredRateLimit(one.Key, tenant, Parse<RateLimit>(one.Value)))],
            [.. Tokens.Select(token => ToToken(token, tenant))],
            [.. Secrets.Select(secret => Rebind(secret, isWebhook: false)).OfType<StoredSecret>()],
            [.. Webhooks.Select(webhook => Rebind(webhook, isWebhook: true)).OfType<StoredSecret>()]
        );

        StoredSecret? Rebind(ArchivedSecret one, bool isWebhook)
        {
            var row = new StoredSecret(tenant, one.Name, one.Host, one.Use, ToTime(one.UpdatedAt));
            if (isWebhook && one.Ciphertext.IsEmpty)
                return row;
            var exported = row with { Tenant = source, KeyId = one.KeyId, Ciphertext = one.Ciphertext.ToByteArray() };
            if (keys.Decrypt(exported) is { } value)
                return keys.Encrypt(row, value);
            string kind = isWebhook ? "webhook" : "secret";
            omissions.Add($"The {kind} '{one.Name}' needs a key that iridium.secrets.keys lacks here. Set it again.");
            return null;
        }
    }

    private static T Parse<T>(string json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json) ?? throw new InvalidDataException("a setting is empty");
        }
        catch (JsonException)
        {
            throw new InvalidDataException("a setting cannot be decoded");
        }
    }

    private static TokenRecord ToToken(ArchivedToken token, string tenant) =>
        new(
            new AccessToken
            {
                Id = token.Id,
                Name = token.Name,
                Roles = (IridiumRoles)token.Roles,
                Tenant = tenant,
                CreatedAt = ToTime(token.CreatedAt),
                ExpiresAt = token.HasExpiresAt ? ToTime(token.ExpiresAt) : null,
                IsRevoked = false,
            },
            token.SecretHash.ToByteArray()
        );

    private static ArchivedToken RecordOf(TokenRecord stored)
    {
        var token = new ArchivedToken
        {
            Id = stored.Token.Id,
            Name = stored.Token.Name,
            Roles = (int)stored.Token.Roles,
            CreatedAt = TimeOf(stored.Token.CreatedAt),
            SecretHash = stored.SecretHash.ToByteString(),
        };
        if (stored.Token.ExpiresAt is { } expiry)
            token.ExpiresAt = Math.Min(TimeOf(expiry), MaxTime);
        return token;
    }

    private static ArchivedSecret RecordOf(StoredSecret secret) =>
        new()
        {
            Name = secret.Name,
            Host = secret.Host,
            Use = secret.Use,
            UpdatedAt = TimeOf(secret.UpdatedAt),
            KeyId = secret.KeyId,
            Ciphertext = secret.Ciphertext.ToByteString(),
        };
}
