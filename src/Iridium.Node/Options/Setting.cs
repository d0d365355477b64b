using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>The format of a setting's value.</summary>
public enum SettingKind
{
    Text = 0,
    Alias = 1,
    Flag = 2,
    Host = 3,
    Port = 4,
    Count = 5,
    Peer = 6,
    Level = 7,
    Path = 8,
    Location = 9,
    Format = 10,
    Isolation = 11,
    Confinement = 12,
}

/// <summary>The source of a value, in order of precedence.</summary>
public enum Origin
{
    Option = 0,
    Environment = 1,
    File = 2,
    Default = 3,
}

/// <summary>
/// A setting that is available as an option, as an environment variable and, if it has a key, in a configuration file.
/// </summary>
/// <param name="Name">The long option without its dashes.</param>
/// <param name="Key">The HOCON path; <see langword="null"/> if the setting does not apply to a file.</param>
/// <param name="Default">The default value as a string; empty for none.</param>
public sealed record Setting(
    string Name,
    SettingKind Kind,
    string? Key,
    string Default,
    string Meaning,
    char? Letter = null
)
{
    public string Option => "--" + Name;

    public string Variable => "IRIDIUM_" + Name.ToUpperInvariant().Replace('-', '_');
}

/// <summary>A setting's unparsed value, with its source for error messages.</summary>
public readonly record struct SettingValue(string Text, Origin Origin, string Where)
{
    /// <summary>Whether the user chose this value, so that the node must not substitute another.</summary>
    public bool IsExplicit => Origin != Origin.Default;
}
