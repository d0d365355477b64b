namespace Iridium.Vm.Values;

/// <summary>The base class of all values other than inline numbers, booleans, None and plain strings.</summary>
internal abstract class HeapObject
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

    /// <summary>
    /// The result of the built-in <c>__len__</c> if it needs neither fuel nor a lookup; otherwise -1.
    /// </summary>
    internal virtual int PlainLength => -1;

    /// <summary>The result of <see cref="CompareFreely"/> if the general comparison must decide.</summary>
    internal const int Unordered = 2;

    /// <summary>
    /// Compares with an object of the same built-in type, if that takes a few instructions and has no side effect.
    /// </summary>
    /// <returns>-1, 0, 1 or <see cref="Unordered"/>.</returns>
    internal virtual int CompareFreely(HeapObject other) => Unordered;

    /// <summary>
    /// For an iterator, the number of items that it has left if that is known without iterating; otherwise 0.
    /// </summary>
    internal virtual long KnownItems => 0;

    /// <summary>Gets both items of an iterator's next tuple, without creating it.</summary>
    /// <returns>
    /// False, with no change, unless this is an iterator and taking the pair is free and cannot fail.
    /// </returns>
    internal virtual bool TryTakePair(Meter meter, ref Value first, ref Value second) => false;

    /// <summary>Visits every field except the type and the attributes, in a fixed order.</summary>
    internal virtual void Visit(IFieldVisitor fields) { }

    /// <inheritdoc/>
    public override string ToString() => $"<{Class.Name} object>";
}
