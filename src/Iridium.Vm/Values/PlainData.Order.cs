using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

internal static partial class PlainData
{
    /// <summary>Evaluates <c>left &lt; right</c>.</summary>
    /// <returns>As for <see cref="TryOrder(Heap, Value, Value, string, out bool)"/>.</returns>
    public static bool TryLess(Heap heap, Value left, Value right, out bool less)
    {
        int order = CompareSimple(heap.Meter, left, right);
        less = order < 0;
        return order != Undecided || TryOrder(heap, left, right, "<", 0, out less);
    }

    /// <summary>Evaluates an ordering comparison.</summary>
    /// <param name="heap">The heap to charge for long comparisons.</param>
    /// <param name="comparison"><c>&lt;</c>, <c>&lt;=</c>, <c>&gt;</c> or <c>&gt;=</c>.</param>
    /// <returns>
    /// False if user code is needed to decide, or if the values cannot be ordered. The caller then leaves the
    /// comparison to Python code, which raises the error without the cost of a .NET exception.
    /// </returns>
    public static bool TryOrder(Heap heap, Value left, Value right, string comparison, out bool holds)
    {
        int order = CompareSimple(heap.Meter, left, right);
        holds = Holds(order, comparison);
        return order != Undecided || TryOrder(heap, left, right, comparison, 0, out holds);
    }

    /// <summary>
    /// Whether two values without user-defined ordering are containers that their items order. If other such values
    /// cannot be ordered here, they cannot be ordered at all.
    /// </summary>
    public static bool AreOrderedByItems(Value left, Value right) =>
        IsSetLike(left) && IsSetLike(right)
        || left.Ref is TupleObject or ListObject or SliceObject or LibraryObject { IsOrderedByItems: true }
            && left.Ref.GetType() == right.Ref?.GetType();

    public static ErrorText DescribeUnordered(Value left, Value right, string comparison) =>
        $"'{comparison}' not supported between instances of " + $"'{left.TypeName}' and '{right.TypeName}'";

    private const int Undecided = HeapObject.Unordered;

    /// <summary>Orders the usual sort keys: numbers, short strings, dates, and short tuples of those.</summary>
    /// <returns>-1, 0, 1, or <see cref="Undecided"/> for any other values.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int CompareSimple(Meter meter, Value left, Value right) =>
        left.Ref is TupleObject tuple && right.Ref is TupleObject other
            ? CompareTuples(meter, tuple, other)
            : CompareScalars(left, right);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int CompareScalars(Value left, Value right)
    {
        if (left.IsInteger && right.IsInteger)
            return left.Bits < right.Bits ? -1
                : left.Bits > right.Bits ? 1
                : 0;
        if (left.Ref is string { Length: < 64 } text)
            return right.Ref is string other ? CompareStrings(text, other) : Undecided;
        return (left.IsFloat || left.IsIntegral) && (right.IsFloat || right.IsIntegral)
            ? CompareNumbers(left, right)
            : CompareFreely(left, right);
    }

    /// <summary>
    /// Orders two dates, decimals or similar objects of one built-in type. See <see cref="HeapObject.CompareFreely"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static int CompareFreely(Value left, Value right) =>
        left.Object is { } item && right.Object is { } other && item.Shape == other.Shape && item.Class.IsBuiltIn
            ? item.CompareFreely(other)
            : Undecided;

    private static int CompareTuples(Meter meter, TupleObject left, TupleObject right)
    {
        if (left.Count > 8 || left.Class.HasUserOrdering || right.Class.HasUserOrdering)
            return Undecided;
        ReadOnlySpan<Value> items = left.Items,
            others = right.Items;
        for (int index = 0; index < items.Length && index < others.Length; index++)
        {
            if (CompareScalars(items[index], others[index]) is not 0 and var order)
                return order;
            meter.Work(1);
        }
        return Math.Sign(items.Length - others.Length);
    }

    /// <summary>
    /// Compares by code point, as Python does. An ordinal comparison would put surrogate pairs before U+E000 to U+FFFF.
    /// </summary>
    public static int CompareStrings(string left, string right)
    {
        int common = left.AsSpan().CommonPrefixLength(right);
        if (common == left.Length || common == right.Length)
            return left.Length.CompareTo(right.Length);
        char a = left[common];
        char b = right[common];
        return char.IsSurrogate(a) != char.IsSurrogate(b) && a >= 0xD800 && b >= 0xD800
            ? char.IsSurrogate(a)
                ? 1
                : -1
            : Math.Sign(a.CompareTo(b));
    }

    private static bool TryOrder(Heap heap, Value left, Value right, string comparison, int depth, out bool holds)
    {
        holds = false;
        if (OfSameLibraryType(left, right) && TryCompare(heap, left, right, depth, out int order))
        {
            holds = Holds(order, comparison);
            return true;
        }
        if (!HasUserOrdering(left) && !HasUserOrdering(right))
            return TryOrderContent(heap, left, right, comparison, out holds, depth);
        if (left.Ref is not InstanceObject first || right.Ref is not InstanceObject second)
            return false;
        if (first.Class != second.Class)
            return false;
        ComparedFields.Methods methods = first.Class.GeneratedMethods;
        using (heap.Meter.Nest(depth + 1))
            return (
                    comparison == "<" ? methods.Less
                    : comparison == ">" ? methods.Greater
                    : null
                )?.TryOrder(heap, first, second, comparison, out holds) == true;
    }

