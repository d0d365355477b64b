using System.Collections;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A fixed set of code points, with a bit for each up to the highest.</summary>
internal sealed class CodePointSet
{
    private readonly BitArray _members;

    /// <param name="ranges">Inclusive, and in ascending order.</param>
    [Bounded("It builds a static table.")]
    public CodePointSet(params ReadOnlySpan<(int First, int Last)> ranges)
    {
        _members = new BitArray(ranges[^1].Last + 1);
        foreach ((int first, int last) in ranges)
            for (int code = first; code <= last; code++)
                _members[code] = true;
    }

    public bool Contains(int code) => (uint)code < (uint)_members.Length && _members[code];
}
