using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>A host and a port. Port 0 means any free port.</summary>
public readonly record struct Endpoint(string Host, int Port)
{
    /// <summary>Parses <c>host:port</c>. An IPv6 address must be in brackets.</summary>
    public static Endpoint? Parse(string text)
    {
        int colon = text.LastIndexOf(':');
        if (colon <= 0)
            return null;
        string host = text[..colon];
        if (host.StartsWith('[') && host.EndsWith(']'))
            host = host[1..^1];
        else if (host.Contains(':'))
            return null;
        return IsHost(host) && ParsePort(text[(colon + 1)..]) is int port and > 0 ? new Endpoint(host, port) : null;
    }

    public static int? ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) ? port : null;

    public static bool IsHost(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown;

    public override string ToString() => Host.Contains(':') && Host[0] != '[' ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>An endpoint to listen on. If its port is in use and not explicit, a free port is used instead.</summary>
/// <param name="HostWhere">The source of the host, for errors.</param>
/// <param name="PortWhere">The source of the port, for errors.</param>
public readonly record struct ListenOptions(Endpoint Endpoint, bool IsExplicit, string HostWhere, string PortWhere);

/// <summary>
/// The settings of the tool, with their defaults. Options, environment variables, configuration keys and help follow
/// from the properties that have a <see cref="SettingAttribute"/>.
/// </summary>
public sealed record NodeSettings
{
    private const string Loopback = "127.0.0.1";

    [Setting(
        "node-alias",
        SettingKind.Alias,
        "iridium.node.alias",
        Remarks = "The tool uses the id in its data directory instead, and publishes the name as the role alias-NAME."
    )]
    [Description("This node's name in the cluster; the default is the id saved in the data directory")]
    public string? Alias { get; init; }

    [Setting(
        "start-cluster",
        SettingKind.Flag,
        "iridium.cluster.start",
        Remarks = "Nodes with akka.cluster.seed-nodes do not need this."
    )]
    [Description("Start a cluster of one, as !start_cluster does")]
    public bool StartCluster { get; init; }

    [Setting("join", SettingKind.Peer)]
    [Description("Join the cluster of the node at host:port, as !join_cluster does; overrides --start-cluster")]
    public Endpoint? Join { get; init; }

    [Setting("config", SettingKind.Path)]
    [Description("HOCON file with iridium.* and akka.* keys")]
    public string? ConfigFile { get; init; }

    [Setting("server-bind-host", SettingKind.Host, "akka.remote.dot-netty.tcp.hostname", Letter = 'H')]
    [Description("Address of the cluster's endpoint")]
    public string ServerHost { get; init; } = Loopback;

    [Setting("server-bind-port", SettingKind.Port, "akka.remote.dot-netty.tcp.port", Letter = 'P')]
    [Description("Port of the cluster's endpoint; if the default is in use, a free port is chosen")]
    public int ServerPort { get; init; } = 2254;

    [Setting("public-host", SettingKind.Host, "akka.remote.dot-netty.tcp.public-hostname")]
    [Description("Address at which other nodes reach the cluster's endpoint, if it differs")]
    public string? PublicHost { get; init; }

    [Setting("tls", SettingKind.Path, "iridium.cluster.tls")]
    [Description(
        "A node's folder from `iridium certs`; turns on mutual TLS between nodes, and HTTPS on other addresses "
            + "than loopback"
    )]
    public string? Tls { get; init; }

    [Setting(
        "insecure",
        SettingKind.Flag,
        "iridium.node.insecure",
        Remarks = "Anyone who can reach it can join the cluster and control this node."
    )]
    [Description("Allow a non-loopback cluster endpoint without TLS")]
    public bool Insecure { get; init; }

    [Setting("default-isolation", SettingKind.Isolation, "iridium.isolation.default")]
    [Description("Where a tenant's programs run unless it has its own setting: dedicated, shared:NAME or in-process")]
    public string DefaultIsolation { get; init; } = new IsolationOptions().Default;

    [Setting("confinement", SettingKind.Confinement, "iridium.isolation.confinement")]
    [Description(
        "required: do not start unless the operating system confines workers; preferred: log a warning instead"
    )]
    public string Confinement { get; init; } = $"{new IsolationOptions().Confinement}".ToLowerInvariant();

    [Setting("enable-remote-access", SettingKind.Flag, "iridium.shell.remote.enabled", Letter = 'r')]
    [Description("Serve the shell over TCP, by default on the loopback address only")]
    public bool RemoteAccess { get; init; }

    // This has no short option, because -h means help.
    [Setting(
        "bind-host",
        SettingKind.Host,
        "iridium.shell.remote.host",
        Remarks = "It has no authentication, so keep it on loopback."
    )]
    [Description("Address of the remote shell")]
    public string RemoteShellHost { get; init; } = Loopback;

    [Setting("bind-port", SettingKind.Port, "iridium.shell.remote.port", Letter = 'p')]
    [Description("Port of the remote shell")]
    public int RemoteShellPort { get; init; } = 2244;

    [Setting("http-host", SettingKind.Host, "iridium.http.host")]
    [Description(
        "Address of the HTTP API, metrics and health checks; other than loopback, it needs HTTPS and authentication"
    )]
    public string HttpHost { get; init; } = Loopback;

    [Setting("http-port", SettingKind.Port, "iridium.http.port", Remarks = "0 means any free port.")]
    [Description("Port of the HTTP endpoint; if the default is in use, a free port is chosen")]
    public int HttpPort { get; init; } = 9110;

    [Setting("public-url", SettingKind.Url, "iridium.node.public-url")]
    [Description("URL at which the outside reaches the HTTP endpoint; links and webhooks begin with it")]
    public string? PublicUrl { get; init; }

    [Setting("http-certificate", SettingKind.Path, "iridium.http.certificate")]
    [Description("PEM file with the HTTP endpoint's certificate and its chain; turns on HTTPS")]
    public string? HttpCertificate { get; init; }

    [Setting("http-key", SettingKind.Path, "iridium.http.key")]
    [Description("PEM file with that certificate's private key, if it is not in the same file")]
    public string? HttpKey { get; init; }

    [Setting("jwt-authority", SettingKind.Text, "iridium.http.jwt-authority")]
    [Description("Issuer URL of an OpenID Connect provider whose tokens the HTTP API accepts")]
    public string? JwtAuthority { get; init; }

    [Setting("jwt-audience", SettingKind.Text, "iridium.http.jwt-audience")]
    [Description("Audience that those tokens must have")]
    public string? JwtAudience { get; init; }

    [Setting(
        "data-root-dir",
        SettingKind.Path,
        "iridium.node.data-root-dir",
        Remarks = "If the default is not writable, the node uses ~/.local/state/iridium and says so."
    )]
    [Description("Directory for the node's id, log and default store")]
    public string DataRoot { get; init; } = "/var/lib/iridium";

    [Setting(
        "store",
        SettingKind.Location,
        "iridium.store.location",
        Remarks = "The tool always has one: by default, programs.db in its data directory."
    )]
    [Description(
        "SQLite file, or PostgreSQL connection string or URL; the default is programs.db in the data directory"
    )]
    public string? Store { get; init; }

    // It is internal, so that ToString does not show it.
    [Setting(
        "secret-keys",
        SettingKind.Text,
        "iridium.secrets.keys",
        Remarks = "For the tool, prefer IRIDIUM_SECRET_KEYS to writing them into a file."
    )]
    [Description("Base64 keys that encrypt tenants' secrets; use the variable, because other users can see options")]
    internal string? SecretKeys { get; init; }

    [Setting("threads", SettingKind.Count, "iridium.vm.threads", Letter = 't')]
    [Description("The number of threads that run programs")]
    public int Threads { get; init; } = new VmOptions().Threads;

    [Setting("daemon-mode", SettingKind.Flag, "iridium.node.daemon-mode")]
    [Description("Run without a shell until SIGTERM, then leave the cluster gracefully")]
    public bool DaemonMode { get; init; }

    [Setting("log-level", SettingKind.Level, "akka.loglevel")]
    [Description("Log level: DEBUG, INFO, WARNING, ERROR or OFF")]
    public string LogLevel { get; init; } = "WARNING";

    [Setting("log-file", SettingKind.Path, "iridium.log.file")]
    [Description(
        "File that the log is appended to, or - for standard error; the default is standard error in daemon mode, "
            + "and otherwise a file in the data directory"
    )]
    public string? LogFile { get; init; }

    [Setting("output", SettingKind.Format)]
    [Description("Output format: text or json")]
    public string Output { get; init; } = "text";

    /// <summary>The content of <see cref="ConfigFile"/>.</summary>
    internal ConfigFile File { get; init; } = Options.ConfigFile.None;

    /// <summary>Where the user has given each setting, by its property. One that is missing has its default.</summary>
    internal ImmutableDictionary<string, string> Sources { get; init; } = [];

    public bool Json => Output == "json";

    public bool IsDataRootExplicit => Sources.ContainsKey(nameof(DataRoot));

    public ListenOptions Server => Listen(new(ServerHost, ServerPort), nameof(ServerHost), nameof(ServerPort));

    public ListenOptions RemoteShell =>
        Listen(new(RemoteShellHost, RemoteShellPort), nameof(RemoteShellHost), nameof(RemoteShellPort));

    public ListenOptions Http => Listen(new(HttpHost, HttpPort), nameof(HttpHost), nameof(HttpPort));

    /// <summary>
    /// The number of nodes of <c>iridium dev</c>, including this one. The others are child processes.
    /// </summary>
    public int DevNodes { get; init; } = 1;

    /// <summary>Whether this node runs the shop of <c>iridium dev --demo</c>.</summary>
    public bool IsDemo { get; init; }

    /// <summary>
    /// Whether the node reads no commands and runs until a signal stops it, as <c>iridium dev</c> does without standard
    /// input.
    /// </summary>
    public bool IgnoresInput { get; init; }

    /// <summary>Returns these settings with a data directory for which no other may be substituted.</summary>
    public NodeSettings WithDataRoot(string folder) =>
        this with
        {
            DataRoot = folder,
            Sources = Sources.SetItem(nameof(DataRoot), "the command"),
        };

    /// <summary>Returns the configured store, or the SQLite file in a data directory.</summary>
    public string StoreIn(string folder) => Store ?? Path.Combine(folder, "programs.db");

    private ListenOptions Listen(Endpoint endpoint, string host, string port) =>
        new(
            endpoint,
            Sources.ContainsKey(port),
            Sources.GetValueOrDefault(host, "default"),
            Sources.GetValueOrDefault(port, "default")
        );
}
