namespace Iridium.Node.Shell;

/// <summary>What a screen reports. A session receives the first three, and a terminal handles the others.</summary>
public abstract record ScreenEvent
{
    private ScreenEvent() { }

    /// <param name="Line">The line, without its terminator.</param>
    public sealed record LineTyped(string Line) : ScreenEvent;

    /// <summary>The user pressed Ctrl+C.</summary>
    public sealed record Interrupted : ScreenEvent;

    /// <summary>The input has ended or the connection was closed.</summary>
    public sealed record InputEnded : ScreenEvent;

    /// <summary>The user pressed Ctrl+Z.</summary>
    public sealed record Suspended : ScreenEvent;

    public sealed record Closed(int Code) : ScreenEvent;
}
