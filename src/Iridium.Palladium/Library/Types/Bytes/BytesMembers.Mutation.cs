using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <remarks>The methods that mutate a <c>bytearray</c>.</remarks>
internal static partial class BytesMembers
{
    private static void AddChanges(MemberTable table)
    {
        table.Add("__new__", "cls, source=, encoding=, errors=", NewArray);
        table.Add("__init__", "self, source=, encoding=, errors=", Initialize);
        table.Add("__setitem__", "self, key, value, /", RetriedCalls.WithIndex(SetItem));
        table.Add("__delitem__", "self, key, /", RetriedCalls.WithIndex(DeleteItem));
        table.Add("__iadd__", "self, value, /", (ref call) => Extend(ref call, call[0]));
        table.Add("__imul__", "self, value, /", (ref call) => call.Defer("repeat_in_place", call[0], call[1]));
        table.Add("append", "self, item, /", Append);
        table.Add("clear", "self, /", (ref call) => Replace(ref call, 0, Target(ref call).Count, []));
        table.Add("copy", "self, /", (ref call) => new ByteArrayObject(call.Meter, Self(ref call)));
        table.Add("extend", "self, iterable_of_ints, /", (ref call) => Extend(ref call, Value.None));
        table.Add("insert", "self, index, item, /", Insert);
        table.Add("pop", "self, index=-1, /", Pop);
        table.Add("remove", "self, value, /", Remove);
        table.Add("reverse", "self, /", Reverse);
    }

    private static ByteArrayObject Target(ref NativeCall call) => call.Object<ByteArrayObject>(0);

    private static Value NewArray(ref NativeCall call)
    {
        var type = call.Object<ClassObject>(0);
        if (!type.IsSubclassOf(Classes.ByteArray))
            throw ProgramErrors.Type($"{type.Name} is not a subtype of bytearray");
        if (TryRead(ref call, out ReadOnlySpan<byte> bytes))
            return new ByteArrayObject(call.Meter, bytes, type);
        return call.Machine.Outcome == NativeOutcome.Nothing ? call.Defer("bytes_from", Classes.ByteArray, call[1])
            : call.Machine.Outcome == NativeOutcome.Deferred ? call.Machine.TryDeferred("bytearray_of_call", type)
            : default;
    }

    private static Value Initialize(ref NativeCall call) =>
        TryRead(ref call, out ReadOnlySpan<byte> bytes)
            ? Replace(ref call, 0, Target(ref call).Count, bytes)
            : Iterables.Leave(ref call, 1);

    private static Value Replace(ref NativeCall call, int index, int count, scoped ReadOnlySpan<byte> bytes)
    {
        if (count != bytes.Length && MemoryView.ExistsOf(call.Machine, Target(ref call)))
            throw new ProgramError(ErrorKind.BufferError, "Existing exports of data: object cannot be re-sized");
        Target(ref call).Replace(call.Meter, index, count, bytes);
        return Value.None;
    }

    private static Value Append(ref NativeCall call) =>
        Replace(ref call, Target(ref call).Count, 0, [BytesLike.OneOf(call[1])]);

    private static Value Insert(ref NativeCall call)
    {
        int index = SliceIndexes.Insertion(call.Integer(1), Target(ref call).Count);
        return Replace(ref call, index, 0, [BytesLike.OneOf(call[2])]);
    }

    private static Value Extend(ref NativeCall call, Value result)
    {
        if (!BytesLike.TryGet(ref call, call[1], out ReadOnlySpan<byte> bytes))
            return Iterables.Leave(ref call, 1);
        Replace(ref call, Target(ref call).Count, 0, bytes);
        return result;
    }

    private static Value SetItem(ref NativeCall call)
    {
        ByteArrayObject array = Target(ref call);
        if (call[1].Ref is not SliceObject slice)
        {
            array.Bytes[IndexAt(ref call, array.Count)] = BytesLike.OneOf(call[2]);
            return Value.None;
        }
        if (!BytesLike.Is(call[2]) && !Iterables.IsIterable(call.Machine, call[2]))
            return call.TypeError("can assign only bytes, buffers, or iterables of ints in range(0, 256)");
        if (!BytesLike.TryGet(ref call, call[2], out ReadOnlySpan<byte> bytes))
            return Iterables.Leave(ref call, 2);
        SliceIndexes range = SliceIndexes.Of(slice, array.Count);
        if (range.Step == 1)
            return Replace(ref call, range.Start, range.Count, bytes);
        if (bytes.Length != range.Count)
            return call.ValueError(
                $"attempt to assign bytes of size {bytes.Length} to extended slice of size {range.Count}"
            );
        range.Assign(call.Meter, array.Bytes, bytes);
        return Value.None;
    }

    private static Value DeleteItem(ref NativeCall call)
    {
        ByteArrayObject array = Target(ref call);
        if (call[1].Ref is not SliceObject slice)
            return Replace(ref call, IndexAt(ref call, array.Count), 1, []);
        SliceIndexes range = SliceIndexes.Of(slice, array.Count);
        if (range.Step == 1)
            return Replace(ref call, range.Start, range.Count, []);
        // The array must not change before Replace has found that no view prevents it.
        Span<byte> bytes = call.Meter.ScratchCopy<byte>(array.Bytes);
        return Replace(ref call, 0, array.Count, bytes[..range.Remove(call.Meter, bytes)]);
    }

    private static Value Pop(ref NativeCall call)
    {
        ByteArrayObject array = Target(ref call);
        if (array.Count == 0)
            return call.Raise(ErrorKind.IndexError, "pop from empty bytearray");
        int place = SequenceItems.ResolveIndex(call[1], array.Count, "bytearray", "pop index out of range");
        long item = array.Bytes[place];
        Replace(ref call, place, 1, []);
        return item;
    }

    private static Value Remove(ref NativeCall call)
    {
        call.Work(Target(ref call).Count / 64);
        int index = Target(ref call).Bytes.IndexOf(BytesLike.OneOf(call[1]));
        return index < 0 ? call.ValueError("value not found in bytearray") : Replace(ref call, index, 1, []);
    }

    private static Value Reverse(ref NativeCall call)
    {
        call.Work(Target(ref call).Count / 64);
        Target(ref call).Bytes.Reverse();
        return Value.None;
    }
}
