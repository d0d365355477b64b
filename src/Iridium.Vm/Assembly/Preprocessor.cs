using Iridium.Vm.Isa;

namespace Iridium.Vm.Assembly;

/// <summary>
/// Expands includes and macros before parsing. A macro is a list of tokens:
/// <code>
/// .macro ADD_TO total number      ; its name and its parameters, on one line
///     add %total %number %total   ; %name stands for the operand given
/// .endmacro
///     add_to $1 $2
/// </code>
/// Labels declared in a macro are local to each expansion.
/// </summary>
internal sealed class Preprocessor(SourceResolver? resolver, DiagnosticList diagnostics)
{
    /// <summary>Deeper than any handwritten source. This limit stops recursive includes and macros.</summary>
    private const int MaxNesting = 32;

    /// <summary>
    /// The maximum number of tokens that macros and includes can add, about a quarter of a million instructions.
    /// </summary>
    private const int MaxTokens = 1 << 20;

    private readonly Dictionary<string, Macro> _macros = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<Token> _output = [];
    private int _uses;
    private int _added;
    private bool _gaveUp;

    /// <summary>The top-level macro use or include that is being expanded.</summary>
    private Token? _outermost;

    private sealed record Macro(string Name, string[] Parameters, List<Token> Body, HashSet<string> Labels);

    public IEnumerable<string> MacroNames => _macros.Keys;

    public List<Token> Expand(AssemblySource source)
    {
        List<Token> tokens = Lexer.Tokenize(source, diagnostics);
        Expand(tokens, 0);
        _output.Add(tokens[^1]);
        return _output;
    }

    private void Report(Span span, DiagnosticKind kind, string message, string? hint = null) =>
        diagnostics.Add(span, kind, message, hint);

    private void Expand(List<Token> tokens, int depth)
    {
        for (int at = 0; at < tokens.Count && tokens[at].Kind != TokenKind.End; )
        {
            Token token = tokens[at];
            if (IsDirective(token, ".include"))
                at = Include(tokens, at, depth);
            else if (IsDirective(token, ".macro"))
                at = Define(tokens, at);
            else if (IsDirective(token, ".endmacro"))
            {
                Report(token.Span, DiagnosticKind.Macro, "no macro is open here");
                at++;
            }
            else if (MacroNamedBy(token) is { } macro && !IsPartOfOperand(tokens, at))
                at = Use(macro, tokens, at, depth);
            else
            {
                _output.Add(token);
                at++;
            }
        }
    }

    private Macro? MacroNamedBy(Token token) =>
        token.Kind == TokenKind.Word ? _macros.GetValueOrDefault(token.Text) : null;

    /// <summary>Expands the replacement for a macro or include, unless that exceeds a limit.</summary>
    private void Expand(Token cause, IEnumerable<Token> replacement, int depth)
    {
        if (_gaveUp)
            return;
        bool isOutermost = _outermost is null;
        _outermost ??= cause;
        int length = _output.Count;
        List<Token> tokens = [.. replacement.Take(MaxTokens - _added + 1)];
        _added += tokens.Count;
        if (_added <= MaxTokens)
            Expand([.. tokens, End(cause)], depth + 1);
        else
            GiveUp(
                _outermost.Value,
                DiagnosticKind.TooLarge,
                $"'{_outermost.Value.Text}' expands to more than {MaxTokens} tokens"
            );
        if (!isOutermost)
            return;
        _outermost = null;
        // A partial expansion would only cause misleading errors.
        if (_gaveUp)
            _output.RemoveRange(length, _output.Count - length);
    }

    private void GiveUp(Token token, DiagnosticKind kind, string message)
    {
        if (!_gaveUp)
            Report(token.Span, kind, message);
        _gaveUp = true;
    }

    private static bool IsDirective(Token token, string name) =>
        token.Kind == TokenKind.Directive && token.Text.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static bool IsPartOfOperand(List<Token> tokens, int at) =>
        at > 0 && tokens[at - 1].Kind == TokenKind.Operator && !tokens[at - 1].Is(")")
        || at > 0 && IsDirective(tokens[at - 1], ".equ");

    private int Include(List<Token> tokens, int at, int depth)
    {
        Token directive = tokens[at++];
        if (tokens[at].Kind != TokenKind.String)
        {
            Report(
                directive.Span,
                DiagnosticKind.Include,
                ".include needs a path",
                "for example: .include 'text.iasm'"
            );
            return at;
        }
        Token path = tokens[at++];
        IncludedSource? source = depth < MaxNesting ? resolver?.Invoke(path.Text, directive.Span.File.Name) : null;
        if (depth >= MaxNesting)
            GiveUp(path, DiagnosticKind.Include, $"'{path.Text}' is included too deeply; does it include itself?");
        else if (resolver is null)
            Report(path.Span, DiagnosticKind.Include, "no other source can be included here");
        else if (source is null)
            Report(
                path.Span,
                DiagnosticKind.Include,
                $"there is no source '{path.Text}'",
                "paths are relative to the including file"
            );
        else if (source.Error is not null)
            diagnostics.Add(source.Error);
        else
            Expand(path, Lexer.Tokenize(new AssemblySource(source.Name, source.Text), diagnostics), depth);
        return at;
    }

