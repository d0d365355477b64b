using Iridium.Palladium.Errors;

namespace Iridium.Actors;

/// <summary>A <see cref="SourceError"/> as the HTTP API has it.</summary>
/// <param name="Text">The error as a compiler prints it, with its source line.</param>
internal sealed record SourceProblem(string File, int Line, int Column, string Kind, string Message, string Text)
{
    /// <summary>A source of one line with many errors must not come back once for each of them.</summary>
    private const int MaxLineLength = 1000;

    public int Length { get; init; }

    public string LineText { get; init; } = "";

    public string? Hint { get; init; }

    public static SourceProblem From(SourceError error) =>
        new(error.File, error.Line, error.Column, $"{error.Kind}", error.Message, error.ToText())
        {
            Length = error.Length,
            LineText = error.LineText.Length <= MaxLineLength ? error.LineText : "",
            Hint = error.Hint,
        };

    public SourceError ToError() =>
        new()
        {
            Kind = Enum.TryParse(Kind, out SourceErrorKind kind) ? kind : SourceErrorKind.SyntaxError,
            File = File,
            Line = Line,
            Column = Column,
            Length = Length,
            LineText = LineText,
            Message = Message,
            Hint = Hint,
        };
}
