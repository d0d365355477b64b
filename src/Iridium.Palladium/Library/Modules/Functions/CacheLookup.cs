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

    /// <summary>Takes the key and the arguments, calls the function and stores its result.</summary>
    private Value _compute;

    public static ClassObject Type { get; } = new("cache_lookup", "_caching", Classes.Object, static () => new CacheLookup());

    public static NativeModule Module { get; } = new("_caching", new MemberTable { { Type.Name, Type } })
    {
        Types = new Dictionary<ClassObject, MemberTable>
        {
            [Type] = new()
            {
                { "__new__", "cls, results, counts, limited, compute, /", static (ref call) => new CacheLookup
                    {
                        _results = call.Object<DictObject>(1), _counts = call.Object<ListObject>(2), _isLimited = call[3].Bits != 0, _compute = call[4],
                    }
                },
            },
        },
    };

    public override long Bytes => 96;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _results);
        fields.Visit(ref _counts);
        fields.Visit(ref _isLimited);
        fields.Visit(ref _compute);
    }

    public override Value TryCall(ValueMachine machine, ReadOnlySpan<Value> arguments, ReadOnlySpan<Value> keywords)
    {
        if (!keywords.IsEmpty || _counts!.Items is not [{ IsInteger: true } hits, _]) return default;
        Meter meter = machine.Meter;
        meter.Work(2);
        Value key = arguments is [{ IsInteger: true } number] ? number : NewTuple(meter, arguments);
        if (!_results!.TryFind(meter, key, out int index)) return default;
        if (index < 0) return machine.Call(_compute, key, key.IsInteger ? NewTuple(meter, arguments) : key);
        Value result = _results.ItemAt(index);
        _counts[0] = hits.Bits + 1;
        if (_isLimited) _results.MoveToEnd(meter, index);
        return result;
    }

    private static TupleObject NewTuple(Meter meter, ReadOnlySpan<Value> items)
    {
        meter.Take(TupleObject.BytesFor(items.Length));
        return new TupleObject(items);
    }
}
