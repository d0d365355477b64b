using System.Collections.Immutable;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>
/// All settings of a node. Options, environment variables, configuration keys and help are generated from this table.
/// </summary>
public static class SettingTable
{
    public static readonly Setting Alias = new("node-alias", SettingKind.Alias, "iridium.node.alias", "",
        "This node's name in the cluster; the default is the id saved in the data directory");

    public static readonly Setting Threads = new("threads", SettingKind.Count,
        "iridium.vm.threads", $"{new VmOptions().Threads}",
        "The number of threads that run programs", 't');

    public static readonly Setting RemoteAccess = new("enable-remote-access", SettingKind.Flag,
        "iridium.shell.remote.enabled", "off", "Serve the shell over TCP, by default on the loopback address only", 'r');

    // This has no short option, because -h means help.
    public static readonly Setting BindHost = new("bind-host", SettingKind.Host, "iridium.shell.remote.host",
        "127.0.0.1", "Address of the remote shell");

    public static readonly Setting BindPort = new("bind-port", SettingKind.Port, "iridium.shell.remote.port",
        "2244", "Port of the remote shell", 'p');

    public static readonly Setting ServerBindHost = new("server-bind-host", SettingKind.Host,
        "akka.remote.dot-netty.tcp.hostname", "127.0.0.1",
        "Address of the cluster's endpoint", 'H');

    public static readonly Setting PublicHost = new("public-host", SettingKind.Host,
        "akka.remote.dot-netty.tcp.public-hostname", "",
        "Address at which other nodes reach the cluster's endpoint, if it differs");

    public static readonly Setting ServerBindPort = new("server-bind-port", SettingKind.Port,
        "akka.remote.dot-netty.tcp.port", "2254",
        "Port of the cluster's endpoint; if the default is in use, a free port is chosen", 'P');

    public static readonly Setting Insecure = new("insecure", SettingKind.Flag, "iridium.node.insecure", "off",
        "Allow a non-loopback cluster endpoint without TLS");

    public static readonly Setting PbmHost = new("pbm-host", SettingKind.Host, "iridium.pbm.host", "127.0.0.1",
        "Address of the command endpoint that scripts/pbm uses");

    public static readonly Setting PbmPort = new("pbm-port", SettingKind.Port, "iridium.pbm.port", "9110",
        "Port of the command endpoint; if the default is in use, a free port is chosen");

    public static readonly Setting DataRoot = new("data-root-dir", SettingKind.Path, "iridium.node.data-root-dir",
        "/var/lib/iridium", "Directory for the node's id, log and default store");

    public static readonly Setting Store = new("store", SettingKind.Location, "iridium.store.location", "",
        "SQLite file, or PostgreSQL connection string or URL; the default is programs.db in the data directory");

    public static readonly Setting StartCluster = new("start-cluster", SettingKind.Flag, "iridium.cluster.start", "off",
        "Start a cluster of one, as !start_cluster does");

    public static readonly Setting Join = new("join", SettingKind.Peer, null, "",
        "Join the cluster of the node at host:port, as !join_cluster does; overrides --start-cluster");

    public static readonly Setting DaemonMode = new("daemon-mode", SettingKind.Flag, "iridium.node.daemon-mode", "off",
        "Run without a shell until SIGTERM, then leave the cluster gracefully");

    public static readonly Setting LogLevel = new("log-level", SettingKind.Level, "akka.loglevel", "WARNING",
        "Log level: DEBUG, INFO, WARNING, ERROR or OFF");

    public static readonly Setting LogFile = new("log-file", SettingKind.Path, "iridium.log.file", "",
        "File that the log is appended to; the default is a file in the data directory if there is a terminal, "
        + "and otherwise standard error");

    public static readonly Setting ConfigFile = new("config", SettingKind.Path, null, "",
        "HOCON file with iridium.* and akka.* keys");

    public static readonly Setting Output = new("output", SettingKind.Format, null, "text",
        "Output format: text or json");

    public static readonly ImmutableArray<Setting> All =
    [
        Alias, StartCluster, Join, ConfigFile, ServerBindHost, ServerBindPort, PublicHost,
        Insecure,
        RemoteAccess, BindHost, BindPort, PbmHost, PbmPort, DataRoot, Store, Threads, DaemonMode, LogLevel, LogFile, Output,
    ];
}
