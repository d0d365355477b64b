namespace Iridium.Vm.Values;

/// <summary>Finds, during one traversal of a heap, the first dict that has the same keys as another.</summary>
internal sealed class KeyPool
{
    /// <summary>Must be a power of two, because a hash is masked to index the cache.</summary>
    private const int RecentTables = 64;

    private static readonly EqualityComparer<HashTable> ByKeys = EqualityComparer<HashTable>.Create(
        static (left, right) => left!.HasKeysOf(right!),
        static table => table.HashOfKeys()
    );

    private readonly HashSet<HashTable> _firsts = new(ByKeys);

    /// <summary>Most dicts have the keys of a recent one, and comparing with it is faster than hashing them.</summary>
    private readonly HashTable?[] _recent = new HashTable?[RecentTables];

    /// <param name="table">A table that <see cref="HashTable.CanShareKeys"/>.</param>
    /// <returns>The table itself if it is the first.</returns>
    public HashTable FirstLike(HashTable table)
    {
        ref HashTable? recent = ref _recent[table.SampleOfKeys & (RecentTables - 1)];
        if (recent?.HasKeysOf(table) == true)
            return recent;
        if (!_firsts.TryGetValue(table, out recent))
        {
            _firsts.Add(table);
            recent = table;
        }
        return recent;
    }
}
