using Akka.Configuration;

namespace Iridium.Node.Options;

/// <summary>Reads and validates the values of one section of the tool's configuration.</summary>
internal readonly struct ConfigSection(Config config, string section)
{
    /// <exception cref="ConfigurationException">The value is not a positive integer.</exception>
    public int Count(string key, int fallback) =>
        Read(key, fallback, static (config, path) => config.GetInt(path), "a whole number of at least 1");

    /// <exception cref="ConfigurationException">The value is not a positive duration.</exception>
    public TimeSpan Duration(string key, TimeSpan fallback) =>
        Read(
            key,
            fallback,
            static (config, path) => config.GetTimeSpan(path, null, allowInfinite: false),
            "a duration above zero, such as 500ms or 10s"
        );

    private T Read<T>(string key, T fallback, Func<Config, string, T> read, string expected)
        where T : struct, IComparable<T>
    {
        string path = $"{section}.{key}";
        if (!config.HasPath(path))
            return fallback;
        try
        {
            if (read(config, path) is var value && value.CompareTo(default) > 0)
                return value;
        }
        catch (Exception invalid)
            when (invalid is FormatException or OverflowException or NotSupportedException or ConfigurationException)
        {
            // Reported below, like a value that is out of range.
        }
        throw new ConfigurationException($"{path} is {config.GetString(path)}, but must be {expected}.");
    }
}
