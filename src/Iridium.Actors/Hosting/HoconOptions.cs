using System.Globalization;
using Akka.Configuration;
using Iridium.Actors.Hosting;

namespace Iridium.Actors;

// Reads the options from HOCON.
public static partial class IridiumHostingExtensions
{
    /// <summary>
    /// Sets the options from the <c>iridium</c> section: <c>Vm.MaxHeapBytes</c> from <c>iridium.vm.max-heap-bytes</c>,
    /// and so on. Options without a key keep their values, and other keys are ignored. Sizes may have a unit, such as
    /// <c>64MiB</c>.
    /// </summary>
    /// <param name="options">The options to change.</param>
    /// <param name="config">The root of the configuration.</param>
    /// <returns>The same options.</returns>
    /// <exception cref="ConfigurationException">A value is invalid. The message names its key.</exception>
    public static IridiumOptions ReadHocon(this IridiumOptions options, Config config)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(config);
        Bind(options, "", config);
        return options;
    }

    /// <summary>Sets the properties of a section from their keys.</summary>
    /// <param name="prefix">The section's path below <c>iridium</c> in C#, such as <c>Shell.</c>.</param>
    internal static void Bind(object section, string prefix, Config config)
    {
        foreach (Setting setting in Setting.All(section, prefix).Where(setting => config.HasPath(setting.Key)))
        {
            // The text of an object or list is not shown: for the store's location it could contain a password.
            var raw = config.GetValue(setting.Key);
            bool isComposite = raw.IsObject() || (raw.IsArray() && !raw.IsString());
            if (isComposite)
                throw new ConfigurationException(
                    $"{setting.Key} is an object or a list, but must be {setting.Requirement}."
                );
            if (Read(config, setting) is not { } value || !setting.IsValid(value))
                throw new ConfigurationException(
                    $"{setting.Key} is {setting.Show(config.GetString(setting.Key))}, but must be "
                        + $"{setting.Requirement}."
                );
            setting.Property.SetValue(setting.Owner, value);
        }
    }

    /// <returns>Null if the text is not of the property's type.</returns>
    private static object? Read(Config config, Setting setting)
    {
        Type type = setting.Property.PropertyType;
        string key = setting.Key;
        try
        {
            if (type == typeof(string))
                return config.GetString(key) ?? "";
            if (type.IsEnum)
                return Enum.GetValues(type)
                    .Cast<Enum>()
                    .FirstOrDefault(value =>
                        $"{value}".Equals(config.GetString(key), StringComparison.OrdinalIgnoreCase)
                    );
            if (type == typeof(bool))
                return config.GetBoolean(key);
            if (type == typeof(TimeSpan))
                return config.GetTimeSpan(key, null, allowInfinite: false);
            long? number = setting.IsSize ? config.GetByteSize(key) : config.GetLong(key);
            return number is null ? null : Convert.ChangeType(number, type, CultureInfo.InvariantCulture);
        }
        catch (Exception invalid)
            when (invalid
                    is FormatException
                        or OverflowException
                        or NotSupportedException
                        or ArgumentException
                        or ConfigurationException
            )
        {
            return null;
        }
    }
}
