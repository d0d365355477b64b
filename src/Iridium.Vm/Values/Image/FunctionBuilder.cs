using System.Buffers.Binary;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>A place in a function's code that jumps go to; it may be marked after they were written.</summary>
public readonly record struct CodeLabel(int Number);

/// <summary>Takes down the instructions of one function.</summary>
/// <remarks>
/// What the machine asks of registers: the arguments of a call lie above its callee, and a call may overwrite whatever lies above
/// them. So temporaries are used as a stack, above all variables.
/// </remarks>
public sealed class FunctionBuilder
{
    private const int InstructionBytes = 2 * InstructionSet.WordBytes;

    private readonly List<byte> _bytes = [];
    private readonly List<int> _labels = [];
    private readonly List<(int Instruction, CodeLabel Label)> _jumps = [];
    private readonly List<(CodeLabel First, CodeLabel End, CodeLabel Handler, byte Register)> _handlers = [];
    private readonly List<CodePosition> _positions = [];
    private FunctionCode? _code;

    internal FunctionBuilder(int number) => Number = number;

    /// <summary>For <see cref="Opcode.Function"/>.</summary>
    public int Number { get; }

    /// <summary>How many instructions there are so far.</summary>
    public int Length => _bytes.Count / InstructionBytes;

    internal FunctionCode Code => _code ?? throw new InvalidOperationException($"Function {Number} was not finished.");

    internal IReadOnlyList<byte> Bytes => _bytes;

    /// <summary>Writes an instruction; <see cref="InstructionSet"/> says what a, b, c and d mean.</summary>
    public void Emit(Opcode opcode, int a = 0, int b = 0, int c = 0, int d = 0)
    {
        Span<byte> bytes = stackalloc byte[InstructionBytes];
        bytes[0] = (byte)opcode;
        bytes[1] = checked((byte)a);
        bytes[2] = checked((byte)b);
        bytes[3] = checked((byte)c);
        BinaryPrimitives.WriteInt32BigEndian(bytes[4..], d);
        _bytes.AddRange(bytes);
    }

    /// <summary>Writes a jump, or whatever else has a target.</summary>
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

    /// <summary>The next instruction is where the label stands.</summary>
    public void Mark(CodeLabel label) => _labels[label.Number] = Length;

    /// <summary>A new label that stands before the next instruction.</summary>
    public CodeLabel MarkNew()
    {
        CodeLabel label = NewLabel();
        Mark(label);
        return label;
    }

    /// <summary>Where the instructions that follow were written.</summary>
    public void At(int line, int column, int endLine, int endColumn)
    {
        if (_positions.Count > 0 && _positions[^1].Instruction == Length) _positions.RemoveAt(_positions.Count - 1);
        _positions.Add(new CodePosition(Length, line, column, endLine, endColumn));
    }

    /// <summary>
    /// An exception raised from <paramref name="first"/> on and before <paramref name="end"/> goes to a handler. Of several the
    /// one that was named first counts: name inner ones before outer ones.
    /// </summary>
    public void Guard(CodeLabel first, CodeLabel end, CodeLabel handler, int register) =>
        _handlers.Add((first, end, handler, checked((byte)register)));

    /// <param name="code">All that is known of the function but code, handlers and positions, which are filled in.</param>
    /// <exception cref="InvalidOperationException">A label was used and not marked.</exception>
    public void Finish(FunctionCode code)
    {
        Span<byte> bytes = System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_bytes);
        foreach ((int instruction, CodeLabel label) in _jumps)
            BinaryPrimitives.WriteInt32BigEndian(bytes[(instruction * InstructionBytes + 4)..], AddressOf(label));
        _code = code with
        {
            Length = Length,
            Positions = [.. _positions],
            Handlers = [.. from handler in _handlers
                           let first = AddressOf(handler.First)
                           let end = AddressOf(handler.End)
                           where first < end
                           select new HandlerRange(first, end, AddressOf(handler.Handler), handler.Register)],
        };
    }

    private int AddressOf(CodeLabel label) => _labels[label.Number] is >= 0 and var place
        ? place
        : throw new InvalidOperationException($"Label {label.Number} of function {Number} stands nowhere.");
}
