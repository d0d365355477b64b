namespace Iridium.Vm.Values;

/// <summary>
/// What an instruction that looks for a member found last time. It is good as long as it meets the same shape; when members of a
/// class change, all are forgotten.
/// </summary>
internal struct InlineCache
{
    public const int PageBits = 6;

    /// <summary>Stands for all pages that nothing was written to yet.</summary>
    public static readonly InlineCache[] EmptyPage = new InlineCache[1 << PageBits];

    /// <summary>The member is in a slot of instances of this shape.</summary>
    public Shape? SlotShape;

    /// <summary>The member is a function that objects of this shape find in their class.</summary>
    public Shape? MethodShape;

    public HeapObject? Method;

    /// <summary>An attribute that instances of this shape get by being set, which makes them instances of the next.</summary>
    public Shape? Before;

    public Shape? After;

    public int Slot;
}
