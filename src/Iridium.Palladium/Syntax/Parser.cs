using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>
/// Tokens to tree, by recursive descent. After an error the rest of the logical line is skipped: there the current
/// token is the line's end, at which every rule gives up by itself, and the next statement starts afresh.
/// </summary>
internal sealed partial class Parser
{
    /// <summary>
    /// How deep the parser may call itself: two hundred brackets and then some. What a level takes of the native stack
    /// times this must fit into the smallest one, 512 KiB.
    /// </summary>
    public const int MaxNesting = 240;

    /// <summary>
    /// How high an expression's tree may grow, for the sake of every later walk over it. A sum is as high as it has
    /// terms, but later walks go along it; all other nodes are walked into, and count as <see cref="NodeHeight"/>.
    /// </summary>
    public const int MaxHeight = 10_000;

    private const int NodeHeight = 40;

    private readonly ErrorList _errors;
    private readonly string _text;
    private readonly Token[] _tokens;
    private int _at;

    /// <summary>The line has an error; the current token is its end.</summary>
    private bool _failed;

    private int _nesting;

    /// <summary>Height of the highest expression that was parsed since the innermost <see cref="Enter"/>.</summary>
    private int _height;

    private Parser(ErrorList errors)
    {
        _errors = errors;
        _text = errors.Source.Text;
        _tokens = Lexer.Tokenize(errors);
    }

    private ref readonly Token Current => ref _tokens[_at];

    private ref readonly Token Next => ref _tokens[Math.Min(_at + 1, _tokens.Length - 1)];

    public static Module Parse(ErrorList errors) => new Parser(errors).ParseModule();

    private Module ParseModule()
    {
        var body = ImmutableArray.CreateBuilder<Statement>();
        while (Current.Kind != TokenKind.End) ParseStatements(body);
        return new Module(body.ToImmutable());
    }

    private bool At(string text) => Current.Is(text);

    private bool Take(string text)
    {
        if (!Current.Is(text)) return false;
        _at++;
        return true;
    }

    private bool Take(TokenKind kind)
    {
        if (Current.Kind != kind) return false;
        _at++;
        return true;
    }

    private void Expect(string text, string message = ErrorMessages.InvalidSyntax)
    {
        if (!Take(text)) Fail(message);
    }

    private string ExpectName()
    {
        string name = Current.Text;
        if (!Take(TokenKind.Name)) Fail();
        return name;
    }

    /// <summary>From a position to the end of the last token taken.</summary>
    private Span From(int start) => new(start, Math.Max(start, _at > 0 ? _tokens[_at - 1].Span.End : start));

    private int Start => Current.Span.Start;

    private void Fail(string message = ErrorMessages.InvalidSyntax) => Fail(Current.Span, message);

    private void Fail(Span span, string message, SourceErrorKind kind = SourceErrorKind.SyntaxError)
    {
        if (_failed) return;
        _failed = true;
        Token found = Current;
        if (FindBroken() is not { } broken) _errors.Add(kind, span, message);
        else if (broken.Value is Span bracket)
        {
            SourceText source = _errors.Source;
            bool reached = found.Kind == TokenKind.Broken ||
                source.LineOf(found.Span.Start) > source.LineOf(bracket.Start);
            if (reached) _errors.Add(bracket, ErrorMessages.NeverClosed(_text[bracket.Start]));
            else _errors.Add(kind, span, message);
        }
        while (Current.Kind is not (TokenKind.Newline or TokenKind.End)) _at++;
    }

    /// <summary>Reports what is missing between two lines; the next is fine and is read as usual.</summary>
    private void Report(string message, SourceErrorKind kind = SourceErrorKind.SyntaxError)
    {
        if (!_failed && FindBroken() is null) _errors.Add(kind, Current.Span, message);
    }

    /// <summary>What the lexer could not read in this logical line, or null.</summary>
    private Token? FindBroken()
    {
        int at = Math.Min(_at, _tokens.Length - 1);
        while (at > 0 && _tokens[at - 1].Kind != TokenKind.Newline) at--;
        for (; _tokens[at].Kind is not (TokenKind.Newline or TokenKind.End); at++)
        {
            if (_tokens[at].Kind == TokenKind.Broken) return _tokens[at];
        }
        return null;
    }

    /// <summary>Begins an expression within another.</summary>
    /// <returns>What <see cref="Leave"/> wants back.</returns>
    private int Enter()
    {
        if (++_nesting > MaxNesting) Fail(ErrorMessages.TooDeep);
        return Open();
    }

    private void Leave(int outer)
    {
        _nesting--;
        Grow();
        Close(outer);
    }

    /// <summary>Begins to measure an operand by itself.</summary>
    private int Open()
    {
        int outer = _height;
        _height = 0;
        return outer;
    }

    private void Close(int outer) => _height = Math.Max(outer, _height);

    /// <summary>One more node above what was parsed.</summary>
    private void Grow(int height = NodeHeight)
    {
        _height += height;
        if (_height > MaxHeight) Fail(ErrorMessages.TooDeep);
    }
}
