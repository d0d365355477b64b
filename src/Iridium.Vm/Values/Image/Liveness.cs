using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Computes which registers are live before each instruction. Variables are always live, because a debugger or
/// <c>locals()</c> can read them. Dead temporaries are not part of a program's state: snapshots omit them, memory
/// counting ignores them, and fused instructions need not write them.
/// </summary>
internal static class Liveness
{
    /// <summary>
    /// The analysis needs two passes, plus one per level of loop nesting, and the compiler cannot nest more loops than
    /// it has registers. No fuel pays for the analysis, so it gives up on an image that was crafted to need more.
    /// </summary>
    private const int MaxPasses = 300;

    /// <returns>
    /// The live set before each instruction and after the last, or null if the analysis would take too long.
    /// </returns>
    public static RegisterSet[]? Of(FunctionBody function)
    {
        EncodedInstruction[] code = EncodedInstruction.AllOf(function);
        int[] handlers = FindHandlers(function.Code);
        var live = new RegisterSet[code.Length + 1];
        (RegisterSet Read, RegisterSet Written)[] effects = Array.ConvertAll(code, one => EffectsOf(one, function));
        RegisterSet variables = Variables(function.Code);
        bool changes = true;
        for (int pass = 0; changes; pass++)
        {
            if (pass == MaxPasses)
                return null;
            changes = false;
            for (int index = code.Length - 1; index >= 0; index--)
            {
                RegisterSet before = FallsThrough(code[index].Opcode) ? live[index + 1] : default;
                if (code[index].KindOfD == OperandKind.Instruction)
                    before |= live[code[index].D];
                // Only temporaries die at a write. Variables stay live.
                before = (before & ~effects[index].Written) | effects[index].Read | variables;
                if (handlers[index] >= 0)
                {
                    HandlerRange range = function.Code.Handlers[handlers[index]];
                    before |= live[range.Handler].Without(range.Register);
                }
                if (before == live[index])
                    continue;
                live[index] = before;
                changes = true;
            }
        }
        return live;
    }

    /// <summary>Finds what can become of the result of a call or an await, on any path that follows it.</summary>
    /// <param name="seesVariables">Whether storing it in a variable counts as reading it.</param>
    /// <returns>Whether an instruction can look at it, and whether the function can return it.</returns>
    public static (bool IsRead, bool IsReturned) FollowResult(FunctionBody function, int call, bool seesVariables)
    {
        EncodedInstruction[] code = EncodedInstruction.AllOf(function);
        if (code[call].Opcode is not (Opcode.Callv or Opcode.Callx or Opcode.Delegate))
            return (true, false);
        int[] handlers = FindHandlers(function.Code);
        HashSet<(int, int)> visited = [];
        Stack<(int Index, int Register)> holders = new([(call + 1, code[call].A)]);
        bool isReturned = false;
        while (holders.TryPop(out (int Index, int Register) holder))
        {
            (int index, int register) = holder;
            if (index >= code.Length || !visited.Add(holder))
                continue;
            EncodedInstruction op = code[index];
            (RegisterSet read, RegisterSet written) = EffectsOf(op, function);
            bool isOperand = read.Contains(register);
            if (
                (isOperand && op.Opcode is not (Opcode.Move or Opcode.Return))
                || (seesVariables && register < function.Variables)
            )
                return (true, isReturned);
            isReturned |= isOperand && op.Opcode == Opcode.Return;
            if (isOperand && op.Opcode == Opcode.Move)
                holders.Push((index + 1, op.A));
            if (
                handlers[index] >= 0
                && function.Code.Handlers[handlers[index]] is var range
                && range.Register != register
            )
                holders.Push((range.Handler, register));
            // NEXT writes its result unless it jumps.
            bool isReplaced = written.Contains(register) || (op.Opcode == Opcode.Next && op.A == register);
            if (!isReplaced && FallsThrough(op.Opcode))
                holders.Push((index + 1, register));
            if (op.KindOfD == OperandKind.Instruction)
                holders.Push((op.D, register));
        }
        return (false, isReturned);
    }

