using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Simple statements.</summary>
internal sealed partial class Parser
{
    /// <summary>One logical line, or one statement with its blocks.</summary>
    private void ParseStatements(ImmutableArray<Statement>.Builder body)
    {
        // The lexer limits indentation, but skipping a wrong line can drop a Dedent. That line already has its error.
        if (_statements > Lexer.MaxIndents)
        {
            _at = _tokens.Length - 1;
            return;
        }
        _statements++;
        bool headerFailed = _failed;
        _failed = false;
        int before = _at;
        if (Current.Kind == TokenKind.Indent)
            ParseUnexpectedBlock(body, headerFailed);
        else if (ParseCompound() is { } compound)
        {
            body.Add(compound);
            if (_failed)
                Take(TokenKind.Newline);
        }
        else
            ParseLine(body);
        // Always consume a token, so that the loop makes progress after an error.
        if (_at == before)
            _at++;
        _statements--;
    }

    /// <summary>Parses an unexpectedly indented block so that its errors are found too.</summary>
    /// <param name="headerFailed">Whether it follows a line with an error and probably belongs to that line.</param>
    private void ParseUnexpectedBlock(ImmutableArray<Statement>.Builder body, bool headerFailed)
    {
        Span first = Next.Span;
        _at++;
        if (!headerFailed && FindBroken() is null)
            _errors.Add(SourceErrorKind.IndentationError, first, ErrorMessages.UnexpectedIndent);
        while (Current.Kind is not (TokenKind.Dedent or TokenKind.End))
            ParseStatements(body);
        Take(TokenKind.Dedent);
    }

    /// <summary>Parses semicolon-separated statements up to the end of the line.</summary>
    private void ParseLine(ImmutableArray<Statement>.Builder body)
    {
        do
        {
            body.Add(ParseSimple());
        } while (Take(";") && Current.Kind != TokenKind.Newline);
        if (!Take(TokenKind.Newline))
            Fail();
        Take(TokenKind.Newline);
    }

    private Statement ParseSimple() =>
        Current.Text switch
        {
            "return" => ParseReturn(),
            "pass" => new Statement.Pass(From(Advance())),
            "break" => new Statement.Break(From(Advance())),
            "continue" => new Statement.Continue(From(Advance())),
            "raise" => ParseRaise(),
            "assert" => ParseAssert(),
            "del" => ParseDelete(),
            "global" or "nonlocal" => ParseNameList(Current.Text),
            "import" => ParseImport(),
            "from" => ParseImportFrom(),
            _ => AtTypeAlias() ? ParseTypeAlias() : ParseExpressionStatement(),
        };

    private Statement.Return ParseReturn()
    {
        int start = Advance();
        return new Statement.Return(StartsExpression() ? ParseExpressions() : null, From(start));
    }

    private Statement.Raise ParseRaise()
    {
        int start = Advance();
        Expression? exception = StartsExpression() ? ParseExpression() : null;
        Expression? cause = exception is not null && Take("from") ? ParseExpression() : null;
        return new Statement.Raise(exception, cause, From(start));
    }

    private Statement.Assert ParseAssert()
    {
        int start = Advance();
        Expression test = ParseExpression();
        Expression? message = Take(",") ? ParseExpression() : null;
        return new Statement.Assert(test, message, From(start));
    }

    private Statement.Delete ParseDelete()
    {
        int start = Advance();
        Expression target = ParseExpressions();
        if (!_failed && Targets.FindInvalid(target, stars: false) is { } invalid)
            Fail(invalid.Span, ErrorMessages.CannotDelete(Targets.Describe(invalid)));
        return new Statement.Delete(target, From(start));
    }

    private Statement ParseNameList(string word)
    {
        int start = Advance();
        ImmutableArray<string> names = ParseRest(ExpectName(), ",", ExpectName);
        return word == "global" ? new Statement.Global(names, From(start)) : new Statement.Nonlocal(names, From(start));
    }

    private bool AtTypeAlias() => At("type") && Next.Kind == TokenKind.Name && _tokens[_at + 2].Text is "=" or "[";

    private Statement.TypeAlias ParseTypeAlias()
    {
        int start = Advance();
        var name = new Expression.Name(Current.Text, Current.Span);
        _at++;
        TypeParameterList? parameters = ParseTypeParameters();
        Expect("=");
        Expression value = ParseExpression();
        return new Statement.TypeAlias(name, parameters, value, From(start));
    }

