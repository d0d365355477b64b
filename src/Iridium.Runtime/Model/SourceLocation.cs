using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Iridium.Actors;

/// <summary>A line of a program's source.</summary>
public sealed record SourceLocation
{
    /// <summary>A location is a key of an index, so only the end of a longer name is kept.</summary>
    internal const int MaxFileLength = 200;

    /// <summary>Creates a location from a file name and a line number.</summary>
    public SourceLocation(string file, int line) => (File, Line) = (file, line);

    /// <summary>The file's name, as tracebacks show it.</summary>
    public string File { get; init; }

    /// <summary>The line, from 1.</summary>
    public int Line { get; init; }

    /// <summary>Stands for a place outside the program's own Python code.</summary>
    internal static SourceLocation Unknown { get; } = new("", 0);

    /// <summary>Reads a location such as <c>order.py:12</c>.</summary>
    /// <param name="text">The file and the line, separated by a colon.</param>
    /// <param name="location">The location, if the text is one.</param>
    /// <returns>Whether the text is a location.</returns>
    public static bool TryParse(string? text, [NotNullWhen(true)] out SourceLocation? location)
    {
        location = null;
        int colon = text?.LastIndexOf(':') ?? -1;
        if (colon < 0)
            return false;
        if (int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int line))
            location = Of(text![..colon], line);
        return location is not null;
    }

    /// <summary>Returns the location as <c>order.py:12</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{File}:{Line}");

    internal static SourceLocation Of(string file, int line) =>
        new(file.Length > MaxFileLength ? file[^MaxFileLength..] : file, line);

    /// <summary>
    /// A traceback that has a line of the program's own code begins with that line and two spaces. One that has none
    /// begins with the exception's type, a colon and a space.
    /// </summary>
    internal static SourceLocation OfTraceback(string traceback)
    {
        int end = traceback.IndexOf("  ", StringComparison.Ordinal);
        string start = end < 0 ? "" : traceback[..end];
        bool isMessage = start.Contains('\n') || start.Contains(": ", StringComparison.Ordinal);
        return !isMessage && TryParse(start, out SourceLocation? place) ? place : Unknown;
    }
}
