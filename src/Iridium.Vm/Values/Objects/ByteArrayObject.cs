namespace Iridium.Vm.Values;

/// <summary>A <c>bytearray</c>.</summary>
internal sealed class ByteArrayObject : HeapObject
{
    private byte[] _bytes;

    /// <summary>
    /// Bytes deleted from the front, so that consuming a buffer takes linear time. No charge and no snapshot depends on
    /// it.
    /// </summary>
    private int _start;

    public ByteArrayObject(Meter meter, ReadOnlySpan<byte> bytes, ClassObject? type = null)
        : base(type ?? Classes.ByteArray)
    {
        meter.Take(64 + bytes.Length);
        _bytes = bytes.ToArray();
        Count = bytes.Length;
    }

    public int Count { get; private set; }

    internal override DictObject? Attributes { get; set; }

    /// <summary>Whether a memoryview of this array was created and might still be alive.</summary>
    internal bool MayHaveView;

    /// <summary>The mutable contents. Changing the length invalidates earlier spans.</summary>
    public Span<byte> Bytes => _bytes.AsSpan(_start, Count);

    private int Capacity => _bytes.Length - _start;

    /// <summary>Replaces a range with bytes of any length.</summary>
    public void Replace(Meter meter, int index, int count, ReadOnlySpan<byte> bytes)
    {
        if (index == 0 && bytes.IsEmpty && count < Count)
        {
            DeleteFront(meter, count);
            return;
        }
        ReadOnlySpan<byte> given = bytes.Overlaps(_bytes) ? meter.ScratchCopy(bytes) : bytes;
        meter.Scan<byte>(given.Length + (given.Length == count ? 0L : Count - index - count));
        int length = Count - count + given.Length;
        if (length > Capacity)
        {
            int capacity = Math.Max(length, (int)Math.Min(2L * Capacity, Array.MaxLength));
            meter.Take(capacity - Capacity);
            Reallocate(capacity);
        }
        if (given.Length != count)
            Bytes[(index + count)..].CopyTo(_bytes.AsSpan(_start + index + given.Length));
        given.CopyTo(_bytes.AsSpan(_start + index));
        Count = length;
    }

    private void DeleteFront(Meter meter, int count)
    {
        // Each deleted byte pays for moving two others later.
        meter.Scan<byte>(4L * count);
        _start = _start + count;
        Count = Count - count;
        if (_start > Capacity / 2)
            Reallocate(Capacity);
    }

    [ChargedByCaller("The capacity.")]
    private void Reallocate(int capacity)
    {
        byte[] bytes = new byte[capacity];
        Bytes.CopyTo(bytes);
        _bytes = bytes;
        _start = 0;
    }

    internal override long Size => 64 + Capacity;

    internal override void Visit(IFieldVisitor fields)
    {
        if (fields.CountsOnly)
            return;
        byte[]? used = fields.IsReading ? null : Bytes.ToArray();
        int capacity = _bytes is null ? 0 : Capacity;
        fields.Visit(ref used);
        fields.Visit(ref capacity);
        fields.Visit(ref MayHaveView);
        if (!fields.IsReading)
            return;
        Count = used!.Length;
        Array.Resize(ref used, Math.Max(Count, capacity));
        _bytes = used;
    }
}
