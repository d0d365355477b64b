using System.Buffers;
using System.Globalization;
using System.Text;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Formats floats, strings and bytes as Python literals, like <c>repr</c>.</summary>
internal static class Literals
{
    /// <summary>Error messages quote their input before it is charged for, so longer input is truncated.</summary>
    private const int MaxQuotedLength = 1000;

    private static readonly SearchValues<char> Plain = SearchValues.Create(
        " !#$%&()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[]^_`abcdefghijklmnopqrstuvwxyz{|}~"
    );

    /// <summary>Returns the shortest form that round-trips, such as <c>1e+16</c>, <c>0.1</c> or <c>inf</c>.</summary>
    [Bounded("A float has at most 24 characters.")]
    public static string Of(double number)
    {
        var buffer = new TextBuffer(Heap.Unlimited());
        Append(ref buffer, number);
        return buffer.Finish();
    }

    /// <summary>
    /// Uses single quotes, unless the string contains single but no double quotes. Unprintable characters are escaped.
    /// </summary>
    [Bounded("It quotes at most MaxQuotedLength characters.")]
    public static string Of(string text)
    {
        var buffer = new TextBuffer(Heap.Unlimited());
        Append(ref buffer, text.Length > MaxQuotedLength ? $"{text.AsSpan(0, MaxQuotedLength)}..." : text);
        return buffer.Finish();
    }

    /// <summary>Formats bytes, such as <c>b'\x00abc'</c>.</summary>
    [Bounded("It quotes at most MaxQuotedLength characters.")]
    public static string Of(ReadOnlySpan<byte> bytes)
    {
        var buffer = new TextBuffer(Heap.Unlimited());
        Append(ref buffer, bytes.Length > MaxQuotedLength ? (byte[])[.. bytes[..MaxQuotedLength], .. "..."u8] : bytes);
        return buffer.Finish();
    }

    public static void Append(ref TextBuffer buffer, double number)
    {
        if (number == Math.Truncate(number) && Math.Abs(number) < 1e15 && number != 0)
        {
            buffer.Append((long)number);
            buffer.Append(".0");
            return;
        }
        if (number < 0 || double.IsNegative(number) && number == 0)
            buffer.Append('-');
        FloatText.AppendShortest(ref buffer, number);
    }

    public static void Append(ref TextBuffer buffer, string text)
    {
        buffer.Heap.Meter.Scan<byte>(text.Length);
        char quote = text.Contains('\'') && !text.Contains('"') ? '"' : '\'';
        buffer.Append(quote);
        ReadOnlySpan<char> rest = text;
        for (int special = 0; rest.IndexOfAnyExcept(Plain) is >= 0 and var index; )
        {
            buffer.Append(rest[..index]);
            // In most scripts, one such character follows another, and a search for each would take longer than writing
            // it.
            do
            {
                special++;
                if (special % 8 == 0)
                    buffer.Heap.Meter.Work(8);
                index += AppendSpecial(ref buffer, rest[index..], quote);
            } while (index < rest.Length && !Plain.Contains(rest[index]));
            rest = rest[index..];
        }
        buffer.Append(rest);
        buffer.Append(quote);
    }

    public static void Append(ref TextBuffer buffer, ReadOnlySpan<byte> bytes)
    {
        buffer.Heap.Meter.WorkInBulk(bytes.Length / 2);
        char quote = bytes.Contains((byte)'\'') && !bytes.Contains((byte)'"') ? '"' : '\'';
        buffer.Append('b');
        buffer.Append(quote);
        foreach (byte one in bytes)
        {
            if (one == quote || one == '\\')
                buffer.Append('\\');
            if (one is >= 0x20 and < 0x7F)
                buffer.Append((char)one);
            else
                AppendEscape(ref buffer, one);
        }
        buffer.Append(quote);
    }

    /// <summary>Whether <c>repr</c> shows a character as it is: all but separators and "Other" do.</summary>
    public static bool IsPrintable(int code) =>
        code == ' '
        || UnicodeVersion.CategoryOf(code)
            is not (
                >= UnicodeCategory.SpaceSeparator
                and <= UnicodeCategory.PrivateUse
                or UnicodeCategory.OtherNotAssigned
            );

    /// <returns>The number of code units consumed.</returns>
    private static int AppendSpecial(ref TextBuffer buffer, ReadOnlySpan<char> text, char quote)
    {
        char unit = text[0];
        if (unit is >= ' ' and < '\x7F')
        {
            if (unit == quote || unit == '\\')
                buffer.Append('\\');
            buffer.Append(unit);
            return 1;
        }
        bool isPair = CodePoints.IsPair(text, 0);
        int code = isPair ? char.ConvertToUtf32(unit, text[1]) : unit;
        if (code >= 0x80 && IsPrintable(code))
            buffer.AppendCode(code);
        else
            AppendEscape(ref buffer, code);
        return isPair ? 2 : 1;
    }

    /// <summary>Escapes the non-ASCII characters in a repr, like <c>ascii()</c>.</summary>
    public static string ToAscii(Heap heap, string text)
    {
        heap.Meter.Scan<byte>(text.Length);
        if (Ascii.IsValid(text))
            return text;
        heap.Meter.WorkInBulk(text.Length / 2);
        var buffer = new TextBuffer(heap);
        for (int offset = 0; offset < text.Length; offset++)
        {
            if (text[offset] < 0x80)
                buffer.Append(text[offset]);
            else if (CodePoints.IsPair(text, offset))
                AppendEscape(ref buffer, char.ConvertToUtf32(text, offset++));
            else
                AppendEscape(ref buffer, text[offset]);
        }
        return buffer.Finish();
    }

    /// <summary>Returns the shortest escape with a code point's number, such as <c>\xe9</c> or <c>\u20ac</c>.</summary>
    [Bounded("An escape has at most ten characters.")]
    public static string EscapeOf(int code) =>
        code < 0x100 ? $"\\x{code:x2}"
        : code < 0x10000 ? $"\\u{code:x4}"
        : $"\\U{code:x8}";

    private static void AppendEscape(ref TextBuffer buffer, int code)
    {
        (string start, int digits) = code switch
        {
            '\n' => ("\\n", 0),
            '\r' => ("\\r", 0),
            '\t' => ("\\t", 0),
            < 0x100 => ("\\x", 2),
            < 0x10000 => ("\\u", 4),
            _ => ("\\U", 8),
        };
        buffer.Append(start);
        for (int shift = 4 * digits - 4; shift >= 0; shift -= 4)
            buffer.Append("0123456789abcdef"[code >> shift & 15]);
    }
}
