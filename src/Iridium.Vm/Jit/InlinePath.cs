namespace Iridium.Vm.Jit;

/// <summary>The path through a called function that is inlined at the call, as a tree.</summary>
/// <param name="Fuel">The fuel of its longest branch.</param>
/// <param name="Words">The words of all its branches together.</param>
/// <param name="SlotsAbove">The maximum number of slots above the stack depth at the outermost call.</param>
/// <param name="SlotsBelow">The maximum number of slots accessed below that depth.</param>
/// <param name="Dropped">The number of slots that every return drops, or null if no branch returns.</param>
internal abstract record InlinePath(int Fuel, int Words, int SlotsAbove, int SlotsBelow, int? Dropped)
{
    /// <summary>An instruction, then the rest.</summary>
    /// <param name="After">The stack after the instruction.</param>
    /// <param name="Reach">The number of slots that the instruction needs below the depth.</param>
    public sealed record Instruction(int Index, int Length, VirtualStack After, int Reach, InlinePath Next)
        : InlinePath(
            Length + Next.Fuel,
            Length + Next.Words,
            Math.Max(After.Count, Next.SlotsAbove),
            Math.Max(Reach, Next.SlotsBelow),
            Next.Dropped
        );

    /// <summary>A conditional jump.</summary>
    /// <param name="Index">The compare fused with it, or the jump if there is none.</param>
    public sealed record Branch(int Index, int Length, InlinePath Taken, InlinePath NotTaken)
        : InlinePath(
            Length + Math.Max(Taken.Fuel, NotTaken.Fuel),
            Length + Taken.Words + NotTaken.Words,
            Math.Max(Taken.SlotsAbove, NotTaken.SlotsAbove),
            Math.Max(Taken.SlotsBelow, NotTaken.SlotsBelow),
            Taken.Dropped ?? NotTaken.Dropped
        );

    /// <summary>A nested inlined call, and the path after it returns.</summary>
    public sealed record Call(int Index, InlinePath Function, InlinePath After)
        : InlinePath(
            1 + Function.Fuel + After.Fuel,
            1 + Function.Words + After.Words,
            Math.Max(Function.SlotsAbove, After.SlotsAbove),
            Math.Max(Function.SlotsBelow, After.SlotsBelow),
            After.Dropped
        );

    /// <summary>The function returns.</summary>
    public sealed record Return(int? Dropped, int SlotsBelow)
        : InlinePath(Fuel: 1, Words: 1, SlotsAbove: 0, SlotsBelow, Dropped);

    /// <summary>
    /// The path is too long, so the stack is materialized and execution continues in the function itself.
    /// </summary>
    public sealed record SideExit(int Index, int SlotsAbove)
        : InlinePath(Fuel: 0, Words: 0, SlotsAbove, SlotsBelow: 0, Dropped: null);
}
