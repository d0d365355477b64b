using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>Formats exceptions whose messages are built from several arguments.</summary>
internal static class ExceptionText
{
    private static readonly string[] UnicodeDetails = ["encoding", "object", "start", "end", "reason"];

    /// <summary>
    /// Appends the result of <c>str</c>. Any field can be a long string, so each goes straight to the buffer.
    /// </summary>
    /// <returns>False, with no change, if the default formatting of the arguments applies.</returns>
    public static bool TryAppend(ref TextBuffer buffer, ExceptionObject exception)
    {
        Meter meter = buffer.Heap.Meter;
        TupleObject arguments = exception.Arguments;
        meter.Work(exception.Class.Mro.Length / 16);
        if (exception.Details?.Get(Modules.Programs.TasksModule.RemoteText).String is { } original)
        {
            buffer.Append(original);
            return true;
        }
        if (Is(exception, ErrorKind.OSError) && Detail("errno", 0) is { } number && Detail("strerror", 1) is { } reason)
        {
            buffer.AppendAll("[Errno ", number, "] ", reason);
            AppendFile(ref buffer, ": ", exception.Detail("filename"));
            AppendFile(ref buffer, " -> ", exception.Detail("filename2"));
            return true;
        }
        if (Is(exception, ErrorKind.SyntaxError))
            return TryAppendSyntaxError(ref buffer, exception);
        return arguments.Count == 0
            || Is(exception, ErrorKind.UnicodeError) && TryAppendUnicodeError(ref buffer, exception);

        string? Detail(string name, int place)
        {
            Value detail = exception.Detail(name);
            if (!detail.IsBound && arguments.Count is 2 or 3)
                detail = arguments[place];
            return Plain(meter, detail);
        }
    }

    private static void AppendFile(ref TextBuffer buffer, string before, Value file)
    {
        if (!file.IsInteger && file.Ref is not (string or BytesObject))
            return;
        buffer.Append(before);
        if (file.Ref is string path)
            Literals.Append(ref buffer, path);
        else if (file.Ref is BytesObject encoded)
            Literals.Append(ref buffer, encoded.Bytes);
        else
            buffer.Append(file.Bits);
    }

    private static bool TryAppendSyntaxError(ref TextBuffer buffer, ExceptionObject exception)
    {
        if (Plain(buffer.Heap.Meter, Field(exception, "msg", 0)) is not { } message)
            return false;
        buffer.Append(message);
        string? file = exception.Detail("filename").String;
        Value line = exception.Detail("lineno");
        if (file is null && !line.IsInteger)
            return true;
        buffer.Append(" (");
        if (file is not null)
        {
            buffer.Heap.Meter.Scan<char>(file.Length);
            buffer.Append(file.AsSpan(file.LastIndexOf('/') + 1));
        }
        if (line.IsInteger)
            buffer.AppendAll(file is null ? "line " : ", line ", Plain(buffer.Heap.Meter, line));
        buffer.Append(')');
        return true;
    }

    private static bool TryAppendUnicodeError(ref TextBuffer buffer, ExceptionObject exception)
    {
        Heap heap = buffer.Heap;
        heap.Meter.Work(4);
        bool translates = Is(exception, ErrorKind.UnicodeTranslateError);
        Value[] fields =
        [
            .. UnicodeDetails.Select((name, place) => Field(exception, name, translates ? place - 1 : place)),
        ];
        if (fields is not [var encoding, var subject, { IsInteger: true } from, { IsInteger: true } to, var why])
            return false;
        long start = from.Bits;
        long end = to.Bits;
        string problem;
        if (translates && subject.Ref is string original)
            problem = "can't translate " + DescribeCharacters(heap, original, start, end);
        else if (Is(exception, ErrorKind.UnicodeEncodeError) && subject.Ref is string text)
            problem = "can't encode " + DescribeCharacters(heap, text, start, end);
        else if (Is(exception, ErrorKind.UnicodeDecodeError) && BytesLike.Is(subject))
            problem = "can't decode " + DescribeBytes(BytesLike.Read(subject), start, end);
        else
            return false;
        if (!translates)
            buffer.AppendAll("'", Plain(heap.Meter, encoding), "' codec ");
        buffer.AppendAll(problem, ": ", Plain(heap.Meter, why));
        return true;
    }

    private static Value Field(ExceptionObject exception, string name, int place) =>
        exception.Detail(name) is { IsBound: true } set ? set
        : (uint)place < exception.Arguments.Count ? exception.Arguments[place]
        : Value.None;

    /// <summary>Formats a field if it has one of the expected plain types.</summary>
    private static string? Plain(Meter meter, Value field) =>
        field.IsNone ? "None"
        : field.IsInteger ? field.Bits.ToString(CultureInfo.InvariantCulture)
        : field.Ref is BigIntegerObject { Size: < 128 } big ? NumberText.Of(meter, big.Number)
        : field.String;

    private static bool Is(ExceptionObject exception, ErrorKind kind) => exception.Class.IsSubclassOf(Classes.Of(kind));

    [Bounded("One escape and two numbers.")]
    private static string DescribeCharacters(Heap heap, string text, long start, long end)
    {
        if (end != start + 1 || start < 0)
            return $"characters in position {start}-{end - 1}";
        if (start >= heap.CodePoints.Length(text))
            return $"character in position {start}";
        int code = Characters.CodeAt(text, heap.CodePoints.OffsetOf(text, (int)start));
        return $"character '{Literals.EscapeOf(code)}' in position {start}";
    }

    [Bounded("Two numbers.")]
    private static string DescribeBytes(ReadOnlySpan<byte> bytes, long start, long end) =>
        end == start + 1 && (ulong)start < (ulong)bytes.Length
            ? string.Create(CultureInfo.InvariantCulture, $"byte 0x{bytes[(int)start]:x2} in position {start}")
            : $"bytes in position {start}-{end - 1}";
}
