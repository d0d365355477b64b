namespace Iridium.Vm.Values;

/// <summary>A call that has not returned.</summary>
internal unsafe struct Frame
{
    /// <summary>The instruction that called; in the first frame null.</summary>
    public Op* Call;

    /// <summary>Where the caller's registers begin on the stack.</summary>
    public int CallerBase;

    /// <summary>Behind the frame's own registers: where a call that is no CALLV puts its arguments.</summary>
    public int Top;

    public ReturnKind Kind;

    /// <summary>The frame has something that must be put away when it ends; see <see cref="Handled"/> and <see cref="Generator"/>.</summary>
    public bool IsSpecial;

    /// <summary>How many frames below it run code of the library. It is kept up only from the recursion limit on.</summary>
    public int LibraryFrames;

    /// <summary>The exception that an <c>except</c> or <c>finally</c> of this frame is dealing with.</summary>
    public ExceptionObject? Handled;

    /// <summary>The generator whose code the frame runs.</summary>
    public GeneratorObject? Generator;
}
