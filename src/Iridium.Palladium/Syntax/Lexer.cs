using System.Globalization;
using System.Text;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>
/// Splits a source into tokens. Logical lines end in <see cref="TokenKind.Newline"/>, indentation becomes Indent and
/// Dedent, and line breaks inside brackets are dropped. After an error it emits <see cref="TokenKind.Broken"/> and
/// continues, so that errors in other lines are also found.
/// </summary>
internal sealed partial class Lexer(ErrorList errors)
{
    /// <summary>The maximum nesting of brackets, as in Python.</summary>
    public const int MaxBrackets = 200;

    /// <summary>The maximum nesting of blocks, as in Python.</summary>
    public const int MaxIndents = 100;

    /// <summary>A name is hashed and copied wherever it is used, by the compiler and at run time.</summary>
    public const int MaxNameLength = 255;

    private readonly string _text = errors.Source.Text;
    private readonly ErrorList _errors = errors;
    private readonly List<Token> _tokens = [];
    private readonly List<(char Sign, int At)> _brackets = [];
    private readonly Stack<Indentation> _indents = new([default]);
    private int _at;
    private bool _atLineStart = true;

    /// <summary>Whether the logical line already has an error. Further errors would only be consequences.</summary>
    private bool _broken;

    /// <summary>The width of an indentation with a tab size of eight and of one. Both must be consistent.</summary>
    private readonly record struct Indentation(int Wide, int Narrow);

    private char Current => _at < _text.Length ? _text[_at] : '\0';

    private char Next => _at + 1 < _text.Length ? _text[_at + 1] : '\0';

    private bool AtEnd => _at >= _text.Length;

    public static Token[] Tokenize(ErrorList errors) => new Lexer(errors).Tokenize();

    private Token[] Tokenize()
    {
        while (!AtEnd)
        {
            if (_atLineStart)
                ScanIndentation();
            else
                ScanToken();
        }
        if (_brackets.Count > 0)
            ReportUnclosedBrackets();
        if (!_atLineStart)
            EndLine(_at);
        while (_indents.Count > 1)
            CloseIndent();
        Add(TokenKind.End, _at);
        return [.. _tokens];
    }

    private void Add(TokenKind kind, int start, string text = "", object? value = null)
    {
        _errors.Source.Spend();
        _tokens.Add(new Token(kind, text, new Span(start, _at), _brackets.Count, value));
    }

    /// <summary>Reports a lexical error, unless the line already has one.</summary>
    private void ReportBroken(
        Span span,
        string message,
        SourceErrorKind kind = SourceErrorKind.SyntaxError,
        string? hint = null
    )
    {
        if (!_broken)
            _errors.Add(kind, span, message, hint);
        _broken = true;
        Add(TokenKind.Broken, span.Start);
    }

    private void EndLine(int start)
    {
        Add(TokenKind.Newline, start);
        _broken = false;
        _atLineStart = true;
    }

    private void ScanIndentation()
    {
        int wide = 0;
        int narrow = 0;
        int start = _at;
        for (; Current is ' ' or '\t' or '\f'; _at++)
        {
            (wide, narrow) = Current switch
            {
                ' ' => (wide + 1, narrow + 1),
                '\t' => ((wide / 8 + 1) * 8, narrow + 1),
                _ => (0, 0),
            };
        }
        if (Current == '#')
            SkipComment();
        if (Current == '\n' && !AtEnd)
        {
            _at++;
            return;
        }
        if (AtEnd)
            return;
        _atLineStart = false;
        Indent(new Indentation(wide, narrow), start);
        ScanToken();
    }

    private void Indent(Indentation found, int start)
    {
        Indentation outer = _indents.Peek();
        bool agrees = Math.Sign(found.Wide - outer.Wide) == Math.Sign(found.Narrow - outer.Narrow);
        if (found.Wide > outer.Wide)
        {
            if (_indents.Count >= MaxIndents)
            {
                ReportBroken(new Span(start, _at), ErrorMessages.TooManyIndents, SourceErrorKind.IndentationError);
                return;
            }
            _indents.Push(found);
            Add(TokenKind.Indent, start);
        }
        else
        {
            while (found.Wide < _indents.Peek().Wide)
                CloseIndent();
            if (found.Wide != _indents.Peek().Wide)
                ReportBroken(new Span(start, _at), ErrorMessages.Unindent, SourceErrorKind.IndentationError);
            else
                agrees = found.Narrow == _indents.Peek().Narrow;
        }
        if (!agrees)
            ReportBroken(new Span(start, _at), ErrorMessages.TabsAndSpaces, SourceErrorKind.TabError);
    }

    private void CloseIndent()
    {
        _indents.Pop();
        Add(TokenKind.Dedent, _at);
    }

    private void SkipComment()
    {
        int end = _text.IndexOf('\n', _at);
        _at = end < 0 ? _text.Length : end;
    }

    private void ScanToken()
    {
        char c = Current;
        if (c is ' ' or '\t' or '\f')
            _at++;
        else if (c == '#')
            SkipComment();
        else if (c == '\n')
            ScanLineEnd();
        else if (c == '\\')
            ScanContinuation();
        else if (char.IsAsciiLetter(c) || c is '_' or >= '\u0080')
            ScanWord();
        else if (char.IsAsciiDigit(c) || c == '.' && char.IsAsciiDigit(Next))
            ScanNumber();
        else if (c is '"' or '\'')
            ScanString(_at, "");
        else
            ScanOperator();
    }

