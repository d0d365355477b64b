using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Groups and other constructs in parentheses.</summary>
internal sealed partial class RegexParser
{
    private const RegexFlags TypeFlags = RegexFlags.Ascii | RegexFlags.Locale | RegexFlags.Unicode;

    private RegexNode? ParseGroup(ref RegexFlags flags, bool mayBeGlobal)
    {
        int start = Position - 1;
        if (!Accept('?'))
            return Capture("", start, flags);
        int code = Take("unexpected end of pattern");
        switch (code)
        {
            case 'P':
                return ParseNamed(start, flags);
            case ':':
                return Plain(Close(flags, start));
            case '#':
                SkipComment(start);
                return null;
            case '=' or '!':
                return Look(Close(flags, start), isBehind: false, isNegative: code == '!');
            case '<':
                return ParseLookbehind(start, flags);
            case '(':
                return ParseConditional(start, flags);
            case '>':
                return new RegexNode.Atomic(Close(flags, start));
            default:
                if (code != '-' && FlagOf(code) == RegexFlags.None)
                    throw Error("unknown extension ?" + Written(Position - 1, Position), 2);
                if (ParseFlags(code, ref flags, out RegexFlags within))
                    return Plain(Close(within, start));
                if (!mayBeGlobal)
                    throw Error("global flags not at the start of the expression", Position - start);
                return null;
        }
    }

    /// <summary>Wraps a non-capturing group, so that a quantifier inside it is distinct from one around it.</summary>
    private static RegexNode Plain(RegexNode body) =>
        body is RegexNode.Repeat or RegexNode.Place ? new RegexNode.Sequence([body]) : body;

    private static RegexNode Look(RegexNode body, bool isBehind, bool isNegative) =>
        isNegative && body is RegexNode.Sequence { Parts: [] }
            ? new RegexNode.Never()
            : new RegexNode.Look(body, isBehind, isNegative);

    /// <summary>Parses a group's body and its closing parenthesis.</summary>
    private RegexNode Close(RegexFlags flags, int start)
    {
        RegexNode body = ParseAlternatives(flags);
        return Accept(')') ? body : throw Error("missing ), unterminated subpattern", Position - start);
    }

    private RegexNode Capture(string name, int start, RegexFlags flags)
    {
        int number = _groups.Count;
        if (name.Length > 0 && !_names.TryAdd(name, number))
        {
            throw Error(
                $"redefinition of group name {Literals.Of(name)} as group {number}; was group {_names[name]}",
                name.Length + 1
            );
        }
        _groups.Add(null);
        RegexNode body = Close(flags, start);
        _groups[number] = body;
        return new RegexNode.Group(number, body);
    }

    private RegexNode ParseNamed(int start, RegexFlags flags)
    {
        if (Accept('<'))
            return Capture(CheckName(ReadUntil('>', "group name")), start, flags);
        if (!Accept('='))
        {
            Take("unexpected end of pattern");
            throw Error("unknown extension ?P" + Written(Position - 1, Position), 3);
        }
        string name = ReadUntil(')', "group name");
        return Reference(GroupNamed(name), flags, name.Length + 1);
    }

    /// <param name="flags">Determines case sensitivity.</param>
    /// <param name="back">How far before the current position to report an error.</param>
    private RegexNode Reference(int number, RegexFlags flags, int back)
    {
        if (_groups[number] is not { } group)
            throw Error("cannot refer to an open group", back);
        CheckLookbehind(number);
        return new RegexNode.GroupReference(number, group, IgnoresCase(flags), IsAsciiOnly(flags));
    }

    private void CheckLookbehind(int number)
    {
        if (_groupsBeforeLookbehind < 0)
            return;
        if (number >= _groups.Count || _groups[number] is null)
            throw Error("cannot refer to an open group");
        if (number >= _groupsBeforeLookbehind)
            throw Error("cannot refer to group defined in the same lookbehind subpattern");
    }

    /// <param name="name">What has just been read, without its terminator.</param>
    private string CheckName(string name) =>
        IsIdentifier(name) ? name : throw Error($"bad character in group name {Literals.Of(name)}", name.Length + 1);

    private int GroupNamed(string name) =>
        _names.TryGetValue(CheckName(name), out int number)
            ? number
            : throw Error($"unknown group name {Literals.Of(name)}", name.Length + 1);

    private bool IsIdentifier(string name)
    {
        if (char.IsAsciiDigit(name[0]))
            return false;
        foreach (int code in CodePointText.ToCodes(name))
            if (!Characters.IsWord(code, asciiOnly: !_isString) && !IsMark(code))
                return false;
        return true;
    }

    private static bool IsMark(int code) =>
        UnicodeVersion.CategoryOf(code) is UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark;

