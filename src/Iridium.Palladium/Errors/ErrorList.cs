namespace Iridium.Palladium.Errors;

/// <summary>Collects the errors in one source file, at most one per position and up to a maximum count.</summary>
internal sealed class ErrorList(SourceText source)
{
    /// <summary>More errors would not help, and a file that is not Python at all has one per line.</summary>
    public const int MaxErrors = 100;

    private readonly List<SourceError> _errors = [];
    private readonly HashSet<int> _places = [];

    public SourceText Source => source;

    public int Count => _errors.Count;

    /// <summary>The error that comes first in the source. There must be one.</summary>
    public SourceError First => _errors.MinBy(error => (error.Line, error.Column))!;

    public void Add(SourceErrorKind kind, Span span, string message, string? hint = null)
    {
        if (_errors.Count < MaxErrors && _places.Add(span.Start))
            _errors.Add(source.ErrorAt(kind, span, message, hint));
    }

    public void Add(Span span, string message, string? hint = null) =>
        Add(SourceErrorKind.SyntaxError, span, message, hint);

    /// <summary>Returns an error that has no place of its own in a file.</summary>
    public static SourceError OfWholeFile(string file, string message, string hint) =>
        new SourceText("", file).ErrorAt(SourceErrorKind.SyntaxError, default, message, hint);

    /// <summary>Returns the errors in source order, one per mistake.</summary>
    public SourceError[] Sorted()
    {
        var sorted = new List<SourceError>();
        SourceError? before = null;
        foreach (SourceError error in _errors.OrderBy(error => error.Line).ThenBy(error => error.Column))
        {
            if (before is null || !IsConsequence(error, before))
                sorted.Add(error);
            before = error;
        }
        return [.. sorted];
    }

    /// <summary>
    /// After a misplaced line, the lines in its block are also wrong, up to the next independent statement.
    /// </summary>
    private bool IsConsequence(SourceError error, SourceError before)
    {
        if (!ErrorMessages.MayFollow(error.Message))
            return false;
        if (error.Message == ErrorMessages.InvalidSyntax)
        {
            bool continuesBlock = SourceText.ContinuesBlock(error.LineText.Trim().Split(' ', ':')[0]);
            bool followsInLine = error.Line == before.Line && ErrorMessages.MayFollow(before.Message);
            if (!continuesBlock && !followsInLine)
                return false;
        }
        for (int line = before.Line + 1; line < error.Line; line++)
            if (source.Line(line) is [not (' ' or '\t' or '#' or ')' or ']' or '}'), ..])
                return false;
        return true;
    }
}
