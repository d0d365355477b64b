namespace Iridium.Vm.Values;

/// <summary>A <c>property</c>. An omitted accessor is None.</summary>
internal sealed class PropertyObject(
    Value getter,
    Value setter,
    Value deleter,
    Value documentation,
    ClassObject? type = null
) : HeapObject(type ?? Classes.Property)
{
    private Value _getter = getter;
    private Value _setter = setter;
    private Value _deleter = deleter;
    private Value _documentation = documentation;

    public Value Getter => _getter;

    public Value Setter => _setter;

    public Value Deleter => _deleter;

    public Value Documentation => _documentation;

    internal override DictObject? Attributes { get; set; }

    internal override long Size => 96;

    internal void Fill(Value get, Value set, Value delete, Value about)
    {
        _getter = get;
        _setter = set;
        _deleter = delete;
        _documentation = about;
    }

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _getter);
        fields.Visit(ref _setter);
        fields.Visit(ref _deleter);
        fields.Visit(ref _documentation);
    }
}
