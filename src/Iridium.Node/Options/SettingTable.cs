using System.Collections.Immutable;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>
/// All settings of a node. Options, environment variables, configuration keys and help are generated from this table.
/// </summary>
public static class SettingTable
{
    public static readonly Setting Alias = new(
        "node-alias",
        SettingKind.Alias,
        "iridium.node.alias",
        "",
        "This node's name in the cluster; the default is the id saved in the data directory"
    );

    public static readonly Setting Threads = new(
        "threads",
        SettingKind.Count,
        "iridium.vm.threads",
        $"{new VmOptions().Threads}",
        "The number of threads that run programs",
        't'
    );

    public static readonly Setting RemoteAccess = new(
        "enable-remote-access",
        SettingKind.Flag,
        "iridium.shell.remote.enabled",
        "off",
        "Serve the shell over TCP, by default on the loopback address only",
        'r'
    );

    // This has no short option, because -h means help.
    public static readonly Setting BindHost = new(
        "bind-host",
        SettingKind.Host,
        "iridium.shell.remote.host",
        "127.0.0.1",
        "Address of the remote shell"
    );

    public static readonly Setting BindPort = new(
        "bind-port",
        SettingKind.Port,
        "iridium.shell.remote.port",
        "2244",
        "Port of the remote shell",
        'p'
    );

    public static readonly Setting ServerBindHost = new(
        "server-bind-host",
        SettingKind.Host,
        "akka.remote.dot-netty.tcp.hostname",
        "127.0.0.1",
        "Address of the cluster's endpoint",
        'H'
    );

    public static readonly Setting PublicHost = new(
        "public-host",
        SettingKind.Host,
        "akka.remote.dot-netty.tcp.public-hostname",
        "",
        "Address at which other nodes reach the cluster's endpoint, if it differs"
    );

    public static readonly Setting ServerBindPort = new(
        "server-bind-port",
        SettingKind.Port,
        "akka.remote.dot-netty.tcp.port",
        "2254",
        "Port of the cluster's endpoint; if the default is in use, a free port is chosen",
        'P'
    );

    public static readonly Setting Insecure = new(
        "insecure",
        SettingKind.Flag,
        "iridium.node.insecure",
        "off",
        "Allow a non-loopback cluster endpoint without TLS"
    );

    public static readonly Setting DefaultIsolation = new(
        "default-isolation",
        SettingKind.Isolation,
        "iridium.isolation.default",
        "dedicated",
        "Where a tenant's programs run unless it has its own setting: dedicated, shared:NAME or in-process"
    );

    public static readonly Setting Confinement = new(
        "confinement",
        SettingKind.Confinement,
        "iridium.isolation.confinement",
        "preferred",
        "required: do not start unless the operating system confines workers; preferred: log a warning instead"
    );

    public static readonly Setting Tls = new(
        "tls",
        SettingKind.Path,
        "iridium.cluster.tls",
        "",
        "A node's folder from `iridium certs`; turns on mutual TLS between nodes, and HTTPS on other addresses "
            + "than loopback"
    );

    public static readonly Setting HttpHost = new(
        "http-host",
        SettingKind.Host,
        "iridium.http.host",
        "127.0.0.1",
        "Address of the HTTP API, metrics and health checks; other than loopback, it needs HTTPS and authentication"
    );

    public static readonly Setting HttpPort = new(
        "http-port",
        SettingKind.Port,
        "iridium.http.port",
        "9110",
        "Port of the HTTP endpoint; if the default is in use, a free port is chosen"
    );

    public static readonly Setting HttpCertificate = new(
        "http-certificate",
        SettingKind.Path,
        "iridium.http.certificate",
        "",
        "PEM file with the HTTP endpoint's certificate and its chain; turns on HTTPS"
    );

    public static readonly Setting HttpKey = new(
        "http-key",
        SettingKind.Path,
        "iridium.http.key",
        "",
        "PEM file with that certificate's private key, if it is not in the same file"
    );

    public static readonly Setting JwtAuthority = new(
        "jwt-authority",
        SettingKind.Text,
        "iridium.http.jwt-authority",
        "",
        "Issuer URL of an OpenID Connect provider whose tokens the HTTP API accepts"
    );

    public static readonly Setting JwtAudience = new(
        "jwt-audience",
        SettingKind.Text,
        "iridium.http.jwt-audience",
        "",
        "Audience that those tokens must have"
    );

    public static readonly Setting McpDeployments = new(
        "mcp-deployments",
        SettingKind.Text,
        "iridium.mcp.deployments",
        "",
        "Deployments whose functions MCP clients get as tools, separated by spaces or commas; tool-* matches a prefix"
    );

    public static readonly Setting DataRoot = new(
        "data-root-dir",
        SettingKind.Path,
        "iridium.node.data-root-dir",
        "/var/lib/iridium",
        "Directory for the node's id, log and default store"
    );

    public static readonly Setting Store = new(
        "store",
        SettingKind.Location,
        "iridium.store.location",
        "",
        "SQLite file, or PostgreSQL connection string or URL; the default is programs.db in the data directory"
    );

    public static readonly Setting SecretKeys = new(
        "secret-keys",
        SettingKind.Text,
        "iridium.secrets.keys",
        "",
        "Base64 keys that encrypt tenants' secrets; use the variable, because other users can see options"
    );

    public static readonly Setting StartCluster = new(
        "start-cluster",
        SettingKind.Flag,
        "iridium.cluster.start",
        "off",
        "Start a cluster of one, as !start_cluster does"
    );

    public static readonly Setting Join = new(
        "join",
        SettingKind.Peer,
        null,
        "",
        "Join the cluster of the node at host:port, as !join_cluster does; overrides --start-cluster"
    );

    public static readonly Setting DaemonMode = new(
        "daemon-mode",
        SettingKind.Flag,
        "iridium.node.daemon-mode",
        "off",
        "Run without a shell until SIGTERM, then leave the cluster gracefully"
    );

    public static readonly Setting LogLevel = new(
        "log-level",
        SettingKind.Level,
        "akka.loglevel",
        "WARNING",
        "Log level: DEBUG, INFO, WARNING, ERROR or OFF"
    );

    public static readonly Setting LogFile = new(
        "log-file",
        SettingKind.Path,
        "iridium.log.file",
        "",
        "File that the log is appended to, or - for standard error; the default is standard error in daemon mode, "
            + "and otherwise a file in the data directory"
    );

    public static readonly Setting ConfigFile = new(
        "config",
        SettingKind.Path,
        null,
        "",
        "HOCON file with iridium.* and akka.* keys"
    );

    public static readonly Setting Output = new(
        "output",
        SettingKind.Format,
        null,
        "text",
        "Output format: text or json"
    );

    public static readonly ImmutableArray<Setting> All =
    [
        Alias,
        StartCluster,
        Join,
        ConfigFile,
        ServerBindHost,
        ServerBindPort,
        PublicHost,
        Tls,
        Insecure,
        DefaultIsolation,
        Confinement,
        RemoteAccess,
        BindHost,
        BindPort,
        HttpHost,
        HttpPort,
        HttpCertificate,
        HttpKey,
        JwtAuthority,
        JwtAudience,
        McpDeployments,
        DataRoot,
        Store,
        SecretKeys,
        Threads,
        DaemonMode,
        LogLevel,
        LogFile,
        Output,
    ];
}
