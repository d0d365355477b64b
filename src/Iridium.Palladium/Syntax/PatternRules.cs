using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>The semantic rules for <c>match</c> patterns.</summary>
internal static class PatternRules
{
    public static void Check(ImmutableArray<MatchCase> cases, ErrorList errors)
    {
        for (int i = 0; i < cases.Length; i++)
        {
            bool last = i == cases.Length - 1;
            if (!last && cases[i].Guard is null)
                CheckReachable(cases[i].Pattern, errors);
            CheckNames(cases[i].Pattern, [], errors);
        }
    }

    /// <summary>An irrefutable pattern makes the remaining patterns unreachable.</summary>
    private static void CheckReachable(Pattern pattern, ErrorList errors)
    {
        if (pattern is Pattern.Or or)
        {
            CheckReachable(or.Alternatives[^1], errors);
            return;
        }
        while (pattern is Pattern.As named)
            pattern = named.Inner;
        if (pattern is not Pattern.Capture capture)
            return;
        errors.Add(
            pattern.Span,
            capture.Name is null ? ErrorMessages.WildcardNotLast : ErrorMessages.CaptureNotLast(capture.Name)
        );
    }

    /// <summary>Collects the names that a pattern binds: each once, and the same in all alternatives.</summary>
    private static void CheckNames(Pattern pattern, HashSet<string> names, ErrorList errors)
    {
        if (pattern is Pattern.Or or)
        {
            CheckAlternatives(or, names, errors);
            return;
        }
        if (pattern is Pattern.Sequence sequence && sequence.Items.Count(item => item is Pattern.Star) > 1)
            errors.Add(pattern.Span, ErrorMessages.ManyStarredPatterns);
        foreach (Pattern part in pattern.Parts())
            CheckNames(part, names, errors);
        Bind(pattern.OwnName(), pattern, names, errors);
    }

    private static void Bind(string? name, Pattern pattern, HashSet<string> names, ErrorList errors)
    {
        if (name is not null && !names.Add(name))
            errors.Add(pattern.Span, ErrorMessages.MultiplePatternNames(name));
    }

    private static void CheckAlternatives(Pattern.Or or, HashSet<string> names, ErrorList errors)
    {
        HashSet<string>? first = null;
        int before = errors.Count;
        for (int i = 0; i < or.Alternatives.Length; i++)
        {
            Pattern alternative = or.Alternatives[i];
            if (i < or.Alternatives.Length - 1)
                CheckReachable(alternative, errors);
            var bound = new HashSet<string>();
            CheckNames(alternative, bound, errors);
            first ??= bound;
            if (first.SetEquals(bound) || errors.Count > before)
                continue;
            errors.Add(or.Span, ErrorMessages.DifferentBindings);
            break;
        }
        // Each enclosing alternative handles these names again.
        errors.Source.Spend(first!.Sum(name => 16 + name.Length) / 32);
        foreach (string name in first!)
            Bind(name, or, names, errors);
    }
}
