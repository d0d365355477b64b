namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>How a repetition chooses its number.</summary>
internal enum RepeatKind : byte
{
    /// <summary>As often as possible, then less: <c>*</c>.</summary>
    Greedy,

    /// <summary>As seldom as possible, then more: <c>*?</c>.</summary>
    Lazy,

    /// <summary>As often as possible, for good: <c>*+</c>.</summary>
    Possessive,
}

/// <summary>A part of a pattern, with how many characters it can match.</summary>
/// <param name="Shortest">The least number of characters.</param>
/// <param name="MaxLength">The greatest; <see cref="NoLimit"/> if there is none.</param>
internal abstract record RegexNode(long Shortest, long MaxLength)
{
    public const int NoLimit = int.MaxValue;

    public static long Add(long left, long right) => Math.Min(left + right, NoLimit);

    /// <remarks>Both are at most <see cref="NoLimit"/>, so that the product fits.</remarks>
    public static long Multiply(long length, long times) =>
        Math.Min(length * times, NoLimit);

    internal sealed record Character(int Code) : RegexNode(1, 1);

    internal sealed record AnyBut(int Code) : RegexNode(1, 1);

    /// <param name="AlsoNewline">With the flag <c>DOTALL</c>.</param>
    internal sealed record AnyCharacter(bool AlsoNewline) : RegexNode(1, 1);

    internal sealed record OneOf(CharacterSet Set) : RegexNode(1, 1);

    internal sealed record Sequence(RegexNode[] Parts)
        : RegexNode(Parts.Aggregate(0L, (sum, part) => Add(sum, part.Shortest)),
            Parts.Aggregate(0L, (sum, part) => Add(sum, part.MaxLength)));

    internal sealed record Alternatives(RegexNode[] Choices)
        : RegexNode(Choices.Min(choice => choice.Shortest), Choices.Max(choice => choice.MaxLength));

    internal sealed record Group(int Number, RegexNode Body) : RegexNode(Body.Shortest, Body.MaxLength);

    internal sealed record Repeat(RegexNode Body, int Minimum, int Maximum, RepeatKind Kind)
        : RegexNode(Multiply(Body.Shortest, Minimum), Multiply(Body.MaxLength, Maximum));

    /// <param name="Operation">One of the instructions that look at a place and take nothing.</param>
    internal sealed record Place(RegexOperation Operation) : RegexNode(0, 0);

    internal sealed record GroupReference(int Number, bool IgnoresCase, bool AsciiOnly, long Shortest, long MaxLength)
        : RegexNode(Shortest, MaxLength);

    internal sealed record Look(RegexNode Body, bool IsBehind, bool IsNegative) : RegexNode(0, 0);

    /// <summary>What has matched is not tried in another way: <c>(?&gt;…)</c>.</summary>
    internal sealed record Atomic(RegexNode Body) : RegexNode(Body.Shortest, Body.MaxLength);

    internal sealed record Conditional(int Number, RegexNode Yes, RegexNode No)
        : RegexNode(Math.Min(Yes.Shortest, No.Shortest), Math.Max(Yes.MaxLength, No.MaxLength));

    /// <summary>Matches nowhere: <c>(?!)</c>.</summary>
    internal sealed record Never() : RegexNode(0, 0);
}
