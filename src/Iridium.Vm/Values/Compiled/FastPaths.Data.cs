using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Floats, bitwise operations, short strings and small collections.</remarks>
internal static unsafe partial class FastPaths
{
    /// <summary>The longest strings that can be searched, and compared or copied, without extra fuel.</summary>
    private const int FreeSearch = 31, FreeLength = 63;

    /// <summary>Comparison outcomes as bit flags. An operator is the set of outcomes for which it is true.</summary>
    private const int Unknown = 0, Less = 1, Equal = 2, Greater = 4, Unequal = 8;

    /// <summary>EQV … GE.</summary>
    [MethodImpl(Inlined)]
    public static bool Compare(ref Value r, int a, int b, int c, Opcode comparison)
    {
        int relation = Relate(ref At(ref r, b), ref At(ref r, c), comparison is Opcode.Eqv or Opcode.Ne);
        if (relation == Unknown) return false;
        At(ref r, a) = 0 != (relation & comparison switch
        {
            Opcode.Eqv => Equal,
            Opcode.Ne => ~Equal,
            Opcode.Ltv => Less,
            Opcode.Le => Less | Equal,
            Opcode.Gtv => Greater,
            _ => Greater | Equal,
        });
        return true;
    }

    private static int Relate(ref Value x, ref Value y, bool isEquality)
    {
        if (x.Ref is string { Length: <= FreeLength } left && y.Ref is string right)
            return left == right ? Equal : isEquality ? Unequal : PlainData.CompareStrings(left, right) < 0 ? Less : Greater;
        if (!BothFloat(ref x, ref y, out double a, out double b) || IsLarge(ref x) || IsLarge(ref y)) return Unknown;
        return a < b ? Less : a > b ? Greater : a == b ? Equal : Unequal;
    }

    /// <returns>1 for true, 0 for false, or -1 if a method must be called.</returns>
    [MethodImpl(Inlined)]
    public static int Truth(ref Value r, int a)
    {
        ref Value x = ref At(ref r, a);
        if (x.Ref != Value.BooleanTag && x.Ref != Value.IntegerTag && x.Ref != Value.NoneTag) return TruthOfObject(ref x);
        return x.Bits != 0 ? 1 : 0;
    }

    private static int TruthOfObject(ref Value x) => !ValueMachine.TryTruth(x, out bool truth) ? -1 : truth ? 1 : 0;

    [MethodImpl(Inlined)]
    public static bool Not(ref Value r, int a, int b)
    {
        int truth = Truth(ref r, b);
        if (truth >= 0) At(ref r, a) = truth == 0;
        return truth >= 0;
    }

    /// <summary>ADDV … ADDIV.</summary>
    public static bool Arithmetic(ref Value r, Op* op) => op->Plain switch
    {
        Opcode.Addv => Add(ref r, op->A, op->B, op->C),
        Opcode.Subv => Subtract(ref r, op->A, op->B, op->C),
        Opcode.Mulv => Multiply(ref r, op->A, op->B, op->C),
        Opcode.Divv => Divide(ref r, op->A, op->B, op->C),
        Opcode.Floordiv => FloorDivide(ref r, op->A, op->B, op->C),
        Opcode.Mod => Remainder(ref r, op->A, op->B, op->C),
        Opcode.Addiv => AddTo(ref r, op->A, op->B, op->D),
        Opcode.Pow => Square(ref r, op->A, op->B, op->C),
        >= Opcode.Shlv and <= Opcode.Xorv => Bitwise(ref r, op->A, op->B, op->C, op->Plain),
        _ => false,
    };

    /// <remarks>A power raises on overflow, whereas a product becomes infinite.</remarks>
    private static bool Square(ref Value r, int a, int b, int c) =>
        IsInteger(ref r, c) && Bits(ref r, c) == 2 && (IsInteger(ref r, b) || Math.Abs(At(ref r, b).Float) < 1e150)
        && Multiply(ref r, a, b, b);

