using System.Numerics;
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

    /// <summary>
    /// How many times shorter than an integer its cached parts are. No program is charged for that memory.
    /// </summary>
    private const int PartDivisor = 16;

    private readonly ConditionalWeakTable<object, Facts> _facts = [];

    /// <summary>Hashes a string or a <see cref="BytesObject"/>, given its content.</summary>
    [Prepaid("A program has two seeds, and creating a long value has paid for hashing it once with each.")]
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

    /// <summary>
    /// Returns a number that has the same lowest bits in two's complement, and is not many times longer than they are.
    /// </summary>
    /// <remarks>.NET has no way to read part of an integer's digits.</remarks>
    public static BigInteger LowPart(Heap heap, BigIntegerObject number, long bits) =>
        FindLowPart(heap, number, bits).Number;

    /// <summary>
    /// Returns a number and a count whose right shift has the same result, where the number is not many times longer
    /// than that.
    /// </summary>
    [Amortized("Each part is computed once, and creating the number has paid for that.")]
    public static (BigInteger Number, BigInteger Count) HighPart(Heap heap, BigIntegerObject number, BigInteger count)
    {
        while (number.Size > MaxUncachedBytes)
        {
            long bits = BigInteger.Abs(number.Number).GetBitLength();
            long dropped = bits - bits / PartDivisor;
            if (count < dropped || count > bits)
                break;
            number = FactsOf(heap, number).HighPart ??= new BigIntegerObject(number.Number >> (int)dropped);
            count -= dropped;
        }
        return (number.Number, count);
    }

    [Amortized("Each part is computed once, and creating the number has paid for that.")]
    private static BigIntegerObject FindLowPart(Heap heap, BigIntegerObject number, long bits)
    {
        while (number.Size > MaxUncachedBytes)
        {
            long kept = BigInteger.Abs(number.Number).GetBitLength() / PartDivisor;
            if (kept < bits)
                break;
            number = FactsOf(heap, number).LowPart ??= new BigIntegerObject(
                number.Number & ((BigInteger.One << (int)kept) - 1)
            );
        }
        return number;
    }

    private static Facts FactsOf(Heap heap, object owner) =>
        (heap.Caches.Contents ??= new())._facts.GetOrCreateValue(owner);

    private sealed class Facts
    {
        /// <summary>A program has two seeds: its own, and that of its constant sets.</summary>
        public SeededHash? Hashes { get; set; }

        public bool? IsAscii { get; set; }

        public BigIntegerObject? LowPart { get; set; }

        public BigIntegerObject? HighPart { get; set; }
    }

    private sealed record SeededHash(int Seed, long Hash, SeededHash? Next);
}
