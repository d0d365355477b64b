namespace Iridium.Vm.Values;

/// <summary>A <c>bytearray</c>.</summary>
internal sealed class ByteArrayObject : HeapObject
{
    private byte[] _bytes;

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
    public Span<byte> Bytes => _bytes.AsSpan(0, Count);

    /// <summary>Replaces a range with bytes of any length.</summary>
    public void Replace(Meter meter, int index, int count, ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> given = bytes.Overlaps(_bytes) ? meter.ScratchCopy(bytes) : bytes;
        meter.Scan<byte>(given.Length + (given.Length == count ? 0L : Count - index - count));
        int length = Count - count + given.Length;
        if (length > _bytes.Length)
        {
            int capacity = Math.Max(length, (int)Math.Min(2L * _bytes.Length, Array.MaxLength));
            meter.Take(capacity - _bytes.Length);
            Array.Resize(ref _bytes, capacity);
        }
        if (given.Length != count) _bytes.AsSpan((index + count)..Count).CopyTo(_bytes.AsSpan(index + given.Length));
        given.CopyTo(_bytes.AsSpan(index));
        Count = length;
    }

    internal override long Size => 64 + _bytes.Length;

    internal override void Visit(IFieldVisitor fields)
    {
        if (fields.CountsOnly) return;
        byte[]? used = fields.IsReading ? null : Bytes.ToArray();
        int capacity = _bytes?.Length ?? 0;
        fields.Visit(ref used);
        fields.Visit(ref capacity);
        fields.Visit(ref MayHaveView);
        if (!fields.IsReading) return;
        Count = used!.Length;
        Array.Resize(ref used, Math.Max(Count, capacity));
        _bytes = used;
    }
}
