using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;

namespace Iridium.Vm.Assembly;

/// <summary>Decodes source files, which are UTF-8 with or without a byte order mark.</summary>
internal static class SourceEncoding
{
    /// <summary>Decodes a source file.</summary>
    /// <param name="bytes">The whole file.</param>
    /// <param name="fileName">The file name shown in the error.</param>
    /// <param name="text">The text without a byte order mark.</param>
    /// <param name="error">The first line that is not UTF-8, and the likely encoding.</param>
    public static bool TryDecode(
        ReadOnlySpan<byte> bytes,
        string fileName,
        [NotNullWhen(true)] out string? text,
        [NotNullWhen(false)] out Diagnostic? error
    )
    {
        int wrong = FirstInvalidByte(bytes);
        text = wrong < 0 ? Encoding.UTF8.GetString(bytes).TrimStart(AssemblySource.ByteOrderMark) : null;
        error = wrong < 0 ? null : Explain(bytes, wrong, fileName);
        return wrong < 0;
    }

    /// <returns>The index of the first byte that is zero or invalid UTF-8, or -1 if there is none.</returns>
    private static int FirstInvalidByte(ReadOnlySpan<byte> bytes)
    {
        int zero = bytes.IndexOf((byte)0);
        if (zero >= 0)
            bytes = bytes[..zero];
        char[] text = new char[bytes.Length];
        OperationStatus status = Utf8.ToUtf16(bytes, text, out int valid, out _, replaceInvalidSequences: false);
        return status == OperationStatus.Done ? zero : valid;
    }

    private static Diagnostic Explain(ReadOnlySpan<byte> bytes, int wrong, string fileName)
    {
        Encoding? wide = WideEncodingOf(bytes);
        string hint =
            wide is not null ? $"it seems to be {wide.WebName.ToUpperInvariant()}: save it as UTF-8"
            : bytes.Contains((byte)0) ? "the file is neither a source nor an Iridium image"
            : "save the file as UTF-8";
        // In a wide encoding every line is invalid. In a legacy 8-bit encoding, everything before the first accent is
        // valid.
        string text = wide?.GetString(bytes) ?? Encoding.UTF8.GetString(bytes);
        int position = wide is null ? Encoding.UTF8.GetCharCount(bytes[..wrong]) : 0;
        var file = new AssemblySource(fileName, text);
        if (text.StartsWith(AssemblySource.ByteOrderMark))
            position = Math.Max(0, position - 1);
        return Diagnostic.At(
            new Span(file, position, position + 1),
            DiagnosticKind.Encoding,
            "this line is not UTF-8 text",
            hint
        );
    }

    /// <summary>Detects UTF-16 and UTF-32 by the byte order mark or the zero bytes of the first character.</summary>
    private static Encoding? WideEncodingOf(ReadOnlySpan<byte> bytes) =>
        bytes switch
        {
            [0xFF, 0xFE, 0, 0, ..] or [not 0, 0, 0, 0, ..] => Encoding.UTF32,
            [0, 0, 0xFE, 0xFF, ..] or [0, 0, 0, not 0, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
            [0xFF, 0xFE, ..] or [not 0, 0, not 0, 0, ..] => Encoding.Unicode,
            [0xFE, 0xFF, ..] or [0, not 0, 0, not 0, ..] => Encoding.BigEndianUnicode,
            _ => null,
        };
}
