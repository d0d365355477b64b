using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Text;

/// <summary><c>_lines</c>: cuts one line out of a string, for <c>io.StringIO</c>.</summary>
internal static class LinesModule
{
    public static NativeModule Module { get; } =
        new("_lines", new MemberTable { { "line_at", "text, start, ends_at_return, /", LineAt } });

    /// <summary>
    /// Returns the text from an index up to and including the next line feed, or the next line ending of any kind. It
    /// is empty if the index is outside the text.
    /// </summary>
    private static Value LineAt(ref NativeCall call)
    {
        string text = call.String(0);
        long start = call.Integer(1);
        bool endsAtReturn = call.Truth(2);
        CodePoints points = call.Heap.CodePoints;
        if (start < 0 || start >= points.Length(text))
            return "";
        ReadOnlySpan<char> rest = text.AsSpan(points.OffsetOf(text, (int)start));
        int found = endsAtReturn ? rest.IndexOfAny('\r', '\n') : rest.IndexOf('\n');
        int length =
            found < 0 ? rest.Length
            : rest[found..].StartsWith("\r\n") ? found + 2
            : found + 1;
        call.Meter.Scan<char>(length);
        return call.Meter.CopyString(rest[..length]);
    }
}
