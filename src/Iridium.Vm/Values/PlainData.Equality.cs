using System.Numerics;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

internal static partial class PlainData
{
    /// <summary>
    /// Compares two values as list items and dict keys are compared: identical objects are equal, even NaN.
    /// </summary>
    public static bool TryEquals(Heap heap, Value left, Value right, out bool equal) =>
        TryEquals(heap, left, right, 0, out equal);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryEquals(Heap heap, Value left, Value right, int depth, out bool equal)
    {
        if (ReferenceEquals(left.Ref, right.Ref))
        {
            equal = left.Bits == right.Bits;
            if (equal || left.IsInteger)
                return true;
        }
        return TryEqualsDistinct(heap, left, right, depth, out equal);
    }

    private static bool TryEqualsDistinct(Heap heap, Value left, Value right, int depth, out bool equal)
    {
        if (left.Ref is string text)
        {
            if (right.Ref is string other)
            {
                equal = text == other;
                if (text.Length == other.Length && text.Length >= 64)
                    ChargeForComparison(heap.Meter, left, right);
                return true;
            }
        }
        else if (left.Object is null && right.Object is null)
        {
            equal = left.IsNone || right.IsNone || right.Ref is string ? false : CompareNumbers(left, right) == 0;
            return true;
        }
        equal = false;
        if (OfSameLibraryType(left, right))
            using (heap.Meter.Nest(depth + 1))
                return IsKnown(Unsafe.As<LibraryObject>(left.Ref!).IsEqual(heap, right), out equal);
        if (ComparesByProgram(left) || ComparesByProgram(right))
        {
            if (left.Ref is not InstanceObject first || right.Ref is not InstanceObject second)
                return false;
            if (first.Class != second.Class)
                return false;
            using (heap.Meter.Nest(depth + 1))
                return first.Class.GeneratedMethods.Equal?.TryEqual(heap, first, second, out equal) == true;
        }
        bool areBothPlain =
            left.Ref is InstanceObject { Payload.IsBound: false }
            && right.Ref is InstanceObject { Payload.IsBound: false };
        if (areBothPlain)
            return true;
        if (left.Ref is TupleObject tuple && right.Ref is TupleObject otherTuple)
            return TryEqualsAll(heap, tuple.Items, otherTuple.Items, depth, out equal);
        return TryEqualsContent(heap, Unwrap(left), Unwrap(right), out equal, depth);
    }

    /// <summary>
    /// Returns -1, 0 or 1, or 2 if either value is NaN. The comparison is exact, even between int and float.
    /// </summary>
    internal static int CompareNumbers(Value left, Value right)
    {
        if (left.IsFloat && right.IsFloat)
        {
            double a = left.Float;
            double b = right.Float;
            return a < b ? -1
                : a > b ? 1
                : a == b ? 0
                : 2;
        }
        if (left.IsIntegral && right.IsIntegral)
            return left.Bits.CompareTo(right.Bits);
        if (!left.IsFloat && !right.IsFloat)
            return Math.Sign(Integer(left).CompareTo(Integer(right)));
        double real = left.IsFloat ? left.Float : right.Float;
        if (double.IsNaN(real))
            return 2;
        if (IsExactAsFloat(left))
            return ((double)left.Bits).CompareTo(real);
        if (IsExactAsFloat(right))
            return real.CompareTo(right.Bits);
        Value other = left.IsFloat ? right : left;
        // An int is beyond 2**53 here, so a float with a fraction is never close to it. The conversion to Int128
        // saturates.
        int order =
            other.IsBoolean ? real.CompareTo(other.Bits)
            : other.IsInteger ? ((Int128)real).CompareTo(other.Bits)
            : double.IsInfinity(real) ? Math.Sign(real)
            : new BigInteger(real).CompareTo(Integer(other));
        return left.IsFloat ? Math.Sign(order) : -Math.Sign(order);
    }

