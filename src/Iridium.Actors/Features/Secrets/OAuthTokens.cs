using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Web;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;

namespace Iridium.Actors.Features.Secrets;

/// <summary>Gets the access tokens of OAuth secrets, and keeps them in this node's memory. It is thread-safe.</summary>
internal sealed class OAuthTokens(TimeProvider time)
{
    /// <summary>
    /// A program can provoke a 401, and each valid token makes the search of a response longer. So with this many, a
    /// token is no longer replaced before its time. The hourly ones of a day are fewer.
    /// </summary>
    private const int MaxValidTokens = 32;

    /// <summary>Responses are also searched for this many tokens that a host may accept beyond their time.</summary>
    private const int RecentTokens = 8;

    /// <summary>A tenant gets no further token while its valid ones take this much of the node's memory.</summary>
    private const int MaxBytesPerTenant = 16 << 20;

    /// <summary>A token that lists roles can be long. Kestrel accepts this much in all headers of a request.</summary>
    private const int MaxTokenLength = 32 << 10;

    /// <summary>The longest that a token is used.</summary>
    private static readonly TimeSpan MaxUse = TimeSpan.FromHours(1);

    /// <summary>Responses are searched for a token until it expires, but no longer than this.</summary>
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(1);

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

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<(string Tenant, string Name), Entry> _entries = [];

