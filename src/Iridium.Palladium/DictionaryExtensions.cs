namespace Iridium.Palladium;

internal static class DictionaryExtensions
{
    /// <summary>Returns the value of a key, which is created and added if the key is missing.</summary>
    public static TValue GetOrAdd<TKey, TValue>(
        this Dictionary<TKey, TValue> table,
        TKey key,
        Func<TKey, TValue> create
    )
        where TKey : notnull => table.TryGetValue(key, out TValue? known) ? known : table[key] = create(key);
}
