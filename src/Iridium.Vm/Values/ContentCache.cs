using System.Runtime.CompilerServices;
using System.Text;

namespace Iridium.Vm.Values;

/// <summary>
/// Remembers facts about one program's large immutable values, which CPython looks up in constant time. Each fact takes
/// one pass to compute, and creating the value has paid for that. No charge depends on the cache, because a restored
/// machine has an empty one.
/// </summary>
internal sealed class ContentCache
{
    /// <summary>
    /// A value of up to this many bytes is read again each time. Callers charge for no more than that.
    /// </summary>
    public const int MaxUncachedBytes = 4096;

    private readonly ConditionalWeakTable<object, Facts> _facts = [];

    /// <summary>Hashes a string or a <see cref="BytesObject"/>, given its content.</summary>
    public static long Hash(Heap heap, object owner, ReadOnlySpan<byte> content, int seed)
    {
        heap.Meter.Work(Math.Min(content.Length, MaxUncachedBytes) / 128);
        if (content.Length <= MaxUncachedBytes)
            return PlainData.HashBytes(content, seed);
        Facts facts = FactsOf(heap, owner);
        for (SeededHash? known = facts.Hashes; known is not null; known = known.Next)
            if (known.Seed == seed)
                return known.Hash;
        return (facts.Hashes = new SeededHash(seed, PlainData.HashBytes(content, seed), facts.Hashes)).Hash;
    }

    public static bool IsAscii(Heap heap, string text)
    {
        heap.Meter.Scan<byte>(Math.Min(text.Length, MaxUncachedBytes / sizeof(char)));
        return text.Length <= MaxUncachedBytes / sizeof(char)
            ? Ascii.IsValid(text)
            : FactsOf(heap, text).IsAscii ??= Ascii.IsValid(text);
    }

    private static Facts FactsOf(Heap heap, object owner) =>
        (heap.Caches.Contents ??= new())._facts.GetOrCreateValue(owner);

    private sealed class Facts
    {
        /// <summary>A table that another heap has made keeps that heap's seed.</summary>
        public SeededHash? Hashes { get; set; }

        public bool? IsAscii { get; set; }
    }

    private sealed record SeededHash(int Seed, long Hash, SeededHash? Next);
}
