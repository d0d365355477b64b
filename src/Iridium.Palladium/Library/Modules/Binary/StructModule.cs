using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>The <c>struct</c> module.</summary>
internal static class StructModule
{
    public static NativeModule Module { get; } =
        new(
            "_struct",
            new MemberTable
            {
                { "error", StructFormat.Error },
                { "calcsize", "format, /", (ref call) => Format(ref call).Size },
                { "pack", "format, /, *values", (ref call) => Pack(ref call, call.Object<TupleObject>(1)) },
                { "pack_into", "format, buffer, offset, /, *values", PackInto },
                { "unpack", "format, buffer, /", Unpack },
                { "unpack_from", "format, /, buffer, offset=0", UnpackFrom },
                { "iter_unpack", "format, buffer, /", UnpackAll },
            }
        );

    private static StructFormat Format(ref NativeCall call)
    {
        Value format = PlainData.Unwrap(call[0]);
        if (format.Ref is not string && !BytesLike.Is(format))
            throw ProgramErrors.Type(
                $"Struct() argument 1 must be a str or bytes object, not {Classes.Of(call[0]).Name}"
            );
        string text = format.String ?? call.Meter.ScratchLatin1(PlainData.Bytes(format));
        call.Work(1 + text.Length);
        return StructFormat.Parse(call.Meter, text);
    }

    private static Value Pack(
        ref NativeCall call,
        TupleObject values,
        [Bounded("It is a literal.")] string name = "pack"
    )
    {
        StructFormat format = Format(ref call);
        if (values.Count != format.Count)
            throw StructFormat.Fail($"{name} expected {format.Count} items for packing (got {values.Count})");
        call.Work(3L * values.Count);
        if (Conversions(ref call, format, values) is { } kinds)
        {
            var head = name == "pack" ? new TupleObject([call[0]]) : new TupleObject(call[0], call[1], call[2]);
            return call.Defer("pack_converted", call.Function!, head, values, kinds);
        }
        byte[] bytes = call.Meter.NewArray<byte>(format.Size);
        int next = 0;
        foreach (StructFormat.Field field in format.Fields)
            for (int index = 0; index < field.Values; index++)
                format.Write(bytes.AsSpan(field.PlaceOf(index)), field, values[next++]);
        return new BytesObject(bytes);
    }

    /// <summary>
    /// For each value, the type that a special method must convert it to first, or None. Null if no value needs that.
    /// </summary>
    private static TupleObject? Conversions(ref NativeCall call, StructFormat format, TupleObject values)
    {
        Value[]? kinds = null;
        int next = 0;
        foreach (StructFormat.Field field in format.Fields)
        {
            for (long end = next + field.Values; next < end; next++)
            {
                if (ConversionOf(call.Machine, field.Letter, values[next]) is not { } kind)
                    continue;
                if (kinds is null)
                    Array.Fill(kinds = call.Meter.NewArray<Value>(values.Count), Value.None);
                kinds[next] = kind;
            }
        }
        return kinds is null ? null : new TupleObject(kinds);
    }

    private static ClassObject? ConversionOf(ValueMachine machine, char letter, Value value) =>
        letter switch
        {
            '?' => Conditions.TryTruth(value, out _) ? null : Classes.Bool,
            _ when letter is 's' or 'p' or 'c' || value.IsFloat || PlainData.IsNumber(PlainData.Unwrap(value)) => null,
            'f' or 'd' or 'e' when machine.Members.FindMember(value, "__float__").IsBound => Classes.Float,
            _ => machine.Members.FindMember(value, "__index__").IsBound ? Classes.Int : null,
        };

    private static Value PackInto(ref NativeCall call)
    {
        Span<byte> buffer = BytesLike.Writable(call[1]);
        if (Pack(ref call, call.Object<TupleObject>(3), "pack_into").Ref is not BytesObject packed)
            return default;
        ReadOnlySpan<byte> bytes = packed.Bytes;
        int offset = ReadOffset(ref call, bytes.Length, buffer.Length, "pack_into", "packing");
        call.Meter.Scan<byte>(bytes.Length);
        bytes.CopyTo(buffer[offset..]);
        return Value.None;
    }

    private static TupleObject Read(Meter meter, StructFormat format, ReadOnlySpan<byte> bytes)
    {
        meter.Work(format.Count + format.Fields.Count);
        meter.Take(TupleObject.BytesFor(3));
        Value[] values = meter.NewArray<Value>(format.Count);
        int next = 0;
        foreach (StructFormat.Field field in format.Fields)
            for (int index = 0; index < field.Values; index++)
                values[next++] = format.Read(meter, bytes[field.PlaceOf(index)], field);
        return new TupleObject(values);
    }

    private static Value Unpack(ref NativeCall call)
    {
        StructFormat format = Format(ref call);
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[1]);
        return bytes.Length == format.Size
            ? Read(call.Meter, format, bytes)
            : throw StructFormat.Fail($"unpack requires a buffer of {format.Size} bytes");
    }

    private static Value UnpackFrom(ref NativeCall call)
    {
        StructFormat format = Format(ref call);
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[1]);
        int offset = ReadOffset(ref call, format.Size, bytes.Length, "unpack_from", "unpacking");
        return Read(call.Meter, format, bytes.Slice(offset, (int)format.Size));
    }

    /// <summary>Returns where a struct of some size begins in a buffer of some length.</summary>
    [Bounded("The function and the action are literals.")]
    private static int ReadOffset(ref NativeCall call, long size, int length, string function, string action)
    {
        long offset = call.Integer(2);
        if (offset < 0)
            offset += length;
        return offset >= 0 && offset <= length - size
            ? (int)offset
            : throw StructFormat.Fail(
                $"{function} requires a buffer of at least {offset + size} bytes for {action} "
                    + $"{size} bytes at offset {offset} (actual buffer size is {length})"
            );
    }

    private static Value UnpackAll(ref NativeCall call)
    {
        StructFormat format = Format(ref call);
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[1]);
        if (format.Size == 0)
            throw StructFormat.Fail("cannot iteratively unpack with a struct of length 0");
        if (bytes.Length % format.Size != 0)
            throw StructFormat.Fail($"iterative unpacking requires a buffer of a multiple of {format.Size} bytes");
        call.Meter.Loop(bytes.Length / format.Size);
        var items = new ListObject(call.Meter);
        for (int start = 0; start < bytes.Length; start += (int)format.Size)
            items.Add(call.Heap, Read(call.Meter, format, bytes.Slice(start, (int)format.Size)));
        return new IteratorObject(IteratorKind.List, items);
    }
}
