namespace Iridium.Palladium.Library.Modules.Regex;

/// <param name="Names">The named groups.</param>
/// <param name="Flags">The explicit and inline flags.</param>
internal sealed record ParsedPattern(
    RegexNode Root,
    int Groups,
    IReadOnlyDictionary<string, int> Names,
    RegexFlags Flags
);
