namespace Iridium.Vm.Values;

/// <summary>A singleton value: <c>...</c> or <c>NotImplemented</c>.</summary>
internal sealed class SingletonObject : HeapObject
{
    private readonly string _name;

    private SingletonObject(string name, ClassObject @class)
        : base(@class)
    {
        _name = name;
        Mark = Shared;
    }

    public static SingletonObject Ellipsis { get; } = new("Ellipsis", Classes.Ellipsis);

    /// <summary>The value that a special method returns for an unsupported operand.</summary>
    public static SingletonObject NotImplemented { get; } = new("NotImplemented", Classes.NotImplemented);

    public override string ToString() => _name;
}
