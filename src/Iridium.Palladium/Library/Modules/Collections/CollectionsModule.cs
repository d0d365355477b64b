using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Collections;

/// <summary><c>_collections</c>: native support for the Python module <c>collections</c>.</summary>
internal static class CollectionsModule
{
    public static NativeModule Module { get; } = new("_collections", new MemberTable
    {
        { "deque", DequeObject.Type },
        { "count_items", "counts, items, /", CountItems },
    })
    {
        Types = new Dictionary<ClassObject, MemberTable>
        {
            [DequeObject.Type] = DequeMembers.Table,
            [DequeIterator.Type] = new() { { "__iter__", "self, /", static (ref call) => call[0] } },
        },
    };

    /// <summary>Increments a dict's count for each item.</summary>
    /// <returns>The remaining items, as soon as one needs user code.</returns>
    private static Value CountItems(ref NativeCall call)
    {
        var counts = call.Object<DictObject>(0);
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items)) return Iterables.Leave(ref call, 1);
        call.Work(items.Length);
        for (int index = 0; index < items.Length; index++)
        {
            if (!counts.TryFind(call.Meter, items[index], out int place)) return new TupleObject(call.Meter.Copy(items[index..]));
            if (place < 0) counts.TrySet(call.Meter, items[index], 1);
            else if (counts.ItemAt(place) is { IsInteger: true } count && count.Bits < long.MaxValue)
                counts.ItemAt(place) = count.Bits + 1;
            else return new TupleObject(call.Meter.Copy(items[index..]));
        }
        return TupleObject.Empty;
    }
}
