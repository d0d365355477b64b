using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <remarks>Splitting and joining.</remarks>
internal static partial class StringMembers
{
    private static Value Split(ref NativeCall call, bool fromRight)
    {
        string text = call.String(0);
        long max = call.Integer(2);
        if (max < 0)
            max = long.MaxValue;
        call.Work(text.Length / 8);
        var parts = new ListObject(call.Meter, text.Length < 16 ? 4 : 8);
        if (call[1].IsNone)
        {
            if (fromRight && max < long.MaxValue)
                SplitWordsRight(ref call, parts, text, max);
            else
                SplitWords(ref call, parts, text, max);
            return parts;
        }
        if (PlainData.Unwrap(call[1]).Ref is not string separator)
            return call.TypeError($"must be str or None, not {call[1].TypeName}");
        if (separator.Length == 0)
            return call.ValueError("empty separator");
        if (fromRight)
            SplitPartsRight(ref call, parts, text, separator, max);
        else
            SplitParts(ref call, parts, text, separator, max);
        return parts;
    }

    private static void SplitParts(ref NativeCall call, ListObject parts, string text, string separator, long max)
    {
        var known = new WordCache(text.Length);
        ReadOnlySpan<char> rest = text;
        for (; max > 0 && SubstringSearch.IndexOf(call.Meter, rest, separator) is >= 0 and var index; max--)
        {
            parts.Add(call.Heap, known.Get(call.Meter, rest[..index]));
            rest = rest[(index + separator.Length)..];
        }
        parts.Add(call.Heap, rest.Length == text.Length ? text : Piece(ref call, rest));
    }

    private static void SplitPartsRight(ref NativeCall call, ListObject parts, string text, string separator, long max)
    {
        ReadOnlySpan<char> rest = text;
        for (; max > 0 && SubstringSearch.LastIndexOf(call.Meter, rest, separator) is >= 0 and var index; max--)
        {
            parts.Add(call.Heap, Piece(ref call, rest[(index + separator.Length)..]));
            rest = rest[..index];
        }
        parts.Add(call.Heap, Piece(ref call, rest));
        parts.Items.Reverse();
    }

    private static void SplitWords(ref NativeCall call, ListObject parts, string text, long max)
    {
        var known = new WordCache(text.Length);
        int index = 0;
        while (true)
        {
            while (index < text.Length && Characters.IsSpace(text[index]))
                index++;
            if (index == text.Length)
                return;
            int start = index;
            if (max == 0)
            {
                parts.Add(call.Heap, Piece(ref call, text.AsSpan(start)));
                return;
            }
            max--;
            while (index < text.Length && !Characters.IsSpace(text[index]))
                index++;
            parts.Add(call.Heap, known.Get(call.Meter, text.AsSpan(start, index - start)));
        }
    }

    private static void SplitWordsRight(ref NativeCall call, ListObject parts, string text, long max)
    {
        int end = text.Length;
        while (true)
        {
            while (end > 0 && Characters.IsSpace(text[end - 1]))
                end--;
            if (end == 0)
                break;
            // The last part is the whole rest.
            int start = max == 0 ? 0 : end;
            while (start > 0 && !Characters.IsSpace(text[start - 1]))
                start--;
            max--;
            parts.Add(call.Heap, Piece(ref call, text.AsSpan(start, end - start)));
            end = start;
        }
        parts.Items.Reverse();
    }

    private static Value SplitLines(ref NativeCall call)
    {
        ReadOnlySpan<char> rest = call.String(0);
        bool keepsEnds = call.Truth(1);
        call.Work(rest.Length / 16);
        var lines = new ListObject(call.Meter);
        while (!rest.IsEmpty)
        {
            int end = rest.IndexOfAny(Characters.LineEnds);
            if (end < 0)
                end = rest.Length;
            int next =
                end == rest.Length ? end
                : rest[end] == '\r' && end + 1 < rest.Length && rest[end + 1] == '\n' ? end + 2
                : end + 1;
            lines.Add(call.Heap, Piece(ref call, rest[..(keepsEnds ? next : end)]));
            rest = rest[next..];
        }
        return lines;
    }

    private static Value Partition(ref NativeCall call, bool isLast)
    {
        string text = call.String(0);
        if (PlainData.Unwrap(call[1]).Ref is not string separator)
            return call.TypeError($"must be str, not {call[1].TypeName}");
        if (separator.Length == 0)
            return call.ValueError("empty separator");
        call.Meter.Take(TupleObject.BytesFor(3));
        int index = isLast
            ? SubstringSearch.LastIndexOf<char>(call.Meter, text, separator)
            : SubstringSearch.IndexOf<char>(call.Meter, text, separator);
        if (index < 0)
            return isLast ? new TupleObject(["", "", text]) : new TupleObject([text, "", ""]);
        Value before = Piece(ref call, text.AsSpan(0, index));
        return new TupleObject([before, separator, Piece(ref call, text.AsSpan(index + separator.Length))]);
    }

    private static Value Join(ref NativeCall call)
    {
        string separator = call.String(0);
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1, "can only join an iterable");
        if (items.IsEmpty)
            return "";
        call.Work(items.Length);
        long length = (long)separator.Length * (items.Length - 1);
        for (int index = 0; index < items.Length; index++)
        {
            if (items[index].Ref is string text)
                length += text.Length;
            else if (PlainData.Unwrap(items[index]).Ref is string payload)
                length += payload.Length;
            else
                return call.TypeError($"sequence item {index}: expected str instance, {items[index].TypeName} found");
        }
        if (items.Length == 1 && items[0].Ref is string)
            return items[0];
        return call.Meter.NewString(length, new JoinState(separator, items), static (room, state) =>
        {
            for (int index = 0; index < state.Items.Length; index++)
            {
                if (index > 0 && state.Separator.Length > 0)
                {
                    state.Separator.CopyTo(room);
                    room = room[state.Separator.Length..];
                }
                string text = state.Items[index].Ref as string ?? (string)PlainData.Unwrap(state.Items[index]).Ref!;
                if (text.Length == 1)
                    room[0] = text[0];
                else
                    text.CopyTo(room);
                room = room[text.Length..];
            }
        });
    }

    /// <summary>Creates a substring.</summary>
    private static Value Piece(ref NativeCall call, ReadOnlySpan<char> text) => call.Meter.CopyString(text);

    private readonly ref struct JoinState(string separator, ReadOnlySpan<Value> items)
    {
        public string Separator { get; } = separator;

        public ReadOnlySpan<Value> Items { get; } = items;
    }
}
