using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Iridium.Vm.Assembly;

/// <summary>Turns the bytes of a source into text. Sources are UTF-8, with or without a byte order mark.</summary>
public static class SourceEncoding
{
    /// <param name="bytes">The whole file.</param>
    /// <param name="fileName">How the error names it.</param>
    /// <param name="text">Without a byte order mark.</param>
    /// <param name="error">Names the first line that is not UTF-8, and what it may be instead.</param>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, string fileName, [NotNullWhen(true)] out string? text,
        [NotNullWhen(false)] out Diagnostic? error)
    {
        int wrong = FirstInvalidByte(bytes);
        text = wrong < 0 ? Encoding.UTF8.GetString(bytes).TrimStart(SourceFile.ByteOrderMark) : null;
        error = wrong < 0 ? null : Explain(bytes, wrong, fileName);
        return wrong < 0;
    }

    /// <returns>The first byte that is not UTF-8 text, which has no zeros; -1 if all are.</returns>
    private static int FirstInvalidByte(ReadOnlySpan<byte> bytes)
    {
        int zero = bytes.IndexOf((byte)0);
        if (zero >= 0) bytes = bytes[..zero];
        for (int at = 0; at < bytes.Length;)
        {
            int ascii = bytes[at..].IndexOfAnyExceptInRange((byte)0, (byte)0x7F);
            if (ascii < 0) break;
            at += ascii;
            if (Rune.DecodeFromUtf8(bytes[at..], out _, out int length) != OperationStatus.Done) return at;
            at += length;
        }
        return zero;
    }

    private static Diagnostic Explain(ReadOnlySpan<byte> bytes, int wrong, string fileName)
    {
        Encoding? wide = WideEncodingOf(bytes);
        string hint = wide is not null ? $"it seems to be {wide.WebName.ToUpperInvariant()}: save it as UTF-8"
            : bytes.Contains((byte)0) ? "the file is neither a source nor an Iridium image"
            : "save the file as UTF-8";
        // In a wide encoding every line is wrong, in an old one of eight bits all before the first accent is right.
        string text = wide?.GetString(bytes) ?? Encoding.UTF8.GetString(bytes);
        int position = wide is null ? Encoding.UTF8.GetCharCount(bytes[..wrong]) : 0;
        var file = new SourceFile(fileName, text);
        if (text.StartsWith(SourceFile.ByteOrderMark)) position = Math.Max(0, position - 1);
        return Diagnostic.At(
            new Span(file, position, position + 1), DiagnosticKind.Encoding, "this line is not UTF-8 text", hint);
    }

    /// <summary>UTF-16 and UTF-32 have a byte order mark, or the zeros of their first character tell.</summary>
    private static Encoding? WideEncodingOf(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xFF, 0xFE, 0, 0, ..] or [not 0, 0, 0, 0, ..] => Encoding.UTF32,
        [0, 0, 0xFE, 0xFF, ..] or [0, 0, 0, not 0, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
        [0xFF, 0xFE, ..] or [not 0, 0, not 0, 0, ..] => Encoding.Unicode,
        [0xFE, 0xFF, ..] or [0, not 0, 0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => null,
    };
}
