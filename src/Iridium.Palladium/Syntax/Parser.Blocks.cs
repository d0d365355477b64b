using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Compound statements.</summary>
internal sealed partial class Parser
{
    /// <returns>Null if the current token does not start a compound statement.</returns>
    private Statement? ParseCompound() =>
        Current.Text switch
        {
            "if" => ParseIf(),
            "while" => ParseWhile(),
            "for" => ParseFor(isAsync: false),
            "try" => ParseTry(),
            "with" => ParseWith(isAsync: false),
            "def" => ParseFunction([], isAsync: false),
            "class" => ParseClass([]),
            "@" => ParseDecorated(),
            "async" => ParseAsync([]),
            "match" when AtMatch() => ParseMatch(),
            _ => null,
        };

    /// <summary>Parses a colon and the block after it.</summary>
    /// <param name="statement">The owning statement, for the error if the block is missing.</param>
    /// <param name="start">The start of that statement.</param>
    private ImmutableArray<Statement> ParseBlock(string statement, int start)
    {
        Expect(":", ErrorMessages.ExpectedColon);
        var body = ImmutableArray.CreateBuilder<Statement>();
        if (!Take(TokenKind.Newline))
        {
            ParseLine(body);
            return body.ToImmutable();
        }
        bool failed = _failed;
        _failed = false;
        if (Take(TokenKind.Indent))
        {
            while (Current.Kind is not (TokenKind.Dedent or TokenKind.End))
                ParseStatements(body);
            Take(TokenKind.Dedent);
            _failed = false;
        }
        else if (!failed)
            ReportMissingBlock(statement, start);
        return body.ToImmutable();
    }

    private void ReportMissingBlock(string statement, int start) =>
        Report(ErrorMessages.ExpectedBlock(statement, _errors.Source.LineOf(start)), SourceErrorKind.IndentationError);

    private Statement.If ParseIf()
    {
        int start = Start;
        var branches = ImmutableArray.CreateBuilder<Branch>();
        while (At("if") && branches.Count == 0 || At("elif"))
        {
            int first = Start;
            string word = Current.Text;
            _at++;
            Expression test = ParseNamed();
            branches.Add(new Branch(test, ParseBlock($"'{word}' statement", first)));
        }
        return new Statement.If(branches.ToImmutable(), ParseElse(), From(start));
    }

    private ImmutableArray<Statement> ParseElse()
    {
        int start = Start;
        return Take("else") ? ParseBlock("'else' statement", start) : [];
    }

    private Statement.While ParseWhile()
    {
        int start = Advance();
        Expression test = ParseNamed();
        ImmutableArray<Statement> body = ParseBlock("'while' statement", start);
        return new Statement.While(test, body, ParseElse(), From(start));
    }

    private Statement.For ParseFor(bool isAsync)
    {
        int start = Advance();
        Expression target = ParseLoopTarget(ErrorMessages.InvalidSyntax);
        Expect("in");
        Expression iterable = ParseExpressions();
        ImmutableArray<Statement> body = ParseBlock("'for' statement", start);
        return new Statement.For(target, iterable, body, ParseElse(), isAsync, From(start));
    }

    private Statement.Try ParseTry()
    {
        int start = Start;
        int errors = _errors.Count;
        _at++;
        ImmutableArray<Statement> body = ParseBlock("'try' statement", start);
        var handlers = ImmutableArray.CreateBuilder<ExceptionHandler>();
        bool areForGroups = At("except") && _tokens[_at + 1].Is("*");
        while (At("except"))
        {
            if (_tokens[_at + 1].Is("*") != areForGroups)
                _errors.Add(Current.Span, ErrorMessages.MixedExcept);
            ExceptionHandler? before = handlers.Count > 0 ? handlers[^1] : null;
            handlers.Add(ParseHandler());
            if (before is { Type: null })
                _errors.Add(before.Span, ErrorMessages.BareExceptNotLast);
        }
        ImmutableArray<Statement> otherwise = handlers.Count > 0 ? ParseElse() : [];
        int last = Start;
        bool hasFinally = Take("finally");
        ImmutableArray<Statement> final = hasFinally ? ParseBlock("'finally' statement", last) : [];
        if (handlers.Count == 0 && !hasFinally && errors == _errors.Count)
            Report(ErrorMessages.ExpectedExcept);
        ImmutableArray<ExceptionHandler> all =
            areForGroups && errors == _errors.Count ? [CombineGroupHandlers(handlers)] : handlers.ToImmutable();
        return new Statement.Try(body, all, otherwise, final, From(start));
    }

    private ExceptionHandler ParseHandler()
    {
        int start = Advance();
        bool isForGroup = Take("*");
        Expression? type = At(":") || Current.Kind == TokenKind.Newline ? null : ParseExpression();
        if (isForGroup && type is null)
            Fail(ErrorMessages.ExpectedExceptionTypes);
        if (At(","))
            Fail(type!.Span, ErrorMessages.UnparenthesizedExceptions);
        string? name = type is not null && Take("as") ? ExpectName() : null;
        Span span = From(start);
        return new ExceptionHandler(type, name, ParseBlock("'except' statement", start), span);
    }

