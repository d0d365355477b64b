using System.Globalization;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>The kind of a setting's value, which help shows as its placeholder.</summary>
internal enum SettingKind
{
    Text,
    Alias,
    Flag,
    Host,
    Port,
    Count,
    Peer,
    Level,
    Path,
    Location,
    Format,
    Isolation,
    Confinement,
    Url,
}

/// <summary>
/// How a kind of value is read, so that options, environment variables and files have the same errors.
/// </summary>
/// <param name="Parse">Returns null for an invalid text.</param>
/// <param name="Choices">What completion offers.</param>
internal sealed record SettingFormat(
    Func<string, object?> Parse,
    string Problem,
    string Advice,
    params string[] Choices
)
{
    /// <summary>A larger number of threads is assumed to be a typo.</summary>
    private const int MaxCount = 1024;

    public static SettingFormat Of(SettingKind kind) =>
        kind switch
        {
            SettingKind.Flag => new(
                text =>
                    text.ToLowerInvariant() switch
                    {
                        "on" or "true" or "yes" or "1" => true,
                        "off" or "false" or "no" or "0" => false,
                        _ => null,
                    },
                "is neither on nor off",
                "use on or off (or true, false, yes, no, 1, 0)"
            ),
            SettingKind.Alias => new(
                text => NodeAlias.IsValid(text) ? text : null,
                "is not an alias",
                $"use 1 to {NodeAlias.MaxLength} letters, digits, dots, dashes or underscores"
            ),
            SettingKind.Port => new(
                text => Endpoint.ParsePort(text),
                "is not a port",
                "specify a number from 1 to 65535, or 0 for any free port"
            ),
            SettingKind.Count => new(
                text => ParseCount(text, MaxCount),
                "is not a count",
                $"specify a number from 1 to {MaxCount}"
            ),
            SettingKind.Host => new(
                text => text.Length == 0 || Endpoint.IsHost(text) ? text : null,
                "is not a host",
                "specify an address such as 127.0.0.1, or a name that this machine can look up"
            ),
            SettingKind.Peer => new(
                text => Endpoint.Parse(text),
                "is not a node's address",
                "specify host:port, such as 127.0.0.1:2254"
            ),
            SettingKind.Isolation => new(
                text => TenantIsolation.TryParse(text, out _) ? text : null,
                "is not an isolation",
                "use dedicated, shared:NAME or in-process",
                ["dedicated", "in-process", "shared:"]
            ),
            SettingKind.Url => new(
                text => new PublicUrlAttribute().IsValid(text) ? text : null,
                "is not a base URL",
                $"specify {new PublicUrlAttribute().ErrorMessage}"
            ),
            SettingKind.Level => OneOf("is not a log level", "DEBUG", "INFO", "WARNING", "ERROR", "OFF"),
            SettingKind.Format => OneOf("is not an output format", "text", "json"),
            SettingKind.Confinement => OneOf("is not a rule for confinement", "required", "preferred"),
            SettingKind.Path => new(
                text => text.Contains('\0') ? null : text,
                "is not a path",
                "specify the name of a file or directory"
            ),
            _ => new(text => text, "", ""),
        };

    /// <returns>Null unless the text is a number from 1 to <paramref name="max"/>.</returns>
    public static int? ParseCount(string text, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count > 0 && count <= max
            ? count
            : null;

    private static SettingFormat OneOf(string problem, params string[] choices) =>
        new(
            text => Array.Find(choices, choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase)),
            problem,
            choices is [var one, var other] ? $"use {one} or {other}" : $"use one of {string.Join(", ", choices)}",
            choices
        );
}
