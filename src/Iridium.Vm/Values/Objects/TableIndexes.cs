using System.Collections;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>The indexes of a table's entries, in order. A <c>foreach</c> allocates nothing.</summary>
internal struct TableIndexes(HashTable table) : IEnumerable<int>
{
    public int Current { get; private set; } = table.Start - 1;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        do Current++;
        while (Current < table.End && !table.IsAt(Current));
        return Current < table.End;
    }

    public readonly TableIndexes GetEnumerator() => this;

    readonly IEnumerator<int> IEnumerable<int>.GetEnumerator() =>
        Enumerable.Range(0, table.End).Where(table.IsAt).GetEnumerator();

    readonly IEnumerator IEnumerable.GetEnumerator() => ((IEnumerable<int>)this).GetEnumerator();
}
