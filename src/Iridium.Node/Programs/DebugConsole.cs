namespace Iridium.Node.Programs;

/// <summary>The console of <c>iridium debug</c>, which a debugger shares with its program.</summary>
/// <param name="prompts">Whether to show a prompt for each command.</param>
internal sealed class DebugConsole(ConsoleHost host, bool prompts)
{
    /// <summary>Bounds the memory that input without line breaks can take.</summary>
    private const int MaxCommandCharacters = 1_000;

    private volatile CancellationTokenSource? _running;

    public ConsoleHost Host => host;

    /// <summary>Returns a token that <see cref="Interrupt"/> cancels, until the next command is read.</summary>
    public CancellationToken BeginWork() => (_running = new CancellationTokenSource()).Token;

    /// <summary>Stops the running program, or the search that a command is doing.</summary>
    /// <returns>Whether there was one.</returns>
    public bool Interrupt()
    {
        CancellationTokenSource? running = _running;
        running?.Cancel();
        return running is not null;
    }

    /// <returns>Null at the end of input.</returns>
    public string? ReadCommand()
    {
        _running = null;
        if (prompts)
            host.Output.Write("(debug) ");
        host.Flush();
        return host.Input.Read(MaxCommandCharacters) is { IsEnd: false } line ? line.Text : null;
    }
}
