using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Gets the items of iterables passed to native functions.</summary>
internal static class Iterables
{
    /// <summary>Gets all items, without copying a list or tuple.</summary>
    /// <returns>
    /// False if user code must produce the items or an exception was raised. Use <c>return Iterables.Leave(…)</c>.
    /// </returns>
    /// <remarks>
    /// Iterators are left to the prelude, because the caller might still need to pass the source on unconsumed.
    /// </remarks>
    public static bool TryGet(ref NativeCall call, Value source, out ReadOnlySpan<Value> items)
    {
        items = default;
        return source.Ref is not (IteratorObject or NativeIterator) && TryTake(ref call, source, out items);
    }

    /// <summary>
    /// Like <see cref="TryGet"/>, but also consumes iterators. For callers that never use the source again.
    /// </summary>
    public static bool TryTake(ref NativeCall call, Value source, out ReadOnlySpan<Value> items)
    {
        items = default;
        if (source.Ref is GeneratorObject)
            return false;
        if (source.Object is { Class.IsBuiltIn: true })
        {
            switch (source.Ref)
            {
                case ListObject list:
                    items = list.Items;
                    return true;
                case TupleObject tuple:
                    items = tuple.Items;
                    return true;
                case DequeObject deque:
                    items = deque.ToArray(call.Meter);
                    return true;
            }
        }
        if (Iteration.TryCollect(call.Machine, source) is not { } collected)
            return false;
        items = collected;
        return true;
    }

    /// <summary>
    /// Like <see cref="TryTake"/>, for a caller that wants a new list. Returns null where that returns false.
    /// </summary>
    public static ListObject? TryMakeList(ref NativeCall call, Value source)
    {
        if (source.Ref is not (IteratorObject or NativeIterator { IsPlain: true, Class.IsBuiltIn: true } or string))
            return TryTake(ref call, source, out ReadOnlySpan<Value> items) ? new ListObject(call.Meter, items) : null;
        Value iterator = Iteration.TryIterate(call.Machine, source);
        var list = new ListObject(call.Meter, ListObject.CapacityFor(iterator) is > 0 and var known ? known : 8);
        var native = iterator.Ref as NativeIterator;
        while (true)
        {
            Value item = native?.TakePlain(call.Meter) ?? default;
            if (!item.IsBound && !Iteration.TryNext(call.Machine, iterator, out item))
                break;
            call.Work(1);
            list.Add(call.Heap, item);
        }
        return call.Machine.Outcome == NativeOutcome.Nothing ? list : null;
    }

    /// <summary>Gets an iterator that needs no user code, for native functions that take one item at a time.</summary>
    public static bool TryOpen(ref NativeCall call, Value source, out Value iterator)
    {
        iterator = source.Ref is DequeObject { Class.IsBuiltIn: true } deque
            ? call.Meter.TakeObject(new DequeIterator(deque, isReversed: false))
            : Iteration.TryIterate(call.Machine, source);
        return iterator.Ref is IteratorObject or NativeIterator { IsPlain: true };
    }

    /// <summary>
    /// Completes a call after <see cref="TryGet"/> fails. The prelude collects the items in a list and retries the
    /// call.
    /// </summary>
    /// <param name="place">The index of the iterable argument.</param>
    public static Value Leave(ref NativeCall call, int place) =>
        call.Machine.Outcome != NativeOutcome.Nothing ? default
        // Such as str.join, which is often given a generator.
        : place == 1 && call.Count == 2 ? call.Defer("with_second_items", call.Function!, call[0], call[1])
        : RetriedCalls.After(ref call, "with_items", place);

    /// <summary>Like the other overload, but raises a TypeError if the argument is not iterable.</summary>
    public static Value Leave(ref NativeCall call, int place, string notIterable) =>
        IsIterable(call.Machine, call[place]) || call.Machine.Outcome != NativeOutcome.Nothing
            ? Leave(ref call, place)
            : call.TypeError(notIterable);

    public static Value RaiseNotIterable(ref NativeCall call, Value value) =>
        call.TypeError($"'{value.TypeName}' object is not iterable");

    /// <summary>Whether <c>iter(value)</c> would succeed.</summary>
    public static bool IsIterable(ValueMachine machine, Value value) =>
        value.Ref is string or IteratorObject or NativeIterator or GeneratorObject
        || value.Ref is HeapObject item
            && (
                IteratorObject.Over(value) is not null
                || machine.Members.FindMember(item, "__iter__") is { IsBound: true, IsNone: false }
                || machine.Members.FindMember(item, "__getitem__").IsBound
            );
}
