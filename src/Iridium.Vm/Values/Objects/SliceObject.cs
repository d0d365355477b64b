namespace Iridium.Vm.Values;

/// <summary>A <c>slice</c>, as in <c>items[start:stop:step]</c>. An omitted part is None.</summary>
internal sealed class SliceObject(Value start, Value stop, Value step) : HeapObject(Classes.Slice)
{
    private Value _start = start;
    private Value _stop = stop;
    private Value _step = step;

    public Value Start => _start;

    public Value Stop => _stop;

    public Value Step => _step;

    internal override long Size => 96;

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _start);
        fields.Visit(ref _stop);
        fields.Visit(ref _step);
    }
}
