using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of dict views. Key and item views are set-like.</summary>
internal static class DictViewMembers
{
    /// <summary>
    /// A view of this size is not copied into a set for the sake of an operand whose length is unknown.
    /// </summary>
    private const int LargeView = 64;

    public static MemberTable Values { get; } =
        new()
        {
            { "__len__", "self, /", (ref call) => Self(ref call).Dict.Count },
            { "__iter__", "self, /", (ref call) => Self(ref call).Iterate() },
            { "__reversed__", "self, /", (ref call) => Self(ref call).Iterate(reversed: true) },
            { "mapping", (ref call) => new MappingProxy(Self(ref call).Dict) },
        };

    public static MemberTable Sets { get; } = MakeSets();

    [Bounded("It builds a static table.")]
    private static MemberTable MakeSets()
    {
        var table = new MemberTable();
        foreach ((string name, Value member) in Values)
            table.Add(name, member);
        table.Add("__contains__", "self, key, /", Contains);
        table.AddOperator("or", (ref call, left, right) => Combine(ref call, "union", left, right));
        table.AddOperator("and", (ref call, left, right) => Combine(ref call, "intersection", left, right));
        table.AddOperator("sub", (ref call, left, right) => Combine(ref call, "difference", left, right));
        table.AddOperator("xor", (ref call, left, right) => Combine(ref call, "symmetric_difference", left, right));
        foreach (string name in new[] { "__eq__", "__ne__", "__lt__", "__le__", "__gt__", "__ge__" })
            table.Add(name, "self, value, /", (ref call) => Compare(ref call, name));
        table.Add("isdisjoint", "self, other, /", IsDisjoint);
        return table;
    }

    private static DictViewObject Self(ref NativeCall call) => call.Object<DictViewObject>(0);

    private static Value Contains(ref NativeCall call)
    {
        DictViewObject view = Self(ref call);
        Value key = call[1];
        if (view.Class == DictViewObject.Values)
            return call.TypeError("descriptor '__contains__' doesn't apply to a 'dict_values' object");
        if (view.Class == DictViewObject.Pairs)
        {
            if (call[1].Ref is not TupleObject { Count: 2 } pair)
                return false;
            key = pair[0];
        }
        if (!view.Dict.TryFind(call.Heap, key, out int index))
            return call.Defer("view_contains", view, call[1]);
        if (index < 0 || view.Class == DictViewObject.Keys)
            return index >= 0;
        return PlainData.TryEquals(call.Heap, view.Dict.ItemAt(index), ((TupleObject)call[1].Ref!)[1], out bool equal)
            ? equal
            : call.Defer("view_contains", view, call[1]);
    }

    private static Value Combine(ref NativeCall call, string method, Value left, Value right)
    {
        if (!Iterables.IsIterable(call.Machine, left))
            return Iterables.RaiseNotIterable(ref call, left);
        if (method == "intersection" && Common(ref call) is { } common)
            return common;
        if (method == "intersection" && Lopsided(ref call) is var (large, small))
            return call.Defer("items_among", large, small);
        // The pairs that are not common need not be hashable.
        if (method == "intersection" && Self(ref call).Class == DictViewObject.Pairs)
            return call.Defer("items_among", call[0], call[1]);
        return TryMakeSet(ref call, left, out SetObject set) ? CallMember(ref call, method, set, right) : default;
    }

    private static Value Compare(ref NativeCall call, string name)
    {
        if (call[1].Ref is not SetObject and not DictViewObject)
            return SingletonObject.NotImplemented;
        (Value small, Value large) = name is "__ge__" or "__gt__" ? (call[1], call[0]) : (call[0], call[1]);
        bool isDecidedBySize =
            CountOf(small) is { } fewer
            && CountOf(large) is { } more
            && (name is "__eq__" or "__ne__" ? fewer != more : fewer > more);
        if (isDecidedBySize)
            return name == "__ne__";
        if (TableOf(small) is { } part && TableOf(large) is { } whole)
        {
            if (SetMembers.HasEach(call.Heap, whole, part, isIn: true) is { } isPart)
            {
                return name switch
                {
                    "__eq__" => isPart && part.Count == whole.Count,
                    "__ne__" => !isPart || part.Count != whole.Count,
                    "__lt__" or "__gt__" => isPart && part.Count < whole.Count,
                    _ => isPart,
                };
            }
        }
        if (IsMuchSmaller(small, large))
            return call.Defer("has_all_of", large, small);
        return TryMakeSet(ref call, call[0], out SetObject left) && TryMakeSet(ref call, call[1], out SetObject right)
            ? CallMember(ref call, name, left, right)
            : default;
    }

    private static Value IsDisjoint(ref NativeCall call)
    {
        if (TableOf(call[0]) is { } own && TableOf(call[1]) is { } other)
        {
            if (SetMembers.AreDisjoint(call.Heap, own, other) is { } holds)
                return holds;
        }
        if (Lopsided(ref call) is var (large, small))
            return call.Defer("has_none_of", large, small);
        return TryMakeSet(ref call, call[0], out SetObject set)
            ? CallMember(ref call, "isdisjoint", set, call[1])
            : default;
    }

    /// <summary>
    /// Intersects a large view of keys with a few keys without copying it; null for other operands, or if user code
    /// must compare.
    /// </summary>
    private static Value? Common(ref NativeCall call) =>
        TableOf(call[0]) is { } large && TableOf(call[1]) is { } small && small.Count < large.Count / 16
            ? SetMembers.TryIntersectWithSmall(call.Heap, large, small)
            : null;

    /// <summary>
    /// Whether looking up the items of one collection in the other is cheaper than copying both into sets.
    /// </summary>
    private static bool IsMuchSmaller(Value small, Value large) => CountOf(small) < CountOf(large) / 16;

    private static (Value Large, Value Small)? Lopsided(ref NativeCall call) =>
        IsMuchSmaller(call[1], call[0]) || CountOf(call[1]) is null && CountOf(call[0]) >= LargeView
            ? (call[0], call[1])
        : call[1].Ref is DictViewObject && IsMuchSmaller(call[0], call[1]) ? (call[1], call[0])
        : null;

    private static int? CountOf(Value items) =>
        items.Ref switch
        {
            DictViewObject view => view.Class == DictViewObject.Values ? null : view.Dict.Count,
            SetObject set => set.Count,
            DictObject { Class.IsBuiltIn: true } dict => dict.Count,
            ListObject { Class.IsBuiltIn: true } list => list.Count,
            TupleObject { Class.IsBuiltIn: true } tuple => tuple.Count,
            _ => null,
        };

    private static HashTable? TableOf(Value keys) =>
        keys.Ref is DictViewObject view && view.Class == DictViewObject.Keys ? view.Dict : keys.Ref as SetObject;

    /// <returns>False if the prelude must build the set, after which it retries the call.</returns>
    private static bool TryMakeSet(ref NativeCall call, Value source, out SetObject set)
    {
        if (source.Ref is SetObject { IsFrozen: false } known)
        {
            set = known;
            return true;
        }
        if (TableKeys.TableOf(source) is { } table)
        {
            set = SetObject.CopyOf(call.Heap, table);
            return true;
        }
        set = new SetObject(call.Heap);
        if (
            Iterables.TryGet(ref call, source, out ReadOnlySpan<Value> keys)
            && TableKeys.TryAddAll(call.Heap, set, keys)
        )
            return true;
        call.DeferIfNeeded("with_sets", call.Function!.Name, call[0], call[1]);
        return false;
    }

    private static Value CallMember(ref NativeCall call, string name, SetObject set, Value other) =>
        call.Call(SetMembers.Table.Members[name], set, other);
}
