using System.Globalization;
using System.Text;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Tests;

/// <summary>Converts a whole image to source text that assembles to the same bytes.</summary>
internal static class ImageSource
{
    /// <summary>Keeps a <c>.byte</c> line under 100 columns.</summary>
    private const int BytesPerLine = 16;

    /// <summary>Disassembles a whole image. Each instruction is followed by a comment with its address.</summary>
    public static string Of(VerifiedImage image)
    {
        var text = new StringBuilder();
        if (image.Version > 0)
            text.Append($".version #{image.Version}\n");
        text.Append(".data\n");
        WriteData(image.ReadOnlyBytes, text);
        text.Append(".code\n");
        foreach ((int address, string line) in Disassembler.Lines(image))
            text.Append(CultureInfo.InvariantCulture, $"    {line, -32}; {address}\n");
        return text.ToString();
    }

    private static void WriteData(ReadOnlySpan<byte> data, StringBuilder text)
    {
        for (int at = 0; at < data.Length; )
        {
            int end = TextEnd(data, at);
            if (end > at)
            {
                text.Append($"    .ascii '{Escape(Encoding.ASCII.GetString(data[at..end]))}'\n");
                at = end;
                continue;
            }
            text.Append("    .byte");
            int stop = Math.Min(data.Length, at + BytesPerLine);
            do text.Append($" #{data[at++]}");
            while (at < stop && TextEnd(data, at) == at);
            text.Append('\n');
        }
    }

    /// <summary>Treats four or more consecutive printable characters as a string.</summary>
    private static int TextEnd(ReadOnlySpan<byte> data, int at)
    {
        int end = at;
        while (end < data.Length && data[end] is >= 0x20 and < 0x7F or (byte)'\n')
            end++;
        return end - at >= 4 ? end : at;
    }

    private static string Escape(string text) => text.Replace(@"\", @"\\").Replace("'", @"\'").Replace("\n", @"\n");
}
