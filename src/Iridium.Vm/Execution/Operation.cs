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

    /// <summary>PRTS of an unterminated string.</summary>
    public const ushort BadString = 109;

    /// <summary>Forward jumps, which need no fuel check.</summary>
    public const ushort DjmpeAhead = 110,
        GotoAhead = 111,
        GotoneAhead = 112,
        LoopAhead = 113;

    // Fused operations. The words after the first are unchanged, because they can be jump targets. Each kind has one
    // operation per comparison, in the order of the instruction table.

    /// <summary>EQ … GT and DJMPE, backward and forward.</summary>
    public const ushort FusedBack = 114,
        FusedAhead = 120;

    /// <summary>EQF64 … LTEF64 and DJMPE.</summary>
    public const ushort FusedFloatBack = 126,
        FusedFloatAhead = 132;

    /// <summary>INC, DEC or ADDI of one register, EQ … GT, and a backward DJMPE: a loop tail.</summary>
    public const ushort FusedStepBack = 138;

    /// <summary>ADD, EQ … GT and DJMPE back.</summary>
    public const ushort FusedAddBack = 144;

    /// <summary>
    /// ADD SUB MUL AND OR XOR twice, the second with the result of the first; then SHL or SHR of that result.
    /// </summary>
    public const ushort Chain = 150,
        ChainShift = 186;

    /// <summary>ADDF64 … DIVF64 twice.</summary>
    public const ushort FloatPair = 198;

    /// <summary>EQ … GT and a forward DJMPE to a RET: the base case of a recursion.</summary>
    public const ushort FusedReturn = 214;

    /// <summary>SETM, ADD to its address, EQ … GT of the address, and a backward DJMPE: a memory fill.</summary>
    public const ushort FusedStoreBack = 220;

    /// <summary>PUSH, then INC, DEC or ADDI of one register, then CALL.</summary>
    public const ushort PushStepCall = 226;

    /// <summary>POP, PUSH, ADD or SUB, CALL; and POP, ADD or SUB, RET.</summary>
    public const ushort PopPushCall = 227,
        PopReturn = 229;

    /// <summary>LOADM, EQ … GT of the loaded value, and a forward DJMPE.</summary>
    public const ushort FusedLoadAhead = 231;
}
