namespace Iridium.Palladium.Library.Modules.Iterators;

/// <summary>The combinatoric iterators.</summary>
internal enum Choice
{
    /// <summary>In input order, without repetition.</summary>
    Combinations,

    /// <summary>In input order, with repetition.</summary>
    CombinationsWithReplacement,

    /// <summary>In every order.</summary>
    Permutations,

    /// <summary>One item from each pool.</summary>
    Product,
}
