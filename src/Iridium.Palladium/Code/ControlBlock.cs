using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>The ways that a statement can exit its enclosing blocks.</summary>
internal enum Exit
{
    Return,
    Break,
    Continue,
}

/// <summary>A block that needs cleanup code or an exception handler when control leaves it early.</summary>
/// <remarks>Each has its own list of ranges, so no two blocks are equal.</remarks>
internal abstract record ControlBlock
{
    /// <summary>The code ranges whose exceptions the block handles.</summary>
    public List<(CodeLabel First, CodeLabel End)> Guarded { get; } = [];

    /// <summary>The start of the open range, if any.</summary>
    public CodeLabel? GuardedFrom { get; set; }

    /// <param name="Iterator">The register that holds a <c>for</c> loop's iterator.</param>
    public sealed record Loop(CodeLabel Next, CodeLabel End, int? Iterator = null) : ControlBlock;

    /// <summary>The body of a <c>try</c>, which only needs its exceptions handled.</summary>
    public sealed record Guard : ControlBlock;

    /// <summary>A block in which an exception is being handled.</summary>
    /// <param name="Previous">The register with the previously handled exception.</param>
    /// <param name="Exception">The exception's register, or -1 in a <c>finally</c>, which might have none.</param>
    public sealed record Handler(int Previous, int Exception) : ControlBlock;

    /// <summary>The body of <c>except … as name</c>, after which the name is deleted.</summary>
    public sealed record Named(string Name) : ControlBlock;

    /// <summary>The body of a <c>with</c>.</summary>
    /// <param name="ExitMethod">The first of the two registers that hold the <c>__exit__</c> method.</param>
    /// <param name="IsAsync">Whether the method's result is awaited.</param>
    public sealed record With(int ExitMethod, bool IsAsync) : ControlBlock;

    /// <summary>
    /// The body of a <c>try</c> that has a <c>finally</c>. The <c>finally</c> block is compiled once, and each exit
    /// through it stores in a register where to continue afterwards.
    /// </summary>
    /// <param name="Choice">The register with the number of the pending exit, or 0 for none.</param>
    /// <param name="Result">The register with the value of a pending <c>return</c>.</param>
    public sealed record Finally(CodeLabel Start, int Choice, int Result) : ControlBlock
    {
        public List<(Exit Exit, Loop? Loop)> Exits { get; } = [];
    }
}
