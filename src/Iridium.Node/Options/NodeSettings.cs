using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>A host and a port, where a port of 0 lets the system choose.</summary>
public readonly record struct Endpoint(string Host, int Port)
{
    public override string ToString() => Host.Contains(':') && Host[0] != '[' ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>A place to listen at. When the port was not asked for and is taken, another one will do.</summary>
/// <param name="HostWhere">Where the host was given, for errors.</param>
/// <param name="PortWhere">Where the port was given.</param>
public readonly record struct ListenOptions(Endpoint Endpoint, bool IsExplicit, string HostWhere, string PortWhere)
{
    public static ListenOptions Default(int port) => new(new("127.0.0.1", port), false, "default", "default");
}

/// <summary>Everything the command line, the environment and the configuration file said, checked and typed.</summary>
public sealed record NodeSettings
{
    /// <summary>Null means: the id in the data directory.</summary>
    public string? Alias { get; init; }

    public int Threads { get; init; } = new VmOptions().Threads;

    public ListenOptions Server { get; init; } = ListenOptions.Default(2254);

    /// <summary>The name under which others reach <see cref="Server"/>; null where that is its own.</summary>
    public string? PublicHost { get; init; }

    public bool Insecure { get; init; }
    public bool RemoteAccess { get; init; }
    public ListenOptions RemoteShell { get; init; } = ListenOptions.Default(2244);
    public ListenOptions Pbm { get; init; } = ListenOptions.Default(9110);
    public string DataRoot { get; init; } = "/var/lib/iridium";
    public bool DataRootIsAsked { get; init; }

    /// <summary>The store's location; <see langword="null"/> for a SQLite file in the data directory.</summary>
    public string? Store { get; init; }

    public bool StartCluster { get; init; }
    public Endpoint? Join { get; init; }
    public bool DaemonMode { get; init; }
    public string LogLevel { get; init; } = "WARNING";
    public string? LogFile { get; init; }
    public string? ConfigFile { get; init; }
    public bool Json { get; init; }

    /// <summary>Nodes of a cluster on this machine, this one counted; the others are children of this
    /// process.</summary>
    public int DevNodes { get; init; } = 1;
}
