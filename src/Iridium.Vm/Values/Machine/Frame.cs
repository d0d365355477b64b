namespace Iridium.Vm.Values;

/// <summary>An active call.</summary>
internal unsafe struct Frame
{
    /// <summary>The calling instruction, or null in the first frame.</summary>
    public Op* Call;

    /// <summary>Where the caller's registers begin on the stack.</summary>
    public int CallerBase;

    /// <summary>The end of the frame's registers, where calls other than CALLV put their arguments.</summary>
    public int Top;

    public ReturnKind Kind;

    /// <summary>
    /// Whether the frame needs cleanup when it ends. See <see cref="Handled"/> and <see cref="Generator"/>.
    /// </summary>
    public bool IsSpecial;

    /// <summary>
    /// The number of library frames below this one. Maintained only at or beyond the recursion limit.
    /// </summary>
    public int LibraryFrames;

    /// <summary>The exception that an <c>except</c> or <c>finally</c> block in this frame is handling.</summary>
    public ExceptionObject? Handled;

    /// <summary>The generator whose code the frame runs.</summary>
    public GeneratorObject? Generator;

    /// <summary>
    /// The generator's own registers, which the interpreter uses in place. It is null if they were copied to the
    /// machine's stack or to <see cref="Locals"/>, as in a frame that was restored from a snapshot.
    /// </summary>
    public Value[]? InPlace;

    /// <summary>The registers while compiled code runs the frame; otherwise null. It is null between slices.</summary>
    public Value* Locals;

    /// <summary>
    /// If not 0, the registers from this one on are the arguments of a call, and have moved to the machine's stack.
    /// </summary>
    public ushort FirstMoved;

    /// <summary>
    /// Whether the registers are on the machine's stack. Otherwise the frame's part of it only receives the arguments
    /// of calls.
    /// </summary>
    public readonly bool UsesStack => Locals is null && InPlace is null;

    public readonly bool IsOffStack(int register) => !UsesStack && (FirstMoved == 0 || register < FirstMoved);
}
