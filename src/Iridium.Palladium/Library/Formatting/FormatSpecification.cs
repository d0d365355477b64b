using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>A parsed format specification: the part after the colon in <c>f"{price:&gt;10,.2f}"</c>.</summary>
internal readonly record struct FormatSpecification()
{
    /// <summary>
    /// The maximum digits of a width or precision, including leading zeros. This keeps specifications short enough to
    /// parse for free.
    /// </summary>
    private const int MaxDigits = 100;

    /// <summary>The name of the type being formatted, for error messages.</summary>
    public string Subject { get; init; } = "";

    /// <summary>The fill character, as a code point.</summary>
    public int Fill { get; init; } = ' ';

    /// <summary>One of <c>&lt; &gt; ^ =</c>.</summary>
    public char Align { get; init; } = '<';

    /// <summary>One of <c>+ -</c> and space; 0 if none is given.</summary>
    public char Sign { get; init; }

    /// <summary><c>z</c>: a value that rounds to zero loses its minus sign.</summary>
    public bool DropsNegativeZero { get; init; }

    /// <summary><c>#</c>.</summary>
    public bool IsAlternate { get; init; }

    /// <summary>The minimum width, or -1 if not given.</summary>
    public int Width { get; init; } = -1;

    /// <summary>The digit group separator: a comma, an underscore, or 0 for none.</summary>
    public char Grouping { get; init; }

    /// <summary>-1 if not given.</summary>
    public int Precision { get; init; } = -1;

    /// <summary>The presentation type, such as <c>f</c> or <c>x</c>, or 0 if not given.</summary>
    public char Type { get; init; }

    /// <param name="type">The name of the value's type, for error messages.</param>
    /// <param name="align">The type's default alignment.</param>
    /// <exception cref="Iridium.Vm.Values.ProgramError">ValueError: the specification is invalid.</exception>
    public static FormatSpecification Parse(string text, string type, char align)
    {
        var result = new FormatSpecification { Subject = type, Align = align };
        int index = 0;
        int fill = text.Length > 0 && char.IsSurrogatePair(text, 0) ? 2 : 1;
        bool isFillGiven = text.Length > fill && IsAlignment(text[fill]);
        if (isFillGiven)
        {
            result = result with { Fill = Characters.CodeAt(text, 0), Align = text[fill] };
            index = fill + 1;
        }
        else if (text.Length > 0 && IsAlignment(text[0]))
        {
            result = result with { Align = text[0] };
            index = 1;
        }
        bool isAlignGiven = index > 0;

        if (Current() is '+' or '-' or ' ')
            result = result with { Sign = text[index++] };
        result = result with { DropsNegativeZero = Accept('z'), IsAlternate = Accept('#') };
        if (!isFillGiven && Accept('0'))
            result = result with { Fill = '0', Align = !isAlignGiven && align == '>' ? '=' : result.Align };
        result = result with { Width = ParseInteger(text, ref index, "Too many decimal digits in format string") };
        if (Current() is ',' or '_')
        {
            result = result with { Grouping = text[index++] };
            if (Current() is ',' or '_' && text[index] != result.Grouping)
                throw ProgramErrors.Value("Cannot specify both ',' and '_'.");
        }
        if (Accept('.'))
        {
            result = result with { Precision = ParseInteger(text, ref index, "precision too big") };
            if (result.Precision < 0)
                throw ProgramErrors.Value("Format specifier missing precision");
        }
        if (text.Length - index > 1)
            throw ProgramErrors.Value($"Invalid format specifier '{text}' for object of type '{type}'");
        result = result with { Type = Current() };
        if (result.Grouping != 0)
            CheckGrouping(result, type == "str" && result.Type == 0 ? 's' : result.Type);
        return result;

        char Current() => index < text.Length ? text[index] : '\0';

        bool Accept(char wanted)
        {
            bool isThere = Current() == wanted;
            index += isThere ? 1 : 0;
            return isThere;
        }
    }

    /// <summary>How much of the padding precedes the text.</summary>
    public long PaddingBefore(long padding) =>
        Align switch
        {
            '<' => 0,
            '^' => padding / 2,
            _ => padding,
        };

    /// <summary>Creates the error for a presentation type that the value's type does not support.</summary>
    public Vm.Values.ProgramError UnknownType() => ProgramErrors.Value(DescribeUnknownType());

    public Vm.Values.ErrorText DescribeUnknownType() =>
        $"Unknown format code '{Show(Type)}' for object of type '{Subject}'";

    private static bool IsAlignment(char character) => character is '<' or '>' or '=' or '^';

    private static void CheckGrouping(in FormatSpecification specification, char type)
    {
        if (type is '\0' or 'd' or 'e' or 'f' or 'g' or 'E' or 'G' or '%' or 'F')
            return;
        if (type is 'b' or 'o' or 'x' or 'X' && specification.Grouping == '_')
            return;
        throw ProgramErrors.Value($"Cannot specify '{specification.Grouping}' with '{Show(type)}'.");
    }

    private static string Show(char type) =>
        type is > ' ' and < '\x80' ? type.ToString() : string.Create(CultureInfo.InvariantCulture, $"\\x{(int)type:x}");

    /// <summary>Parses decimal digits of any script. Returns -1 if there are none.</summary>
    private static int ParseInteger(string text, ref int index, string tooLarge)
    {
        int start = index;
        long number = 0;
        for (; index < text.Length && CharUnicodeInfo.GetDecimalDigitValue(text[index]) is >= 0 and var digit; index++)
        {
            number = 10 * number + digit;
            if (number > int.MaxValue || index - start > MaxDigits)
                throw ProgramErrors.Value(tooLarge);
        }
        return index == start ? -1 : (int)number;
    }
}