    /// <summary>SHLV … XORV.</summary>
    [MethodImpl(Inlined)]
    public static bool Bitwise(ref Value r, int a, int b, int c, Opcode operation)
    {
        if (!AreIntegers(ref r, b, c)) return false;
        (long x, long y) = (At(ref r, b).Bits, At(ref r, c).Bits);
        if (operation is Opcode.Shlv or Opcode.Shrv && (ulong)y > 63) return false;
        if (operation == Opcode.Shlv && x << (int)y >> (int)y != x) return false;
        At(ref r, a) = operation switch
        {
            Opcode.Shlv => x << (int)y,
            Opcode.Shrv => x >> (int)y,
            Opcode.Andv => x & y,
            Opcode.Orv => x | y,
            _ => x ^ y,
        };
        return true;
    }

    /// <remarks><c>x - 0</c> is not <c>x + 0</c> for -0.0.</remarks>
    private static bool AddToFloat(ref Value result, ref Value x, int number)
    {
        if (!x.IsFloat || number == 0) return false;
        result = x.Float + number;
        return true;
    }

    /// <summary>IN and NOTIN.</summary>
    public static bool Contains(ref Value r, int a, int b, int c, Opcode request)
    {
        ref Value item = ref At(ref r, b);
        int place = At(ref r, c).Ref switch
        {
            DictObject { Class.IsBuiltIn: true } dict => dict.FindFast(ref item),
            SetObject { Class.IsBuiltIn: true } set => set.FindFast(ref item),
            string { Length: <= FreeSearch } text when item.Ref is string { Length: 1 } one => text.IndexOf(one[0]),
            _ => -2,
        };
        if (place == -2) return false;
        At(ref r, a) = place >= 0 == (request == Opcode.In);
        return true;
    }

    private static bool GetAt(ValueMachine machine, ref Value result, object? source, long index)
    {
        if (source is TupleObject tuple && tuple.Shape == machine.TupleShape && (ulong)index < (ulong)tuple.Count)
            Store(ref result, ref Unsafe.AsRef(in tuple.Items[(int)index]));
        else if (source is string text && (ulong)index < (ulong)text.Length && machine.Meter.CodePoints.IsSimple(text))
            result = CodePoints.Of(text[(int)index]);
        else return false;
        return true;
    }

    /// <summary>
    /// NEXT and UNPACK into two registers. The intermediate tuple is charged for but never allocated.
    /// </summary>
    public static bool NextPair(ref Value r, ValueMachine machine, int a, int b)
    {
        long bytes = TupleObject.BytesFor(2);
        ref Value first = ref At(ref r, a);
        bool isTaken = machine.Meter.HasRoom(bytes) && At(ref r, b).Ref switch
        {
            IteratorObject iterator => iterator.TryTakePair(ref first, ref Unsafe.Add(ref first, 1)),
            NativeIterator native => native.TryTakePair(ref first, ref Unsafe.Add(ref first, 1)),
            _ => false,
        };
        if (isTaken) machine.Meter.TakeFromRoom(bytes);
        return isTaken;
    }

    public static bool Tuple(ref Value r, ValueMachine machine, int a, int b, int count)
    {
        // A longer one costs fuel.
        if (count is 0 or > 16 || !machine.Meter.HasRoom(TupleObject.BytesFor(count))) return false;
        machine.Meter.TakeFromRoom(TupleObject.BytesFor(count));
        At(ref r, a) = new TupleObject(MemoryMarshal.CreateReadOnlySpan(ref At(ref r, b), count));
        return true;
    }

    /// <summary>FORMAT without a conversion or format specification.</summary>
    public static bool Format(ref Value r, int a, int b)
    {
        if (ValueMachine.StringOf(At(ref r, b)) is not { } text) return false;
        At(ref r, a) = text;
        return true;
    }
}
