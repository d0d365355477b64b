using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Reads bytes-like arguments, and integers that represent bytes.</summary>
internal static class BytesLike
{
    /// <exception cref="ProgramError">The value is not bytes-like.</exception>
    public static ReadOnlySpan<byte> Read(Value value) =>
        Is(value) ? PlainData.Bytes(PlainData.Unwrap(value))
        : value.Ref is MemoryView view ? view.Content
        : value.Ref is ArrayObject array ? array.Data.Bytes
        : throw ProgramErrors.Type($"a bytes-like object is required, not '{value.TypeName}'");

    public static bool Is(Value value) => PlainData.Unwrap(value).Ref is BytesObject or ByteArrayObject;

    public static bool CanRead(Value value) => Is(value) || value.Ref is MemoryView or ArrayObject;

    /// <exception cref="ProgramError">The value is not a buffer that can be changed.</exception>
    public static Span<byte> Writable(Value value) =>
        value.Ref switch
        {
            ByteArrayObject bytes => bytes.Bytes,
            ArrayObject array => array.Data.Bytes,
            MemoryView view => view.WritableContent,
            _ => throw ProgramErrors.Type($"argument must be read-write bytes-like object, not {value.TypeName}"),
        };

    /// <summary>The plain value, or a copy of the bytes of a <c>memoryview</c> or an <c>array</c>.</summary>
    public static Value Unwrap(Meter meter, Value value) =>
        value.Ref is MemoryView or ArrayObject ? MemoryView.Of(value)!.ToBytes(meter) : PlainData.Unwrap(value);

    /// <summary>Gets the bytes of a value or of an iterable of integers.</summary>
    /// <returns>False if user code must produce the items. Use <c>return Iterables.Leave(…)</c>.</returns>
    /// <exception cref="ProgramError">An item is not a valid byte.</exception>
    public static bool TryGet(ref NativeCall call, Value value, out ReadOnlySpan<byte> bytes)
    {
        Value plain = Unwrap(call.Meter, value);
        bytes = default;
        if (CanRead(plain))
        {
            bytes = Read(plain);
            return true;
        }
        if (!Iterables.TryTake(ref call, value, out ReadOnlySpan<Value> items))
            return false;
        call.Work(items.Length);
        byte[] made = call.Meter.NewArray<byte>(items.Length);
        for (int index = 0; index < made.Length; index++)
            made[index] = OneOf(items[index], "bytes");
        bytes = made;
        return true;
    }

    /// <summary>Reads one byte given as an integer.</summary>
    /// <param name="what">The subject of the error message: <c>byte</c> or <c>bytes</c>.</param>
    public static byte OneOf(Value value, string what = "byte")
    {
        Value plain = PlainData.Unwrap(value);
        if (!plain.IsIntegral && plain.Ref is not BigIntegerObject)
            throw ProgramErrors.NotAnInteger(value);
        return plain.IsIntegral && plain.Bits is >= 0 and <= 255
            ? (byte)plain.Bits
            : throw ProgramErrors.Value($"{what} must be in range(0, 256)");
    }

    /// <summary>Returns two ASCII digits for each byte, with a separator between groups of bytes.</summary>
    /// <param name="group">0 for none. Groups are counted from the end, or from the start if this is negative.</param>
    public static byte[] ToHexadecimal(Meter meter, ReadOnlySpan<byte> bytes, byte separator, long group, bool isUpper)
    {
        meter.Loop(bytes.Length);
        long size = Math.Abs(Math.Max(group, int.MinValue));
        byte[] text = meter.NewArray<byte>(2L * bytes.Length + (size == 0 ? 0 : Math.Max(0, bytes.Length - 1) / size));
        ReadOnlySpan<byte> digits = isUpper ? "0123456789ABCDEF"u8 : "0123456789abcdef"u8;
        for (int index = 0, to = 0; index < bytes.Length; index++)
        {
            if (index > 0 && size != 0 && (group > 0 ? bytes.Length - index : index) % size == 0)
                text[to++] = separator;
            text[to++] = digits[bytes[index] >> 4];
            text[to++] = digits[bytes[index] & 15];
        }
        return text;
    }
}
