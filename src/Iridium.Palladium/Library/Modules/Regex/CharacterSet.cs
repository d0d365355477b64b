namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Some characters of a set: a range, or a class such as <c>\d</c> or <c>\D</c>.</summary>
/// <param name="Low">The first of a range.</param>
/// <param name="High">The last of a range.</param>
/// <param name="Class">A class, for which there is no range.</param>
/// <param name="IsOpposite">Whether the class is written in upper case.</param>
internal readonly record struct CharacterRange(
    int Low, int High, CharacterClass Class = CharacterClass.None, bool IsOpposite = false);

/// <summary>A set of characters: the first 256 as bits, the others as ranges and classes.</summary>
internal sealed class CharacterSet
{
    /// <summary>The one of the first 256 that folds to a character beyond them.</summary>
    private const int MicroSign = 0xB5;

    private readonly ulong[] _first = new ulong[4];
    private readonly CharacterRange[] _ranges;
    private readonly CharacterSet[] _parts = [];
    private readonly bool _isNegated;
    private readonly bool _ignoresCase;
    private readonly bool _asciiOnly;

    public CharacterSet(CharacterRange[] ranges, bool isNegated, bool ignoresCase, bool asciiOnly)
    {
        _ranges = ranges;
        _isNegated = isNegated;
        _ignoresCase = ignoresCase;
        _asciiOnly = asciiOnly;
        FillFirst();
    }

    /// <summary>All that some nodes of one character match.</summary>
    public CharacterSet(IReadOnlyCollection<RegexNode> nodes)
    {
        _ranges = [.. nodes.OfType<RegexNode.Character>().Select(node => new CharacterRange(node.Code, node.Code))];
        _parts = [.. nodes.OfType<RegexNode.OneOf>().Select(node => node.Set)];
        FillFirst();
    }

    public bool Contains(int code) =>
        (uint)code < 256 ? (_first[code >> 6] >> (code & 63) & 1) != 0 : Search(code);

    private void FillFirst()
    {
        // Each letter of a pattern that ignores case is such a set; to search for all 256 took 70 µs a letter.
        if (!_isNegated && _parts is [] && _ranges is [{ Class: CharacterClass.None } one] && one.Low == one.High)
        {
            int folded = Characters.Fold(one.Low);
            foreach (int code in (ReadOnlySpan<int>)[one.Low, folded, Characters.ToUpper(folded), MicroSign])
                if (code < 256 && Search(code)) _first[code >> 6] |= 1UL << (code & 63);
            return;
        }
        for (int code = 0; code < 256; code++)
            if (Search(code)) _first[code >> 6] |= 1UL << (code & 63);
    }

    private bool Search(int code)
    {
        bool found = Find(code);
        if (!found && _ignoresCase)
        {
            if (_asciiOnly) found = (code | 0x20) is >= 'a' and <= 'z' && Find(code ^ 0x20);
            else found = Find(Characters.ToLower(code)) || Find(Characters.ToUpper(code))
                || FindFolded(Characters.Fold(code)) || Find(Characters.ToUpper(Characters.Fold(code)));
        }
        return found != _isNegated;
    }

    private bool Find(int code)
    {
        foreach (CharacterRange range in _ranges)
        {
            if (range.Class == CharacterClass.None ? code >= range.Low && code <= range.High
                : Characters.Is(range.Class, code, _asciiOnly) != range.IsOpposite)
                return true;
        }
        foreach (CharacterSet part in _parts)
            if (part.Contains(code)) return true;
        return false;
    }

    /// <summary>Characters such as the two small sigmas, of which neither is the other's upper or lower case.</summary>
    private bool FindFolded(int folded)
    {
        foreach (CharacterRange range in _ranges)
        {
            if (range.Class != CharacterClass.None) continue;
            if (folded >= range.Low && folded <= range.High) return true;
            if (range.High - range.Low < 4)
            {
                for (int code = range.Low; code <= range.High; code++)
                    if (Characters.Fold(code) == folded) return true;
            }
        }
        return false;
    }
}
