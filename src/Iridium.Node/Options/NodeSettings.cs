using Iridium.Actors;
using Iridium.Mcp;

namespace Iridium.Node.Options;

/// <summary>A host and a port. Port 0 means any free port.</summary>
public readonly record struct Endpoint(string Host, int Port)
{
    public override string ToString() => Host.Contains(':') && Host[0] != '[' ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>An endpoint to listen on. If its port is in use and not explicit, a free port is used instead.</summary>
/// <param name="HostWhere">The source of the host, for errors.</param>
/// <param name="PortWhere">The source of the port, for errors.</param>
public readonly record struct ListenOptions(Endpoint Endpoint, bool IsExplicit, string HostWhere, string PortWhere)
{
    public static ListenOptions Default(int port) => new(new("127.0.0.1", port), false, "default", "default");
}

/// <summary>The validated settings from the command line, the environment and the configuration file.</summary>
public sealed record NodeSettings
{
    /// <summary>The node's alias; <see langword="null"/> to use the id in the data directory.</summary>
    public string? Alias { get; init; }

    public int Threads { get; init; } = new VmOptions().Threads;

    public string DefaultIsolation { get; init; } = new IsolationOptions().Default;

    public string Confinement { get; init; } = SettingTable.Confinement.Default;

    public ListenOptions Server { get; init; } = ListenOptions.Default(2254);

    /// <summary>
    /// The host name at which other nodes reach <see cref="Server"/>; <see langword="null"/> if it is the listening
    /// address.
    /// </summary>
    public string? PublicHost { get; init; }

    /// <summary>The folder with the node's certificate; <see langword="null"/> for none.</summary>
    public string? Tls { get; init; }

    public bool Insecure { get; init; }
    public bool RemoteAccess { get; init; }
    public ListenOptions RemoteShell { get; init; } = ListenOptions.Default(2244);
    public ListenOptions Http { get; init; } = ListenOptions.Default(9110);
    public string? HttpCertificate { get; init; }
    public string? HttpKey { get; init; }
    public string? JwtAuthority { get; init; }
    public string? JwtAudience { get; init; }

    /// <summary>The deployments that are published as MCP tools, separated by spaces or commas.</summary>
    public string McpDeployments { get; init; } = "";

    /// <summary>The MCP servers whose tools notebooks get. It is internal, because they can have credentials.</summary>
    internal IReadOnlyList<McpServerDefinition> McpServers { get; init; } = [];

    /// <summary>Whether the node serves MCP on its standard streams, as <c>iridium mcp</c> does.</summary>
    public bool ServesMcp { get; init; }

    /// <summary>Whether the default store is this node's alone, and is not shared within the data directory.</summary>
    public bool HasOwnStore { get; init; }

    public string DataRoot { get; init; } = "/var/lib/iridium";
    public bool IsDataRootExplicit { get; init; }

    /// <summary>The store's location; <see langword="null"/> for a SQLite file in the data directory.</summary>
    public string? Store { get; init; }

    /// <summary>
    /// The keys that encrypt tenants' secrets. It is internal, so that <c>ToString</c> does not show them.
    /// </summary>
    internal string? SecretKeys { get; init; }

    public bool StartCluster { get; init; }
    public Endpoint? Join { get; init; }
    public bool DaemonMode { get; init; }
    public string LogLevel { get; init; } = "WARNING";
    public string? LogFile { get; init; }
    public string? ConfigFile { get; init; }
    public bool Json { get; init; }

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
}
