namespace Iridium.Palladium;

/// <summary>What came of one test.</summary>
/// <param name="Name">As pytest has it: <c>test_sum</c>, <c>TestCart::test_add[2-3]</c>.</param>
/// <param name="Message">The exception or limit that ended it; null if it passed or was skipped.</param>
/// <param name="Traceback">Where that was.</param>
/// <param name="Output">What it printed.</param>
public sealed record TestOutcome(string Name, string? Message, string? Traceback, string Output)
{
    /// <summary>Why it was left out, or that it failed as expected; else null.</summary>
    public string? Skipped { get; init; }

    public bool HasPassed => Message is null && Skipped is null;

    public bool HasFailed => Message is not null;
}