    /// <summary>Returns the <see cref="SecretScan.BlocksOf"/> of a secret's tokens that may be valid.</summary>
    public IEnumerable<string> BlocksOf(OpenSecret secret) =>
        _entries.GetValueOrDefault((secret.Tenant, secret.Name))?.Issued.SelectMany(token => token.Blocks) ?? [];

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
        Entry entry = EntryOf(secret);
        using var permit = await SemaphorePermit.TakeAsync(entry.Permit, cancellationToken).ConfigureAwait(false);
        bool isCurrent = entry.Ciphertext.AsSpan().SequenceEqual(secret.Ciphertext);
        bool isRefused = entry.Token == rejected && entry.Issued.Count(IsValid) < MaxValidTokens;
        if (isCurrent && !isRefused && time.GetElapsedTime(entry.AskedAt) < entry.Use)
            return (entry.Token, false);
        entry.Use = TimeSpan.Zero;
        entry.AskedAt = time.GetTimestamp();
        lock (_lock)
            RequireRoom(secret);
        (entry.Token, TimeSpan lifetime) = Read(await AskAsync(secret, send).ConfigureAwait(false), secret.Name);
        // A token must not expire on its way.
        entry.Use = 0.9 * (lifetime < MaxUse ? lifetime : MaxUse);
        entry.Ciphertext = secret.Ciphertext;
        var issued = new KnownToken([.. SecretScan.BlocksOf(entry.Token)], time.GetTimestamp(), lifetime);
        KnownToken[] older = [.. entry.Issued.SkipLast(RecentTokens).Where(IsValid)];
        entry.Issued = [.. older, .. entry.Issued.TakeLast(RecentTokens), issued];
        return (entry.Token, true);
    }

    /// <remarks>Servers must accept Basic authentication, but some take credentials only in the body.</remarks>
    private static async Task<HttpReply> AskAsync(OpenSecret secret, Func<OutgoingRequest, Task<HttpReply>> send)
    {
        OAuthClient client = secret.Use.OAuth!;
        (string id, string password) = (Uri.EscapeDataString(client.ClientId), Uri.EscapeDataString(secret.Value));
        string form =
            "grant_type=client_credentials" + Field("scope", client.Scope) + Field("audience", client.Audience);
        HttpReply reply = await send(SecretRules.WithBasic(Post(form), $"{id}:{password}")).ConfigureAwait(false);
        // Such a server can refuse with any client error, or with 200 and an error in the body.
        return reply.Status is < 500 and not 429 && !FieldsOf(reply.Content).ContainsKey("access_token")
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

    private static (string Token, TimeSpan Lifetime) Read(HttpReply reply, string name)
    {
        Dictionary<string, string> fields = FieldsOf(reply.Content);
        string token = fields.GetValueOrDefault("access_token", "");
        bool isValid = token.Length is > 0 and <= MaxTokenLength && OutgoingRequest.IsPrintable(token);
        if (reply.Status is < 200 or > 299 || !isValid)
        {
            string? error = Array.Find(Errors, known => known == fields.GetValueOrDefault("error"));
            throw new HostException(
                $"the OAuth server of the secret '{name}' gave no access token, and answered {reply.Status}"
                    + $"{(error is null ? "" : $" {error}")}; check the secret's token URL, client id, value and scope"
            );
        }
        // Some servers send a fraction, and some 0 or -1 for a token that does not expire.
        bool expires =
            double.TryParse(fields.GetValueOrDefault("expires_in"), CultureInfo.InvariantCulture, out double seconds)
            && seconds > 0
            && seconds < MaxLifetime.TotalSeconds;
        return (token, expires ? TimeSpan.FromSeconds(seconds) : MaxLifetime);
    }

    /// <summary>Reads JSON or a form. The body decides, because servers label both as <c>text/plain</c>.</summary>
    private static Dictionary<string, string> FieldsOf(ReadOnlySpan<byte> body)
    {
        if (body.StartsWith(Encoding.UTF8.Preamble))
            body = body[Encoding.UTF8.Preamble.Length..];
        body = body[Ascii.Trim(body)];
        if (body.StartsWith("{"u8))
            return FieldsOfJson(body);
        if (body.Length > 2 * MaxTokenLength)
            return [];
        var form = HttpUtility.ParseQueryString(Encoding.UTF8.GetString(body));
        return form.AllKeys.OfType<string>().ToDictionary(name => name, name => form[name]!);
    }

    /// <summary>Reads the strings and numbers of a JSON object, as far as it is valid.</summary>
    private static Dictionary<string, string> FieldsOfJson(ReadOnlySpan<byte> json)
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

    /// <remarks>If an entry in use were dropped, no response would be searched for its next token.</remarks>
    private Entry EntryOf(OpenSecret secret)
    {
        lock (_lock)
        {
            if (!_entries.ContainsKey((secret.Tenant, secret.Name)))
                RequireRoom(secret);
            Entry entry = _entries.GetOrAdd((secret.Tenant, secret.Name), _ => new Entry());
            entry.UsedAt = time.GetTimestamp();
            return entry;
        }
    }

    private bool IsValid(KnownToken token) => time.GetElapsedTime(token.At) < token.Lifetime;

    /// <summary>Drops the entries that are no longer needed. It never forgets a valid token to make room.</summary>
    private void RequireRoom(OpenSecret secret)
    {
        long bytes = 0;
        foreach (((string Tenant, string Name) key, Entry entry) in _entries)
        {
            if (time.GetElapsedTime(entry.UsedAt) > 2 * MaxUse && !entry.Issued.Any(IsValid))
                _entries.TryRemove(key, out _);
            else if (key.Tenant == secret.Tenant)
                bytes += entry.Bytes;
        }
        if (bytes >= MaxBytesPerTenant)
            throw new HostException(
                $"the secret '{secret.Name}' gets no access token, because those of its tenant take "
                    + $"{MaxBytesPerTenant:N0} bytes on this node; try again when some have expired"
            );
    }

    private sealed record KnownToken(string[] Blocks, long At, TimeSpan Lifetime);

    private sealed class Entry
    {
        public SemaphoreSlim Permit { get; } = new(1);

        /// <summary>Identifies the secret that the token is for. One that is set again has another.</summary>
        public byte[] Ciphertext { get; set; } = [];

        public string Token { get; set; } = "";

        public long AskedAt { get; set; }

        public long UsedAt { get; set; }

        /// <summary>How long after <see cref="AskedAt"/> the token is used.</summary>
        public TimeSpan Use { get; set; }

        public ImmutableArray<KnownToken> Issued { get; set; } = [];

        /// <summary>An estimate, with two kilobytes for the entry itself and for the blocks of each token.</summary>
        public long Bytes => Ciphertext.Length + sizeof(char) * Token.Length + 2048L * (1 + Issued.Length);
    }
}
