using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>A <c>case</c> pattern.</summary>
internal abstract record Pattern(Span Span)
{
    /// <summary>Returns the patterns that this one contains directly, from left to right.</summary>
    public IEnumerable<Pattern> Parts() =>
        this switch
        {
            As named => [named.Inner],
            Or either => either.Alternatives,
            Sequence sequence => sequence.Items,
            Mapping mapping => mapping.Items.Select(item => item.Value),
            Class type => type.Positional.Concat(type.Keywords.Select(item => item.Value)),
            _ => [],
        };

    /// <summary>Returns the name that the pattern itself binds, after those of its parts; otherwise null.</summary>
    public string? OwnName() =>
        this switch
        {
            Capture capture => capture.Name,
            Star star => star.Name,
            As named => named.Name,
            Mapping mapping => mapping.Rest,
            _ => null,
        };

    /// <summary>Adds all names that the pattern binds, from left to right. Alternatives bind the same ones.</summary>
    public void CollectNames(List<string> names)
    {
        foreach (Pattern part in this is Or ? Parts().Take(1) : Parts())
            part.CollectNames(names);
        if (OwnName() is { } name)
            names.Add(name);
    }

    /// <summary>A literal or a dotted name, compared by <c>==</c>; None, True and False by <c>is</c>.</summary>
    public sealed record Value(Expression Expression, Span Span) : Pattern(Span);

    /// <param name="Name">Null for <c>_</c>, which binds nothing.</param>
    public sealed record Capture(string? Name, Span Span) : Pattern(Span);

    public sealed record As(Pattern Inner, string Name, Span Span) : Pattern(Span);

    public sealed record Or(ImmutableArray<Pattern> Alternatives, Span Span) : Pattern(Span);

    public sealed record Sequence(ImmutableArray<Pattern> Items, Span Span) : Pattern(Span);

    /// <summary><c>*name</c> within a sequence.</summary>
    /// <param name="Name">Null for <c>*_</c>.</param>
    public sealed record Star(string? Name, Span Span) : Pattern(Span);

    /// <param name="Rest">The name after <c>**</c>, or null.</param>
    public sealed record Mapping(ImmutableArray<MappingPatternItem> Items, string? Rest, Span Span) : Pattern(Span);

    public sealed record Class(
        Expression Type,
        ImmutableArray<Pattern> Positional,
        ImmutableArray<KeywordPattern> Keywords,
        Span Span
    ) : Pattern(Span);
}

internal sealed record MappingPatternItem(Expression Key, Pattern Value);

internal sealed record KeywordPattern(string Name, Pattern Value);
