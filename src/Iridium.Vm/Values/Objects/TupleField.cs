namespace Iridium.Vm.Values;

/// <summary>The descriptor for a named tuple field, which reads the item at a fixed index.</summary>
internal sealed class TupleField(long index, string? documentation) : LibraryObject(Type)
{
    private long _index = index;
    private string? _documentation = documentation;

    public static ClassObject Type { get; } =
        new("_tuplegetter", "collections", Classes.Object, static () => new TupleField(0, null));

    /// <summary>The position of the item, or -1 if no tuple can have it.</summary>
    public int Index => _index is >= 0 and < int.MaxValue ? (int)_index : -1;

    public string? Documentation
    {
        get => _documentation;
        set => _documentation = value;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _index);
        fields.Visit(ref _documentation);
    }

    /// <summary>Returns the field's value, or an unbound value if the tuple is too short.</summary>
    internal Value Of(TupleObject tuple) => _index < tuple.Count ? tuple[(int)_index] : default;
}
