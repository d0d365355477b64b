namespace Iridium.Vm.Values;

/// <summary>The base class of all values other than inline numbers, booleans, None and plain strings.</summary>
public abstract class HeapObject
{
    /// <summary>
    /// The key for inline caches, which identifies the type and the instance attributes. A class or module has its own
    /// shape and gets a new one when its members change.
    /// </summary>
    internal Shape Shape;

    /// <summary>Scratch space for heap traversals: snapshots and memory recounts.</summary>
    internal int Mark;

    /// <summary>The number behind <c>id()</c> and identity hashing, or 0 until first use.</summary>
    internal int Identity;

    private protected HeapObject(ClassObject @class) => Shape = @class.EmptyShape;

    private protected HeapObject(Shape shape) => Shape = shape;

    /// <summary>The object's type: a built-in type or a user-defined subclass of one.</summary>
    internal ClassObject Class => Shape.Class;

    /// <summary>
    /// Attributes stored in addition to the object's contents, as on a function or an instance of a <c>list</c>
    /// subclass. Null if there are none. <see cref="InstanceObject"/> stores attributes differently.
    /// </summary>
    internal virtual DictObject? Attributes
    {
        get => null;
        set => throw new InvalidOperationException($"An object of type {Class.Name} has no attributes.");
    }

    /// <summary>
    /// The mark of objects shared by all programs. They are not written to snapshots or charged to any program.
    /// </summary>
    internal const int Shared = -1;

    /// <summary>The object's shallow size in bytes.</summary>
    internal virtual long Size => 56;

    /// <summary>The result of the built-in <c>__len__</c> if it needs neither fuel nor a lookup; otherwise -1.</summary>
    internal virtual int PlainLength => -1;

    /// <summary>Visits every field except the type and the attributes, in a fixed order.</summary>
    internal virtual void Visit(IFieldVisitor fields)
    {
    }

    /// <inheritdoc/>
    public override string ToString() => $"<{Class.Name} object>";
}
