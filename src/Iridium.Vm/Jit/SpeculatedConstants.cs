using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>
/// Registers that are assumed to hold a constant, because the program loads only one number into them or never writes
/// them. Guards check this on entry to compiled code. If one fails (the load has not run yet, or the host set the
/// register), the interpreter runs instead. A constant needs no CPU register, and dividing by it becomes a
/// multiplication.
/// </summary>
internal sealed class SpeculatedConstants
{
    public static readonly SpeculatedConstants None = new();

    private readonly int[] _values = new int[InstructionSet.RegisterCount];

    private SpeculatedConstants() { }

    /// <summary>A bit for each register that is assumed to hold a constant.</summary>
    public ulong Registers { get; private set; }

    public bool Has(int register) => (Registers >> register & 1) != 0;

    public int this[int register] => _values[register];

    public static SpeculatedConstants Of(DecodedProgram program, RegionGraph graph)
    {
        var constants = new SpeculatedConstants();
        ulong loaded = 0;
        ulong varying = 0;
        for (int index = 0; index < program.Length; index += program.Words[index].Length)
        {
            ref Decoded word = ref program.Words[index];
            if (TryLoad(program, index, out int value))
            {
                ulong bit = 1UL << word.A;
                if ((loaded & bit) != 0 && constants._values[word.A] != value)
                    varying |= bit;
                constants._values[word.A] = value;
                loaded |= bit;
                // The two halves must not be separated by a jump target or the end of the region.
                bool isApart = graph.IsLeader(index + 1) || index + 1 == graph.End;
                if (isApart && IsHalf(program, index))
                    varying |= bit;
            }
            else if (!(index > 0 && IsHalf(program, index - 1)))
            {
                varying |= WrittenBy(in word);
            }
        }
        ulong read = 0;
        foreach (int index in graph.Instructions())
            if ((Opcode)graph[index].Code != Opcode.Lui)
                read |= RegisterUse.Of(in graph[index]).Reads;
        constants.Registers = read & ~varying & RegisterUse.Integers;
        return constants;
    }

    /// <summary>
    /// Whether a LOAD supplies the high half of a number whose low half comes from the following LUI.
    /// </summary>
    private static bool IsHalf(DecodedProgram program, int index) =>
        (Opcode)program.Words[index].Code == Opcode.Load
        && index + 1 < program.Length
        && (Opcode)program.Words[index + 1].Code == Opcode.Lui
        && program.Words[index + 1].A == program.Words[index].A;

    private static bool TryLoad(DecodedProgram program, int index, out int value)
    {
        ref Decoded word = ref program.Words[index];
        value = word.Value;
        if (IsHalf(program, index))
            value = (value << 16) | program.Words[index + 1].Value;
        return (Opcode)word.Code is Opcode.Load or Opcode.Loadi32;
    }

    /// <summary>Includes writes by instructions that only the interpreter executes.</summary>
    private static ulong WrittenBy(in Decoded word) =>
        (Opcode)word.Code switch
        {
            Opcode.Readln => 1UL << word.B,
            Opcode.Arg => 1UL << word.C,
            Opcode.Random => 1UL << word.A,
            _ => RegisterUse.Of(in word).Writes,
        };
}
