using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary><c>str.encode</c> and <c>bytes.decode</c>: encodings by their names in Python, and what to do about errors.</summary>
internal static class Encodings
{
    /// <summary>All programs share what is known, and a stranger chooses the names: <c>cp01252</c>, <c>cp001252</c> …</summary>
    private const int MostKnown = 256, LongestName = 40;

    private static readonly ConcurrentDictionary<string, Codec> Known = [];

    public static Value Encode(ref NativeCall call, string text, string encoding, string errors)
    {
        if (Find(encoding) is not { } codec) return call.Raise(ErrorKind.LookupError, $"unknown encoding: {encoding}");
        call.Work(text.Length / 8);
        if (codec is Utf8Codec or NarrowCodec && Ascii.IsValid(text) && codec.Mark.IsEmpty)
        {
            if (!call.Memory(40L + text.Length)) return call.MemoryError();
            return new BytesObject(Encoding.ASCII.GetBytes(text));
        }
        if (codec is Utf8Codec && codec.Mark.IsEmpty)
        {
            int size = Encoding.UTF8.GetByteCount(text);
            if (!call.Memory(40L + size)) return call.MemoryError();
            byte[] all = new byte[size];
            if (Utf8.FromUtf16(text, all, out _, out _, replaceInvalidSequences: false) == OperationStatus.Done)
                return new BytesObject(all);
        }
        using var bytes = new MemoryStream();
        bytes.Write(codec.Mark);
        Span<byte> room = stackalloc byte[10];
        long paid = 0;
        for (int offset = 0; offset < text.Length;)
        {
            int code = Characters.CodeAt(text, offset);
            int written = codec.Encode(code, room);
            if (written > 0)
            {
                bytes.Write(room[..written]);
                offset += code > 0xFFFF ? 2 : 1;
            }
            else
            {
                int end = offset;
                do end += CodePoints.IsPair(text, end) ? 2 : 1;
                while (errors == "strict" && end < text.Length && codec.Encode(Characters.CodeAt(text, end), room) == 0);
                HandleError(ref call, bytes, codec, text, offset, end, errors);
                offset = end;
            }
            if (bytes.Length <= paid) continue;
            // In steps, so that what errors are replaced with cannot explode.
            if (!call.Memory(paid + 1024)) return call.MemoryError();
            paid += paid + 1024;
        }
        return new BytesObject(bytes.ToArray());
    }

    public static Value Decode(ref NativeCall call, scoped ReadOnlySpan<byte> bytes, string encoding, string errors)
    {
        if (Find(encoding) is not { } codec) return call.Raise(ErrorKind.LookupError, $"unknown encoding: {encoding}");
        call.Work(bytes.Length / 8);
        if (bytes.StartsWith(codec.Mark)) bytes = bytes[codec.Mark.Length..];
        if (codec is Utf8Codec or NarrowCodec && Ascii.IsValid(bytes))
        {
            if (!call.Memory(32 + 2L * bytes.Length)) return call.MemoryError();
            return Encoding.ASCII.GetString(bytes);
        }
        if (codec is Utf8Codec)
        {
            int size = Encoding.UTF8.GetCharCount(bytes);
            if (!call.Memory(32 + 2L * size)) return call.MemoryError();
            char[] all = new char[size];
            if (Utf8.ToUtf16(bytes, all, out _, out _, replaceInvalidSequences: false) == OperationStatus.Done)
                return new string(all);
        }
        var buffer = new TextBuffer(call.Meter);
        for (int offset = 0; offset < bytes.Length;)
        {
            int code = codec.Decode(bytes[offset..], out int length, out string? error);
            if (error is null) buffer.AppendCode(code);
            else AppendError(ref buffer, codec, bytes, offset, offset + length, error, errors);
            offset += length;
        }
        return buffer.Finish();
    }

    /// <returns>Null if nobody knows the name.</returns>
    private static Codec? Find(string name)
    {
        if (name.Length > LongestName) return null;
        name = name.ToLowerInvariant().Replace('_', '-').Replace(' ', '-');
        if (Known.TryGetValue(name, out Codec? codec)) return codec;
        codec = Make(name);
        if (codec is not null && Known.Count < MostKnown) Known[name] = codec;
        return codec;
    }

