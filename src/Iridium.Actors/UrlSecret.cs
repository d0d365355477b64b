using System.Text.RegularExpressions;

namespace Iridium.Actors;

/// <summary>The segment of a URL that stands in for a token, as in a link or a webhook.</summary>
/// <remarks>
/// Its prefix shows it in any text. So it stays out of logs even if its request has found no route, as one with the
/// wrong method does.
/// </remarks>
internal static partial class UrlSecret
{
    public const string Prefix = "iru_";

    public static string Redact(string text) => Pattern.Replace(text, $"{Prefix}...");

    /// <remarks>It ends with the token, or a link in compact JSON would take the later fields with it.</remarks>
    [GeneratedRegex($"(?<=/){Prefix}[A-Za-z0-9_%-]+|{Prefix}[A-Za-z0-9_-]{{32,}}")]
    private static partial Regex Pattern { get; }
}
