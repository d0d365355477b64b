using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>
/// The caches that speed up one program's objects. No charge depends on them, because a restored machine has empty ones
/// and must behave identically.
/// </summary>
internal struct HeapCaches
{
    /// <summary>The cache for indexing strings by code point, or null until first use.</summary>
    public CodePoints? CodePoints;

    /// <summary>The facts about large values, or null until first use. It keeps nothing alive.</summary>
    public ContentCache? Contents;

    /// <summary>The cache of <see cref="HashTable.ShareRecentKeys"/>.</summary>
    public HashTable.Layout?[]? RecentLayouts;

    /// <summary>The number of shapes that the program's classes keep.</summary>
    public int SharedShapes;

    /// <summary>The number of strings that the latest count has found, for which the next one makes room.</summary>
    public int CountedStrings;

    /// <summary>
    /// A pool of arrays that lists have outgrown, indexed by log2 of the length. Reuse saves most of the garbage
    /// collector's work.
    /// </summary>
    private Value[]?[]? _arrayPool;

    /// <summary>Drops the caches that can keep uncounted memory alive.</summary>
    public void Drop()
    {
        _arrayPool = null;
        CodePoints = null;
        RecentLayouts = null;
    }

    /// <summary>Returns an array of unbound values, from the pool if it has one of that length.</summary>
    public readonly Value[] RentArray(int length)
    {
        int place = BitOperations.Log2((uint)length);
        if (_arrayPool?[place] is not { } array || array.Length != length)
            return new Value[length];
        _arrayPool[place] = null;
        return array;
    }

    /// <summary>Gives an array to the pool.</summary>
    /// <param name="array">An array that is no longer referenced.</param>
    /// <param name="used">The number of leading items that can be bound.</param>
    public void ReturnArray(Value[] array, int used)
    {
        if (array.Length == 0)
            return;
        array.AsSpan(0, used).Clear();
        (_arrayPool ??= new Value[]?[32])[BitOperations.Log2((uint)array.Length)] = array;
    }
}
