using System.Globalization;
using System.Text.RegularExpressions;

namespace Iridium.Actors;

/// <summary>The patterns by which settings, grants and secrets name the hosts of HTTP requests.</summary>
internal static partial class HostPattern
{
    public const string Examples = "a host such as api.example.com, example.com:8443 or *.example.com";

    public static bool IsValid(string pattern) => Syntax().IsMatch(pattern);

    /// <summary>Returns whether a pattern covers a URL. A pattern without a port covers the ports 80 and 443.</summary>
    public static bool Matches(string pattern, Uri url)
    {
        int colon = pattern.IndexOf(':', StringComparison.Ordinal);
        string host = colon < 0 ? pattern : pattern[..colon];
        bool isPort =
            colon < 0
                ? url.Port is 80 or 443
                : pattern[(colon + 1)..] == url.Port.ToString(CultureInfo.InvariantCulture);
        bool isHost = host.StartsWith("*.", StringComparison.Ordinal)
            ? url.IdnHost.EndsWith(host[1..], StringComparison.OrdinalIgnoreCase)
            : url.IdnHost.Equals(host, StringComparison.OrdinalIgnoreCase);
        return isPort && isHost;
    }

    [GeneratedRegex(@"^(\*\.)?[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*(:[1-9][0-9]{0,4})?\z")]
    private static partial Regex Syntax();
}
