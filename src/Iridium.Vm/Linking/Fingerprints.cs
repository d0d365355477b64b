using System.Buffers.Binary;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Vm.Linking;

/// <summary>
/// Hashes of functions that do not depend on the numbering of an image or on source positions. A suspended frame can
/// move between two functions with the same fingerprint.
/// </summary>
/// <param name="program">The image whose functions are hashed.</param>
/// <param name="nameOfGlobal">Returns the name by which a slot is compared.</param>
internal sealed class Fingerprints(ProgramCode program, Func<int, string> nameOfGlobal)
{
    /// <summary>The compiler nests far less deeply, but a hand-made image can even have cycles.</summary>
    private const int MaxDepth = 500;

    private readonly UInt128?[] _known = new UInt128?[program.Functions.Length];

    public UInt128[] ComputeAll() => [.. Enumerable.Range(0, _known.Length).Select(number => Of(number, 0))];

    private UInt128 Of(int number, int depth)
    {
        if (_known[number] is { } known)
            return known;
        _known[number] = UInt128.Zero;
        if (depth > MaxDepth)
            return UInt128.Zero;
        FunctionCode code = program.Functions[number].Code;
        var to = new ImageWriter();
        to.Text(program.Modules[code.Module].Name);
        to.Function(code with { Module = 0, Documentation = -1, Defaults = -1, Positions = [] });
        foreach (int constant in (ReadOnlySpan<int>)[code.Documentation, code.Defaults])
            to.Constant(constant < 0 ? Value.None : program.Constants[constant]);
        EncodedInstruction[] instructions = EncodedInstruction.AllOf(program.Functions[number]);
        foreach ((int index, EncodedInstruction instruction) in instructions.Index())
        {
            to.Raw([(byte)instruction.Opcode, instruction.A, instruction.B, instruction.C]);
            switch (instruction.KindOfD)
            {
                case var _
                    when instruction.Opcode == Opcode.Int
                        && StoresLineNumber(instructions.ElementAtOrDefault(index + 1)):
                    break;
                case OperandKind.Constant:
                    to.Constant(program.Constants[instruction.D]);
                    break;
                case OperandKind.Global:
                    to.Text(nameOfGlobal(instruction.D));
                    break;
                case OperandKind.Function:
                    Write(to, Of(instruction.D, depth + 1));
                    break;
                default:
                    to.Signed(instruction.D);
                    break;
            }
        }
        return (_known[number] = BinaryPrimitives.ReadUInt128LittleEndian(Hashes.Instance.Sha256(to.Written))).Value;
    }

    /// <summary>A search could find two functions that agree in half of the bits.</summary>
    private static void Write(ImageWriter to, UInt128 fingerprint)
    {
        to.Signed((long)fingerprint);
        to.Signed((long)(fingerprint >> 64));
    }

    private bool StoresLineNumber(EncodedInstruction instruction) =>
        instruction.Opcode == Opcode.Setname && program.Constants[instruction.D].String == "__firstlineno__";
}
