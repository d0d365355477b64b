using System.Runtime.InteropServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// A decoded instruction. Four fit in a cache line. Register operands are byte offsets into the frame's window, and
/// counts and flags are unchanged.
/// </summary>
/// <remarks>
/// Common sequences are fused into one operation by changing only the first <see cref="Code"/>. The original
/// instructions remain in place for the cases that the fused operation cannot handle.
/// </remarks>
[StructLayout(LayoutKind.Sequential, Size = Bytes)]
internal struct Op
{
    /// <summary>Must equal the size of a <c>Value</c>, because register offsets are scaled by it too.</summary>
    public const int Bytes = 16;

    /// <summary>Marks an absent register operand.</summary>
    public const ushort NoRegister = ushort.MaxValue;

    /// <summary>The operation that the interpreter dispatches on.</summary>
    public byte Code;

    /// <summary>The original opcode from the image.</summary>
    public Opcode Plain;

    public ushort A;
    public ushort B;
    public ushort C;

    /// <summary>Operand D. For a jump target, the distance in bytes of decoded operations.</summary>
    public int D;

    /// <summary>
    /// For a member lookup or a DICT, the index of its inline cache. For an ITER, 1 if only a loop sees its result. For
    /// a LIST that a loop fills with one item in each iteration, the number of instructions to that loop's NEXT.
    /// </summary>
    public int E;
}
