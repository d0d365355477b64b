using System.Collections.Immutable;

namespace Iridium.Node.Shell;

/// <summary>What a screen tells the session it belongs to.</summary>
public static class ReplMessages
{
    /// <summary>A line was typed, without its line break.</summary>
    public sealed record LineTyped(string Text);

    /// <summary>Ctrl+C: stop what runs in the foreground, or forget the line.</summary>
    public sealed record Interrupted
    {
        public static Interrupted Instance { get; } = new();
    }

    /// <summary>What may the name be that is being typed, such as <c>order.cou</c>? Answered with
    /// <see cref="Completed"/>.</summary>
    public sealed record Complete(string Typed);

    /// <param name="Names">Whole ones, in their order.</param>
    public sealed record Completed(ImmutableArray<string> Names);

    /// <summary>The input has ended, or the connection is gone: the session is over.</summary>
    public sealed record InputEnded
    {
        public static InputEnded Instance { get; } = new();
    }
}
