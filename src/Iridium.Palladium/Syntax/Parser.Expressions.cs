using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Expressions, from lowest to highest precedence.</summary>
internal sealed partial class Parser
{
    /// <summary>Whether the parser is already probing for a missing comma. Probes do not nest.</summary>
    private bool _isProbing;

    /// <summary><c>a, *b, c</c>: one expression, or a tuple without parentheses.</summary>
    private Expression ParseExpressions()
    {
        int start = Start;
        Expression first = ParseStarred();
        if (At(","))
            return ParseTupleRest(first, start);
        if (first is Expression.Starred)
            Fail(first.Span, ErrorMessages.StarredHere);
        return first;
    }

    private Expression.Tuple ParseTupleRest(Expression first, int start, bool named = false) =>
        new(ParseRest(first, ",", named ? ParseStarredOrNamed : ParseStarred, StartsExpression), From(start));

    private Expression ParseStarred()
    {
        if (!At("*"))
            return ParseExpression();
        int start = Advance();
        if (_tokens[_at - 1].Depth > 0 && !StartsExpression())
            Fail(ErrorMessages.EmptyStar);
        Expression value = ParseBinary(0);
        return new Expression.Starred(value, From(start));
    }

    private Expression ParseStarredOrNamed() => At("*") ? ParseStarred() : ParseNamed();

    private Expression ParseYieldOrExpressions() => At("yield") ? ParseYield() : ParseExpressions();

    private Expression ParseYield()
    {
        int start = Advance();
        if (Take("from"))
            return new Expression.YieldFrom(ParseExpression(), From(start));
        Expression? value = StartsExpression() ? ParseExpressions() : null;
        return new Expression.Yield(value, From(start));
    }

    private bool StartsExpression() =>
        Current.Kind switch
        {
            TokenKind.Name or TokenKind.Number or TokenKind.String or TokenKind.FormatStart or TokenKind.Broken => true,
            TokenKind.Keyword => Current.Text is "None" or "True" or "False" or "not" or "lambda" or "await",
            TokenKind.Operator => Current.Text is "(" or "[" or "{" or "-" or "+" or "~" or "*" or "...",
            _ => false,
        };

    /// <summary>An expression, or <c>name := expression</c>.</summary>
    private Expression ParseNamed()
    {
        int start = Start;
        if (Current.Kind == TokenKind.Name && Next.Is(":="))
        {
            var target = new Expression.Name(Current.Text, Current.Span);
            _at += 2;
            Expression value = ParseExpression();
            return new Expression.Named(target, value, From(start));
        }
        Expression expression = ParseExpression();
        if (At(":="))
            FailWalrus(expression);
        else if (At("="))
            FailEquals(expression);
        return expression;
    }

    private void FailWalrus(Expression target)
    {
        _at++;
        ParseExpression();
        Fail(target.Span, ErrorMessages.CannotWalrus(Targets.Describe(target)));
    }

    /// <summary>Reports a single <c>=</c> where an expression is expected.</summary>
    private void FailEquals(Expression left)
    {
        Span sign = Current.Span;
        _at++;
        Expression right = ParseBinary(0);
        if (_failed)
            return;
        if (At("=") || At(":="))
            Fail(sign, ErrorMessages.InvalidSyntax);
        else if (left is Expression.Name)
            Fail(left.Span.To(right.Span), ErrorMessages.EqualsForComparison);
        else if (!Targets.IsComparable(left))
            Fail(sign, ErrorMessages.InvalidSyntax);
        else
            Fail(left.Span, ErrorMessages.CannotAssignHere(Targets.Describe(left)));
    }

    private Expression ParseExpression()
    {
        int outer = Enter();
        Expression expression = At("lambda") ? ParseLambda() : ParseConditional();
        Leave(outer);
        return expression;
    }

    private Expression ParseConditional()
    {
        int start = Start;
        int first = _at;
        Expression then = ParseDisjunction();
        if (!_failed && !_isProbing && StartsExpression())
            FailBetween(then, first);
        if (!Take("if"))
            return then;
        Expression test = ParseDisjunction();
        if (At(":"))
            Fail();
        else if (!Take("else"))
            Fail(From(start), ErrorMessages.ExpectedElse);
        Expression otherwise = ParseExpression();
        return new Expression.Conditional(test, then, otherwise, From(start));
    }

    /// <summary>Reports two adjacent expressions, which means a missing comma or missing call parentheses.</summary>
    private void FailBetween(Expression left, int first)
    {
        Span next = Current.Span;
        bool print = left is Expression.Name { Id: "print" or "exec" };
        bool prefix = _tokens[first].Kind == TokenKind.Name && _tokens[first + 1].Kind == TokenKind.String;
        bool softKeyword = _tokens[first].Text is "match" or "case" or "type" or "_";
        bool hasOtherCause = !print && (prefix || softKeyword);
        if (hasOtherCause || Current.Kind == TokenKind.Broken)
        {
            Fail();
            return;
        }
        _isProbing = true;
        Expression right = print ? ParseExpressions() : ParseExpression();
        _isProbing = false;
        if (_failed)
            return;
        if (print)
            Fail(left.Span.To(right.Span), ErrorMessages.MissingParentheses(((Expression.Name)left).Id));
        else if (_tokens[_at - 1].Depth == 0)
            Fail(next, ErrorMessages.InvalidSyntax);
        else
            Fail(left.Span.To(right.Span), ErrorMessages.ForgotComma);
    }

