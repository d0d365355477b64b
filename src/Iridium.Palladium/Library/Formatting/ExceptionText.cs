using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>The texts of exceptions that make them of several arguments.</summary>
internal static class ExceptionText
{
    private static readonly string[] UnicodeDetails = ["encoding", "object", "start", "end", "reason"];

    /// <summary>What <c>str</c> gives, or null if it is that of the arguments.</summary>
    public static string? Of(ExceptionObject exception)
    {
        TupleObject arguments = exception.Arguments;
        if (Is(exception, ErrorKind.OSError) && Detail("errno", 0) is { } number && Detail("strerror", 1) is { } reason)
            return $"[Errno {number}] {reason}{File(": ", "filename")}{File(" -> ", "filename2")}";
        if (arguments.Count == 0) return "";
        if (Is(exception, ErrorKind.SyntaxError)
            && arguments.Items is [{ Text: { } message }, { Ref: TupleObject place }]
            && place.Items is [{ Text: { } file }, { IsInteger: true } line, ..])
            return $"{message} ({file[(file.LastIndexOf('/') + 1)..]}, line {line})";
        if (arguments.Count == 5 && exception.Details is not null)
            arguments = new TupleObject([.. UnicodeDetails.Select((name, place) =>
                exception.Detail(name) is { IsBound: true } changed ? changed : exception.Arguments[place])]);
        if (arguments.Count == 5 && arguments[2].IsInteger && arguments[3].IsInteger && arguments[4].Ref is string why)
        {
            (long start, long end) = (arguments[2].Bits, arguments[3].Bits);
            if (Is(exception, ErrorKind.UnicodeEncodeError) && arguments[1].Ref is string text)
                return $"'{arguments[0].Ref}' codec can't encode {DescribeCharacters(text, start, end)}: {why}";
            if (Is(exception, ErrorKind.UnicodeDecodeError) && arguments[1].Ref is BytesObject bytes)
                return $"'{arguments[0].Ref}' codec can't decode {DescribeBytes(bytes, start, end)}: {why}";
        }
        return null;

        string? Detail(string name, int place)
        {
            Value detail = exception.Detail(name);
            if (!detail.IsBound && arguments.Count is 2 or 3) detail = arguments[place];
            return detail.IsInteger || detail.IsNone ? $"{detail}" : detail.Text;
        }

        string File(string before, string name) =>
            exception.Detail(name).Text is { } path ? before + Literals.Of(path) : "";
    }

    private static bool Is(ExceptionObject exception, ErrorKind kind) => exception.Class.IsSubclassOf(Classes.Of(kind));

    private static string DescribeCharacters(string text, long start, long end)
    {
        if (end != start + 1 || start < 0) return $"characters in position {start}-{end - 1}";
        int offset = 0;
        for (long index = 0; index < start && offset < text.Length; index++) offset += CodePoints.IsPair(text, offset) ? 2 : 1;
        if (offset >= text.Length) return $"character in position {start}";
        int code = CodePoints.IsPair(text, offset) ? char.ConvertToUtf32(text, offset) : text[offset];
        string escape = code < 0x100 ? $"\\x{code:x2}" : code < 0x10000 ? $"\\u{code:x4}" : $"\\U{code:x8}";
        return $"character '{escape}' in position {start}";
    }

    private static string DescribeBytes(BytesObject bytes, long start, long end) => end == start + 1 && (ulong)start < (ulong)bytes.Count
        ? string.Create(CultureInfo.InvariantCulture, $"byte 0x{bytes.Bytes[(int)start]:x2} in position {start}")
        : $"bytes in position {start}-{end - 1}";
}
