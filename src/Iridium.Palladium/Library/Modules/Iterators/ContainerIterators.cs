using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Iterators;

/// <summary>
/// The base of <c>chain</c>, <c>islice</c> and <c>pairwise</c> over built-in containers. They run no user code, so
/// native functions can consume them directly. Their factories return None for any other source, and the module
/// <c>itertools</c> then uses a generator.
/// </summary>
internal abstract class ContainerIterator(ClassObject type) : NativeIterator(type)
{
    public sealed override bool IsPlain => true;

    public override long Bytes => 96;

    /// <summary>
    /// Native iterators are not accepted, because programs nest these without bound, as in
    /// <c>items = chain(items, more)</c>.
    /// </summary>
    protected static bool TryOpen(ref NativeCall call, Value source, out Value iterator) =>
        (iterator = Iteration.TryIterate(call.Machine, source)).Ref is IteratorObject;
}

internal sealed class ChainIterator(Value[]? sources) : ContainerIterator(Type)
{
    private Value[]? _sources = sources;
    private int _current;

    public static ClassObject Type { get; } =
        new("chain", "itertools", Classes.Object, static () => new ChainIterator([]));

    public override long Bytes => 96 + 16L * _sources!.Length;

    internal override long KnownItems =>
        _sources.AsSpan(_current) is [{ Ref: IteratorObject first }, { Ref: IteratorObject second }, ..]
        && first != second
            ? Math.Min(first.KnownItems, int.MaxValue) + Math.Min(second.KnownItems, int.MaxValue)
            : 0;

    public static Value Create(ref NativeCall call)
    {
        Value[] sources = call.Meter.Copy(call.Object<TupleObject>(0).Items);
        foreach (ref Value source in sources.AsSpan())
        {
            call.Work(1);
            // A list may still grow before its turn comes, but an iterator over a dict or set rejects any change after
            // its creation.
            if (source.Ref is HashTable or DictViewObject || !TryOpen(ref call, source, out source))
                return Value.None;
        }
        return new ChainIterator(sources);
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _sources);
        fields.Visit(ref _current);
    }

    public override Value Next(ref NativeCall call)
    {
        if (TakePlain(call.Meter) is { IsBound: true } plain)
            return plain;
        for (; _current < _sources!.Length; _sources[_current++] = Value.None)
        {
            if (Iteration.TryNext(call.Machine, _sources[_current], out Value item))
                return item;
            call.Work(1);
        }
        return default;
    }

    internal override Value TakePlain(Meter meter) =>
        _current < _sources!.Length && _sources[_current].Ref is IteratorObject items ? items.TakePlain() : default;
}

/// <param name="source">An iterator.</param>
/// <param name="skipped">The number of items to drop first.</param>
/// <param name="count">The number of items to return after those.</param>
internal sealed class SliceIterator(Value source, long skipped, long count) : ContainerIterator(Type)
{
    /// <summary>A generator skips more items than this, because it can be interrupted.</summary>
    private const int MaxSkipped = 100_000;

    private Value _source = source;
    private long _skipped = skipped;
    private long _count = count;

    public static ClassObject Type { get; } =
        new("islice", "itertools", Classes.Object, static () => new SliceIterator(default, 0, 0));

    public static Value Create(ref NativeCall call)
    {
        long start = call.Integer(1),
            stop = call[2].IsNone ? long.MaxValue : call.Integer(2);
        return start is >= 0 and <= MaxSkipped && stop >= start && TryOpen(ref call, call[0], out Value source)
            ? new SliceIterator(source, start, stop - start)
            : Value.None;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _source);
        fields.Visit(ref _skipped);
        fields.Visit(ref _count);
    }

    public override Value Next(ref NativeCall call)
    {
        for (; _skipped > 0; _skipped--)
        {
            call.Work(1);
            if (!Iteration.TryNext(call.Machine, _source, out _))
            {
                _skipped = 1;
                _count = 0;
            }
        }
        if (_count == 0 || !Iteration.TryNext(call.Machine, _source, out Value item))
            return default;
        _count--;
        return item;
    }
}

internal sealed class PairwiseIterator(Value source) : ContainerIterator(Type)
{
    private Value _source = source;
    private Value _previous;

    public static ClassObject Type { get; } =
        new("pairwise", "itertools", Classes.Object, static () => new PairwiseIterator(default));

    public static Value Create(ref NativeCall call) =>
        TryOpen(ref call, call[0], out Value source) ? new PairwiseIterator(source) : Value.None;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _source);
        fields.Visit(ref _previous);
    }

    public override Value Next(ref NativeCall call)
    {
        if (
            !_previous.IsBound && !Iteration.TryNext(call.Machine, _source, out _previous)
            || !Iteration.TryNext(call.Machine, _source, out Value item)
        )
            return default;
        call.Meter.Take(TupleObject.BytesFor(2));
        var pair = new TupleObject(_previous, item);
        _previous = item;
        return pair;
    }

    internal override bool TryTakePair(Meter meter, ref Value first, ref Value second)
    {
        if (!_previous.IsBound || _source.Ref is not IteratorObject items || !items.TryTakePlain(ref second))
            return false;
        first = _previous;
        _previous = second;
        return true;
    }
}
