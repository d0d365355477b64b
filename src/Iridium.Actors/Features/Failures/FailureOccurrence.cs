using Iridium.Palladium.Errors;

namespace Iridium.Actors.Features.Failures;

/// <summary>A failure that no caller has seen.</summary>
/// <param name="Run">The key of its run.</param>
/// <param name="Depth">How many events in a row have caused it.</param>
internal sealed record OpenFailure(long Run, int Depth);

/// <summary>Failures of one program that belong to the same group, and are stored by the same commit.</summary>
/// <param name="At">When the last of them happened.</param>
internal sealed record FailureOccurrence(
    string Type,
    SourceLocation Place,
    int Version,
    DateTimeOffset At,
    string Message
)
{
    /// <summary>Programs name their own exception types, so the stored name needs a bound.</summary>
    private const int MaxTypeLength = 100;

    /// <summary>Keeps the row that a failure adds to a commit small, whatever the program has raised.</summary>
    private const int MaxMessageLength = 300;

    public long Count { get; init; } = 1;

    /// <summary>Null unless it is a single failure that no caller has seen.</summary>
    public OpenFailure? Open { get; init; }

    public static FailureOccurrence Of(ProgramFailure failure, int version, DateTimeOffset at) =>
        new(
            Shorten(failure.Type, MaxTypeLength),
            SourceLocation.OfTraceback(failure.Traceback),
            version,
            at,
            Shorten(failure.Message, MaxMessageLength)
        );

    /// <summary>Returns the same failures as part of the group for all that have no room for their own.</summary>
    public FailureOccurrence AsOther() => this with { Type = FailureGroup.Other, Place = SourceLocation.Unknown };

    private static string Shorten(string text, int length) => Excerpt.Of(text, length, ellipsis: "");
}
