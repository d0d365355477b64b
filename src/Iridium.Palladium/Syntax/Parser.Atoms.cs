using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Names, constants, and everything in brackets but calls and subscripts.</summary>
internal sealed partial class Parser
{
    private Expression ParseAtom()
    {
        _errors.Source.CheckStack();
        Token token = Current;
        switch (token.Kind)
        {
            case TokenKind.Name:
                _at++;
                return new Expression.Name(token.Text, token.Span);
            case TokenKind.Number:
                return ParseConstant(token.Value);
            case TokenKind.String or TokenKind.FormatStart:
                return ParseStrings();
        }
        switch (token.Text)
        {
            case "True" or "False":
                return ParseConstant(token.Is("True"));
            case "None":
                return ParseConstant(null);
            case "...":
                return ParseConstant(Ellipsis.Value);
            case "(":
                return ParseGroup();
            case "[":
                return ParseList();
            case "{":
                return ParseBraces();
        }
        Fail();
        return new Expression.Constant(null, token.Span);
    }

    private Expression.Constant ParseConstant(object? value) => new(value, _tokens[_at++].Span);

    private Expression ParseGroup()
    {
        int start = Advance();
        if (Take(")"))
            return new Expression.Tuple([], From(start));
        if (At("**"))
            FailDoubleStarred();
        Expression first = At("yield") ? ParseYield() : ParseStarredOrNamed();
        if (AtComprehension())
            first = ParseComprehension(ComprehensionKind.Generator, first, null, start);
        else if (At(","))
            first = ParseTupleRest(first, start, named: true);
        else if (first is Expression.Starred && At(")"))
            Fail(first.Span, ErrorMessages.StarredGroup);
        Expect(")");
        return first switch
        {
            Expression.Tuple tuple => tuple with { Span = From(start) },
            Expression.Comprehension generator when generator.Span.Start == start => generator with
            {
                Span = From(start),
            },
            _ => first,
        };
    }

    private void FailDoubleStarred()
    {
        int start = Advance();
        ParseExpression();
        if (At(")"))
            Fail(From(start), ErrorMessages.DoubleStarredGroup);
        else
            Fail(new Span(start, start + 2), ErrorMessages.InvalidSyntax);
    }

    private Expression ParseList()
    {
        int start = Advance();
        if (Take("]"))
            return new Expression.List([], From(start));
        Expression first = ParseStarredOrNamed();
        if (AtComprehension())
            return EndWith("]", ParseComprehension(ComprehensionKind.List, first, null, start));
        ImmutableArray<Expression> items = ParseItems(first, "]");
        return new Expression.List(items, From(start));
    }

    /// <summary>Consumes a closing bracket, which becomes part of an expression.</summary>
    private Expression EndWith(string closing, Expression expression)
    {
        Expect(closing);
        return expression with { Span = From(expression.Span.Start) };
    }

    /// <summary>Parses the remaining items of a list or set, and the closing bracket.</summary>
    private ImmutableArray<Expression> ParseItems(Expression first, string closing)
    {
        var items = ParseRest(first, ",", ParseStarredOrNamed, () => !At(closing) && !AtComprehension());
        if (AtComprehension())
            Fail(first.Span.To(items[^1].Span), ErrorMessages.ComprehensionTarget);
        Expect(closing);
        return items;
    }

    /// <summary>A dict or a set.</summary>
    private Expression ParseBraces()
    {
        int start = Advance();
        if (Take("}"))
            return new Expression.Dict([], From(start));
        if (At("**"))
            return ParseDict(null, start);
        Expression first = ParseStarredOrNamed();
        if (At(":") && first is not Expression.Starred)
            return ParseDict(first, start);
        if (AtComprehension())
            return EndWith("}", ParseComprehension(ComprehensionKind.Set, first, null, start));
        ImmutableArray<Expression> items = ParseItems(first, "}");
        return new Expression.Set(items, From(start));
    }

    private Expression ParseDict(Expression? key, int start)
    {
        DictItem first = ParseDictItem(key);
        if (AtComprehension())
        {
            if (first.Key is null)
                Fail(new Span(start, first.Value.Span.End), ErrorMessages.DictUnpackingComprehension);
            Expression dict = ParseComprehension(ComprehensionKind.Dict, first.Key ?? first.Value, first.Value, start);
            return EndWith("}", dict);
        }
        ImmutableArray<DictItem> items = ParseRest(first, ",", () => ParseDictItem(null), () => !At("}"));
        Expect("}");
        return new Expression.Dict(items, From(start));
    }

    private DictItem ParseDictItem(Expression? key)
    {
        if (key is null && Take("**"))
            return new DictItem(null, ParseBinary(0));
        if (key is null)
        {
            // An expression next to a key is more likely its value than another key.
            bool guessing = _isProbing;
            _isProbing = true;
            key = ParseExpression();
            _isProbing = guessing;
            if (!At(":"))
                Fail(key.Span, ErrorMessages.ExpectedDictColon);
        }
        Span colon = Current.Span;
        Take(":");
        if (At("}") || At(","))
            Fail(colon, ErrorMessages.ExpectedDictValue);
        if (At("*"))
            Fail(ErrorMessages.StarredDictValue);
        return new DictItem(key, ParseExpression());
    }

    private bool AtComprehension() => At("for") || At("async") && Next.Is("for");

    private Expression.Comprehension ParseComprehension(
        ComprehensionKind kind,
        Expression element,
        Expression? value,
        int start
    )
    {
        if (element is Expression.Starred)
            Fail(element.Span, ErrorMessages.StarredComprehension);
        var clauses = ImmutableArray.CreateBuilder<ComprehensionClause>();
        while (AtComprehension())
        {
            bool isAsync = Take("async");
            _at++;
            Expression target = ParseLoopTarget(ErrorMessages.ExpectedIn);
            Expect("in");
            Expression iterable = ParseDisjunction();
            var conditions = ImmutableArray.CreateBuilder<Expression>();
            while (Take("if"))
                conditions.Add(ParseDisjunction());
            clauses.Add(new ComprehensionClause(target, iterable, conditions.ToImmutable(), isAsync));
            if (clauses.Count > Lexer.MaxIndents)
                Fail(From(start), ErrorMessages.TooComplex);
        }
        Grow();
        return new Expression.Comprehension(kind, element, value, clauses.ToImmutable(), From(start));
    }

    /// <summary>Parses the target between <c>for</c> and <c>in</c>.</summary>
    /// <param name="expectedIn">The error message if <c>in</c> does not follow.</param>
    private Expression ParseLoopTarget(string expectedIn)
    {
        int start = Start;
        Expression target = ParseTargetItem();
        if (At(","))
            target = new Expression.Tuple(ParseRest(target, ",", ParseTargetItem, StartsExpression), From(start));
        if (!At("in") && expectedIn != ErrorMessages.InvalidSyntax)
            Fail(expectedIn);
        CheckTarget(target, ErrorMessages.CannotAssign);
        return target;
    }

    /// <summary>Excludes comparisons, because <c>in</c> ends a loop target.</summary>
    private Expression ParseTargetItem()
    {
        int start = Start;
        if (!Take("*"))
            return ParseBinary(0);
        Expression value = ParseBinary(0);
        return new Expression.Starred(value, From(start));
    }
}
