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
internal abstract class ControlBlock
{
    /// <summary>The code ranges whose exceptions the block handles.</summary>
    public List<(CodeLabel First, CodeLabel End)> Guarded { get; } = [];

    /// <summary>The start of the open range, if any.</summary>
    public CodeLabel? GuardedFrom { get; set; }

    public sealed class Loop : ControlBlock
    {
        public required CodeLabel Next { get; init; }

        public required CodeLabel End { get; init; }

        /// <summary>The register that holds a <c>for</c> loop's iterator.</summary>
        public int? Iterator { get; init; }
    }

    /// <summary>The body of a <c>try</c>, which only needs its exceptions handled.</summary>
    public sealed class Guard : ControlBlock;

    /// <summary>A block in which an exception is being handled.</summary>
    /// <param name="previous">The register with the previously handled exception.</param>
    /// <param name="exception">The exception's register, or -1 in a <c>finally</c>, which might have none.</param>
    public sealed class Handler(int previous, int exception) : ControlBlock
    {
        public int Previous => previous;

        public int Exception => exception;
    }

    /// <summary>The body of <c>except … as name</c>, after which the name is deleted.</summary>
    public sealed class Named(string name) : ControlBlock
    {
        public string Name => name;
    }

    /// <summary>The body of a <c>with</c>.</summary>
    /// <param name="exit">The first of the two registers that hold the <c>__exit__</c> method.</param>
    /// <param name="isAsync">Whether the method's result is awaited.</param>
    public sealed class With(int exit, bool isAsync) : ControlBlock
    {
        public int ExitMethod => exit;

        public bool IsAsync => isAsync;
    }

    /// <summary>
    /// The body of a <c>try</c> that has a <c>finally</c>. The <c>finally</c> block is compiled once, and each exit
    /// through it stores in a register where to continue afterwards.
    /// </summary>
    public sealed class Finally : ControlBlock
    {
        public required CodeLabel Start { get; init; }

        /// <summary>The register with the number of the pending exit, or 0 for none.</summary>
        public required int Choice { get; init; }

        /// <summary>The register with the value of a pending <c>return</c>.</summary>
        public required int Result { get; init; }

        public List<(Exit Exit, Loop? Loop)> Exits { get; } = [];
    }
}
