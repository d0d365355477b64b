using Akka.Configuration;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Microsoft.AspNetCore.Connections;

namespace Iridium.Node.Endpoints;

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

/// <summary>
/// The shell over TCP (<c>nc 127.0.0.1 2244</c>), with one session per connection. A misbehaving client affects only
/// its own session. Silent connections cannot lock users out, because a client that sends input replaces one.
/// </summary>
/// <param name="openSession">Starts a session on a screen, and returns the receiver of its input.</param>
internal sealed class RemoteShell(RemoteShellLimits limits, Func<IScreen, Action<ShellEffect>> openSession)
{
    private readonly List<ConnectionScreen> _served = [];

    public async Task Serve(ConnectionContext connection)
    {
        var screen = new ConnectionScreen(connection.Transport, limits);
        using CancellationTokenRegistration stopping = connection
            .Features.Get<Microsoft.AspNetCore.Connections.Features.IConnectionLifetimeNotificationFeature>()
            ?.ConnectionClosedRequested.Register(() => screen.Close((int)ExitCode.Ok))
            ?? default;
        try
        {
            if (!Admit(screen))
            {
                await screen.AskForInput("All remote shells are taken. Press Enter to replace an unused one.");
                if (!Admit(screen))
                {
                    await screen.Reject(
                        $"This node already serves {limits.MaxConnections} remote shells. Try again later."
                    );
                    return;
                }
            }
            await screen.Run(openSession(screen));
        }
        finally
        {
            lock (_served)
                _served.Remove(screen);
        }
    }

    private bool Admit(ConnectionScreen screen)
    {
        lock (_served)
        {
            if (_served.Count == limits.MaxConnections)
            {
                if (screen.IsSilent || _served.Find(one => one.IsSilent) is not { } unused)
                    return false;
                _served.Remove(unused);
                unused.HangUp("This unused session is needed by another client. Farewell!");
            }
            _served.Add(screen);
            return true;
        }
    }
}
