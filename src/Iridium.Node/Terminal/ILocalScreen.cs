using Iridium.Node.Shell;

namespace Iridium.Node.Terminal;

/// <summary>The screen of this process's local session.</summary>
public interface ILocalScreen : IScreen
{
    /// <summary>Completes with the exit code when the session has ended and all output is written.</summary>
    Task<int> Closed { get; }

    /// <summary>Starts reading input.</summary>
    /// <param name="perform">Receives the user's input, on one thread at a time.</param>
    void Start(Action<ScreenEvent> perform);
}
