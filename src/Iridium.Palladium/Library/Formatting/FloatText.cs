namespace Iridium.Palladium.Library.Formatting;

/// <summary>Formats the magnitude of a float according to a format's type and precision.</summary>
internal static class FloatText
{
    /// <summary>From this decimal exponent on, and below 0.0001, <c>repr</c> uses scientific notation.</summary>
    private const int ShortestPoint = 16;

    /// <summary>As in CPython, for the <c>e</c>, <c>f</c> and <c>g</c> formats.</summary>
    private const int DefaultPrecision = 6;

    public static void Append(ref TextBuffer buffer, double number, in FormatSpecification specification)
    {
        char type = specification.Type;
        if (type == '%')
            number *= 100;
        if (!double.IsFinite(number))
        {
            string name = double.IsNaN(number) ? "nan" : "inf";
            buffer.Append(type is 'E' or 'F' or 'G' ? name.ToUpperInvariant() : name);
            if (type == '%')
                buffer.Append('%');
            return;
        }
        int precision = specification.Precision < 0 ? DefaultPrecision : specification.Precision;
        // Long digit strings, on either side of the point, need big-integer arithmetic.
        int length =
            Math.Min(specification.Precision, Digits.MaxPlaces) + (number == 0 ? 0 : Math.Abs(Math.ILogB(number)) / 3);
        buffer.Heap.Meter.Work((type is 'f' or 'F' or '%' && length < 22 ? 2 : 12) + length);
        switch (type)
        {
            case '\0' when specification.Precision < 0:
                AppendShortest(ref buffer, number, 1, specification.IsAlternate);
                break;
            case '\0' or 'g' or 'G' or 'n':
                AppendGeneral(ref buffer, number, Math.Max(precision, 1), specification);
                break;
            case 'e' or 'E':
                Digits significant = Digits.Significant(number, precision + 1L);
                AppendExponential(ref buffer, significant, precision, type, specification.IsAlternate);
                break;
            default:
                AppendPlain(ref buffer, Digits.Fixed(number, precision), precision, specification.IsAlternate);
                if (type == '%')
                    buffer.Append('%');
                break;
        }
    }

    /// <summary>Formats like <c>repr</c>.</summary>
    /// <param name="number">A finite number.</param>
    /// <param name="least">
    /// The minimum number of decimal places. The parts of a complex number have no <c>.0</c>.
    /// </param>
    /// <param name="isAlternate">Whether to always write a decimal point.</param>
    public static void AppendShortest(ref TextBuffer buffer, double number, int least = 1, bool isAlternate = false)
    {
        if (!double.IsFinite(number))
        {
            buffer.Append(double.IsNaN(number) ? "nan" : "inf");
            return;
        }
        buffer.Heap.Meter.Work(4);
        Digits digits = Digits.Shortest(number);
        int places = Math.Max(digits.Text.Length - digits.Point, least);
        if (digits.Point is > -4 and <= ShortestPoint)
            AppendPlain(ref buffer, digits, places, isAlternate);
        else
            AppendExponential(ref buffer, digits, digits.Text.Length - 1, 'e', isAlternate);
    }

    /// <summary>
    /// The <c>g</c> format: the given significant digits, with an exponent if that is shorter, and no trailing zeros.
    /// </summary>
    private static void AppendGeneral(
        ref TextBuffer buffer,
        double number,
        int count,
        in FormatSpecification specification
    )
    {
        // Without a type, a number keeps one decimal place, so it switches to an exponent one digit earlier.
        bool keepsPoint = specification.Type == '\0';
        Digits digits = Digits.Significant(number, count);
        if (!specification.IsAlternate)
            digits = digits with { Text = digits.Text.TrimEnd('0') is { Length: > 0 } text ? text : "0" };
        char exponent = specification.Type == 'G' ? 'E' : 'e';
        if (digits.Point <= -4 || digits.Point > count - (keepsPoint ? 1 : 0))
        {
            int places = specification.IsAlternate ? count - 1 : digits.Text.Length - 1;
            AppendExponential(ref buffer, digits, places, exponent, specification.IsAlternate);
        }
        else
        {
            int places = int.CreateSaturating(
                specification.IsAlternate ? (long)count - digits.Point : Math.Max(0, digits.Text.Length - digits.Point)
            );
            if (keepsPoint)
                places = Math.Max(places, 1);
            AppendPlain(ref buffer, digits, places, specification.IsAlternate);
        }
    }

    private static void AppendPlain(ref TextBuffer buffer, Digits digits, int places, bool isAlternate)
    {
        (string text, int point) = digits;
        if (point <= 0)
            buffer.Append('0');
        else
        {
            buffer.Append(text.AsSpan(0, Math.Min(point, text.Length)));
            buffer.Append('0', Math.Max(0, point - text.Length));
        }
        if (places > 0 || isAlternate)
            buffer.Append('.');
        if (places == 0)
            return;
        int zeros = Math.Min(Math.Max(0, -point), places);
        ReadOnlySpan<char> fraction = text.AsSpan(Math.Clamp(point, 0, text.Length));
        if (fraction.Length > places - zeros)
            fraction = fraction[..(places - zeros)];
        buffer.Append('0', zeros);
        buffer.Append(fraction);
        buffer.Append('0', places - zeros - fraction.Length);
    }

    private static void AppendExponential(ref TextBuffer buffer, Digits digits, int places, char mark, bool isAlternate)
    {
        buffer.Append(digits.Text[0]);
        if (places > 0 || isAlternate)
            buffer.Append('.');
        ReadOnlySpan<char> fraction = digits.Text.AsSpan(1);
        if (fraction.Length > places)
            fraction = fraction[..places];
        buffer.Append(fraction);
        buffer.Append('0', places - fraction.Length);
        int exponent = digits.Text == "0" ? 0 : digits.Point - 1;
        buffer.Append(mark);
        buffer.Append(exponent < 0 ? '-' : '+');
        exponent = Math.Abs(exponent);
        if (exponent < 10)
            buffer.Append('0');
        buffer.Append((long)exponent);
    }
}
