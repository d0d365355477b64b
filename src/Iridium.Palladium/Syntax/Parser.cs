using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>
/// A recursive descent parser. After an error, the rest of the logical line is skipped: the current token becomes the
/// end of the line, every rule unwinds by itself, and the next statement starts afresh.
/// </summary>
internal sealed partial class Parser(ErrorList errors)
{
    /// <summary>
    /// The maximum recursion depth, enough for 200 brackets with some margin. On a stack of less than a megabyte,
    /// <see cref="CompileBudget"/> can end the compilation first.
    /// </summary>
    public const int MaxNesting = 240;

    /// <summary>
    /// The maximum height of an expression tree, which bounds the recursion of later passes. A sum counts one per term,
    /// because later passes process it iteratively. Every other node counts as <see cref="NodeHeight"/>.
    /// </summary>
    public const int MaxHeight = 10_000;

    /// <summary>Weights the nodes that later passes recurse into, so that few fit in <c>MaxHeight</c>.</summary>
    private const int NodeHeight = 40;

    private readonly ErrorList _errors = errors;
    private readonly string _text = errors.Source.Text;
    private readonly Token[] _tokens = Lexer.Tokenize(errors);
    private int _at;

    /// <summary>Whether the line has an error, in which case the current token is its end.</summary>
    private bool _failed;

    private int _nesting;

    /// <summary>The number of statements around the current token.</summary>
    private int _statements;

    /// <summary>The height of the tallest expression parsed since the innermost <see cref="Enter"/>.</summary>
    private int _height;

    private ref readonly Token Current => ref _tokens[_at];

    private ref readonly Token Next => ref _tokens[Math.Min(_at + 1, _tokens.Length - 1)];

    public static Module Parse(ErrorList errors) => new Parser(errors).ParseModule();

    private Module ParseModule()
    {
        var body = ImmutableArray.CreateBuilder<Statement>();
        while (Current.Kind != TokenKind.End)
            ParseStatements(body);
        return new Module(body.ToImmutable());
    }

    private bool At(string text) => Current.Is(text);

    private bool Take(string text)
    {
        if (!Current.Is(text))
            return false;
        _at++;
        return true;
    }

    private bool Take(TokenKind kind)
    {
        if (Current.Kind != kind)
            return false;
        _at++;
        return true;
    }

    /// <summary>Consumes the token by which a rule was chosen, and returns where it starts.</summary>
    private int Advance() => _tokens[_at++].Span.Start;

    /// <summary>Parses the items that follow a first one, each after a separator.</summary>
    /// <param name="startsItem">Whether an item follows a separator; null if one must.</param>
    private ImmutableArray<T> ParseRest<T>(T first, string separator, Func<T> parseItem, Func<bool>? startsItem = null)
    {
        List<T> items = [first];
        while (Take(separator) && startsItem?.Invoke() != false)
            items.Add(parseItem());
        return [.. items];
    }

    private void Expect(string text, string message = ErrorMessages.InvalidSyntax)
    {
        if (!Take(text))
            Fail(message);
    }

    private string ExpectName()
    {
        string name = Current.Text;
        if (!Take(TokenKind.Name))
            Fail();
        return name;
    }

    /// <summary>Returns the span from a position to the end of the last consumed token.</summary>
    private Span From(int start) => new(start, Math.Max(start, _at > 0 ? _tokens[_at - 1].Span.End : start));

    private int Start => Current.Span.Start;

    private void Fail(string message = ErrorMessages.InvalidSyntax) => Fail(Current.Span, message);

    private void Fail(Span span, string message, SourceErrorKind kind = SourceErrorKind.SyntaxError)
    {
        if (_failed)
        {
            // After `if a: <error>`, the statement's next clause is parsed in this state. The limits must end that line
            // too.
            if (Current.Kind is not (TokenKind.Indent or TokenKind.Dedent))
                SkipLine();
            return;
        }
        _failed = true;
        Token found = Current;
        if (FindBroken() is not { } broken)
            _errors.Add(kind, span, message);
        else if (broken.Value is Span bracket)
        {
            SourceText source = _errors.Source;
            bool reached =
                found.Kind == TokenKind.Broken || source.LineOf(found.Span.Start) > source.LineOf(bracket.Start);
            if (reached)
                _errors.Add(bracket, ErrorMessages.NeverClosed(_text[bracket.Start]));
            else
                _errors.Add(kind, span, message);
        }
        SkipLine();
    }

    private void SkipLine()
    {
        while (Current.Kind is not (TokenKind.Newline or TokenKind.End))
            _at++;
    }

    /// <summary>Reports something missing between two lines. The next line is parsed as usual.</summary>
    private void Report(string message, SourceErrorKind kind = SourceErrorKind.SyntaxError)
    {
        if (!_failed && FindBroken() is null)
            _errors.Add(kind, Current.Span, message);
    }

    /// <summary>Returns the token that the lexer rejected in this logical line, or null.</summary>
    private Token? FindBroken()
    {
        int at = Math.Min(_at, _tokens.Length - 1);
        while (at > 0 && _tokens[at - 1].Kind != TokenKind.Newline)
            at--;
        _errors.Source.Spend((_at - at) / 16);
        for (; _tokens[at].Kind is not (TokenKind.Newline or TokenKind.End); at++)
        {
            if (_tokens[at].Kind == TokenKind.Broken)
                return _tokens[at];
        }
        return null;
    }

    /// <summary>Enters a nested expression.</summary>
    /// <returns>The state to pass to <see cref="Leave"/>.</returns>
    private int Enter()
    {
        _errors.Source.Spend();
        _nesting++;
        if (_nesting > MaxNesting)
            Fail(ErrorMessages.TooDeep);
        return Open();
    }

    private void Leave(int outer)
    {
        _nesting--;
        Grow();
        Close(outer);
    }

    /// <summary>Starts measuring the height of a separate operand.</summary>
    private int Open()
    {
        int outer = _height;
        _height = 0;
        return outer;
    }

    private void Close(int outer) => _height = Math.Max(outer, _height);

    /// <summary>Accounts for a node on top of what was parsed.</summary>
    private void Grow(int height = NodeHeight)
    {
        _height += height;
        if (_height > MaxHeight)
            Fail(ErrorMessages.TooDeep);
    }
}
