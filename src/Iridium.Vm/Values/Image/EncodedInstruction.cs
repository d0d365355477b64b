using System.Buffers.Binary;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>A value instruction as an image stores it.</summary>
internal readonly record struct EncodedInstruction(Opcode Opcode, byte A, byte B, byte C, int D)
{
    /// <summary>Each value instruction takes two words.</summary>
    public const int Bytes = 2 * InstructionSet.WordBytes;

    private static readonly OperandKind?[] Kinds =
    [
        .. Enumerable
            .Range(0, 256)
            .Select(opcode =>
                InstructionSet
                    .Find((byte)opcode, InstructionSet.ValueVersion)
                    ?.Form.Operands.Where(operand => operand.Offset == InstructionSet.WordBytes)
                    .Select(operand => (OperandKind?)operand.Kind)
                    .FirstOrDefault()
            ),
    ];

    /// <summary>What operand D refers to; null if the instruction has none.</summary>
    public OperandKind? KindOfD => Opcode == Opcode.Callv && D == -1 ? null : Kinds[(byte)Opcode];

    /// <summary>The consecutive registers that the instruction uses implicitly.</summary>
    public (int First, long Count) RegisterRange =>
        Opcode switch
        {
            // The argument count excludes the receiver's register.
            Opcode.Callv => (A, 1 + B + (C != 0 ? 1 : 0)),
            Opcode.Callx => (A, 3),
            Opcode.Method or Opcode.Special => (A, 2),
            Opcode.List or Opcode.Tuple or Opcode.Set or Opcode.Join => (B, D),
            Opcode.Dict => (B, 2L * D),
            Opcode.Slice => (B, 3),
            Opcode.Unpack => (A, D),
            Opcode.Unpackx => (A, (D & 0xFFFF) + ((long)D >> 16) + 1),
            _ => (0, 0),
        };

    public static EncodedInstruction At(FunctionBody function, int index) =>
        Of(function.Program.BytesOf(function.Code)[(index * Bytes)..]);

    /// <summary>Reads the instruction at the start of some code.</summary>
    public static EncodedInstruction Of(ReadOnlySpan<byte> bytes) =>
        new((Opcode)bytes[0], bytes[1], bytes[2], bytes[3], BinaryPrimitives.ReadInt32BigEndian(bytes[4..]));

    public static EncodedInstruction[] AllOf(FunctionBody function)
    {
        var all = new EncodedInstruction[function.Length];
        for (int index = 0; index < all.Length; index++)
            all[index] = At(function, index);
        return all;
    }
}
