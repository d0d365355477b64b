using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Arithmetic and comparisons. A test returns 1 for true, 0 for false, or -1 if it needs the machine.
/// </remarks>
internal static unsafe partial class FastPaths
{
    /// <summary>The longest strings that can be searched, and compared or copied, without extra fuel.</summary>
    private const int FreeSearch = 31,
        FreeLength = 63;

    /// <summary>The most items of a tuple that are compared for free.</summary>
    private const int FreeFields = 3;

    private const ClassTraits Comparisons = ClassTraits.Equality | ClassTraits.Inequality | ClassTraits.Ordering;

    /// <summary>Comparison outcomes as bit flags. An operator is the set of outcomes for which it is true.</summary>
    private const int Unknown = 0,
        Less = 1,
        Equal = 2,
        Greater = 4,
        Unequal = 8;

    /// <summary>ADDV … ADDIV.</summary>
    public static bool Arithmetic(ref Value r, Op* op)
    {
        ref Value result = ref At(ref r, op->A);
        ref Value x = ref At(ref r, op->B);
        if (x.Object is not (null or RunningTotal))
            return false;
        if (op->Plain == Opcode.Addiv)
            return x.IsBoolean ? Set(ref result, x.Bits + op->D) : AddTo(ref result, ref x, op->D);
        ref Value y = ref At(ref r, op->C);
        return op->Plain switch
        {
            // Counting with `total += condition` is common.
            Opcode.Addv => x.IsIntegral && y.IsIntegral
                ? Integers.CanAdd(x.Bits, y.Bits) && Set(ref result, x.Bits + y.Bits)
                : Add(ref result, ref x, ref y),
            Opcode.Subv => Subtract(ref result, ref x, ref y),
            Opcode.Mulv => Multiply(ref result, ref x, ref y),
            Opcode.Divv => Divide(ref result, ref x, ref y),
            Opcode.Pow => y is { IsInteger: true, Bits: 2 } && Square(ref result, ref x),
            _ => x.IsInteger && y.IsInteger && OnIntegers(ref result, x.Bits, y.Bits, op->Plain),
        };
    }

    /// <remarks>A power raises on overflow, whereas a product becomes infinite.</remarks>
    public static bool Square(ref Value result, ref Value x) =>
        (x.IsInteger || Math.Abs(x.Float) < 1e150) && Multiply(ref result, ref x, ref x);

    [MethodImpl(Inlined)]
    public static bool Add(ref Value result, ref Value x, ref Value y) =>
        x.IsInteger && y.IsInteger ? Integers.CanAdd(x.Bits, y.Bits) && Set(ref result, x.Bits + y.Bits)
        : BothFloat(ref x, ref y, out double a, out double b) ? Set(ref result, a + b)
        : x.Ref is RunningTotal && AddToTotal(ref result, ref x, y);

    [MethodImpl(Inlined)]
    public static bool Subtract(ref Value result, ref Value x, ref Value y) =>
        x.IsInteger && y.IsInteger
            ? Integers.CanSubtract(x.Bits, y.Bits) && Set(ref result, x.Bits - y.Bits)
            : BothFloat(ref x, ref y, out double a, out double b) && Set(ref result, a - b);

    [MethodImpl(Inlined)]
    public static bool Multiply(ref Value result, ref Value x, ref Value y) =>
        x.IsInteger && y.IsInteger
            ? Integers.CanMultiply(x.Bits, y.Bits) && Set(ref result, x.Bits * y.Bits)
            : BothFloat(ref x, ref y, out double a, out double b) && Set(ref result, a * b);

    /// <remarks><c>x - 0</c> is not <c>x + 0</c> for -0.0.</remarks>
    [MethodImpl(Inlined)]
    public static bool AddTo(ref Value result, ref Value x, long number) =>
        x.IsInteger
            ? Integers.CanAdd(x.Bits, number) && Set(ref result, x.Bits + number)
            : x.IsFloat && number != 0 && Set(ref result, x.Float + number);

    /// <remarks>Integers that are not exact as floats must be rounded only once, after the division.</remarks>
    private static bool Divide(ref Value result, ref Value x, ref Value y) =>
        !IsLarge(ref x)
        && !IsLarge(ref y)
        && BothFloat(ref x, ref y, out double a, out double b)
        && b != 0
        && Set(ref result, a / b);

    [MethodImpl(Inlined)]
    private static bool OnIntegers(ref Value result, long x, long y, Opcode operation) =>
        operation switch
        {
            Opcode.Floordiv => Integers.CanDivide(x, y) && Set(ref result, Integers.FloorDivide(x, y)),
            Opcode.Mod => Integers.CanDivide(x, y) && Set(ref result, Integers.Remainder(x, y)),
            Opcode.Shlv => Integers.CanShiftLeft(x, y) && Set(ref result, x << (int)y),
            Opcode.Shrv => Integers.CanShiftRight(x, y) && Set(ref result, x >> (int)y),
            Opcode.Andv => Set(ref result, x & y),
            Opcode.Orv => Set(ref result, x | y),
            Opcode.Xorv => Set(ref result, x ^ y),
            _ => false,
        };

