using System.Globalization;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>Formats numbers according to a <see cref="FormatSpecification"/>.</summary>
internal static class NumberText
{
    /// <summary>Longer integers are not converted to or from decimal, because that takes quadratic time.</summary>
    public const int MaxDigits = 4300;

    /// <summary>Converts an <c>int</c> to a decimal string.</summary>
    /// <exception cref="ProgramError">ValueError: the result would have too many digits.</exception>
    public static string Of(Meter meter, BigInteger number)
    {
        // log10(2) * bits: below 4300 digits the estimate is exact enough to decide without the text.
        if (BigInteger.Abs(number).GetBitLength() > 14_285)
            throw TooManyDigits();
        string text = IntegerArithmetic.ToDecimal(meter, number);
        return text.Length - (number.Sign < 0 ? 1 : 0) <= MaxDigits ? text : throw TooManyDigits();
    }

    public static void Append(ref TextBuffer buffer, long number, in FormatSpecification specification)
    {
        if (specification is not { Type: '\0' or 'd', Precision: < 0, DropsNegativeZero: false })
        {
            Append(ref buffer, (BigInteger)number, specification);
            return;
        }
        Span<char> digits = stackalloc char[20];
        ulong size = number < 0 ? (ulong)-(number + 1) + 1 : (ulong)number;
        size.TryFormat(digits, out int length, default, CultureInfo.InvariantCulture);
        AppendNumber(ref buffer, number < 0, "", digits[..length], length, specification);
    }

    /// <param name="number">Any <c>int</c>.</param>
    /// <param name="least">The minimum number of digits, padded with zeros regardless of the width.</param>
    public static void Append(
        ref TextBuffer buffer,
        BigInteger number,
        in FormatSpecification specification,
        int least = 0
    )
    {
        switch (specification.Type)
        {
            case 'e' or 'E' or 'f' or 'F' or 'g' or 'G' or '%':
                Append(ref buffer, PlainData.ToFloat(number), specification);
                return;
            case not ('\0' or 'd' or 'n' or 'b' or 'o' or 'x' or 'X' or 'c'):
                throw specification.UnknownType();
        }
        if (specification.DropsNegativeZero)
            throw ProgramErrors.Value("Negative zero coercion (z) not allowed in integer format specifier");
        if (specification.Precision >= 0)
            throw ProgramErrors.Value("Precision not allowed in integer format specifier");
        if (specification.Type == 'c')
        {
            AppendCharacter(ref buffer, number, specification);
            return;
        }
        BigInteger size = BigInteger.Abs(number);
        string digits = specification.Type switch
        {
            'b' => ToPowerOfTwo(size, 1, buffer.Heap.Meter),
            'o' => ToPowerOfTwo(size, 3, buffer.Heap.Meter),
            'x' => ToPowerOfTwo(size, 4, buffer.Heap.Meter),
            'X' => ToPowerOfTwo(size, 4, buffer.Heap.Meter, isUpper: true),
            _ => Of(buffer.Heap.Meter, size),
        };
        if (digits.Length < least)
        {
            digits = buffer.Heap.Meter.NewString(least, digits, static (text, digits) =>
            {
                text.Fill('0');
                digits.CopyTo(text[^digits.Length..]);
            });
        }
        bool isDecimal = specification.Type is '\0' or 'd' or 'n';
        string prefix = specification.IsAlternate && !isDecimal ? $"0{specification.Type}" : "";
        AppendNumber(ref buffer, number.Sign < 0, prefix, digits, digits.Length, specification);
    }

    public static void Append(ref TextBuffer buffer, double number, in FormatSpecification specification)
    {
        if (specification.Type is not ('\0' or 'e' or 'E' or 'f' or 'F' or 'g' or 'G' or 'n' or '%'))
            throw specification.UnknownType();
        if (
            specification is { Type: 'f', IsAlternate: false, DropsNegativeZero: false }
            && Digits.ScaleFast(number, specification.Precision) is >= 0 and var scaled
        )
        {
            AppendScaled(ref buffer, double.IsNegative(number), scaled, specification.Precision, specification);
            return;
        }
        var text = new TextBuffer(buffer.Heap);
        FloatText.Append(ref text, number, specification);
        AppendSigned(ref buffer, number, text.Written, specification);
        text.Release();
    }

