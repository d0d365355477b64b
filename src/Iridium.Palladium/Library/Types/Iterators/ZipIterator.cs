using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The result of <c>zip</c> for plain data.</summary>
internal sealed class ZipIterator(Value[] sources, bool isStrict) : NativeIterator(Type)
{
    private Value[]? _sources = sources;
    private bool _isStrict = isStrict;

    public static ClassObject Type { get; } =
        new("zip", "builtins", Classes.Object, static () => new ZipIterator([], false));

    public static MemberTable Table { get; } = new() { { "__new__", "cls, *iterables, strict=False", New } };

    public override bool IsPlain => true;

    public override long Bytes => base.Bytes + 16L * _sources!.Length;

    internal override long KnownItems =>
        _sources switch
        {
            [{ Ref: IteratorObject a }, { Ref: IteratorObject b }] when a != b => Math.Min(a.KnownItems, b.KnownItems),
            [{ Ref: IteratorObject a }, { Ref: IteratorObject b }, { Ref: IteratorObject c }]
                when a != b && b != c && a != c => Math.Min(a.KnownItems, Math.Min(b.KnownItems, c.KnownItems)),
            _ => 0,
        };

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _sources);
        fields.Visit(ref _isStrict);
    }

    public override Value Next(ref NativeCall call)
    {
        if (TakePlain(call.Meter) is { IsBound: true } plain)
            return plain;
        Value[] sources = _sources!;
        if (sources.Length == 0)
            return default;
        if (sources.Length == 2)
            return NextPair(ref call, sources[0], sources[1]);
        call.Work(sources.Length / 4);
        Value[] row = call.Meter.NewArray<Value>(sources.Length);
        for (int index = 0; index < row.Length; index++)
        {
            if (!Iteration.TryNext(call.Machine, sources[index], out row[index]))
                return End(ref call, index);
        }
        call.Meter.Take(TupleObject.BytesFor(row.Length) - 16L * row.Length);
        return new TupleObject(row);
    }

    private Value NextPair(ref NativeCall call, Value left, Value right)
    {
        if (!Iteration.TryNext(call.Machine, left, out Value first))
            return End(ref call, 0);
        if (!Iteration.TryNext(call.Machine, right, out Value second))
            return End(ref call, 1);
        call.Meter.Take(TupleObject.BytesFor(2));
        return new TupleObject(first, second);
    }

    private Value End(ref NativeCall call, int ended)
    {
        // Iterators nest hundreds deep, and the end allocates nothing that would pay for each level.
        if (_sources![ended].Ref is NativeIterator)
            call.Work(1);
        return _isStrict && call.Machine.Outcome == NativeOutcome.Nothing ? CheckLengths(ref call, ended) : default;
    }

    internal override bool TryTakePair(Meter meter, ref Value first, ref Value second)
    {
        if (_sources is not [{ Ref: IteratorObject left }, { Ref: IteratorObject right }] || left == right)
            return false;
        if (
            left is not { Kind: IteratorKind.List, Source.Ref: ListObject firsts }
            || right is not { Kind: IteratorKind.List, Source.Ref: ListObject seconds }
        )
            return right.HasPlainItem && left.TryTakePlain(ref first) && right.TryTakePlain(ref second);
        if ((ulong)left.Position >= (ulong)firsts.Length || (ulong)right.Position >= (ulong)seconds.Length)
            return false;
        FastPaths.Copy(ref first, ref firsts.Array[left.Position++]);
        FastPaths.Copy(ref second, ref seconds.Array[right.Position++]);
        return true;
    }

    /// <summary>
    /// Implements <c>dict(zip(names, values))</c> for lists or tuples of the same length, without making the pairs.
    /// </summary>
    /// <returns>False if the caller has to take the pairs. Some of them might already be in the dict.</returns>
    public bool TryFill(Heap heap, DictObject dict)
    {
        if (_sources is not [{ Ref: IteratorObject left }, { Ref: IteratorObject right }] || left == right)
            return false;
        ReadOnlySpan<Value> keys = Untouched(left),
            items = Untouched(right);
        if (keys.IsEmpty || keys.Length != items.Length)
            return false;
        heap.Meter.Work(HashTable.LookupFuel * keys.Length);
        dict.Reserve(heap.Meter, Math.Min(keys.Length, TableKeys.MaxReserved));
        for (int index = 0; index < keys.Length; index++)
            if (!dict.TrySet(heap, keys[index], items[index]))
                return false;
        dict.ShareRecentKeys(heap);
        left.Position = keys.Length;
        right.Position = keys.Length;
        return true;

        static ReadOnlySpan<Value> Untouched(IteratorObject iterator) =>
            iterator is not { Position: 0, Kind: IteratorKind.List or IteratorKind.Tuple } ? []
            : iterator.Source.Ref is ListObject list ? list.Items
            : iterator.Source.Ref is TupleObject tuple ? tuple.Items
            : [];
    }

    internal override Value TakePlain(Meter meter) =>
        _sources switch
        {
            [{ Ref: IteratorObject { HasPlainItem: true } a }, { Ref: IteratorObject { HasPlainItem: true } b }]
                when a != b && meter.TryTakeFreely(TupleObject.BytesFor(2)) => new TupleObject(
                a.TakePlain(),
                b.TakePlain()
            ),
            [
                { Ref: IteratorObject { HasPlainItem: true } a },
                { Ref: IteratorObject { HasPlainItem: true } b },
                { Ref: IteratorObject { HasPlainItem: true } c },
            ] when a != b && b != c && a != c && meter.TryTakeFreely(TupleObject.BytesFor(3)) => new TupleObject(
                a.TakePlain(),
                b.TakePlain(),
                c.TakePlain()
            ),
            _ => default(Value),
        };

    /// <summary>Checks that the other sources are also exhausted.</summary>
    private Value CheckLengths(ref NativeCall call, int ended)
    {
        if (ended > 0)
            return call.ValueError(Describe(ended, "shorter"));
        for (int index = 1; index < _sources!.Length; index++)
        {
            if (_sources[index].Ref is NativeIterator)
                call.Work(1);
            if (Iteration.TryNext(call.Machine, _sources[index], out _))
                return call.ValueError(Describe(index, "longer"));
            if (call.Machine.Outcome != NativeOutcome.Nothing)
                break;
        }
        return default;
    }

    private static ErrorText Describe(int index, string what) =>
        $"zip() argument {index + 1} is {what} than argument{(index == 1 ? " 1" : $"s 1-{index}")}";

    private static Value New(ref NativeCall call)
    {
        ReadOnlySpan<Value> iterables = call.Object<TupleObject>(1).Items;
        if (!Conditions.TryTruth(call[2], out bool isStrict) && !iterables.IsEmpty)
            return LazyTypes.Generate(ref call, "zip_items", call[1], call[2]);
        Value[] sources = call.Meter.NewArray<Value>(iterables.Length);
        for (int index = 0; index < sources.Length; index++)
        {
            if (!Iterables.IsIterable(call.Machine, iterables[index]))
                return Iterables.RaiseNotIterable(ref call, iterables[index]);
            if (!Iterables.TryOpen(ref call, iterables[index], out sources[index]))
                return call.Machine.Outcome == NativeOutcome.Nothing
                    ? LazyTypes.Generate(ref call, "zip_items", call[1], call[2])
                    : default;
        }
        return new ZipIterator(sources, isStrict);
    }
}
