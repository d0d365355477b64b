namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>The kind of a quantifier.</summary>
internal enum RepeatKind : byte
{
    /// <summary>As many as possible, with backtracking: <c>*</c>.</summary>
    Greedy,

    /// <summary>As few as possible: <c>*?</c>.</summary>
    Lazy,

    /// <summary>As many as possible, without backtracking: <c>*+</c>.</summary>
    Possessive,
}

/// <summary>A node of a parsed pattern.</summary>
/// <param name="MinLength">The minimum number of characters that it matches.</param>
/// <param name="MaxLength">The maximum, or <see cref="NoLimit"/>.</param>
internal abstract record RegexNode(long MinLength, long MaxLength)
{
    public const int NoLimit = int.MaxValue;

    public static long Add(long left, long right) => Math.Min(left + right, NoLimit);

    /// <remarks>Both are at most <see cref="NoLimit"/>, so that the product fits.</remarks>
    public static long Multiply(long length, long times) => Math.Min(length * times, NoLimit);

    internal sealed record Character(int Code) : RegexNode(1, 1);

    internal sealed record AnyBut(int Code) : RegexNode(1, 1);

    /// <param name="AlsoNewline">With the flag <c>DOTALL</c>.</param>
    internal sealed record AnyCharacter(bool AlsoNewline) : RegexNode(1, 1);

    internal sealed record OneOf(CharacterSet Set) : RegexNode(1, 1);

    internal sealed record Sequence(RegexNode[] Parts)
        : RegexNode(
            Parts.Aggregate(0L, (sum, part) => Add(sum, part.MinLength)),
            Parts.Aggregate(0L, (sum, part) => Add(sum, part.MaxLength))
        );

    internal sealed record Alternatives(RegexNode[] Choices)
        : RegexNode(Choices.Min(choice => choice.MinLength), Choices.Max(choice => choice.MaxLength));

    internal sealed record Group(int Number, RegexNode Body) : RegexNode(Body.MinLength, Body.MaxLength);

    internal sealed record Repeat(RegexNode Body, int Minimum, int Maximum, RepeatKind Kind)
        : RegexNode(Multiply(Body.MinLength, Minimum), Multiply(Body.MaxLength, Maximum));

    /// <param name="Operation">A zero-width assertion.</param>
    internal sealed record Place(RegexOperation Operation) : RegexNode(0, 0);

    internal sealed record GroupReference(int Number, RegexNode Body, bool IgnoresCase, bool AsciiOnly)
        : RegexNode(Body.MinLength, Body.MaxLength);

    internal sealed record Look(RegexNode Body, bool IsBehind, bool IsNegative) : RegexNode(0, 0);

    /// <summary>An atomic group, which is never backtracked into: <c>(?&gt;…)</c>.</summary>
    internal sealed record Atomic(RegexNode Body) : RegexNode(Body.MinLength, Body.MaxLength);

    internal sealed record Conditional(int Number, RegexNode Yes, RegexNode No)
        : RegexNode(Math.Min(Yes.MinLength, No.MinLength), Math.Max(Yes.MaxLength, No.MaxLength));

    /// <summary>Matches nowhere: <c>(?!)</c>.</summary>
    internal sealed record Never() : RegexNode(0, 0);
}