    public static void Append(ref TextBuffer buffer, Complex number, in FormatSpecification specification)
    {
        if (specification.Type is not ('\0' or 'e' or 'E' or 'f' or 'F' or 'g' or 'G' or 'n'))
            throw specification.UnknownType();
        if (specification.Fill == '0')
            throw ProgramErrors.Value("Zero padding is not allowed in complex format specifier");
        if (specification.Align == '=')
            throw ProgramErrors.Value("'=' alignment flag is not allowed in complex format specifier");
        var text = new TextBuffer(buffer.Heap);
        // Without a type, format like str: in parentheses, omitting a real part of 0.
        bool isPlain = specification.Type == '\0';
        bool hasReal = !isPlain || number.Real != 0 || double.IsNegative(number.Real);
        FormatSpecification part = specification with { Width = -1 };
        if (isPlain && hasReal)
            text.Append('(');
        if (hasReal)
            AppendPart(ref text, number.Real, part);
        AppendPart(ref text, number.Imaginary, hasReal ? part with { Sign = '+' } : part);
        text.Append(isPlain && hasReal ? "j)" : "j");
        AppendAligned(ref buffer, text.Written, specification);
        text.Release();
    }

    /// <summary>
    /// Appends a number that is given as its digits and how many of them, at most 18, follow the point.
    /// </summary>
    public static void AppendScaled(
        ref TextBuffer buffer,
        bool isNegative,
        long digits,
        int places,
        in FormatSpecification specification
    )
    {
        buffer.Heap.Meter.Work(2);
        Span<char> text = stackalloc char[24];
        int start = text.Length;
        for (int written = 0; digits > 0 || written <= places; written++, digits /= 10)
        {
            if (written == places && places > 0)
                text[--start] = '.';
            text[--start] = (char)('0' + digits % 10);
        }
        int whole = text.Length - start - (places > 0 ? places + 1 : 0);
        AppendNumber(ref buffer, isNegative, "", text[start..], whole, specification);
    }

    /// <summary>Appends text padded to the specified width.</summary>
    public static void AppendAligned(
        ref TextBuffer buffer,
        ReadOnlySpan<char> text,
        in FormatSpecification specification
    )
    {
        int length = text.Length;
        if (specification.Width > 0 && CodePoints.HasSurrogates(text))
        {
            buffer.Heap.Meter.Loop(text.Length);
            for (int index = 0; index < text.Length; index++)
                if (CodePoints.IsPair(text, index))
                    length--;
        }
        long missing = Math.Max(0, (long)specification.Width - length);
        long before = specification.PaddingBefore(missing);
        AppendFill(ref buffer, specification.Fill, before);
        buffer.Append(text);
        AppendFill(ref buffer, specification.Fill, missing - before);
    }

    /// <summary>Converts like <c>int(number)</c>.</summary>
    public static BigInteger ToInteger(double number) =>
        double.IsFinite(number) ? new BigInteger(number)
        : double.IsNaN(number) ? throw ProgramErrors.Value("cannot convert float NaN to integer")
        : throw ProgramErrors.Overflow("cannot convert float infinity to integer");

    /// <summary>The digits of a number in base 2, 8 or 16.</summary>
    [Bounded("The temporary bytes are no more than the number has, and fewer than the digits.")]
    public static string ToPowerOfTwo(BigInteger size, int bits, Meter meter, bool isUpper = false)
    {
        if (size.IsZero)
            return "0";
        long length = (size.GetBitLength() + bits - 1) / bits;
        meter.Work(length / 8);
        byte[] bytes = size.ToByteArray(isUnsigned: true);
        return meter.NewString(length, (bytes, bits, ten: isUpper ? 'A' : 'a'), static (text, number) =>
        {
            for (int index = 0; index < text.Length; index++)
            {
                int bit = (text.Length - 1 - index) * number.bits;
                int digit = number.bytes[bit >> 3] >> (bit & 7);
                if ((bit & 7) + number.bits > 8 && (bit >> 3) + 1 < number.bytes.Length)
                    digit |= number.bytes[(bit >> 3) + 1] << (8 - (bit & 7));
                digit &= (1 << number.bits) - 1;
                text[index] = (char)(digit < 10 ? '0' + digit : number.ten + digit - 10);
            }
        });
    }

    private static ProgramError TooManyDigits() =>
        ProgramErrors.Value(
            $"Exceeds the limit ({MaxDigits} digits) for integer string conversion; "
                + "use sys.set_int_max_str_digits() to increase the limit"
        );

    private static void AppendPart(ref TextBuffer text, double part, in FormatSpecification specification)
    {
        var number = new TextBuffer(text.Heap);
        if (specification.Type != '\0')
            FloatText.Append(ref number, part, specification);
        else if (specification.Precision < 0)
            FloatText.AppendShortest(ref number, part, 0, specification.IsAlternate);
        else
            FloatText.Append(ref number, part, specification with { Type = 'g' });
        AppendSigned(ref text, part, number.Written, specification);
        number.Release();
    }

