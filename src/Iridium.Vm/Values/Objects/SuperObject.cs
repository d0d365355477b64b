namespace Iridium.Vm.Values;

/// <summary>The result of <c>super()</c>: a proxy for the members that follow a class in an object's MRO.</summary>
internal sealed class SuperObject(ClassObject after, Value self, ClassObject start) : HeapObject(Classes.Super)
{
    private ClassObject _after = after;
    private Value _self = self;
    private ClassObject _start = start;

    /// <summary>The class after which the lookup starts.</summary>
    public ClassObject After => _after;

    public Value Self => _self;

    /// <summary>The class whose MRO is searched.</summary>
    public ClassObject Start => _start;

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _after!);
        fields.Visit(ref _self);
        fields.Visit(ref _start!);
    }
}
