namespace Iridium.Palladium.Errors;

/// <summary>Shortens a text that a program has chosen, for a message. It never cuts a surrogate pair in two.</summary>
internal static class Excerpt
{
    /// <summary>Enough for a name or a line of code.</summary>
    private const int DefaultLength = 160;

    /// <summary>Keeps at most so many characters, and appends an ellipsis if the text has more.</summary>
    public static string Of(string text, int length = DefaultLength, string ellipsis = "…") =>
        text.Length <= length ? text : Cut(text, length, ellipsis);

    /// <summary>Like <see cref="Of"/>, but the ellipsis counts toward the length.</summary>
    public static string Within(string text, int length, string ellipsis = "…") =>
        text.Length <= length ? text : Cut(text, length - ellipsis.Length, ellipsis);

    private static string Cut(string text, int length, string ellipsis) =>
        string.Concat(text.AsSpan(0, char.IsSurrogatePair(text, length - 1) ? length - 1 : length), ellipsis);
}
