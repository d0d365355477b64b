using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Actors;

/// <summary>Where a secret is sent: to one host, perhaps only to some paths, and in one place of the request.</summary>
/// <remarks>
/// Set exactly one of <see cref="Header"/>, <see cref="Basic"/>, <see cref="Query"/>, <see cref="Segment"/>,
/// <see cref="OAuth"/> and <see cref="Sign"/>.
/// </remarks>
public sealed class SecretUse
{
    /// <summary>What stands for the secret's value in <see cref="Template"/> and <see cref="Basic"/>.</summary>
    internal const string Placeholder = "{value}";

    private static readonly JsonSerializerOptions StoredJson = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    /// <summary>
    /// The only host that it is sent to, over HTTPS, such as <c>api.stripe.com</c> or <c>example.com:8443</c>. The
    /// tenant's grants must allow that host too.
    /// </summary>
    public required string Host { get; init; }

    /// <summary>
    /// The paths that it is sent to, each with everything below it: <c>/v1/refunds</c> covers <c>/v1/refunds/7</c>, but
    /// not <c>/v1/refunds-all</c>. The default, <see langword="null"/>, is all paths.
    /// </summary>
    public IReadOnlyList<string>? Paths
    {
        get;
        init => field = value?.ToArray();
    }

    /// <summary>The header that carries it, such as <c>Authorization</c>.</summary>
    public string? Header { get; init; }

    /// <summary>
    /// The whole text of <see cref="Header"/>, such as <c>Bearer {value}</c>. The default, <see langword="null"/>, is
    /// the value alone.
    /// </summary>
    public string? Template { get; init; }

    /// <summary>
    /// The user name for Basic authentication, whose password is the value. With <c>{value}</c>, the value is the user
    /// name, or has the form <c>user:password</c>. Responses may quote that user only if the password has at least 16
    /// characters.
    /// </summary>
    public string? Basic { get; init; }

    /// <summary>The query parameter that carries it, such as <c>api_key</c>.</summary>
    public string? Query { get; init; }

    /// <summary>
    /// The start of the path that carries it, which ends with <c>{value}</c>, such as <c>/bot{value}</c>. A program
    /// writes any text in place of the value, as in <c>/botSECRET/sendMessage</c>.
    /// </summary>
    public string? Segment { get; init; }

    /// <summary>The OAuth client whose secret is the value. Requests then carry its access token.</summary>
    [JsonPropertyName("oauth")]
    public OAuthClient? OAuth { get; init; }

    /// <summary>
    /// <c>standard</c> to sign each request with the value, as Standard Webhooks specifies, and never send it. The
    /// value is a key such as <c>whsec_BASE64</c>, or during a rotation two keys with a space between them.
    /// </summary>
    public string? Sign { get; init; }

    /// <summary>Describes the place in the request, such as <c>header Authorization</c>.</summary>
    [JsonIgnore]
    public string Place =>
        Header is not null ? $"header {Header}{(Template is null ? "" : $": {Template}")}"
        : Basic is not null ? $"basic {Basic}"
        : Query is not null ? $"query {Query}"
        : Segment is not null ? $"segment {Segment}"
        : Sign is not null ? $"sign {Sign}"
        : $"oauth {OAuth?.ClientId} at {OAuth?.TokenUrl}";

    /// <summary>Reads the result of <see cref="ToStored"/>.</summary>
    /// <remarks>
    /// Damaged JSON is listed as the name of a header. Such a secret is never sent, because it cannot be decrypted.
    /// </remarks>
    internal static SecretUse FromStored(string host, string stored)
    {
        try
        {
            if (stored.StartsWith('{'))
                return JsonSerializer.Deserialize<SecretUse>(stored, StoredJson)!;
        }
        catch (JsonException) { }
        return new SecretUse { Host = host, Header = stored };
    }

    internal string ToStored() => JsonSerializer.Serialize(this, StoredJson);
}

/// <summary>A client that gets access tokens by OAuth 2.0's client credentials grant (RFC 6749, section 4.4).</summary>
public sealed class OAuthClient
{
    /// <summary>The token endpoint, an HTTPS URL. The tenant's grants must allow its host.</summary>
    public required string TokenUrl { get; init; }

    /// <summary>The client's id.</summary>
    public required string ClientId { get; init; }

    /// <summary>The scopes to ask for, separated by spaces; <see langword="null"/> for the server's default.</summary>
    public string? Scope { get; init; }

    /// <summary>The parameter <c>audience</c>, which some servers require.</summary>
    public string? Audience { get; init; }
}
