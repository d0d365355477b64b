using System.Globalization;
using System.Numerics;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>Parses and formats decimals.</summary>
internal static class DecimalText
{
    /// <returns>Null if the string is not a number.</returns>
    public static DecimalObject? Parse(Meter meter, string text)
    {
        meter.Work(1 + text.Length);
        if (SmallDecimals.Parse(text, out bool hasMinus, out int places) is >= 0 and var small)
            return DecimalObject.Small(hasMinus, small, -places);
        ReadOnlySpan<char> rest = text.AsSpan().Trim();
        if (rest.Contains('_') || !System.Text.Ascii.IsValid(rest))
            rest = Normalize(meter, rest);
        bool isNegative = rest.StartsWith('-');
        if (isNegative || rest.StartsWith('+'))
            rest = rest[1..];
        bool isInfinity =
            rest.Equals("inf", StringComparison.OrdinalIgnoreCase)
            || rest.Equals("infinity", StringComparison.OrdinalIgnoreCase);
        if (isInfinity)
            return DecimalObject.Infinity(isNegative);
        bool isSignaling = rest.StartsWith("s", StringComparison.OrdinalIgnoreCase);
        if (rest[(isSignaling ? 1 : 0)..].StartsWith("nan", StringComparison.OrdinalIgnoreCase))
        {
            ReadOnlySpan<char> payload = rest[(isSignaling ? 4 : 3)..];
            if (payload.ContainsAnyExceptInRange('0', '9'))
                return null;
            BigInteger digits = payload.Length == 0 ? 0 : IntegerArithmetic.FromDecimal(meter, payload);
            return new DecimalObject(isNegative, digits, 0, isSignaling ? DecimalKind.SignalingNan : DecimalKind.Nan);
        }
        return ParseNumber(meter, rest, isNegative);
    }

    /// <summary>Drops underscores, and replaces the digits of other scripts.</summary>
    private static ReadOnlySpan<char> Normalize(Meter meter, ReadOnlySpan<char> text)
    {
        char[] plain = meter.Scratch<char>(text.Length);
        int length = 0;
        foreach (char unit in text)
            if (unit != '_')
                plain[length++] = char.IsDigit(unit) ? (char)('0' + char.GetNumericValue(unit)) : unit;
        return plain.AsSpan(0, length);
    }

    private static DecimalObject? ParseNumber(Meter meter, ReadOnlySpan<char> text, bool isNegative)
    {
        long exponent = 0;
        int mark = text.IndexOfAny('e', 'E');
        if (mark >= 0)
        {
            ReadOnlySpan<char> written = text[(mark + 1)..];
            if (!long.TryParse(written, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent))
                return null;
            if (exponent is < -DecimalObject.MaxExponent or > DecimalObject.MaxExponent)
                return null;
            text = text[..mark];
        }
        int point = text.IndexOf('.');
        if (text.Length > PowersOfTen.MaxDigits)
            throw ProgramErrors.Memory();
        var digits = new MeteredList<char>(meter);
        for (int index = 0; index < text.Length; index++)
        {
            if (index == point)
                continue;
            int digit = CharUnicodeInfo.GetDecimalDigitValue(text[index]);
            if (digit < 0)
                return null;
            digits.Add((char)('0' + digit));
        }
        if (digits.Count == 0)
            return null;
        if (point >= 0)
            exponent -= text.Length - point - 1;
        return new DecimalObject(isNegative, IntegerArithmetic.FromDecimal(meter, digits.Items), exponent);
    }

    /// <summary>Implements <c>str</c>.</summary>
    /// <param name="heap">The heap to charge for long numbers.</param>
    /// <param name="isEngineering">Whether the exponent must be a multiple of three.</param>
    [Bounded("It makes a few copies of the digits, which cost far more to convert.")]
    public static string Of(Heap heap, DecimalObject number, bool isEngineering = false)
    {
        if (number is { SmallDigits: >= 0, Exponent: <= 0 and >= -6 })
            return FormatSmall(heap, number, new FormatSpecification());
        string sign = number.IsNegative ? "-" : "";
        if (!number.IsFinite)
            return heap.Meter.Interpolate($"{sign}{Name(heap.Meter, number)}");
        string digits = ChargedDigits(heap.Meter, number);
        long left = number.Exponent + digits.Length;
        long point =
            number.Exponent <= 0 && left > -6 ? left
            : !isEngineering ? 1
            : number.IsZero ? Remainder(left + 1) - 1
            : Remainder(left - 1) + 1;
        string text =
            InsertPoint(heap.Meter, digits, point, out string fraction) + (fraction.Length > 0 ? "." + fraction : "");
        return sign + text + (left == point ? "" : ExponentText('E', left - point));
    }

    private static string FormatSmall(Heap heap, DecimalObject number, in FormatSpecification specification)
    {
        var buffer = new TextBuffer(heap);
        int places = (int)-number.Exponent;
        NumberText.AppendScaled(ref buffer, number.IsNegative, number.SmallDigits, places, specification);
        return buffer.Finish();
    }

