using System.Globalization;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Parses a pattern in Python's syntax. Errors have CPython's messages and positions.</summary>
[ChargedByCaller("The weight of the pattern; see PatternObject.Compile.")]
internal sealed partial class RegexParser(Value pattern, int[] codes, RegexFlags explicitFlags)
    : PatternCursor(pattern, codes)
{
    /// <summary>The maximum nesting of groups. The parser and the compiler recurse for each level.</summary>
    private const int MaxDepth = 300;

    private readonly bool _isString = PlainData.Unwrap(pattern).Ref is string;
    private readonly Dictionary<string, int> _names = [];
    private readonly List<RegexNode?> _groups = [null];

    /// <summary>
    /// References that can be checked only at the end. In a dictionary, a pattern could make their numbers collide.
    /// </summary>
    private readonly List<(int Group, int Position)> _laterGroups = [];

    /// <summary>
    /// A set takes hundreds of bytes, so those that one or two characters of a pattern stand for are shared.
    /// </summary>
    private readonly Dictionary<(CharacterRange Range, bool IgnoresCase, bool AsciiOnly), RegexNode> _simpleSets = [];

    private RegexFlags _flags = explicitFlags;
    private int _depth;

    /// <summary>How many groups there were when the outermost lookbehind began, or -1.</summary>
    private int _groupsBeforeLookbehind = -1;

    /// <param name="pattern">The <c>str</c> or <c>bytes</c>, for error messages.</param>
    /// <param name="codes">The pattern's characters.</param>
    /// <param name="flags">The explicit flags.</param>
    /// <exception cref="ProgramError">The pattern is invalid.</exception>
    public static ParsedPattern Parse(Value pattern, int[] codes, RegexFlags flags)
    {
        var parser = new RegexParser(pattern, codes, flags);
        RegexNode root = parser.ParseAlternatives(flags, isFirst: true);
        if (parser.Next != End)
            throw parser.Error("unbalanced parenthesis");
        foreach ((int group, int position) in parser._laterGroups)
        {
            if (group >= parser._groups.Count)
                throw RegexError.At($"invalid group reference {group}", pattern, codes, position);
        }
        RegexFlags allFlags = CheckTypes(parser._flags, parser._isString);
        return new ParsedPattern(root, parser._groups.Count - 1, parser._names, allFlags);
    }

    private static RegexFlags CheckTypes(RegexFlags flags, bool isText)
    {
        if (isText)
        {
            if (flags.HasFlag(RegexFlags.Locale))
                throw ProgramErrors.Value("cannot use LOCALE flag with a str pattern");
            if (!flags.HasFlag(RegexFlags.Ascii))
                return flags | RegexFlags.Unicode;
            if (flags.HasFlag(RegexFlags.Unicode))
                throw ProgramErrors.Value("ASCII and UNICODE flags are incompatible");
        }
        else if (flags.HasFlag(RegexFlags.Unicode))
            throw ProgramErrors.Value("cannot use UNICODE flag with a bytes pattern");
        return flags;
    }

    private bool IgnoresCase(RegexFlags flags) => flags.HasFlag(RegexFlags.IgnoreCase);

    private bool IsAsciiOnly(RegexFlags flags) => !_isString || flags.HasFlag(RegexFlags.Ascii);

    private RegexNode ParseAlternatives(RegexFlags flags, bool isFirst = false)
    {
        _depth++;
        if (_depth > MaxDepth)
            throw new ProgramError(ErrorKind.RecursionError, "maximum recursion depth exceeded");
        var choices = new List<RegexNode>();
        do
        {
            choices.Add(ParseSequence(ref flags, isFirst && choices.Count == 0));
        } while (Accept('|'));
        _depth--;
        return choices.Count == 1 ? choices[0] : new RegexNode.Alternatives([.. choices]);
    }

    private RegexNode ParseSequence(ref RegexFlags flags, bool isFirst)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var parts = new List<RegexNode>();
        while (Next is not (End or '|' or ')'))
        {
            int start = Position;
            int code = Codes[Position++];
            if (flags.HasFlag(RegexFlags.Verbose) && SkipsBlank(code))
                continue;
            bool isMultiline = flags.HasFlag(RegexFlags.Multiline);
            switch (code)
            {
                case '\\':
                    parts.Add(ParseEscape(flags));
                    break;
                case '[':
                    parts.Add(ParseSet(flags));
                    break;
                case '*' or '+' or '?' or '{':
                    ParseRepeat(parts, code, start, flags);
                    break;
                case '.':
                    parts.Add(new RegexNode.AnyCharacter(flags.HasFlag(RegexFlags.DotAll)));
                    break;
                case '^':
                    parts.Add(new RegexNode.Place(isMultiline ? RegexOperation.LineStart : RegexOperation.TextStart));
                    break;
                case '$':
                    parts.Add(new RegexNode.Place(isMultiline ? RegexOperation.LineEnd : RegexOperation.LastLineEnd));
                    break;
                case '(':
                    if (ParseGroup(ref flags, isFirst && parts.Count == 0) is { } group)
                        parts.Add(group);
                    break;
                default:
                    parts.Add(Literal(code, flags));
                    break;
            }
        }
        return parts.Count == 1 ? parts[0] : new RegexNode.Sequence([.. parts]);
    }

    private bool SkipsBlank(int code)
    {
        if (code is ' ' or >= '\t' and <= '\r')
            return true;
        if (code != '#')
            return false;
        while (Next is not (End or '\n'))
        {
            // A backslash takes the next character with it, even here.
            if (Next == '\\' && Position + 1 < Codes.Length)
                Position++;
            Position++;
        }
        return true;
    }

    private RegexNode Literal(int code, RegexFlags flags) =>
        IgnoresCase(flags) && HasCases(code, flags)
            ? SimpleSet(new CharacterRange(code, code), ignoresCase: true, flags)
            : new RegexNode.Character(code);

    private RegexNode SimpleSet(CharacterRange range, bool ignoresCase, RegexFlags flags)
    {
        var key = (range, ignoresCase, IsAsciiOnly(flags));
        if (!_simpleSets.TryGetValue(key, out RegexNode? node))
        {
            node = new RegexNode.OneOf(new CharacterSet([range], false, ignoresCase, IsAsciiOnly(flags)));
            _simpleSets[key] = node;
        }
        return node;
    }

    private bool HasCases(int code, RegexFlags flags) =>
        code < 128 || IsAsciiOnly(flags)
            ? (code | 0x20) is >= 'a' and <= 'z'
            : Characters.ToLower(code) != code
                || Characters.ToUpper(code) != code
                || Characters.Fold(code) != code
                || code is 0xDF or 0x390 or 0x3B0 or 0xFB06;

    private void ParseRepeat(List<RegexNode> parts, int code, int start, RegexFlags flags)
    {
        int minimum = code == '+' ? 1 : 0;
        int maximum = code == '?' ? 1 : RegexNode.NoLimit;
        if (code == '{' && !ParseBounds(ref minimum, ref maximum, start))
        {
            Position = start + 1;
            parts.Add(Literal(code, flags));
            return;
        }
        RegexNode? item = parts.Count > 0 ? parts[^1] : null;
        int back = Position - start;
        if (item is null or RegexNode.Place)
            throw Error("nothing to repeat", back);
        if (item is RegexNode.Repeat)
            throw Error("multiple repeat", back);
        RepeatKind kind =
            Accept('?') ? RepeatKind.Lazy
            : Accept('+') ? RepeatKind.Possessive
            : RepeatKind.Greedy;
        parts[^1] = new RegexNode.Repeat(item, minimum, maximum, kind);
    }

    /// <summary>
    /// Parses <c>{2,5}</c>. Returns false if this is not a quantifier, so that the brace is a literal.
    /// </summary>
    private bool ParseBounds(ref int minimum, ref int maximum, int start)
    {
        if (Next == '}')
            return false;
        string low = ReadDigits();
        string high = Accept(',') ? ReadDigits() : low;
        if (!Accept('}'))
            return false;
        if (low.Length > 0)
            minimum = ReadCount(low);
        if (high.Length > 0)
            maximum = ReadCount(high);
        if (maximum < minimum)
            throw Error("min repeat greater than max repeat", Position - start - 1);
        return true;
    }

    private string ReadDigits()
    {
        int start = Position;
        while (Next is >= '0' and <= '9')
            Position++;
        return Written(start, Position);
    }

    private static int ReadCount(string digits) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
        && number < RegexNode.NoLimit
            ? number
            : throw ProgramErrors.Overflow("the repetition number is too large");
}
