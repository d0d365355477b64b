namespace Iridium.Vm.Values;

/// <summary>
/// An object of the library's own making, such as a date or a compiled pattern. <see cref="VisitFields"/> is all that a
/// snapshot and the count of memory need to know of it.
/// </summary>
/// <param name="class">Its type, which must have been made with a function that makes an empty object.</param>
public abstract class LibraryObject(ClassObject @class) : HeapObject(@class)
{
    /// <summary>What it takes itself, without what its values refer to.</summary>
    public virtual long Bytes => 64;

    internal sealed override long Size => Bytes;

    public override DictObject? Attributes { get; internal set; }

    /// <summary>
    /// Names every field that matters, in a fixed order: <c>fields.Visit(ref _year);</c>. The visitor reads them, or fills them
    /// when a snapshot is restored.
    /// </summary>
    public abstract void VisitFields(IFieldVisitor fields);

    /// <summary>The same as an object of a class of the program that derives from its type.</summary>
    internal LibraryObject CopyAs(ClassObject type)
    {
        var copy = (LibraryObject)MemberwiseClone();
        (copy.Shape, copy.Mark, copy.Identity) = (type.EmptyShape, 0, 0);
        return copy;
    }

    internal sealed override void Visit(IFieldVisitor fields) => VisitFields(fields);

    /// <summary>As a key of a dict. Without a definition an object equals only itself.</summary>
    /// <returns>False if only code of the program can tell.</returns>
    public virtual bool TryHash(Meter meter, int seed, out long hash)
    {
        hash = PlainData.HashIdentity(meter, this);
        return true;
    }

    /// <returns>False if only code of the program can tell.</returns>
    public virtual bool TryEquals(Meter meter, Value other, out bool equal)
    {
        equal = ReferenceEquals(this, other.Ref);
        return true;
    }

    /// <summary>Negative if it comes before the other, positive if behind it, 2 if neither, as with a NaN.</summary>
    /// <returns>False if they have no order.</returns>
    public virtual bool TryCompare(Meter meter, Value other, out int order)
    {
        order = 0;
        return false;
    }
}
