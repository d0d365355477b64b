using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Heaps;

/// <summary>
/// <c>_heapq</c>: binary min-heaps in lists. If a comparison needs user code, the item is left at its current position
/// and the prelude continues from there.
/// </summary>
internal static class HeapModule
{
    public static NativeModule Module { get; } =
        new(
            "_heapq",
            new MemberTable
            {
                { "heappush", "heap, item, /", Push },
                { "heappop", "heap, /", Pop },
                { "heapreplace", "heap, item, /", Replace },
                { "heappushpop", "heap, item, /", PushPop },
                { "heapify", "heap, /", Heapify },
            }
        );

    private static ListObject Heap(ref NativeCall call, string argument) =>
        call[0].Ref as ListObject ?? throw ProgramErrors.Type($"{argument} must be list, not {call[0].TypeName}");

    private static Value Push(ref NativeCall call)
    {
        ListObject heap = Heap(ref call, "heappush() argument 1");
        heap.Add(call.Heap, call[1]);
        return TrySiftUp(ref call, heap, 0, heap.Count - 1, out int place)
            ? Value.None
            : call.Defer("heap_rise", heap, 0, place, Value.None);
    }

    private static Value Pop(ref NativeCall call)
    {
        ListObject heap = Heap(ref call, "heappop() argument");
        if (heap.Count == 0)
            return call.Raise(ErrorKind.IndexError, "index out of range");
        Value last = heap[heap.Count - 1];
        heap[heap.Count - 1] = default;
        heap.Length--;
        if (heap.Count == 0)
            return last;
        Value first = heap[0];
        heap[0] = last;
        return SiftDown(ref call, heap, first);
    }

    private static Value Replace(ref NativeCall call)
    {
        ListObject heap = Heap(ref call, "heapreplace() argument 1");
        if (heap.Count == 0)
            return call.Raise(ErrorKind.IndexError, "index out of range");
        Value first = heap[0];
        heap[0] = call[1];
        return SiftDown(ref call, heap, first);
    }

    private static Value PushPop(ref NativeCall call)
    {
        ListObject heap = Heap(ref call, "heappushpop() argument 1");
        if (heap.Count == 0)
            return call[1];
        if (!PlainData.TryLess(call.Heap, heap[0], call[1], out bool less))
            return call.Defer("heap_push_pop", heap, call[1]);
        return less ? Replace(ref call) : call[1];
    }

    private static Value Heapify(ref NativeCall call)
    {
        ListObject heap = Heap(ref call, "heapify() argument");
        call.Meter.Loop(heap.Count / 2);
        for (int top = heap.Count / 2 - 1; top >= 0; top--)
            if (!TrySiftDown(ref call, heap, top, out int place))
                return call.Defer("heap_make", heap, top, place);
        return Value.None;
    }

    private static Value SiftDown(ref NativeCall call, ListObject heap, Value result) =>
        TrySiftDown(ref call, heap, 0, out int place) ? result : call.Defer("heap_sink", heap, 0, place, result);

    /// <summary>
    /// Moves the smaller children up to the bottom and then sifts the item back up, which minimizes comparisons.
    /// </summary>
    /// <param name="heap">A heap that is valid below the item.</param>
    /// <param name="top">The item's initial index.</param>
    /// <param name="place">The item's current index, if user code must compare.</param>
    private static bool TrySiftDown(ref NativeCall call, ListObject heap, int top, out int place)
    {
        Span<Value> items = heap.Items;
        Value item = items[top];
        int hole = top;
        call.Work(BitOperations.Log2((uint)(items.Length / (top + 1))));
        for (int child = 2 * top + 1; child < items.Length; child = 2 * hole + 1)
        {
            if (child + 1 < items.Length)
            {
                if (!TryLessFast(items[child], items[child + 1], out bool less))
                {
                    // A comparison can fail, and must then find every item in the heap.
                    place = hole;
                    items[place] = item;
                    if (!PlainData.TryLess(call.Heap, items[child], items[child + 1], out less))
                        return false;
                }
                child += less ? 0 : 1;
            }
            FastPaths.Copy(ref items[hole], ref items[child]);
            hole = child;
        }
        FastPaths.Put(ref items[hole], item);
        return TrySiftUp(ref call, heap, top, hole, out place);
    }

    private static bool TrySiftUp(ref NativeCall call, ListObject heap, int top, int from, out int place)
    {
        Span<Value> items = heap.Items;
        Value item = items[from];
        for (place = from; place > top; place = (place - 1) / 2)
        {
            call.Work(1);
            ref Value parent = ref items[(place - 1) / 2];
            if (!TryLessFast(item, parent, out bool less) && !PlainData.TryLess(call.Heap, item, parent, out less))
                return false;
            if (!less)
                break;
            FastPaths.Copy(ref items[place], ref parent);
            FastPaths.Put(ref parent, item);
        }
        return true;
    }

    /// <summary>Most heaps hold numbers, or tuples whose first items, a cost or a time, decide.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryLessFast(Value left, Value right, out bool less)
    {
        if (left.Ref is TupleObject { Count: > 0 } first && right.Ref is TupleObject { Count: > 0 } second)
        {
            if (first.Shape == second.Shape && first.Shape == Classes.Tuple.EmptyShape)
            {
                left = first[0];
                right = second[0];
            }
        }
        less = left.IsInteger ? left.Bits < right.Bits : left.Float < right.Float;
        return left.Ref == right.Ref
            && (left.IsInteger ? left.Bits != right.Bits : left.IsFloat && (less || right.Float < left.Float));
    }
}
