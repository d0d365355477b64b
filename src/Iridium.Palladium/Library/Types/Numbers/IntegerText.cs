using System.Numerics;
using System.Text;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Reads integers as <c>int(text, base)</c> does.</summary>
internal static class IntegerText
{
    /// <param name="value">A <c>str</c> or bytes.</param>
    /// <param name="radix">2 to 36, or 0 to use the prefix.</param>
    /// <returns>An unbound value if the input is not a number, because scripts often probe for that.</returns>
    /// <exception cref="ProgramError">ValueError: the input is too long.</exception>
    public static Value Parse(Meter meter, Value value, int radix)
    {
        string text = value.Ref as string ?? meter.ScratchLatin1(PlainData.Bytes(value));
        if (radix == 10 && TryParseShort(text, out long small))
            return small;
        return TryParse(meter, text, radix, out BigInteger number) ? Value.Of(number) : default;
    }

    /// <summary>Reads the usual case, which is free: ASCII digits that are too few to overflow.</summary>
    public static bool TryParseShort(string text, out long number)
    {
        number = 0;
        if (text.Length is 0 or > 18)
            return false;
        foreach (char digit in text)
        {
            if (!char.IsAsciiDigit(digit))
                return false;
            number = 10 * number + digit - '0';
        }
        return true;
    }

    [Bounded("It quotes at most 200 characters.")]
    public static string Describe(Value value)
    {
        string literal = value.Ref is string text
            ? Literals.Of(text.Length > 200 ? text[..200] : text)
            : Literals.Of(PlainData.Bytes(value) is { Length: > 200 } bytes ? bytes[..200] : PlainData.Bytes(value));
        return literal.Length > 200 ? literal[..200] : literal;
    }

    private static bool TryParse(Meter meter, string text, int radix, out BigInteger number)
    {
        number = default;
        meter.Work(2 + text.Length / 4);
        if (!Ascii.IsValid(text))
            meter.Work(text.Length - text.Length / 4);
        ReadOnlySpan<char> rest = Characters.Trim(text);
        bool isNegative = rest.StartsWith('-');
        if (rest is ['+' or '-', ..])
            rest = rest[1..];
        int prefix = rest switch
        {
            ['0', 'x' or 'X', ..] => 16,
            ['0', 'o' or 'O', ..] => 8,
            ['0', 'b' or 'B', ..] => 2,
            _ => 0,
        };
        bool isOctalOfOld = false;
        if (prefix != 0 && (radix == 0 || radix == prefix))
        {
            radix = prefix;
            rest = rest[2..];
            if (!rest.IsEmpty && rest[0] == '_')
                rest = rest[1..];
        }
        else if (radix == 0)
        {
            radix = 10;
            // 0 and 000 are zero, but 017 is a legacy octal literal.
            isOctalOfOld = rest.Length > 1 && rest[0] == '0';
        }
        byte[] digits = meter.Scratch<byte>(rest.Length);
        if (!TryReadDigits(rest, radix, digits, out int count))
            return false;
        if (isOctalOfOld && digits.AsSpan(0, count).ContainsAnyExcept((byte)0))
            return false;
        number = Combine(meter, digits.AsSpan(0, count), radix);
        if (isNegative)
            number = -number;
        meter.TakeInteger(number);
        return true;
    }

    /// <summary>Digits can be from any script and can be separated by single underscores.</summary>
    private static bool TryReadDigits(ReadOnlySpan<char> text, int radix, Span<byte> digits, out int count)
    {
        count = 0;
        bool follows = false;
        for (int offset = 0; offset < text.Length; offset++)
        {
            if (text[offset] == '_')
            {
                if (!follows)
                    return false;
                follows = false;
                continue;
            }
            int code = Characters.CodeAt(text, offset);
            int digit = code switch
            {
                >= 'a' and <= 'z' => code - 'a' + 10,
                >= 'A' and <= 'Z' => code - 'A' + 10,
                _ => Characters.DecimalOf(code),
            };
            if (digit < 0 || digit >= radix)
                return false;
            if (code > 0xFFFF)
                offset++;
            digits[count++] = (byte)digit;
            follows = true;
        }
        return follows;
    }

    [Bounded("The charge is quadratic, and there are at most NumberText.MaxDigits digits.")]
    private static BigInteger Combine(Meter meter, ReadOnlySpan<byte> digits, int radix)
    {
        if (BitOperations.IsPow2(radix))
            return CombineBits(meter, digits, BitOperations.Log2((uint)radix));
        if (digits.Length > NumberText.MaxDigits)
            throw ProgramErrors.Value(
                $"Exceeds the limit ({NumberText.MaxDigits} digits) for integer string conversion: "
                    + $"value has {digits.Length} digits; use sys.set_int_max_str_digits() to increase the limit"
            );
        meter.Work((long)digits.Length * digits.Length / 1000);
        BigInteger number = 0;
        // Ten digits at a time fit in 64 bits in any base.
        for (int index = 0; index < digits.Length; )
        {
            ulong part = 0;
            ulong scale = 1;
            for (int end = Math.Min(index + 10, digits.Length); index < end; index++)
            {
                part = part * (ulong)radix + digits[index];
                scale *= (ulong)radix;
            }
            number = number * scale + part;
        }
        return number;
    }

    private static BigInteger CombineBits(Meter meter, ReadOnlySpan<byte> digits, int bits)
    {
        IntegerArithmetic.Charge(meter, (long)digits.Length * bits);
        byte[] bytes = meter.Scratch<byte>((long)digits.Length * bits / 8 + 2);
        for (int index = 0; index < digits.Length; index++)
        {
            long bit = (long)(digits.Length - 1 - index) * bits;
            int shifted = digits[index] << (int)(bit & 7);
            bytes[bit >> 3] |= (byte)shifted;
            bytes[(bit >> 3) + 1] |= (byte)(shifted >> 8);
        }
        return new BigInteger(bytes, isUnsigned: true);
    }
}
