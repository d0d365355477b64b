using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Functions;

/// <summary>The shortcut of a function under <c>lru_cache</c>, for positional arguments that are plain data.</summary>
internal sealed class CacheLookup() : CallShortcut(Type)
{
    /// <summary>The least recently used result comes first.</summary>
    private DictObject? _results;

    /// <summary>The numbers of hits and misses.</summary>
    private ListObject? _counts;

    private bool _isLimited;

    /// <summary>
    /// Four functions that call the cached one and store its result. Each takes the key, and then a tuple of the
    /// arguments, or one, two or three arguments.
    /// </summary>
    private TupleObject? _computes;

    public static ClassObject Type { get; } =
        new("cache_lookup", "_caching", Classes.Object, static () => new CacheLookup());

    public static NativeModule Module { get; } =
        new("_caching", new MemberTable { { Type.Name, Type } })
        {
            Types = { [Type] = new() { { "__new__", "cls, results, counts, limited, computes, /", New } } },
        };

    public override long Bytes => 96;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _results);
        fields.Visit(ref _counts);
        fields.Visit(ref _isLimited);
        fields.Visit(ref _computes);
    }

    public override Value TryCall(ValueMachine machine, ReadOnlySpan<Value> arguments, ReadOnlySpan<Value> keywords)
    {
        if (!keywords.IsEmpty || _counts!.Items is not [{ IsInteger: true } hits, { IsInteger: true } misses])
            return default;
        Heap heap = machine.Heap;
        heap.Meter.Work(2);
        Value key = arguments is [{ IsInteger: true } or { Ref: string }]
            ? arguments[0]
            : NewTuple(heap.Meter, arguments);
        int index = _results!.FindFast(ref key);
        if (index < -1 && !_results.TryFind(heap, key, out index))
            return default;
        if (index < 0)
        {
            if (_computes is not { Count: 4 } computes)
                return default;
            _counts[1] = misses.Bits + 1;
            return arguments switch
            {
                [var first] => machine.Call(computes[1], key, first),
                [var first, var second] => machine.Call(computes[2], key, first, second),
                [var first, var second, var third] => machine.Call(computes[3], key, first, second, third),
                _ => machine.Call(computes[0], key, key),
            };
        }
        Value result = _results.ItemAt(index);
        _counts[0] = hits.Bits + 1;
        if (_isLimited)
            _results.MoveToEnd(heap.Meter, index);
        return result;
    }

    private static TupleObject NewTuple(Meter meter, ReadOnlySpan<Value> items)
    {
        meter.Take(TupleObject.BytesFor(items.Length));
        return new TupleObject(items);
    }

    private static Value New(ref NativeCall call) =>
        new CacheLookup
        {
            _results = call.Object<DictObject>(1),
            _counts = call.Object<ListObject>(2),
            _isLimited = call[3].Bits != 0,
            _computes = call.Object<TupleObject>(4),
        };
}
