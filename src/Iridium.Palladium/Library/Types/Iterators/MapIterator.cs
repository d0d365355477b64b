using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The result of <c>map</c> for plain data. The function is called lazily for each item.</summary>
internal sealed class MapIterator(Value function, Value[] sources) : NativeIterator(Type)
{
    private Value _function = function;
    private Value[]? _sources = sources;

    public static ClassObject Type { get; } =
        new("map", "builtins", Classes.Object, static () => new MapIterator(default, []));

    public static MemberTable Table { get; } = new() { { "__new__", "cls, *args", New } };

    public override long Bytes => base.Bytes + 16L * _sources!.Length;

    internal override long KnownItems => _sources is [{ Ref: IteratorObject only }] ? only.KnownItems : 0;

    public override bool RarelyDefers => _sources!.Length == 1 && _function.Ref is not FunctionObject;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _function);
        fields.Visit(ref _sources);
    }

    public override Value Next(ref NativeCall call)
    {
        Value[] sources = _sources!;
        if (sources.Length == 1)
            return Iteration.TryNext(call.Machine, sources[0], out Value only) ? Apply(ref call, only) : default;
        call.Work(sources.Length / 2);
        Value[] items = call.Meter.Scratch<Value>(sources.Length);
        for (int index = 0; index < items.Length; index++)
            if (!Iteration.TryNext(call.Machine, sources[index], out items[index]))
                return default;
        return call.Call(_function, items);
    }

    private Value Apply(ref NativeCall call, Value item) =>
        _function.Ref is not FunctionObject
        && DirectCalls.TryApply(ref call, _function, item) is var result
        && (result.IsBound || call.Machine.Outcome != NativeOutcome.Nothing)
            ? result
            : call.Call(_function, item);

    private static Value New(ref NativeCall call)
    {
        ReadOnlySpan<Value> given = call.Object<TupleObject>(1).Items;
        if (given.Length < 2)
            return call.TypeError("map() must have at least two arguments.");
        Value[] sources = call.Meter.NewArray<Value>(given.Length - 1);
        for (int index = 0; index < sources.Length; index++)
        {
            if (!Iterables.IsIterable(call.Machine, given[index + 1]))
                return Iterables.RaiseNotIterable(ref call, given[index + 1]);
            if (!Iterables.TryOpen(ref call, given[index + 1], out sources[index]))
                return call.Machine.Outcome == NativeOutcome.Nothing
                    ? LazyTypes.Generate(ref call, "map_items", given[0], new TupleObject(given[1..]))
                    : default;
        }
        return new MapIterator(given[0], sources);
    }
}
