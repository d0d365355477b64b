using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>
/// The progress of an evaluation. Every evaluation ends with exactly one event that is neither <see cref="Printed"/>
/// nor <see cref="InputRequested"/>.
/// </summary>
internal abstract record PromptEvent
{
    private PromptEvent() { }

    /// <summary>Returns the final event of an evaluation that is not running.</summary>
    public static PromptEvent Of(PromptOutcome outcome) =>
        outcome switch
        {
            PromptOutcome.Incomplete => new Incomplete(),
            PromptOutcome.Rejected rejected => new Rejected(rejected.Errors),
            PromptOutcome.Ended ended => new Ended(ended.Result, ended.Report),
            _ => throw new ArgumentException("The evaluation is running.", nameof(outcome)),
        };

    /// <summary>A chunk of output, which can end anywhere.</summary>
    public sealed record Printed(string Text) : PromptEvent;

    public sealed record InputRequested : PromptEvent;

    /// <summary>The source is the start of a longer statement. Nothing was run.</summary>
    public sealed record Incomplete : PromptEvent;

    /// <summary>The source has errors. Nothing was run.</summary>
    public sealed record Rejected(ImmutableArray<string> Errors) : PromptEvent;

    /// <param name="Result">How the machine stopped; the default value if it was interrupted.</param>
    /// <param name="Report">The traceback or crash report, if it failed.</param>
    public sealed record Ended(RunResult Result, string? Report) : PromptEvent;

    /// <summary>The VM itself failed. The next evaluation gets a new, empty one.</summary>
    public sealed record Failed(string Reason) : PromptEvent;
}
