using System.Globalization;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Options;

/// <summary>Validates and parses the values of settings.</summary>
public static class SettingParser
{
    /// <summary>A larger number is assumed to be a typo.</summary>
    public const int MaxThreads = 1024;

    private static readonly string[] Yes = ["on", "true", "yes", "1"];
    private static readonly string[] No = ["off", "false", "no", "0"];
    internal static readonly string[] Levels = ["DEBUG", "INFO", "WARNING", "ERROR", "OFF"];

    /// <summary>Returns the error in a value, or <see langword="null"/> if it is valid.</summary>
    public static UserError? Check(Setting setting, SettingValue value)
    {
        string text = value.Text;
        return setting.Kind switch
        {
            SettingKind.Flag when !Yes.Contains(text, Fold) && !No.Contains(text, Fold) => Error(
                "is neither on nor off",
                "use on or off (or true, false, yes, no, 1, 0)"
            ),
            SettingKind.Alias when text.Length > 0 && !Actors.NodeAlias.IsValid(text) => Error(
                "is not an alias",
                $"use 1 to {Actors.NodeAlias.MaxLength} letters, digits, dots, dashes or underscores"
            ),
            SettingKind.Port when PortOf(text) is null => Error(
                "is not a port",
                "specify a number from 1 to 65535, or 0 for any free port"
            ),
            SettingKind.Count when CountOf(text) is null => Error(
                "is not a count",
                $"specify a number from 1 to {MaxThreads}"
            ),
            SettingKind.Host when text.Length > 0 && !IsHost(text) => Error(
                "is not a host",
                "specify an address such as 127.0.0.1, or a name that this machine can look up"
            ),
            SettingKind.Peer when text.Length > 0 && PeerOf(text) is null => Error(
                "is not a node's address",
                "specify host:port, such as 127.0.0.1:2254"
            ),
            SettingKind.Level when !Levels.Contains(text, Fold) => Error(
                "is not a log level",
                $"use one of {string.Join(", ", Levels)}"
            ),
            SettingKind.Format when !text.Equals("text", Ignore) && !text.Equals("json", Ignore) => Error(
                "is not an output format",
                "use text or json"
            ),
            SettingKind.Isolation when !Actors.TenantIsolation.TryParse(text, out _) => Error(
                "is not an isolation",
                "use dedicated, shared:NAME or in-process"
            ),
            SettingKind.Confinement when !text.Equals("required", Ignore) && !text.Equals("preferred", Ignore) => Error(
                "is not a rule for confinement",
                "use required or preferred"
            ),
            SettingKind.Path when text.Contains('\0') => Error(
                "is not a path",
                "specify the name of a file or directory"
            ),
            _ => null,
        };

        UserError Error(string what, string next) => new($"`{Shown(text)}` {what}", value.Where, next);
    }

    private const StringComparison Ignore = StringComparison.OrdinalIgnoreCase;
    private static readonly StringComparer Fold = StringComparer.OrdinalIgnoreCase;

    public static bool FlagOf(string text) => Yes.Contains(text, Fold);

    public static int? PortOf(string text) => NumberUpTo(text, ushort.MaxValue);

    public static int? CountOf(string text) => NumberUpTo(text, MaxThreads) is > 0 and int count ? count : null;

    /// <summary>Parses <c>host:port</c>. An IPv6 address must be in brackets.</summary>
    public static Endpoint? PeerOf(string text)
    {
        int colon = text.LastIndexOf(':');
        if (colon <= 0)
            return null;
        string host = text[..colon];
        if (host.StartsWith('[') && host.EndsWith(']'))
            host = host[1..^1];
        else if (host.Contains(':'))
            return null;
        return IsHost(host) && PortOf(text[(colon + 1)..]) is int port and > 0 ? new Endpoint(host, port) : null;
    }

    private static bool IsHost(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown;

    private static int? NumberUpTo(string text, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number <= max
            ? number
            : null;

    /// <summary>Shortens and sanitizes untrusted text for an error message.</summary>
    private static string Shown(string text)
    {
        const int MaxLength = 60;
        string plain = new([.. text.Select(c => char.IsControl(c) ? '?' : c)]);
        return Excerpt.Of(plain, MaxLength);
    }
}
