using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Text;

/// <summary>
/// <c>_csv_rows</c>: reads and writes single rows of the usual dialects, which quote only where needed, double their
/// quotes and have no escape character. Both functions return None for a row that the module <c>csv</c> must handle
/// itself.
/// </summary>
internal static class CsvModule
{
    public static NativeModule Module { get; } =
        new(
            "_csv_rows",
            new MemberTable
            {
                { "split_row", "line, delimiter, quote, /", Split },
                { "join_row", "row, delimiter, quote, terminator, /", Join },
            }
        );

    private static Value Split(ref NativeCall call)
    {
        if (call[0].String is not { } line)
            return Value.None;
        if (call.String(1) is not [var delimiter] || call.String(2) is not [var quote])
            return Value.None;
        call.Meter.Loop(line.Length);
        ReadOnlySpan<char> rest = line.AsSpan().TrimEnd("\r\n");
        if (rest.ContainsAny('\r', '\n'))
            return Value.None;
        var fields = new ListObject(call.Meter, 8);
        if (rest.IsEmpty)
            return fields;
        while (true)
        {
            call.Work(1);
            int end =
                rest.StartsWith(quote) ? EndOfQuoted(call.Meter, rest, quote)
                : rest.IndexOf(delimiter) is >= 0 and var next ? next
                : rest.Length;
            if (end < 0 || end < rest.Length && rest[end] != delimiter)
                return Value.None;
            if (rest.StartsWith(quote))
                fields.Add(call.Heap, Unquote(call.Heap, rest[1..(end - 1)], quote));
            else
                fields.Add(call.Heap, call.Meter.CopyString(rest[..end]));
            if (end == rest.Length)
                return fields;
            rest = rest[(end + 1)..];
        }
    }

    /// <summary>Returns the index after the closing quote, or -1 if the field continues on the next line.</summary>
    private static int EndOfQuoted(Meter meter, ReadOnlySpan<char> text, char quote)
    {
        for (int end = 1; text[end..].IndexOf(quote) is >= 0 and var found; end++)
        {
            meter.Work(1);
            end += found + 1;
            if (end == text.Length || text[end] != quote)
                return end;
        }
        return -1;
    }

    private static string Unquote(Heap heap, ReadOnlySpan<char> field, char quote)
    {
        var text = new TextBuffer(heap);
        for (; field.IndexOf(quote) is >= 0 and var found; field = field[(found + 2)..])
            text.Append(field[..(found + 1)]);
        text.Append(field);
        return text.Finish();
    }

    private static Value Join(ref NativeCall call)
    {
        bool isPlainRow = call[0].Ref is ListObject { Class.IsBuiltIn: true } or TupleObject { Class.IsBuiltIn: true };
        if (!isPlainRow || call.String(1) is not [var delimiter] || call.String(2) is not [var quote])
            return Value.None;
        if (call.String(3) is not ("\r\n" or "\n") || !Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> row))
            return Value.None;
        bool isOneEmptyField = row is [{ IsNone: true } or { String: "" }];
        if (isOneEmptyField)
            return Value.None;
        var text = new TextBuffer(call.Heap);
        for (int index = 0; index < row.Length; index++)
        {
            call.Work(2);
            if (index > 0)
                text.Append(delimiter);
            int start = text.Length;
            if (
                row[index].Ref is InstanceObject
                || !row[index].IsNone && !Representation.TryAppendText(ref text, call.Machine, row[index])
            )
            {
                text.Release();
                return call.Machine.Outcome == NativeOutcome.Nothing ? Value.None : default;
            }
            call.Meter.Loop(text.Length - start);
            if (text.Written[start..].ContainsAny(delimiter, quote) || text.Written[start..].ContainsAny('\r', '\n'))
                Quote(ref text, start, quote);
        }
        text.Append(call.String(3));
        return text.Finish();
    }

    private static void Quote(ref TextBuffer text, int start, char quote)
    {
        char[] field = text.Heap.Meter.ScratchCopy(text.Written[start..]);
        text.Truncate(start);
        text.Append(quote);
        foreach (char unit in field)
        {
            if (unit == quote)
                text.Append(quote);
            text.Append(unit);
        }
        text.Append(quote);
    }
}
