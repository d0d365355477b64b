namespace Iridium.Vm.Values;

/// <summary>A variable shared between a function and the functions nested in it.</summary>
internal sealed class CellObject(Value content) : HeapObject(Classes.Cell)
{
    /// <summary>Unbound before the first assignment and after <c>del</c>.</summary>
    public Value Content = content;

    internal override long Size => 48;

    internal override void Visit(IFieldVisitor fields) => fields.Visit(ref Content);
}
