using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>The arguments of calls and classes, and the parameters of functions and lambdas.</summary>
internal sealed partial class Parser
{
    private ImmutableArray<Argument> ParseArguments()
    {
        Expect("(");
        var arguments = ImmutableArray.CreateBuilder<Argument>();
        var keywords = new HashSet<string>();
        bool unpacked = false;
        while (!At(")") && !_failed)
        {
            Argument argument = ParseArgument(arguments.Count == 0);
            CheckArgument(argument, keywords, unpacked);
            unpacked |= argument.Kind == ArgumentKind.DoubleStar;
            arguments.Add(argument);
            if (!Take(","))
                break;
        }
        Expect(")");
        return arguments.ToImmutable();
    }

    private Argument ParseArgument(bool first)
    {
        int start = Start;
        if (At("*") || At("**"))
        {
            ArgumentKind kind = Take("**") ? ArgumentKind.DoubleStar : ArgumentKind.Star;
            if (kind == ArgumentKind.Star)
                _at++;
            if (kind == ArgumentKind.Star && !StartsExpression())
                Fail(ErrorMessages.EmptyStar);
            Expression unpacked = ParseExpression();
            if (At("="))
                Fail(
                    From(start),
                    kind == ArgumentKind.Star ? ErrorMessages.AssignToUnpacking : ErrorMessages.AssignToKeywordUnpacking
                );
            return new Argument(kind, null, unpacked, From(start));
        }
        if (Next.Is("=") && Current.Kind == TokenKind.Name)
            return ParseKeywordArgument();
        if (Next.Is("=") && Current.Text is "True" or "False" or "None")
            Fail(Current.Span.To(Next.Span), ErrorMessages.CannotAssign(Current.Text));
        Expression value = Current.Kind == TokenKind.Name && Next.Is(":=") ? ParseNamed() : ParseExpression();
        if (At("="))
            Fail(From(start).To(Current.Span), ErrorMessages.ArgumentAssignment);
        if (AtComprehension())
        {
            value = ParseComprehension(ComprehensionKind.Generator, value, null, start);
            if (At(",") || !first)
                Fail(value.Span, ErrorMessages.GeneratorNeedsParentheses);
        }
        return new Argument(ArgumentKind.Positional, null, value, From(start));
    }

    private Argument ParseKeywordArgument()
    {
        int start = Start;
        string name = Current.Text;
        _at += 2;
        if (At(",") || At(")"))
            Fail(From(start), ErrorMessages.ExpectedArgumentValue);
        Expression value = ParseExpression();
        if (AtComprehension())
            Fail(From(start), ErrorMessages.EqualsForComparison);
        return new Argument(ArgumentKind.Keyword, name, value, From(start));
    }

    /// <param name="keywords">The keyword names seen so far.</param>
    /// <param name="unpacked">Whether a <c>**</c> was seen.</param>
    private void CheckArgument(Argument argument, HashSet<string> keywords, bool unpacked)
    {
        string? problem = argument.Kind switch
        {
            ArgumentKind.Keyword when !keywords.Add(argument.Name!) => ErrorMessages.RepeatedKeyword(argument.Name!),
            ArgumentKind.Star when unpacked => ErrorMessages.StarAfterUnpacking,
            ArgumentKind.Positional when unpacked => ErrorMessages.PositionalAfterUnpacking,
            ArgumentKind.Positional when keywords.Count > 0 => ErrorMessages.PositionalAfterKeyword,
            _ => null,
        };
        if (problem is not null)
            Fail(argument.Span, problem);
    }

    /// <summary>Parses parameters up to a closing token, which is not consumed.</summary>
    private ImmutableArray<Parameter> ParseParameters(string closing, bool isLambda)
    {
        var parameters = ImmutableArray.CreateBuilder<Parameter>();
        bool starred = false;
        Span bareStar = default;
        while (!At(closing) && !_failed)
        {
            int start = Start;
            if (parameters.Count > 0 && parameters[^1].Kind == ParameterKind.DoubleStar)
                Fail(ErrorMessages.AfterDoubleStar);
            if (At("/"))
                TakeSlash(parameters, starred);
            else if (Take("*"))
            {
                if (starred)
                    Fail(From(start), ErrorMessages.StarTwice);
                starred = true;
                if (At(","))
                    bareStar = From(start);
                else if (At(closing))
                    Fail(From(start), ErrorMessages.StarWithoutNames);
                else
                    parameters.Add(ParseParameter(ParameterKind.Star, start, isLambda));
            }
            else if (Take("**"))
            {
                if (bareStar != default && parameters.All(other => other.Kind != ParameterKind.KeywordOnly))
                    Fail(bareStar, ErrorMessages.StarWithoutNames);
                parameters.Add(ParseParameter(ParameterKind.DoubleStar, start, isLambda));
            }
            else
                AddNamedParameter(parameters, starred, isLambda);
            if (!Take(","))
                break;
        }
        if (bareStar != default && parameters.All(other => other.Kind != ParameterKind.KeywordOnly))
            Fail(bareStar, ErrorMessages.StarWithoutNames);
        return parameters.ToImmutable();
    }

    /// <summary>Marks the parameters before a slash as positional-only.</summary>
    private void TakeSlash(ImmutableArray<Parameter>.Builder parameters, bool starred)
    {
        if (parameters.Count == 0 && !starred)
            Fail(Next.Is(",") ? ErrorMessages.SlashFirst : ErrorMessages.InvalidSyntax);
        else if (starred)
            Fail(ErrorMessages.SlashAfterStar);
        else if (parameters[0].Kind == ParameterKind.PositionalOnly)
            Fail(ErrorMessages.SlashTwice);
        if (_failed)
            return;
        for (int i = 0; i < parameters.Count; i++)
            parameters[i] = parameters[i] with { Kind = ParameterKind.PositionalOnly };
        _at++;
    }

    private void AddNamedParameter(ImmutableArray<Parameter>.Builder parameters, bool starred, bool isLambda)
    {
        if (At("("))
            Fail(isLambda ? ErrorMessages.LambdaParentheses : ErrorMessages.ParameterParentheses);
        ParameterKind kind = starred ? ParameterKind.KeywordOnly : ParameterKind.Positional;
        Parameter parameter = ParseParameter(kind, Start, isLambda);
        bool followsDefault = parameters.Count > 0 && parameters[^1].Default is not null;
        if (!starred && parameter.Default is null && followsDefault)
            Fail(parameter.Span, ErrorMessages.DefaultOrder);
        parameters.Add(parameter);
    }

    private Parameter ParseParameter(ParameterKind kind, int start, bool isLambda)
    {
        string name = ExpectName();
        Expression? annotation = null;
        if (!isLambda && Take(":"))
            annotation = kind == ParameterKind.Star && At("*") ? ParseStarred() : ParseExpression();
        Span equals = Current.Span;
        if (!Take("="))
            return new Parameter(kind, name, annotation, null, From(start));
        if (kind == ParameterKind.Star)
            Fail(equals, ErrorMessages.StarDefault);
        if (kind == ParameterKind.DoubleStar)
            Fail(equals, ErrorMessages.DoubleStarDefault);
        if (At(",") || At(")"))
            Fail(equals, ErrorMessages.ExpectedDefault);
        Expression value = ParseExpression();
        return new Parameter(kind, name, annotation, value, From(start));
    }
}
