using Iridium.Palladium.Errors;

namespace Iridium.Actors.Store;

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

    public static FailureOccurrence Of(ProgramFailure failure, int version, DateTimeOffset at) =>
        new(
            Shorten(failure.Type, MaxTypeLength),
            PlaceOf(failure.Traceback),
            version,
            at,
            Shorten(failure.Message, MaxMessageLength)
        );

    /// <summary>Returns the same failures as part of the group for all that have no room for their own.</summary>
    public FailureOccurrence AsOther() => this with { Type = FailureGroup.Other, Place = SourceLocation.Unknown };

    /// <summary>
    /// A traceback that has a line of the program's own code begins with that line and two spaces. One that has none
    /// begins with the exception's type, a colon and a space.
    /// </summary>
    private static SourceLocation PlaceOf(string traceback)
    {
        int end = traceback.IndexOf("  ", StringComparison.Ordinal);
        string start = end < 0 ? "" : traceback[..end];
        bool isMessage = start.Contains('\n') || start.Contains(": ", StringComparison.Ordinal);
        return !isMessage && SourceLocation.TryParse(start, out SourceLocation? place) ? place : SourceLocation.Unknown;
    }

    private static string Shorten(string text, int length) => Excerpt.Of(text, length, ellipsis: "");
}