    private static Codec? Make(string name) => name switch
    {
        "utf-8" or "utf8" or "u8" or "utf" or "cp65001" => new Utf8Codec("utf-8"),
        "utf-8-sig" => new Utf8Codec("utf-8", hasMark: true),
        "ascii" or "us-ascii" or "646" => new NarrowCodec("ascii", 128),
        "latin-1" or "latin1" or "iso-8859-1" or "iso8859-1" or "8859" or "cp819" or "latin" or "l1" =>
            new NarrowCodec("latin-1", 256),
        "utf-16" or "utf16" or "u16" => new WideCodec("utf-16", 2, isBigEndian: false, hasMark: true),
        "utf-16-le" or "utf-16le" => new WideCodec("utf-16-le", 2, isBigEndian: false, hasMark: false),
        "utf-16-be" or "utf-16be" => new WideCodec("utf-16-be", 2, isBigEndian: true, hasMark: false),
        "utf-32" or "utf32" or "u32" => new WideCodec("utf-32", 4, isBigEndian: false, hasMark: true),
        "utf-32-le" or "utf-32le" => new WideCodec("utf-32-le", 4, isBigEndian: false, hasMark: false),
        "utf-32-be" or "utf-32be" => new WideCodec("utf-32-be", 4, isBigEndian: true, hasMark: false),
        "unicode-escape" => new EscapeCodec(),
        _ => FindPage(name),
    };

    /// <summary>Encodings with one byte a character: <c>cp1252</c>, <c>iso-8859-15</c>, <c>koi8-r</c> …</summary>
    private static TableCodec? FindPage(string name)
    {
        string page = name.StartsWith("cp", StringComparison.Ordinal) ? name[2..]
            : name.StartsWith("iso8859-", StringComparison.Ordinal) ? "iso-8859-" + name[8..] : name;
        Encoding? encoding = ushort.TryParse(page, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number)
            ? CodePagesEncodingProvider.Instance.GetEncoding(number)
            : CodePagesEncodingProvider.Instance.GetEncoding(page);
        return encoding is { IsSingleByte: true } ? new TableCodec(encoding) : null;
    }

    private static void HandleError(
        ref NativeCall call, MemoryStream bytes, Codec codec, string text, int start, int end, string errors)
    {
        CodePoints points = call.Meter.CodePoints;
        if (errors == "strict")
            throw new ProgramError(new ExceptionObject(Classes.Of(ErrorKind.UnicodeEncodeError), codec.Name, text,
                points.IndexOf(text, start), points.IndexOf(text, end), codec.CannotEncode));
        for (int offset = start; offset < end; offset += CodePoints.IsPair(text, offset) ? 2 : 1)
        {
            int code = Characters.CodeAt(text, offset);
            switch (errors)
            {
                case "ignore":
                    break;
                case "replace":
                    Write(bytes, codec, "?");
                    break;
                case "backslashreplace":
                    Write(bytes, codec, code < 0x100 ? $"\\x{code:x2}" : code < 0x10000 ? $"\\u{code:x4}" : $"\\U{code:x8}");
                    break;
                case "xmlcharrefreplace":
                    Write(bytes, codec, $"&#{code};");
                    break;
                case "surrogateescape" when code is >= 0xDC80 and <= 0xDCFF:
                    bytes.WriteByte((byte)(code - 0xDC00));
                    break;
                case "surrogatepass" when code is >= 0xD800 and < 0xE000 && codec is Utf8Codec:
                    bytes.Write([(byte)(0xE0 | code >> 12), (byte)(0x80 | code >> 6 & 0x3F), (byte)(0x80 | code & 0x3F)]);
                    break;
                case "surrogateescape" or "surrogatepass":
                    HandleError(ref call, bytes, codec, text, offset, end, "strict");
                    break;
                default:
                    throw new ProgramError(ErrorKind.LookupError, $"unknown error handler name '{errors}'");
            }
        }
    }

    private static void Write(MemoryStream bytes, Codec codec, string text)
    {
        Span<byte> room = stackalloc byte[4];
        foreach (char unit in text) bytes.Write(room[..codec.Encode(unit, room)]);
    }

    private static void AppendError(
        ref TextBuffer buffer, Codec codec, ReadOnlySpan<byte> bytes, int start, int end, string error, string errors)
    {
        switch (errors)
        {
            case "ignore":
                break;
            case "replace":
                buffer.Append('\uFFFD');
                break;
            case "backslashreplace":
                foreach (byte one in bytes[start..end]) buffer.Append($"\\x{one:x2}");
                break;
            case "surrogateescape":
                foreach (byte one in bytes[start..end]) buffer.Append((char)(0xDC00 + one));
                break;
            case "strict":
                throw new ProgramError(new ExceptionObject(
                    Classes.Of(ErrorKind.UnicodeDecodeError), codec.Name, new BytesObject(bytes.ToArray()), start, end, error));
            default:
                throw new ProgramError(ErrorKind.LookupError, $"unknown error handler name '{errors}'");
        }
    }
}
