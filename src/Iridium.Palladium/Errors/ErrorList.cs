using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Errors;

/// <summary>Collects the errors of one source, at most one a place and not without end.</summary>
internal sealed class ErrorList(SourceText source)
{
    /// <summary>Nobody reads more, and a file that is no Python at all has one a line.</summary>
    public const int MaxErrors = 100;

    private readonly List<SourceError> _errors = [];
    private readonly HashSet<int> _places = [];

    public SourceText Source => source;

    public int Count => _errors.Count;

    public void Add(SourceErrorKind kind, Span span, string message, string? hint = null)
    {
        if (_errors.Count >= MaxErrors || !_places.Add(span.Start)) return;
        (int line, int column) = source.Locate(span.Start);
        string text = source.Line(line);
        int length = Math.Clamp(span.End - span.Start, 1, Math.Max(1, text.Length - column + 1));
        _errors.Add(new SourceError(kind, source.Name, line, column, length, text, message, hint));
    }

    public void Add(Span span, string message, string? hint = null) =>
        Add(SourceErrorKind.SyntaxError, span, message, hint);

    /// <summary>All errors in the order of their places, one for each mistake.</summary>
    public SourceError[] Sorted()
    {
        var sorted = new List<SourceError>();
        SourceError? before = null;
        foreach (SourceError error in _errors.OrderBy(error => error.Line).ThenBy(error => error.Column))
        {
            if (before is null || !IsConsequence(error, before)) sorted.Add(error);
            before = error;
        }
        return [.. sorted];
    }

    /// <summary>
    /// After a line that belongs nowhere, those that belonged to it are wrong as well, up to the next one that stands by itself.
    /// </summary>
    private bool IsConsequence(SourceError error, SourceError before)
    {
        if (!ErrorMessages.MayFollow(error.Message)) return false;
        if (error.Message == ErrorMessages.InvalidSyntax
            && !Words.ContinuesBlock(error.LineText.Trim().Split(' ', ':')[0]) && !(error.Line == before.Line && ErrorMessages.MayFollow(before.Message)))
            return false;
        for (int line = before.Line + 1; line < error.Line; line++)
            if (source.Line(line) is [not (' ' or '\t' or '#' or ')' or ']' or '}'), ..]) return false;
        return true;
    }
}
