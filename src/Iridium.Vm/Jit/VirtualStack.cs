using System.Collections.Immutable;

namespace Iridium.Vm.Jit;

/// <summary>The contents of a slot that an inlined function has pushed but not stored.</summary>
internal enum SlotKind
{
    /// <summary>A pushed value, held in the slot's local.</summary>
    Value,

    /// <summary>A return address, given by the number.</summary>
    ReturnAddress,

    /// <summary>The base pointer as it was at the outermost call.</summary>
    OuterFrame,

    /// <summary>A base pointer. The number is its offset from the depth at the outermost call.</summary>
    Frame,
}

internal readonly record struct VirtualSlot(SlotKind Kind, int Number = 0);

/// <summary>
/// The slots that inlined functions have pushed above the stack depth. They are either held in locals or known at
/// compile time. The depth and base pointer keep their values from the outermost call until the slots are materialized.
/// </summary>
/// <param name="Slots">The slots above the depth, lowest first.</param>
/// <param name="Frame">The start of the current function's frame, in slots above the depth.</param>
internal sealed record VirtualStack(ImmutableArray<VirtualSlot> Slots, int Frame)
{
    /// <summary>The stack just before the outermost call.</summary>
    public static readonly VirtualStack Empty = new([], 0);

    public int Count => Slots.Length;

    public VirtualStack Push() => this with { Slots = Slots.Add(new(SlotKind.Value)) };

    /// <returns>Null if that would pop more than the function has pushed.</returns>
    public VirtualStack? Pop(int slots) =>
        Count - slots < Frame ? null : this with { Slots = Slots.RemoveRange(Count - slots, slots) };

    public VirtualStack Call(int returnAddress) =>
        new(
            Slots
                .Add(new(SlotKind.ReturnAddress, returnAddress))
                .Add(Count == 0 ? new(SlotKind.OuterFrame) : new(SlotKind.Frame, Frame)),
            Count + 2
        );

    /// <summary>Whether an argument or local can be accessed: it is a pushed value or lies below the depth.</summary>
    public bool IsAccessible(int slot)
    {
        int place = Frame + slot;
        return place < 0 || (place < Count && Slots[place].Kind == SlotKind.Value);
    }
}
