using System.Collections.Immutable;
using System.Numerics;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary><c>match</c> with its patterns.</summary>
internal sealed partial class Parser
{
    /// <summary>
    /// <c>match</c> is a soft keyword. No other line that starts with it ends with a colon, or continues with a token
    /// that cannot follow a name.
    /// </summary>
    private bool AtMatch()
    {
        int end = _at + 1;
        while (_tokens[end].Kind is not (TokenKind.Newline or TokenKind.End))
            end++;
        if (end > _at + 2 && _tokens[end - 1].Is(":"))
            return true;
        return Next.Kind is TokenKind.Name or TokenKind.Number or TokenKind.String or TokenKind.FormatStart;
    }

    private Statement.Match ParseMatch()
    {
        int start = Advance();
        int first = Start;
        Expression subject = ParseStarredOrNamed();
        if (At(","))
            subject = ParseTupleRest(subject, first, named: true);
        Expect(":", ErrorMessages.ExpectedColon);
        if (!Take(TokenKind.Newline))
            Fail();
        Take(TokenKind.Newline);
        bool block = Take(TokenKind.Indent);
        if (!block)
            ReportMissingBlock("'match' statement", start);
        _failed = false;
        ImmutableArray<MatchCase> cases = ParseCases(block);
        if (block)
            Take(TokenKind.Dedent);
        PatternRules.Check(cases, _errors);
        return new Statement.Match(subject, cases, From(start));
    }

    private ImmutableArray<MatchCase> ParseCases(bool block)
    {
        var cases = ImmutableArray.CreateBuilder<MatchCase>();
        while (Current.Kind is not (TokenKind.Dedent or TokenKind.End))
        {
            if (At("case"))
                cases.Add(ParseCase());
            else if (!block)
                break;
            else
            {
                // After a case without a block, this is probably the intended body.
                if (cases.Count == 0 || cases[^1].Body.Length > 0)
                    Report(ErrorMessages.InvalidSyntax);
                ParseStatements(ImmutableArray.CreateBuilder<Statement>());
            }
        }
        return cases.ToImmutable();
    }

    private MatchCase ParseCase()
    {
        int start = Advance();
        Pattern pattern = ParseOpenPattern();
        Expression? guard = Take("if") ? ParseNamed() : null;
        Span span = From(start);
        return new MatchCase(pattern, guard, ParseBlock("'case' statement", start), span);
    }

    /// <summary>A pattern, or a sequence without brackets.</summary>
    private Pattern ParseOpenPattern()
    {
        int start = Start;
        Pattern first = ParseSequenceItem();
        if (!At(",") && first is not Pattern.Star)
            return first;
        return new Pattern.Sequence(ParseRest(first, ",", ParseSequenceItem, () => !At(":") && !At("if")), From(start));
    }

    private Pattern ParseSequenceItem()
    {
        int start = Start;
        if (!Take("*"))
            return ParsePattern();
        string name = ExpectName();
        return new Pattern.Star(name == "_" ? null : name, From(start));
    }

    private Pattern ParsePattern()
    {
        int start = Start;
        int outer = Enter();
        Pattern pattern = ParseClosedPattern();
        if (At("|"))
            pattern = new Pattern.Or(ParseRest(pattern, "|", ParseClosedPattern), From(start));
        if (Take("as"))
        {
            if (At("_"))
                Fail(ErrorMessages.WildcardTarget);
            else if (Current.Kind != TokenKind.Name || Next.Text is "." or "(" or "[")
                Fail(ErrorMessages.PatternTarget);
            pattern = new Pattern.As(pattern, ExpectName(), From(start));
        }
        Leave(outer);
        return pattern;
    }

    private Pattern ParseClosedPattern()
    {
        Token token = Current;
        switch (token.Kind)
        {
            case TokenKind.Name:
                return ParseNamePattern();
            case TokenKind.Number:
                return ParseNumberPattern();
            case TokenKind.FormatStart:
                Fail(ErrorMessages.FormatPattern);
                break;
            case TokenKind.String:
                Expression text = ParseStrings();
                return new Pattern.Value(text, text.Span);
        }
        switch (token.Text)
        {
            case "-":
                return ParseNumberPattern();
            case "None" or "True" or "False":
                Expression constant = ParseAtom();
                return new Pattern.Value(constant, token.Span);
            case "(" or "[":
                return ParseBracketPattern();
            case "{":
                return ParseMappingPattern();
        }
        Fail();
        return new Pattern.Capture(null, token.Span);
    }

