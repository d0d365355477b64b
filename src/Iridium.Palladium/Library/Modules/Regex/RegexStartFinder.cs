using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Determines how every match of a pattern must start.</summary>
[ChargedByCaller("The weight of the pattern; see PatternObject.Compile.")]
internal static class RegexStartFinder
{
    /// <summary>The prefix search is charged only by the length of the input, so the prefix must be short.</summary>
    private const int MaxPrefixLength = 32;

    public static RegexStart Find(RegexNode root)
    {
        var prefix = new List<int>();
        AddPrefix(root, prefix);
        var first = new List<RegexNode>();
        bool isKnown = prefix.Count == 0 && AddFirst(root, first, depth: 0);
        return new RegexStart([.. prefix], isKnown ? new CharacterSet(first) : null, IsAnchored(root));
    }

    /// <returns>Whether the whole node is part of the prefix, so that the next node can extend it.</returns>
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

    /// <summary>Collects the characters that a match can start with.</summary>
    /// <returns>False if the match can be empty or there are too many possibilities.</returns>
    private static bool AddFirst(RegexNode node, List<RegexNode> first, int depth)
    {
        if (depth > 20 || first.Count > 20)
            return false;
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
                    if (part is RegexNode.Place)
                        continue;
                    if (AddFirst(part, first, depth + 1))
                        return true;
                    // After an optional character, the next part can be first. Nothing is known about other nodes.
                    if (part is not RegexNode.Repeat { Minimum: 0, Body: RegexNode.Character or RegexNode.OneOf })
                        return false;
                }
                return false;
            default:
                return false;
        }
    }

    private static bool IsAnchored(RegexNode node) =>
        node switch
        {
            RegexNode.Place place => place.Operation == RegexOperation.TextStart,
            RegexNode.Group group => IsAnchored(group.Body),
            RegexNode.Sequence { Parts.Length: > 0 } sequence => IsAnchored(sequence.Parts[0]),
            RegexNode.Alternatives alternatives => Array.TrueForAll(alternatives.Choices, IsAnchored),
            _ => false,
        };
}