    /// <param name="number">Supplies the sign.</param>
    /// <param name="text">The formatted magnitude.</param>
    /// <param name="specification">The sign, width, fill and grouping.</param>
    private static void AppendSigned(
        ref TextBuffer buffer,
        double number,
        ReadOnlySpan<char> text,
        in FormatSpecification specification
    )
    {
        buffer.Heap.Meter.Scan<char>(text.Length);
        bool isNegative = double.IsNegative(number) && !double.IsNaN(number);
        if (specification.DropsNegativeZero && char.IsAsciiDigit(text[0]) && !text.ContainsAnyInRange('1', '9'))
            isNegative = false;
        int digits = text.IndexOfAnyExceptInRange('0', '9');
        AppendNumber(ref buffer, isNegative, "", text, digits < 0 ? text.Length : digits, specification);
    }

    private static void AppendCharacter(ref TextBuffer buffer, BigInteger number, in FormatSpecification specification)
    {
        if (specification.Sign != 0)
            throw ProgramErrors.Value("Sign not allowed with integer format specifier 'c'");
        if (specification.IsAlternate)
            throw ProgramErrors.Value("Alternate form (#) not allowed with integer format specifier 'c'");
        if (number < long.MinValue || number > long.MaxValue)
            throw ProgramErrors.Overflow("Python int too large to convert to C long");
        if (number < 0 || number > 0x10FFFF)
            throw ProgramErrors.Overflow("%c arg not in range(0x110000)");
        var text = new TextBuffer(buffer.Heap);
        text.AppendCode((int)number);
        AppendAligned(ref buffer, text.Written, specification);
        text.Release();
    }

    /// <param name="prefix">A prefix such as <c>0x</c>.</param>
    /// <param name="text">The number without its sign.</param>
    /// <param name="digits">The number of digits to group, which precede any point or exponent.</param>
    /// <param name="specification">The sign, width, fill and grouping.</param>
    public static void AppendNumber(
        ref TextBuffer buffer,
        bool isNegative,
        string prefix,
        scoped ReadOnlySpan<char> text,
        int digits,
        in FormatSpecification specification
    )
    {
        int group = specification.Type is 'b' or 'o' or 'x' or 'X' ? 4 : 3;
        bool hasSign = isNegative || specification.Sign is '+' or ' ';
        char sign = isNegative ? '-' : specification.Sign;
        int others = (hasSign ? 1 : 0) + prefix.Length + text.Length - digits;
        // Padding zeros are grouped like digits, and a separator never comes first.
        long room = specification is { Fill: '0', Align: '=' } ? specification.Width - others : 0;
        bool isGrouped = specification.Grouping != 0 && digits > 0;
        if (isGrouped && room > 0)
            room = room / (group + 1) * group + Math.Max(room % (group + 1), 1);
        long all = Math.Max(digits, room);
        long separators = isGrouped ? (all - 1) / group : 0;

        long missing = Math.Max(0, specification.Width - (others + all + separators));
        long before = specification.PaddingBefore(missing);
        if (specification.Align != '=')
            AppendFill(ref buffer, specification.Fill, before);
        if (hasSign)
            buffer.Append(sign);
        buffer.Append(prefix);
        if (specification.Align == '=')
            AppendFill(ref buffer, specification.Fill, before);
        if (separators == 0)
        {
            AppendFill(ref buffer, '0', all - digits);
            buffer.Append(text[..digits]);
        }
        else
        {
            Span<char> grouped = buffer.Reserve(all + separators);
            buffer.Heap.Meter.Scan<char>(grouped.Length);
            AppendGroups(grouped, text[..digits], specification.Grouping, group);
        }
        buffer.Append(text[digits..]);
        AppendFill(ref buffer, specification.Fill, missing - before);
    }

    /// <summary>Writes digits from right to left and pads with zeros.</summary>
    private static void AppendGroups(Span<char> room, ReadOnlySpan<char> digits, char separator, int group)
    {
        int digit = digits.Length;
        int inGroup = 0;
        for (int index = room.Length - 1; index >= 0; index--)
        {
            if (inGroup == group)
            {
                room[index] = separator;
                inGroup = 0;
                continue;
            }
            room[index] = digit > 0 ? digits[--digit] : '0';
            inGroup++;
        }
    }

    private static void AppendFill(ref TextBuffer buffer, int fill, long count)
    {
        if (count == 0)
            return;
        if (fill < 0x10000)
            buffer.Append((char)fill, count);
        else
        {
            Span<char> room = buffer.Reserve(2 * count);
            buffer.Heap.Meter.Scan<char>(room.Length);
            Repetition.Fill(room, char.ConvertFromUtf32(fill));
        }
    }
}
