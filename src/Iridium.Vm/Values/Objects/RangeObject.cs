namespace Iridium.Vm.Values;

/// <summary>A <c>range</c> whose values fit in 64 bits.</summary>
internal sealed class RangeObject : HeapObject
{
    /// <summary>Creates a range.</summary>
    /// <param name="start">The first number.</param>
    /// <param name="stop">The exclusive end.</param>
    /// <param name="step">The step, which must not be 0.</param>
    public RangeObject(long start, long stop, long step)
        : base(Classes.Range)
    {
        ArgumentOutOfRangeException.ThrowIfZero(step);
        Start = start;
        Stop = stop;
        Step = step;
        if (step == 1 && start >= 0)
        {
            Count = stop > start ? stop - start : 0;
            return;
        }
        // Unsigned arithmetic holds every distance. Int128 would keep this from being precompiled.
        (ulong distance, ulong stride) =
            step > 0 ? ((ulong)(stop - start), (ulong)step) : ((ulong)(start - stop), (ulong)-step);
        Count =
            (step > 0 ? stop <= start : start <= stop) ? 0 : (long)Math.Min((distance - 1) / stride + 1, long.MaxValue);
    }

    public long Start { get; private set; }

    public long Stop { get; private set; }

    public long Step { get; private set; }

    public long Count { get; private set; }

    public long this[long index] => Start + index * Step;

    internal override long Size => 80;

    internal override void Visit(IFieldVisitor fields)
    {
        long start = Start;
        long stop = Stop;
        long step = Step;
        long count = Count;
        fields.Visit(ref start);
        fields.Visit(ref stop);
        fields.Visit(ref step);
        fields.Visit(ref count);
        Start = start;
        Stop = stop;
        Step = step;
        Count = count;
    }
}
