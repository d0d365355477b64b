using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Strings, bytes and f-strings. The fields of an f-string become ordinary tokens, at any depth.</summary>
internal sealed partial class Lexer
{
    /// <summary>The maximum nesting of f-strings, as in Python.</summary>
    public const int MaxFormats = 150;

    /// <summary>Longer than any <c>\N{…}</c> that names a character.</summary>
    private const int MaxNamedEscape = 128;

    private readonly Stack<Quotes> _formats = new();

    /// <summary>Whether an f-string is unterminated, which also ends the enclosing ones.</summary>
    private bool _formatBroken;

    private readonly record struct Quotes(char Sign, int Count, bool Raw, int Start);

    private bool AtQuotes(Quotes quotes) =>
        Current == quotes.Sign && (quotes.Count == 1 || _text.AsSpan(_at).StartsWith(Triple(quotes.Sign)));

    private static string Triple(char quote) => quote == '"' ? "\"\"\"" : "'''";

    private void ScanString(int start, string prefix)
    {
        bool raw = prefix.Contains('r', StringComparison.OrdinalIgnoreCase);
        int count = _text.AsSpan(_at).StartsWith(Triple(Current)) ? 3 : 1;
        var quotes = new Quotes(Current, count, raw, start);
        _at += count;
        if (prefix.Contains('f', StringComparison.OrdinalIgnoreCase))
            ScanFormat(quotes);
        else
            ScanPlainString(quotes, prefix.Contains('b', StringComparison.OrdinalIgnoreCase));
    }

    private void ScanPlainString(Quotes quotes, bool bytes)
    {
        int body = _at;
        while (!AtQuotes(quotes))
        {
            if (AtEnd || Current == '\n' && quotes.Count == 1)
            {
                ReportBrokenString(quotes);
                return;
            }
            _at = Math.Min(_text.Length, _at + (Current == '\\' ? 2 : 1));
        }
        ReadOnlySpan<char> content = _text.AsSpan(body, _at - body);
        _at += quotes.Count;
        object? value = bytes
            ? Escapes.DecodeBytes(content, quotes.Raw, out string? problem)
            : Escapes.DecodeString(content, quotes.Raw, out problem);
        if (problem is null)
            Add(TokenKind.String, quotes.Start, "", value);
        else
            ReportBroken(new Span(quotes.Start, _at), problem);
    }

    private void ReportBrokenString(Quotes quotes)
    {
        // Inside a field, the f-string's own quotes end it, so the real error is a missing brace.
        if (_formats.TryPeek(out Quotes outer) && outer.Sign == quotes.Sign && outer.Count == quotes.Count)
        {
            ReportBrokenFormat(new Span(quotes.Start, quotes.Start + 1), ErrorMessages.FormatExpectsBrace);
            return;
        }
        ReportUnterminated(quotes, "string");
    }

    /// <param name="kind">"string" or "f-string".</param>
    private void ReportUnterminated(Quotes quotes, string kind)
    {
        int line = _errors.Source.LineOf(Math.Max(quotes.Start, AtEnd && _text[^1] == '\n' ? _at - 1 : _at));
        string message = ErrorMessages.Unterminated(quotes.Count == 1 ? kind : $"triple-quoted {kind}", line);
        // What follows the first line is read again.
        _errors.Source.Spend((_at - quotes.Start) / 16);
        _at = quotes.Start;
        if (quotes.Count == 1)
            SkipBrokenLine();
        else
            _at = _text.Length;
        ReportBroken(new Span(quotes.Start, Math.Min(_at, quotes.Start + quotes.Count)), message);
        _formatBroken = _formats.Count > 0;
    }

    private void ReportBrokenFormat(Span span, string message)
    {
        _at = Math.Max(_at, span.Start);
        SkipBrokenLine();
        ReportBroken(span, message);
        _formatBroken = true;
    }

