using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Iterators;

/// <summary><c>chain.from_iterable</c> over a list of built-in containers.</summary>
/// <remarks>
/// The list can change before a part's turn comes. At the first part that is not a built-in container, Python code
/// therefore takes over for good.
/// </remarks>
/// <param name="parts">An iterator over the list.</param>
/// <param name="resume">
/// The function that takes over. It is called for each item, with a list of that part and the iterator.
/// </param>
internal sealed class FlatteningIterator(Value parts, Value resume) : NativeIterator(Type)
{
    private Value _parts = parts;
    private Value _resume = resume;
    private Value _current;
    private ListObject? _rest;

    public static ClassObject Type { get; } =
        new("chain_from_iterable", "itertools", Classes.Object, static () => new FlatteningIterator(default, default));

    public override long Bytes => 96;

    /// <returns>None if the source is not a list that begins with a built-in container.</returns>
    public static Value Create(ref NativeCall call) =>
        call[0].Ref is ListObject { Class.IsBuiltIn: true, Items: [var first, ..] } && IsContainer(first)
            ? new FlatteningIterator(Iteration.TryIterate(call.Machine, call[0]), call[1])
            : Value.None;

    public override bool RarelyDefers => true;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _parts);
        fields.Visit(ref _resume);
        fields.Visit(ref _current);
        fields.Visit(ref _rest);
    }

    public override Value Next(ref NativeCall call)
    {
        while (_rest is null)
        {
            if (_current.Ref is IteratorObject items && items.TryNext(call.Meter, out Value item))
                return item;
            call.Work(2);
            _current = default;
            if (!Iteration.TryNext(call.Machine, _parts, out Value part))
                return default;
            if (IsContainer(part))
                _current = Iteration.TryIterate(call.Machine, part);
            else
                _rest = new ListObject(call.Meter, [part, _parts]);
        }
        return call.Call(_resume, _rest);
    }

    private static bool IsContainer(Value value) =>
        value.Ref is string
        || value.Ref is ListObject or TupleObject or HashTable or DictViewObject or RangeObject
            && Classes.Of(value).IsBuiltIn;
}
