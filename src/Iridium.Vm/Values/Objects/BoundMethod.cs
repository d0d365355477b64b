namespace Iridium.Vm.Values;

/// <summary>A function bound to the object that becomes its first argument.</summary>
internal sealed class BoundMethod(Value function, Value self) : HeapObject(Classes.Method)
{
    private Value _function = function;
    private Value _self = self;

    public Value Function => _function;

    public Value Self => _self;

    internal override long Size => 64;

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _function);
        fields.Visit(ref _self);
    }
}
