namespace Iridium.Vm.Values;

internal abstract partial class HashTable
{
    /// <summary>
    /// The keys of a dict display, with their hashes and chains. The next dict with the same keys takes these instead
    /// of hashing them again. Adding so few short strings costs no fuel, so no price depends on whether there is a
    /// layout.
    /// </summary>
    [Bounded("A layout has at most FreeSteps keys.")]
    internal sealed class Layout
    {
        private readonly (string Key, int Hash, int Next)[] _keys;
        private readonly int[]? _buckets;
        private readonly int _seed;

        private Layout(HashTable table)
        {
            _keys = Array.ConvertAll(table._entries, static entry => (entry.Key.String!, entry.Hash, entry.Next));
            (_buckets, _seed) = (table._buckets?.ToArray(), table._seed);
        }

        /// <returns>Null unless the table is small, and is filled with short strings.</returns>
        public static Layout? Of(HashTable table) =>
            table.Count <= FreeSteps
            && Array.TrueForAll(table._entries, static entry => entry.Key.Ref is string { Length: <= FreeLength })
                ? new Layout(table)
                : null;

        /// <summary>Fills an empty table that has room for exactly these keys.</summary>
        /// <param name="pairs">Keys and values in turn.</param>
        /// <returns>False, with no change, if the keys are other objects.</returns>
        public bool TryFill(HashTable table, ReadOnlySpan<Value> pairs)
        {
            (string Key, int Hash, int Next)[] keys = _keys;
            if (table._seed != _seed)
                return false;
            for (int index = 0; index < keys.Length; index++)
                if (!ReferenceEquals(pairs[2 * index].Ref, keys[index].Key))
                    return false;
            for (int index = 0; index < keys.Length; index++)
            {
                ref Entry entry = ref table._entries[index];
                (entry.Key, entry.Hash, entry.Next) = keys[index];
                FastPaths.Initialize(ref entry.Item, pairs[2 * index + 1]);
            }
            _buckets?.CopyTo(table._buckets.AsSpan());
            (table._used, table.Count, table._hasLinkedStrings) = (keys.Length, keys.Length, _buckets is not null);
            return true;
        }
    }
}
