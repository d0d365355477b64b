using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>
/// The progress of an evaluation. Every evaluation ends with exactly one event that is neither <see cref="Printed"/>
/// nor <see cref="InputRequested"/>.
/// </summary>
internal abstract record PromptEvent
{
    private PromptEvent() { }

    /// <summary>A chunk of output, which can end anywhere.</summary>
    public sealed record Printed(string Text) : PromptEvent;

    public sealed record InputRequested : PromptEvent;

    /// <param name="Outcome">It is never <see cref="PromptOutcome.Started"/>.</param>
    public sealed record Finished(PromptOutcome Outcome) : PromptEvent;

    public sealed record Interrupted : PromptEvent;

    /// <summary>The VM itself failed. The next evaluation gets a new, empty one.</summary>
    public sealed record Failed(string Reason) : PromptEvent;
}
