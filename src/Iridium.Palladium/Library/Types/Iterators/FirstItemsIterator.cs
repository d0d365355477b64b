using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Yields at most a given number of items from an iterator. The prelude uses it to consume a generator in batches.
/// </summary>
internal sealed class FirstItemsIterator(Value source, long count) : NativeIterator(Type)
{
    private Value _source = source;
    private long _left = count;

    public static ClassObject Type { get; } =
        new("first_items", "builtins", Classes.Object, static () => new FirstItemsIterator(default, 0));

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _source);
        fields.Visit(ref _left);
    }

    public override Value Next(ref NativeCall call)
    {
        _left--;
        if (_left < 0)
            return default;
        if (_source.Ref is GeneratorObject generator)
            return call.Machine.Continuation.ResumeWith(generator, Value.None);
        return Iteration.TryNext(call.Machine, _source, out Value item) ? item : default;
    }
}
