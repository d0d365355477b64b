using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>A response with any status code, as <c>iridium.http.py</c> reads it.</summary>
/// <param name="Headers">A name and a value for each line.</param>
/// <param name="Content">The body, decompressed.</param>
/// <param name="Url">The URL that the program or a redirect has asked for, which never has a secret.</param>
internal sealed partial record HttpReply(int Status, string Reason, string[][] Headers, byte[] Content, string Url = "")
    : IRetriedResult
{
    /// <summary>Identifies the host call, so that <c>raise_for_status()</c> can mark it as the failed step.</summary>
    public string Step { get; init; } = "";

    /// <summary>The seconds that the exchange took.</summary>
    public double Elapsed { get; init; }

    /// <summary>The result of <see cref="DecodeForProgram"/>.</summary>
    public string? Text { get; init; }

    /// <summary>Null unless the response is a redirect that may be followed.</summary>
    public HttpRedirect? Redirect { get; init; }

    [JsonIgnore]
    public RetryPolicy? Retry { get; init; }

    /// <summary>Finds what <c>_charset</c> of <c>iridium.http.py</c> does, also in a malformed header.</summary>
    [GeneratedRegex("""[;,] *charset *=[ "']*([-.:_a-z0-9]{1,60})""", RegexOptions.IgnoreCase)]
    private static partial Regex Charset { get; }

    public string? Header(string name) =>
        Array.Find(Headers, line => line[0].Equals(name, StringComparison.OrdinalIgnoreCase))?[1];

    /// <summary>Returns how long the server asks its client to wait. It is negative for a date in the past.</summary>
    public TimeSpan? RetryAfter(DateTimeOffset now) =>
        RetryConditionHeaderValue.TryParse(Header("Retry-After"), out RetryConditionHeaderValue? after)
            ? after.Delta ?? after.Date - now
            : null;

    /// <summary>Decodes a body whose charset programs lack, such as GBK. A bad byte becomes U+FFFD.</summary>
    /// <returns>Null for any other charset.</returns>
    public string? DecodeForProgram()
    {
        string charset = Charset.Match(Header("Content-Type") ?? "").Groups[1].Value;
        if (charset.Length == 0 || Codecs.Find(charset) is not null)
            return null;
        // Servers also use Python's names, such as euc_kr and cp932.
        EncodingProvider known = CodePagesEncodingProvider.Instance;
        int page = (known.GetEncoding(charset) ?? known.GetEncoding(charset.Replace('_', '-')))?.CodePage ?? 0;
        if (charset is ['c' or 'C', 'p' or 'P', .. var digits] && page == 0 && ushort.TryParse(digits, out var number))
            page = number;
        var mark = new DecoderReplacementFallback("\uFFFD");
        return page == 0 ? null : known.GetEncoding(page, EncoderFallback.ExceptionFallback, mark)?.GetString(Content);
    }
}

/// <summary>The request that a response asks for. The program sends it, because it has the cookies.</summary>
/// <param name="KeepsCredentials">Whether it may have the program's own <c>Authorization</c> header.</param>
/// <param name="Secrets">The names of the secrets that it may still carry.</param>
internal sealed record HttpRedirect(string Method, string Url, bool KeepsCredentials, string[] Secrets);