    /// <summary>Implements <c>format</c>.</summary>
    [Bounded("It makes a few copies of the digits and zeros, which cost far more to convert.")]
    public static Value Format(Heap heap, DecimalContext context, DecimalObject number, string format)
    {
        if (format.Length == 0)
            return Of(heap, number);
        // A rejected format is quoted in an error that is then replaced.
        heap.Meter.Work(format.Length / 4);
        FormatSpecification specification = Read(format);
        char type = specification.Type == 0 ? 'G' : specification.Type;
        int precision = specification.Precision;
        if (
            specification is { Type: 'f', Precision: >= 0 and <= 18, DropsNegativeZero: false, IsAlternate: false }
            && SmallDecimals.Rescale(number, -precision, context.Rounding) is { } small
        )
            return FormatSmall(heap, small, specification);
        var buffer = new TextBuffer(heap);
        if (!number.IsFinite)
        {
            string name = Name(heap.Meter, number) + (type == '%' ? "%" : "");
            NumberText.AppendNumber(ref buffer, number.IsNegative, "", name, 0, specification);
            return buffer.Finish();
        }
        if (type == '%')
            number = new DecimalObject(number.IsNegative, number.Digits, number.Exponent + 2);
        bool isFixed = type is 'f' or 'F' or '%';
        PowersOfTen.Charge(heap.Meter, precision + (isFixed ? Math.Abs(number.Exponent) : 0));
        if (precision >= 0 && isFixed)
            number = DecimalArithmetic.Rescale(number, -precision, context.Rounding);
        else if (precision >= 0 && type is 'e' or 'E')
            number = Shorten(number, precision + 1, context.Rounding, fills: true);
        else if (precision >= 0)
            number = Shorten(number, Math.Max(precision, 1), context.Rounding, fills: false);
        if (number.IsZero && number.Exponent > 0 && isFixed)
            number = new DecimalObject(number.IsNegative, 0, 0);
        string digits = ChargedDigits(heap.Meter, number);
        long left = number.Exponent + digits.Length;
        long point =
            isFixed ? left
            : type is 'e' or 'E'
                ? number.IsZero && precision >= 0 ? 1 - precision
                    : 1
            : number.Exponent <= 0 && left > -6 ? left
            : 1;
        string whole = InsertPoint(heap.Meter, digits, point, out string fraction);
        string text = whole + (fraction.Length > 0 || specification.IsAlternate ? "." + fraction : "");
        long exponent = left - point;
        if (exponent != 0 || type is 'e' or 'E')
            text += ExponentText(type is 'e' or 'g' or 'n' ? 'e' : 'E', exponent);
        if (type == '%')
            text += "%";
        bool isNegative = number.IsNegative && !(number.IsZero && specification.DropsNegativeZero);
        NumberText.AppendNumber(ref buffer, isNegative, "", text, whole.Length, specification);
        return buffer.Finish();
    }

    private static FormatSpecification Read(string format)
    {
        FormatSpecification specification;
        try
        {
            specification = FormatSpecification.Parse(format, "Decimal", '>');
        }
        catch (ProgramError)
        {
            throw ProgramErrors.Value("invalid format string");
        }
        return specification.Grouping != '_' && "\0eEfFgGn%".Contains(specification.Type)
            ? specification
            : throw ProgramErrors.Value("invalid format string");
    }

    /// <summary>Rounds to a number of digits, optionally padding with zeros.</summary>
    [ChargedByCaller("The operand and the count.")]
    private static DecimalObject Shorten(DecimalObject number, int count, DecimalRounding rounding, bool fills)
    {
        if (number.IsZero)
            return number;
        int digits = PowersOfTen.CountDigits(number.Digits);
        if (digits == count || digits < count && !fills)
            return number;
        DecimalObject result = DecimalArithmetic.Rescale(number, number.Exponent + digits - count, rounding);
        return PowersOfTen.CountDigits(result.Digits) <= count
            ? result
            : new DecimalObject(result.IsNegative, result.Digits / 10, result.Exponent + 1);
    }

    private static string ChargedDigits(Meter meter, DecimalObject number) =>
        number.SmallDigits >= 0
            ? number.SmallDigits.ToString(CultureInfo.InvariantCulture)
            : IntegerArithmetic.ToDecimal(meter, number.Digits);

    private static string Zeros(Meter meter, long count) =>
        meter.NewString(count, '0', static (text, zero) => text.Fill(zero));

    /// <summary>Inserts the decimal point, padding with zeros as needed.</summary>
    [ChargedByCaller("The length of the digits.")]
    private static string InsertPoint(Meter meter, string digits, long point, out string fraction)
    {
        fraction = "";
        if (point > digits.Length)
            return digits + Zeros(meter, point - digits.Length);
        fraction = point < 0 ? Zeros(meter, -point) + digits : digits[(int)point..];
        return point <= 0 ? "0" : digits[..(int)point];
    }

    private static long Remainder(long number) => (number % 3 + 3) % 3;

    private static string ExponentText(char mark, long exponent) =>
        string.Create(CultureInfo.InvariantCulture, $"{mark}{exponent:+0;-0}");

    private static string Name(Meter meter, DecimalObject number)
    {
        if (number.Kind == DecimalKind.Infinite)
            return "Infinity";
        string kind = number.Kind == DecimalKind.Nan ? "NaN" : "sNaN";
        return meter.Interpolate($"{kind}{(number.Digits.IsZero ? "" : ChargedDigits(meter, number))}");
    }
}
