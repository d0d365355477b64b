using System.Buffers.Binary;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>Decodes a function's verified code into interpreter operations on its first call.</summary>
internal static class CodeDecoder
{
    public static void Decode(ReadOnlySpan<byte> code, Span<Op> ops, int firstCache)
    {
        for (int index = 0; index < ops.Length; index++)
        {
            ops[index] = Decode(code.Slice(index * EncodedInstruction.Bytes, EncodedInstruction.Bytes), index);
            if (HasCache(ops[index].Plain))
                ops[index].E = firstCache++;
        }
    }

    /// <summary>Whether an instruction has an inline cache.</summary>
    public static bool HasCache(Opcode opcode) =>
        opcode is Opcode.Getattr or Opcode.Setattr or Opcode.Method or Opcode.Special or Opcode.Prelude or Opcode.Dict;

    private static Op Decode(ReadOnlySpan<byte> bytes, int index)
    {
        var op = new Op
        {
            Code = bytes[0],
            Plain = (Opcode)bytes[0],
            A = bytes[1],
            B = bytes[2],
            C = bytes[3],
            D = BinaryPrimitives.ReadInt32BigEndian(bytes[4..]),
        };
        foreach (Operand operand in InstructionSet.Get(op.Plain).Form.Operands)
        {
            switch (operand.Kind, operand.Offset)
            {
                case (OperandKind.Register, 1):
                    op.A = ToDistance(bytes[1]);
                    break;
                case (OperandKind.Register, 2):
                    op.B = ToDistance(bytes[2]);
                    break;
                case (OperandKind.Register, 3):
                    op.C = ToDistance(bytes[3]);
                    break;
                case (OperandKind.Instruction, _):
                    op.D = (op.D - index) * Op.Bytes;
                    break;
            }
        }
        return op;
    }

    private static ushort ToDistance(byte register) =>
        register == ValueForm.NoRegister ? Op.NoRegister : (ushort)(register * Op.Bytes);
}
