using System.Collections.Immutable;

namespace Iridium.Node.Shell;

/// <summary>The messages that a screen sends to its session.</summary>
public static class ReplMessages
{
    /// <param name="Text">The line, without its terminator.</param>
    public sealed record LineTyped(string Text);

    /// <summary>The user pressed Ctrl+C.</summary>
    public sealed record Interrupted
    {
        public static Interrupted Instance { get; } = new();
    }

    /// <summary>
    /// Requests completions of a partial name such as <c>order.cou</c>. The reply is <see cref="Completed"/>.
    /// </summary>
    public sealed record Complete(string Typed);

    /// <param name="Names">The full names, sorted.</param>
    public sealed record Completed(ImmutableArray<string> Names);

    /// <summary>The input has ended or the connection was closed.</summary>
    public sealed record InputEnded
    {
        public static InputEnded Instance { get; } = new();
    }
}
