namespace Iridium.Palladium;

/// <summary>The result of one test.</summary>
/// <param name="Name">The name in pytest's format, such as <c>test_sum</c> or <c>TestCart::test_add[2-3]</c>.</param>
/// <param name="Message">The exception or limit that failed the test, or null if it passed or was skipped.</param>
/// <param name="Output">The test's captured output.</param>
internal sealed record TestOutcome(string Name, string? Message, string? Traceback, string Output)
{
    /// <summary>The reason that the test was skipped or failed as expected; otherwise null.</summary>
    public string? Skipped { get; init; }

    /// <summary>Whether the test ran and passed.</summary>
    public bool HasPassed => Message is null && Skipped is null;

    /// <summary>Whether the test failed. A skipped test has neither passed nor failed.</summary>
    public bool HasFailed => Message is not null;
}
