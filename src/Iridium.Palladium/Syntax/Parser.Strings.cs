using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Concatenation of adjacent string literals, and f-strings with their fields.</summary>
internal sealed partial class Parser
{
    private Expression ParseStrings()
    {
        int start = Start;
        if (Current.Value is byte[])
            return ParseBytes();
        if (Next.Kind is not (TokenKind.String or TokenKind.FormatStart) && Current.Kind == TokenKind.String)
            return new Expression.Constant(_tokens[_at++].Value, From(start));
        var parts = ImmutableArray.CreateBuilder<FormatPart>();
        bool formatted = false;
        while (Current.Kind is TokenKind.String or TokenKind.FormatStart)
        {
            Token token = Current;
            _at++;
            if (token.Kind == TokenKind.FormatStart)
            {
                formatted = true;
                ParseFormatParts(parts);
                if (!Take(TokenKind.FormatEnd))
                    Fail();
            }
            else if (token.Value is string text)
                AddText(parts, text, token.Span);
            else
                Fail(From(start), ErrorMessages.MixedBytes);
        }
        if (formatted)
            return new Expression.Format(Join(parts), From(start));
        string whole = string.Concat(parts.Select(part => ((FormatPart.Text)part).Value));
        return new Expression.Constant(whole, From(start));
    }

    /// <summary>Merges adjacent literal parts.</summary>
    private static ImmutableArray<FormatPart> Join(IReadOnlyList<FormatPart> parts)
    {
        var joined = ImmutableArray.CreateBuilder<FormatPart>();
        for (int at = 0; at < parts.Count; )
        {
            int first = at;
            while (at < parts.Count && parts[at] is FormatPart.Text)
                at++;
            if (at == first)
                joined.Add(parts[at++]);
            else
            {
                string text = string.Concat(parts.Take(first..at).Select(part => ((FormatPart.Text)part).Value));
                joined.Add(new FormatPart.Text(text, parts[first].Span.To(parts[at - 1].Span)));
            }
        }
        return joined.ToImmutable();
    }

    private Expression.Constant ParseBytes()
    {
        int start = Start;
        var bytes = new List<byte>();
        while (Current.Kind is TokenKind.String or TokenKind.FormatStart)
        {
            object? value = _tokens[_at++].Value;
            if (value is byte[] more)
                bytes.AddRange(more);
            else
                Fail(From(start), ErrorMessages.MixedBytes);
        }
        return new Expression.Constant(bytes.ToArray(), From(start));
    }

    private static void AddText(ImmutableArray<FormatPart>.Builder parts, string text, Span span)
    {
        if (text.Length > 0)
            parts.Add(new FormatPart.Text(text, span));
    }

    private void ParseFormatParts(ImmutableArray<FormatPart>.Builder parts)
    {
        while (true)
        {
            if (Current.Kind == TokenKind.FormatText)
            {
                AddText(parts, (string)Current.Value!, Current.Span);
                _at++;
            }
            else if (At("{"))
                ParseField(parts);
            else
                return;
        }
    }

    private void ParseField(ImmutableArray<FormatPart>.Builder parts)
    {
        int start = Start;
        int body = Current.Span.End;
        _at++;
        int outer = Enter();
        if (Current.Text is "}" or "!" or ":" or "=")
            Fail(ErrorMessages.FormatNoExpression(Current.Text));
        if (!StartsExpression() && !At("yield"))
            Fail(ErrorMessages.FormatExpectsExpression);
        Expression value = ParseYieldOrExpressions();
        bool equals = Take("=");
        if (equals)
        {
            // The text includes that of nested fields, which can have copies of their own.
            _errors.Source.Spend(Math.Max(0, Start - body) / 8);
            AddText(parts, _text[body..Math.Max(body, Start)], From(start));
        }
        if (Current.Text is not ("!" or ":" or "}"))
            Fail(equals ? ErrorMessages.FormatExpectsAfterEquals : ErrorMessages.FormatExpectsAny);
        char conversion = Take("!") ? ParseConversion() : '\0';
        Expression.Format? specification = At(":") ? ParseSpecification() : null;
        if (equals && conversion == '\0' && specification is null)
            conversion = 'r';
        Expect(
            "}",
            specification is null
                ? ErrorMessages.FormatExpectsAfterConversion
                : ErrorMessages.FormatExpectsSpecification
        );
        Leave(outer);
        parts.Add(new FormatPart.Field(value, conversion, specification, From(start)));
    }

    private char ParseConversion()
    {
        Token token = Current;
        if (token.Kind == TokenKind.Name && token.Span.Start != _tokens[_at - 1].Span.End)
            Fail(ErrorMessages.FormatSpacedConversion);
        if (token.Text is ":" or "}")
            Fail(ErrorMessages.FormatNoConversion);
        else if (token.Kind != TokenKind.Name)
            Fail(ErrorMessages.FormatBadConversion);
        else if (token.Text is not ("r" or "s" or "a"))
            Fail(ErrorMessages.FormatUnknownConversion(token.Text));
        if (_failed)
            return '\0';
        _at++;
        return token.Text[0];
    }

    private Expression.Format ParseSpecification()
    {
        int start = Advance();
        var parts = ImmutableArray.CreateBuilder<FormatPart>();
        ParseFormatParts(parts);
        return new Expression.Format(Join(parts), From(start));
    }
}
