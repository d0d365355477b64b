using System.Collections.Immutable;

namespace Iridium.Palladium;

/// <summary>
/// What an upgrade did to one program. Names outside the main module are qualified, as in <c>pricing.RATE</c>.
/// </summary>
public sealed record UpgradeReport
{
    /// <summary>
    /// The functions, classes and constants that differ, such as <c>total()</c> and <c>VAT 0.19 -&gt; 0.2</c>.
    /// </summary>
    public ImmutableArray<string> Changed { get; init; } = [];

    /// <summary>
    /// The new functions, classes and variables, such as <c>apply_coupon()</c> and <c>coupons = []</c>.
    /// </summary>
    public ImmutableArray<string> Added { get; init; } = [];

    /// <summary>The variables that are state, and kept their values.</summary>
    public ImmutableArray<string> Kept { get; init; } = [];

    /// <summary>The functions, classes and variables that the new version no longer binds.</summary>
    public ImmutableArray<string> Removed { get; init; } = [];

    /// <summary>The migrations that ran, in order.</summary>
    public ImmutableArray<string> Migrations { get; init; } = [];

    /// <summary>
    /// The places where coroutines, generators or a script wait in code that the new version has changed or removed.
    /// </summary>
    internal ImmutableArray<WaitingCode> OldCode { get; init; } = [];

    /// <summary>
    /// Outcomes that are legal but might not be what the author meant. Each is a sentence without a final period.
    /// </summary>
    public ImmutableArray<string> Warnings { get; init; } = [];
}

/// <summary>A suspended call that will finish on the code of an earlier version.</summary>
internal sealed record WaitingCode
{
    /// <summary>The function's qualified name, or <c>&lt;module&gt;</c> for a script's top-level code.</summary>
    public required string Function { get; init; }

    /// <summary>The source file.</summary>
    public required string File { get; init; }

    /// <summary>The line where the call waits, in that version's source.</summary>
    public required int Line { get; init; }

    /// <summary>The number of that version.</summary>
    public required int Version { get; init; }
}