    /// <summary>Converts to the nearest float. The .NET conversion truncates instead.</summary>
    /// <exception cref="ProgramError">OverflowError: the number is too large.</exception>
    [Bounded("It reads the digits of a number of at most 1,088 bits.")]
    public static double ToFloat(BigInteger number)
    {
        BigInteger size = BigInteger.Abs(number);
        int shift = (int)Math.Min(size.GetBitLength() - 64, 2000);
        double result;
        if (shift <= 0)
            result = (ulong)size;
        else if (shift > 1024)
            result = double.PositiveInfinity;
        else
        {
            // A sticky bit stands in for the discarded bits, so that the conversion rounds correctly.
            ulong top = (ulong)(size >> shift);
            if (BigInteger.TrailingZeroCount(size) < shift)
                top |= 1;
            result = Math.ScaleB(top, shift);
        }
        if (number.Sign < 0)
            result = -result;
        return double.IsInfinity(result) ? throw ProgramErrors.Overflow("int too large to convert to float") : result;
    }

    internal static bool IsNumber(Value value) => value.IsIntegral || value.IsFloat || value.Ref is BigIntegerObject;

    /// <summary>Whether the value is an integer that converts to a float without rounding.</summary>
    internal static bool IsExactAsFloat(Value value) => value.IsInteger && value.Bits is > -(1L << 53) and < 1L << 53;

    /// <summary>Returns the value of an <c>int</c> or <c>bool</c>.</summary>
    internal static BigInteger Integer(Value value) => value.Ref is BigIntegerObject big ? big.Number : value.Bits;

    /// <summary>
    /// Returns the underlying value of an instance of a subclass of <c>str</c>, <c>int</c> or a similar type.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static Value Unwrap(Value value) =>
        value.Ref is InstanceObject { Payload: { IsBound: true } payload } ? payload : value;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool ComparesByProgram(Value value) => value.Object is { Class.HasUserEquality: true };

    /// <summary>
    /// Compares as the built-in types do, ignoring user-defined methods of the two values themselves.
    /// </summary>
    internal static bool TryEqualsContent(Heap heap, Value left, Value right, out bool equal, int depth = 0)
    {
        equal = false;
        ChargeForComparison(heap.Meter, left, right);
        if (IsNumber(left) && IsNumber(right))
        {
            equal = CompareNumbers(left, right) == 0;
            return true;
        }
        switch (left.Ref, right.Ref)
        {
            case (string a, string b):
                equal = a == b;
                return true;
            case (TupleObject a, TupleObject b):
                return TryEqualsAll(heap, a.Items, b.Items, depth, out equal);
            case (ListObject a, ListObject b):
                return TryEqualsAll(heap, a.Items, b.Items, depth, out equal);
            case (DictObject a, DictObject b):
                return TryEqualsKeys(heap, a, b, a, b, depth, out equal);
            case (SetObject a, SetObject b):
                return TryEqualsKeys(heap, a, b, null, null, depth, out equal);
            case (BytesObject or ByteArrayObject, BytesObject or ByteArrayObject):
                equal = Bytes(left).SequenceEqual(Bytes(right));
                return true;
            case (ComplexObject a, ComplexObject b):
                equal = a.Number == b.Number;
                return true;
            case (ComplexObject a, _) when IsNumber(right):
                equal = a.Number.Imaginary == 0 && CompareNumbers(a.Number.Real, right) == 0;
                return true;
            case (_, ComplexObject b) when IsNumber(left):
                equal = b.Number.Imaginary == 0 && CompareNumbers(left, b.Number.Real) == 0;
                return true;
            case (RangeObject a, RangeObject b):
                equal =
                    a.Count == b.Count && (a.Count == 0 || a.Start == b.Start && (a.Count == 1 || a.Step == b.Step));
                return true;
            case (SliceObject a, SliceObject b):
                return TryEqualsAll(heap, [a.Start, a.Stop, a.Step], [b.Start, b.Stop, b.Step], depth, out equal);
            case (BoundMethod a, BoundMethod b):
                equal = ReferenceEquals(a.Function.Ref, b.Function.Ref) && AreSame(heap.Meter, a.Self, b.Self);
                return true;
            case (LibraryObject a, _):
                using (heap.Meter.Nest(depth + 1))
                    return IsKnown(a.IsEqual(heap, right), out equal);
            case (_, LibraryObject b):
                using (heap.Meter.Nest(depth + 1))
                    return IsKnown(b.IsEqual(heap, left), out equal);
            default:
                return true;
        }
    }

