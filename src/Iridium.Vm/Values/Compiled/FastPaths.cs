using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// The fast paths of both engines: common cases of common instructions, with the same result, fuel and memory as
/// <see cref="ValueMachine.Execute"/>. A method that returns false has changed nothing, and none throws. The JIT
/// inlines the short ones with constant registers.
/// </summary>
/// <remarks>Registers are byte offsets into the window <c>r</c>, as in <see cref="Op"/>.</remarks>
internal static unsafe partial class FastPaths
{
    private const MethodImplOptions Inlined = MethodImplOptions.AggressiveInlining;

    [MethodImpl(Inlined)]
    public static ref Value At(ref Value r, int register) => ref Unsafe.AddByteOffset(ref r, (nint)register);

    [MethodImpl(Inlined)]
    public static void Move(ref Value r, int a, int b) => Copy(ref At(ref r, a), ref At(ref r, b));

    [MethodImpl(Inlined)]
    public static void Constant(ref Value r, ValueMachine machine, int a, int number) =>
        Copy(ref At(ref r, a), ref Item(machine.Constants, number));

    [MethodImpl(Inlined)]
    public static void Integer(ref Value r, int a, long number) => At(ref r, a) = new Value(Value.IntegerTag, number);

    [MethodImpl(Inlined)]
    public static void Float(ref Value r, int a, long bits) => At(ref r, a) = new Value(Value.FloatTag, bits);

    [MethodImpl(Inlined)]
    public static void Boolean(ref Value r, int a, long truth) => At(ref r, a) = new Value(Value.BooleanTag, truth);

    [MethodImpl(Inlined)]
    public static void None(ref Value r, int a) => At(ref r, a) = new Value(Value.NoneTag, 0);

    [MethodImpl(Inlined)]
    public static void Clear(ref Value r, int a) => At(ref r, a) = default;

    [MethodImpl(Inlined)]
    public static bool GetGlobal(ref Value r, ValueMachine machine, int a, int slot)
    {
        ref Value global = ref Item(machine.Globals, slot);
        if (global.Ref is null)
        {
            global = ref Item(machine.BuiltIns, slot);
            if (global.Ref is null) return false;
        }
        Copy(ref At(ref r, a), ref global);
        return true;
    }

    [MethodImpl(Inlined)]
    public static void SetGlobal(ref Value r, ValueMachine machine, int a, int slot) =>
        Copy(ref Item(machine.Globals, slot), ref At(ref r, a));

