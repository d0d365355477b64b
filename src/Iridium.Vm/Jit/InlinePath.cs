namespace Iridium.Vm.Jit;

/// <summary>The path through a called function that is inlined at the call, as a tree.</summary>
internal abstract record InlinePath
{
    /// <summary>The maximum number of slots above the stack depth at the outermost call.</summary>
    public int Fuel { get; private init; }

    /// <summary>The maximum number of slots accessed below that depth.</summary>
    public int Words { get; private init; }

    /// <summary>The number of slots that every return drops, or null if no path returns.</summary>
    public int Grown { get; private init; }

    /// <summary>The most slots below it.</summary>
    public int SlotsBelow { get; private init; }

    /// <summary>How many slots all the returns drop; null if none returns.</summary>
    public int? Dropped { get; private init; }

    /// <summary>An instruction, then the rest.</summary>
    public sealed record Instruction(int Index, InlinePath Next) : InlinePath
    {
        public static Instruction Of(int index, int words, VirtualStack after, int dipped, InlinePath next) =>
            new(index, next)
            {
                Fuel = words + next.Fuel,
                Words = words + next.Words,
                Grown = Math.Max(after.Count, next.Grown),
                SlotsBelow = Math.Max(dipped, next.SlotsBelow),
                Dropped = next.Dropped,
            };
    }

    /// <summary>A conditional jump.</summary>
    /// <param name="Compare">The compare fused with it, or the jump again if there is none.</param>
    public sealed record Branch(int Compare, int Jump, InlinePath Taken, InlinePath Not) : InlinePath
    {
        /// <returns>Null if the two paths drop different numbers of slots.</returns>
        public static Branch? Of(int compare, int jump, InlinePath taken, InlinePath not)
        {
            if (taken.Dropped is { } one && not.Dropped is { } other && one != other)
                return null;
            int words = compare == jump ? 1 : 2;
            return new(compare, jump, taken, not)
            {
                Fuel = words + Math.Max(taken.Fuel, not.Fuel),
                Words = words + taken.Words + not.Words,
                Grown = Math.Max(taken.Grown, not.Grown),
                SlotsBelow = Math.Max(taken.SlotsBelow, not.SlotsBelow),
                Dropped = taken.Dropped ?? not.Dropped,
            };
        }
    }

    /// <summary>A nested inlined call, and the path after it returns.</summary>
    public sealed record Call(int Index, InlinePath Function, InlinePath After) : InlinePath
    {
        public static Call Of(int index, InlinePath function, InlinePath after) =>
            new(index, function, after)
            {
                Fuel = 1 + function.Fuel + after.Fuel,
                Words = 1 + function.Words + after.Words,
                Grown = Math.Max(function.Grown, after.Grown),
                SlotsBelow = Math.Max(function.SlotsBelow, after.SlotsBelow),
                Dropped = after.Dropped,
            };
    }

    /// <summary>The function returns.</summary>
    public sealed record Return : InlinePath
    {
        public static Return Of(int dropped, int dipped) =>
            new()
            {
                Fuel = 1,
                Words = 1,
                Dropped = dropped,
                SlotsBelow = dipped,
            };
    }

    /// <summary>
    /// The path is too long, so the stack is materialized and execution continues in the function itself.
    /// </summary>
    public sealed record SideExit(int Index) : InlinePath
    {
        public static SideExit Of(int index, VirtualStack stack) => new(index) { Grown = stack.Count };
    }
}