    /// <summary>
    /// Implements <c>is</c>. Strings, and numbers of the same type, have no identity and are compared by value.
    /// </summary>
    internal static bool AreSame(Value left, Value right)
    {
        if (ReferenceEquals(left.Ref, right.Ref))
            return left.Bits == right.Bits;
        return left.Ref is string a && right.Ref is string b && a == b
            || left.Ref is TupleObject { IsPlainEmpty: true } && right.Ref is TupleObject { IsPlainEmpty: true }
            || left.Ref is BytesObject { Count: 0 } && right.Ref is BytesObject { Count: 0 }
            || left.Ref is BigIntegerObject x && right.Ref is BigIntegerObject y && x.Number == y.Number;
    }

    /// <summary>
    /// Implements <c>is</c>, and charges for the strings and large integers that it compares by value.
    /// </summary>
    internal static bool AreSame(Meter meter, Value left, Value right)
    {
        if (left.Ref != right.Ref && (left.Ref, right.Ref) is (string, string) or (BigIntegerObject, BigIntegerObject))
            ChargeForComparison(meter, left, right);
        return AreSame(left, right);
    }

    /// <summary>
    /// Charges for comparing strings, bytes or large integers, by the length that the comparison reads.
    /// </summary>
    internal static void ChargeForComparison(Meter meter, Value left, Value right)
    {
        if (SizeOf(left) is not (>= 128 and var size))
            return;
        meter.Work(
            (left.Ref, right.Ref) switch
            {
                (string a, string b) => a.AsSpan().CommonPrefixLength(b) / 64,
                (BytesObject or ByteArrayObject, BytesObject or ByteArrayObject) => Bytes(left)
                    .CommonPrefixLength(Bytes(right)) / 128,
                _ => Math.Min(size, SizeOf(right)) / 128,
            }
        );

        static long SizeOf(Value value) =>
            value.Ref switch
            {
                string text => 2L * text.Length,
                BytesObject or ByteArrayObject => Bytes(value).Length,
                BigIntegerObject big => big.Size,
                _ => 0,
            };
    }

    internal static ReadOnlySpan<byte> Bytes(Value value) =>
        value.Ref is BytesObject bytes ? bytes.Bytes : ((ByteArrayObject)value.Ref!).Bytes;

    private static bool TryEqualsAll(
        Heap heap,
        ReadOnlySpan<Value> left,
        ReadOnlySpan<Value> right,
        int depth,
        out bool equal
    )
    {
        equal = false;
        if (left.Length != right.Length)
            return true;
        CheckDepth(heap.Meter, depth, "in comparison");
        for (int index = 0; index < left.Length; index++)
        {
            heap.Meter.Work(1);
            if (!TryEquals(heap, left[index], right[index], depth + 1, out equal))
                return false;
            if (!equal)
                return true;
        }
        equal = true;
        return true;
    }

    private static bool TryEqualsKeys(
        Heap heap,
        HashTable left,
        HashTable right,
        DictObject? items,
        DictObject? others,
        int depth,
        out bool equal
    )
    {
        equal = false;
        if (left.Count != right.Count)
            return true;
        CheckDepth(heap.Meter, depth, "in comparison");
        using Meter.NestingScope scope = heap.Meter.Nest(depth + 1);
        left.ChargeForDeletedEntries(heap.Meter);
        foreach (int index in left.Indexes)
        {
            heap.Meter.Work(1 + HashTable.LookupFuel);
            if (!right.TryFind(heap, left.KeyAt(index), out int other))
                return false;
            if (other < 0)
                return true;
            if (items is null)
                continue;
            if (!TryEquals(heap, items.ItemAt(index), others!.ItemAt(other), out bool same))
                return false;
            if (!same)
                return true;
        }
        equal = true;
        return true;
    }

    /// <summary>Unpacks the answer of a library object, which is null if it needs user code.</summary>
    internal static bool IsKnown<T>(T? answer, out T value)
        where T : struct
    {
        value = answer.GetValueOrDefault();
        return answer.HasValue;
    }
}
