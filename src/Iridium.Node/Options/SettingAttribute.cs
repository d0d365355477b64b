using System.Collections.Immutable;
using System.ComponentModel;
using System.Reflection;

namespace Iridium.Node.Options;

/// <summary>
/// Makes a property of <see cref="NodeSettings"/> an option, an environment variable and, if it has a key, a setting of
/// the configuration file.
/// </summary>
/// <param name="name">The long option without its dashes.</param>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class SettingAttribute(string name, SettingKind kind, string? key = null) : Attribute
{
    public static ImmutableArray<SettingAttribute> All { get; } =
    [
        .. typeof(NodeSettings)
            .GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .OrderBy(property => property.MetadataToken)
            .Select(property => property.GetCustomAttribute<SettingAttribute>()?.On(property))
            .OfType<SettingAttribute>(),
    ];

    public string Option => $"--{name}";

    /// <summary>The short option, if there is one.</summary>
    public char Letter { get; set; }

    /// <summary>What the reference of the configuration adds to the setting's description.</summary>
    public string? Remarks { get; set; }

    public string Variable => $"IRIDIUM_{name.ToUpperInvariant().Replace('-', '_')}";

    public string? Key => key;

    public SettingKind Kind => kind;

    public PropertyInfo Property { get; private set; } = null!;

    public string Meaning => Property.GetCustomAttribute<DescriptionAttribute>()!.Description;

    /// <summary>The default as a user would write it; empty for none.</summary>
    public string Default => Property.GetValue(new NodeSettings()) is var value and not false ? $"{value}" : "off";

    /// <param name="property">The name of a property of <see cref="NodeSettings"/>.</param>
    public static SettingAttribute Of(string property) => All.First(setting => setting.Property.Name == property);

    private SettingAttribute On(PropertyInfo property)
    {
        Property = property;
        return this;
    }
}
