namespace Iridium.Vm.Values;

/// <summary>
/// Private built-ins for the prelude. A library includes them in its built-ins, and the VM exposes names that begin
/// with a single underscore only to library code.
/// </summary>
internal static class Intrinsics
{
    public static MemberTable Functions { get; } =
        new()
        {
            // Lookup of dict and set keys by hash. The prelude compares keys that have user-defined equality.
            { "_hasher", "key, /", FindHasher },
            { "_as_hash", "value, /", static (ref call) => HashOf(call.Heap, call[0]) },
            { "_combine_hashes", "hashes, is_ordered, /", CombineHashes },
            {
                "_cache_hash",
                "items, hash, /",
                static (ref call) =>
                {
                    (call[0].Ref as SetObject)?.CacheHash(call.Heap.Seed, call.Integer(1));
                    return call[1];
                }
            },
            { "_find_key", "table, key, hash, after, adds=False, /", FindKey },
            { "_key_at", "table, index, /", static (ref call) => Table(ref call).KeyAt(EntryAt(ref call)) },
            {
                "_item_at",
                "table, index, /",
                static (ref call) => call.Object<DictObject>(0).ItemAt(EntryAt(ref call))
            },
            {
                "_set_item_at",
                "table, index, item, /",
                static (ref call) => call.Object<DictObject>(0).ItemAt(EntryAt(ref call)) = call[2]
            },
            {
                "_remove_at",
                "table, index, /",
                static (ref call) =>
                {
                    OwnTable(ref call).RemoveAt(call.Meter, EntryAt(ref call));
                    return Value.None;
                }
            },
            { "_add_hashed", "table, key, hash, item, /", AddHashed },
            {
                "_finish_strings",
                "",
                static (ref call) =>
                {
                    call.Machine.Modules.FinishStrings();
                    return Value.None;
                }
            },
            { "_needs_no_initializer", "instance, /", NeedsNoInitializer },
            { "_dict_of", "view, /", static (ref call) => call.Object<DictViewObject>(0).Dict },
            { "_with_type", "generator, type, /", WithType },
            { "_module", "name, /", static (ref call) => call.Machine.Modules.Find(call.Name(0)) ?? Value.None },
            {
                "_special",
                "value, name, /",
                static (ref call) =>
                    call.Machine.Attributes.Bind(
                        call.Machine.Members.FindMember(Classes.Of(call[0]), call.String(1)),
                        call[0],
                        Classes.Of(call[0])
                    )
            },
            {
                "_dropped",
                "value, /",
                static (ref call) => Generators.CloseIfDropped(call.Machine, ref call.Arguments[0])
            },
            {
                "_keep_result",
                "value, /",
                static (ref call) =>
                {
                    call.Machine.SetVariable("_", call[0]);
                    return Value.None;
                }
            },
            {
                "_exception",
                "",
                static (ref call) => call.Machine.Exceptions.Handled is { } exception ? exception : Value.None
            },
        };

    internal static bool IsHidden(string name) => name is ['_', not '_', ..];

    private static HashTable Table(ref NativeCall call) => call[0].Table ?? call.Object<HashTable>(0);

    private static HashTable OwnTable(ref NativeCall call) =>
        Table(ref call) is { Mark: not HeapObject.Shared } table
            ? table
            : throw ProgramErrors.Type("a constant cannot be changed");

    /// <summary>The comparison might have removed the key that was found.</summary>
    private static int EntryAt(ref NativeCall call) =>
        (int)call.Integer(1) is var index && Table(ref call).IsAt(index)
            ? index
            : throw new ProgramError(ErrorKind.RuntimeError, "dictionary changed size during iteration");

    private static Value AddHashed(ref NativeCall call)
    {
        OwnTable(ref call).Add(call.Meter, call[1], HashOf(call.Heap, call[2]), call[3]);
        return Value.None;
    }

    /// <summary>
    /// Continues a key search after a given index. Returns the key's index, -1 if it is absent, or -2 - index if user
    /// code must compare the key at that index. With <c>adds</c>, an absent key is added.
    /// </summary>
    private static Value FindKey(ref NativeCall call)
    {
        HashTable table = Table(ref call);
        long hash = HashOf(call.Heap, call[2]);
        // As in CPython, the search starts again if the previous comparison has removed its key.
        int previous = call[3].IsInteger && table.IsAt((int)call[3].Bits) ? (int)call[3].Bits : -1;
        for (
            int index = table.FindHash(call.Meter, hash, previous);
            index >= 0;
            index = table.FindHash(call.Meter, hash, index)
        )
        {
            call.Work(1);
            if (!PlainData.TryEquals(call.Heap, table.KeyAt(index), call[1], out bool equal))
                return -2L - index;
            if (equal)
                return (long)index;
        }
        if (call[4].Bits != 0)
            OwnTable(ref call).Add(call.Meter, call[1], hash, Value.None);
        return -1L;
    }

    /// <summary>
    /// Returns the function that hashes a key: its own <c>__hash__</c> if that is Python code, and otherwise
    /// <c>hash</c>, which would call that method through native code and a further frame. Every function that takes a
    /// hash converts the method's result.
    /// </summary>
    private static Value FindHasher(ref NativeCall call) =>
        FindOwnHasher(call.Machine, call[0]) is { IsBound: true } method ? method : call.Machine.BuiltIn("hash");

    /// <summary>Returns a key's <c>__hash__</c> if that is Python code; otherwise an unbound value.</summary>
    public static Value FindOwnHasher(ValueMachine machine, Value key) =>
        key.Ref is InstanceObject { Class: { Hashing: Hashing.UserDefined, GeneratedMethods.Hash: null } type }
        && machine.Members.FindMember(type, "__hash__") is { Ref: FunctionObject } method
            ? method
            : default;

    /// <summary>Whether an instance's class overrides <c>__new__</c> but not <c>__init__</c>.</summary>
    private static Value NeedsNoInitializer(ref NativeCall call) =>
        call[0].Object is { Class: { IsBuiltIn: false } type }
        && !call.Machine.Members.FindOverride(type, "__init__").IsBound
        && call.Machine.Members.FindOverride(type, "__new__").IsBound;

    /// <summary>Converts the result of <c>__hash__</c> to a hash.</summary>
    private static long HashOf(Heap heap, Value value) =>
        PlainData.Unwrap(value) switch
        {
            { IsIntegral: true } small => small.Bits == -1 ? -2 : small.Bits,
            { Ref: BigIntegerObject } big when PlainData.TryHash(heap, big, heap.Seed, out long hash) => hash,
            _ => throw ProgramErrors.Type("__hash__ method should return an integer"),
        };

    private static Value CombineHashes(ref NativeCall call)
    {
        ReadOnlySpan<Value> hashes = call.Object<ListObject>(0).Items;
        call.Work(hashes.Length);
        var all = new CompoundHash(hashes.Length, isOrdered: call[1].Bits != 0);
        foreach (Value one in hashes)
            all.Add(one.Bits);
        return all.Finish();
    }

    /// <summary>
    /// Gives a prelude generator the type of the iterator that it implements, such as <c>filter</c> or <c>map</c>.
    /// </summary>
    private static Value WithType(ref NativeCall call)
    {
        if (
            call[1].Ref is ClassObject { IsBuiltIn: true } type
            && call.Machine.Members.FindMember(type, "__next__").IsBound
        )
            call.Object<GeneratorObject>(0).Shape = type.EmptyShape;
        return call[0];
    }
}
