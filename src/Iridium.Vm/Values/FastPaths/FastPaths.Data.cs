using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <remarks>Attributes, items, iteration and small allocations.</remarks>
internal static unsafe partial class FastPaths
{
    /// <summary>The most items of a list or tuple that costs no fuel to create.</summary>
    public const int FreeItems = 16;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static Value ReadCached(ValueMachine machine, InlineCache caches, Value target) =>
        target.Object is { } item && caches.For(item.Shape) is { } cache ? cache.Read(machine, item) : default;

    public static bool SetAttribute(InlineCache caches, object? target, Value value)
    {
        if (target is not InstanceObject instance || caches.For(instance.Shape) is not { } found)
            return false;
        if ((uint)found.Slot >= (uint)instance.Capacity)
            return false;
        if (found.After != instance.Shape)
            instance.Shape = found.After!;
        ref Value slot = ref instance.SlotAt(found.Slot);
        if (slot.Ref == value.Ref)
            Put(ref slot, value);
        else
            Initialize(ref slot, value);
        return true;
    }

    /// <summary>METHOD and SPECIAL.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool LoadCached(ValueMachine machine, InlineCache caches, Value self, ref Value callee) =>
        ShapeOf(machine, self) is { } shape
        && caches.For(shape) is { } found
        && found.TryLoadCallee(machine, self, ref callee);

    /// <summary>Returns the key for inline caches, or null for a number or None.</summary>
    [MethodImpl(Inlined)]
    public static Shape? ShapeOf(ValueMachine machine, Value value) =>
        value.Ref is string ? machine.StringShape : value.Object?.Shape;

    [MethodImpl(Inlined)]
    public static InlineCache CacheOf(ValueMachine machine, int number) =>
        machine.Caches[number >> InlineCache.PageBits][number & ((1 << InlineCache.PageBits) - 1)];

    /// <summary>GETITEM.</summary>
    [MethodImpl(Inlined)]
    public static Value GetItem(ValueMachine machine, object? source, Value key) =>
        source is DictObject dict ? ItemOfDict(machine, dict, key)
        : key.IsInteger ? ItemOfSequence(machine, source, key.Bits)
        : default;

    [MethodImpl(Inlined)]
    public static Value ItemOfSequence(ValueMachine machine, object? source, long index)
    {
        if (source is not ListObject list)
            return ItemAt(machine, source, index);
        if (index < 0)
            index += list.Length;
        return list.Shape == machine.ListShape && (ulong)index < (ulong)list.Length ? list.Array[(int)index] : default;
    }

