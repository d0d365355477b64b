namespace Iridium.Vm.Values;

/// <summary>
/// The base class of objects that the library defines, such as dates and compiled patterns. Snapshots and memory
/// counting rely only on <see cref="VisitFields"/>.
/// </summary>
/// <param name="class">The object's type, which must have a factory for empty instances.</param>
internal abstract class LibraryObject(ClassObject @class) : HeapObject(@class)
{
    /// <summary>The object's shallow size in bytes.</summary>
    public virtual long Bytes => 64;

    internal sealed override long Size => Bytes;

    internal override DictObject? Attributes { get; set; }

    /// <summary>
    /// Visits every significant field in a fixed order: <c>fields.Visit(ref _year);</c>. When a snapshot is restored,
    /// the visitor assigns the fields.
    /// </summary>
    public abstract void VisitFields(IFieldVisitor fields);

    /// <summary>
    /// Lets a context manager undo its effect when a limit aborts the call that is inside its block. It must not
    /// allocate.
    /// </summary>
    internal virtual void OnCallAborted(Heap heap) { }

    /// <summary>Copies the object as an instance of a user-defined subclass of its type.</summary>
    internal LibraryObject CopyAs(ClassObject type)
    {
        var copy = (LibraryObject)MemberwiseClone();
        copy.Shape = type.EmptyShape;
        copy.Mark = 0;
        copy.Identity = 0;
        return copy;
    }

    internal sealed override void Visit(IFieldVisitor fields) => VisitFields(fields);

    /// <summary>Whether two objects of this type are ordered as lists of their items would be.</summary>
    internal virtual bool IsOrderedByItems => false;

    /// <summary>For a union of types, its members; otherwise null.</summary>
    internal virtual TupleObject? Alternatives => null;

    /// <summary>A copy of the items of a collection, for a debugger.</summary>
    internal virtual ReadOnlySpan<Value> CopiedItems(Meter meter) => [];

    /// <summary>Computes the hash. By default, an object is hashed by identity.</summary>
    /// <returns>Null if user code is needed to compute it.</returns>
    public virtual long? Hash(Heap heap, int seed) => PlainData.HashIdentity(heap, this);

    /// <summary>
    /// Compares for equality. By default, an object equals itself, and those that
    /// <see cref="HeapObject.CompareFreely"/> finds equal.
    /// </summary>
    /// <returns>Null if user code is needed to decide.</returns>
    public virtual bool? IsEqual(Heap heap, Value other) =>
        other.Ref is HeapObject item && (item == this || CompareFreely(item) == 0);

    /// <summary>
    /// Compares for ordering. <paramref name="order"/> is negative, zero or positive, or 2 if the values are unordered,
    /// as with NaN.
    /// </summary>
    /// <returns>False if the values cannot be ordered.</returns>
    public virtual bool TryCompare(Heap heap, Value other, out int order)
    {
        order = other.Ref is HeapObject item ? CompareFreely(item) : Unordered;
        return order != Unordered;
    }
}
