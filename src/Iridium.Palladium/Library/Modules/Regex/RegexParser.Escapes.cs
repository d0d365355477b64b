using System.Globalization;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Escapes and character sets.</summary>
internal sealed partial class RegexParser
{
    private RegexNode ParseEscape(RegexFlags flags)
    {
        int start = Position - 1;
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

    private static CharacterRange ClassOf(int code) =>
        code switch
        {
            'd' or 'D' => new CharacterRange(0, 0, CharacterClass.Digit, code == 'D'),
            's' or 'S' => new CharacterRange(0, 0, CharacterClass.Space, code == 'S'),
            'w' or 'W' => new CharacterRange(0, 0, CharacterClass.Word, code == 'W'),
            _ => default,
        };

    private RegexNode ParseNumbered(int code, int start, RegexFlags flags)
    {
        if (ReadNumbered(code, start, out int number))
            return Literal(number, flags);
        int length = Position - start;
        return number < _groups.Count
            ? Reference(number, flags, length)
            : throw Error($"invalid group reference {number}", length - 1);
    }

    /// <summary>The character that an escape stands for.</summary>
    private int ParseCode(int code, int start, bool inSet)
    {
        // Outside a set, ParseEscape has taken \b for a boundary.
        if (ControlOf(code) is >= 0 and var control)
            return control;
        switch (code)
        {
            case 'x':
                return ReadHexadecimal(2, start);
            case 'u' when _isString:
                return ReadHexadecimal(4, start);
            case 'U' when _isString:
                return ReadHexadecimal(8, start);
            case 'N' when _isString:
                return ReadNamedCharacter(start);
            case '0' or (>= '1' and <= '7') when inSet || code == '0':
                return ReadOctal(start);
        }
        return code is >= 'a' and <= 'z' or >= 'A' and <= 'Z' or >= '0' and <= '9'
            ? throw Error("bad escape " + Written(start, Position), Position - start)
            : code;
    }

    private int ReadHexadecimal(int digits, int start)
    {
        while (Position - start - 2 < digits && Next is >= 0 and < 128 && char.IsAsciiHexDigit((char)Next))
            Position++;
        string text = Written(start + 2, Position);
        if (text.Length < digits)
            throw Error("incomplete escape " + Written(start, Position), Position - start);
        long value = long.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return value <= 0x10FFFF ? (int)value : throw Error("bad escape " + Written(start, Position), Position - start);
    }

    private int ReadNamedCharacter(int start)
    {
        if (!Accept('{'))
            throw Error("missing {");
        string name = ReadUntil('}', "character name");
        return Unicode.CharacterNames.Find(name) is >= 0 and var code
            ? code
            : throw Error($"undefined character name {Literals.Of(name)}", Position - start);
    }

    private RegexNode ParseSet(RegexFlags flags)
    {
        int start = Position - 1;
        bool isNegated = Accept('^');
        var ranges = new List<CharacterRange>();
        while (!(Next == ']' && ranges.Count > 0))
        {
            int first = Position;
            CharacterRange low = ParseSetItem(start);
            int second = Position + 1;
            if (Next != '-' || second < Codes.Length && Codes[second] == ']')
            {
                ranges.Add(low);
                continue;
            }
            Position++;
            CharacterRange high = ParseSetItem(start);
            if (low.Class != CharacterClass.None || high.Class != CharacterClass.None || high.Low < low.Low)
            {
                string range = $"{SetItem(first, second - 1)}-{SetItem(second, Position)}";
                throw Error("bad character range " + range, CodePointText.ToCodes(range).Length);
            }
            ranges.Add(new CharacterRange(low.Low, high.Low));
        }
        Position++;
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
    private string SetItem(int from, int to) => Written(from, Codes[from] == '\\' ? Math.Min(from + 2, to) : to);

    private CharacterRange ParseSetItem(int start)
    {
        int from = Position;
        int code = Take("unterminated character set", Position - start);
        if (code != '\\')
            return new CharacterRange(code, code);
        code = TakeEscaped();
        if (ClassOf(code) is { Class: not CharacterClass.None } range)
            return range;
        code = ParseCode(code, from, inSet: true);
        return new CharacterRange(code, code);
    }
}
