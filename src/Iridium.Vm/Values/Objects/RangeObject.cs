namespace Iridium.Vm.Values;

/// <summary>A <c>range</c> whose values fit in 64 bits.</summary>
internal sealed class RangeObject : HeapObject
{
    private long _start;
    private long _stop;
    private long _step;
    private long _count;

    /// <summary>Creates a range.</summary>
    /// <param name="stop">The exclusive end.</param>
    /// <param name="step">The step, which must not be 0.</param>
    public RangeObject(long start, long stop, long step)
        : base(Classes.Range)
    {
        ArgumentOutOfRangeException.ThrowIfZero(step);
        _start = start;
        _stop = stop;
        _step = step;
        if (step == 1 && start >= 0)
        {
            _count = stop > start ? stop - start : 0;
            return;
        }
        // Unsigned arithmetic holds every distance. Int128 would keep this from being precompiled.
        (ulong distance, ulong stride) =
            step > 0 ? ((ulong)(stop - start), (ulong)step) : ((ulong)(start - stop), (ulong)-step);
        _count =
            (step > 0 ? stop <= start : start <= stop) ? 0 : (long)Math.Min((distance - 1) / stride + 1, long.MaxValue);
    }

    public long Start => _start;

    public long Stop => _stop;

    public long Step => _step;

    public long Count => _count;

    public long this[long index] => Start + index * Step;

    internal override long Size => 80;

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _start);
        fields.Visit(ref _stop);
        fields.Visit(ref _step);
        fields.Visit(ref _count);
    }
}
