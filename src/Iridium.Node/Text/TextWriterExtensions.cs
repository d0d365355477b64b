using System.Text.Json;

namespace Iridium.Node.Text;

/// <summary>Writes what comes from programs, which must not control the terminal.</summary>
internal static class TextWriterExtensions
{
    public static void WriteSanitized(this TextWriter writer, string text)
    {
        foreach (ScreenLine line in ScreenLine.Lines(text))
            writer.WriteLine(line.Text);
    }

    /// <remarks>
    /// Compact JSON has no white space outside its strings, and within them the sanitizer's escapes are JSON's.
    /// </remarks>
    public static void WriteJsonLine(this TextWriter writer, object value) =>
        writer.WriteLine(TextSanitizer.Of(JsonSerializer.Serialize(value, ClientJson.Options)));
}
