using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Actors.HostModules;

/// <summary>A decrypted secret. It is not a record, so that no <c>ToString</c> shows its value.</summary>
internal sealed class OpenSecret(SecretDescription description, string value)
{
    public SecretDescription Description => description;

    public string Value => value;

    public string Placeholder => ProgramsModule.SecretPrefix + description.Name + ProgramsModule.SecretSuffix;
}

/// <summary>
/// The secrets of one request. It decides where they may go, fills them in, and removes them from whatever comes back.
/// It is pure.
/// </summary>
internal sealed partial class RequestSecrets(IReadOnlyList<OpenSecret> secrets)
{
    private const int MaxSecrets = 8;

    /// <summary>
    /// These ask for a part or an encoding of the response, in which an echoed secret would not be recognized.
    /// </summary>
    private static readonly string[] DisguisingHeaders = ["Range", "Accept-Encoding", "Accept-Charset"];

    public bool IsEmpty => secrets.Count == 0;

    /// <summary>Returns the names of the secrets whose placeholders a request has.</summary>
    /// <exception cref="HostException">The request is one that no secret may be sent with.</exception>
    public static string[] NamesIn(
        HttpMethod method,
        string url,
        string? body,
        IReadOnlyDictionary<string, string> headers
    )
    {
        if (Placeholders().IsMatch(url) || Placeholders().IsMatch(body ?? ""))
            throw HostException.Denied("a secret is sent only in its header, and not in a URL or a body");
        string[] names =
        [
            .. headers.Values.SelectMany(value => Placeholders().Matches(value).Select(NameOf)).Take(MaxSecrets + 1),
        ];
        if (names.Length == 0)
            return names;
        if (names.Length > MaxSecrets)
            throw new HostException($"a request can have at most {MaxSecrets} secrets");
        // The response to TRACE is the request.
        if (method == HttpMethod.Trace)
            throw HostException.Denied("a request with a secret cannot have the method TRACE");
        if (headers.Keys.Intersect(DisguisingHeaders, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } header)
            throw HostException.Denied($"a request with a secret cannot have the header {header}");
        return [.. names.Distinct()];
    }

    /// <summary>Returns a header's value with its secrets in place of their placeholders.</summary>
    /// <exception cref="HostException">A secret may not be sent in this header, or to this URL.</exception>
    public string Fill(Uri url, string header, string value) =>
        Placeholders()
            .Replace(value, placeholder =>
            {
                OpenSecret secret = secrets.First(one => one.Description.Name == NameOf(placeholder));
                (string name, string host, string ownHeader, _) = secret.Description;
                bool isOwnPort = host.Contains(':', StringComparison.Ordinal) || url.IsDefaultPort;
                if (url.Scheme != Uri.UriSchemeHttps || !isOwnPort || !HostPattern.Matches(host, url))
                    throw HostException.Denied($"the secret '{name}' is sent only to https://{host}");
                if (!header.Equals(ownHeader, StringComparison.OrdinalIgnoreCase))
                    throw HostException.Denied($"the secret '{name}' is sent only in the header {ownHeader}");
                return secret.Value;
            });

    /// <summary>Replaces each secret by its placeholder, also where a server has escaped or encoded it.</summary>
    public string Redact(string text)
    {
        // The longest come first, because one secret can contain another.
        foreach (OpenSecret secret in secrets.OrderByDescending(one => one.Value.Length))
        {
            foreach (string form in FormsOf(secret.Value).Distinct().OrderByDescending(form => form.Length))
                text = text.Replace(form, secret.Placeholder, StringComparison.OrdinalIgnoreCase);
        }
        return text;
    }

    private static IEnumerable<string> FormsOf(string value)
    {
        string json = JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value;
        return
        [
            value,
            json,
            json.Replace("/", "\\/", StringComparison.Ordinal),
            JsonEncodedText.Encode(value).Value,
            Uri.EscapeDataString(value),
            WebUtility.UrlEncode(value),
            WebUtility.HtmlEncode(value),
            .. Enumerable.Range(0, 3).Select(skipped => Base64Of(value[skipped..])),
        ];
    }

    /// <summary>
    /// Encodes the whole groups of three bytes. Whatever surrounds a secret, one of its first three positions begins
    /// such a group.
    /// </summary>
    private static string Base64Of(string text) =>
        Convert.ToBase64String(Encoding.ASCII.GetBytes(text[..(text.Length / 3 * 3)]));

    private static string NameOf(Match placeholder) => placeholder.Groups[1].Value;

    [GeneratedRegex($"{ProgramsModule.SecretPrefix}([A-Za-z0-9._-]{{1,64}}){ProgramsModule.SecretSuffix}")]
    private static partial Regex Placeholders();
}
