namespace Iridium.Vm.Values;

/// <summary>A <c>staticmethod</c>, which binds to nothing, or a <c>classmethod</c>, which binds to the class.</summary>
internal sealed class MethodWrapper(Value function, bool bindsClass, ClassObject? type = null)
    : HeapObject(type ?? (bindsClass ? Classes.ClassMethod : Classes.StaticMethod))
{
    private Value _function = function;
    private bool _bindsClass = bindsClass;

    public Value Function => _function;

    public bool BindsClass => _bindsClass;

    internal override DictObject? Attributes { get; set; }

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _function);
        fields.Visit(ref _bindsClass);
    }
}
