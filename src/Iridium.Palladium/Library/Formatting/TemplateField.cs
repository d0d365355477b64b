using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// One segment of a <c>str.format</c> template: literal text, optionally followed by a field in braces.
/// </summary>
/// <param name="Literal">The place of the text before the field.</param>
/// <param name="Name">The field name, such as <c>0.name[key]</c>, or null if there is no field.</param>
/// <param name="Conversion"><c>r</c>, <c>s</c>, <c>a</c>, or 0 for none.</param>
/// <param name="Specification">The format specification, which can contain nested fields.</param>
[ChargedByCaller("The characters of the template.")]
internal readonly record struct TemplateField(Range Literal, string? Name, char Conversion, string Specification)
{
    /// <summary>Returns a temporary copy of a part of a template. The price of a field covers a short one.</summary>
    public static string Cut(Meter meter, ReadOnlySpan<char> part) =>
        part.Length < 64 ? part.ToString() : meter.ScratchString(part);

    /// <summary>Reads the next segment.</summary>
    /// <param name="meter">The meter to charge for long names and specifications.</param>
    /// <param name="text">The whole template.</param>
    /// <param name="index">The start position, advanced past the segment.</param>
    public static TemplateField Read(Meter meter, string text, ref int index)
    {
        int start = index;
        int brace = text.AsSpan(start).IndexOfAny('{', '}');
        if (brace < 0)
        {
            index = text.Length;
            return new TemplateField(start.., null, '\0', "");
        }
        index = start + brace + 1;
        char mark = text[index - 1];
        bool isLast = index == text.Length;
        if (!isLast && text[index] == mark)
            return new TemplateField(start..index++, null, '\0', "");
        if (mark == '}' || isLast)
            throw ProgramErrors.Value($"Single '{mark}' encountered in format string");
        Range literal = start..(index - 1);
        string name = Cut(meter, ReadName(text, ref index, out char end));
        if (end == '}')
            return new TemplateField(literal, name, '\0', "");
        char conversion = '\0';
        if (end == '!')
        {
            if (index == text.Length)
                throw ProgramErrors.Value("end of string while looking for conversion specifier");
            conversion = text[index++];
            char next = index < text.Length ? text[index++] : ':';
            if (next != ':')
                return next == '}'
                    ? new TemplateField(literal, name, conversion, "")
                    : throw ProgramErrors.Value("expected ':' after conversion specifier");
        }
        return new TemplateField(literal, name, conversion, Cut(meter, ReadSpecification(text, ref index)));
    }

    private static ReadOnlySpan<char> ReadName(ReadOnlySpan<char> text, ref int index, out char end)
    {
        int start = index;
        bool isInBrackets = false;
        for (; index < text.Length; index++)
        {
            end = text[index];
            switch (end)
            {
                case '{':
                    throw ProgramErrors.Value("unexpected '{' in field name");
                case '[':
                    isInBrackets = true;
                    break;
                case ']':
                    isInBrackets = false;
                    break;
                case '}' or ':' or '!' when !isInBrackets:
                    return text[start..index++];
            }
        }
        throw ProgramErrors.Value("expected '}' before end of string");
    }

    private static ReadOnlySpan<char> ReadSpecification(ReadOnlySpan<char> text, ref int index)
    {
        int start = index;
        for (int open = 1; index < text.Length; index++)
        {
            if (text[index] == '{')
                open++;
            else if (text[index] == '}')
            {
                open--;
                if (open == 0)
                    return text[start..index++];
            }
        }
        throw ProgramErrors.Value("unmatched '{' in format spec");
    }
}