    /// <summary>GETITEM of a tuple or string.</summary>
    public static Value ItemAt(ValueMachine machine, object? source, long index)
    {
        if (source is TupleObject tuple && (tuple.Shape == machine.TupleShape || !tuple.Class.Has(ClassTraits.GetItem)))
        {
            ReadOnlySpan<Value> items = tuple.Items;
            if (index < 0)
                index += items.Length;
            return (ulong)index < (ulong)items.Length ? items[(int)index] : default;
        }
        if (source is not string text)
            return default;
        if (index < 0)
            index += text.Length;
        if ((ulong)index >= (ulong)text.Length || !machine.Heap.CodePoints.IsSimple(text))
            return default;
        char unit = text[(int)index];
        return unit <= '\xFF' || machine.Meter.TryTakeFreely(ValueMachine.StringBytes(1))
            ? CodePoints.Of(unit)
            : default(Value);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static Value ItemOfDict(ValueMachine machine, DictObject dict, Value key) =>
        (dict.Shape == machine.DictShape || !dict.Class.Has(ClassTraits.GetItem))
        && dict.FindFast(ref key) is >= 0 and var place
            ? dict.ItemAt(place)
            : default;

    /// <summary>
    /// GETITEM of a dict with a constant key. <see cref="Op.E"/> of the instruction is a hint for the search.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static Value ItemByName(ValueMachine machine, DictObject dict, Value key, Op* op) =>
        key.Ref is string name
        && (dict.Shape == machine.DictShape || !dict.Class.Has(ClassTraits.GetItem))
        && dict.FindWithHint(name, ref op->E) is >= 0 and var place
            ? dict.ItemAt(place)
            : default;

    /// <summary>SETITEM.</summary>
    [MethodImpl(Inlined)]
    public static bool SetItem(ValueMachine machine, object? target, ref Value key, ref Value item)
    {
        if (target is not ListObject list)
            return SetInDict(machine, target, ref key, ref item);
        long index = key.Bits < 0 ? key.Bits + list.Length : key.Bits;
        if (!key.IsInteger || list.Shape != machine.ListShape || (ulong)index >= (ulong)list.Length)
            return false;
        Copy(ref list.Array[(int)index], ref item);
        return true;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool SetInDict(ValueMachine machine, object? target, ref Value key, ref Value item) =>
        target is DictObject dict
        && (dict.Shape == machine.DictShape || !dict.Class.Has(ClassTraits.SetItem))
        && dict.TryPutFast(machine.Meter, ref key, item);

    /// <summary>SETADD.</summary>
    public static bool AddToSet(ValueMachine machine, object? target, ref Value key) =>
        target is SetObject set && set.TryPutFast(machine.Meter, ref key, default);

    /// <summary>DICTSET.</summary>
    public static bool AddToDict(ValueMachine machine, object? target, ref Value key, ref Value item) =>
        target is DictObject dict && dict.TryPutFast(machine.Meter, ref key, item);

    /// <summary>SLICE and GETITEM. The slice object is charged for but never allocated.</summary>
    public static Value SliceItem(ValueMachine machine, Value source, ref Value bounds) =>
        Slice(
            machine,
            source,
            bounds,
            Unsafe.Add(ref bounds, 1),
            Unsafe.Add(ref bounds, 2),
            ValueMachine.IteratorBytes
        );

    /// <summary>
    /// Takes a slice of a string, list or tuple, if the step is None or -1 and the result is small enough to cost no
    /// fuel.
    /// </summary>
    public static Value Slice(ValueMachine machine, Value source, Value from, Value to, Value step, long extraBytes)
    {
        // This path charges no fuel, so it must take only slices that the general path also copies for free.
        const int MaxBytes = 500;
        bool isReversed = step is { IsInteger: true, Bits: -1 };
        bool hasPlainBounds = (from.IsInteger || from.IsNone) && (to.IsInteger || to.IsNone);
        if (!hasPlainBounds || !(isReversed || step.IsNone))
            return default;
        var text = source.Ref as string;
        ReadOnlySpan<Value> items = default;
        if (source.Ref is ListObject list && list.Shape == machine.ListShape)
            items = list.Items;
        else if (source.Ref is TupleObject tuple && tuple.Shape == machine.TupleShape)
            items = tuple.Items;
        else if (text is null || !machine.Heap.CodePoints.IsSimple(text))
            return default;
        int length = text?.Length ?? items.Length;
        // The same items in their own order: from `start` on, and before `end`.
        (Value first, Value last, int shift) = isReversed ? (to, from, 1) : (from, to, 0);
        int start = first.IsNone ? 0 : Bound(first.Bits, length, shift),
            count = Math.Max(0, (last.IsNone ? length : Bound(last.Bits, length, shift)) - start);
        if (count == length && !isReversed && source.Ref is not ListObject)
            return machine.Meter.TryTakeFreely(extraBytes) ? source : default;
        long bytes = text is not null
            ? CodePoints.IsShared(text.AsSpan(start, count))
                ? 0
                : ValueMachine.StringBytes(count)
            : source.Ref is ListObject
                ? ListObject.BytesFor(count)
                : TupleObject.BytesFor(count);
        if (bytes > MaxBytes || !machine.Meter.HasRoom(bytes + extraBytes))
            return default;
        machine.Meter.TakeFromRoom(bytes + extraBytes);
        if (text is not null)
            return count == 1 ? CodePoints.Of(text[start])
                : isReversed ? Reverse(text.AsSpan(start, count))
                : text.Substring(start, count);
        if (source.Ref is TupleObject && !isReversed)
            return count == 0 ? TupleObject.Empty : new TupleObject(items.Slice(start, count));
        var copy = new Value[count];
        for (int index = 0; index < count; index++)
            Initialize(ref copy[isReversed ? count - 1 - index : index], items[start + index]);
        return source.Ref is ListObject ? new ListObject(copy) : new TupleObject(copy);

        static int Bound(long index, int length, int shift) =>
            (int)Math.Clamp(index < 0 ? index + length : index, -shift, length - shift) + shift;

        [Bounded("The part has at most MaxBytes.")]
        static string Reverse(ReadOnlySpan<char> part) => string.Create(part.Length, part, static (reversed, part) =>
            {
                part.CopyTo(reversed);
                reversed.Reverse();
            });
    }

    public static ListObject? NewList(ValueMachine machine, ref Value first, int count) =>
        count <= FreeItems && machine.Meter.TryTakeFreely(ListObject.BytesFor(count))
            ? new ListObject(count == 0 ? [] : ToArray(MemoryMarshal.CreateReadOnlySpan(ref first, count)))
            : null;

    /// <summary>LIST before a loop that appends one item for each of an iterator's.</summary>
    public static ListObject? NewListFor(ValueMachine machine, Value iterator) =>
        ListObject.CapacityFor(iterator) is var capacity && machine.Meter.TryTakeFreely(ListObject.BytesFor(capacity))
            ? new ListObject(capacity == 0 ? [] : new Value[capacity]) { Length = 0 }
            : null;

    public static TupleObject? NewTuple(ValueMachine machine, ref Value first, int count) =>
        count is > 0 and <= FreeItems && machine.Meter.TryTakeFreely(TupleObject.BytesFor(count))
            ? new TupleObject(MemoryMarshal.CreateReadOnlySpan(ref first, count))
            : null;

    public static CellObject? NewCell(ValueMachine machine, Value content) =>
        machine.Meter.TryTakeFreely(ValueMachine.IteratorBytes) ? new CellObject(content) : null;

    /// <summary>ITER over built-in data or a generator.</summary>
    /// <param name="isForLoop">
    /// Whether only a loop's NEXT will see the iterator, so that it can be used again once it has ended.
    /// </param>
    public static HeapObject? Iterate(ValueMachine machine, Value source, bool isForLoop)
    {
        IteratorKind kind = IteratorKind.List;
        if (source.Ref is not ListObject list || list.Shape != machine.ListShape)
        {
            if (source.Ref is IteratorObject iterator)
                return iterator;
            if (source.Ref is GeneratorObject generator)
                return generator.Class.IsBuiltIn && !generator.Body.Code.IsCoroutine ? generator : null;
            bool mayOverride = source.Ref is TupleObject tuple
                ? tuple.Class.Has(ClassTraits.Iteration)
                : source.Object is { Class.IsBuiltIn: false };
            if (mayOverride || !IteratorObject.TryClassify(ref source, out kind))
                return null;
        }
        // A spare iterator is charged too: snapshots omit it, so the price must not depend on it.
        if (!machine.Meter.TryTakeFreely(ValueMachine.IteratorBytes))
            return null;
        if (!isForLoop || machine.SpareIterator is not { } spare)
            return new IteratorObject(kind, source) { IsReusable = isForLoop };
        machine.SpareIterator = null;
        spare.Start(kind, source);
        return spare;
    }

    /// <summary>NEXT at the end of built-in data.</summary>
    public static bool TryEnd(ValueMachine machine, IteratorObject iterator)
    {
        if (!iterator.TryEnd())
            return false;
        if (iterator.IsReusable)
            machine.SpareIterator = iterator;
        return true;
    }

    /// <summary>
    /// NEXT and UNPACK into two registers. The intermediate tuple is charged for but never allocated.
    /// </summary>
    public static bool NextPair(ValueMachine machine, object? source, ref Value first)
    {
        long bytes = TupleObject.BytesFor(2);
        // The second item can be a new tuple itself.
        bool isTaken =
            machine.Meter.HasRoom(2 * bytes)
            && new Value(source, 0).Object?.TryTakePair(machine.Meter, ref first, ref Unsafe.Add(ref first, 1)) == true;
        if (isTaken)
            machine.Meter.TakeFromRoom(bytes);
        return isTaken;
    }

    /// <summary>
    /// Returns the first item of a tuple or list that has the right length for UNPACK, or a null reference.
    /// </summary>
    public static ref Value ItemsToUnpack(ValueMachine machine, object? source, int count)
    {
        if (source is TupleObject tuple && tuple.Count == count)
        {
            if (tuple.Shape == machine.TupleShape || !tuple.Class.Has(ClassTraits.Iteration))
                return ref MemoryMarshal.GetReference(tuple.Items);
        }
        return ref source is ListObject list && list.Length == count && list.Shape == machine.ListShape
            ? ref MemoryMarshal.GetReference(list.Items)
            : ref Unsafe.NullRef<Value>();
    }

    public static bool Unpack(ValueMachine machine, ref Value first, object? source, int count)
    {
        ref Value items = ref ItemsToUnpack(machine, source, count);
        if (Unsafe.IsNullRef(ref items))
            return false;
        CopyRange(ref first, ref items, count);
        return true;
    }
}
