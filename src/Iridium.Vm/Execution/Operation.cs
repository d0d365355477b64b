namespace Iridium.Vm.Execution;

/// <summary>
/// The operations that the interpreter dispatches on: the opcodes, followed by those that decoding adds. Decoding
/// resolves everything static, so an invalid register is a separate operation rather than a run-time check.
/// </summary>
internal static class Operation
{
    /// <summary>The sentinel after the last instruction.</summary>
    public const ushort RanOff = 101;

    /// <summary>An instruction with a register number above 31.</summary>
    public const ushort BadRegister = 102;

    /// <summary>An extension word. It is never executed and is not a valid jump target.</summary>
    public const ushort Extension = 103;

    /// <summary>A direct jump whose target is not an instruction. It faults if it is taken.</summary>
    public const ushort BadDjmpe = 104,
        BadLoop = 105,
        BadCall = 106,
        BadGoto = 107,
        BadGotone = 108;

    /// <summary>Forward jumps, which need no fuel check.</summary>
    public const ushort DjmpeAhead = 110,
        GotoAhead = 111,
        GotoneAhead = 112,
        LoopAhead = 113;
}
