namespace Iridium.Vm.Values;

/// <summary>Hands out the entries of a table that can grow, and reuses those that have become free.</summary>
/// <param name="first">The first entry that the pool manages.</param>
internal sealed class ExtentPool(int first)
{
    private readonly int _first = first;
    private readonly Stack<Extent> _gaps = [];

    /// <summary>The length that the table must have.</summary>
    public int End { get; private set; } = first;

    /// <summary>Takes entries. A gap that is too small is skipped until the next reset, so no search repeats.</summary>
    public Extent Take(int length)
    {
        while (_gaps.TryPop(out Extent gap))
        {
            if (gap.Length < length)
                continue;
            _gaps.Push(new Extent(gap.Start + length, gap.Length - length));
            return new Extent(gap.Start, length);
        }
        End += length;
        return new Extent(End - length, length);
    }

    /// <summary>Frees all entries but the given ones.</summary>
    public void Reset(IEnumerable<Extent> used)
    {
        _gaps.Clear();
        End = _first;
        foreach (Extent extent in used.Where(extent => extent.Length > 0).OrderBy(extent => extent.Start))
        {
            if (extent.Start > End)
                _gaps.Push(new Extent(End, extent.Start - End));
            End = extent.End;
        }
    }
}