    private void SkipComment(int start)
    {
        while (!Accept(')'))
            Take("missing ), unterminated comment", Position - start);
    }

    private RegexNode ParseLookbehind(int start, RegexFlags flags)
    {
        int code = Take("unexpected end of pattern");
        if (code is not ('=' or '!'))
            throw Error("unknown extension ?<" + Written(Position - 1, Position), 3);
        bool isOutermost = _groupsBeforeLookbehind < 0;
        if (isOutermost)
            _groupsBeforeLookbehind = _groups.Count;
        RegexNode body = Close(flags, start);
        if (isOutermost)
            _groupsBeforeLookbehind = -1;
        if (body.MinLength != body.MaxLength)
            throw RegexError.At("look-behind requires fixed-width pattern", Source, Codes, -1);
        return Look(body, isBehind: true, isNegative: code == '!');
    }

    private RegexNode ParseConditional(int start, RegexFlags flags)
    {
        string name = ReadUntil(')', "group name");
        int number;
        if (!name.All(char.IsAsciiDigit))
            number = GroupNamed(name);
        else
        {
            if (!int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out number))
                throw Error("invalid group reference " + name, name.Length + 1);
            if (number == 0)
                throw Error("bad group number", name.Length + 1);
            _laterGroups.Add((number, Position - name.Length - 1));
        }
        CheckLookbehind(number);
        _depth++;
        if (_depth > MaxDepth)
            throw new ProgramError(ErrorKind.RecursionError, "maximum recursion depth exceeded");
        RegexNode yes = ParseSequence(ref flags, isFirst: false);
        RegexNode no = Accept('|') ? ParseSequence(ref flags, isFirst: false) : new RegexNode.Sequence([]);
        _depth--;
        if (Next == '|')
            throw Error("conditional backref with more than two branches");
        if (!Accept(')'))
            throw Error("missing ), unterminated subpattern", Position - start);
        return new RegexNode.Conditional(number, yes, no);
    }

    private static RegexFlags FlagOf(int code) =>
        code switch
        {
            'i' => RegexFlags.IgnoreCase,
            'L' => RegexFlags.Locale,
            'm' => RegexFlags.Multiline,
            's' => RegexFlags.DotAll,
            'x' => RegexFlags.Verbose,
            'a' => RegexFlags.Ascii,
            'u' => RegexFlags.Unicode,
            _ => RegexFlags.None,
        };

    /// <summary>
    /// Reads <c>(?im)</c>, which holds for the whole pattern, or <c>(?i-m:</c>, for which it returns true.
    /// </summary>
    private bool ParseFlags(int code, ref RegexFlags flags, out RegexFlags within)
    {
        RegexFlags added = RegexFlags.None;
        while (code is not ('-' or ':' or ')'))
        {
            RegexFlags flag = FlagOf(code);
            if (flag == RegexFlags.None)
                throw Unknown(code, "missing -, : or )");
            if (_isString && flag == RegexFlags.Locale)
                throw Error("bad inline flags: cannot use 'L' flag with a str pattern");
            if (!_isString && flag == RegexFlags.Unicode)
                throw Error("bad inline flags: cannot use 'u' flag with a bytes pattern");
            added |= flag;
            if ((flag & TypeFlags) != 0 && (added & TypeFlags) != flag)
                throw Error("bad inline flags: flags 'a', 'u' and 'L' are incompatible");
            code = Take("missing -, : or )");
        }
        if (code == ')')
        {
            _flags |= added;
            within = flags |= added;
            return false;
        }
        RegexFlags removed = code == '-' ? ParseRemovedFlags() : RegexFlags.None;
        if ((added & removed) != 0)
            throw Error("bad inline flags: flag turned on and off", 1);
        within = ((added & TypeFlags) != 0 ? flags & ~TypeFlags : flags) & ~removed | added;
        return true;
    }

    private RegexFlags ParseRemovedFlags()
    {
        RegexFlags removed = RegexFlags.None;
        int code = Take("missing flag");
        if (FlagOf(code) == RegexFlags.None)
            throw Unknown(code, "missing flag");
        while (code != ':')
        {
            RegexFlags flag = FlagOf(code);
            if (flag == RegexFlags.None)
                throw Unknown(code, "missing :");
            if ((flag & TypeFlags) != 0)
                throw Error("bad inline flags: cannot turn off flags 'a', 'u' and 'L'");
            removed |= flag;
            code = Take("missing :");
        }
        return removed;
    }

    private ProgramError Unknown(int code, string otherwise) =>
        Error(Characters.IsWord(code, false) && code is not ('_' or >= '0' and <= '9') ? "unknown flag" : otherwise, 1);
}
