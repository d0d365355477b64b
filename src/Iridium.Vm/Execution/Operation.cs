namespace Iridium.Vm.Execution;

/// <summary>
/// What the interpreter dispatches on: the opcodes' own numbers, then what decoding adds. Decoding settles every
/// question that has the same answer each time, so a register that does not exist is an operation of its own, not a
/// check.
/// </summary>
internal static class Operation
{
    /// <summary>Behind the last instruction.</summary>
    public const ushort RanOff = 101;

    /// <summary>Names a register over 31.</summary>
    public const ushort BadRegister = 102;

    /// <summary>An extension word: never executed, and no jump may arrive here.</summary>
    public const ushort Extension = 103;

    /// <summary>A direct jump whose target is not an instruction: the same jump, but taken it is a fault.</summary>
    public const ushort BadDjmpe = 104, BadLoop = 105, BadCall = 106, BadGoto = 107, BadGotone = 108;

    /// <summary>PRTS of a text that does not end.</summary>
    public const ushort BadString = 109;

    /// <summary>A jump whose target lies ahead needs no fuel check.</summary>
    public const ushort DjmpeAhead = 110, GotoAhead = 111, GotoneAhead = 112, LoopAhead = 113;

    // Pairs and triples that run as one operation. The words behind the first stay what they are, for whoever jumps
    // there. Each kind is a row of comparisons in the order of the instruction table.

    /// <summary>EQ … GT and DJMPE, back and ahead.</summary>
    public const ushort FusedBack = 114, FusedAhead = 120;

    /// <summary>EQF64 … LTEF64 and DJMPE.</summary>
    public const ushort FusedFloatBack = 126, FusedFloatAhead = 132;

    /// <summary>INC, DEC or ADDI of one register, EQ … GT and DJMPE back: how a loop ends.</summary>
    public const ushort FusedStepBack = 138;

    /// <summary>ADD, EQ … GT and DJMPE back.</summary>
    public const ushort FusedAddBack = 144;

    /// <summary>
    /// ADD SUB MUL AND OR XOR twice, the second with the result of the first; then SHL or SHR of that result.
    /// </summary>
    public const ushort Chain = 150, ChainShift = 186;

    /// <summary>ADDF64 … DIVF64 twice.</summary>
    public const ushort FloatPair = 198;

    /// <summary>EQ … GT and a DJMPE ahead to a RET: how a recursion ends.</summary>
    public const ushort FusedReturn = 214;

    /// <summary>SETM, ADD to its address, EQ … GT of the address and DJMPE back: how memory is filled.</summary>
    public const ushort FusedStoreBack = 220;

    /// <summary>PUSH, then INC, DEC or ADDI of one register, then CALL.</summary>
    public const ushort PushStepCall = 226;

    /// <summary>POP, PUSH, ADD or SUB, CALL; and POP, ADD or SUB, RET.</summary>
    public const ushort PopPushCall = 227, PopReturn = 229;

    /// <summary>LOADM, EQ … GT with what was loaded, DJMPE ahead.</summary>
    public const ushort FusedLoadAhead = 231;
}
