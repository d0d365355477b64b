using Iridium.Node.Options;
using Iridium.Node.Shell;
using Microsoft.AspNetCore.Connections;

namespace Iridium.Node.Endpoints;

/// <summary>
/// The shell over TCP (<c>nc 127.0.0.1 2244</c>), with one session per connection. A misbehaving client affects only
/// its own session. Silent connections cannot lock users out, because a client that sends input replaces one.
/// </summary>
/// <param name="openSession">Starts a session on a screen, and returns the receiver of its input.</param>
internal sealed class RemoteShell(RemoteShellLimits limits, Func<IScreen, Action<ScreenEvent>> openSession)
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
