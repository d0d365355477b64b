using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Shell;

/// <summary>What a session wants done; its actor does it.</summary>
internal abstract record SessionEffect
{
    private SessionEffect() { }

    public sealed record Write(ImmutableArray<ScreenLine> Lines) : SessionEffect;

    public sealed record Prompt(string Text) : SessionEffect;

    public sealed record Close(int ExitCode) : SessionEffect;

    /// <summary>Read a file, and hand what became of it to <see cref="Session.OnFile"/>.</summary>
    public sealed record ReadFile(int Request, string Path) : SessionEffect;

    public sealed record ToNode(object Message) : SessionEffect;

    public sealed record ToMachine(object Message) : SessionEffect;

    /// <summary>Give a durable program a line, and hand the answer to <see cref="Session.OnAnswer"/>.</summary>
    public sealed record SendLine(OutboxActor.Line Line) : SessionEffect;

    /// <summary>Have a durable program's past gone through, and hand the answer to
    /// <see cref="Session.OnAnswer"/>.</summary>
    public sealed record ToHistory(object Message) : SessionEffect;

    /// <summary>Follow a durable program from this position on, and hand what it says to
    /// <see cref="Session.OnFollowed"/>.</summary>
    public sealed record Follow(string Program, long Position) : SessionEffect;

    public sealed record Unfollow(string Program) : SessionEffect;

    /// <summary>The output of a durable program was shown up to here.</summary>
    public sealed record Confirm(string Program, long Position) : SessionEffect;

    /// <summary>Call <see cref="Session.OnTimer"/> after this time, once. Starting again replaces.</summary>
    public sealed record StartTimer(SessionTimer Timer, TimeSpan After) : SessionEffect;

    public sealed record StopTimer(SessionTimer Timer) : SessionEffect;
}

internal enum SessionTimer
{
    /// <summary>A line runs for so long that the prompt comes back.</summary>
    Foreground,

    /// <summary>An answer is overdue.</summary>
    Answer,

    /// <summary>The next lines of durable programs may be shown.</summary>
    Followed,

    /// <summary>Lines were left out; say how many.</summary>
    Suppressed,

    /// <summary>The input has ended, and what runs in the background has had its time.</summary>
    EndOfInput,
}
