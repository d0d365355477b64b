using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Verifies the code of each function: every opcode is known, registers are within the frame, referenced constants,
/// globals, functions and targets exist, and execution cannot fall off the end.
/// </summary>
internal sealed class FunctionVerifier(Value[] constants, int globals, FunctionBody[] functions)
{
    /// <summary>How many leading constants the functions that have been verified depend on.</summary>
    public int UsedConstants { get; private set; }

    /// <summary>How many leading globals they depend on.</summary>
    public int UsedGlobals { get; private set; }

    /// <summary>How many leading functions they refer to.</summary>
    public int UsedFunctions { get; private set; }

    /// <returns>The number of inline caches that the function needs.</returns>
    /// <exception cref="ImageException">The function is invalid.</exception>
    public int Verify(FunctionBody function, ReadOnlySpan<byte> code)
    {
        FunctionCode head = function.Code;
        int named = head.Parameters.Length;
        bool parametersFit =
            named + head.Captures.Length <= head.Registers
            && head.PositionalOnly <= head.Positional
            && head.Positional + (head.TakesRest ? 1 : 0) + (head.TakesKeywords ? 1 : 0) <= named;
        bool constantsExist =
            (uint)(head.Documentation + 1) <= (uint)constants.Length
            && (uint)(head.Defaults + 1) <= (uint)constants.Length;
        bool isConsistent =
            parametersFit && constantsExist && (head.Defaults < 0 || constants[head.Defaults].Ref is TupleObject);
        if (!isConsistent)
            throw Invalid(head, 0, "has inconsistent parameters");
        UsedConstants = Math.Max(UsedConstants, Math.Max(head.Documentation, head.Defaults) + 1);
        foreach ((_, byte register) in head.Variables)
            CheckRegister(head, 0, register);
        foreach (HandlerRange range in head.Handlers)
        {
            bool coversCode = range.First >= 0 && range.First <= range.End && range.End <= head.Length;
            if (!coversCode || (uint)range.Handler >= (uint)head.Length)
                throw Invalid(head, 0, "has a handler outside of its code");
            CheckRegister(head, range.Handler, range.Register);
        }
        if (head.Length == 0)
            throw Invalid(head, 0, "has no code");
        int caches = 0;
        for (int index = 0; index < head.Length; index++)
        {
            Verify(head, index, code.Slice(index * EncodedInstruction.Bytes, EncodedInstruction.Bytes));
            if (CodeDecoder.HasCache((Opcode)code[index * EncodedInstruction.Bytes]))
                caches++;
        }
        var last = EncodedInstruction.Of(code[^EncodedInstruction.Bytes..]);
        // A RERAISE of a register continues if that holds None.
        bool alwaysRaises = last is { Opcode: Opcode.Raise } or { Opcode: Opcode.Reraise, A: ValueForm.NoRegister };
        if (!alwaysRaises && last.Opcode is not (Opcode.Return or Opcode.Jump))
            throw Invalid(head, head.Length - 1, "runs past the end of the function");
        return caches;
    }

    private void Verify(FunctionCode head, int index, ReadOnlySpan<byte> bytes)
    {
        if (InstructionSet.Find(bytes[0], version: 2) is not { } row)
            throw Invalid(head, index, $"has opcode {bytes[0]}, which version 2 does not have");
        foreach (Operand operand in row.Form.Operands)
        {
            long value = operand.Read(bytes);
            switch (operand.Kind)
            {
                case OperandKind.Register when value != ValueForm.NoRegister || operand.Maximum != ValueForm.NoRegister:
                    CheckRegister(head, index, (int)value);
                    break;
                case OperandKind.Constant when row.Opcode == Opcode.Callv:
                    if (value != -1)
                        CheckNames(head, index, value, count: bytes[2]);
                    break;
                case OperandKind.Constant
                    when (ulong)value >= (ulong)constants.Length
                        || row.Opcode != Opcode.Const && constants[value].String is null:
                    throw Invalid(head, index, $"names constant {value}, which is missing or not a string");
                case OperandKind.Global when (ulong)value >= (ulong)globals:
                    throw Invalid(head, index, $"names global {value} of {globals}");
                case OperandKind.Function:
                    CheckFunction(head, index, value);
                    break;
                case OperandKind.Instruction when (ulong)value >= (ulong)head.Length:
                    throw Invalid(head, index, $"goes to {value} of {head.Length} instructions");
            }
            NoteUse(operand.Kind, (int)value + 1);
        }
        (int first, long count) = EncodedInstruction.Of(bytes).RegisterRange;
        if (count < 0 || first + count > head.Registers)
            throw Invalid(head, index, $"needs {count} registers from {first} on, of {head.Registers}");
    }

    private void NoteUse(OperandKind kind, int count)
    {
        if (kind == OperandKind.Constant)
            UsedConstants = Math.Max(UsedConstants, count);
        else if (kind == OperandKind.Global)
            UsedGlobals = Math.Max(UsedGlobals, count);
        else if (kind == OperandKind.Function)
            UsedFunctions = Math.Max(UsedFunctions, count);
    }

    private static void CheckRegister(FunctionCode head, int index, int register)
    {
        if (register >= head.Registers)
            throw Invalid(head, index, $"names register {register} of {head.Registers}");
    }

    private void CheckNames(FunctionCode head, int index, long constant, int count)
    {
        bool isValid =
            (ulong)constant < (ulong)constants.Length
            && constants[constant].Ref is TupleObject names
            && names.Count <= count
            && names.Items.ToArray().All(name => name.String is not null);
        if (!isValid)
            throw Invalid(head, index, $"names its arguments by constant {constant}, which is invalid");
    }

    private void CheckFunction(FunctionCode head, int index, long number)
    {
        if ((ulong)number >= (ulong)functions.Length)
            throw Invalid(head, index, $"names function {number} of {functions.Length}");
        foreach (byte register in functions[number].Code.Captures)
            CheckRegister(head, index, register);
    }

    private static ImageException Invalid(FunctionCode head, int index, string what) =>
        new($"Instruction {index} of function {head.QualifiedName} {what}.");
}
