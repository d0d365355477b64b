using System.Collections.Immutable;
using static Iridium.Vm.Isa.Operand;

namespace Iridium.Vm.Isa;

/// <summary>The kind of an operand, which determines how it is written, validated and printed.</summary>
internal enum OperandKind
{
    /// <summary><c>$n</c>, an integer register.</summary>
    Register,

    /// <summary><c>$n</c>, a float register.</summary>
    FloatRegister,

    /// <summary><c>#n</c>, a number within the operand's range.</summary>
    Number,

    /// <summary><c>#n</c> or <c>#n.n</c>, an integer that is converted to an f64.</summary>
    WholeFloat,

    /// <summary><c>#n.n</c>, any f64, as its eight bytes.</summary>
    Float,

    /// <summary><c>@label</c>, the byte address of an instruction in the image.</summary>
    CodeAddress,

    /// <summary><c>@label</c>, an offset in the read-only section.</summary>
    DataOffset,

    /// <summary>The index of a constant in the image.</summary>
    Constant,

    /// <summary>The index of a module variable in the image.</summary>
    Global,

    /// <summary>The index of a function in the image.</summary>
    Function,

    /// <summary>The index of an instruction within its function.</summary>
    Instruction,
}

/// <summary>The position and range of one operand in an instruction.</summary>
/// <param name="Name">The name used in the instruction reference.</param>
/// <param name="Offset">The byte offset from the opcode. Offsets from 4 on are in extension words.</param>
/// <param name="Bytes">The width in bytes. Values are big-endian.</param>
internal sealed record Operand(OperandKind Kind, string Name, int Offset, int Bytes, long Minimum, long Maximum)
{
    internal static Operand Register(int offset, string name) =>
        new(OperandKind.Register, name, offset, 1, 0, InstructionSet.RegisterCount - 1);

    internal static Operand Float(int offset, string name) =>
        new(OperandKind.FloatRegister, name, offset, 1, 0, InstructionSet.RegisterCount - 1);

    internal static Operand Unsigned(int offset, int bytes, string name, OperandKind kind = OperandKind.Number) =>
        new(kind, name, offset, bytes, 0, (1L << (8 * bytes)) - 1);

    internal static Operand Signed(int offset, int bytes, string name) =>
        new(OperandKind.Number, name, offset, bytes, -(1L << (8 * bytes - 1)), (1L << (8 * bytes - 1)) - 1);

    /// <summary>Whether the stored bytes are read as two's complement.</summary>
    public bool IsSigned => Minimum < 0;

    /// <summary>Reads the operand from an instruction's bytes.</summary>
    public long Read(ReadOnlySpan<byte> instruction)
    {
        ulong bits = 0;
        foreach (byte part in instruction.Slice(Offset, Bytes))
            bits = (bits << 8) | part;
        int unused = 64 - 8 * Bytes;
        return IsSigned ? (long)(bits << unused) >> unused : (long)bits;
    }

    /// <summary>Writes a value that is in range.</summary>
    public void Write(Span<byte> instruction, long value)
    {
        for (int i = Bytes - 1; i >= 0; i--, value >>= 8)
            instruction[Offset + i] = (byte)value;
    }
}

/// <summary>
/// The byte layout of an instruction: the opcode in byte 0, then the operands, with unused bytes zero. Most forms take
/// one four-byte word. Forms with wide constants add extension words.
/// </summary>
internal sealed class OperandForm(string name, params Operand[] operands)
{
    private static readonly Operand OnlyRegister = Register(1, "r");
    private static readonly Operand R1 = Register(1, "r1");
    private static readonly Operand R2 = Register(2, "r2");
    private static readonly Operand Offset = Unsigned(3, 1, "offset");

    public string Name => name;

    /// <summary>The length in four-byte words, including the opcode's word.</summary>
    public int Words { get; init; } =
        operands is [.., var last] ? (last.Offset + last.Bytes - 1) / InstructionSet.WordBytes + 1 : 1;

    public ImmutableArray<Operand> Operands { get; } = [.. operands];

    public static readonly OperandForm None = new("-");
    public static readonly OperandForm R = new("r", OnlyRegister);
    public static readonly OperandForm F = new("f", Float(1, "f"));
    public static readonly OperandForm RR = new("r1, r2", R1, R2);
    public static readonly OperandForm FF = new("f1, f2", Float(1, "f1"), Float(2, "f2"));
    public static readonly OperandForm RF = new("r, f", OnlyRegister, Float(2, "f"));
    public static readonly OperandForm FR = new("f, r", Float(1, "f"), Register(2, "r"));

    public static readonly OperandForm RRR = new("r1, r2, r3", R1, R2, Register(3, "r3"));

    public static readonly OperandForm FFF = new("f1, f2, f3", Float(1, "f1"), Float(2, "f2"), Float(3, "f3"));

    public static readonly OperandForm RegisterNumber16 = new(
        "r, imm16 (b2 b3)",
        OnlyRegister,
        Unsigned(2, 2, "imm16")
    );

    public static readonly OperandForm FloatNumber16 = new(
        "f, imm16 (b2 b3)",
        Float(1, "f"),
        Unsigned(2, 2, "imm16", OperandKind.WholeFloat)
    );

    public static readonly OperandForm Number16 = new("imm16 (b1 b2)", Unsigned(1, 2, "imm16"));

    public static readonly OperandForm Target16 = new(
        "imm16 (b1 b2)",
        Unsigned(1, 2, "target", OperandKind.CodeAddress)
    );

    public static readonly OperandForm String16 = new("imm16 (b1 b2)", Unsigned(1, 2, "text", OperandKind.DataOffset));

    public static readonly OperandForm RegisterBits = new("r, bits (b2)", OnlyRegister, Unsigned(2, 1, "bits"));

    public static readonly OperandForm Target24 = new(
        "imm24 (b1 b2 b3)",
        Unsigned(1, 3, "target", OperandKind.CodeAddress)
    );

    public static readonly OperandForm RegisterSlot = new("r, s16 (b2 b3)", OnlyRegister, Signed(2, 2, "slot"));

    public static readonly OperandForm RegisterRegisterOffset = new("r1, r2, offset (b3)", R1, R2, Offset);

    public static readonly OperandForm RegisterFloatOffset = new(
        "r, f, offset (b3)",
        OnlyRegister,
        Float(2, "f"),
        Offset
    );

    public static readonly OperandForm RegisterRegisterSigned8 = new("r1, r2, s8 (b3)", R1, R2, Signed(3, 1, "s8"));

    public static readonly OperandForm RegisterNumber32 = new(
        "r, imm32 (word 1)",
        OnlyRegister,
        Signed(4, 4, "imm32") with
        {
            Maximum = uint.MaxValue,
        }
    );

    public static readonly OperandForm FloatNumber64 = new(
        "f, imm64 (words 1, 2)",
        Float(1, "f"),
        new Operand(OperandKind.Float, "imm64", 4, 8, long.MinValue, long.MaxValue)
    );
}