    [MethodImpl(Inlined)]
    public static bool GetCell(ref Value r, int a, int b)
    {
        if (At(ref r, b).Ref is not CellObject cell || cell.Content.Ref is null) return false;
        Copy(ref At(ref r, a), ref cell.Content);
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool SetCell(ref Value r, int a, int b)
    {
        if (At(ref r, a).Ref is not CellObject cell) return false;
        Copy(ref cell.Content, ref At(ref r, b));
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool IsBound(ref Value r, int a) => At(ref r, a).Ref is not null;

    [MethodImpl(Inlined)]
    public static bool IsReadable(ref Value r, int a) => At(ref r, a).Ref is not (null or GrowingString);

    [MethodImpl(Inlined)]
    public static bool IsInteger(ref Value r, int a) => At(ref r, a).Ref == Value.IntegerTag;

    [MethodImpl(Inlined)]
    public static bool AreIntegers(ref Value r, int b, int c) => IsInteger(ref r, b) && IsInteger(ref r, c);

    [MethodImpl(Inlined)]
    public static long Bits(ref Value r, int a) => At(ref r, a).Bits;

    [MethodImpl(Inlined)]
    public static bool Add(ref Value r, int a, int b, int c)
    {
        ref Value x = ref At(ref r, b);
        ref Value y = ref At(ref r, c);
        if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) return AddFloats(ref At(ref r, a), ref x, ref y);
        long sum = x.Bits + y.Bits;
        if (((x.Bits ^ sum) & (y.Bits ^ sum)) < 0) return false;
        At(ref r, a) = new Value(Value.IntegerTag, sum);
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool Subtract(ref Value r, int a, int b, int c)
    {
        ref Value x = ref At(ref r, b);
        ref Value y = ref At(ref r, c);
        if (x.Ref != Value.IntegerTag || y.Ref != Value.IntegerTag) return SubtractFloats(ref At(ref r, a), ref x, ref y);
        long difference = x.Bits - y.Bits;
        if (((x.Bits ^ y.Bits) & (x.Bits ^ difference)) < 0) return false;
        At(ref r, a) = new Value(Value.IntegerTag, difference);
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool Multiply(ref Value r, int a, int b, int c)
    {
        ref Value x = ref At(ref r, b);
        ref Value y = ref At(ref r, c);
        return x.Ref == Value.IntegerTag && y.Ref == Value.IntegerTag
            ? Multiply(ref At(ref r, a), x.Bits, y.Bits) : MultiplyFloats(ref At(ref r, a), ref x, ref y);
    }

    [MethodImpl(Inlined)]
    public static bool MultiplyBy(ref Value r, int a, int b, long factor) =>
        IsInteger(ref r, b) && Multiply(ref At(ref r, a), At(ref r, b).Bits, factor);

    [MethodImpl(Inlined)]
    private static bool Multiply(ref Value result, long x, long y)
    {
        long high = Math.BigMul(x, y, out long product);
        if (high != product >> 63) return false;
        result = new Value(Value.IntegerTag, product);
        return true;
    }

    public static bool Divide(ref Value r, int a, int b, int c)
    {
        // Integers that are not exact as floats must be rounded only once, after the division.
        if (IsLarge(ref At(ref r, b)) || IsLarge(ref At(ref r, c))) return false;
        if (!BothFloat(ref At(ref r, b), ref At(ref r, c), out double x, out double y) || y == 0) return false;
        At(ref r, a) = x / y;
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool FloorDivide(ref Value r, int a, int b, int c) =>
        IsInteger(ref r, c) && At(ref r, c).Bits > 0 && FloorDivideBy(ref r, a, b, At(ref r, c).Bits);

    [MethodImpl(Inlined)]
    public static bool FloorDivideBy(ref Value r, int a, int b, long divisor)
    {
        if (!IsInteger(ref r, b)) return false;
        long number = At(ref r, b).Bits;
        long quotient = number / divisor;
        if (number < 0 && quotient * divisor != number) quotient--;
        At(ref r, a) = new Value(Value.IntegerTag, quotient);
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool Remainder(ref Value r, int a, int b, int c) =>
        IsInteger(ref r, c) && At(ref r, c).Bits > 0 && RemainderBy(ref r, a, b, At(ref r, c).Bits);

    [MethodImpl(Inlined)]
    public static bool RemainderBy(ref Value r, int a, int b, long divisor)
    {
        if (!IsInteger(ref r, b)) return false;
        long rest = At(ref r, b).Bits % divisor;
        At(ref r, a) = new Value(Value.IntegerTag, rest < 0 ? rest + divisor : rest);
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool AddTo(ref Value r, int a, int b, int number)
    {
        ref Value x = ref At(ref r, b);
        long sum = x.Bits + number;
        if (x.Ref != Value.IntegerTag) return AddToFloat(ref At(ref r, a), ref x, number);
        if (((x.Bits ^ sum) & (number ^ sum)) < 0) return false;
        At(ref r, a) = new Value(Value.IntegerTag, sum);
        return true;
    }

    /// <summary>IS and ISNOT, unless both operands are of a type whose equal values count as the same object.</summary>
    [MethodImpl(Inlined)]
    public static bool Is(ref Value r, int a, int b, int c, Opcode test)
    {
        ref Value x = ref At(ref r, b);
        ref Value y = ref At(ref r, c);
        if (y.Ref != Value.NoneTag && x.Ref is string or TupleObject or BytesObject or ByteArrayObject or BigIntegerObject) return false;
        At(ref r, a) = (x.Ref == y.Ref && x.Bits == y.Bits) == (test == Opcode.Is);
        return true;
    }

    /// <returns>1 for an item, 0 at the end, or -1 if the fast path does not apply.</returns>
    [MethodImpl(Inlined)]
    public static int Next(ref Value r, int a, int b)
    {
        if (At(ref r, b).Ref is not IteratorObject iterator) return -1;
        if (iterator.Kind == IteratorKind.Range)
        {
            if (iterator.Expected <= 0) return 0;
            iterator.Expected--;
            At(ref r, a) = new Value(Value.IntegerTag, iterator.Position);
            iterator.Position += iterator.Step;
            return 1;
        }
        if (iterator.Kind != IteratorKind.List || iterator.Source.Ref is not ListObject list
            || (ulong)iterator.Position >= (ulong)list.Length)
            return NextOfOther(iterator, ref At(ref r, a));
        Copy(ref At(ref r, a), ref Item(list.Array, (int)iterator.Position++));
        return 1;
    }

    private static int NextOfOther(IteratorObject iterator, ref Value item) => iterator.TryTakePlain(ref item) ? 1 : iterator.TryEnd() ? 0 : -1;

    /// <summary>ITER over built-in data or a generator.</summary>
    public static bool Iterate(ref Value r, ValueMachine machine, int a, int b)
    {
        Value source = At(ref r, b);
        if (source.Object is { Class.IsBuiltIn: false } || !machine.Meter.HasRoom(ValueMachine.IteratorBytes)) return false;
        if (IteratorObject.Over(source) is { } iterator)
        {
            machine.Meter.TakeFromRoom(ValueMachine.IteratorBytes);
            At(ref r, a) = iterator;
        }
        else if (source.Ref is IteratorObject || source.Ref is GeneratorObject generator && generator.Class == Classes.Generator) Copy(ref At(ref r, a), ref source);
        else return false;
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool Negate(ref Value r, int a, int b)
    {
        ref Value x = ref At(ref r, b);
        if (x.IsInteger && x.Bits != long.MinValue) At(ref r, a) = -x.Bits;
        else if (x.IsFloat) At(ref r, a) = -x.Float;
        else return false;
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool GetAttribute(ref Value r, ValueMachine machine, int a, int b, int cache)
    {
        InlineCache found = CacheOf(machine, cache);
        if (At(ref r, b).Ref is not InstanceObject instance || found.SlotShape != instance.Shape)
            return ReadCached(machine, found, ref At(ref r, a), At(ref r, b));
        Copy(ref At(ref r, a), ref Item(instance.Slots, found.Slot));
        return true;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool ReadCached(ValueMachine machine, InlineCache caches, ref Value result, Value target)
    {
        if (target.Object is not { } item || caches.For(item.Shape)?.Read(machine, item) is not { IsBound: true } found) return false;
        Store(ref result, ref found);
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool SetAttribute(ref Value r, ValueMachine machine, int a, int b, int cache)
    {
        if (At(ref r, a).Ref is not InstanceObject instance || CacheOf(machine, cache).For(instance.Shape) is not { } found
            || (uint)found.Slot >= (uint)instance.Slots.Length)
            return false;
        if (found.After != instance.Shape) instance.Shape = found.After!;
        Copy(ref Item(instance.Slots, found.Slot), ref At(ref r, b));
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool Method(ref Value r, ValueMachine machine, int a, int b, int cache)
    {
        ref Value self = ref At(ref r, b);
        ref Value callee = ref At(ref r, a);
        InlineCache found = CacheOf(machine, cache);
        if (ShapeOf(machine, self) is not { } shape) return false;
        if (found.MethodShape != shape) return LoadCached(machine, found, shape, self, ref callee);
        Copy(ref Unsafe.Add(ref callee, 1), ref self);
        Copy(ref callee, ref found.Member);
        return true;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool LoadCached(ValueMachine machine, InlineCache caches, Shape shape, Value self, ref Value callee) =>
        caches.For(shape) is { } found && found.TryLoadCallee(machine, self, ref callee);

    [MethodImpl(Inlined)]
    public static bool Prelude(ref Value r, ValueMachine machine, int a, int cache)
    {
        ref Value member = ref CacheOf(machine, cache).Member;
        if (member.IsBound) Copy(ref At(ref r, a), ref member);
        return member.IsBound;
    }

    /// <summary>Returns the key for inline caches, or null for a number or None.</summary>
    [MethodImpl(Inlined)]
    internal static Shape? ShapeOf(ValueMachine machine, Value value) => value.Ref is string ? machine.StringShape : value.Object?.Shape;

    [MethodImpl(Inlined)]
    public static bool GetItem(ref Value r, ValueMachine machine, int a, int b, int c)
    {
        ref Value key = ref At(ref r, c);
        if (At(ref r, b).Ref is not ListObject list) return GetFromOther(machine, ref At(ref r, a), ref At(ref r, b), ref key);
        if (key.Ref != Value.IntegerTag || list.Shape != machine.ListShape) return false;
        long index = key.Bits;
        if (index < 0) index += list.Length;
        if ((ulong)index >= (ulong)list.Length) return false;
        Copy(ref At(ref r, a), ref Item(list.Array, (int)index));
        return true;
    }

    private static bool GetFromOther(ValueMachine machine, ref Value result, ref Value source, ref Value key)
    {
        if (source.Ref is not DictObject dict) return key.IsInteger && GetAt(machine, ref result, source.Ref, key.Bits);
        if (dict.Shape != machine.DictShape && dict.Class.Has(ClassTraits.GetItem)) return false;
        int place = dict.FindFast(ref key);
        if (place < 0) return false;
        Store(ref result, ref dict.ItemAt(place));
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool SetItem(ref Value r, ValueMachine machine, int a, int b, int c)
    {
        ref Value key = ref At(ref r, b);
        if (At(ref r, a).Ref is not ListObject list) return SetInDict(machine, ref At(ref r, a), ref key, ref At(ref r, c));
        if (key.Ref != Value.IntegerTag || list.Shape != machine.ListShape) return false;
        long index = key.Bits;
        if (index < 0) index += list.Length;
        if ((ulong)index >= (ulong)list.Length) return false;
        Copy(ref Item(list.Array, (int)index), ref At(ref r, c));
        return true;
    }

    private static bool SetInDict(ValueMachine machine, ref Value target, ref Value key, ref Value item)
    {
        if (target.Ref is not DictObject dict || dict.Shape != machine.DictShape && dict.Class.Has(ClassTraits.SetItem)) return false;
        int place = dict.FindFast(ref key);
        if (place < 0) return false;
        Copy(ref dict.ItemAt(place), ref item);
        return true;
    }

    public static bool Unpack(ref Value r, ValueMachine machine, int a, int b, int count)
    {
        ReadOnlySpan<Value> items;
        if (At(ref r, b).Ref is TupleObject tuple && (tuple.Shape == machine.TupleShape || !tuple.Class.Has(ClassTraits.Iteration))) items = tuple.Items;
        else if (At(ref r, b).Ref is ListObject list && list.Shape == machine.ListShape) items = list.Items;
        else return false;
        if (items.Length != count) return false;
        ref Value to = ref At(ref r, a);
        ref Value from = ref MemoryMarshal.GetReference(items);
        for (int item = 0; item < count; item++) Copy(ref Unsafe.Add(ref to, item), ref Unsafe.Add(ref from, item));
        return true;
    }

    [MethodImpl(Inlined)]
    public static bool Append(ref Value r, ValueMachine machine, int a, int b) =>
        At(ref r, a).Ref is ListObject list && TryAppend(machine, list, ref At(ref r, b));

    [MethodImpl(Inlined)]
    internal static ref Value Item(Value[] items, int index) =>
        ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(items), index);

    [MethodImpl(Inlined)]
    internal static InlineCache CacheOf(ValueMachine machine, int number) =>
        Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(
            Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(machine.Caches), number >> InlineCache.PageBits)),
            number & ((1 << InlineCache.PageBits) - 1));

    /// <summary>Copies between spans that do not overlap. For a few values, a loop is faster than the runtime's bulk copy.</summary>
    internal static void CopyAll(ReadOnlySpan<Value> from, Span<Value> to)
    {
        if (from.Length > 6) from.CopyTo(to);
        else for (int index = 0; index < from.Length; index++) Store(ref to[index], ref Unsafe.AsRef(in from[index]));
    }

    internal static Value[] ToArray(ReadOnlySpan<Value> items)
    {
        var array = new Value[items.Length];
        CopyAll(items, array);
        return array;
    }

    /// <summary>Skips the write barrier when the tag is unchanged, as when a number replaces a number.</summary>
    [MethodImpl(Inlined)]
    internal static void Copy(ref Value to, ref Value from)
    {
        if (to.Ref != from.Ref) Unsafe.AsRef(in to.Ref) = from.Ref;
        Unsafe.AsRef(in to.Bits) = from.Bits;
    }

    /// <summary>
    /// For a destination that held another type. Storing the integer tag as a constant needs no write barrier.
    /// </summary>
    [MethodImpl(Inlined)]
    internal static void Store(ref Value to, ref Value from)
    {
        if (from.Ref == Value.IntegerTag) to = new Value(Value.IntegerTag, from.Bits);
        else to = from;
    }

    public static bool IsLarge(ref Value number) => number.Ref == Value.IntegerTag && Math.Abs(number.Bits / 2) >= 1L << 52;

    [MethodImpl(Inlined)]
    private static bool AddFloats(ref Value result, ref Value x, ref Value y)
    {
        if (!BothFloat(ref x, ref y, out double a, out double b)) return x.Ref is RunningTotal && AddToTotal(ref result, ref x, y);
        result = a + b;
        return true;
    }

    private static bool AddToTotal(ref Value result, ref Value total, Value item)
    {
        if (!Unsafe.As<RunningTotal>(total.Ref!).TryAddInline(item)) return false;
        Copy(ref result, ref total);
        return true;
    }

    [MethodImpl(Inlined)]
    private static bool SubtractFloats(ref Value result, ref Value x, ref Value y)
    {
        if (!BothFloat(ref x, ref y, out double a, out double b)) return false;
        result = a - b;
        return true;
    }

    [MethodImpl(Inlined)]
    private static bool MultiplyFloats(ref Value result, ref Value x, ref Value y)
    {
        if (!BothFloat(ref x, ref y, out double a, out double b)) return false;
        result = a * b;
        return true;
    }

    [MethodImpl(Inlined)]
    internal static bool BothFloat(ref Value x, ref Value y, out double a, out double b)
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
}
