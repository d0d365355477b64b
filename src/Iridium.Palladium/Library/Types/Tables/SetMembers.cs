using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The methods of <c>set</c> and <c>frozenset</c>. Operators need sets on both sides, whereas methods accept any
/// iterable. Keys with user-defined hashing or equality are deferred to the prelude.
/// </summary>
internal static class SetMembers
{
    /// <summary>
    /// A binary set operation, defined by what it keeps from the left operand and whether it adds the rest of the
    /// right.
    /// </summary>
    private enum Combination
    {
        Union,
        Intersection,
        Difference,
        SymmetricDifference,
    }

    public static MemberTable Table { get; } = MakeTable(isFrozen: false);

    public static MemberTable FrozenTable { get; } = MakeTable(isFrozen: true);

    private static MemberTable MakeTable(bool isFrozen)
    {
        var table = new MemberTable
        {
            { "__new__", "cls, iterable=, /", isFrozen ? NewFrozen : New },
            { "__len__", "self, /", (ref call) => Self(ref call).Count },
            { "__iter__", "self, /", (ref call) => new IteratorObject(IteratorKind.Members, call[0]) },
            { "__contains__", "self, key, /", Contains },
            {
                "copy",
                "self, /",
                (ref call) =>
                    Self(ref call).Class == Classes.FrozenSet
                        ? call[0]
                        : SetObject.CopyOf(call.Heap, Self(ref call), Self(ref call).IsFrozen)
            },
            { "isdisjoint", "self, other, /", (ref call) => Compare(ref call, "set_is_disjoint") },
            { "issubset", "self, other, /", (ref call) => Compare(ref call, "set_is_subset") },
            { "issuperset", "self, other, /", (ref call) => Compare(ref call, "set_is_superset") },
        };
        AddCombination(table, "or", "union", Combination.Union, isFrozen);
        AddCombination(table, "and", "intersection", Combination.Intersection, isFrozen);
        AddCombination(table, "sub", "difference", Combination.Difference, isFrozen);
        AddCombination(table, "xor", "symmetric_difference", Combination.SymmetricDifference, isFrozen);
        Comparisons.AddTo(table, static value => value.Ref is SetObject);
        table.AddClassMethod("__class_getitem__", "cls, key, /", GenericAlias.Of);
        if (isFrozen)
            table.Add("__hash__", "self, /", Hash);
        else
            AddChanges(table);
        return table;
    }

    private static void AddChanges(MemberTable table)
    {
        table.Add("__init__", "self, iterable=, /", Initialize);
        table.Add("add", "self, object, /", (ref call) =>
            Self(ref call).TryAdd(call.Heap, call[1]) ? Value.None : call.Defer("set_add", call[0], call[1])
        );
        table.Add("clear", "self, /", (ref call) => Self(ref call).Clear());
        table.Add("discard", "self, object, /", (ref call) => Remove(ref call, mustExist: false));
        table.Add("remove", "self, object, /", (ref call) => Remove(ref call, mustExist: true));
        table.Add("pop", "self, /", Pop);
    }

    [Bounded("It builds a static table.")]
    private static void AddCombination(MemberTable table, string symbol, string method, Combination kind, bool isFrozen)
    {
        string parameters = kind == Combination.SymmetricDifference ? "self, other, /" : "self, /, *others";
        table.AddOperator(symbol, (ref call, left, right) =>
            left.Ref is SetObject set && IsSet(right)
                ? Combine(ref call, set, right, kind)
                : SingletonObject.NotImplemented
        );
        table.Add(method, parameters, (ref call) => CombineAll(ref call, kind, method));
        if (isFrozen)
            return;
        table.Add($"__i{symbol}__", "self, value, /", (ref call) =>
            IsSet(call[1]) ? Update(ref call, kind, call[0]) : SingletonObject.NotImplemented
        );
        string update = kind == Combination.Union ? "update" : $"{method}_update";
        table.Add(update, parameters, (ref call) => Update(ref call, kind, Value.None));
    }

