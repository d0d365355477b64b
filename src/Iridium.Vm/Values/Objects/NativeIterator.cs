namespace Iridium.Vm.Values;

/// <summary>The base class of iterators that the library defines, such as <c>enumerate</c> over a list.</summary>
internal abstract class NativeIterator(ClassObject @class) : LibraryObject(@class)
{
    /// <summary>
    /// Whether <see cref="Next"/> never defers, so that native code can consume the iterator directly.
    /// </summary>
    public virtual bool IsPlain => false;

    /// <summary>Whether <see cref="Next"/> usually needs no Python code, although it is not plain.</summary>
    public virtual bool RarelyDefers => false;

    /// <summary>Returns the next item. An unbound result, with nothing raised or deferred, means the end.</summary>
    public abstract Value Next(ref NativeCall call);

    /// <summary>
    /// Returns the next item if that costs no fuel and cannot fail. Otherwise returns an unbound value with no change.
    /// </summary>
    /// <remarks>
    /// It may take the memory of one small tuple. <see cref="Next"/> must begin with it, so that both have the same
    /// price.
    /// </remarks>
    internal virtual Value TakePlain(Meter meter) => default;
}