    private void ScanLineEnd()
    {
        int start = _at++;
        if (_brackets.Count == 0)
            EndLine(start);
        else if (_formats.Count == 0 && StatementStartsHere())
            ReportUnclosedBrackets();
    }

    /// <summary>
    /// A line that starts with a statement keyword reveals an unclosed bracket. Resuming there finds the later errors.
    /// </summary>
    private bool StatementStartsHere()
    {
        int at = _at;
        while (at < _text.Length && _text[at] is ' ' or '\t')
            at++;
        int start = at;
        while (at < _text.Length && char.IsAsciiLetterLower(_text[at]))
            at++;
        bool word = at > start && (at == _text.Length || !IsWordPart(_text[at]));
        return word && Words.IsOnlyInStatements(_text[start..at]);
    }

    private void ReportUnclosedBrackets()
    {
        int at = _brackets[^1].At;
        _brackets.Clear();
        // The parser might find an earlier, more informative error first.
        Add(TokenKind.Broken, _at, "", _broken ? null : new Span(at, at + 1));
        EndLine(_at);
    }

    private void ScanContinuation()
    {
        int start = _at++;
        if (Current == '\n' && !AtEnd)
        {
            _at++;
            if (AtEnd)
                ReportBroken(new Span(start, start + 1), ErrorMessages.EndAfterContinuation);
            return;
        }
        ReportBroken(
            new Span(_at, _at + 1),
            AtEnd ? ErrorMessages.EndAfterContinuation : ErrorMessages.AfterContinuation
        );
        SkipBrokenLine();
    }

    /// <summary>Skips the rest of an unreadable line. Brackets closed in it count as closed.</summary>
    private void SkipBrokenLine()
    {
        for (; !AtEnd && Current != '\n'; _at++)
        {
            if (_brackets.Count > 0 && Words.Closing(_brackets[^1].Sign) == Current)
                _brackets.RemoveAt(_brackets.Count - 1);
        }
    }

    private static bool IsWordPart(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or >= '\u0080';

    private void ScanWord()
    {
        int start = _at;
        while (!AtEnd && IsWordPart(Current))
        {
            if (Current < '\u0080')
                _at++;
            else if (!TakeNonAsciiLetter(first: _at == start))
                return;
        }
        string word = _text[start.._at];
        if (Current is '"' or '\'' && Words.IsStringPrefix(word))
            ScanString(start, word);
        else if (Words.Keyword(word) is { } keyword)
            Add(TokenKind.Keyword, start, keyword);
        else if (word.Length > MaxNameLength)
            ReportBroken(
                new Span(start, _at),
                $"this name is too long: at most {MaxNameLength} characters are allowed"
            );
        else
            Add(TokenKind.Name, start, word);
    }

    /// <summary>Consumes a non-ASCII letter, or reports a character that is not valid in a name.</summary>
    private bool TakeNonAsciiLetter(bool first)
    {
        bool whole =
            Rune.DecodeFromUtf16(_text.AsSpan(_at), out Rune rune, out int length)
            == System.Buffers.OperationStatus.Done;
        UnicodeCategory category = whole ? Rune.GetUnicodeCategory(rune) : UnicodeCategory.Surrogate;
        bool letter =
            category
            is UnicodeCategory.UppercaseLetter
                or UnicodeCategory.LowercaseLetter
                or UnicodeCategory.TitlecaseLetter
                or UnicodeCategory.ModifierLetter
                or UnicodeCategory.OtherLetter
                or UnicodeCategory.LetterNumber;
        bool part =
            category
            is UnicodeCategory.NonSpacingMark
                or UnicodeCategory.SpacingCombiningMark
                or UnicodeCategory.DecimalDigitNumber
                or UnicodeCategory.ConnectorPunctuation;
        if (letter || part && !first)
        {
            _at += length;
            return true;
        }
        int start = _at;
        _at += length;
        ReportBroken(new Span(start, _at), ErrorMessages.InvalidCharacter(whole ? rune.Value : _text[start]));
        return false;
    }

    private void ScanOperator()
    {
        int start = _at;
        char c = Current;
        if (Words.OperatorAt(_text.AsSpan(_at)) is not { } sign)
        {
            _at++;
            ReportBroken(
                new Span(start, _at),
                c == '\0' ? ErrorMessages.NullCharacter
                    : c < ' ' ? ErrorMessages.InvalidCharacter(c)
                    : ErrorMessages.InvalidSyntax
            );
            return;
        }
        _at += sign.Length;
        if (c is '(' or '[' or '{')
            Open(c, start);
        else if (c is ')' or ']' or '}' && !Close(c, start))
            return;
        Add(TokenKind.Operator, start, sign);
    }

    private void Open(char sign, int start)
    {
        if (_brackets.Count >= MaxBrackets)
            ReportBroken(
                new Span(start, _at),
                ErrorMessages.TooManyBrackets,
                hint: ErrorMessages.NestingLimit(MaxBrackets)
            );
        else
            _brackets.Add((sign, start));
    }

    private bool Close(char sign, int start)
    {
        if (_brackets.Count == 0)
        {
            ReportBroken(new Span(start, _at), ErrorMessages.Unmatched(sign));
            return false;
        }
        (char opening, int openedAt) = _brackets[^1];
        _brackets.RemoveAt(_brackets.Count - 1);
        if (Words.Closing(opening) == sign)
            return true;
        int line = _errors.Source.LineOf(openedAt);
        bool elsewhere = line != _errors.Source.LineOf(start);
        ReportBroken(new Span(start, _at), ErrorMessages.Mismatched(sign, opening, elsewhere ? line : null));
        return false;
    }
}
