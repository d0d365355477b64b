using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <remarks>Finding, counting and replacing substrings.</remarks>
internal static partial class StringMembers
{
    private static Value OrNotFound(ref NativeCall call, Value index) =>
        index.Bits >= 0 ? index : call.ValueError("substring not found");

    private static Value Locate(ref NativeCall call, bool isLast)
    {
        string text = call.String(0);
        string part = call.String(1);
        if (!TryRange(ref call, text, 2, out int start, out int end))
            return -1;
        ReadOnlySpan<char> whole = text.AsSpan(start, end - start);
        int offset = isLast
            ? SubstringSearch.LastIndexOf(call.Meter, whole, part)
            : SubstringSearch.IndexOf(call.Meter, whole, part);
        return offset < 0 ? -1 : call.Heap.CodePoints.IndexOf(text, start + offset);
    }

    private static Value Count(ref NativeCall call)
    {
        string text = call.String(0);
        string part = call.String(1);
        if (!TryRange(ref call, text, 2, out int start, out int end))
            return 0;
        if (part.Length > 0)
            return SubstringSearch.Count(call.Meter, text.AsSpan(start, end - start), part);
        CodePoints points = call.Heap.CodePoints;
        return points.IndexOf(text, end) - points.IndexOf(text, start) + 1;
    }

    private static Value HasPart(ref NativeCall call, bool atEnd)
    {
        string method = atEnd ? "endswith" : "startswith";
        string text = call.String(0);
        bool isInside = TryRange(ref call, text, 2, out int start, out int end);
        if (PlainData.Unwrap(call[1]).Ref is string part)
            return isInside && Has(call.Meter, text.AsSpan(start, end - start), part, atEnd);
        if (call[1].Ref is not TupleObject parts)
            return call.TypeError($"{method} first arg must be str or a tuple of str, not {call[1].TypeName}");
        call.Work(parts.Count);
        foreach (Value one in parts.Items)
        {
            if (PlainData.Unwrap(one).Ref is not string candidate)
                return call.TypeError($"tuple for {method} must only contain str, not {one.TypeName}");
            if (isInside && Has(call.Meter, text.AsSpan(start, end - start), candidate, atEnd))
                return true;
        }
        return false;
    }

    private static bool Has(Meter meter, ReadOnlySpan<char> text, string part, bool atEnd)
    {
        if (part.Length > text.Length)
            return false;
        meter.Scan<char>(part.Length);
        return atEnd ? text.EndsWith(part, StringComparison.Ordinal) : text.StartsWith(part, StringComparison.Ordinal);
    }

    /// <summary>Converts start and end arguments to offsets.</summary>
    /// <returns>False if the start is after the end, where not even an empty string is found.</returns>
    private static bool TryRange(ref NativeCall call, string text, int first, out int start, out int end)
    {
        start = 0;
        end = text.Length;
        if (call[first].IsNone && call[first + 1].IsNone)
            return true;
        CodePoints points = call.Heap.CodePoints;
        (start, end) = SliceIndexes.Bounds(call[first], call[first + 1], points.Length(text));
        if (start > end)
            return false;
        start = points.OffsetOf(text, start);
        end = points.OffsetOf(text, end);
        return true;
    }

    private static Value Contains(ref NativeCall call)
    {
        if (PlainData.Unwrap(call[1]).Ref is not string part)
            return call.TypeError($"'in <string>' requires string as left operand, not {call[1].TypeName}");
        string text = call.String(0);
        return SubstringSearch.IndexOf<char>(call.Meter, text, part) >= 0;
    }

    private static Value Replace(ref NativeCall call)
    {
        string text = call.String(0);
        string old = call.String(1);
        string replacement = call.String(2);
        long max = call.Integer(3);
        if (max < 0)
            max = long.MaxValue;
        if (old.Length == 0)
            return Intersperse(ref call, text, replacement, max);
        long count = Math.Min(SubstringSearch.Count<char>(call.Meter, text, old), max);
        if (count == 0)
            return text;
        long length = text.Length + count * (replacement.Length - old.Length);
        call.Work(count);
        return call.Meter.NewString(length, (text, old, replacement, count, meter: call.Meter), static (room, state) =>
        {
            ReadOnlySpan<char> rest = state.text;
            for (long done = 0; done < state.count; done++)
            {
                int index = SubstringSearch.IndexOf(state.meter, rest, state.old);
                rest[..index].CopyTo(room);
                state.replacement.CopyTo(room[index..]);
                room = room[(index + state.replacement.Length)..];
                rest = rest[(index + state.old.Length)..];
            }
            rest.CopyTo(room);
        });
    }

    /// <summary>Replaces the empty string: inserts the replacement before each character and at the end.</summary>
    private static Value Intersperse(ref NativeCall call, string text, string replacement, long max)
    {
        int points = call.Heap.CodePoints.Length(text);
        long count = Math.Min(points + 1L, max);
        long length = text.Length + count * replacement.Length;
        call.Work(count);
        return call.Meter.NewString(length, (text, replacement, count), static (room, state) =>
        {
            int offset = 0;
            for (long done = 0; done < state.count; done++)
            {
                state.replacement.CopyTo(room);
                room = room[state.replacement.Length..];
                if (offset >= state.text.Length)
                    return;
                int size = CodePoints.IsPair(state.text, offset) ? 2 : 1;
                state.text.AsSpan(offset, size).CopyTo(room);
                room = room[size..];
                offset += size;
            }
            state.text.AsSpan(offset).CopyTo(room);
        });
    }

    private static Value RemoveEnd(ref NativeCall call, bool atEnd)
    {
        string text = call.String(0);
        string part = call.String(1);
        return Has(call.Meter, text, part, atEnd)
            ? Piece(ref call, text.AsSpan(atEnd ? ..^part.Length : part.Length..))
            : text;
    }
}
