using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>Formats exceptions whose messages are built from several arguments.</summary>
internal static class ExceptionText
{
    private static readonly string[] UnicodeDetails = ["encoding", "object", "start", "end", "reason"];
    private static readonly string[] QuotedDetails = ["errno", "strerror", "msg", "encoding", "reason"];

    /// <summary>Returns the result of <c>str</c>, or null if the default formatting of the arguments applies.</summary>
    public static string? Of(Meter meter, ExceptionObject exception)
    {
        TupleObject arguments = exception.Arguments;
        if (Is(exception, ErrorKind.OSError) || Is(exception, ErrorKind.SyntaxError) || Is(exception, ErrorKind.UnicodeError)) ChargeForFields(meter, exception);
        if (Is(exception, ErrorKind.OSError) && Detail("errno", 0) is { } number && Detail("strerror", 1) is { } reason)
            return $"[Errno {number}] {reason}{File(": ", "filename")}{File(" -> ", "filename2")}";
        meter.Scan<char>(exception.Detail("filename").String?.Length ?? 0);
        if (Is(exception, ErrorKind.SyntaxError)) return OfSyntaxError(meter, exception);
        if (arguments.Count == 0) return "";
        return Is(exception, ErrorKind.UnicodeError) ? OfUnicodeError(meter, exception) : null;

        string? Detail(string name, int place)
        {
            Value detail = exception.Detail(name);
            if (!detail.IsBound && arguments.Count is 2 or 3) detail = arguments[place];
            return Plain(detail);
        }

        string File(string before, string name) => exception.Detail(name) switch
        {
            { Ref: string path } => before + Literals.Of(path),
            { Ref: BytesObject path } => before + Literals.Of(path.Bytes),
            { IsInteger: true } descriptor => before + Plain(descriptor),
            _ => "",
        };
    }

    /// <summary>Any field can be a long string, which the message copies. Of a Unicode error's subject, it quotes only a character.</summary>
    private static void ChargeForFields(Meter meter, ExceptionObject exception)
    {
        long length = 0;
        foreach (string name in QuotedDetails) length += PlainData.Unwrap(exception.Detail(name)).String?.Length ?? 0;
        int subject = Is(exception, ErrorKind.UnicodeTranslateError) ? 0 : Is(exception, ErrorKind.UnicodeError) ? 1 : -1;
        for (int place = 0; place < Math.Min(exception.Arguments.Count, UnicodeDetails.Length); place++)
            if (place != subject) length += PlainData.Unwrap(exception.Arguments[place]).String?.Length ?? 0;
        meter.TakeScratch(4 * length);
    }

    private static string? OfSyntaxError(Meter meter, ExceptionObject exception)
    {
        if (Plain(Field(exception, "msg", 0)) is not { } message) return null;
        string[] place = [];
        if (exception.Detail("filename").String is { } file) place = [meter.CopyString(file.AsSpan(file.LastIndexOf('/') + 1))];
        if (exception.Detail("lineno") is { IsInteger: true } line) place = [.. place, $"line {line}"];
        return place.Length == 0 ? message : $"{message} ({string.Join(", ", place)})";
    }

    private static string? OfUnicodeError(Meter meter, ExceptionObject exception)
    {
        bool translates = Is(exception, ErrorKind.UnicodeTranslateError);
        Value[] fields = [.. UnicodeDetails.Select((name, place) => Field(exception, name, translates ? place - 1 : place))];
        if (fields
            is not [var encoding, var subject, { IsInteger: true, Bits: var start }, { IsInteger: true, Bits: var end }, var why])
            return null;
        if (translates && subject.Ref is string original)
            return $"can't translate {DescribeCharacters(meter, original, start, end)}: {Plain(why)}";
        if (Is(exception, ErrorKind.UnicodeEncodeError) && subject.Ref is string text)
            return $"'{Plain(encoding)}' codec can't encode {DescribeCharacters(meter, text, start, end)}: {Plain(why)}";
        return Is(exception, ErrorKind.UnicodeDecodeError) && BytesLike.Is(subject)
            ? $"'{Plain(encoding)}' codec can't decode {DescribeBytes(BytesLike.Read(subject), start, end)}: {Plain(why)}" : null;
    }

    private static Value Field(ExceptionObject exception, string name, int place) =>
        exception.Detail(name) is { IsBound: true } set
            ? set : (uint)place < exception.Arguments.Count ? exception.Arguments[place] : Value.None;

    /// <summary>Formats a field if it has one of the expected plain types.</summary>
    private static string? Plain(Value field) => field.IsInteger || field.IsNone ? $"{field}"
        : field.Ref is BigIntegerObject { Size: < 128 } big ? NumberText.Of(Meter.Unlimited(), big.Number) : field.String;

    private static bool Is(ExceptionObject exception, ErrorKind kind) => exception.Class.IsSubclassOf(Classes.Of(kind));

    private static string DescribeCharacters(Meter meter, string text, long start, long end)
    {
        if (end != start + 1 || start < 0) return $"characters in position {start}-{end - 1}";
        if (start >= meter.CodePoints.Length(text)) return $"character in position {start}";
        int offset = meter.CodePoints.OffsetOf(text, (int)start);
        int code = CodePoints.IsPair(text, offset) ? char.ConvertToUtf32(text, offset) : text[offset];
        string escape = code < 0x100 ? $"\\x{code:x2}" : code < 0x10000 ? $"\\u{code:x4}" : $"\\U{code:x8}";
        return $"character '{escape}' in position {start}";
    }

    private static string DescribeBytes(ReadOnlySpan<byte> bytes, long start, long end) =>
        end == start + 1 && (ulong)start < (ulong)bytes.Length
        ? string.Create(CultureInfo.InvariantCulture, $"byte 0x{bytes[(int)start]:x2} in position {start}")
        : $"bytes in position {start}-{end - 1}";
}
