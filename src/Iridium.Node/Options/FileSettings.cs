using Akka.Configuration;
using Iridium.Mcp;

namespace Iridium.Node.Options;

/// <summary>The settings from a configuration file.</summary>
public abstract class FileSettings
{
    /// <summary>The settings when there is no file.</summary>
    public static readonly FileSettings None = new Nothing();

    /// <summary>The whole content of the file.</summary>
    public abstract Config Config { get; }

    /// <summary>The file's <c>mcpServers</c>.</summary>
    public IReadOnlyList<McpServerDefinition> McpServers { get; init; } = [];

    /// <summary>Returns a setting's value, or <see langword="null"/> if the file does not set it.</summary>
    /// <exception cref="UserErrorException">The value is not a scalar.</exception>
    public abstract SettingValue? ValueOf(Setting setting);

    private sealed class Nothing : FileSettings
    {
        public override Config Config => Config.Empty;

        public override SettingValue? ValueOf(Setting setting) => null;
    }
}
