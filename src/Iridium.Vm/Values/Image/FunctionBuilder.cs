using System.Buffers.Binary;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>A jump target in a function. It can be marked after jumps to it are emitted.</summary>
internal readonly record struct CodeLabel(int Number);

/// <summary>Builds the instructions of one function.</summary>
/// <remarks>
/// The arguments of a call must be in the registers above its callee, and a call can overwrite everything above them.
/// Allocate temporaries as a stack above all variables.
/// </remarks>
internal sealed class FunctionBuilder
{
    private readonly List<byte> _bytes = [];
    private readonly List<int> _labels = [];
    private readonly List<(int Instruction, CodeLabel Label)> _jumps = [];
    private readonly List<(CodeLabel First, CodeLabel End, CodeLabel Handler, byte Register)> _handlers = [];
    private readonly List<CodePosition> _positions = [];
    private FunctionCode? _code;

    internal FunctionBuilder(int number) => Number = number;

    /// <summary>The function's index, for <see cref="Opcode.Function"/>.</summary>
    public int Number { get; }

    /// <summary>The number of instructions emitted so far.</summary>
    public int Length => _bytes.Count / EncodedInstruction.Bytes;

    internal FunctionCode Code => _code ?? throw new InvalidOperationException($"Function {Number} was not finished.");

    internal IReadOnlyList<byte> Bytes => _bytes;

    /// <summary>Emits an instruction. <see cref="InstructionSet"/> defines the operands.</summary>
    public void Emit(Opcode opcode, int a = 0, int b = 0, int c = 0, int d = 0)
    {
        Span<byte> bytes = stackalloc byte[EncodedInstruction.Bytes];
        bytes[0] = (byte)opcode;
        bytes[1] = checked((byte)a);
        bytes[2] = checked((byte)b);
        bytes[3] = checked((byte)c);
        BinaryPrimitives.WriteInt32BigEndian(bytes[4..], d);
        _bytes.AddRange(bytes);
    }

    /// <summary>Emits an instruction that has a jump target.</summary>
    public void Emit(Opcode opcode, CodeLabel target, int a = 0, int b = 0)
    {
        _jumps.Add((Length, target));
        Emit(opcode, a, b);
    }

    public CodeLabel NewLabel()
    {
        _labels.Add(-1);
        return new CodeLabel(_labels.Count - 1);
    }

    /// <summary>Places a label at the next instruction.</summary>
    public void Mark(CodeLabel label) => _labels[label.Number] = Length;

    /// <summary>Creates a label at the next instruction.</summary>
    public CodeLabel MarkNew()
    {
        CodeLabel label = NewLabel();
        Mark(label);
        return label;
    }

    /// <summary>Sets the source position of the following instructions.</summary>
    public void At(int line, int column, int endLine, int endColumn)
    {
        if (_positions.Count > 0 && _positions[^1].Instruction == Length)
            _positions.RemoveAt(_positions.Count - 1);
        _positions.Add(new CodePosition(Length, line, column, endLine, endColumn));
    }

    /// <summary>
    /// Routes exceptions raised from <paramref name="first"/> up to, but not including, <paramref name="end"/> to a
    /// handler. The first matching range wins, so add inner ranges before outer ones.
    /// </summary>
    public void Guard(CodeLabel first, CodeLabel end, CodeLabel handler, int register) =>
        _handlers.Add((first, end, handler, checked((byte)register)));

    /// <summary>Completes the function.</summary>
    /// <param name="code">The function's metadata. Its code, handlers and positions are filled in.</param>
    /// <exception cref="InvalidOperationException">A label was used but not marked.</exception>
    public void Finish(FunctionCode code)
    {
        Span<byte> bytes = System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_bytes);
        foreach ((int instruction, CodeLabel label) in _jumps)
            BinaryPrimitives.WriteInt32BigEndian(
                bytes[(instruction * EncodedInstruction.Bytes + 4)..],
                AddressOf(label)
            );
        var handlers = new List<HandlerRange>();
        foreach (var handler in _handlers)
        {
            (int first, int end) = (AddressOf(handler.First), AddressOf(handler.End));
            if (first < end)
                handlers.Add(new HandlerRange(first, end, AddressOf(handler.Handler), handler.Register));
        }
        _code = code with { Length = Length, Positions = [.. _positions], Handlers = [.. handlers] };
    }

    /// <summary>Completes the function with code that is already encoded.</summary>
    public void CopyFrom(FunctionCode code, ReadOnlySpan<byte> bytes)
    {
        _bytes.AddRange(bytes);
        _code = code;
    }

    /// <summary>Copies a function of another image, and translates the numbers that it mentions.</summary>
    /// <param name="code">Its description, with the number of its module in this image.</param>
    /// <param name="constantOf">Returns the number of a constant in this image.</param>
    /// <param name="globalOf">Returns the number of a slot in this image.</param>
    /// <param name="functionOf">Returns the number of a function in this image.</param>
    public void CopyFrom(
        FunctionBody function,
        FunctionCode code,
        Func<int, int> constantOf,
        Func<int, int> globalOf,
        Func<int, int> functionOf
    )
    {
        foreach (EncodedInstruction instruction in EncodedInstruction.AllOf(function))
        {
            int operand = instruction.KindOfD switch
            {
                OperandKind.Constant => constantOf(instruction.D),
                OperandKind.Global => globalOf(instruction.D),
                OperandKind.Function => functionOf(instruction.D),
                _ => instruction.D,
            };
            Emit(instruction.Opcode, instruction.A, instruction.B, instruction.C, operand);
        }
        _code = code with
        {
            Documentation = code.Documentation < 0 ? -1 : constantOf(code.Documentation),
            Defaults = code.Defaults < 0 ? -1 : constantOf(code.Defaults),
        };
    }

    private int AddressOf(CodeLabel label) =>
        _labels[label.Number] is >= 0 and var place
            ? place
            : throw new InvalidOperationException($"Label {label.Number} of function {Number} stands nowhere.");
}
