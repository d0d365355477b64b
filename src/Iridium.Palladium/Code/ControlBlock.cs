using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>How a statement leaves the blocks around it.</summary>
internal enum Exit
{
    Return,
    Break,
    Continue,
}

/// <summary>A block that has something to say when code within it leaves by another way than its end.</summary>
internal abstract class ControlBlock
{
    /// <summary>Stretches of code whose exceptions the block handles.</summary>
    public List<(CodeLabel First, CodeLabel End)> Guarded { get; } = [];

    /// <summary>Where the current stretch began, if one is open.</summary>
    public CodeLabel? GuardedFrom { get; set; }

    public sealed class Loop : ControlBlock
    {
        public required CodeLabel Next { get; init; }

        public required CodeLabel End { get; init; }

        /// <summary>The register that a <c>for</c> takes its items from.</summary>
        public int? Iterator { get; init; }
    }

    /// <summary>Only its exceptions are handled: the body of a <c>try</c>.</summary>
    public sealed class Guard : ControlBlock;

    /// <summary>An exception is being handled.</summary>
    /// <param name="previous">Register with what was handled before.</param>
    /// <param name="exception">Its register; -1 in a <c>finally</c>, where there may be none.</param>
    public sealed class Handler(int previous, int exception) : ControlBlock
    {
        public int Previous => previous;

        public int Exception => exception;
    }

    /// <summary>The block of <c>except … as name</c>, behind which the name is gone.</summary>
    public sealed class Named(string name) : ControlBlock
    {
        public string Name => name;
    }

    /// <summary>The body of a <c>with</c>.</summary>
    /// <param name="exit">The first of the two registers with the <c>__exit__</c> method.</param>
    /// <param name="isAsync">Whether its result is awaited.</param>
    public sealed class With(int exit, bool isAsync) : ControlBlock
    {
        public int ExitMethod => exit;

        public bool IsAsync => isAsync;
    }

    /// <summary>
    /// The body of a <c>try</c> with a <c>finally</c>. That is compiled once: who leaves through it notes in a register
    /// how to go on afterwards.
    /// </summary>
    public sealed class Finally : ControlBlock
    {
        public required CodeLabel Start { get; init; }

        /// <summary>Register with the number of the exit to take, 0 for none.</summary>
        public required int Choice { get; init; }

        /// <summary>Register with the value that a <c>return</c> takes along.</summary>
        public required int Result { get; init; }

        public List<(Exit Exit, Loop? Loop)> Exits { get; } = [];
    }
}
