namespace Iridium.Vm.Values;

/// <summary>
/// A module. Variables of a compiled module are in the machine's global slots, which its functions access directly.
/// Native members and dynamically added names are in <see cref="Attributes"/>.
/// </summary>
internal sealed class ModuleObject : HeapObject
{
    /// <summary>
    /// The number of a module that a program created by calling the type. Such a module has only attributes.
    /// </summary>
    internal const int Dynamic = -2;

    /// <param name="name">The import name.</param>
    /// <param name="number">The module's index in the image, or -1 for a native module.</param>
    internal ModuleObject(string name, int number)
        : base(new Shape(Classes.Module))
    {
        Name = name;
        Number = number;
    }

    [Bounded("It comes from the image or the library, or ModuleMembers.MaxNameLength limits it.")]
    public string Name;

    internal int Number;

    internal bool IsLibrary => Number < 0;

    internal override DictObject? Attributes { get; set; }

    public override string ToString() => $"<module '{Name}'>";

    internal override long Size => 96;

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref Name);
        fields.Visit(ref Number);
    }
}
