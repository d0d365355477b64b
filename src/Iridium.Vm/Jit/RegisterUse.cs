using System.Numerics;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>
/// The registers that a compiled operation reads and writes, as bit masks. The JIT numbers the float registers after
/// the integer ones.
/// </summary>
internal readonly record struct RegisterUse(ulong Reads, ulong Writes)
{
    public const int FirstFloat = InstructionSet.RegisterCount;
    public const ulong Integers = (1UL << FirstFloat) - 1;
    public const ulong Floats = ~Integers;

    public ulong All => Reads | Writes;

    /// <summary>An instruction that has a result puts it into its last register operand.</summary>
    public static RegisterUse Of(in Decoded word)
    {
        Flow flow = Flows.Of(in word);
        if (flow == Flow.Leave || Flows.IsDirectJump(flow))
            return default;
        ReadOnlySpan<byte> bytes = [(byte)word.Code, word.A, word.B, word.C];
        ulong others = 0;
        ulong last = 0;
        foreach (Operand operand in InstructionSet.Get((Opcode)word.Code).Form.Operands)
        {
            if (operand.Kind is not (OperandKind.Register or OperandKind.FloatRegister))
                continue;
            others |= last;
            last = 1UL << (bytes[operand.Offset] + (operand.Kind == OperandKind.FloatRegister ? FirstFloat : 0));
        }
        return (Opcode)word.Code switch
        {
            Opcode.Inc or Opcode.Dec or Opcode.Shl or Opcode.Shr or Opcode.Shru or Opcode.Lui => new(last, last),
            Opcode.Setm or Opcode.Stb or Opcode.Stw or Opcode.Stf => new(others | last, 0),
            Opcode.Push or Opcode.Pushf or Opcode.Sts => new(last, 0),
            _ => flow is Flow.Straight or Flow.Guarded ? new(others, last) : new(others | last, 0),
        };
    }

    /// <summary>Returns the registers of a mask in ascending order.</summary>
    public static IEnumerable<int> In(ulong mask)
    {
        for (; mask != 0; mask &= mask - 1)
            yield return BitOperations.TrailingZeroCount(mask);
    }
}
