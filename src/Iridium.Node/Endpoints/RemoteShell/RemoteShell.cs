using Akka.Configuration;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Microsoft.AspNetCore.Connections;

namespace Iridium.Node.Endpoints;

/// <summary>What the remote shell bears before it refuses.</summary>
public sealed record RemoteShellLimits
{
    /// <summary>People at one node; each costs a session actor and some 100 KB.</summary>
    public int MaxConnections { get; init; } = 16;

    /// <summary>A line of assembly is some 40 characters.</summary>
    public int LineBytes { get; init; } = 4096;

    /// <summary>Nothing typed for so long means that nobody is there.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>Output that waits for a client; one that reads slower than this is cut off.</summary>
    public int WaitingBytes { get; init; } = 1 << 20;

    /// <summary>While all places are taken, a client has this time to show that somebody is there.</summary>
    public TimeSpan FirstInputTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <exception cref="ConfigurationException">A value makes no sense; the message names its key.</exception>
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
/// The shell over TCP (<c>nc 127.0.0.1 2244</c>): every connection is a session of its own. A client that breaks a
/// limit, or breaks off, costs only its own session. Silent ones keep nobody out: who types takes the place of one.
/// </summary>
/// <param name="openSession">Starts a session on a screen, and returns who takes what is typed there.</param>
internal sealed class RemoteShell(RemoteShellLimits limits, Func<IScreen, Action<ShellEffect>> openSession)
{
    private readonly List<ConnectionScreen> _served = [];

    public async Task Serve(ConnectionContext connection)
    {
        var screen = new ConnectionScreen(connection.Transport, limits);
        using CancellationTokenRegistration stopping =
            connection.Features.Get<Microsoft.AspNetCore.Connections.Features.IConnectionLifetimeNotificationFeature>()
                ?.ConnectionClosedRequested.Register(() => screen.Close((int)ExitCode.Ok)) ?? default;
        try
        {
            if (!Admit(screen))
            {
                await screen.AskForInput("All remote shells are taken; press Enter for one that nobody uses.");
                if (!Admit(screen))
                {
                    await screen.Refuse($"This node serves {limits.MaxConnections} remote shells already; try later.");
                    return;
                }
            }
            await screen.Run(openSession(screen));
        }
        finally
        {
            lock (_served) _served.Remove(screen);
        }
    }

    private bool Admit(ConnectionScreen screen)
    {
        lock (_served)
        {
            if (_served.Count == limits.MaxConnections)
            {
                if (screen.IsSilent || _served.Find(one => one.IsSilent) is not { } unused) return false;
                _served.Remove(unused);
                unused.HangUp("Nothing was typed here, and somebody else needs a shell. Farewell!");
            }
            _served.Add(screen);
            return true;
        }
    }
}
