using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Serialization;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>A response with any status code, as <c>iridium.http.py</c> reads it.</summary>
/// <param name="Headers">A name and a value for each line.</param>
/// <param name="Content">The body, decompressed.</param>
/// <param name="Url">The URL that the program or a redirect has asked for, which never has a secret.</param>
internal sealed record HttpReply(int Status, string Reason, string[][] Headers, byte[] Content, string Url = "")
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

    public string? Header(string name) =>
        Array.Find(Headers, line => line[0].Equals(name, StringComparison.OrdinalIgnoreCase))?[1];

    /// <summary>Returns how long the server asks its client to wait. It is negative for a date in the past.</summary>
    public TimeSpan? RetryAfter(DateTimeOffset now) =>
        RetryConditionHeaderValue.TryParse(Header("Retry-After"), out RetryConditionHeaderValue? after)
            ? after.Delta ?? after.Date - now
            : null;

    /// <summary>Decodes a body whose charset programs lack, such as GBK.</summary>
    /// <returns>Null for any other charset, or if the body is not valid in it.</returns>
    public string? DecodeForProgram()
    {
        if (!MediaTypeHeaderValue.TryParse(Header("Content-Type"), out MediaTypeHeaderValue? type))
            return null;
        if (type.CharSet?.Trim('"') is not { } charset || !Codecs.IsMissing(charset))
            return null;
        try
        {
            return CodePagesEncodingProvider
                .Instance.GetEncoding(charset, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback)
                ?.GetString(Content);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}

/// <summary>The request that a response asks for. The program sends it, because it has the cookies.</summary>
/// <param name="KeepsCredentials">Whether it may have the program's own <c>Authorization</c> header.</param>
/// <param name="Secrets">The names of the secrets that it may still carry.</param>
internal sealed record HttpRedirect(string Method, string Url, bool KeepsCredentials, string[] Secrets);
