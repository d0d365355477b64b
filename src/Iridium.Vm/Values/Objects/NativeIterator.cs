namespace Iridium.Vm.Values;

/// <summary>An iterator of the library's own making, such as that of <c>enumerate</c> over a list.</summary>
public abstract class NativeIterator(ClassObject @class) : LibraryObject(@class)
{
    /// <summary>Whether <see cref="Next"/> never defers, so that native code may run through it.</summary>
    public virtual bool IsPlain => false;

    /// <summary>The next item. Unbound, with nothing raised and nothing deferred, is the end.</summary>
    public abstract Value Next(ref NativeCall call);

    /// <summary>The two items of the tuple that comes next, if they cost nothing and cannot fail. False: nothing has changed.</summary>
    internal virtual bool TryTakePair(ref Value first, ref Value second) => false;
}
