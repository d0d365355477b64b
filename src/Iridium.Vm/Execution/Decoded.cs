using System.Runtime.InteropServices;

namespace Iridium.Vm.Execution;

/// <summary>
/// One decoded code word. It takes 16 bytes, so four fit in a cache line. An instruction with extension words stores
/// its constant here, and the following words are <see cref="Operation.Extension"/>.
/// </summary>
[StructLayout(LayoutKind.Sequential, Size = 16)]
internal struct Decoded
{
    public ushort Code;
    public byte A;
    public byte B;
    public byte C;

    /// <summary>The instruction's length in words.</summary>
    public byte F;

    /// <summary>The constant. For a direct jump, the distance in bytes to the decoded target.</summary>
    public int Value;

    /// <summary>
    /// For a direct jump, the target's word index. For CONSTF64, an index into the constants. For a return, its own
    /// index.
    /// </summary>
    public int Target;

    public readonly int Length => Math.Max((byte)1, F);
}