    /// <summary>Applies an operation in place, with an operator's set or a method's arguments.</summary>
    private static Value Update(ref NativeCall call, Combination kind, Value result)
    {
        if (kind == Combination.SymmetricDifference)
            return Toggle(ref call, result);
        if (kind == Combination.Intersection)
            return Replace(ref call, CombineAll(ref call, kind, "intersection"), result);
        ReadOnlySpan<Value> sources = call[1].Ref is TupleObject others ? others.Items : call.Arguments[1..];
        return Change(ref call, Self(ref call), sources, adds: kind == Combination.Union, result);
    }

    private static SetObject Self(ref NativeCall call) => call.Object<SetObject>(0);

    private static bool IsSet(Value value) => value.Ref is SetObject;

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        var set = new SetObject(call.Heap, isFrozen: false, type);
        return type.IsBuiltIn && call.Has(1) ? Change(ref call, set, [call[1]], adds: true, set) : set;
    }

    private static Value NewFrozen(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (call.Has(1) && type.IsBuiltIn && call[1].Ref is SetObject { IsFrozen: true, Class.IsBuiltIn: true })
            return call[1];
        var set = new SetObject(call.Heap, isFrozen: true, type);
        return call.Has(1) ? Change(ref call, set, [call[1]], adds: true, set) : set;
    }

    private static Value Initialize(ref NativeCall call)
    {
        Self(ref call).Clear();
        return call.Has(1) ? Change(ref call, Self(ref call), [call[1]], adds: true, Value.None) : Value.None;
    }

    /// <summary>Adds or removes all items of several iterables.</summary>
    private static Value Change(
        ref NativeCall call,
        SetObject set,
        scoped ReadOnlySpan<Value> sources,
        bool adds,
        Value result
    )
    {
        if (adds && sources is [{ Ref: GeneratorObject } generator] && set.Class == Classes.Set)
            return call.Defer("set_add_all", set, generator, result);
        foreach (Value source in sources)
        {
            call.Work(1);
            if (TryChange(ref call, set, source, adds))
                continue;
            return call.Machine.Outcome == NativeOutcome.Nothing
                ? call.Defer("set_change", set, new TupleObject(call.Meter.Copy(sources)), adds, result)
                : default;
        }
        return result;
    }

    private static bool TryChange(ref NativeCall call, SetObject set, Value source, bool adds)
    {
        if (adds && TableKeys.TableOf(source) is { } other)
            return TryAddAll(call.Heap, set, other);
        if (!adds && TableOf(source) is { } large && large.Count > set.Count)
            return TryRemoveCommon(call.Heap, set, large);
        return Iterables.TryGet(ref call, source, out ReadOnlySpan<Value> keys)
            && (adds ? TableKeys.TryAddAll(call.Heap, set, keys) : TableKeys.TryRemoveAll(call.Heap, set, keys));
    }

    private static bool TryAddAll(Heap heap, SetObject set, HashTable other)
    {
        if (set.TryCopyFrom(heap.Meter, other))
            return true;
        if (set.Count > 0)
            return TryKeep(heap, set, other, set, isIn: false);
        heap.Meter.Work(HashTable.LookupFuel * other.Count);
        other.ChargeForDeletedEntries(heap.Meter);
        set.Reserve(heap.Meter, other.Count);
        foreach (int index in other.Indexes)
            set.AddFrom(heap.Meter, other, index);
        return true;
    }

    /// <summary>Removes the keys that a larger table has too, in the time that the set takes.</summary>
    private static bool TryRemoveCommon(Heap heap, SetObject set, HashTable large)
    {
        heap.Meter.Work(HashTable.LookupFuel * set.Count);
        set.ChargeForDeletedEntries(heap.Meter);
        foreach (int index in set.Indexes)
        {
            if (!large.TryFindFrom(heap, set, index, out int found))
                return false;
            if (found >= 0)
                set.RemoveAt(heap.Meter, index);
        }
        return true;
    }

    /// <summary>The table to look keys up in. CPython also reads that of a subclass of <c>set</c> directly.</summary>
    private static HashTable? TableOf(Value keys) => keys.Ref as SetObject ?? TableKeys.TableOf(keys);

    /// <summary>A set used as a lookup key is treated as a frozenset.</summary>
    private static Value AsKey(Heap heap, Value key) =>
        key.Ref is SetObject { IsFrozen: false, Class.IsBuiltIn: true } set
            ? SetObject.CopyOf(heap, set, isFrozen: true)
            : key;

    private static Value Contains(ref NativeCall call)
    {
        Value key = AsKey(call.Heap, call[1]);
        return Self(ref call).TryFind(call.Heap, key, out int index)
            ? index >= 0
            : call.Defer("table_contains", call[0], key);
    }

    private static Value Remove(ref NativeCall call, bool mustExist)
    {
        SetObject set = Self(ref call);
        Value key = AsKey(call.Heap, call[1]);
        if (!set.TryFind(call.Heap, key, out int index))
            return call.Defer("set_remove", set, key, mustExist);
        if (index >= 0)
            set.RemoveAt(call.Meter, index);
        else if (mustExist)
            return call.Raise(new ExceptionObject(Classes.Of(ErrorKind.KeyError), call[1]));
        return Value.None;
    }

    private static Value Pop(ref NativeCall call)
    {
        SetObject set = Self(ref call);
        if (set.Count == 0)
            return call.Raise(ErrorKind.KeyError, "pop from an empty set");
        int first = set.Start;
        Value key = set.KeyAt(first);
        set.RemoveAt(call.Meter, first);
        return key;
    }

    private static Value Hash(ref NativeCall call)
    {
        SetObject set = Self(ref call);
        if (set.CachedHash(call.Heap.Seed) is not 0 and var known)
            return known;
        // Use a plain set, or a subclass that builds on this method would recurse.
        Value plain = set.Class.IsBuiltIn ? set : SetObject.CopyOf(call.Heap, set, isFrozen: true);
        if (!PlainData.TryHash(call.Heap, plain, call.Heap.Seed, out long hash))
            return call.Defer("hash_items", plain);
        set.CacheHash(call.Heap.Seed, hash);
        return hash;
    }

    /// <summary>Defers to one prelude loop, so that user-defined keys need no second implementation.</summary>
    private static Value Compare(ref NativeCall call, string request)
    {
        SetObject set = Self(ref call);
        bool wantsNone = request == "set_is_disjoint",
            isSubset = request == "set_is_subset";
        HashTable? other = TableOf(call[1]) ?? (isSubset ? TryMakeSet(ref call, call[1]) : null);
        bool? holds;
        if (other is null)
            holds = isSubset ? null : HasEach(ref call, set, call[1], !wantsNone);
        else if (wantsNone)
            holds = AreDisjoint(call.Heap, set, other);
        else
            holds = isSubset ? HasEach(call.Heap, other, set, isIn: true) : HasEach(call.Heap, set, other, isIn: true);
        if (holds is { } known)
            return known;
        return call.DeferIfNeeded(request, set, call[1]);
    }

    /// <summary>Walks the smaller table. Null if user code must compare.</summary>
    internal static bool? AreDisjoint(Heap heap, HashTable left, HashTable right) =>
        left.Count <= right.Count ? HasEach(heap, right, left, isIn: false) : HasEach(heap, left, right, isIn: false);

    /// <summary>
    /// Whether a table has all keys of another, or with <paramref name="isIn"/> false, none. Null if user code must
    /// compare.
    /// </summary>
    internal static bool? HasEach(Heap heap, HashTable whole, HashTable part, bool isIn)
    {
        part.ChargeForDeletedEntries(heap.Meter);
        foreach (int index in part.Indexes)
        {
            heap.Meter.Work(HashTable.LookupFuel);
            if (!whole.TryFindFrom(heap, part, index, out int found))
                return null;
            if (found >= 0 != isIn)
                return false;
        }
        return true;
    }

    /// <summary>
    /// The same for the items of an iterable. An iterator is left to the prelude, which could not start it again.
    /// </summary>
    private static bool? HasEach(ref NativeCall call, HashTable whole, Value source, bool isIn)
    {
        if (source.Ref is IteratorObject or NativeIterator || source.Object is { Class.IsBuiltIn: false })
            return null;
        if (!Iterables.TryOpen(ref call, source, out Value iterator))
            return null;
        while (Iteration.TryNext(call.Machine, iterator, out Value key))
        {
            call.Work(HashTable.LookupFuel);
            if (!whole.TryFind(call.Heap, key, out int found))
                return null;
            if (found >= 0 != isIn)
                return false;
        }
        return call.Machine.Outcome == NativeOutcome.Nothing ? true : null;
    }

    /// <summary>Applies an operation to each argument in turn.</summary>
    private static Value CombineAll(ref NativeCall call, Combination combination, string method)
    {
        if (call[1].Ref is not TupleObject others || combination == Combination.SymmetricDifference)
            return Combine(ref call, Self(ref call), call[1], combination);
        if (others.Count == 1)
            return Combine(ref call, Self(ref call), others[0], combination);
        Value result =
            combination == Combination.Intersection && others.Count > 0
                ? call[0]
                : SetObject.CopyOf(call.Heap, Self(ref call), Self(ref call).IsFrozen);
        // A copy for each argument would make `set().union(*sets)` quadratic.
        if (combination != Combination.Intersection)
            return Change(
                ref call,
                (SetObject)result.Ref!,
                others.Items,
                adds: combination == Combination.Union,
                result
            );
        foreach (Value other in others.Items)
        {
            call.Work(1);
            result = Combine(ref call, (SetObject)result.Ref!, other, combination);
            if (!result.IsBound)
                return call.Machine.Outcome == NativeOutcome.Deferred
                    ? call.Defer("set_combine_all", call[0], others, method)
                    : default;
        }
        return result;
    }

    private static Value Combine(ref NativeCall call, SetObject left, Value right, Combination combination)
    {
        string method = combination switch
        {
            Combination.Union => "set_union",
            Combination.Intersection => "set_intersection",
            Combination.Difference => "set_difference",
            _ => "set_symmetric_difference",
        };
        HashTable? other = (combination == Combination.Difference ? TableOf(right) : null)
            ?? TryMakeSet(ref call, right);
        if (other is null)
            return call.DeferIfNeeded(method, left, right);
        // An intersection takes as long as its smaller set, as in CPython.
        if (combination == Combination.Intersection && other.Count < left.Count / 16)
            return TryIntersectWithSmall(call.Heap, left, other) ?? call.Defer(method, left, right);
        var result = new SetObject(call.Heap, left.IsFrozen);
        // Room for the largest result saves growing a small one step by step, but would waste memory for a large one.
        int most = combination switch
        {
            Combination.Intersection => Math.Min(left.Count, other.Count),
            Combination.Difference => left.Count,
            _ => left.Count + other.Count,
        };
        if (combination != Combination.Union)
            result.Reserve(call.Meter, Math.Min(most, 8));
        else
        {
            call.Work(left.Count / 4);
            if (!result.TryCopyFrom(call.Meter, left, room: Math.Min(other.Count, TableKeys.MaxReserved)))
                TryAddAll(call.Heap, result, left);
        }
        if (
            combination != Combination.Union
            && !TryKeep(call.Heap, result, left, other, combination == Combination.Intersection)
        )
            return call.Defer(method, left, right);
        bool addsOthers = combination is Combination.Union or Combination.SymmetricDifference;
        return !addsOthers || TryKeep(call.Heap, result, other, left, isIn: false)
            ? result
            : call.Defer(method, left, right);
    }

    /// <summary>
    /// Returns a set itself, or a set of an iterable's items; null if that needs user code or raised an exception.
    /// </summary>
    private static SetObject? TryMakeSet(ref NativeCall call, Value source)
    {
        if (source.Ref is SetObject known)
            return known;
        if (!Iterables.TryGet(ref call, source, out ReadOnlySpan<Value> keys))
            return null;
        var set = new SetObject(call.Heap);
        return TableKeys.TryAddAll(call.Heap, set, keys) ? set : null;
    }

    /// <summary>
    /// The members of a small set that a large one has too, in the large one's order; null if the program has to
    /// compare.
    /// </summary>
    internal static Value? TryIntersectWithSmall(Heap heap, HashTable large, HashTable small)
    {
        heap.Meter.Work((3 + HashTable.LookupFuel) * small.Count);
        small.ChargeForDeletedEntries(heap.Meter);
        var common = new MeteredList<(int InLarge, int InSmall)>(heap.Meter);
        foreach (int index in small.Indexes)
        {
            if (!large.TryFindFrom(heap, small, index, out int found))
                return null;
            if (found >= 0)
                common.Add((found, index));
        }
        common.Items.Sort();
        var result = new SetObject(heap, large is SetObject { IsFrozen: true });
        foreach ((_, int index) in common)
            result.AddFrom(heap.Meter, small, index);
        return result;
    }

    /// <summary>Implements <c>^=</c>. If the other set is much smaller, it takes only as long as that set.</summary>
    private static Value Toggle(ref NativeCall call, Value result)
    {
        SetObject set = Self(ref call);
        SetObject? other = TryMakeSet(ref call, call[1]);
        if (call.Machine.Outcome != NativeOutcome.Nothing)
            return default;
        if (other is null || other.Count < set.Count / 16)
        {
            if (other is not null && TryToggleFew(ref call, set, other))
                return result;
            return call.Defer("set_toggle", set, call[1], result);
        }
        return Replace(ref call, Combine(ref call, set, other, Combination.SymmetricDifference), result);
    }

    private static bool TryToggleFew(ref NativeCall call, SetObject set, SetObject other)
    {
        call.Work((1 + HashTable.LookupFuel) * other.End);
        int[] found = call.Meter.Scratch<int>(other.End);
        foreach (int index in other.Indexes)
            if (!set.TryFind(call.Heap, other.KeyAt(index), out found[index]))
                return false;
        // Adding can move entries, so it comes last.
        foreach (int index in other.Indexes)
            if (found[index] >= 0 && set.IsAt(found[index]))
                set.RemoveAt(call.Meter, found[index]);
        foreach (int index in other.Indexes)
            if (found[index] < 0)
                set.AddFrom(call.Meter, other, index);
        return true;
    }

    /// <summary>Adds the keys of one set that are, or are not, in another.</summary>
    private static bool TryKeep(Heap heap, SetObject result, HashTable from, HashTable other, bool isIn)
    {
        heap.Meter.Work(HashTable.LookupFuel * from.Count);
        from.ChargeForDeletedEntries(heap.Meter);
        foreach (int index in from.Indexes)
        {
            if (!other.TryFindFrom(heap, from, index, out int found))
                return false;
            // Of 1 and True an intersection has the one from the smaller set, as in CPython.
            if (isIn && found >= 0 && other.Count <= from.Count)
                result.AddFrom(heap.Meter, other, found);
            else if (found >= 0 == isIn)
                result.AddFrom(heap.Meter, from, index);
        }
        return true;
    }

    /// <summary>Replaces a set's contents with those of a new set, for in-place methods.</summary>
    private static Value Replace(ref NativeCall call, Value members, Value result)
    {
        SetObject set = Self(ref call);
        if (!members.IsBound)
            return call.Machine.Outcome == NativeOutcome.Deferred
                ? call.Machine.TryDeferred("set_replace", set, result)
                : default;
        set.TakeFrom((SetObject)members.Ref!);
        return result;
    }
}
