namespace Iridium.Vm.Values;

/// <summary>
/// A module. Variables of a module of the program lie in the machine's slots, where its functions reach them directly; what
/// the library gives and what is added by name lies in <see cref="Attributes"/>.
/// </summary>
public sealed class ModuleObject : HeapObject
{
    /// <summary>The number of one that a program has made by calling the type: it has only attributes.</summary>
    internal const int Made = -2;

    /// <param name="name">As it is imported.</param>
    /// <param name="number">Of the module in the image, or -1 if it is one of the library's own.</param>
    internal ModuleObject(string name, int number)
        : base(new Shape(Classes.Module))
    {
        Name = name;
        Number = number;
    }

    public string Name { get; private set; }

    internal int Number { get; private set; }

    internal bool IsLibrary => Number < 0;

    public override DictObject? Attributes { get; internal set; }

    public override string ToString() => $"<module '{Name}'>";

    internal override long Size => 96;

    internal override void Visit(IFieldVisitor fields)
    {
        (string? name, int number) = (Name, Number);
        fields.Visit(ref name);
        fields.Visit(ref number);
        (Name, Number) = (name!, number);
    }
}
