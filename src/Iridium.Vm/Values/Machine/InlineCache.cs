namespace Iridium.Vm.Values;

/// <summary>
/// The cached result of a member lookup. It is valid while the receiver has the same shape. Changing a class's members
/// invalidates all caches.
/// </summary>
internal struct InlineCache
{
    public const int PageBits = 6;

    /// <summary>The shared placeholder for pages that have not been written yet.</summary>
    public static readonly InlineCache[] EmptyPage = new InlineCache[1 << PageBits];

    /// <summary>The shape whose instances hold the member in a slot.</summary>
    public Shape? SlotShape;

    /// <summary>The shape whose instances find the member as a function in their class.</summary>
    public Shape? MethodShape;

    public HeapObject? Method;

    /// <summary>The shape that transitions to another when the attribute is added.</summary>
    public Shape? Before;

    public Shape? After;

    public int Slot;
}