    /// <summary>Orders as the built-in types do, ignoring user-defined methods of the two values themselves.</summary>
    internal static bool TryOrderContent(
        Heap heap,
        Value left,
        Value right,
        string comparison,
        out bool holds,
        int depth = 0
    )
    {
        (Value a, Value b) = (Unwrap(left), Unwrap(right));
        ChargeForComparison(heap.Meter, a, b);
        if (IsNumber(a) && IsNumber(b))
            holds = Holds(CompareNumbers(a, b), comparison);
        else if (a.Ref is string text && b.Ref is string other)
            holds = Holds(CompareStrings(text, other), comparison);
        else if (a.Ref is TupleObject tuple && b.Ref is TupleObject otherTuple)
            return TryOrderAll(heap, tuple.Items, otherTuple.Items, comparison, depth, out holds);
        else if (a.Ref is ListObject list && b.Ref is ListObject otherList)
            return TryOrderAll(heap, list.Items, otherList.Items, comparison, depth, out holds);
        else if (a.Ref is BytesObject or ByteArrayObject && b.Ref is BytesObject or ByteArrayObject)
            holds = Holds(Math.Sign(Bytes(a).SequenceCompareTo(Bytes(b))), comparison);
        else if (a.Ref is SliceObject first && b.Ref is SliceObject second)
            return TryOrderAll(
                heap,
                [first.Start, first.Stop, first.Step],
                [second.Start, second.Stop, second.Step],
                comparison,
                depth,
                out holds
            );
        else if (a.Ref is SetObject set && b.Ref is SetObject otherSet)
            return TryOrderSets(heap, set, otherSet, comparison, out holds);
        else if (TryCompare(heap, a, b, depth, out int order))
            holds = Holds(order, comparison);
        else if (a.Ref is not LibraryObject { IsOrderedByItems: true } && TryCompare(heap, b, a, depth, out order))
            holds = Holds(Negate(order), comparison);
        else
            return holds = false;
        return true;
    }

    private static bool TryCompare(Heap heap, Value left, Value right, int depth, out int order)
    {
        order = 0;
        using (heap.Meter.Nest(depth + 1))
            return left.Ref is LibraryObject item && item.TryCompare(heap, right, out order);
    }

    /// <summary>
    /// Whether both values are of one built-in type of the library, such as dates. Testing for that first saves many
    /// others.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool OfSameLibraryType(Value left, Value right) =>
        left.Object is { Class.Create: not null } item && item.Shape == right.Object?.Shape && item is LibraryObject;

    private static bool IsSetLike(Value value) =>
        value.Ref is SetObject || value.Ref is DictViewObject view && view.Class != DictViewObject.Values;

    private static bool HasUserOrdering(Value value) => value.Object is { Class.HasUserOrdering: true };

    private static int Negate(int order) => order == 2 ? 2 : -order;

    /// <param name="order">Negative, 0 or positive, or 2 for unordered values such as NaN.</param>
    internal static bool Holds(int order, string comparison) =>
        order == 0 ? comparison.Length == 2
        : comparison[0] == '<' ? order < 0
        : order > 0 && order != 2;

    private static bool TryOrderAll(
        Heap heap,
        ReadOnlySpan<Value> left,
        ReadOnlySpan<Value> right,
        string comparison,
        int depth,
        out bool holds
    )
    {
        holds = false;
        CheckDepth(heap.Meter, depth, "in comparison");
        int common = Math.Min(left.Length, right.Length);
        for (int index = 0; index < common; index++)
        {
            heap.Meter.Work(1);
            if (!TryEquals(heap, left[index], right[index], depth + 1, out bool equal))
                return false;
            if (!equal)
                return TryOrder(heap, left[index], right[index], comparison, depth + 1, out holds);
        }
        holds = Holds(Math.Sign(left.Length - right.Length), comparison);
        return true;
    }

    /// <summary>Orders sets by inclusion: a subset is less than its superset.</summary>
    private static bool TryOrderSets(Heap heap, SetObject left, SetObject right, string comparison, out bool holds)
    {
        (SetObject part, SetObject whole) = comparison[0] == '<' ? (left, right) : (right, left);
        holds = part.Count < whole.Count || part.Count == whole.Count && comparison.Length == 2;
        part.ChargeForDeletedEntries(heap.Meter);
        for (int index = 0; holds && index < part.End; index++)
        {
            if (!part.IsAt(index))
                continue;
            heap.Meter.Work(2);
            if (!whole.TryFind(heap, part.KeyAt(index), out int found))
                return false;
            holds = found >= 0;
        }
        return true;
    }
}
