using System.Globalization;
using System.Text;

namespace Iridium.Vm.Assembly;

/// <summary>Splits a source into tokens. Spaces, line breaks and comments are only separators.</summary>
internal sealed class Lexer(AssemblySource file, DiagnosticList diagnostics)
{
    private readonly string _text = file.Text;
    private readonly List<Token> _tokens = [];
    private int _at;

    public static List<Token> Tokenize(AssemblySource file, DiagnosticList diagnostics) =>
        new Lexer(file, diagnostics).Tokenize();

    private char Current => _at < _text.Length ? _text[_at] : '\0';

    private List<Token> Tokenize()
    {
        // Skip a Unix shebang line.
        if (_text.StartsWith("#!", StringComparison.Ordinal))
            SkipComment();
        while (_at < _text.Length)
        {
            char c = Current;
            if (char.IsWhiteSpace(c) || c == AssemblySource.ByteOrderMark)
                _at++;
            else if (c == ';')
                SkipComment();
            else if (IsWordPart(c))
                ScanWord();
            else if (c == '.' && _at + 1 < _text.Length && IsWordPart(_text[_at + 1]))
                ScanDirective();
            else if (c is '\'' or '"')
                ScanString(c);
            else
                ScanOperator(c);
        }
        _tokens.Add(new Token(TokenKind.End, "", new Span(file, _text.Length, _text.Length)));
        return _tokens;
    }

    private static bool IsLineEnd(char c) => c is '\n' or '\r';

    private static bool IsWordPart(char c) => char.IsLetterOrDigit(c) || c == '_';

    private void Add(TokenKind kind, string text, int start) =>
        _tokens.Add(new(kind, text, new Span(file, start, _at)));

    private void Report(int start, string message, string? hint = null) =>
        diagnostics.Add(new Span(file, start, _at), DiagnosticKind.Syntax, message, hint);

    private bool TrySkip(char expected)
    {
        if (Current != expected)
            return false;
        _at++;
        return true;
    }

    private void SkipComment()
    {
        while (_at < _text.Length && !IsLineEnd(Current))
            _at++;
    }

    private void SkipWord()
    {
        while (IsWordPart(Current))
            _at++;
    }

    private void ScanWord()
    {
        int start = _at;
        bool number = char.IsAsciiDigit(Current);
        bool hexadecimal = number && Current == '0' && _at + 1 < _text.Length && _text[_at + 1] is 'x' or 'X';
        SkipWord();
        if (number && !hexadecimal)
        {
            if (Current == '.' && _at + 1 < _text.Length && char.IsAsciiDigit(_text[_at + 1]))
            {
                _at++;
                SkipWord();
            }
            // The sign of an exponent, as in 1.5e-3. The word must be a number up to the e.
            bool exponent =
                _text[_at - 1] is 'e' or 'E'
                && double.TryParse(
                    _text.AsSpan(start, _at - 1 - start),
                    NumberStyles.Float,
                    CultureInfo.InvariantCulture,
                    out _
                );
            bool isDigitNext = _at + 1 < _text.Length && char.IsAsciiDigit(_text[_at + 1]);
            if (exponent && Current is '+' or '-' && isDigitNext)
            {
                _at++;
                SkipWord();
            }
        }
        string word = _text[start.._at];
        int colon = _at;
        while (colon < _text.Length && _text[colon] is ' ' or '\t')
            colon++;
        bool declares = colon < _text.Length && _text[colon] == ':';
        Token? sign = SignBefore(start);
        Add(declares && sign is null ? TokenKind.Label : TokenKind.Word, word, start);
        if (!declares)
            return;
        _at = colon + 1;
        if (sign is null)
            return;
        string prefix = sign.Value.Text is "@" or "#" or "$" ? sign.Value.Text : "";
        Report(colon, "a ':' is used only to declare a label", $"write {prefix}{word}");
    }

    /// <summary>Returns the prefix that makes the following word part of an operand, or null.</summary>
    private Token? SignBefore(int start) =>
        _tokens.Count > 0
        && _tokens[^1] is { Kind: TokenKind.Operator, Text: not ("," or ")") } sign
        && sign.Span.End == start
            ? sign
            : null;

    private void ScanDirective()
    {
        int start = _at++;
        SkipWord();
        Add(TokenKind.Directive, _text[start.._at], start);
    }

    private void ScanString(char quote)
    {
        int start = _at++;
        var text = new StringBuilder();
        while (_at < _text.Length && Current != quote && !IsLineEnd(Current))
        {
            if (Current == '\\')
                ScanEscape(text);
            else
                text.Append(_text[_at++]);
        }
        if (!TrySkip(quote))
            Report(start, "unterminated string", $"close it with {quote}");
        Add(TokenKind.String, text.ToString(), start);
    }

    private void ScanEscape(StringBuilder text)
    {
        int start = _at++;
        char c = Current;
        if (_at < _text.Length && !IsLineEnd(c))
            _at++;
        string? escaped = c switch
        {
            'n' => "\n",
            'r' => "\r",
            't' => "\t",
            '0' => "\0",
            'e' => "\e",
            '\\' or '\'' or '"' => c.ToString(),
            'x' when TryScanHexadecimal(2, out int code) => char.ConvertFromUtf32(code),
            'u' when TrySkip('{') && TryScanHexadecimal(6, out int scalar) && TrySkip('}') && Rune.IsValid(scalar) =>
                char.ConvertFromUtf32(scalar),
            _ => null,
        };
        text.Append(escaped);
        if (escaped is null)
            Report(
                start,
                $"{_text[start.._at]} is not a valid escape",
                @"there are \n \r \t \0 \e \\ \' \"" \x41 and \u{1F600}"
            );
    }

    private bool TryScanHexadecimal(int digits, out int value)
    {
        value = 0;
        int start = _at;
        while (_at - start < digits && char.IsAsciiHexDigit(Current))
            value = value * 16 + Convert.ToInt32($"{_text[_at++]}", 16);
        return _at > start;
    }

    private void ScanOperator(char c)
    {
        int start = _at++;
        if (c is '<' or '>' && Current == c)
            _at++;
        string sign = _text[start.._at];
        bool isOperator = sign is "<<" or ">>" || sign is [var only] && "$#@,()+-*/%&|^~".Contains(only);
        if (isOperator)
            Add(TokenKind.Operator, sign, start);
        else
            Report(
                start,
                $"'{(char.IsControl(c) ? $"\\u{(int)c:x4}" : sign)}' is not valid here",
                c == ':' ? "a label is letters, digits and _, then ':'" : null
            );
    }
}
