using Akka.Event;

namespace Iridium.Node.Hosting;

/// <summary>
/// Discards what the actor system logs after its loggers have stopped, which Akka.NET would print into the shell.
/// </summary>
public sealed class SilentLogger : MinimalLogger
{
    protected override void Log(object message)
    {
        // Intentionally empty.
    }
}
