using Akka.Configuration;

namespace Iridium.Node.Options;

/// <summary>The limits of the remote shell.</summary>
public sealed record RemoteShellLimits
{
    /// <summary>The number of concurrent sessions. Each takes about 100 KB.</summary>
    public int MaxConnections { get; init; } = 16;

    /// <summary>The length of a line.</summary>
    public int LineBytes { get; init; } = 4096;

    /// <summary>How long a connection may be without input.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>The output that is buffered for a client. A slower client is disconnected.</summary>
    public int WaitingBytes { get; init; } = 1 << 20;

    /// <summary>At the connection limit, how long a new client has to send its first input.</summary>
    public TimeSpan FirstInputTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <exception cref="ConfigurationException">A value is invalid. The message names its key.</exception>
    public static RemoteShellLimits From(Config config)
    {
        var section = new ConfigSection(config, "iridium.shell.remote");
        var defaults = new RemoteShellLimits();
        return new RemoteShellLimits
        {
            MaxConnections = section.Count("max-connections", defaults.MaxConnections),
            IdleTimeout = section.Duration("idle-timeout", defaults.IdleTimeout),
        };
    }
}
