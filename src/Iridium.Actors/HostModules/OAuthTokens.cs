using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors.HostModules;

/// <summary>Gets the access tokens of OAuth secrets, and keeps them in this node's memory. It is thread-safe.</summary>
internal sealed class OAuthTokens(TimeProvider time)
{
    /// <summary>A replaced token may still be valid, so responses are searched for this many.</summary>
    private const int RememberedTokens = 8;

    /// <summary>The longest that a token is used, and the lifetime of one whose server names none.</summary>
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromHours(1);

    /// <summary>The errors of RFC 6749, section 5.2. Any other text of the server could quote the secret.</summary>
    private static readonly string[] Errors =
    [
        "invalid_request",
        "invalid_client",
        "invalid_grant",
        "unauthorized_client",
        "unsupported_grant_type",
        "invalid_scope",
    ];

    private readonly ConcurrentDictionary<(string Tenant, string Name), Entry> _entries = [];
    private long _sweptAt = time.GetTimestamp();

    /// <summary>Returns the <see cref="SecretScan.BlocksOf"/> of a secret's latest tokens.</summary>
    public IEnumerable<string> BlocksOf(OpenSecret secret) =>
        _entries.GetValueOrDefault((secret.Tenant, secret.Name))?.Blocks.SelectMany(blocks => blocks) ?? [];

    /// <summary>Returns a token. Concurrent calls for one secret share one request to its server.</summary>
    /// <param name="rejected">A token that the secret's host has refused.</param>
    /// <param name="send">Sends a request to the token endpoint.</param>
    /// <exception cref="HostException">The server gave no token.</exception>
    public async Task<(string Token, bool IsNew)> GetAsync(
        OpenSecret secret,
        string? rejected,
        Func<OutgoingRequest, Task<HttpReply>> send,
        CancellationToken cancellationToken
    )
    {
        RemoveUnused();
        Entry entry = _entries.GetOrAdd((secret.Tenant, secret.Name), _ => new Entry { AskedAt = time.GetTimestamp() });
        await entry.Turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            bool isCurrent = entry.Ciphertext.AsSpan().SequenceEqual(secret.Ciphertext);
            if (isCurrent && entry.Token != rejected && time.GetElapsedTime(entry.AskedAt) < entry.Lifetime)
                return (entry.Token, false);
            entry.Lifetime = TimeSpan.Zero;
            entry.AskedAt = time.GetTimestamp();
            (entry.Token, entry.Lifetime) = Read(await AskAsync(secret, send).ConfigureAwait(false), secret.Name);
            entry.Ciphertext = secret.Ciphertext;
            entry.Blocks = [.. entry.Blocks.TakeLast(RememberedTokens - 1), [.. SecretScan.BlocksOf(entry.Token)]];
            return (entry.Token, true);
        }
        finally
        {
            entry.Turn.Release();
        }
    }

    /// <remarks>Servers must accept Basic authentication, but some take credentials only in the body.</remarks>
    private static async Task<HttpReply> AskAsync(OpenSecret secret, Func<OutgoingRequest, Task<HttpReply>> send)
    {
        OAuthClient client = secret.Use.OAuth!;
        (string id, string password) = (Uri.EscapeDataString(client.ClientId), Uri.EscapeDataString(secret.Value));
        string form =
            "grant_type=client_credentials" + Field("scope", client.Scope) + Field("audience", client.Audience);
        HttpReply reply = await send(SecretRules.WithBasic(Post(form), $"{id}:{password}")).ConfigureAwait(false);
        return reply.Status is 400 or 401
            ? await send(Post($"{form}&client_id={id}&client_secret={password}")).ConfigureAwait(false)
            : reply;

        static string Field(string name, string? value) =>
            value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";
        OutgoingRequest Post(string body) =>
            new(
                HttpMethod.Post,
                new Uri(client.TokenUrl),
                [("Content-Type", "application/x-www-form-urlencoded"), ("Accept", "application/json")],
                Encoding.ASCII.GetBytes(body)
            );
    }

    /// <returns>The token, and nine tenths of its lifetime, so that it does not expire on its way.</returns>
    private static (string Token, TimeSpan Lifetime) Read(HttpReply reply, string name)
    {
        Dictionary<string, string> fields = FieldsOf(reply.Content);
        string token = fields.GetValueOrDefault("access_token", "");
        bool isValid = token.Length is > 0 and <= SecretRules.MaxValueLength && OutgoingRequest.IsPrintable(token);
        if (reply.Status != 200 || !isValid)
        {
            string? error = Array.Find(Errors, known => known == fields.GetValueOrDefault("error"));
            throw new HostException(
                $"the OAuth server of the secret '{name}' gave no access token, and answered {reply.Status}"
                    + $"{(error is null ? "" : $" {error}")}; check the secret's token URL, client id, value and scope"
            );
        }
        bool expires = uint.TryParse(
            fields.GetValueOrDefault("expires_in"),
            CultureInfo.InvariantCulture,
            out uint seconds
        );
        return (
            token,
            0.9 * (expires && seconds < MaxLifetime.TotalSeconds ? TimeSpan.FromSeconds(seconds) : MaxLifetime)
        );
    }

    /// <summary>Reads the strings and numbers of a JSON object, as far as it is valid.</summary>
    private static Dictionary<string, string> FieldsOf(byte[] json)
    {
        Dictionary<string, string> fields = [];
        var reader = new Utf8JsonReader(json);
        try
        {
            while (reader.Read())
            {
                if (reader is not { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 })
                    continue;
                if (
                    reader.GetString() is not (("access_token" or "expires_in" or "error") and var name)
                    || !reader.Read()
                )
                    continue;
                if (reader.TokenType == JsonTokenType.String)
                    fields[name] = reader.GetString()!;
                else if (reader.TokenType == JsonTokenType.Number)
                    fields[name] = Encoding.ASCII.GetString(reader.ValueSpan);
            }
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException) { }
        return fields;
    }

    private void RemoveUnused()
    {
        if (time.GetElapsedTime(Volatile.Read(ref _sweptAt)) < MaxLifetime)
            return;
        Volatile.Write(ref _sweptAt, time.GetTimestamp());
        foreach (var unused in _entries.Where(one => time.GetElapsedTime(one.Value.AskedAt) > 2 * MaxLifetime))
            _entries.TryRemove(unused);
    }

    private sealed class Entry
    {
        public SemaphoreSlim Turn { get; } = new(1);

        /// <summary>Identifies the secret that the token is for. One that is set again has another.</summary>
        public byte[] Ciphertext { get; set; } = [];

        public string Token { get; set; } = "";

        public long AskedAt { get; set; }

        public TimeSpan Lifetime { get; set; }

        public ImmutableArray<string[]> Blocks { get; set; } = [];
    }
}