    private Statement ParseExpressionStatement()
    {
        int start = Start;
        int first = _at;
        Expression value = ParseYieldOrExpressionsOrTarget();
        if (At(":") && !_failed)
            return ParseAnnotation(value, first);
        if (At("=") && !_failed)
            return ParseAssignment(value, start);
        if (At(":=") && value is not Expression.Name)
            FailWalrus(value);
        string sign = Current.Text;
        bool isAugmenting = sign is [_, .., '='] and not (":=" or "==" or "!=" or "<=" or ">=");
        if (!_failed && isAugmenting)
        {
            Take(sign);
            Expression change = ParseYieldOrExpressions();
            if (value is not (Expression.Name or Expression.Attribute or Expression.Subscript))
                Fail(value.Span, ErrorMessages.CannotAugment(Targets.Describe(value)));
            return new Statement.Augmentation(value, sign[..^1], change, From(start));
        }
        if (value is Expression.Starred)
            Fail(value.Span, ErrorMessages.StarredHere);
        return new Statement.Evaluation(value, From(start));
    }

    /// <summary>
    /// Parses a value but allows a lone starred expression, whose validity depends on whether <c>=</c> follows.
    /// </summary>
    private Expression ParseYieldOrExpressionsOrTarget()
    {
        if (!At("*"))
            return ParseYieldOrExpressions();
        int start = Start;
        Expression first = ParseStarred();
        return At(",") ? ParseTupleRest(first, start) : first;
    }

    private Statement.Annotation ParseAnnotation(Expression target, int first)
    {
        int start = target.Span.Start;
        bool parenthesized = _tokens[first].Is("(");
        Take(":");
        Expression type = ParseExpression();
        if (target is Expression.Sequence)
            Fail(target.Span, ErrorMessages.OnlySingleTarget(Targets.Describe(target)));
        else if (target is not (Expression.Name or Expression.Attribute or Expression.Subscript))
            Fail(target.Span, ErrorMessages.AnnotationTarget);
        Expression? value = Take("=") ? ParseYieldOrExpressions() : null;
        bool simple = target is Expression.Name && !parenthesized;
        return new Statement.Annotation(target, type, value, simple, From(start));
    }

    private Statement.Assignment ParseAssignment(Expression value, int start)
    {
        var targets = ImmutableArray.CreateBuilder<Expression>();
        while (Take("="))
        {
            targets.Add(value);
            value = ParseYieldOrExpressionsOrTarget();
            if (_failed)
                break;
        }
        bool several = targets.Count > 1;
        foreach (Expression target in targets)
        {
            if (target is Expression.Yield or Expression.YieldFrom)
                Fail(target.Span, ErrorMessages.YieldTarget);
            CheckTarget(target, several ? ErrorMessages.CannotAssign : null);
            if (target is Expression.Starred)
                Fail(target.Span, ErrorMessages.StarredTarget);
        }
        if (value is Expression.Starred)
            Fail(value.Span, ErrorMessages.StarredHere);
        return new Statement.Assignment(targets.ToImmutable(), value, From(start));
    }

    /// <param name="message">
    /// Null if <c>==</c> might have been intended, as in a statement with a single <c>=</c>.
    /// </param>
    private void CheckTarget(Expression target, Func<string, string>? message)
    {
        if (_failed)
            return;
        if (Targets.FindInvalid(target) is { } invalid)
        {
            bool last = invalid.Span.End == target.Span.End && Targets.IsComparable(invalid);
            message ??= last ? ErrorMessages.CannotAssignHere : ErrorMessages.CannotAssign;
            Fail(invalid.Span, message(Targets.Describe(invalid)));
        }
        else
            CheckStars(target);
    }

    private void CheckStars(Expression target)
    {
        ImmutableArray<Expression> items = (target as Expression.Sequence)?.Items ?? [];
        if (items.Count(item => item is Expression.Starred) > 1)
            Fail(target.Span, ErrorMessages.ManyStarredTargets);
        foreach (Expression item in items)
            CheckStars(item is Expression.Starred starred ? starred.Value : item);
    }
}
