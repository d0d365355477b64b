using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The comparison methods of built-in types, such as <c>__eq__</c> and <c>__lt__</c>. Operators do not use them, but
/// subclasses call them to build on the base behavior.
/// </summary>
internal static class Comparisons
{
    /// <param name="isComparable">Whether the type can be compared with a value.</param>
    /// <param name="isOrdered">Whether the type supports ordering as well as equality.</param>
    [Bounded("It builds a static table.")]
    public static void AddTo(MemberTable table, Func<Value, bool> isComparable, bool isOrdered = true)
    {
        table.Add("__eq__", "self, value, /", (ref call) => Equal(ref call, isComparable));
        table.Add("__ne__", "self, value, /", (ref call) => Equal(ref call, isComparable, isNegated: true));
        if (!isOrdered)
            return;
        foreach ((string name, string symbol) in new[] { ("lt", "<"), ("le", "<="), ("gt", ">"), ("ge", ">=") })
            table.Add($"__{name}__", "self, value, /", (ref call) => Order(ref call, isComparable, symbol));
    }

    /// <summary>Adds a <c>__hash__</c> that hashes an immutable type's contents, ignoring subclass overrides.</summary>
    public static void AddHash(MemberTable table) =>
        table.Add("__hash__", "self, /", (ref call) =>
            PlainData.TryHash(call.Heap, PlainData.Unwrap(call[0]), call.Heap.Seed, out long hash)
                ? hash
                : call.Defer("hash_items", call[0])
        );

    private static Value Equal(ref NativeCall call, Func<Value, bool> isComparable, bool isNegated = false)
    {
        (Value left, Value right) = (PlainData.Unwrap(call[0]), PlainData.Unwrap(call[1]));
        if (!isComparable(right))
            return SingletonObject.NotImplemented;
        return PlainData.TryEqualsContent(call.Heap, left, right, out bool equal)
            ? equal != isNegated
            : call.Defer(isNegated ? "unequal_items" : "equal_items", left, right);
    }

    private static Value Order(ref NativeCall call, Func<Value, bool> isComparable, string symbol)
    {
        (Value left, Value right) = (PlainData.Unwrap(call[0]), PlainData.Unwrap(call[1]));
        if (!isComparable(right))
            return SingletonObject.NotImplemented;
        return PlainData.TryOrderContent(call.Heap, left, right, symbol, out bool holds) ? holds
            : PlainData.AreOrderedByItems(left, right) ? call.Defer("compare_items", left, right, symbol)
            : call.TypeError(PlainData.DescribeUnordered(left, right, symbol));
    }
}
