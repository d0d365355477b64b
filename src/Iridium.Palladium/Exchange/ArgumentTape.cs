using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Remembers the JSON-like arguments of calls for an <see cref="UndoLog"/>. Containers are flattened, because the
/// program can change them, but strings are shared. That is several times cheaper than serializing (benchmark
/// <c>palladium --filter embedded</c>).
/// </summary>
internal sealed class ArgumentTape
{
    private const int MaxDepth = 32;
    private const int EntryBytes = 16;

    /// <summary>Larger arguments are serialized, so that the tape, which never shrinks, stays small.</summary>
    private const int MaxBytes = 64 << 10;

    /// <summary>
    /// A container is its class with the number of its items, followed by the items, or by the keys and values in turn.
    /// </summary>
    private readonly List<Value> _entries = [];

    private long _bytes;

    public int Length => _entries.Count;

    public void Clear() => _entries.Clear();

    /// <returns>
    /// The bytes that the tape now keeps alive in addition, or -1, with no change, if the arguments must be serialized.
    /// </returns>
    public int TryAppend(ReadOnlySpan<Value> arguments)
    {
        int length = _entries.Count;
        _bytes = 0;
        if (TryAppend(Classes.List, arguments, 0) && _bytes <= MaxBytes)
            return (int)_bytes;
        CollectionsMarshal.SetCount(_entries, length);
        return -1;
    }

    /// <summary>Creates the arguments that were appended when the tape had the given length.</summary>
    public ReadOnlySpan<Value> Read(Meter meter, int position) => ((ListObject)Read(meter, ref position).Ref!).Items;

    private bool TryAppend(ClassObject type, ReadOnlySpan<Value> items, int depth)
    {
        if (!TryOpen(type, items.Length, depth))
            return false;
        foreach (Value item in items)
            if (!TryAppend(item, depth))
                return false;
        return true;
    }

    /// <remarks>Optimized from the first call, as <see cref="ValueReader"/> is.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool TryAppend(DictObject dict, int depth)
    {
        if (!TryOpen(dict.Class, dict.Count, depth))
            return false;
        for (int index = 0; index < dict.End; index++)
            if (dict.IsAt(index) && !(TryAppend(dict.KeyAt(index), depth) && TryAppend(dict.ItemAt(index), depth)))
                return false;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryAppend(Value value, int depth)
    {
        if (value.Ref is string text)
            _bytes += ValueMachine.StringBytes(text.Length);
        else if (value.Object is { } item)
            return item is DictObject dict
                ? TryAppend(dict, depth + 1)
                : item is ListObject list && TryAppend(list.Class, list.Items, depth + 1);
        _entries.Add(value);
        return true;
    }

    private bool TryOpen(ClassObject type, int count, int depth)
    {
        _entries.Add(new Value(type, count));
        _bytes += 2L * EntryBytes * (1 + count);
        return type.IsBuiltIn && depth < MaxDepth && _bytes <= MaxBytes;
    }

    private Value Read(Meter meter, ref int position)
    {
        Value entry = _entries[position++];
        if (entry.Ref is string text)
            meter.Take(ValueMachine.StringBytes(text.Length));
        if (entry.Ref is not ClassObject type)
            return entry;
        int count = (int)entry.Bits;
        if (type == Classes.List)
        {
            var list = new ListObject(meter, count);
            while (list.Count < count)
                list.Add(meter, Read(meter, ref position));
            return list;
        }
        var dict = new DictObject(meter, type);
        dict.Reserve(meter, count);
        for (; count > 0; count--)
            dict.TrySet(meter, Read(meter, ref position), Read(meter, ref position));
        return dict;
    }
}
