using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Collections;

/// <summary>Iterates over a <c>deque</c> in either direction.</summary>
internal sealed class DequeIterator(DequeObject? source, bool isReversed) : NativeIterator(Type)
{
    private DequeObject? _source = source;
    private bool _isReversed = isReversed;
    private int _next;
    private int _changes = source?.Changes ?? 0;

    public static ClassObject Type { get; } =
        new("_deque_iterator", "collections", Classes.Object, static () => new DequeIterator(null, false));

    public override bool IsPlain => true;

    public override void VisitFields(IFieldVisitor fields)
    {
        // Whether the deque has been modified must survive a snapshot.
        bool isStale = _source is not null && _source.Changes != _changes;
        fields.Visit(ref _source);
        fields.Visit(ref _isReversed);
        fields.Visit(ref _next);
        fields.Visit(ref isStale);
        _changes = (_source?.Changes ?? 0) - (isStale ? 1 : 0);
    }

    public override Value Next(ref NativeCall call)
    {
        if (TakePlain(call.Meter) is { IsBound: true } item)
            return item;
        if (_source is null)
            return default;
        if (_source.Changes != _changes)
            return call.Raise(ErrorKind.RuntimeError, "deque mutated during iteration");
        _source = null;
        return default;
    }

    internal override Value TakePlain(Meter meter) =>
        _source is { } source && source.Changes == _changes && _next < source.Count
            ? source[_isReversed ? source.Count - 1 - _next++ : _next++]
            : default;
}
