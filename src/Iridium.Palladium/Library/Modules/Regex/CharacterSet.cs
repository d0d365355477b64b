using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>A member of a character set: a range, or a class such as <c>\d</c> or <c>\D</c>.</summary>
/// <param name="Low">The first character of a range.</param>
/// <param name="High">The last character of a range.</param>
/// <param name="Class">The class, if this is not a range.</param>
/// <param name="IsOpposite">Whether the class is negated.</param>
internal readonly record struct CharacterRange(
    int Low,
    int High,
    CharacterClass Class = CharacterClass.None,
    bool IsOpposite = false
);

/// <summary>A set of characters: the first 256 as bits, the others as ranges and classes.</summary>
internal sealed class CharacterSet
{
    private const uint Known = 1,
        Within = 2;

    /// <summary>
    /// Two bits for each of the first 256 characters, computed lazily because filling them all cost more than a pattern
    /// is charged. Concurrent writes can lose a cached result but never produce a wrong one.
    /// </summary>
    private readonly uint[] _first = new uint[16];

    /// <summary>Sorted and disjoint, so that a lookup stays fast however many there are.</summary>
    private readonly List<(int Low, int High)> _ranges = [];

    private readonly List<CharacterRange> _classes = [];

    /// <summary>
    /// For characters such as the two small sigmas, of which neither is the other's upper or lower case.
    /// </summary>
    private readonly int[] _folded = [];

    private readonly CharacterSet[] _parts = [];
    private readonly bool _isNegated;
    private readonly bool _ignoresCase;
    private readonly bool _asciiOnly;

    [ChargedByCaller("The weight of the pattern; see PatternObject.Compile.")]
    public CharacterSet(CharacterRange[] ranges, bool isNegated, bool ignoresCase, bool asciiOnly)
    {
        _isNegated = isNegated;
        _ignoresCase = ignoresCase;
        _asciiOnly = asciiOnly;
        Add(ranges);
        if (ignoresCase)
            _folded = FoldShort(ranges);
    }

    /// <summary>Creates the union of several single-character nodes.</summary>
    [ChargedByCaller("The weight of the pattern; see PatternObject.Compile.")]
    public CharacterSet(IReadOnlyCollection<RegexNode> nodes)
    {
        Add([.. nodes.OfType<RegexNode.Character>().Select(node => new CharacterRange(node.Code, node.Code))]);
        _parts = [.. nodes.OfType<RegexNode.OneOf>().Select(node => node.Set)];
    }

    /// <summary>
    /// The most steps that a union needs to fill its cache in a scan of that length. A price cannot depend on what is
    /// cached.
    /// </summary>
    public int StepsToFill(int length) => (Math.Min(length, 256) >> 2) * (_parts.Length >> 2);

    public bool Contains(int code)
    {
        if ((uint)code >= 256)
            return Search(code);
        uint reply = _first[code >> 4] >> 2 * (code & 15);
        return (reply & Within) != 0 || (reply & Known) == 0 && ComputeAndCache(code);
    }

    /// <summary>Like <see cref="Contains(int)"/>, but charges for a character whose result is not cached.</summary>
    public bool Contains(int code, Meter meter, ref long steps) =>
        code < 256 ? Contains(code) : Search(code, meter, ref steps);

    private bool Search(int code, Meter meter, ref long steps)
    {
        steps -= (_ignoresCase ? 4 : 1) + 4 * _parts.Length + _classes.Count / 2;
        RegexMatcher.ChargeOverdraft(meter, ref steps);
        return Search(code);
    }

    [ChargedByCaller("The weight of the pattern; see PatternObject.Compile.")]
    private void Add(CharacterRange[] ranges)
    {
        Array.Sort(ranges, static (left, right) => left.Low.CompareTo(right.Low));
        foreach (CharacterRange range in ranges)
        {
            if (range.Class != CharacterClass.None)
            {
                if (!_classes.Contains(range))
                    _classes.Add(range);
            }
            else if (_ranges is [.., var (low, high)] && range.Low <= high)
                _ranges[^1] = (low, Math.Max(high, range.High));
            else
                _ranges.Add((range.Low, range.High));
        }
    }

    [ChargedByCaller("The weight of the pattern; see PatternObject.Compile.")]
    private static int[] FoldShort(CharacterRange[] ranges)
    {
        List<int> folded = [];
        foreach (CharacterRange range in ranges)
        {
            if (range.Class != CharacterClass.None || range.High - range.Low >= 4)
                continue;
            for (int code = range.Low; code <= range.High; code++)
                folded.Add(Characters.Fold(code));
        }
        folded.Sort();
        return [.. folded];
    }

    private bool ComputeAndCache(int code)
    {
        bool isWithin = Search(code);
        _first[code >> 4] |= (isWithin ? Known | Within : Known) << 2 * (code & 15);
        return isWithin;
    }

    private bool Search(int code)
    {
        bool found = Find(code);
        if (!found && _ignoresCase)
        {
            if (_asciiOnly)
                found = (code | 0x20) is >= 'a' and <= 'z' && Find(code ^ 0x20);
            else
            {
                (int lower, int upper, int folded) = Characters.CasesOf(code);
                found =
                    lower != code && Find(lower)
                    || upper != code && Find(upper)
                    || FindFolded(folded)
                    || folded != code && Find(Characters.ToUpper(folded));
            }
        }
        return found != _isNegated;
    }

    private bool Find(int code)
    {
        if (IsInRange(code))
            return true;
        foreach (CharacterRange one in _classes)
            if (Characters.Is(one.Class, code, _asciiOnly) != one.IsOpposite)
                return true;
        foreach (CharacterSet part in _parts)
            if (part.Contains(code))
                return true;
        return false;
    }

    private bool FindFolded(int folded) => IsInRange(folded) || Array.BinarySearch(_folded, folded) >= 0;

    private bool IsInRange(int code)
    {
        for (int first = 0, end = _ranges.Count; first < end; )
        {
            int middle = (first + end) / 2;
            if (code < _ranges[middle].Low)
                end = middle;
            else if (code > _ranges[middle].High)
                first = middle + 1;
            else
                return true;
        }
        return false;
    }
}
