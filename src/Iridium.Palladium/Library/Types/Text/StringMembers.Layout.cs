using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <remarks>Padding, stripping and translation.</remarks>
internal static partial class StringMembers
{
    private static Value Center(ref NativeCall call)
    {
        // As in CPython, the odd padding character goes on the left if the width is also odd.
        long isOdd = call.Integer(1) & 1;
        return Pad(ref call, missing => missing / 2 + (missing & isOdd));
    }

    private static Value Pad(ref NativeCall call, Func<long, long> before)
    {
        string text = call.String(0);
        long width = call.Integer(1);
        if (PlainData.Unwrap(call[2]).Ref is not string fill)
            return call.TypeError($"The fill character must be a unicode character, not {call[2].TypeName}");
        if (call.Heap.CodePoints.Length(fill) != 1)
            return call.TypeError("The fill character must be exactly one character long");
        long missing = Math.Max(width, 0) - call.Heap.CodePoints.Length(text);
        if (missing <= 0)
            return text;
        if (missing > MaxUnits)
            return call.MemoryError();
        long left = before(missing);
        return call.Meter.NewString(text.Length + missing * fill.Length, (text, fill, left), static (room, state) =>
        {
            int start = (int)state.left * state.fill.Length;
            Repetition.Fill(room[..start], state.fill);
            state.text.CopyTo(room[start..]);
            Repetition.Fill(room[(start + state.text.Length)..], state.fill);
        });
    }

    private static Value FillWithZeros(ref NativeCall call)
    {
        string text = call.String(0);
        long missing = Math.Clamp(call.Integer(1), 0, int.MaxValue) - call.Heap.CodePoints.Length(text);
        if (missing <= 0)
            return text;
        return call.Meter.NewString(text.Length + missing, text, static (room, text) =>
        {
            int sign = text is ['+' or '-', ..] ? 1 : 0;
            room.Fill('0');
            text.AsSpan(0, sign).CopyTo(room);
            text.AsSpan(sign).CopyTo(room[^(text.Length - sign)..]);
        });
    }

    private static Value ExpandTabs(ref NativeCall call)
    {
        string text = call.String(0);
        long size = call.Integer(1);
        call.Work(text.Length);
        var buffer = new TextBuffer(call.Heap);
        long column = 0;
        foreach (char unit in text)
        {
            if (unit == '\t')
            {
                long spaces = size > 0 ? size - column % size : 0;
                buffer.Append(' ', spaces);
                column += spaces;
                continue;
            }
            buffer.Append(unit);
            if (unit is '\n' or '\r')
                column = 0;
            else if (!char.IsLowSurrogate(unit))
                column++;
        }
        return buffer.Finish();
    }

    private static Value Strip(ref NativeCall call, bool atStart, bool atEnd)
    {
        string text = call.String(0);
        string? characters = PlainData.Unwrap(call[1]).Ref as string;
        if (characters is null && !call[1].IsNone)
            return call.TypeError($"{call.Function!.Name} arg must be None or str");
        ReadOnlySpan<char> rest = text;
        if (characters is null)
        {
            rest = Characters.Trim(rest, atStart, atEnd);
            call.Meter.Loop(text.Length - rest.Length);
        }
        else
        {
            while (atStart && !rest.IsEmpty && Size(call.Meter, rest, 0, characters) is > 0 and var size)
                rest = rest[size..];
            while (atEnd && !rest.IsEmpty)
            {
                int last = rest.Length - (rest.Length > 1 && CodePoints.IsPair(rest, rest.Length - 2) ? 2 : 1);
                if (Size(call.Meter, rest, last, characters) == 0)
                    break;
                rest = rest[..last];
            }
        }
        return rest.Length == text.Length ? text : Piece(ref call, rest);
    }

    /// <returns>The character's length in code units, or 0 if it is not to be stripped.</returns>
    private static int Size(Meter meter, ReadOnlySpan<char> text, int offset, string characters)
    {
        int size = CodePoints.IsPair(text, offset) ? 2 : 1;
        // The price does not depend on where in the set the character is found.
        meter.Work(1 + characters.Length / 64);
        return SubstringSearch.IndexOf(meter, characters, text.Slice(offset, size)) >= 0 ? size : 0;
    }

    private static Value Translate(ref NativeCall call)
    {
        if (call[1].Ref is not DictObject { Class.IsBuiltIn: true } table)
            return call.Machine.Members.FindMember(call[1], "__getitem__").IsBound
                ? call.Defer("translate_by_table", call[0], call[1])
                : call.TypeError($"'{call[1].TypeName}' object is not subscriptable");
        string text = call.String(0);
        call.Work(2L * text.Length);
        var buffer = new TextBuffer(call.Heap);
        for (int offset = 0; offset < text.Length; offset++)
        {
            int code = Characters.CodeAt(text, offset);
            if (code > 0xFFFF)
                offset++;
            if (!table.TryFind(call.Heap, code, out int index))
                return call.Defer("translate_by_table", text, table);
            Value replacement = index < 0 ? code : table.ItemAt(index);
            if (replacement.Ref is string part)
                buffer.Append(part);
            else if (replacement.IsInteger && replacement.Bits is >= 0 and <= 0x10FFFF)
                buffer.AppendCode((int)replacement.Bits);
            else if (replacement.IsInteger)
                return call.ValueError("character mapping must be in range(0x110000)");
            else if (!replacement.IsNone)
                return call.TypeError("character mapping must return integer, None or str");
        }
        return buffer.Finish();
    }

    private static Value MakeTranslation(ref NativeCall call)
    {
        var table = new DictObject(call.Heap);
        if (!call.Has(1))
        {
            if (call[0].Ref is not DictObject given)
                return call.TypeError("if you give only one argument to maketrans it must be a dict");
            call.Work(given.Count);
            given.ChargeForDeletedEntries(call.Meter);
            foreach (int index in given.Indexes)
            {
                Value key = given.KeyAt(index);
                if (key.Ref is string character)
                {
                    if (call.Heap.CodePoints.Length(character) != 1)
                        return call.ValueError("string keys in translate table must be of length 1");
                    key = Characters.CodeAt(character, 0);
                }
                else if (!key.IsIntegral)
                    return call.TypeError("keys in translate table must be strings or integers");
                table.TrySet(call.Heap, key, given.ItemAt(index));
            }
            return table;
        }
        if (PlainData.Unwrap(call[0]).Ref is not string from)
            return call.TypeError("first maketrans argument must be a string if there is a second argument");
        string to = call.String(1);
        string removed = call.Has(2) ? call.String(2) : "";
        if (call.Heap.CodePoints.Length(from) != call.Heap.CodePoints.Length(to))
            return call.ValueError("the first two maketrans arguments must have equal length");
        call.Work(from.Length + removed.Length);
        for (int offset = 0, other = 0; offset < from.Length; offset++, other++)
        {
            (int code, int replacement) = (Characters.CodeAt(from, offset), Characters.CodeAt(to, other));
            table.TrySet(call.Heap, code, replacement);
            if (code > 0xFFFF)
                offset++;
            if (replacement > 0xFFFF)
                other++;
        }
        for (int offset = 0; offset < removed.Length; offset += CodePoints.IsPair(removed, offset) ? 2 : 1)
            table.TrySet(call.Heap, Characters.CodeAt(removed, offset), Value.None);
        return table;
    }
}
