using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>
/// Parses the replacement template of <c>re.sub</c>: <c>\1</c>, <c>\g&lt;name&gt;</c>, <c>\n</c> and literal text.
/// </summary>
internal sealed class SubstitutionTemplate
{
    private readonly Value _source;
    private readonly int[] _codes;
    private readonly RegexProgram _program;
    private readonly MeteredList<Value> _parts;
    private Formatting.TextBuffer _text;
    private int _position;

    private SubstitutionTemplate(Heap heap, Value source, int[] codes, RegexProgram program)
    {
        _parts = new MeteredList<Value>(heap.Meter);
        _text = new Formatting.TextBuffer(heap);
        _source = source;
        _codes = codes;
        _program = program;
    }

    /// <returns>Strings and group numbers. Bytes are represented as Latin-1 strings.</returns>
    /// <exception cref="ProgramError">The template is invalid.</exception>
    public static Value[] Parse(Heap heap, Value source, RegexProgram program)
    {
        Value plain = PlainData.Unwrap(source);
        string text = plain.Ref as string ?? heap.Meter.ScratchLatin1(PlainData.Bytes(plain));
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

    private int Next => _position < _codes.Length ? _codes[_position] : -1;

    private Value[] Parse()
    {
        while (_position < _codes.Length)
        {
            int code = _codes[_position++];
            if (code != '\\')
                _text.AppendCode(code);
            else if (_position == _codes.Length)
                throw Error("bad escape (end of pattern)", 1);
            else
                ParseEscape(_codes[_position++]);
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
                _text.Append((char)(ReadOctal(2) & 0xFF));
                return;
            case >= '1' and <= '9':
                ParseNumbered(code);
                return;
        }
        int index = "abfnrtv\\".IndexOf((char)code);
        if (code < 128 && index >= 0)
            _text.Append("\a\b\f\n\r\t\v\\"[index]);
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
        if (Next != '<')
            throw Error("missing <", 0);
        int start = ++_position;
        while (Next != '>')
        {
            if (Next < 0)
                throw start == _position
                    ? Error("missing group name", 0)
                    : Error("missing >, unterminated name", _position - start);
            _position++;
        }
        bool isEmpty = start == _position;
        _position++;
        if (isEmpty)
            throw Error("missing group name", 1);
        string name = CodePointText.ToText(_codes.AsSpan(start, _position - 1 - start));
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
        if (!_program.Names.TryGetValue(name, out int number))
            throw new ProgramError(ErrorKind.IndexError, $"unknown group name {Literals.Of(name)}");
        AddGroup(number, name.Length + 1);
    }

    private void ParseNumbered(int code)
    {
        int number = code - '0';
        int length = 1;
        if (Next is >= '0' and <= '9')
        {
            int second = _codes[_position++];
            if (code <= '7' && second <= '7' && Next is >= '0' and <= '7')
            {
                _position -= 2;
                int value = ReadOctal(3);
                if (value > 0xFF)
                    throw Error($"octal escape value \\{Convert.ToString(value, 8)} outside of range 0-0o377", 4);
                _text.Append((char)value);
                return;
            }
            number = number * 10 + second - '0';
            length = 2;
        }
        AddGroup(number, length);
    }

    private int ReadOctal(int digits)
    {
        int value = 0;
        for (; digits > 0 && Next is >= '0' and <= '7'; digits--)
            value = value * 8 + _codes[_position++] - '0';
        return value;
    }

    private void AddGroup(int number, int back)
    {
        if (number > _program.Groups)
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

    [ChargedByCaller("The length of the template.")]
    private ProgramError Error(string message, int back) => RegexError.At(message, _source, _codes, _position - back);
}
