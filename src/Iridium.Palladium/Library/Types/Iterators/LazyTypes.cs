using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Types whose instances are prelude generators or the VM's own iterators.</summary>
internal static class LazyTypes
{
    public static ClassObject Reversed { get; } = new("reversed", "builtins", Classes.Object);

    public static MemberTable ReversedTable { get; } = new() { { "__new__", "cls, object, /", NewReversed } };

    /// <summary>Completes a <c>__new__</c> with a prelude generator that has the called type.</summary>
    public static Value Generate(
        ref NativeCall call,
        string prelude,
        [Bounded("Each caller lists them.")] params ReadOnlySpan<Value> arguments
    ) => call.Defer("generator_of_type", call[0], call.Machine.Prelude.Get(prelude), new TupleObject(arguments));

    /// <summary>
    /// Like <see cref="Generate"/>, but much cheaper, for two arguments whose iterable is already an iterator.
    /// </summary>
    public static Value GenerateFromOpened(ref NativeCall call, string prelude, Value first, Value second) =>
        call.Defer("typed_generator", call[0], call.Machine.Prelude.Get(prelude), first, second);

    private static Value NewReversed(ref NativeCall call)
    {
        Value source = call[1];
        if (source.Ref is string)
            return new IteratorObject(IteratorKind.ReversedString, source) { Shape = Reversed.EmptyShape };
        if (source.Ref is TupleObject { Class.IsBuiltIn: true })
            return new IteratorObject(IteratorKind.ReversedTuple, source) { Shape = Reversed.EmptyShape };
        Value method = call.Machine.Members.FindMember(source, "__reversed__");
        if (method.IsBound && !method.IsNone)
            return call.Call(method, source);
        bool isSequence =
            !method.IsNone
            && call.Machine.Members.FindMember(source, "__getitem__").IsBound
            && call.Machine.Members.FindMember(source, "__len__").IsBound
            && source.Ref is not HashTable;
        return isSequence
            ? Generate(ref call, "reversed_items", source)
            : call.TypeError($"'{source.TypeName}' object is not reversible");
    }
}
