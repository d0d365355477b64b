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
        if (x.IsInteger && y.IsInteger) return x.Bits < y.Bits ? Less : x.Bits > y.Bits ? Greater : Equal;
        if (!BothFloat(ref x, ref y, out double a, out double b)) return isEquality ? RelateByIdentity(x, y) : Unknown;
        if (IsLarge(ref x) || IsLarge(ref y)) return Unknown;
        return a < b ? Less : a > b ? Greater : a == b ? Equal : Unequal;
    }

    /// <summary>Equality of None, and of instances that do not define it.</summary>
    private static int RelateByIdentity(Value x, Value y)
    {
        return IsOnlyItself(x) && (IsOnlyItself(y) || y.Object is null) || IsOnlyItself(y) && x.Object is null
            ? x.Ref == y.Ref ? Equal : Unequal : Unknown;

        static bool IsOnlyItself(Value value) => value.IsNone
            || value.Ref is InstanceObject { Payload.IsBound: false } item && !item.Class.Has(ClassTraits.Equality | ClassTraits.Inequality);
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
    public static bool Square(ref Value r, int a, int b, int c) =>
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
            DictObject dict when !dict.Class.Has(ClassTraits.Contains) => dict.FindFast(ref item),
            SetObject set when !set.Class.Has(ClassTraits.Contains) => set.FindFast(ref item),
            TupleObject { Count: <= 8, Class.IsBuiltIn: true } tuple => FindAmongFew(tuple.Items, ref item),
            string { Length: <= FreeSearch } text when item.Ref is string { Length: 1 } one => text.IndexOf(one[0]),
            _ => -2,
        };
        if (place == -2) return false;
        At(ref r, a) = place >= 0 == (request == Opcode.In);
        return true;
    }

    /// <returns>The index, -1 if the item is absent, or -2 if a comparison needs the machine.</returns>
    private static int FindAmongFew(ReadOnlySpan<Value> items, ref Value item)
    {
        // A NaN is found by identity, although it equals nothing.
        if (item.IsFloat) return -2;
        for (int index = 0; index < items.Length; index++)
            if (Relate(ref item, ref Unsafe.AsRef(in items[index]), isEquality: true) is var relation && relation is Equal or Unknown)
                return relation == Equal ? index : -2;
        return -1;
    }

    /// <summary>CONST and GETITEM, for a dict and a string.</summary>
    public static bool ConstantItem(ref Value r, ValueMachine machine, Op* op)
    {
        if (At(ref r, op[1].B).Ref is not DictObject dict || Item(machine.Constants, op->D).Ref is not string key
            || dict.Shape != machine.DictShape && dict.Class.Has(ClassTraits.GetItem))
            return false;
        int place = dict.FindWithHint(key, ref op[1].E);
        if (place >= 0) Store(ref At(ref r, op[1].A), ref dict.ItemAt(place));
        return place >= 0;
    }

    /// <summary>An integer constant and GETITEM, for a sequence.</summary>
    public static bool IntegerItem(ref Value r, ValueMachine machine, Op* op)
    {
        long index = *(long*)&op->D;
        if (At(ref r, op[1].B).Ref is not ListObject list) return GetAt(machine, ref At(ref r, op[1].A), At(ref r, op[1].B).Ref, index);
        if (index < 0) index += list.Length;
        if (list.Shape != machine.ListShape || (ulong)index >= (ulong)list.Length) return false;
        Store(ref At(ref r, op[1].A), ref Item(list.Array, (int)index));
        return true;
    }

    /// <summary>SLICE and GETITEM. The slice object is charged for but never allocated.</summary>
    public static bool Slice(ref Value r, ValueMachine machine, int a, int source, int bounds) =>
        At(ref r, bounds + 2 * Op.Bytes).IsNone
        && TrySlice(machine, ref At(ref r, a), At(ref r, source), At(ref r, bounds), At(ref r, bounds + Op.Bytes), ValueMachine.IteratorBytes);

    /// <summary>Takes a slice of a string or a list, if the result is small enough to cost no fuel.</summary>
    internal static bool TrySlice(ValueMachine machine, ref Value result, Value source, Value from, Value to, long extraBytes)
    {
        const int MaxBytes = 500;
        var text = source.Ref as string;
        var list = source.Ref as ListObject;
        if (!(from.IsInteger || from.IsNone) || !(to.IsInteger || to.IsNone)) return false;
        if (text is null ? list?.Shape != machine.ListShape : !machine.Meter.CodePoints.IsSimple(text)) return false;
        int length = text?.Length ?? list!.Length;
        int start = from.IsNone ? 0 : Bound(from.Bits), count = Math.Max(0, (to.IsNone ? length : Bound(to.Bits)) - start);
        long bytes = text is null ? ListObject.BytesFor(count) : count <= 1 || count == length ? 0 : ValueMachine.StringBytes(count);
        if (bytes > MaxBytes || !machine.Meter.HasRoom(bytes + extraBytes)) return false;
        machine.Meter.TakeFromRoom(bytes + extraBytes);
        if (text is null) result = new ListObject(ToArray(list!.Items.Slice(start, count)));
        else result = count == 1 ? CodePoints.Of(text[start]) : text.Substring(start, count);
        return true;

        int Bound(long index) => (int)Math.Clamp(index < 0 ? index + length : index, 0, length);
    }

    /// <summary>LIST of a few items.</summary>
    public static bool List(ref Value r, ValueMachine machine, int a, int b, int count)
    {
        if (count > 16 || !machine.Meter.HasRoom(ListObject.BytesFor(count))) return false;
        machine.Meter.TakeFromRoom(ListObject.BytesFor(count));
        At(ref r, a) = new ListObject(count == 0 ? [] : ToArray(MemoryMarshal.CreateReadOnlySpan(ref At(ref r, b), count)));
        return true;
    }

    private static bool GetAt(ValueMachine machine, ref Value result, object? source, long index)
    {
        if (source is TupleObject tuple && (tuple.Shape == machine.TupleShape || !tuple.Class.Has(ClassTraits.GetItem)))
        {
            if (index < 0) index += tuple.Count;
            if ((ulong)index >= (ulong)tuple.Count) return false;
            Store(ref result, ref Unsafe.AsRef(in tuple.Items[(int)index]));
            return true;
        }
        if (source is not string text) return false;
        if (index < 0) index += text.Length;
        if ((ulong)index >= (ulong)text.Length || !machine.Meter.CodePoints.IsSimple(text)) return false;
        result = CodePoints.Of(text[(int)index]);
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
