using System.Collections.Immutable;

namespace Iridium.Node.Options;

/// <summary>Resolves settings by precedence: option, environment variable, configuration file, default.</summary>
/// <param name="option">Returns a setting's value on the command line, or <see langword="null"/>.</param>
/// <param name="variable">Returns an environment variable, or <see langword="null"/>.</param>
/// <param name="open">Opens the configuration file of this name.</param>
public sealed class SettingResolver(
    Func<Setting, string?> option,
    Func<string, string?> variable,
    Func<string, FileSettings> open
)
{
    private FileSettings? _file;

    /// <summary>The configuration file, if there is one. Its path is a setting that no file can set.</summary>
    public FileSettings File =>
        _file ??= ValueOf(SettingTable.ConfigFile) is { Text.Length: > 0 } name ? open(name.Text) : FileSettings.None;

    public SettingValue ValueOf(Setting setting)
    {
        if (option(setting) is { } given)
            return new(given, Origin.Option, $"option {setting.Option}");
        // An empty variable counts as unset, which lets a shell script unset one for a single command.
        if (variable(setting.Variable) is { Length: > 0 } found)
            return new(found, Origin.Environment, $"environment variable {setting.Variable}");
        if (setting.Key is not null && File.ValueOf(setting) is { } written)
            return written;
        return new(setting.Default, Origin.Default, "default");
    }

    /// <summary>Returns the validated settings, or all their errors at once.</summary>
    public (NodeSettings? Options, ImmutableArray<UserError> Errors) Resolve()
    {
        Dictionary<string, SettingValue> values = SettingTable.All.ToDictionary(s => s.Name, ValueOf);
        ImmutableArray<UserError> errors =
        [
            .. SettingTable.All.Select(s => SettingParser.Check(s, values[s.Name])).OfType<UserError>(),
        ];
        if (errors.Length > 0)
            return (null, errors);

        string Text(Setting setting) => values[setting.Name].Text;
        bool Flag(Setting setting) => SettingParser.FlagOf(Text(setting));
        string? Optional(Setting setting) => Text(setting) is { Length: > 0 } text ? text : null;
        ListenOptions Listen(Setting host, Setting port) =>
            new(
                new(Text(host), SettingParser.PortOf(Text(port))!.Value),
                values[port.Name].IsExplicit,
                values[host.Name].Where,
                values[port.Name].Where
            );

        return (
            new NodeSettings
            {
                Alias = Optional(SettingTable.Alias),
                Threads = SettingParser.CountOf(Text(SettingTable.Threads))!.Value,
                Server = Listen(SettingTable.ServerBindHost, SettingTable.ServerBindPort),
                PublicHost = Optional(SettingTable.PublicHost),
                Tls = Optional(SettingTable.Tls),
                DefaultIsolation = Optional(SettingTable.DefaultIsolation) ?? SettingTable.DefaultIsolation.Default,
                Confinement = Optional(SettingTable.Confinement) ?? SettingTable.Confinement.Default,
                Insecure = Flag(SettingTable.Insecure),
                RemoteAccess = Flag(SettingTable.RemoteAccess),
                RemoteShell = Listen(SettingTable.BindHost, SettingTable.BindPort),
                Http = Listen(SettingTable.HttpHost, SettingTable.HttpPort),
                HttpCertificate = Optional(SettingTable.HttpCertificate),
                HttpKey = Optional(SettingTable.HttpKey),
                JwtAuthority = Optional(SettingTable.JwtAuthority),
                JwtAudience = Optional(SettingTable.JwtAudience),
                McpDeployments = Text(SettingTable.McpDeployments),
                McpServers = File.McpServers,
                DataRoot = Text(SettingTable.DataRoot),
                IsDataRootExplicit = values[SettingTable.DataRoot.Name].IsExplicit,
                Store = Optional(SettingTable.Store),
                SecretKeys = Optional(SettingTable.SecretKeys),
                StartCluster = Flag(SettingTable.StartCluster),
                Join = Optional(SettingTable.Join) is { } peer ? SettingParser.PeerOf(peer) : null,
                DaemonMode = Flag(SettingTable.DaemonMode),
                LogLevel = Text(SettingTable.LogLevel).ToUpperInvariant(),
                LogFile = Optional(SettingTable.LogFile),
                ConfigFile = Optional(SettingTable.ConfigFile),
                Json = Text(SettingTable.Output).Equals("json", StringComparison.OrdinalIgnoreCase),
            },
            []
        );
    }
}
