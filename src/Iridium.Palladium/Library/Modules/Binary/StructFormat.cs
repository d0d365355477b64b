using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>A parsed <c>struct</c> format, such as <c>&lt;HI4s</c>.</summary>
internal sealed class StructFormat(bool isBig, MeteredList<StructFormat.Field> fields, long size, long count)
{
    public static ClassObject Error { get; } = new("error", "struct", Classes.Of(ErrorKind.Exception));

    /// <summary>Whether numbers are big-endian.</summary>
    public bool IsBig { get; } = isBig;

    public MeteredList<Field> Fields { get; } = fields;

    /// <summary>The size in bytes.</summary>
    public long Size { get; } = size;

    /// <summary>The number of values.</summary>
    public long Count { get; } = count;

    public static ProgramError Fail(string message) => new(new ExceptionObject(Error, message));

    /// <exception cref="ProgramError">The format is invalid.</exception>
    public static StructFormat Parse(Meter meter, string format)
    {
        int index = 0;
        char order = format.Length > 0 && "@=<>!".Contains(format[0]) ? format[index++] : '@';
        bool isAligned = order == '@';
        var fields = new MeteredList<Field>(meter);
        long size = 0;
        long values = 0;
        while (index < format.Length)
        {
            if (char.IsWhiteSpace(format[index]))
            {
                index++;
                continue;
            }
            long count = 0;
            int start = index;
            for (; index < format.Length && char.IsAsciiDigit(format[index]); index++)
            {
                count = count * 10 + format[index] - '0';
                if (count > int.MaxValue)
                    throw Fail("total struct size too long");
            }
            if (index == format.Length)
                throw Fail("repeat count given without format specifier");
            if (index == start)
                count = 1;
            char letter = format[index++];
            int width = WidthOf(letter, isAligned);
            if (width == 0)
                throw Fail("bad char in struct format");
            if (isAligned && size % width != 0)
                size += width - size % width;
            fields.Add(new Field(letter, width, (int)count, size));
            size += width * count;
            values += fields[^1].Values;
            if (size > int.MaxValue || fields.Count > 100_000)
                throw Fail("total struct size too long");
        }
        return new StructFormat(order is '>' or '!', fields, size, values);
    }

    private static int WidthOf(char letter, bool isNative) =>
        letter switch
        {
            'x' or 'c' or 'b' or 'B' or '?' or 's' or 'p' => 1,
            'h' or 'H' or 'e' => 2,
            'i' or 'I' or 'f' => 4,
            'l' or 'L' => isNative ? 8 : 4,
            'q' or 'Q' or 'd' => 8,
            'n' or 'N' or 'P' when isNative => 8,
            _ => 0,
        };

    /// <param name="Width">The size of one value, or of one character of a string.</param>
    /// <param name="Offset">The offset of the first value.</param>
    public readonly record struct Field(char Letter, int Width, int Repeats, long Offset)
    {
        public bool IsString => Letter is 's' or 'p';

        public long Values =>
            Letter == 'x' ? 0
            : IsString ? 1
            : Repeats;

        /// <summary>The bytes of one of the field's values.</summary>
        public Range PlaceOf(int index)
        {
            int start = (int)Offset + index * Width;
            return start..(start + (IsString ? Repeats : Width));
        }
    }

    public void Write(Span<byte> room, Field field, Value value)
    {
        char letter = field.Letter;
        Value plain = PlainData.Unwrap(value);
        if (field.IsString || letter == 'c')
        {
            if (letter == 'c' && (!BytesLike.Is(plain) || PlainData.Bytes(plain).Length != 1))
                throw Fail("char format requires a bytes object of length 1");
            if (!BytesLike.Is(plain))
                throw Fail($"argument for '{letter}' must be a bytes object");
            ReadOnlySpan<byte> bytes = PlainData.Bytes(plain);
            int skipped = letter == 'p' ? 1 : 0;
            int length = Math.Min(bytes.Length, Math.Max(0, room.Length - skipped));
            if (skipped > 0 && room.Length > 0)
                room[0] = (byte)Math.Min(length, 255);
            if (length > 0)
                bytes[..length].CopyTo(room[skipped..]);
            return;
        }
        if (letter == '?')
            room[0] = (byte)(Conditions.TryTruth(value, out bool truth) && truth ? 1 : 0);
        else if (letter is 'f' or 'd' or 'e')
            WriteFloat(room, letter, plain);
        else
            WriteInteger(room, letter, plain);
        if (IsBig)
            room.Reverse();
    }

    private static void WriteFloat(Span<byte> room, char letter, Value value)
    {
        if (!FloatMembers.TryFloat(value, out double number))
            throw Fail("required argument is not a float");
        bool overflows =
            letter == 'f' ? float.IsInfinity((float)number) : letter == 'e' && Half.IsInfinity((Half)number);
        if (overflows && double.IsFinite(number))
            throw ProgramErrors.Overflow($"float too large to pack with {CodePoints.Of(letter)} format");
        if (letter == 'd')
            BitConverter.TryWriteBytes(room, number);
        else if (letter == 'f')
            BitConverter.TryWriteBytes(room, (float)number);
        else
            BitConverter.TryWriteBytes(room, (Half)number);
    }

    [Bounded("An integer has at most eight bytes; a longer one is only compared.")]
    private static void WriteInteger(Span<byte> room, char letter, Value value)
    {
        if (value.IsFloat || !PlainData.IsNumber(value))
            throw Fail("required argument is not an integer");
        BigInteger number = PlainData.Integer(value);
        bool isUnsigned = char.IsUpper(letter);
        BigInteger max = (BigInteger.One << 8 * room.Length - (isUnsigned ? 0 : 1)) - 1;
        BigInteger least = isUnsigned ? 0 : -max - 1;
        if (number < least || number > max)
            throw Fail($"'{letter}' format requires {least} <= number <= {max}");
        BitConverter.GetBytes(isUnsigned ? (long)(ulong)number : (long)number).AsSpan(0, room.Length).CopyTo(room);
    }

    public Value Read(Meter meter, ReadOnlySpan<byte> bytes, Field field)
    {
        switch (field.Letter)
        {
            case 'c' or 's':
                meter.Take(64);
                return new BytesObject(meter.Copy(bytes));
            case 'p':
                meter.Take(64);
                return new BytesObject(
                    bytes.IsEmpty ? [] : meter.Copy(bytes.Slice(1, Math.Min(bytes[0], bytes.Length - 1)))
                );
        }
        Span<byte> number = stackalloc byte[8];
        bytes.CopyTo(number);
        if (IsBig)
            number[..bytes.Length].Reverse();
        return field.Letter == 'e'
            ? (double)BitConverter.ToHalf(number)
            : ItemFormat.Read(meter, field is { Letter: 'l', Width: 4 } ? 'i' : field.Letter, number);
    }
}
