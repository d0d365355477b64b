using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The items of what natives are given to go through.</summary>
internal static class Iterables
{
    /// <summary>All items, without a copy if it is a list or tuple.</summary>
    /// <returns>
    /// False if the program has to give them, or if something was raised: <c>return Iterables.Leave(…)</c>.
    /// </returns>
    /// <remarks>
    /// An iterator is left to the prelude: the caller may yet find that it has to hand the source on.
    /// </remarks>
    public static bool TryGet(ref NativeCall call, Value source, out ReadOnlySpan<Value> items)
    {
        items = default;
        return source.Ref is not (IteratorObject or NativeIterator) && TryTake(ref call, source, out items);
    }

    /// <summary>As <see cref="TryGet"/>, and an iterator is used up: for who never looks at the source again.</summary>
    public static bool TryTake(ref NativeCall call, Value source, out ReadOnlySpan<Value> items)
    {
        items = default;
        if (source.Ref is HeapObject { Class.IsBuiltIn: true } or string)
        {
            switch (source.Ref)
            {
                case ListObject list:
                    items = list.Items;
                    return true;
                case TupleObject tuple:
                    items = tuple.Items;
                    return true;
            }
        }
        if (call.Machine.TryCollect(source) is not { } collected) return false;
        items = collected;
        return true;
    }

    /// <summary>An iterator that needs no code of the program, for natives that take one item at a time.</summary>
    public static bool TryOpen(ref NativeCall call, Value source, out Value iterator)
    {
        iterator = call.Machine.TryIterate(source);
        return iterator.Ref is IteratorObject or NativeIterator { IsPlain: true };
    }

    /// <summary>
    /// Ends a call for which <see cref="TryGet"/> has failed: the prelude makes a list of the items and calls the same function
    /// again.
    /// </summary>
    /// <param name="call">The call that ends with it.</param>
    /// <param name="place">Which of its arguments the items come from.</param>
    public static Value Leave(ref NativeCall call, int place) =>
        call.Machine.Outcome == NativeOutcome.Nothing ? RetriedCalls.After(ref call, "with_items", place) : default;

    /// <summary>Whether <c>iter(value)</c> gives something.</summary>
    public static bool IsIterable(ValueMachine machine, Value value) =>
        value.Ref is string or IteratorObject or NativeIterator or GeneratorObject
        || value.Ref is HeapObject item && (IteratorObject.Over(value) is not null
            || machine.FindMember(item, "__iter__") is { IsBound: true, IsNone: false }
            || machine.FindMember(item, "__getitem__").IsBound);
}
