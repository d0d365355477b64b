using System.Buffers.Binary;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The items of an <c>array</c> or a <c>memoryview</c>, by their type code. They are laid out as on 64-bit
/// little-endian Linux, whatever the host is.
/// </summary>
internal static class ItemFormat
{
    /// <returns>The size in bytes, or 0 for an unknown code.</returns>
    public static int SizeOf(int code) =>
        code switch
        {
            'b' or 'B' or 'c' or '?' => 1,
            'h' or 'H' => 2,
            'i' or 'I' or 'f' or 'u' or 'w' => 4,
            'l' or 'L' or 'q' or 'Q' or 'n' or 'N' or 'd' => 8,
            _ => 0,
        };

    public static Value Read(Meter meter, int code, ReadOnlySpan<byte> item) =>
        code switch
        {
            'B' => (long)item[0],
            'b' => (long)(sbyte)item[0],
            '?' => item[0] != 0,
            'c' => new BytesObject(meter.Copy(item[..1])),
            'h' => (long)BinaryPrimitives.ReadInt16LittleEndian(item),
            'H' => (long)BinaryPrimitives.ReadUInt16LittleEndian(item),
            'i' => (long)BinaryPrimitives.ReadInt32LittleEndian(item),
            'I' => (long)BinaryPrimitives.ReadUInt32LittleEndian(item),
            'l' or 'q' or 'n' => BinaryPrimitives.ReadInt64LittleEndian(item),
            'f' => (double)BinaryPrimitives.ReadSingleLittleEndian(item),
            'd' => BinaryPrimitives.ReadDoubleLittleEndian(item),
            'u' or 'w' => Character(meter, BinaryPrimitives.ReadUInt32LittleEndian(item)),
            _ => Unsigned(meter, BinaryPrimitives.ReadUInt64LittleEndian(item)),
        };

    /// <summary>Stores an argument of a call.</summary>
    /// <returns>
    /// Negative or positive if an integer is below or above the range of the type; then nothing is stored.
    /// </returns>
    /// <exception cref="ProgramError">The argument has the wrong type.</exception>
    public static int Write(ref NativeCall call, int argument, int code, scoped Span<byte> item)
    {
        Value value = PlainData.Unwrap(call[argument]);
        switch (code)
        {
            case 'f':
                BinaryPrimitives.WriteSingleLittleEndian(item, (float)call.Float(argument));
                return 0;
            case 'd':
                BinaryPrimitives.WriteDoubleLittleEndian(item, call.Float(argument));
                return 0;
            case '?':
                item[0] = (byte)(call.Truth(argument) ? 1 : 0);
                return 0;
            case 'c':
                item[0] = value.Ref is BytesObject { Bytes: [var only] }
                    ? only
                    : throw ProgramErrors.Type("memoryview: invalid type for format 'c'");
                return 0;
            case 'u' or 'w':
                if (value.String is not { } text || !IsOneCharacter(text))
                    throw ProgramErrors.Type("array item must be unicode character");
                BinaryPrimitives.WriteInt32LittleEndian(item, Characters.CodeAt(text, 0));
                return 0;
        }
        if (value.Ref is BigIntegerObject { Number: var huge } && (huge.Sign < 0 || huge > ulong.MaxValue))
            return huge.Sign;
        Int128 number = value.Ref is BigIntegerObject big ? (Int128)big.Number : call.Integer(argument);
        int size = SizeOf(code);
        bool isUnsigned = char.IsAsciiLetterUpper((char)code);
        Int128 end = Int128.One << 8 * size - (isUnsigned ? 0 : 1);
        if (number >= end)
            return 1;
        if (number < (isUnsigned ? 0 : -end))
            return -1;
        for (int index = 0; index < size; index++)
            item[index] = (byte)(number >> 8 * index);
        return 0;
    }

    private static bool IsOneCharacter(string text) =>
        text.Length == 1 || text.Length == 2 && CodePoints.IsPair(text, 0);

    private static Value Unsigned(Meter meter, ulong number)
    {
        if (number <= long.MaxValue)
            return (long)number;
        meter.TakeInteger(number);
        return Value.Of(new BigInteger(number));
    }

    private static string Character(Meter meter, uint code) =>
        code <= char.MaxValue ? meter.CopyString([(char)code])
        : code <= 0x10FFFF ? meter.CopyString(char.ConvertFromUtf32((int)code))
        : throw ProgramErrors.Value($"character U+{code:x} is not in range [U+0000; U+10ffff]");
}
