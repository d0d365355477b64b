using System.Globalization;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Escapes and character sets.</summary>
internal sealed partial class RegexParser
{
    private RegexNode ParseEscape(RegexFlags flags)
    {
        int start = _position - 1;
        int code = TakeEscaped();
        switch (code)
        {
            case 'A':
                return new RegexNode.Place(RegexOperation.TextStart);
            case 'Z':
                return new RegexNode.Place(RegexOperation.TextEnd);
            case 'b':
                return new RegexNode.Place(IsAsciiOnly(flags) ? RegexOperation.AsciiBoundary : RegexOperation.Boundary);
            case 'B':
                return new RegexNode.Place(
                    IsAsciiOnly(flags) ? RegexOperation.NotAsciiBoundary : RegexOperation.NotBoundary
                );
            case >= '1' and <= '9':
                return ParseNumbered(code, start, flags);
        }
        if (ClassOf(code) is { Class: not CharacterClass.None } range)
            return SimpleSet(range, ignoresCase: false, flags);
        return Literal(ParseCode(code, start, inSet: false), flags);
    }

    private int TakeEscaped()
    {
        if (Next == End)
            throw Error("bad escape (end of pattern)", 1);
        return _codes[_position++];
    }

    private static CharacterRange ClassOf(int code) =>
        code switch
        {
            'd' or 'D' => new CharacterRange(0, 0, CharacterClass.Digit, code == 'D'),
            's' or 'S' => new CharacterRange(0, 0, CharacterClass.Space, code == 'S'),
            'w' or 'W' => new CharacterRange(0, 0, CharacterClass.Word, code == 'W'),
            _ => default,
        };

    /// <summary><c>\1</c> is a group, <c>\123</c> a character in octal digits.</summary>
    private RegexNode ParseNumbered(int code, int start, RegexFlags flags)
    {
        int number = code - '0';
        if (Next is >= '0' and <= '9')
        {
            number = number * 10 + Next - '0';
            _position++;
            if (code <= '7' && _codes[_position - 1] <= '7' && Next is >= '0' and <= '7')
            {
                _position++;
                return Literal(ReadOctal(start), flags);
            }
        }
        int length = _position - start;
        return number < _groups.Count
            ? Reference(number, flags, length)
            : throw Error($"invalid group reference {number}", length - 1);
    }

    private int ReadOctal(int start)
    {
        int value = 0;
        for (int index = start + 1; index < _position; index++)
            value = value * 8 + _codes[index] - '0';
        return value <= 0xFF
            ? value
            : throw Error(
                $"octal escape value {Written(start, _position)} outside of range 0-0o377",
                _position - start
            );
    }

    /// <summary>The character that an escape stands for.</summary>
    private int ParseCode(int code, int start, bool inSet)
    {
        switch (code)
        {
            case 'a':
                return 7;
            case 'b' when inSet:
                return 8;
            case 'f':
                return '\f';
            case 'n':
                return '\n';
            case 'r':
                return '\r';
            case 't':
                return '\t';
            case 'v':
                return '\v';
            case 'x':
                return ReadHexadecimal(2, start);
            case 'u' when _isString:
                return ReadHexadecimal(4, start);
            case 'U' when _isString:
                return ReadHexadecimal(8, start);
            case 'N' when _isString:
                return ReadNamedCharacter(start);
            case '0' or (>= '1' and <= '7') when inSet || code == '0':
                for (int more = 0; more < 2 && Next is >= '0' and <= '7'; more++)
                    _position++;
                return ReadOctal(start);
        }
        return code is >= 'a' and <= 'z' or >= 'A' and <= 'Z' or >= '0' and <= '9'
            ? throw Error("bad escape " + Written(start, _position), _position - start)
            : code;
    }

    private int ReadHexadecimal(int digits, int start)
    {
        while (_position - start - 2 < digits && Next is >= 0 and < 128 && char.IsAsciiHexDigit((char)Next))
            _position++;
        string text = Written(start + 2, _position);
        if (text.Length < digits)
            throw Error("incomplete escape " + Written(start, _position), _position - start);
        long value = long.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return value <= 0x10FFFF
            ? (int)value
            : throw Error("bad escape " + Written(start, _position), _position - start);
    }

    private int ReadNamedCharacter(int start)
    {
        if (!Accept('{'))
            throw Error("missing {");
        string name = ReadUntil('}', "character name");
        return Unicode.CharacterNames.Find(name) is >= 0 and var code
            ? code
            : throw Error($"undefined character name {Literals.Of(name)}", _position - start);
    }

    private RegexNode ParseSet(RegexFlags flags)
    {
        int start = _position - 1;
        bool isNegated = Accept('^');
        var ranges = new List<CharacterRange>();
        while (!(Next == ']' && ranges.Count > 0))
        {
            int first = _position;
            CharacterRange low = ParseSetItem(start);
            int second = _position + 1;
            if (Next != '-' || second < _codes.Length && _codes[second] == ']')
            {
                ranges.Add(low);
                continue;
            }
            _position++;
            CharacterRange high = ParseSetItem(start);
            if (low.Class != CharacterClass.None || high.Class != CharacterClass.None || high.Low < low.Low)
            {
                string range = $"{SetItem(first, second - 1)}-{SetItem(second, _position)}";
                throw Error("bad character range " + range, CodePointText.ToCodes(range).Length);
            }
            ranges.Add(new CharacterRange(low.Low, high.Low));
        }
        _position++;
        if (ranges is [{ Class: CharacterClass.None } only] && only.Low == only.High)
        {
            RegexNode literal = Literal(only.Low, flags);
            if (!isNegated)
                return literal;
            if (literal is RegexNode.Character)
                return new RegexNode.AnyBut(only.Low);
        }
        return new RegexNode.OneOf(new CharacterSet([.. ranges], isNegated, IgnoresCase(flags), IsAsciiOnly(flags)));
    }

    /// <summary>
    /// Formats a set item for an error message. CPython shows one character, or the first two of an escape.
    /// </summary>
    private string SetItem(int from, int to) => Written(from, _codes[from] == '\\' ? Math.Min(from + 2, to) : to);

    private CharacterRange ParseSetItem(int start)
    {
        if (Next == End)
            throw Error("unterminated character set", _position - start);
        int from = _position;
        int code = _codes[_position++];
        if (code != '\\')
            return new CharacterRange(code, code);
        code = TakeEscaped();
        if (ClassOf(code) is { Class: not CharacterClass.None } range)
            return range;
        code = ParseCode(code, from, inSet: true);
        return new CharacterRange(code, code);
    }
}
