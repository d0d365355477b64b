using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Hashing, equality and ordering with CPython's semantics, for values that need no user code. The <c>Try…</c> methods
/// return false when user code is needed to decide.
/// </summary>
internal static partial class PlainData
{
    /// <summary>Numbers of every type hash to their value modulo this prime.</summary>
    private const long Modulus = (1L << 61) - 1;

    /// <summary>Computes the hash of a value.</summary>
    /// <returns>
    /// False if user code is needed or the value is unhashable. The caller then leaves the value to <c>hash</c>, which
    /// raises the error without the cost of a .NET exception.
    /// </returns>
    /// <exception cref="ProgramError">A part of the value is unhashable.</exception>
    public static bool TryHash(Heap heap, Value value, int seed, out long hash) =>
        TryHash(heap, value, seed, 0, out hash);

    /// <summary>Hashes a string. The result is the same in every process.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long HashString(string text, int seed) => HashBytes(MemoryMarshal.AsBytes(text.AsSpan()), seed);

    public static long HashBytes(ReadOnlySpan<byte> bytes, int seed)
    {
        if (bytes.IsEmpty)
            return 0;
        ulong hash = (ulong)seed * 0xC2B2_AE3D_27D4_EB4F ^ (ulong)bytes.Length * 0x9E37_79B9_7F4A_7C15;
        ReadOnlySpan<byte> rest = bytes;
        for (; rest.Length > 8; rest = rest[8..])
            hash = Mix(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(rest));
        // The last word can overlap the previous one. Short strings are read from both ends.
        ulong last = bytes.Length switch
        {
            >= 8 => BinaryPrimitives.ReadUInt64LittleEndian(bytes[^8..]),
            >= 4 => BinaryPrimitives.ReadUInt32LittleEndian(bytes)
                | (ulong)BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]) << 32,
            > 0 => bytes[0] | (ulong)bytes[bytes.Length / 2] << 8 | (ulong)bytes[^1] << 16,
            _ => 0,
        };
        return (long)Mix(hash ^ last ^ 0xE703_7ED1_A0B4_28DB);
    }

    public static long HashFloat(double number)
    {
        if (double.IsInfinity(number))
            return number > 0 ? 314159 : -314159;
        if (double.IsNaN(number))
            return 0;
        if (number == Math.Truncate(number) && Math.Abs(number) < 1L << 62)
            return HashInteger((long)number);
        // A float is mantissa * 2^exponent, and 2^61 is 1 modulo the prime.
        long bits = BitConverter.DoubleToInt64Bits(number);
        int exponent = (int)(bits >> 52 & 0x7FF);
        ulong mantissa = (ulong)bits & ((1UL << 52) - 1);
        if (exponent == 0)
            exponent = 1;
        else
            mantissa |= 1UL << 52;
        int shift = ((exponent - 1075) % 61 + 61) % 61;
        long hash = (long)(((UInt128)mantissa << shift) % (ulong)Modulus);
        if (number < 0)
            hash = -hash;
        return hash == -1 ? -2 : hash;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long HashInteger(long number)
    {
        long hash = number is > -Modulus and < Modulus ? number : number % Modulus;
        return hash == -1 ? -2 : hash;
    }

    [ChargedByCaller("The size of the number.")]
    public static long HashInteger(BigInteger number) => HashInteger((long)(number % Modulus));

    public static ErrorText DescribeUnhashable(HeapObject item) => $"unhashable type: '{item.Class.FullName}'";

    /// <summary>Hashes an object by identity.</summary>
    public static long HashIdentity(Heap heap, HeapObject item)
    {
        if (item.Mark == HeapObject.Shared)
            return heap.IdentityOfShared(item);
        if (item.Identity == 0)
            item.Identity = heap.NewIdentity();
        return item.Identity;
    }

    /// <summary>Combines two hashes where the result need not match CPython's.</summary>
    internal static long Combine(long hash, long item) => (long)Mix((ulong)(hash * 31 + item));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Mix(ulong value)
    {
        ulong high = Math.BigMul(value, 0xA076_1D64_78BD_642F, out ulong low);
        return high ^ low;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryHash(Heap heap, Value value, int seed, int depth, out long hash)
    {
        if (value.IsInteger)
            hash = HashInteger(value.Bits);
        else if (value.Ref is string { Length: < 64 } text)
            hash = HashString(text, seed);
        else if (value.Ref is TupleObject tuple && !tuple.Class.Has(ClassTraits.Hash | ClassTraits.Unhashable))
            return TryHashAll(heap, tuple.Items, seed, depth, out hash);
        else
            return TryHashOther(heap, value, seed, depth, out hash);
        return true;
    }

    private static bool TryHashOther(Heap heap, Value value, int seed, int depth, out long hash)
    {
        if (value.Object is { } item)
            return TryHashObject(heap, item, seed, depth, out hash);
        if (!value.IsBound)
            throw new ArgumentException("There is no value to hash.", nameof(value));
        if (value.Ref is string text)
            hash = ContentCache.Hash(heap, text, MemoryMarshal.AsBytes(text.AsSpan()), seed);
        else
            hash =
                value.IsFloat ? HashFloat(value.Float)
                : value.IsNone ? 0xFCA8_6420
                : HashInteger(value.Bits);
        return true;
    }

    private static bool TryHashObject(Heap heap, HeapObject item, int seed, int depth, out long hash)
    {
        hash = 0;
        switch (item.Class.Hashing)
        {
            case Hashing.ByName
                when item is InstanceObject member && member.GetAttribute("_name_") is { Ref: string } name:
                return TryHash(heap, name, heap.Seed, depth, out hash);
            case Hashing.UserDefined
                when item is InstanceObject record && record.Class.GeneratedMethods.Hash is { } fields:
                using (heap.Meter.Nest(depth + 1))
                    return fields.TryHash(heap, record, out hash);
            case Hashing.UserDefined or Hashing.ByName:
                return false;
            case Hashing.Unhashable:
                return depth == 0 ? false : throw ProgramErrors.Type(DescribeUnhashable(item));
        }
        switch (item)
        {
            case InstanceObject { Payload.IsBound: false }:
                hash = HashIdentity(heap, item);
                return true;
            case BigIntegerObject big:
                heap.Meter.Work(big.Size / 16);
                hash = HashInteger(big.Number);
                return true;
            case BytesObject bytes:
                hash = ContentCache.Hash(heap, bytes, bytes.Bytes, seed);
                return true;
            case SetObject set:
                return TryHashSet(heap, set, seed, depth, out hash);
            case DictViewObject view when view.Class != DictViewObject.Values:
                throw ProgramErrors.Type($"unhashable type: '{view.Class.Name}'");
            case ComplexObject complex:
                hash = HashFloat(complex.Number.Real) + 1_000_003 * HashFloat(complex.Number.Imaginary);
                return true;
            case RangeObject range:
                return TryHashAll(
                    heap,
                    [
                        range.Count,
                        range.Count > 0 ? range.Start : Value.None,
                        range.Count > 1 ? range.Step : Value.None,
                    ],
                    seed,
                    depth,
                    out hash
                );
            case SliceObject slice:
                if (!TryHashAll(heap, [slice.Start, slice.Stop, slice.Step], seed, depth, out hash))
                    return false;
                hash -= CompoundHash.OfLength(3);
                return true;
            case BoundMethod method
                when method.Self.Ref is HeapObject self && method.Function.Ref is HeapObject function:
                hash = HashIdentity(heap, self) * 31 + HashIdentity(heap, function);
                return true;
            case InstanceObject { Payload.IsBound: true } instance:
                return TryHash(heap, instance.Payload, seed, depth + 1, out hash);
            case LibraryObject library:
                using (heap.Meter.Nest(depth + 1))
                    return IsKnown(library.Hash(heap, seed), out hash);
            default:
                hash = HashIdentity(heap, item);
                return true;
        }
    }

    /// <summary>Computes the hash that a tuple of the items has.</summary>
    internal static bool TryHashAll(Heap heap, ReadOnlySpan<Value> items, int seed, int depth, out long hash)
    {
        CheckDepth(heap.Meter, depth, "while calculating a hash");
        heap.Meter.Work(items.Length);
        var all = new CompoundHash(items.Length, isOrdered: true);
        foreach (Value item in items)
        {
            if (!TryHash(heap, item, seed, depth + 1, out hash))
                return false;
            all.Add(hash);
        }
        hash = all.Finish();
        return true;
    }

    private static bool TryHashSet(Heap heap, SetObject set, int seed, int depth, out long hash)
    {
        hash = set.CachedHash(seed);
        if (hash != 0)
            return true;
        CheckDepth(heap.Meter, depth, "while calculating a hash");
        heap.Meter.Work(set.Count);
        var all = new CompoundHash(set.Count, isOrdered: false);
        set.ChargeForDeletedEntries(heap.Meter);
        foreach (int index in set.Indexes)
        {
            if (!TryHash(heap, set.KeyAt(index), seed, depth + 1, out hash))
                return false;
            all.Add(hash);
        }
        set.CacheHash(seed, hash = all.Finish());
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CheckDepth(Meter meter, int depth, string when)
    {
        if (meter.Nesting + depth > Meter.MaxNesting)
            ThrowTooDeep(meter, when);
    }

    private static void ThrowTooDeep(Meter meter, string when)
    {
        meter.ChargeDeepThrow();
        throw new ProgramError(ErrorKind.RecursionError, $"maximum recursion depth exceeded {when}");
    }
}
