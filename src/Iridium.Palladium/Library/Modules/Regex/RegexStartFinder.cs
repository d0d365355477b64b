namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Works out what every match of a pattern must begin with.</summary>
internal static class RegexStartFinder
{
    /// <summary>The search for it pays by the length of the text alone.</summary>
    private const int MaxPrefixLength = 32;

    public static RegexStart Find(RegexNode root)
    {
        var prefix = new List<int>();
        AddPrefix(root, prefix);
        var first = new List<RegexNode>();
        bool isKnown = prefix.Count == 0 && AddFirst(root, first, depth: 0);
        return new RegexStart([.. prefix], isKnown ? new CharacterSet(first) : null, IsAnchored(root));
    }

    /// <returns>Whether all of it belongs to the prefix, so that what follows may too.</returns>
    private static bool AddPrefix(RegexNode node, List<int> prefix)
    {
        switch (node)
        {
            case RegexNode.Character character:
                prefix.Add(character.Code);
                return prefix.Count < MaxPrefixLength;
            case RegexNode.Group group:
                return AddPrefix(group.Body, prefix);
            case RegexNode.Sequence sequence:
                return Array.TrueForAll(sequence.Parts, part => AddPrefix(part, prefix));
            case RegexNode.Repeat { Minimum: > 0 } repeat:
                AddPrefix(repeat.Body, prefix);
                return false;
            default:
                return false;
        }
    }

    /// <summary>Collects the single characters that a match can begin with.</summary>
    /// <returns>False if it may begin with nothing, or in too many ways.</returns>
    private static bool AddFirst(RegexNode node, List<RegexNode> first, int depth)
    {
        if (depth > 20 || first.Count > 20) return false;
        switch (node)
        {
            case RegexNode.Character or RegexNode.OneOf:
                first.Add(node);
                return true;
            case RegexNode.Group group:
                return AddFirst(group.Body, first, depth + 1);
            case RegexNode.Atomic atomic:
                return AddFirst(atomic.Body, first, depth + 1);
            case RegexNode.Repeat repeat:
                return AddFirst(repeat.Body, first, depth + 1) && repeat.Minimum > 0;
            case RegexNode.Alternatives alternatives:
                return Array.TrueForAll(alternatives.Choices, choice => AddFirst(choice, first, depth + 1));
            case RegexNode.Sequence sequence:
                foreach (RegexNode part in sequence.Parts)
                {
                    if (part is RegexNode.Place) continue;
                    if (AddFirst(part, first, depth + 1)) return true;
                    // What may be left out lets the next part be the first; of anything else nothing is known.
                    if (part is not RegexNode.Repeat { Minimum: 0, Body: RegexNode.Character or RegexNode.OneOf })
                        return false;
                }
                return false;
            default:
                return false;
        }
    }

    private static bool IsAnchored(RegexNode node) => node switch
    {
        RegexNode.Place place => place.Operation == RegexOperation.TextStart,
        RegexNode.Group group => IsAnchored(group.Body),
        RegexNode.Sequence { Parts.Length: > 0 } sequence => IsAnchored(sequence.Parts[0]),
        RegexNode.Alternatives alternatives => Array.TrueForAll(alternatives.Choices, IsAnchored),
        _ => false,
    };
}
