using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Operations shared by lists and tuples.</summary>
internal static class SequenceItems
{
    /// <summary>Resolves an index.</summary>
    /// <param name="type">The type name for error messages.</param>
    /// <param name="message">The IndexError message.</param>
    public static int ResolveIndex(Value key, int count, string type, string message)
    {
        Value plain = PlainData.Unwrap(key);
        if (!plain.IsIntegral && plain.Ref is not BigIntegerObject)
            throw ProgramErrors.NotAnInteger(key, DescribeWrongIndex(key, type).ToString());
        if (!plain.IsIntegral)
            message = "cannot fit 'int' into an index-sized integer";
        long index = plain.Bits < 0 ? plain.Bits + count : plain.Bits;
        return plain.IsIntegral && (ulong)index < (ulong)count
            ? (int)index
            : throw new ProgramError(ErrorKind.IndexError, message);
    }

    /// <summary>Resolves the call's second argument, and raises the usual errors cheaply.</summary>
    /// <returns>False if it has raised an exception.</returns>
    public static bool TryResolveIndex(ref NativeCall call, int count, string type, string message, out int index)
    {
        Value key = call[1];
        index = -1;
        if (key.IsIntegral && (key.Bits < -count || key.Bits >= count))
            call.Raise(ErrorKind.IndexError, message);
        else if (!key.IsIntegral && key.Ref is not (InstanceObject or BigIntegerObject))
            call.TypeError(DescribeWrongIndex(key, type));
        else
            index = ResolveIndex(key, count, type, message);
        return index >= 0;
    }

    private static ErrorText DescribeWrongIndex(Value key, string type) =>
        $"{type} indices must be integers or slices, not {key.TypeName}";

    public static Value[] Repeat(ref NativeCall call, ReadOnlySpan<Value> items, long count)
    {
        if (count <= 0 || items.IsEmpty)
            return [];
        Value[] repeated = call.Meter.NewArray<Value>(items.Length * Math.Min(count, int.MaxValue));
        Repetition.Fill(repeated, items);
        return repeated;
    }

    /// <summary>Finds the call's second argument between two indexes, giving -1 if it is absent.</summary>
    /// <returns>False if the comparison needs user code.</returns>
    public static bool TryFind(ref NativeCall call, ReadOnlySpan<Value> items, int start, int end, out int found)
    {
        for (found = start; found < end; found++)
        {
            call.Work(1);
            if (!PlainData.TryEquals(call.Heap, items[found], call[1], out bool equal))
                return false;
            if (equal)
                return true;
        }
        found = -1;
        return true;
    }

    /// <summary>Implements <c>__contains__</c> for a receiver that has these items.</summary>
    public static Value Contains(ref NativeCall call, ReadOnlySpan<Value> items) =>
        TryFind(ref call, items, 0, items.Length, out int found)
            ? found >= 0
            : call.Defer("items_contain", call[0], call[1]);

    /// <summary>Implements <c>count</c> for a receiver that has these items.</summary>
    public static Value Count(ref NativeCall call, ReadOnlySpan<Value> items)
    {
        int count = 0;
        foreach (Value item in items)
        {
            call.Work(1);
            if (!PlainData.TryEquals(call.Heap, item, call[1], out bool equal))
                return call.Defer("items_count", call[0], call[1]);
            if (equal)
                count++;
        }
        return count;
    }
}