    private Statement.With ParseWith(bool isAsync)
    {
        int start = Advance();
        ImmutableArray<WithItem> items = TryParseParenthesizedItems() ?? ParseRest(ParseWithItem(), ",", ParseWithItem);
        ImmutableArray<Statement> body = ParseBlock("'with' statement", start);
        return new Statement.With(items, body, isAsync, From(start));
    }

    /// <summary>
    /// Parses <c>with (a as b, c as d):</c>. Consumes nothing if the parentheses belong to an expression, as in <c>with
    /// (a, b).c:</c>.
    /// </summary>
    private ImmutableArray<WithItem>? TryParseParenthesizedItems()
    {
        if (!At("("))
            return null;
        int closing = _at;
        while (_tokens[closing].Depth >= Current.Depth && _tokens[closing].Kind != TokenKind.Newline)
            closing++;
        if (!_tokens[Math.Min(closing + 1, _tokens.Length - 1)].Is(":"))
            return null;
        int before = _at++;
        int height = _height;
        var items = ImmutableArray.CreateBuilder<WithItem>();
        do
        {
            if (!StartsExpression() || At("*"))
                break;
            items.Add(ParseWithItem());
        } while (Take(","));
        bool isComplete = _at == closing && items.Count > 0;
        if (_failed || isComplete && Take(")"))
            return items.ToImmutable();
        _at = before;
        _height = height;
        return null;
    }

    private WithItem ParseWithItem()
    {
        Expression context = ParseExpression();
        if (!Take("as"))
            return new WithItem(context, null);
        Expression target = ParseTargetItem();
        CheckTarget(target, ErrorMessages.CannotAssign);
        return new WithItem(context, target);
    }

    private Statement ParseAsync(ImmutableArray<Expression> decorators)
    {
        _at++;
        if (At("def"))
            return ParseFunction(decorators, isAsync: true);
        if (decorators.Length == 0 && At("for"))
            return ParseFor(isAsync: true);
        if (decorators.Length == 0 && At("with"))
            return ParseWith(isAsync: true);
        Fail();
        return new Statement.Pass(Current.Span);
    }

    private Statement ParseDecorated()
    {
        var decorators = ImmutableArray.CreateBuilder<Expression>();
        while (Take("@"))
        {
            decorators.Add(ParseNamed());
            if (!Take(TokenKind.Newline))
                Fail();
            if (_failed)
                Take(TokenKind.Newline);
            _failed = false;
        }
        if (Current.Kind == TokenKind.Indent)
            Report(ErrorMessages.UnexpectedIndent, SourceErrorKind.IndentationError);
        if (Current.Kind == TokenKind.Dedent)
            Report(ErrorMessages.UnexpectedUnindent, SourceErrorKind.IndentationError);
        if (At("class"))
            return ParseClass(decorators.ToImmutable());
        if (At("def"))
            return ParseFunction(decorators.ToImmutable(), isAsync: false);
        if (At("async"))
            return ParseAsync(decorators.ToImmutable());
        Fail();
        return new Statement.Pass(Current.Span);
    }

    private Statement.Function ParseFunction(ImmutableArray<Expression> decorators, bool isAsync)
    {
        int start = Advance();
        string name = ExpectName();
        TypeParameterList? types = ParseTypeParameters();
        Expect("(", ErrorMessages.ExpectedParenthesis);
        ImmutableArray<Parameter> parameters = ParseParameters(")", isLambda: false);
        Expect(")");
        var signature = new Signature(parameters, Take("->") ? ParseExpressions() : null);
        Span header = From(start);
        ImmutableArray<Statement> body = ParseBlock("function definition", start);
        return new Statement.Function(name, types, signature, body, decorators, isAsync, header, From(start));
    }

    private Statement.Class ParseClass(ImmutableArray<Expression> decorators)
    {
        int start = Advance();
        string name = ExpectName();
        TypeParameterList? types = ParseTypeParameters();
        ImmutableArray<Argument> arguments = At("(") ? ParseArguments() : [];
        Span header = From(start);
        ImmutableArray<Statement> body = ParseBlock("class definition", start);
        return new Statement.Class(name, types, arguments, body, decorators, header, From(start));
    }

    private TypeParameterList? ParseTypeParameters()
    {
        if (!Take("["))
            return null;
        var parameters = ImmutableArray.CreateBuilder<TypeParameter>();
        do
        {
            int start = Start;
            if (At("]") && parameters.Count > 0)
                break;
            int stars =
                Take("**") ? 2
                : Take("*") ? 1
                : 0;
            string name = ExpectName();
            Expression? bound = Take(":") ? ParseExpression() : null;
            Expression? value = Take("=") ? ParseStarred() : null;
            parameters.Add(new TypeParameter(name, stars, bound, value, From(start)));
        } while (Take(","));
        Expect("]");
        return new TypeParameterList(parameters.ToImmutable());
    }
}
