using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace Iridium.Actors;

/// <summary>The patterns by which settings, grants and secrets name the hosts of HTTP requests.</summary>
internal static partial class HostPattern
{
    /// <summary>Every public host, on every port.</summary>
    public const string Any = "*";

    public const string Examples = "a host such as api.example.com, example.com:8443 or *.example.com, or *";

    public const string PrivateExamples = "a host or a range, such as crm.internal, 10.1.2.3:8080 or 10.0.0.0/8";

    public static bool IsValid(string pattern) => pattern == Any || Syntax().IsMatch(pattern);

    public static bool IsValidPrivate(string pattern) => RangeOf(pattern) is not null || Syntax().IsMatch(pattern);

    /// <summary>Returns the one spelling of a URL's host. DNS ignores its case, and a final dot.</summary>
    public static string NameOf(Uri url) => url.IdnHost.TrimEnd('.').ToLowerInvariant();

    /// <summary>Returns whether a pattern covers a URL. A host without a port covers the ports 80 and 443.</summary>
    public static bool Matches(string pattern, Uri url) =>
        pattern == Any || MatchesName(pattern, url, isDefaultPort: url.Port is 80 or 443);

    /// <summary>Returns whether a host or a range covers a URL at an address. Without a port, it covers all.</summary>
    /// <param name="address">Null before the host has been looked up, when any range might cover it.</param>
    public static bool MatchesPrivate(string pattern, Uri url, IPAddress? address) =>
        RangeOf(pattern) is var (range, port)
            ? (port == 0 || port == url.Port) && (address is null || range.Contains(address))
            : MatchesName(pattern, url, isDefaultPort: true);

    public static bool IsLoopback(string pattern) =>
        RangeOf(pattern) is var (range, _) && IPAddress.IsLoopback(range.BaseAddress);

    private static bool MatchesName(string pattern, Uri url, bool isDefaultPort)
    {
        int colon = pattern.IndexOf(':', StringComparison.Ordinal);
        string host = colon < 0 ? pattern : pattern[..colon];
        bool isPort =
            colon < 0 ? isDefaultPort : pattern[(colon + 1)..] == url.Port.ToString(CultureInfo.InvariantCulture);
        bool isHost = host.StartsWith("*.", StringComparison.Ordinal)
            ? NameOf(url).EndsWith(host[1..], StringComparison.OrdinalIgnoreCase)
            : NameOf(url).Equals(host, StringComparison.OrdinalIgnoreCase);
        return isPort && isHost;
    }

    /// <returns>Null for a name. The port is 0 if the pattern has none.</returns>
    private static (IPNetwork Range, int Port)? RangeOf(string pattern) =>
        IPNetwork.TryParse(pattern, out IPNetwork range) ? (range, 0)
        : IPEndPoint.TryParse(pattern, out IPEndPoint? one)
            ? (new IPNetwork(one.Address, 8 * one.Address.GetAddressBytes().Length), one.Port)
        : null;

    [GeneratedRegex(@"^(\*\.)?[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*(:[1-9][0-9]{0,4})?\z")]
    private static partial Regex Syntax();
}