    private Expression ParseLambda()
    {
        int start = Advance();
        ImmutableArray<Parameter> parameters = ParseParameters(":", isLambda: true);
        Expect(":");
        if (Current.Kind == TokenKind.FormatText)
            Fail(ErrorMessages.FormatLambda);
        Expression body = ParseExpression();
        return new Expression.Lambda(parameters, body, From(start));
    }

    private Expression ParseDisjunction() => ParseBoolean("or");

    private Expression ParseBoolean(string word)
    {
        int start = Start;
        bool isAnd = word == "and";
        Expression first = isAnd ? ParseInversion() : ParseBoolean("and");
        if (!At(word))
            return first;
        var operands = ImmutableArray.CreateBuilder<Expression>();
        operands.Add(first);
        while (Take(word))
            operands.Add(isAnd ? ParseInversion() : ParseBoolean("and"));
        Grow();
        return new Expression.Boolean(isAnd, operands.ToImmutable(), From(start));
    }

    private Expression ParseInversion()
    {
        int outer = Open();
        int first = _at;
        while (At("not"))
            _at++;
        int last = _at;
        Expression expression = ApplyPrefixes(first, last, ParseComparison());
        Close(outer);
        return expression;
    }

    private Expression ParseComparison()
    {
        int start = Start;
        Expression first = ParseBinary(0);
        if (ComparisonOperator() is not { } word)
            return first;
        var steps = ImmutableArray.CreateBuilder<ComparisonStep>();
        for (string? next = word; next is not null; next = ComparisonOperator())
        {
            _at += next.Contains(' ') ? 2 : 1;
            steps.Add(new ComparisonStep(next, ParseBinary(0)));
        }
        Grow();
        return new Expression.Comparison(first, steps.ToImmutable(), From(start));
    }

    private string? ComparisonOperator() =>
        Current.Text switch
        {
            "<" or ">" or "==" or ">=" or "<=" or "!=" or "in" => Current.Text,
            "is" => Next.Is("not") ? "is not" : "is",
            "not" when Next.Is("in") => "not in",
            _ => null,
        };

    private static int Precedence(string sign) =>
        sign switch
        {
            "|" => 1,
            "^" => 2,
            "&" => 3,
            "<<" or ">>" => 4,
            "+" or "-" => 5,
            "*" or "/" or "//" or "%" or "@" => 6,
            _ => 0,
        };

    /// <summary>Parses left-associative operators above a precedence level.</summary>
    private Expression ParseBinary(int above)
    {
        int outer = Open();
        int start = Start;
        Expression left = ParseUnary();
        while (Precedence(Current.Text) is int precedence && precedence > above)
        {
            string sign = Current.Text;
            _at++;
            Expression right = ParseBinary(precedence);
            Grow(1);
            left = new Expression.Binary(left, sign, right, From(start));
        }
        Close(outer);
        return left;
    }

    private Expression ParseUnary()
    {
        int first = _at;
        while (Current.Text is "-" or "+" or "~")
            _at++;
        int last = _at;
        return ApplyPrefixes(first, last, ParsePower());
    }

    /// <summary>Applies a range of tokens as unary operators, without recursion.</summary>
    private Expression ApplyPrefixes(int first, int last, Expression operand)
    {
        for (int at = last - 1; at >= first && !_failed; at--)
        {
            operand = new Expression.Unary(_tokens[at].Text, operand, From(_tokens[at].Span.Start));
            Grow();
        }
        return operand;
    }

    private Expression ParsePower()
    {
        int start = Start;
        Expression value = At("await") ? ParseAwait() : ParsePrimary();
        if (!Take("**"))
            return value;
        int outer = Enter();
        Expression exponent = ParseUnary();
        Leave(outer);
        return new Expression.Binary(value, "**", exponent, From(start));
    }

    private Expression.Await ParseAwait()
    {
        int start = Advance();
        Grow();
        Expression value = ParsePrimary();
        return new Expression.Await(value, From(start));
    }

    /// <summary>An atom with its attributes, calls and subscripts.</summary>
    private Expression ParsePrimary()
    {
        int start = Start;
        Expression value = ParseAtom();
        while (true)
        {
            if (Take("."))
                value = new Expression.Attribute(value, ExpectName(), From(start));
            else if (At("("))
                value = new Expression.Call(value, ParseArguments(), From(start));
            else if (Take("["))
            {
                Expression index = ParseIndex();
                Expect("]");
                value = new Expression.Subscript(value, index, From(start));
            }
            else
                return value;
            Grow();
        }
    }

    private Expression ParseIndex()
    {
        int start = Start;
        Expression first = ParseSlice();
        if (!At(",") && first is not Expression.Starred)
            return first;
        return new Expression.Tuple(ParseRest(first, ",", ParseSlice, () => !At("]")), From(start));
    }

    private Expression ParseSlice()
    {
        int start = Start;
        Expression? lower = At(":") ? null : ParseStarredOrNamed();
        if (!Take(":"))
            return lower!;
        Expression? upper = At(":") || At("]") || At(",") ? null : ParseExpression();
        Expression? step = Take(":") && !At("]") && !At(",") ? ParseExpression() : null;
        return new Expression.Slice(lower, upper, step, From(start));
    }
}
