using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The result of <c>enumerate</c> for plain data.</summary>
internal sealed class EnumerateIterator(Value source, long index) : NativeIterator(Type)
{
    /// <summary>A count that starts below this value cannot overflow 64 bits in practice.</summary>
    private const long HighestStart = long.MaxValue / 2;

    private Value _source = source;
    private long _index = index;

    public static ClassObject Type { get; } =
        new("enumerate", "builtins", Classes.Object, static () => new EnumerateIterator(default, 0));

    public static MemberTable Table { get; } = new() { { "__new__", "cls, iterable, start=0", New } };

    public override bool IsPlain => true;

    internal override long KnownItems => (_source.Ref as IteratorObject)?.KnownItems ?? 0;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _source);
        fields.Visit(ref _index);
    }

    public override Value Next(ref NativeCall call)
    {
        if (!Iteration.TryNext(call.Machine, _source, out Value item))
        {
            // Iterators nest hundreds deep, and the end allocates nothing that would pay for each level.
            if (_source.Ref is NativeIterator)
                call.Work(1);
            return default;
        }
        call.Meter.Take(TupleObject.BytesFor(2));
        return new TupleObject(_index++, item);
    }

    internal override bool TryTakePair(Meter meter, ref Value first, ref Value second)
    {
        Value item =
            _source.Ref is IteratorObject items ? items.TakePlain()
            : _source.Ref is NativeIterator native ? native.TakePlain(meter)
            : default;
        if (!item.IsBound)
            return false;
        FastPaths.Put(ref second, item);
        first = _index++;
        return true;
    }

    private static Value New(ref NativeCall call)
    {
        if (!IntegerMembers.IsInteger(call[2]))
            _ = call.Integer(2);
        if (
            Iterables.TryOpen(ref call, call[1], out Value source)
            && call[2] is { IsInteger: true, Bits: < HighestStart }
        )
            return new EnumerateIterator(source, call[2].Bits);
        if (call.Machine.Outcome != NativeOutcome.Nothing)
            return default;
        if (source.IsBound)
            return LazyTypes.GenerateFromOpened(ref call, "enumerate_items", source, call[2]);
        return Iterables.IsIterable(call.Machine, call[1])
            ? LazyTypes.Generate(ref call, "enumerate_items", call[1], call[2])
            : Iterables.RaiseNotIterable(ref call, call[1]);
    }
}