    [MethodImpl(Inlined)]
    public static bool Negate(ref Value result, ref Value x) =>
        x.IsInteger ? x.Bits != long.MinValue && Set(ref result, -x.Bits) : x.IsFloat && Set(ref result, -x.Float);

    private static bool AddToTotal(ref Value result, ref Value total, Value item)
    {
        if (!((RunningTotal)total.Ref!).TryAddInline(item))
            return false;
        Copy(ref result, ref total);
        return true;
    }

    [MethodImpl(Inlined)]
    private static bool Set(ref Value result, long number)
    {
        result = new Value(Value.IntegerTag, number);
        return true;
    }

    [MethodImpl(Inlined)]
    private static bool Set(ref Value result, double number)
    {
        result = new Value(Value.FloatTag, BitConverter.DoubleToInt64Bits(number));
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool IsLarge(ref Value number) =>
        number.Ref == Value.IntegerTag && Math.Abs(number.Bits / 2) >= 1L << 52;

    [MethodImpl(Inlined)]
    private static bool BothFloat(ref Value x, ref Value y, out double a, out double b)
    {
        b = 0;
        return TryFloat(ref x, out a) && TryFloat(ref y, out b);
    }

    [MethodImpl(Inlined)]
    private static bool TryFloat(ref Value x, out double number)
    {
        number = x.Ref == Value.FloatTag ? x.Float : x.Bits;
        return x.Ref == Value.FloatTag || x.Ref == Value.IntegerTag;
    }

    /// <summary>EQV … GE.</summary>
    [MethodImpl(Inlined)]
    public static int Compare(ref Value x, ref Value y, Opcode comparison) =>
        comparison is Opcode.Eqv or Opcode.Ne
            ? TestEquality(ref x, ref y, OutcomesOf(comparison))
            : TestOrder(ref x, ref y, OutcomesOf(comparison));

    /// <summary>Returns the outcomes for which a comparison is true.</summary>
    [MethodImpl(Inlined)]
    public static int OutcomesOf(Opcode comparison) =>
        comparison switch
        {
            Opcode.Eqv => Equal,
            Opcode.Ne => ~Equal,
            Opcode.Ltv => Less,
            Opcode.Le => Less | Equal,
            Opcode.Gtv => Greater,
            _ => Greater | Equal,
        };

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int TestEquality(ref Value x, ref Value y, int outcomes) =>
        Test(Relate(ref x, ref y, isEquality: true), outcomes);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int TestOrder(ref Value x, ref Value y, int outcomes) =>
        Test(Relate(ref x, ref y, isEquality: false), outcomes);

    [MethodImpl(Inlined)]
    private static int Test(int relation, int outcomes) =>
        relation == Unknown ? -1
        : (relation & outcomes) != 0 ? 1
        : 0;

    [MethodImpl(Inlined)]
    private static int Relate(ref Value x, ref Value y, bool isEquality)
    {
        if (x.IsInteger && y.IsInteger)
            return x.Bits < y.Bits ? Less
                : x.Bits > y.Bits ? Greater
                : Equal;
        if (x.Ref is string { Length: <= FreeLength } left && y.Ref is string right)
            return RelateStrings(left, right, isEquality);
        if (!BothFloat(ref x, ref y, out double a, out double b))
            return RelateObjects(x, y, isEquality);
        if (IsLarge(ref x) || IsLarge(ref y))
            return Unknown;
        return a < b ? Less
            : a > b ? Greater
            : a == b ? Equal
            : Unequal;
    }

    /// <summary>Most unequal strings differ in their length or first character, which saves a call.</summary>
    [MethodImpl(Inlined)]
    public static bool AreEqual(string left, string right) =>
        ReferenceEquals(left, right)
        || left.Length == right.Length && left.GetPinnableReference() == right.GetPinnableReference() && left == right;

    private static int RelateObjects(Value x, Value y, bool isEquality)
    {
        if (x.Ref is string text && y.Ref is string other)
            return isEquality && text.Length != other.Length ? Unequal : Unknown;
        if (x.Ref is TupleObject left)
            return y.Ref is TupleObject right ? RelateTuples(left, right, isEquality) : Unknown;
        if (!isEquality && x.Ref is InstanceObject { Payload.IsBound: false })
            return Unknown;
        if (PlainData.CompareFreely(x, y) is not HeapObject.Unordered and var order)
            return order < 0 ? Less
                : order > 0 ? Greater
                : Equal;
        if (isEquality && RelateByIdentity(x, y) is not Unknown and var relation)
            return relation;
        (Value a, Value b) = (PlainValueOf(x), PlainValueOf(y));
        return a.IsBoolean || b.IsBoolean || a.Ref != x.Ref || b.Ref != y.Ref
            ? RelateScalars(a, b, isEquality)
            : Unknown;

        // A member of an IntEnum or StrEnum compares as its value.
        [MethodImpl(Inlined)]
        static Value PlainValueOf(Value value) =>
            value.Ref is InstanceObject { Payload.IsBound: true } item && !item.Class.Has(Comparisons)
                ? item.Payload
                : value;
    }

    private static int RelateTuples(TupleObject left, TupleObject right, bool isEquality)
    {
        if (left.Count > FreeFields || left.Class.Has(Comparisons) || right.Class.Has(Comparisons))
            return Unknown;
        ReadOnlySpan<Value> items = left.Items,
            others = right.Items;
        for (int index = 0; index < items.Length && index < others.Length; index++)
            if (RelateScalars(items[index], others[index], isEquality) is not Equal and var relation)
                return relation;
        return items.Length < others.Length ? Less
            : items.Length > others.Length ? Greater
            : Equal;
    }

    /// <summary>Relates two integers or booleans, two floats that are not NaN, or two short strings.</summary>
    [MethodImpl(Inlined)]
    private static int RelateScalars(Value x, Value y, bool isEquality) =>
        x.IsIntegral && y.IsIntegral
            ? x.Bits < y.Bits
                ? Less
                : x.Bits > y.Bits
                    ? Greater
                    : Equal
            : x.Ref is string { Length: <= FreeLength } left && y.Ref is string right
                ? RelateStrings(left, right, isEquality)
                : x.IsFloat && y.IsFloat
                    ? x.Float < y.Float
                        ? Less
                        : x.Float > y.Float
                            ? Greater
                            : x.Float == y.Float
                                ? Equal
                                : Unknown
                    : Unknown;

    [MethodImpl(Inlined)]
    private static int RelateStrings(string left, string right, bool isEquality) =>
        AreEqual(left, right) ? Equal
        : isEquality ? Unequal
        : PlainData.CompareStrings(left, right) < 0 ? Less
        : Greater;

    /// <summary>Equality of None, functions, and instances and classes that do not define it.</summary>
    private static int RelateByIdentity(Value x, Value y)
    {
        return IsOnlyItself(x) && (IsOnlyItself(y) || y.Object is null) || IsOnlyItself(y) && x.Object is null
            ? x.Ref == y.Ref
                ? Equal
                : Unequal
            : Unknown;

        [MethodImpl(Inlined)]
        static bool IsOnlyItself(Value value) =>
            value.IsNone
            || value.Ref is InstanceObject { Payload.IsBound: false } or ClassObject or FunctionObject
                && !value.Object!.Class.Has(ClassTraits.Equality | ClassTraits.Inequality);
    }

    /// <summary>IS, unless the operands can be of a type whose equal values count as the same object.</summary>
    [MethodImpl(Inlined)]
    public static int AreIdentical(ref Value x, ref Value y) =>
        x.Ref == y.Ref
            ? x.Bits == y.Bits
                ? 1
                : 0
            : x.Ref is string or TupleObject or BytesObject or BigIntegerObject && x.Ref.GetType() == y.Ref?.GetType()
                ? -1
                : 0;

    [MethodImpl(Inlined)]
    public static int Truth(ref Value x) =>
        x.IsBoolean || x.IsInteger || x.IsNone
            ? x.Bits != 0
                ? 1
                : 0
            : TruthOfAny(ref x);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int TruthOfAny(ref Value x) =>
        x.Ref is InstanceObject { Payload.IsBound: false } item
        && !item.Class.Has(ClassTraits.Truth | ClassTraits.Length)
            ? 1
        : !Conditions.TryTruth(x, out bool truth) ? -1
        : truth ? 1
        : 0;

    /// <summary>IN.</summary>
    public static int Contains(ref Value item, object? container)
    {
        int place = container switch
        {
            DictObject dict when !dict.Class.Has(ClassTraits.Contains) => dict.FindFast(ref item),
            SetObject set when !set.Class.Has(ClassTraits.Contains) => set.FindFast(ref item),
            TupleObject { Count: <= 8, Class.IsBuiltIn: true } tuple => FindAmongFew(tuple.Items, ref item),
            ListObject { Length: <= 8, Class.IsBuiltIn: true } list => FindAmongFew(list.Items, ref item),
            string { Length: <= FreeSearch } text when item.Ref is string { Length: 1 } one => text.IndexOf(one[0]),
            _ => -2,
        };
        return place >= 0 ? 1 : place + 1;
    }

    /// <returns>The index, -1 if the item is absent, or -2 if a comparison needs the machine.</returns>
    private static int FindAmongFew(ReadOnlySpan<Value> items, ref Value item)
    {
        // A NaN is found by identity, although it equals nothing. Comparing several tuples takes too long to be free.
        if (item.IsFloat || item.Ref is TupleObject)
            return -2;
        for (int index = 0; index < items.Length; index++)
            if (
                Relate(ref item, ref Unsafe.AsRef(in items[index]), isEquality: true) is var relation
                && relation is Equal or Unknown
            )
                return relation == Equal ? index : -2;
        return -1;
    }
}