    private Pattern ParseNamePattern()
    {
        int start = Start;
        Token token = Current;
        _at++;
        if (!At(".") && !At("("))
            return new Pattern.Capture(token.Text == "_" ? null : token.Text, token.Span);
        Expression name = new Expression.Name(token.Text, token.Span);
        while (Take("."))
        {
            name = new Expression.Attribute(name, ExpectName(), From(start));
            Grow();
        }
        return At("(") ? ParseClassPattern(name) : new Pattern.Value(name, name.Span);
    }

    /// <summary><c>1</c>, <c>-1.5</c>, or a complex number such as <c>1 + 2j</c>.</summary>
    private Pattern.Value ParseNumberPattern()
    {
        int start = Start;
        Expression number = ParseSignedNumber();
        if (!At("+") && !At("-"))
            return new Pattern.Value(number, number.Span);
        string sign = Current.Text;
        _at++;
        object? left = number is Expression.Unary negative ? negative.Operand : number;
        if (left is Expression.Constant { Value: Complex })
            Fail(number.Span, ErrorMessages.RealInComplexPattern);
        if (Current.Value is not Complex)
            Fail(ErrorMessages.ImaginaryInComplexPattern);
        var imaginary = new Expression.Constant(Current.Value, Current.Span);
        if (!_failed)
            _at++;
        return new Pattern.Value(new Expression.Binary(number, sign, imaginary, From(start)), From(start));
    }

    private Expression ParseSignedNumber()
    {
        int start = Start;
        bool negative = Take("-");
        var number = new Expression.Constant(Current.Value, Current.Span);
        if (!Take(TokenKind.Number))
            Fail();
        return negative ? new Expression.Unary("-", number, From(start)) : number;
    }

    private Pattern ParseBracketPattern()
    {
        int start = Start;
        string closing = At("(") ? ")" : "]";
        _at++;
        var items = ImmutableArray.CreateBuilder<Pattern>();
        bool comma = false;
        while (!At(closing) && !_failed)
        {
            items.Add(ParseSequenceItem());
            if (!Take(","))
                break;
            comma = true;
        }
        Expect(closing);
        bool group = closing == ")" && items.Count == 1 && !comma && items[0] is not Pattern.Star;
        return group ? items[0] : new Pattern.Sequence(items.ToImmutable(), From(start));
    }

    private Pattern.Mapping ParseMappingPattern()
    {
        int start = Advance();
        var items = ImmutableArray.CreateBuilder<MappingPatternItem>();
        string? rest = null;
        while (!At("}") && !_failed)
        {
            if (rest is not null)
                Fail();
            if (Take("**"))
                rest = ExpectName();
            else
            {
                Pattern key = ParseClosedPattern();
                if (key is not Pattern.Value)
                    Fail(key.Span, ErrorMessages.InvalidSyntax);
                Expect(":");
                Pattern value = ParsePattern();
                if (key is Pattern.Value constant)
                    items.Add(new MappingPatternItem(constant.Expression, value));
            }
            if (!Take(","))
                break;
        }
        Expect("}");
        return new Pattern.Mapping(items.ToImmutable(), rest, From(start));
    }

    private Pattern.Class ParseClassPattern(Expression type)
    {
        int start = type.Span.Start;
        _at++;
        var positional = ImmutableArray.CreateBuilder<Pattern>();
        var keywords = ImmutableArray.CreateBuilder<KeywordPattern>();
        var names = new HashSet<string>();
        while (!At(")") && !_failed)
        {
            if (Current.Kind == TokenKind.Name && Next.Is("="))
            {
                string name = Current.Text;
                if (!names.Add(name))
                    Fail(ErrorMessages.RepeatedPatternKeyword(name));
                else
                    _at += 2;
                keywords.Add(new KeywordPattern(name, ParsePattern()));
            }
            else
            {
                Pattern pattern = ParsePattern();
                if (keywords.Count > 0)
                    Fail(pattern.Span, ErrorMessages.PositionalPattern);
                positional.Add(pattern);
            }
            if (!Take(","))
                break;
        }
        Expect(")");
        return new Pattern.Class(type, positional.ToImmutable(), keywords.ToImmutable(), From(start));
    }
}