    private int Define(List<Token> tokens, int at)
    {
        Token directive = tokens[at++];
        var header = new List<Token>();
        while (tokens[at].Kind == TokenKind.Word && tokens[at].IsOnLineOf(directive))
            header.Add(tokens[at++]);
        int start = at;
        while (tokens[at].Kind != TokenKind.End && !IsDirective(tokens[at], ".endmacro"))
            at++;
        List<Token> body = tokens[start..at];
        bool closed = tokens[at].Kind != TokenKind.End;
        if (closed)
            at++;
        if (header.Count == 0)
        {
            Report(directive.Span, DiagnosticKind.Macro, ".macro needs a name", "for example: .macro SWAP a b");
            return at;
        }
        if (!closed)
            Report(directive.Span, DiagnosticKind.Macro, "this macro is not closed", "end it with .endmacro");
        Token name = header[0];
        if (InstructionSet.Find(name.Text) is not null)
            Report(name.Span, DiagnosticKind.Macro, $"{name.Text} is an instruction", "give the macro another name");
        else if (_macros.ContainsKey(name.Text))
            Report(name.Span, DiagnosticKind.SymbolAlreadyDeclared, $"macro '{name.Text}' is already declared");
        HashSet<string> labels = [.. body.Where(token => token.Kind == TokenKind.Label).Select(token => token.Text)];
        _macros[name.Text] = new Macro(name.Text, [.. header.Skip(1).Select(token => token.Text)], body, labels);
        return at;
    }

    private int Use(Macro macro, List<Token> tokens, int at, int depth)
    {
        Token name = tokens[at++];
        var arguments = new List<List<Token>>();
        while (
            tokens[at].Kind == TokenKind.String
            || (tokens[at].Kind == TokenKind.Operator && tokens[at].Text is "$" or "#" or "@")
        )
        {
            int end = OperandEnd(tokens, at);
            arguments.Add(tokens[at..end]);
            at = tokens[end].Is(",") ? end + 1 : end;
        }
        if (arguments.Count != macro.Parameters.Length)
        {
            string parameters = string.Join(' ', macro.Parameters.Prepend(macro.Name));
            Report(
                name.Span,
                DiagnosticKind.Macro,
                $"macro '{macro.Name}' takes {macro.Parameters.Length} operands, here are {arguments.Count}",
                $"write: {parameters}"
            );
        }
        else if (depth >= MaxNesting)
            GiveUp(name, DiagnosticKind.Macro, $"macro '{macro.Name}' is nested too deeply; is it recursive?");
        else
            Expand(name, Substitute(macro, arguments, ++_uses), depth);
        return at;
    }

    private static Token End(Token after) => new(TokenKind.End, "", after.Span with { Start = after.Span.End });

    /// <summary>An operand is its prefix and the adjacent tokens, including spaces inside parentheses.</summary>
    private static int OperandEnd(List<Token> tokens, int at)
    {
        int open = 0;
        bool text = tokens[at].Kind == TokenKind.String;
        int end = at + 1;
        while (!text && ContinuesOperand(tokens[end], tokens[end - 1], isInParentheses: open > 0))
        {
            if (tokens[end].Is("("))
                open++;
            if (tokens[end].Is(")"))
                open--;
            end++;
        }
        return end;
    }

    private static bool ContinuesOperand(Token token, Token previous, bool isInParentheses) =>
        token.Kind is TokenKind.Word or TokenKind.Operator or TokenKind.String
        && (isInParentheses || (token.Touches(previous) && !token.Is(",")));

    private static IEnumerable<Token> Substitute(Macro macro, List<List<Token>> arguments, int use)
    {
        for (int at = 0; at < macro.Body.Count; at++)
        {
            Token token = macro.Body[at];
            bool reference = token.Is("%") && at + 1 < macro.Body.Count && macro.Body[at + 1].Touches(token);
            int parameter = reference ? Array.IndexOf(macro.Parameters, macro.Body[at + 1].Text) : -1;
            if (parameter >= 0)
            {
                foreach (Token given in arguments[parameter])
                    yield return given;
                at++;
                continue;
            }
            bool own =
                macro.Labels.Contains(token.Text)
                && (
                    token.Kind == TokenKind.Label
                    || (token.Kind == TokenKind.Word && at > 0 && macro.Body[at - 1].Is("@"))
                );
            yield return own ? token with { Text = $"{token.Text}.{use}" } : token;
        }
    }
}
