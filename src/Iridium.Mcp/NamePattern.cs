namespace Iridium.Mcp;

/// <summary>A name, or with a final <c>*</c> the start of names.</summary>
internal static class NamePattern
{
    public static bool IsPrefix(string pattern) => pattern.EndsWith('*');

    public static bool Matches(IEnumerable<string> patterns, string name) =>
        patterns.Any(pattern =>
            IsPrefix(pattern) ? name.StartsWith(pattern[..^1], StringComparison.Ordinal) : name == pattern
        );
}
