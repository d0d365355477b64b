using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>The effect of an operation on control flow.</summary>
internal enum Flow
{
    /// <summary>Falls through.</summary>
    Straight,

    /// <summary>Falls through, but exits to the interpreter if it would fault or needs more memory.</summary>
    Guarded,

    /// <summary>Sets the flag and falls through.</summary>
    Compare,

    /// <summary>Direct jumps.</summary>
    Jump,
    JumpIf,
    JumpIfNot,
    Loop,

    Call,
    CallRegister,
    Return,

    /// <summary>JMP, JMPF, JMPB; and JMPE.</summary>
    RegisterJump,
    RegisterJumpIf,

    /// <summary>
    /// Always exits to the interpreter: instructions that end the program, print, call the host or grow the heap.
    /// </summary>
    Leave,
}

internal static class Flows
{
    public static Flow Of(in Decoded word) =>
        word.Code switch
        {
            Operation.DjmpeAhead => Flow.JumpIf,
            Operation.GotoAhead => Flow.Jump,
            Operation.GotoneAhead => Flow.JumpIfNot,
            Operation.LoopAhead => Flow.Loop,
            > (ushort)Opcode.Igl => Flow.Leave,
            _ => Of((Opcode)word.Code),
        };

    private static Flow Of(Opcode opcode) =>
        opcode switch
        {
            Opcode.Djmpe => Flow.JumpIf,
            Opcode.Goto => Flow.Jump,
            Opcode.Gotone => Flow.JumpIfNot,
            Opcode.Loop => Flow.Loop,
            Opcode.Call => Flow.Call,
            Opcode.Callr => Flow.CallRegister,
            Opcode.Ret or Opcode.Retn => Flow.Return,
            Opcode.Jmp or Opcode.Jmpf or Opcode.Jmpb => Flow.RegisterJump,
            Opcode.Jmpe => Flow.RegisterJumpIf,
            >= Opcode.Eq and <= Opcode.Gt or >= Opcode.Eqf64 and <= Opcode.Ltef64 or Opcode.Ltu or Opcode.Gtu =>
                Flow.Compare,
            Opcode.Div or Opcode.Divu => Flow.Guarded,
            Opcode.Loadm or Opcode.Setm or >= Opcode.Ldb and <= Opcode.Stf => Flow.Guarded,
            >= Opcode.Ldrb and <= Opcode.Ldrf => Flow.Guarded,
            Opcode.Push or Opcode.Pop or Opcode.Pushf or Opcode.Popf => Flow.Guarded,
            >= Opcode.Lds and <= Opcode.Drop => Flow.Guarded,
            Opcode.Hlt
            or Opcode.Igl
            or Opcode.Exit
            or Opcode.Aloc
            or Opcode.Prts
            or >= Opcode.Prti
            and <= Opcode.Random => Flow.Leave,
            _ => Flow.Straight,
        };

    public static bool IsDirectJump(Flow flow) => flow is Flow.Jump or Flow.JumpIf or Flow.JumpIfNot or Flow.Loop;

    public static bool EndsBlock(Flow flow) => flow > Flow.Compare;

    /// <summary>Whether the next word may follow.</summary>
    public static bool FallsThrough(Flow flow) =>
        !EndsBlock(flow) || flow is Flow.JumpIf or Flow.JumpIfNot or Flow.Loop or Flow.RegisterJumpIf;
}