    /// <summary>
    /// Returns the first handler that covers each instruction, or -1. An exception reaches the others only through that
    /// one's code.
    /// </summary>
    private static int[] FindHandlers(FunctionCode code)
    {
        int[] handlers = new int[code.Length];
        Array.Fill(handlers, -1);
        if (code.Handlers.IsEmpty)
            return handlers;
        var covering = new PriorityQueue<int, int>();
        int[] byStart = [.. Enumerable.Range(0, code.Handlers.Length).OrderBy(number => code.Handlers[number].First)];
        for (int index = 0, started = 0; index < handlers.Length; index++)
        {
            for (; started < byStart.Length && code.Handlers[byStart[started]].First <= index; started++)
                covering.Enqueue(byStart[started], byStart[started]);
            while (covering.Count > 0 && code.Handlers[covering.Peek()].End <= index)
                covering.Dequeue();
            if (covering.Count > 0)
                handlers[index] = covering.Peek();
        }
        return handlers;
    }

    public static RegisterSet Variables(FunctionCode code)
    {
        RegisterSet variables = Range(0, code.Parameters.Length + code.Captures.Length);
        foreach ((_, byte register) in code.Variables)
            variables = variables.With(register);
        if ((code.Kind & FunctionKind.ClassBody) != 0)
            variables = variables.With(0);
        return variables;
    }

    private static bool FallsThrough(Opcode opcode) => opcode is not (Opcode.Jump or Opcode.Return or Opcode.Raise);

    /// <summary>Returns the registers that an instruction reads, and those that it always writes.</summary>
    private static (RegisterSet Read, RegisterSet Written) EffectsOf(EncodedInstruction op, FunctionBody function)
    {
        RegisterSet a = Range(op.A, 1);
        RegisterSet b = Range(op.B, 1);
        RegisterSet range = Range(op.RegisterRange.First, op.RegisterRange.Count);
        RegisterSet read = default;
        RegisterSet written = default;
        switch (op.Opcode)
        {
            case Opcode.Callv or Opcode.Callx:
            case Opcode.List or Opcode.Tuple or Opcode.Set or Opcode.Join or Opcode.Dict or Opcode.Slice:
                return (range, a);
            case Opcode.Method or Opcode.Special or Opcode.Unpack or Opcode.Unpackx:
                return (b, range);
            case Opcode.Handle:
                return (a, b);
            case Opcode.Function:
                foreach (byte register in function.Program.Functions[op.D].Code.Captures)
                    read = read.With(register);
                break;
        }
        ReadOnlySpan<byte> bytes = [(byte)op.Opcode, op.A, op.B, op.C];
        foreach (Operand operand in InstructionSet.Get(op.Opcode).Form.Operands)
        {
            if (operand.Kind != OperandKind.Register || bytes[operand.Offset] == ValueForm.NoRegister)
                continue;
            if (operand.Offset > 1 || Reads(op.Opcode))
                read = read.With(bytes[operand.Offset]);
            // NEXT does not write its result at the end of the iteration.
            else if (op.Opcode != Opcode.Next)
                written = a;
        }
        return (read, written);
    }

    private static RegisterSet Range(int first, long count)
    {
        RegisterSet range = default;
        for (int register = first; register < first + count; register++)
            range = range.With(register);
        return range;
    }

    /// <summary>Whether an instruction reads register a.</summary>
    private static bool Reads(Opcode opcode) =>
        opcode switch
        {
            Opcode.Setglobal or Opcode.Setname or Opcode.Check => true,
            Opcode.Cell or Opcode.Setcell or Opcode.Delcell => true,
            Opcode.Setattr or Opcode.Delattr or Opcode.Setitem or Opcode.Delitem => true,
            Opcode.Append or Opcode.Setadd or Opcode.Dictset or Opcode.Extend or Opcode.Merge => true,
            Opcode.Jumpf or Opcode.Jumpt or Opcode.Return or Opcode.Delegate or Opcode.Release => true,
            Opcode.Raise or Opcode.Reraise or Opcode.Handled => true,
            _ => false,
        };
}
