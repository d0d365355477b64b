namespace Iridium.Vm.Values;

/// <summary>
/// A temporary list for native functions that charges as it grows. Use it in place of a list or a memory stream.
/// </summary>
internal sealed class MeteredList<T>(Meter meter)
{
    private T[] _items = [];

    public int Count { get; private set; }

    /// <summary>The items. The span is valid until the next one is added.</summary>
    public Span<T> Items => _items.AsSpan(0, Count);

    public ref T this[int index] => ref Items[index];

    public void Add(T item)
    {
        if (Count == _items.Length)
            Grow(1);
        _items[Count++] = item;
    }

    public void AddRange(params ReadOnlySpan<T> items)
    {
        if (items.Length > _items.Length - Count)
            Grow(items.Length);
        meter.Scan<T>(items.Length);
        items.CopyTo(_items.AsSpan(Count));
        Count += items.Length;
    }

    /// <summary>Drops all items from that index on.</summary>
    public void Truncate(int count) => Count = Math.Min(Count, count);

    /// <summary>A copy that the program may keep.</summary>
    public T[] ToArray() => meter.Copy<T>(Items);

    public Span<T>.Enumerator GetEnumerator() => Items.GetEnumerator();

    private void Grow(int more)
    {
        T[] larger = meter.Scratch<T>(Math.Max((long)Count + more, Math.Max(8, 2L * _items.Length)));
        Items.CopyTo(larger);
        _items = larger;
    }
}