    private void ScanFormat(Quotes quotes)
    {
        Add(TokenKind.FormatStart, quotes.Start);
        if (_formats.Count >= MaxFormats)
        {
            ReportBrokenFormat(new Span(quotes.Start, _at), ErrorMessages.FormatTooDeep);
            return;
        }
        int brackets = _brackets.Count;
        _formats.Push(quotes);
        while (!_formatBroken)
        {
            ScanFormatText(quotes, specification: false);
            if (_formatBroken)
                break;
            if (Current == '{')
                ScanField(quotes);
            else
            {
                int end = _at;
                _at += quotes.Count;
                Add(TokenKind.FormatEnd, end);
                break;
            }
        }
        _formats.Pop();
        if (!_formatBroken)
            return;
        if (_brackets.Count > brackets)
            _brackets.RemoveRange(brackets, _brackets.Count - brackets);
        _formatBroken = _formats.Count > 0;
    }

    /// <summary>
    /// Consumes literal text up to the next field or the end, or up to the closing brace of a specification.
    /// </summary>
    private void ScanFormatText(Quotes quotes, bool specification)
    {
        int start = _at;
        var content = new System.Text.StringBuilder();
        while (!AtQuotes(quotes))
        {
            bool mustEndInLine = quotes.Count == 1 && !specification;
            if (AtEnd || Current == '\n' && mustEndInLine)
            {
                ReportUnterminated(quotes, "f-string");
                return;
            }
            if (Current is '{' or '}')
            {
                if (specification)
                    break;
                if (Next != Current)
                {
                    if (Current == '{')
                        break;
                    ReportBrokenFormat(new Span(_at, _at + 1), ErrorMessages.FormatSingleBrace);
                    return;
                }
                _at++;
            }
            else if (Current == '\\' && Next is not ('{' or '}') && !AtEnd)
                TakeEscape(quotes, content);
            if (!AtEnd)
                content.Append(_text[_at++]);
        }
        if (_at == start)
            return;
        string? value = Escapes.DecodeString(content.ToString(), quotes.Raw, out string? problem);
        if (problem is null)
            Add(TokenKind.FormatText, start, "", value);
        else
            ReportBrokenFormat(new Span(start, _at), problem);
    }

    /// <summary>Consumes a backslash and all but the last character of its escape.</summary>
    private void TakeEscape(Quotes quotes, System.Text.StringBuilder content)
    {
        bool named = !quotes.Raw && _text.AsSpan(_at).StartsWith("\\N{");
        int end = named ? _text.IndexOf('}', _at, Math.Min(MaxNamedEscape, _text.Length - _at)) : -1;
        if (end < 0)
            end = Math.Min(_at + 1, _text.Length);
        content.Append(_text, _at, end - _at);
        _at = end;
    }

    private void ScanField(Quotes quotes)
    {
        int level = _brackets.Count + 1;
        int start = _at++;
        Open('{', start);
        Add(TokenKind.Operator, start, "{");
        if (_brackets.Count < level)
            _formatBroken = true;
        while (!_formatBroken)
        {
            if (AtEnd)
            {
                ReportBrokenFormat(new Span(start, start + 1), ErrorMessages.NeverClosed('{'));
                return;
            }
            int at = _at;
            bool isDelimiter = Current is '}' or ':' || Current == '!' && Next != '=';
            if (_brackets.Count > level || !isDelimiter)
            {
                if (_brackets.Count == level && Current is ')' or ']')
                {
                    ReportBrokenFormat(new Span(_at, _at + 1), ErrorMessages.FormatUnmatched(Current));
                    return;
                }
                ScanToken();
                // A bracket of another kind may have closed the field.
                if (_brackets.Count < level)
                    _formatBroken = true;
                continue;
            }
            _at++;
            if (_text[at] == '}')
            {
                _brackets.RemoveAt(level - 1);
                Add(TokenKind.Operator, at, "}");
                return;
            }
            Add(TokenKind.Operator, at, _text[at] == ':' ? ":" : "!");
            if (_text[at] == ':')
                ScanSpecification(quotes);
        }
    }

    private void ScanSpecification(Quotes quotes)
    {
        while (!_formatBroken)
        {
            ScanFormatText(quotes, specification: true);
            if (_formatBroken || Current == '}')
                return;
            if (Current != '{')
                ReportBrokenFormat(new Span(_at, _at + quotes.Count), ErrorMessages.FormatExpectsSpecification);
            else if (_formats.Count + _brackets.Count >= MaxBrackets)
                ReportBrokenFormat(new Span(_at, _at + 1), ErrorMessages.FormatTooDeep);
            else
                ScanField(quotes);
        }
    }
}
