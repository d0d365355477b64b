using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>
/// Parses the replacement template of <c>re.sub</c>: <c>\1</c>, <c>\g&lt;name&gt;</c>, <c>\n</c> and literal text.
/// </summary>
internal sealed class SubstitutionTemplate(Heap heap, Value source, int[] codes, RegexProgram program)
    : PatternCursor(source, codes)
{
    private readonly MeteredList<Value> _parts = new(heap.Meter);
    private Formatting.TextBuffer _text = new(heap);

    /// <returns>Strings and group numbers. Bytes are represented as Latin-1 strings.</returns>
    /// <exception cref="ProgramError">The template is invalid.</exception>
    public static Value[] Parse(Heap heap, Value source, RegexProgram program)
    {
        string text = CodePointText.Read(heap.Meter, source);
        heap.Meter.WorkInBulk(text.Length / 32);
        if (!text.Contains('\\'))
            return text.Length == 0 ? [] : [text];
        heap.Meter.WorkInBulk(text.Length);
        return ParseSimple(heap.Meter, text, program.Groups)
            ?? new SubstitutionTemplate(heap, source, CodePointText.ToCodes(heap, text), program).Parse();
    }

    /// <summary>
    /// A template is parsed for every call, and most have no escapes but <c>\1</c> to <c>\9</c>. Returns null for any
    /// other.
    /// </summary>
    [Bounded("The template has at most MaxLength characters.")]
    private static Value[]? ParseSimple(Meter meter, string text, int groups)
    {
        // Keeps this fast path short enough to need no charge for scanning the template.
        const int MaxLength = 64;
        if (text.Length > MaxLength)
            return null;
        int count = 0;
        for (ReadOnlySpan<char> rest = text; !rest.IsEmpty; count++)
        {
            if (
                rest[0] == '\\'
                && (rest is not [_, >= '1' and <= '9', ..] or [_, _, >= '0' and <= '9', ..] || rest[1] - '0' > groups)
            )
                return null;
            rest = rest[LengthOfPart(rest)..];
        }
        Value[] parts = meter.NewArray<Value>(count);
        ReadOnlySpan<char> left = text;
        for (int index = 0; index < count; index++, left = left[LengthOfPart(left)..])
            parts[index] = left[0] == '\\' ? (Value)(left[1] - '0') : meter.CopyString(left[..LengthOfPart(left)]);
        return parts;

        static int LengthOfPart(ReadOnlySpan<char> rest) =>
            rest[0] == '\\' ? 2
            : rest.IndexOf('\\') is >= 0 and var end ? end
            : rest.Length;
    }

    private Value[] Parse()
    {
        while (Position < Codes.Length)
        {
            int code = Codes[Position++];
            if (code != '\\')
                _text.AppendCode(code);
            else
                ParseEscape(TakeEscaped());
        }
        EndText();
        _text.Release();
        return _parts.ToArray();
    }

    private void ParseEscape(int code)
    {
        switch (code)
        {
            case 'g':
                ParseNamed();
                return;
            case '0':
                _text.Append((char)ReadOctal(Position - 2));
                return;
            case >= '1' and <= '9':
                int start = Position - 2;
                if (ReadNumbered(code, start, out int number))
                    _text.Append((char)number);
                else
                    AddGroup(number, Position - start - 1);
                return;
        }
        if (ControlOf(code) is >= 0 and var control)
            _text.Append((char)control);
        else if (code is >= 'a' and <= 'z' or >= 'A' and <= 'Z')
            throw Error($"bad escape \\{(char)code}", 2);
        else
        {
            _text.Append('\\');
            _text.AppendCode(code);
        }
    }

    private void ParseNamed()
    {
        if (!Accept('<'))
            throw Error("missing <");
        string name = ReadUntil('>', "group name");
        if (name.All(char.IsAsciiDigit))
        {
            if (!int.TryParse(name, CultureInfo.InvariantCulture, out int group))
                group = int.MaxValue;
            AddGroup(group, name.Length + 1);
            return;
        }
        bool isInvalidName =
            !CodePointText.ToCodes(name).All(code => Characters.IsWord(code, asciiOnly: false))
            || char.IsAsciiDigit(name[0]);
        if (isInvalidName)
            throw Error($"bad character in group name {Literals.Of(name)}", name.Length + 1);
        if (!program.Names.TryGetValue(name, out int number))
            throw new ProgramError(ErrorKind.IndexError, $"unknown group name {Literals.Of(name)}");
        AddGroup(number, name.Length + 1);
    }

    private void AddGroup(int number, int back)
    {
        if (number > program.Groups)
            throw Error($"invalid group reference {number}", back);
        EndText();
        _parts.Add(number);
    }

    private void EndText()
    {
        if (_text.Length > 0)
            _parts.Add(_text.Heap.Meter.CopyString(_text.Written));
        _text.Truncate(0);
    }
}
