using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Execution;

/// <summary>
/// Decodes code bytes into interpreter operations, once per image. It accepts any bytes: an invalid instruction becomes
/// an operation that faults.
/// </summary>
internal static class Decoder
{
    /// <summary>Decodes code to append to a program, without reprocessing the existing code.</summary>
    public static void Append(DecodedProgram program, ReadOnlySpan<byte> code, int version)
    {
        int start = program.Length;
        program.Grow(code.Length / InstructionSet.WordBytes);
        Decoded[] words = program.Words;
        int length = program.Length;
        for (int index = start; index < length; )
        {
            ReadOnlySpan<byte> rest = code[((index - start) * InstructionSet.WordBytes)..];
            Instruction? row = InstructionSet.Find(rest[0], version);
            int taken = row?.Form.Words ?? 1;
            if (index + taken > length)
            {
                // The last instruction is truncated and cannot run.
                row = null;
                taken = length - index;
            }
            words[index] = DecodeOne(row, rest, program);
            words[index].F = (byte)taken;
            program.UsesFloats |=
                row is not null && row.Form.Operands.Any(operand => operand.Kind == OperandKind.FloatRegister);
            for (int extension = 1; extension < taken; extension++)
                words[index + extension].Code = Operation.Extension;
            index += taken;
        }
        for (int index = start; index < length; index++)
            ResolveTarget(program, index);
        foreach ((int index, Decoded jump) in program.TakeOpenJumps())
        {
            words[index] = jump;
            ResolveTarget(program, index);
        }
    }

    private static Decoded DecodeOne(Instruction? row, ReadOnlySpan<byte> bytes, DecodedProgram program)
    {
        if (row is null)
            return new Decoded { Code = (ushort)Opcode.Igl };
        var word = new Decoded
        {
            Code = bytes[0],
            A = bytes[1],
            B = bytes[2],
            C = bytes[3],
            Target = -1,
        };
        foreach (Operand operand in row.Form.Operands)
        {
            long value = operand.Read(bytes);
            switch (operand.Kind)
            {
                case OperandKind.Register or OperandKind.FloatRegister when value > operand.Maximum:
                    return new Decoded { Code = Operation.BadRegister };
                case OperandKind.Register or OperandKind.FloatRegister:
                    break;
                case OperandKind.Float:
                    word.Target = program.AddConstant(BinaryPrimitives.ReadDoubleBigEndian(bytes[operand.Offset..]));
                    break;
                default:
                    word.Value = (int)value;
                    break;
            }
        }
        if (row.Opcode is Opcode.Shl or Opcode.Shr)
            word.Value = word.Value == 0 ? 16 : word.Value % 32;
        if (row.Opcode is Opcode.Shru)
            word.Value %= 32;
        return word;
    }

    /// <summary>Resolves a direct jump's address to an index once all instructions are known.</summary>
    private static void ResolveTarget(DecodedProgram program, int index)
    {
        ref Decoded word = ref program.Words[index];
        Decoded jump = word;
        if ((Opcode)word.Code is Opcode.Ret or Opcode.Retn)
            word.Target = index;
        if (OperationsOf((Opcode)word.Code) is not var (back, ahead, bad))
            return;
        word.Target = program.IndexOf(word.Value);
        // Store the distance in bytes of decoded words, so that the jump is a single addition.
        word.Value = (word.Target - index) * Unsafe.SizeOf<Decoded>();
        word.Code = word.Target > index ? ahead : (ushort)back;
        if (word.Target >= 0)
            return;
        word.Code = bad;
        if (program.Grows && jump.Value > program.AddressOf(program.Length))
            program.OpenJumps.Add((index, jump));
    }

    /// <summary>The operations of a direct jump whose target is behind it, ahead of it, or no instruction.</summary>
    private static (Opcode Back, ushort Ahead, ushort Bad)? OperationsOf(Opcode opcode) =>
        opcode switch
        {
            Opcode.Djmpe or Opcode.Gotoe => (Opcode.Djmpe, Operation.DjmpeAhead, Operation.BadDjmpe),
            Opcode.Loop or Opcode.Loopw => (Opcode.Loop, Operation.LoopAhead, Operation.BadLoop),
            Opcode.Call or Opcode.Callw => (Opcode.Call, (ushort)Opcode.Call, Operation.BadCall),
            Opcode.Goto => (Opcode.Goto, Operation.GotoAhead, Operation.BadGoto),
            Opcode.Gotone => (Opcode.Gotone, Operation.GotoneAhead, Operation.BadGotone),
            _ => null,
        };
}
